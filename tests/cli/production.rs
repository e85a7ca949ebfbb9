//! Operator commands against nodes in production mode, where the master key does not replace a
//! login.

use std::path::Path;
use std::process::Output;
use std::time::{Duration, SystemTime};

use serde_json::Value;

use crate::support::certs::{certified, certify_nodes};
use crate::support::cluster::{Cluster, free_ports, until};
use crate::support::http::Request;
use crate::support::process::{OWN, code, firstcome, ok, run, stderr, stdout};
use crate::support::serve::{SERVE, serving, terminate};

const PRODUCTION: [&str; 5] = [
    "--production",
    "--set=mail.transport=smtp",
    "--set=mail.smtp.host=localhost",
    "--set=payments.sandbox=false",
    "--set=mail.from=Shop <shop@example.com>",
];
const ANN: &str = "--email ann@example.com --password-file password";

/// Runs a command line on a machine without the master key.
fn ask(here: &Path, line: &str) -> Output {
    run(here, &line.split(' ').collect::<Vec<_>>())
}

/// Runs a command line on a machine that has the master key.
fn ask_with_key(here: &Path, line: &str) -> Output {
    let mut command = firstcome(here, &line.split(' ').collect::<Vec<_>>());
    command.env("FIRSTCOME_MASTER_KEY_FILE", "master.key").output().expect("the program starts")
}

/// Repeats a command until it succeeds, and returns what it printed.
fn eventually(here: &Path, line: &str) -> String {
    stdout(&until(line, || Some(ask(here, line)).filter(|output| code(output) == 0)))
}

#[track_caller]
fn assert_refused(output: &Output, why: &str) {
    assert!(code(output) != 0 && stderr(output).contains(why), "{output:?}");
}

/// Makes Ann the first admin, and logs her in.
fn log_in_first_admin(here: &Path, url: &str) {
    std::fs::write(here.join("password"), "vXq9-kfz-lamp").expect("a file");
    let who = "--name Ann --phone 01012345678 --key-file master.key";
    until("there is an admin", || {
        let made = ask(here, &format!("admin create {ANN} {who} --url {url}"));
        (code(&made) == 0 || stderr(&made).contains("there is an admin already")).then_some(())
    });
    eventually(here, &format!("login {ANN} --url {url}"));
}

/// Three nodes with certificates, and their URLs. Ann is logged in at the first.
fn cluster() -> (Cluster, [String; 3]) {
    let mut cluster = Cluster::stopped([OWN; 3], &[]);
    certify_nodes(&mut cluster, 365);
    for node in &mut cluster.nodes {
        node.extra.extend(PRODUCTION.map(ToOwned::to_owned));
    }
    cluster.restart(&[0, 1, 2]);
    let urls = [0, 1, 2].map(|at| format!("http://{}", cluster.api(at)));
    log_in_first_admin(cluster.directory(), &urls[0]);
    (cluster, urls)
}

fn sessions(here: &Path) -> serde_json::Map<String, Value> {
    let file = std::fs::read(here.join("session.json")).expect("the file");
    let file: Value = serde_json::from_slice(&file).expect("JSON");
    file["sessions"].as_object().expect("sessions").clone()
}

