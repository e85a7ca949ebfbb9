//! A first host that has lost its disk must not bootstrap a second cluster.

use std::path::Path;

use crate::support::cluster::{Cluster, until};
use crate::support::http::Request;
use crate::support::new_shop::{PASSWORD, Started, ports};
use crate::support::process::{code, ok, run};
use crate::support::serve::terminate;

/// Returns the command with which the systemd unit written by `init` starts n1.
fn service(here: &Path) -> String {
    let unit = std::fs::read_to_string(here.join("firstcome@.service")).expect("the unit");
    let start = unit.lines().find_map(|line| line.strip_prefix("ExecStart="));
    start.expect("a command").replace("%i", "n1")
}

/// Story: the unit had `--bootstrap`, so it served an empty shop and printed a new link for its admin.
#[test]
fn the_systemd_service_does_not_bootstrap_a_new_cluster_after_its_data_is_lost() {
    for (by_hand, lost) in [(false, "data"), (true, "data/n1")] {
        let here = tempfile::tempdir().expect("a directory");
        let here = here.path();
        let (port, ports) = ports();
        ok(here, &format!("init {ports}"));
        let service = service(here);
        let manual = "firstcome serve --config cluster.toml --bootstrap";
        let mut first = Started::run(here, if by_hand { manual } else { &service }, "first.log");
        first.link();
        assert_eq!(terminate(first.process), 0);
        std::fs::remove_dir_all(here.join(lost)).expect("it is removed");
        std::fs::create_dir(here.join(lost)).expect("an empty directory");

        let again = Started::run(here, &service, "again.log");
        until("the node waits to be added", || {
            assert!(!again.log().contains("token="), "{}", again.log());
            let ready = Request::get("/readyz").send(&format!("127.0.0.1:{port}")).ok()?;
            ready.body["failing"].to_string().contains("it has no data").then_some(())
        });
        assert!(again.log().contains("runbook/disk-lost"), "{}", again.log());
        assert!(!here.join("data/n1/node.json").exists());
    }
}

/// Returns a stopped cluster whose n1 has lost its data. Also writes `alone.toml`, which lists only
/// n1, as in a cluster that grew from one node.
fn grown_from_one_node() -> Cluster {
    let mut cluster = Cluster::start(&[]);
    cluster.kill(&[0, 1, 2]);
    let here = cluster.directory();
    std::fs::remove_dir_all(here.join("data/n1")).expect("it is removed");
    let all = std::fs::read_to_string(here.join("cluster.toml")).expect("the settings");
    let is_other = |line: &&str| line.contains("\"n2\"") || line.contains("\"n3\"");
    let alone: Vec<_> = all.lines().filter(|line| !is_other(line)).collect();
    std::fs::write(here.join("alone.toml"), alone.join("\n")).expect("the settings");
    cluster
}

/// Starts n1 with `--bootstrap` as a single-node cluster, using the master key file `key`.
fn start_alone(cluster: &Cluster, key: &str) -> Started {
    let line = format!(
        "firstcome serve --config alone.toml --node n1 --bootstrap --set node.master_key_file={key} \
         --set beacon.relays= --set log.level=debug"
    );
    Started::run(cluster.directory(), &line, "alone.log")
}

/// Waits until the node exits. Returns its exit code, or `None` if a signal ended it.
fn exit_code(node: &mut Started) -> Option<i32> {
    until("the node exits", || node.process.0.try_wait().expect("a status")).code()
}

#[test]
fn an_accidentally_bootstrapped_second_cluster_exits_for_good_when_the_original_contacts_it() {
    let mut cluster = grown_from_one_node();
    let mut second = start_alone(&cluster, "master.key");
    second.link();
    cluster.spawn(1);
    assert_eq!(exit_code(&mut second), Some(76));
    assert!(second.log().contains("formed a second shop"), "{}", second.log());

    cluster.kill(&[1]);
    let mut again = start_alone(&cluster, "master.key");
    assert_eq!(exit_code(&mut again), Some(76));
    let log = again.log();
    assert!(log.contains("cluster remove n1") && !log.contains("token="), "{log}");
}

/// Starts the old cluster's other nodes, waits until `node` logs `refusal`, and asserts that `node`
/// still serves requests.
fn survives_calls(cluster: &mut Cluster, node: &mut Started, refusal: &str) {
    cluster.spawn(1);
    cluster.spawn(2);
    until("the old cluster has called", || node.log().contains(refusal).then_some(()));
    until("it has a leader", || cluster.leader_seen_by(1));
    assert!(node.process.0.try_wait().expect("a status").is_none(), "{}", node.log());
    assert_eq!(Request::get("/v1/time").send(cluster.api(0)).expect("a response").status, 200);
}

#[test]
fn a_second_cluster_that_has_an_admin_keeps_running_when_the_original_contacts_it() {
    let mut cluster = grown_from_one_node();
    let mut shop = start_alone(&cluster, "master.key");
    shop.link();
    let here = cluster.directory();
    std::fs::write(here.join("password"), PASSWORD).expect("a file");
    let create = format!(
        "admin create --email ann@example.com --password-file password --name Ann --phone 01012345678 \
         --key-file master.key --url http://{}",
        cluster.api(0)
    );
    let created = run(here, &create.split(' ').collect::<Vec<_>>());
    assert_eq!(code(&created), 0, "{created:?}");
    // After a crash, the admin may be in the log but not yet applied when the first peer connects.
    drop(shop);
    cluster.spawn(1);
    let mut shop = start_alone(&cluster, "master.key");
    until("it is ready", || {
        Request::get("/readyz").send(cluster.api(0)).ok().filter(|it| it.status == 200)
    });
    cluster.kill(&[1]);
    survives_calls(&mut cluster, &mut shop, "turned a peer away");
}

#[test]
fn a_new_cluster_keeps_running_when_contacted_by_a_peer_with_a_different_master_key() {
    let mut cluster = grown_from_one_node();
    ok(cluster.directory(), "keys init other.key");
    let mut shop = start_alone(&cluster, "other.key");
    shop.link();
    survives_calls(&mut cluster, &mut shop, "a caller was turned away");
}
