//! Runs the manual's commands against the three hosts of `init --hosts`, which use TLS.

use std::path::Path;
use std::process::Output;

use serde_json::Value;

use crate::support::cluster::until;
use crate::support::new_shop::{PASSWORD, Started, ports};
use crate::support::process::{code, firstcome, ok, run, stderr, stdout};
use crate::support::transcript::own_host;

const ANN: &str = "--email ann@example.com --password-file password";

/// Runs the CLI command `line` in the folder `here`, without checking its exit code.
fn attempt(here: &Path, line: &str) -> Output {
    run(here, &line.split(' ').collect::<Vec<_>>())
}

fn eventually(here: &Path, line: &str) -> String {
    stdout(&until(line, || Some(attempt(here, line)).filter(|output| code(output) == 0)))
}

/// Runs `init --hosts` for three hosts. Returns their addresses, their URLs and their start
/// commands.
fn init(here: &Path) -> ([String; 3], [String; 3], Vec<String>) {
    let hosts = [(); 3].map(|()| own_host());
    let (port, ports) = ports();
    let line = format!("init --json --url shop.example --hosts {} {ports}", hosts.join(","));
    let written: Value = serde_json::from_str(&ok(here, &line)).expect("JSON");
    let urls = hosts.each_ref().map(|host| format!("https://{host}:{port}"));
    (hosts, urls, serde_json::from_value(written["start"].clone()).expect("commands"))
}

/// Starts a node with each command, creates an admin, and logs in at `url`. Returns the running
/// nodes.
fn open(here: &Path, commands: &[String], url: &str) -> Vec<Started> {
    let start = |(at, line): (usize, &String)| Started::run(here, line, &format!("{at}.log"));
    let mut nodes: Vec<_> = commands.iter().enumerate().map(start).collect();
    nodes[0].link();
    std::fs::write(here.join("password"), PASSWORD).expect("a file");
    let node = format!("--url {url} --ca certs/ca.pem");
    let admin = "--name Ann --phone 01012345678 --key-file master.key";
    until("there is an admin", || {
        let created = attempt(here, &format!("admin create {ANN} {admin} {node}"));
        (code(&created) == 0 || stderr(&created).contains("an admin already")).then_some(())
    });
    eventually(here, &format!("login {ANN} {node}"));
    nodes
}

/// Story: after a login, every command still needed `--url` and `--ca`.
#[test]
fn a_login_remembers_the_node_urls_and_the_certificate_authority() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let (_, urls, commands) = init(here);
    let mut nodes = open(here, &commands, &urls[0]);
    let mut elsewhere = firstcome(here, &["whoami"]);
    let shown = elsewhere.current_dir("/").output().expect("it starts");
    assert!(stdout(&shown).contains("ann@example.com"), "{shown:?}");
    eventually(here, &format!("cluster status --url {}", urls[1]));
    let noted = stderr(&attempt(here, "whoami --ca certs/ca.pem"));
    assert!(noted.lines().count() == 1 && noted.contains(&format!("using {}", urls[0])), "{noted}");

    // A login at another node does not reuse the CA that was saved for the first node.
    let refused = attempt(here, &format!("login {ANN} --url {}", urls[1]));
    assert!(code(&refused) == 69 && stderr(&refused).contains("--ca"), "{refused:?}");
    ok(here, "certs init --dir other");
    assert_eq!(code(&attempt(here, "whoami --ca other/ca.pem")), 69, "a flag wins");

    // The saved URLs and CA survive a new login and a token renewal.
    eventually(here, &format!("login {ANN} --url {}", urls.join(",")));
    let file = here.join("session.json");
    let read =
        || serde_json::from_slice::<Value>(&std::fs::read(&file).expect("it")).expect("JSON");
    let mut sessions = read();
    sessions["sessions"][&urls[0]]["access_token"] = "expired".into();
    std::fs::write(&file, sessions.to_string()).expect("it is written");
    eventually(here, "whoami");
    drop(nodes.remove(0));
    eventually(here, "cluster status");

    // Release 0.3.0 saved sessions without the `tls` field.
    let new = read();
    let mut old = read();
    old["sessions"][&urls[0]].as_object_mut().expect("a session").remove("tls");
    std::fs::write(&file, old.to_string()).expect("it is written");
    eventually(here, &format!("whoami --url {} --ca certs/ca.pem", urls[1]));
    std::fs::write(&file, new.to_string()).expect("it is written");
    assert_eq!(eventually(here, "logout"), format!("logged out at {}\n", urls[0]));
}

/// Story: the error suggested `--ca`, and reissuing the certificate for the new host dropped the
/// other three hosts from it.
#[test]
fn a_host_missing_from_the_api_certificate_is_reported_with_a_command_that_adds_it() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let (hosts, urls, commands) = init(here);
    std::fs::write(here.join("certs/api.hosts"), hosts[..2].join("\n")).expect("two hosts");
    ok(here, "certs issue --api");
    let nodes = open(here, &commands, &urls[0]);

    let remedy = format!("certs issue --api --host {}", hosts[2]);
    let health = |url: &String| format!("health --url {url} --ca certs/ca.pem");
    let refused = attempt(here, &health(&urls[2]));
    assert!(stderr(&refused).contains(&remedy), "{refused:?}");
    assert!(nodes[2].log().contains(&remedy) && !nodes[1].log().contains("lacks"));
    for command in ["doctor", "certs status"] {
        until(command, || stdout(&attempt(here, command)).contains(&remedy).then_some(()));
    }

    ok(here, &remedy);
    eventually(here, "certs reload");
    for url in &urls {
        eventually(here, &health(url));
    }
}