#[test]
fn backup_and_diagnostic_commands_accept_the_master_key_while_there_is_no_leader() {
    let (mut cluster, [n1, ..]) = cluster();
    let here = &cluster.directory().to_owned();
    for_admins_with_a_leader(here, &n1);
    cluster.kill(&[1, 2]);
    // A node without a leader still accepts sessions for 10 seconds. That time may run out during
    // this command, so both outcomes are allowed.
    let early = ask(here, &format!("backup save early.backup --url {n1}"));
    assert!(code(&early) == 0 || stderr(&early).contains("stale_node"), "{early:?}");
    let refused = until("the session is refused", || {
        let output = ask(here, &format!("debug dump --url {n1}"));
        stderr(&output).contains("stale_node").then_some(output)
    });

    for (line, exit, printed) in [
        ("backup save key.backup --key-file master.key", 0, "revision"),
        ("debug dump --key-file master.key", 0, "no_quorum"),
        // These commands have a session, and find the master key through the environment.
        ("backup save session.backup", 0, "revision"),
        ("debug dump", 0, "no_quorum"),
        ("doctor", 1, "1 of 3 voters available"),
        ("alarm list", 0, "alarm no_quorum"),
        ("cluster status --local", 0, "not asked"),
        ("cluster members --local", 0, "n3"),
        ("keys status --local", 0, "active"),
        ("certs status", 1, "n2: no response"),
        ("certs reload", 1, "n2: no response"),
        ("verify hash --revision 1", 1, "revision 1"),
    ] {
        let output = ask_with_key(here, &format!("{line} --url {n1}"));
        assert!(code(&output) == exit && stdout(&output).contains(printed), "{line}: {output:?}");
    }
    assert_refused(&refused, "pass --key-file FILE");
    assert_refused(&ask_with_key(here, &format!("customer list --url {n1}")), "stale_node");
    let others = format!("customer list --as admin --url {n1}");
    assert_refused(&ask_with_key(here, &others), "takes no tokens");
    ok(here, "keys init other.key");
    let foreign = format!("backup save other.backup --key-file other.key --url {n1}");
    assert_refused(&ask(here, &foreign), "token_invalid");

    cluster.restart(&[1]);
    for_admins_with_a_leader(here, &n1);
}

fn for_admins_with_a_leader(here: &Path, url: &str) {
    eventually(here, &format!("backup save led.backup --url {url}"));
    for line in ["backup save refused.backup", "debug dump", "certs reload"] {
        // A busy machine may lose its leader for a moment.
        let line = format!("{line} --key-file master.key --url {url}");
        until(&line, || stderr(&ask(here, &line)).contains("takes no tokens").then_some(()));
    }
}

#[test]
fn a_cli_login_at_one_node_is_valid_at_every_node_of_the_cluster() {
    let (mut cluster, [n1, n2, n3]) = cluster();
    let here = &cluster.directory().to_owned();
    assert!(eventually(here, &format!("whoami --url {n1}")).contains("Ann"));
    cluster.kill(&[0]);
    for url in [n2.clone(), n3.clone(), format!("{n1},{n2}"), format!("{n3},{n1}")] {
        assert!(eventually(here, &format!("whoami --url {url}")).contains("Ann"), "{url}");
    }
    cluster.restart(&[0]);

    // The session can be renewed through any node, and is still saved as a single session.
    let first = sessions(here)[&n1].clone();
    let file = std::fs::read_to_string(here.join("session.json")).expect("the file");
    let spoiled = file.replace(first["access_token"].as_str().expect("a token"), "expired");
    std::fs::write(here.join("session.json"), spoiled).expect("the file");
    eventually(here, &format!("whoami --url {n2}"));
    let renewed = sessions(here);
    assert_eq!((renewed.len(), &renewed[&n1]["id"]), (1, &first["id"]));
    assert_ne!(renewed[&n1]["refresh_token"], first["refresh_token"]);

    eventually(here, &format!("login {ANN} --url {n2}"));
    assert_eq!(sessions(here).keys().collect::<Vec<_>>(), [&n2], "one login for a cluster");

    // Earlier releases saved one session per node. Logging out must remove all of them.
    let mut both = sessions(here);
    both.extend(renewed);
    let both = serde_json::json!({ "sessions": both }).to_string();
    std::fs::write(here.join("session.json"), both).expect("the file");
    eventually(here, &format!("logout --url {n3}"));
    assert!(sessions(here).is_empty());
}

