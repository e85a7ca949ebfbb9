//! When scheduled backups are made, and what monitoring says about them.

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::support::cluster::{Cluster, until};
use crate::support::http::Request;
use crate::support::process::{code, firstcome, run, stderr, stdout};
use crate::support::serve::{SERVE, serving};

/// The names of a node's backups, oldest first.
fn backups(dir: &Path, node: &str) -> Vec<String> {
    let entries = fs::read_dir(dir).into_iter().flatten().map(|entry| entry.expect("an entry"));
    let mut names: Vec<_> = entries.map(|it| it.file_name().into_string().expect("text")).collect();
    names.retain(|name| name.starts_with(node) && name.ends_with(".backup"));
    names.sort();
    names
}

fn overdue_seconds(address: &str) -> u64 {
    let metrics = Request::get("/metrics").text_from(address).expect("metrics");
    let value = metrics.lines().find_map(|it| it.strip_prefix("firstcome_backup_overdue_seconds "));
    value.expect("the metric").parse().expect("a number")
}

#[test]
fn a_restored_cluster_backs_up_at_once_although_the_old_backups_are_fresh() {
    let mut cluster = Cluster::start(&[0, 1, 2].map(|at| (at, &["--set=backup.dir=saved"][..])));
    let here = cluster.directory().to_owned();
    let saved = cluster.directory().join("saved");
    let ok = |line: &str| {
        let mut command = firstcome(&here, &line.split(' ').collect::<Vec<_>>());
        let output = command.env("FIRSTCOME_MASTER_KEY_FILE", "master.key").output().expect("it");
        assert_eq!(code(&output), 0, "{line}: {}", stderr(&output));
        stdout(&output)
    };
    let revision = |name: &str| {
        let head = ok(&format!("backup inspect saved/{name} --json"));
        let head: Value = serde_json::from_str(&head).expect("JSON");
        head["revision"].as_u64().expect("a revision")
    };
    let old = until("a follower has a backup", || backups(&saved, "n").pop());
    cluster.kill(&[0, 1, 2]);
    // The leader makes no backups, and any node may have been the leader. Copy this backup so that
    // n1 and n2 both have one.
    let (_, rest) = old.split_once('.').expect("a node's name");
    for copy in ["n1", "n2"].map(|node| format!("{node}.{rest}")).iter().filter(|it| **it != old) {
        fs::copy(saved.join(&old), saved.join(copy)).expect("a copy");
    }
    let before = backups(&saved, "n");
    let new_of = |node| backups(&saved, node).into_iter().find(|name| !before.contains(name));

    fs::remove_dir_all(here.join("data")).expect("all data");
    ok(&format!("backup restore saved/{old} --config cluster.toml --node n1"));
    cluster.nodes[0].extra.push("--set=backup.keep=1".to_owned());
    cluster.restart(&[0]);
    let first = until("the only member has a backup", || new_of("n1"));
    assert!(revision(&first) > revision(&old), "{first}");

    cluster.nodes[1].forms_cluster = false;
    cluster.spawn(1);
    let url = cluster.api(0);
    let api = cluster.api(1);
    let peer = &cluster.nodes[1].peer;
    let add = format!(
        "cluster add --name n2 --api {api} --peer {peer} --url http://{url} --key-file master.key"
    );
    let add: Vec<_> = add.split(' ').collect();
    until("the node is added", || (code(&run(&here, &add)) == 0).then_some(()));
    let second = until("the new member has a backup", || new_of("n2"));
    assert!(revision(&second) >= revision(&first), "it saved its empty state as {second}");
    assert!(before.iter().all(|name| saved.join(name).exists()), "{before:?}");
}

#[test]
fn a_new_cluster_does_not_prune_a_previous_clusters_backups_in_the_same_directory() {
    let here = tempfile::tempdir().expect("a directory");
    let flags = ["--set=backup.dir=saved", "--set=backup.every=1s", "--set=backup.keep=1"];
    let start = || serving(firstcome(here.path(), &[SERVE, &flags].concat()));
    let all = || backups(&here.path().join("saved"), "dev");
    let node = start();
    until("there is a backup", || all().pop());
    drop(node);
    let old = all();

    fs::remove_dir_all(here.path().join("data")).expect("all data");
    let _node = start();
    let first = until("the new shop has a backup", || all().pop().filter(|it| !old.contains(it)));
    until("it has deleted that one", || (!all().contains(&first)).then_some(()));
    assert!(all().starts_with(&old), "{old:?}");
}

#[test]
fn the_backup_overdue_time_grows_while_backups_fail_and_resets_when_one_succeeds() {
    let here = tempfile::tempdir().expect("a directory");
    // The backup cannot be written while this is in the way.
    let obstacle = here.path().join("saved/dev.part");
    fs::create_dir_all(&obstacle).expect("a directory");
    fs::write(here.path().join("saved/dev.2020-01-01T00-00-00.000Z.backup"), "").expect("a file");
    let start = || {
        let (node, address, _log) =
            serving(firstcome(here.path(), &[SERVE, &["--set=backup.dir=saved"]].concat()));
        (node, address)
    };
    let (node, address) = start();
    let year = 365 * 24 * 3600;
    let first = until("it has been overdue for years", || {
        Some(overdue_seconds(&address)).filter(|seconds| *seconds > year)
    });
    until("that grows between attempts", || (overdue_seconds(&address) > first).then_some(()));

    drop(node);
    fs::remove_dir(obstacle).expect("it is empty");
    let (_node, address) = start();
    until("there is a new backup", || backups(&here.path().join("saved"), "dev").get(1).map(drop));
    until("none is overdue", || (overdue_seconds(&address) == 0).then_some(()));
}

/// Story: an upload hung for a quarter of an hour, while the alarm told the operator to start a
/// follower.
#[test]
fn the_backup_alarm_names_the_bucket_when_the_bucket_never_responds() {
    let here = tempfile::tempdir().expect("a directory");
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let bucket = format!("http://{}/shop", silent.local_addr().expect("an address"));
    fs::write(here.path().join("secret"), "hunter22").expect("a file");
    let url = format!("--set=backup.s3.url={bucket}");
    let flags = [
        &url,
        "--set=backup.s3.key_id=id",
        "--set=backup.s3.secret_file=secret",
        "--set=backup.every=1s",
    ];
    let (_node, address, _log) = serving(firstcome(here.path(), &[SERVE, &flags].concat()));
    until("the alarm names the bucket", || {
        let alarms =
            stdout(&run(here.path(), &["alarm", "list", "--url", &format!("http://{address}")]));
        alarms.contains(&format!("cannot make a backup in {bucket}/ in time")).then_some(())
    });
}

/// Story: a node that was cut off went on saving its old state under ever newer names.
#[test]
fn a_leaderless_node_names_its_backup_by_the_time_of_its_last_applied_entry() {
    let mut cluster = Cluster::start(&[]);
    let saved = cluster.directory().join("saved");
    cluster.sale(1, "2099-01-01T00:00:00Z");
    cluster.signal("TERM", &[0]);
    cluster.reap(&[0]);
    cluster.kill(&[1, 2]);
    cluster.nodes[0].extra.push("--set=backup.dir=saved".to_owned());
    cluster.spawn(0);
    let name = until("there is a backup", || backups(&saved, "n1").pop());
    let head = run(cluster.directory(), &["backup", "inspect", &format!("saved/{name}"), "--json"]);
    let head: Value = serde_json::from_str(&stdout(&head)).expect("JSON");
    let time = head["log_time"].as_str().expect("a time").replace(':', "-");
    assert_eq!(name, format!("n1.{time}.backup"));
}
