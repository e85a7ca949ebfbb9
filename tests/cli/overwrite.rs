//! A mistyped output path must not destroy a key or a node's data.

use std::fs;
use std::os::unix::fs::symlink;

use crate::support::cluster::{Cluster, until};
use crate::support::draw::example_file;
use crate::support::process::{code, run, stderr};

#[test]
fn a_commands_output_file_may_overwrite_an_older_file_but_never_a_key_file_or_node_data() {
    let mut cluster = Cluster::start(&[]);
    // Stops a node, so that its files do not change and `recover plan` can read them.
    cluster.kill(&[2]);
    let directory = cluster.directory();
    let read = |name: &str| fs::read(directory.join(name)).unwrap();
    let write = |name: &str, text: &str| fs::write(directory.join(name), text).unwrap();
    fs::copy(directory.join("master.key"), directory.join("copy.txt")).unwrap();
    symlink("data/n3/state.redb", directory.join("link")).unwrap();
    let next_log = "data/n3/log.00000002";
    symlink(next_log, directory.join("link-to-next-log")).unwrap();
    assert_eq!(code(&run(directory, &["certs", "init", "--dir", "authority"])), 0);
    fs::create_dir_all(directory.join("data/n3/order-archive")).unwrap();
    write("data/n3/order-archive/part", "orders");
    for name in ["draw.json", "leaves.txt"] {
        write(name, example_file(name));
    }
    let remote = format!("--url http://{} --key-file master.key", cluster.api(0));

    for command in [
        format!("backup save FILE {remote}"),
        format!("export products --output FILE {remote}"),
        "verify draw draw.json --order FILE".to_owned(),
        "recover plan --data-dir data/n3 --save FILE".to_owned(),
    ] {
        let save = |file: &str| {
            run(directory, &command.replace("FILE", file).split(' ').collect::<Vec<_>>())
        };
        for (file, content) in [
            ("master.key", "a master key"),
            ("copy.txt", "a master key"),
            ("authority/ca.key", "a private key"),
            ("data/n3/node.json", "a node's data"),
            ("data/n3/log.00000001", "a node's data"),
            ("data/n3/order-archive/part", "a node's data"),
            ("link", "a node's data"),
        ] {
            let before = read(file);
            let refused = save(file);
            assert_eq!(code(&refused), 64, "{command}: {file}");
            assert!(stderr(&refused).contains(content), "{}", stderr(&refused));
            assert!(read(file) == before, "{command} has changed {file}");
        }
        // The node would take a new file of this name for the end of its log, and refuse to start.
        for file in [next_log, "link-to-next-log"] {
            assert_eq!(code(&save(file)), 64, "{command}: {file}");
            assert!(!directory.join(next_log).exists());
        }
        if command.starts_with("backup") {
            for _ in 0..2 {
                until("the backup is saved", || (code(&save("shop.backup")) == 0).then_some(()));
            }
        } else {
            let before = read("shop.backup");
            let refused = save("shop.backup");
            assert!(
                code(&refused) == 64 && stderr(&refused).contains("holds a backup"),
                "{command}"
            );
            assert!(read("shop.backup") == before, "{command} has changed the backup");
        }
        for name in ["damage.json", "live-indexes", "quorum", "reserve", "starts"] {
            assert_eq!(code(&save(&format!("data/n3/{name}"))), 64, "{command}: {name}");
        }
        for file in ["log.1", "data/n3/nightly"] {
            write(file, "older");
            until("the file is saved", || (code(&save(file)) == 0).then_some(()));
            assert_ne!(read(file), b"older");
        }
    }
}