#[test]
fn a_node_that_waits_to_be_added_picks_up_its_corrected_certificate() {
    let (mut cluster, [n1, _, n3]) = cluster();
    let here = &cluster.directory().to_owned();
    cluster.kill(&[2]);
    until("n3 is removed", || {
        ask(here, &format!("cluster remove n3 --yes --url {n1}"));
        (!eventually(here, &format!("cluster members --url {n1}")).contains("n3")).then_some(())
    });
    std::fs::remove_dir_all(here.join("data/n3")).expect("its data");
    cluster.nodes[2].forms_cluster = false;
    cluster.spawn(2);
    let api = cluster.api(2);
    let peer = &cluster.nodes[2].peer;
    let add = format!("cluster add --name n3 --api {api} --peer {peer} --url {n1}");
    let why = "the certificate is for node 3, not for node 4";
    until(why, || stderr(&ask(here, &add)).contains(why).then_some(()));

    let deliver = |id| {
        certified(here, "certs", id);
        for kind in ["pem", "key"] {
            let file = |id| here.join(format!("certs/node-{id}.{kind}"));
            std::fs::copy(file(id), file(3)).expect("a copy");
        }
    };
    deliver(4);
    until("it is added", || {
        ask(here, &add);
        (code(&ask(here, &format!("health --url {n3}"))) == 0).then_some(())
    });
    assert!(eventually(here, &format!("whoami --url {n3}")).contains("Ann"));

    // Once the node has an id, it rejects a certificate for another id.
    deliver(5);
    let why = "n3: tls.cert: the certificate is for node 5, not for node 4";
    let reload = format!("certs reload --url {n1}");
    until(why, || stdout(&ask(here, &reload)).contains(why).then_some(()));
}

#[test]
fn a_production_node_raises_an_alarm_if_its_data_was_written_with_the_test_clock_set_ahead() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    ok(here, "keys init master.key");
    let address = format!("127.0.0.1:{}", free_ports(1)[0]);
    let url = format!("http://{address}");
    let start = |more: &[&str]| {
        let mut serve = firstcome(here, &[&["serve", "--listen", &address], &SERVE[3..]].concat());
        serve.args(more).env("FIRSTCOME_MASTER_KEY_FILE", "master.key");
        let (node, ..) = serving(serve);
        eventually(here, &format!("health --url {url}"));
        node
    };
    let write = || {
        ok(
            here,
            &format!("product create --name Lamp --price 0KRW --no-shipping --stock 1 --url {url}"),
        )
    };
    let now = || Request::get("/v1/time").send(&address).expect("the time").text("now").to_owned();
    let doctor = || stdout(&ask(here, &format!("doctor --url {url}")));
    let metrics = || Request::get("/metrics").text_from(&address).expect("metrics");
    let stands_still = || {
        until("the alarm", || doctor().contains("alarm log_time_ahead").then_some(()));
        let before = now();
        write();
        assert_eq!(now(), before);
        before
    };

    let node = start(&["--test-clock"]);
    ok(here, &format!("clock advance 4d --key-file master.key --url {url}"));
    log_in_first_admin(here, &url);
    assert!(metrics().contains("firstcome_alarm{name=\"test_clock\"} 0"), "only in production");
    assert_eq!(terminate(node), 0);

    let node = start(&PRODUCTION);
    let found = doctor();
    let alarm = "alarm test_clock: the test clock of this data was advanced by 345600 s";
    assert!(found.contains(alarm), "{found}");
    assert!(metrics().contains("firstcome_alarm{name=\"test_clock\"} 1"));
    let stopped_at = stands_still();
    let in_three_days = SystemTime::now() + Duration::from_hours(3 * 24);
    let in_three_days = time::OffsetDateTime::from(in_three_days).date().to_string();
    assert!(stopped_at > in_three_days, "log time never goes back: {stopped_at}");

    let clear = format!("alarm clear test_clock --url {url}");
    assert_eq!(ok(here, &format!("{clear} --dry-run")), "would reset the test clock\n");
    ok(here, &format!("{clear} --yes"));
    assert!(!doctor().contains("test_clock"));
    assert_eq!(terminate(node), 0);

    // After the reset, the clock no longer runs ahead, even outside production mode.
    let _node = start(&[]);
    assert_eq!(stands_still(), stopped_at);
}
