//! Tests that alarms are mailed to the admins, and that they say what prevents an election.
//! `tests/browser/unattended.js` tests the same on real hosts, with real two-minute waits.

use std::path::Path;

use crate::support::cluster::{Cluster, until};
use crate::support::new_shop::PASSWORD;
use crate::support::process::{OWN, code, ok, run, stdout};
use crate::support::relay::Relay;

/// Runs a command at one node with the master key, and returns its exit code and output.
fn attempt(cluster: &Cluster, at: usize, line: &str) -> (i32, String) {
    let line = format!("{line} --url http://{} --key-file master.key", cluster.api(at));
    let output = run(cluster.directory(), &line.split(' ').collect::<Vec<_>>());
    (code(&output), stdout(&output))
}

/// Repeats the CLI command `line` at the first node until it succeeds.
fn eventually(cluster: &Cluster, line: &str) {
    until(line, || (attempt(cluster, 0, line).0 == 0).then_some(()));
}

/// Starts three nodes with an admin, a mail relay and the test clock.
fn shop() -> (Cluster, Relay) {
    let flags = &["--test-clock", "--set=disk.slow=1h"][..];
    let cluster = Cluster::start(&[0, 1, 2].map(|at| (at, flags)));
    let relay = Relay::start();
    std::fs::write(cluster.directory().join("password"), PASSWORD).expect("a file");
    let admin = "--email ann@example.com --password-file password --name Ann --phone 01012345678";
    eventually(&cluster, &format!("admin create {admin}"));
    let login = format!("--host 127.0.0.1 --port {} --tls none --from a@shop.example", relay.port);
    eventually(&cluster, &format!("connection set smtp {login}"));
    (cluster, relay)
}

/// Advances the test clock by `step` repeatedly until a mail contains `text`, and returns that
/// mail.
fn advance_until_mailed(cluster: &Cluster, relay: &Relay, step: &str, text: &str) -> String {
    let mut advanced_at = std::time::Instant::now();
    until(text, || {
        // The leader looks at the alarms once a second, and must see them between two steps.
        if advanced_at.elapsed().as_secs() >= 2 {
            attempt(cluster, 0, &format!("clock advance {step}"));
            advanced_at = std::time::Instant::now();
        }
        relay.with(text).into_iter().next()
    })
}

#[test]
fn an_alarm_is_mailed_once_across_restarts_and_followed_by_an_all_clear() {
    let (mut cluster, relay) = shop();
    cluster.kill(&[2]);
    cluster.nodes[2].extra.push("--set=disk.low=1000000GiB".to_owned());
    cluster.restart(&[2]);
    let mail = until("a mail", || relay.with("disk_low, n3").pop());
    for text in [
        "To: ann@example.com",
        "Subject: Alarm at",
        "MiB are free",
        "Make room",
        "/manual/runbook/disk-low",
    ] {
        assert!(mail.contains(text), "{text}: {mail}");
    }

    cluster.signal("TERM", &[0, 1, 2]);
    cluster.reap(&[0, 1, 2]);
    cluster.restart(&[0, 1, 2]);
    // Raise a second alarm. If the restart had caused the first to be mailed again, that mail would
    // arrive before this one.
    eventually(&cluster, "node drain n2 --yes");
    advance_until_mailed(&cluster, &relay, "31m", "drained, n2");
    assert!(relay.with("member_down").is_empty(), "a restart is not worth a mail");

    eventually(&cluster, "node undrain n2 --yes");
    let all_clear = advance_until_mailed(&cluster, &relay, "31m", "Subject: All clear");
    assert!(all_clear.contains("drained, n2"), "{all_clear}");
    let about_the_disk = relay.with("disk_low, n3");
    let id =
        |mail: &String| mail.lines().find(|it| it.starts_with("Message-ID")).map(str::to_owned);
    assert!(about_the_disk.iter().all(|it| id(it) == id(&mail)), "{about_the_disk:?}");
}

#[test]
fn admins_are_mailed_about_a_node_that_stays_down() {
    let (mut cluster, relay) = shop();
    cluster.kill(&[2]);
    let mail = advance_until_mailed(&cluster, &relay, "3m", "member_down, n3");
    assert!(
        mail.contains(&cluster.nodes[2].peer)
            && mail.contains("firstcome manual runbook/node-down"),
        "{mail}"
    );
}

/// Story: when clock skew prevented an election, `doctor` said "2 of 2 voters available" and "Start
/// the missing nodes".
#[test]
fn doctor_reports_clock_skew_when_two_voters_disagree_about_the_time() {
    let mut cluster = Cluster::start(&[]);
    cluster.kill(&[0, 1, 2]);
    cluster.nodes[1].extra.push("--clock-offset-ms=3000".to_owned());
    cluster.spawn(0);
    cluster.spawn(1);
    let found = until("both clocks are named", || {
        let (_, found) = attempt(&cluster, 0, "doctor");
        let has = |alarm: &str| found.contains(&format!("alarm clock_skew on {alarm}"));
        (has("n1: its clock is -") && has("n2: its clock is +")).then_some(found)
    });
    assert!(found.contains("n1 knows no leader, because the voters cannot agree"), "{found}");
    assert!(!found.contains("Start the missing nodes"), "{found}");
    cluster.restart(&[2]);
}

/// Story: a node with the right key exited when the first peer that it met had the wrong key.
#[test]
fn when_a_cluster_first_forms_only_the_node_with_the_wrong_master_key_exits() {
    let mut cluster = Cluster::stopped([OWN; 3], &[]);
    ok(cluster.directory(), "keys init other.key");
    cluster.nodes[2].key_file = "other.key".to_owned();
    cluster.spawn(2);
    cluster.spawn(0);
    let log = |file: &Path| std::fs::read_to_string(file).unwrap_or_default();
    let waits_for = format!("n3 at {} (", cluster.nodes[2].peer);
    until("n1 says why it waits", || log(&cluster.nodes[0].log).contains(&waits_for).then_some(()));

    cluster.spawn(1);
    let mut wrong = cluster.nodes[2].process.take().expect("a process");
    assert_eq!(until("n3 exits", || wrong.0.try_wait().expect("a status")).code(), Some(78));
    cluster.nodes[2].key_file = "master.key".to_owned();
    cluster.restart(&[2]);
}
