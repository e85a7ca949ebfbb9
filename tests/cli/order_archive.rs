//! The order archive on three nodes, of which one is down, one cannot write and one is killed.

use std::fs;

use serde_json::Value;

use crate::backup::backup;
use crate::support::cluster::{Cluster, one_unit, until};
use crate::support::http::Request;
use crate::support::process::{code, run, stderr, stdout};

const KEY: &str = "--key-file=master.key";

/// The log is purged at once, so a node that was down gets a snapshot.
const SETTINGS: &[&str] = &[
    "--test-clock",
    "--set=backup.archive_dir=logs",
    "--set=backup.archive_every=100ms",
    "--set=snapshot.interval=100ms",
    "--set=snapshot.retain_entries=0",
];

/// Runs a command against a node. Returns its exit code and output.
fn ask(cluster: &Cluster, at: usize, line: &str) -> (i32, String) {
    let url = format!("--url=http://{}", cluster.api(at));
    let words: Vec<_> = line.split(' ').chain([&url, "--key-file=master.key"]).collect();
    let output = run(cluster.directory(), &words);
    (code(&output), stdout(&output) + &stderr(&output))
}

#[track_caller]
fn succeeded((exit, shown): (i32, String)) -> String {
    assert_eq!(exit, 0, "{shown}");
    shown
}

#[test]
fn old_orders_are_archived_only_after_a_majority_of_nodes_has_stored_the_archive_file() {
    let mut cluster = Cluster::start(&[0, 1, 2].map(|at| (at, SETTINGS)));
    let here = cluster.directory().to_owned();
    let folder = |at: usize| here.join(format!("data/n{}/order-archive", at + 1));
    let body = one_unit(&cluster.sale(10, "2026-01-01T00:00:00Z"));
    let buyer = cluster.customers(1).remove(0);
    let order = Request::post("/v1/orders", &body).by(&buyer).key("once").send(cluster.api(0));
    let order = order.expect("an answer").text("id").to_owned();
    let show = format!("archive show {order}");
    succeeded(ask(&cluster, 0, "backup save before"));
    succeeded(ask(&cluster, 0, "clock advance 200h"));
    succeeded(ask(&cluster, 0, "clock advance 200h"));

    let leader = cluster.leader();
    let broken = (leader + 1) % 3;
    let down = (leader + 2) % 3;
    cluster.kill(&[down]);
    fs::write(folder(broken), "").expect("a file in the way");
    let set = "settings set order_retention_seconds=86400 ledger_retention_seconds=86400";
    succeeded(ask(&cluster, leader, set));
    until("the leader finds no majority for its file", || {
        assert_eq!(succeeded(ask(&cluster, leader, "archive list")), "Nothing is archived.\n");
        let mut logs = cluster.nodes.iter().flat_map(|node| fs::read_to_string(&node.log));
        logs.any(|log| log.contains("could not store the file")).then_some(())
    });

    // Kills the leader after it has written the archive file, but before the archived rows are
    // removed.
    cluster.kill(&[leader]);
    fs::remove_file(folder(broken)).expect("the file");
    cluster.restart(&[leader]);
    until("the order is archived", || (ask(&cluster, leader, &show).0 == 0).then_some(()));
    let (exit, shown) = ask(&cluster, leader, "archive verify");
    assert_eq!((exit, shown.contains("no answer from")), (1, true), "{shown}");

    succeeded(ask(&cluster, leader, "cluster snapshot"));
    cluster.restart(&[down]);
    let file = until("the node fetches the file unasked", || {
        let mut files = fs::read_dir(folder(down)).ok()?.flatten().map(|file| file.path());
        files.find(|path| path.extension().is_some())
    });
    let whole = fs::read(&file).expect("the file");
    fs::write(&file, &whole[1..]).expect("the file");
    until("the damage is repaired", || {
        (ask(&cluster, down, "archive verify").0 == 0).then_some(())
    });
    assert_eq!(fs::read(&file).expect("the file"), whole);
    assert!(succeeded(ask(&cluster, down, &show)).contains("expired"));
    succeeded(ask(&cluster, down, "verify hash"));

    let saved = succeeded(ask(&cluster, down, "backup save after --json"));
    succeeded(backup(&here, &["verify", "after", KEY]));
    let saved: Value = serde_json::from_str(&saved).expect("JSON");
    let point = format!("--to-revision={}", saved["revision"]);
    succeeded(until("the log archive reaches that point", || {
        let replayed = backup(&here, &["verify", "before", "--archive=logs", &point, KEY]);
        (replayed.0 != 1).then_some(replayed)
    }));

    cluster.signal("STOP", &[0, 1, 2]);
    for at in 0..3 {
        fs::remove_dir_all(folder(at)).expect("the files");
    }
    cluster.signal("CONT", &[0, 1, 2]);
    let (exit, shown) = ask(&cluster, down, "archive verify");
    assert_eq!((exit, shown.contains("intact on no member")), (65, true), "{shown}");
    assert!(ask(&cluster, down, "alarm list").1.contains("order_archive_incomplete"));
    succeeded(ask(&cluster, down, "backup save lacking"));
    let (exit, shown) = backup(&here, &["verify", "lacking", KEY]);
    assert_eq!((exit, shown.contains("file 1 is missing")), (65, true), "{shown}");
}
