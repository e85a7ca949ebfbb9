//! Tests symlinks, pipes and the standard streams as the file arguments of CLI commands.

use std::fs;
use std::os::unix::fs::{FileTypeExt as _, symlink};
use std::path::Path;
use std::process::{Command, Output};

use crate::support::process::{OWN, code, program, stderr, stdout};
use crate::support::serve::development_node;

/// Runs a line of shell in which `fc` is the program.
fn shell(here: &Path, address: &str, line: &str) -> Output {
    let script = format!("set -e -o pipefail; fc() {{ \"{OWN}\" \"$@\"; }}; {line}");
    let mut command = program("bash", here, &["-c", &script]);
    command.env("FIRSTCOME_URL", format!("http://{address}")).output().expect("bash")
}

#[test]
fn output_goes_through_symlinks_and_pipes_without_replacing_them() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let (_node, address) = development_node(here);
    fs::create_dir(here.join("disk")).expect("a directory");
    symlink("disk/saved", here.join("link")).expect("a link");
    symlink("loop", here.join("loop")).expect("a link");
    // Stands in for `/dev/stdout`, which is a symlink to the same target.
    symlink("/proc/self/fd/1", here.join("stdout")).expect("a link");
    assert!(Command::new("mkfifo").arg(here.join("pipe")).status().expect("mkfifo").success());
    drop(std::os::unix::net::UnixListener::bind(here.join("socket")).expect("a socket"));
    let kind = |name: &str| fs::symlink_metadata(here.join(name)).expect("it is there").file_type();

    for (save, check) in
        [("backup save", "fc backup verify"), ("export products --output", "grep -q name")]
    {
        for line in [
            format!("rm -f disk/saved; fc {save} link; {check} disk/saved"),
            format!("cat pipe >piped & fc {save} pipe; wait; {check} piped"),
            format!("fc {save} stdout | cat >piped; {check} piped"),
            format!("fc {save} stdout >redirected; {check} redirected"),
            format!("fc {save} - | {check} -"),
        ] {
            let ran = shell(here, &address, &line);
            assert_eq!(code(&ran), 0, "{line}: {}", stderr(&ran));
        }
        for path in ["socket", "disk", "loop"] {
            let ran = shell(here, &address, &format!("fc {save} {path}"));
            assert!(
                code(&ran) == 74 && stderr(&ran).contains("not a regular file"),
                "{path}: {}",
                stderr(&ran)
            );
        }
        assert!(
            kind("link").is_symlink() && kind("stdout").is_symlink() && kind("loop").is_symlink()
        );
        assert!(kind("pipe").is_fifo() && kind("socket").is_socket());
    }
}

#[test]
fn a_backup_is_read_from_a_pipe_and_one_that_is_empty_or_cut_short_is_refused() {
    let here = tempfile::tempdir().expect("a directory");
    let (_node, address) = development_node(here.path());
    let run = |line: &str| shell(here.path(), &address, line);
    let inspected =
        run("fc backup save shop.backup >saved.txt; fc backup inspect <(cat shop.backup)");
    assert!(stdout(&inspected).contains("revision"), "{}", stderr(&inspected));

    let empty = run("true | fc backup verify -");
    assert!(code(&empty) == 74 && stderr(&empty).contains("-i"), "{}", stderr(&empty));
    let cut = run("head -c -100 shop.backup | fc backup restore - --data-dir restored");
    assert_ne!(code(&cut), 0);
    assert!(!here.path().join("restored").exists());
}

#[test]
fn reissuing_a_certificate_keeps_a_symlink_to_it() {
    let here = tempfile::tempdir().expect("a directory");
    let line = "fc certs init --dir certs; fc certs issue --dir certs --node 1; mv certs/node-1.pem kept.pem; \
                cp kept.pem old.pem; ln -s ../kept.pem certs/node-1.pem; fc certs issue --dir certs --node 1; \
                test -L certs/node-1.pem; ! cmp -s kept.pem old.pem";
    let ran = shell(here.path(), "127.0.0.1:1", line);
    assert_eq!(code(&ran), 0, "{}", stderr(&ran));
}
