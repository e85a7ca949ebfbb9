//! Tests of process control, with a shell script in place of the product.

use super::*;
use crate::drive::cluster::network::Direct;

/// How long a signal may take.
const LIMIT: Duration = Duration::from_secs(20);

/// Prepares a one-node cluster whose `serve` command runs the given shell script.
pub(crate) fn scripted(serve: &str, silent: bool) -> (tempfile::TempDir, Cluster) {
    let dir = tempfile::tempdir().unwrap();
    let binary = dir.path().join("product");
    let script = format!("#!/bin/sh\ncase $1 in --version) echo 1+fault;; serve) {serve};; esac\n");
    // A shell writes the file. If this process opened it, a child forked by another test could
    // inherit the handle, and executing the file would fail (ETXTBSY).
    let write = r#"printf %s "$1" > "$0" && chmod 755 "$0""#;
    let written = Command::new("sh").args(["-c", write]).arg(&binary).arg(script).status();
    assert!(written.unwrap().success());
    let parts = ClusterConfig {
        binary,
        previous: None,
        founders: 1,
        settings: Vec::new(),
        environment: Vec::new(),
        network: Box::new(Direct::new(1).unwrap()),
        small_disks: false,
        silent,
    };
    let cluster = Cluster::prepare(parts, dir.path()).unwrap();
    (dir, cluster)
}

#[track_caller]
fn until(mut holds: impl FnMut() -> bool) {
    let end = Instant::now() + LIMIT;
    while !holds() {
        assert!(Instant::now() < end, "waited in vain");
        thread::yield_now();
    }
}

fn is_alive(pid: u32) -> bool {
    Path::new(&format!("/proc/{pid}")).exists()
}

#[test]
fn a_node_process_can_be_frozen_resumed_and_killed() {
    let (_dir, mut cluster) = scripted("exec sleep 600", false);
    assert!(cluster.is_fault_build);
    cluster.start(0).unwrap();
    assert!(cluster.is_running(0).unwrap() && !cluster.is_frozen(0).unwrap());
    cluster.freeze(0, true).unwrap();
    until(|| cluster.is_frozen(0).unwrap());
    cluster.freeze(0, false).unwrap();
    until(|| !cluster.is_frozen(0).unwrap());
    let pid = cluster.nodes[0].pid().unwrap();
    cluster.kill(0).unwrap();
    assert!(!cluster.is_running(0).unwrap() && !is_alive(pid));
    assert!(cluster.take_exited().unwrap().is_empty(), "it did not end by itself");
}

#[test]
fn a_cluster_with_faults_disabled_ignores_kill_freeze_and_terminate() {
    let (_dir, mut cluster) = scripted("exec sleep 600", true);
    cluster.start(0).unwrap();
    let pid = cluster.nodes[0].pid().unwrap();
    cluster.kill(0).unwrap();
    cluster.freeze(0, true).unwrap();
    assert_eq!(cluster.terminate(0).unwrap(), None);
    assert!(cluster.is_running(0).unwrap() && !cluster.is_frozen(0).unwrap());
    assert_eq!(cluster.nodes[0].pid(), Some(pid));
}

#[test]
fn dropping_a_cluster_kills_even_a_frozen_node() {
    let (_dir, mut cluster) = scripted("exec sleep 600", false);
    cluster.start(0).unwrap();
    let pid = cluster.nodes[0].pid().unwrap();
    cluster.freeze(0, true).unwrap();
    until(|| cluster.is_frozen(0).unwrap());
    drop(cluster);
    assert!(!is_alive(pid));
}

#[test]
fn a_node_that_exits_by_itself_is_reported_once_with_its_exit_code() {
    let (_dir, mut cluster) = scripted("exit 65", false);
    cluster.start(0).unwrap();
    let mut take_exited = Vec::new();
    until(|| {
        take_exited = cluster.take_exited().unwrap();
        !take_exited.is_empty()
    });
    assert_eq!(take_exited, [(0, 65)]);
    assert!(cluster.take_exited().unwrap().is_empty());
}

#[test]
fn the_exit_code_is_still_reported_if_a_node_exited_before_it_was_killed() {
    let (_dir, mut cluster) = scripted("exit 65", false);
    cluster.start(0).unwrap();
    until(|| !cluster.is_running(0).unwrap());
    cluster.kill(0).unwrap();
    assert_eq!(cluster.take_exited().unwrap(), [(0, 65)]);
    assert!(cluster.take_exited().unwrap().is_empty());
}

#[test]
fn wiping_a_node_deletes_its_data_and_clears_its_bootstrap_flag() {
    let (_dir, mut cluster) = scripted("exec sleep 600", false);
    cluster.start(0).unwrap();
    assert!(cluster.wipe(0).is_err(), "files of a running node are not touched");
    cluster.force_kill(0).unwrap();
    fs::write(cluster.nodes[0].data_dir.join("log"), "x").unwrap();
    cluster.wipe(0).unwrap();
    assert!(!cluster.nodes[0].bootstrap && !cluster.nodes[0].data_dir.join("log").exists());
}
