//! `serve --form-or-join`, the one command of a container, and `tls.behind_proxy`.

use std::fs;
use std::process::Stdio;

use crate::support::cluster::{Cluster, free_ports, until};
use crate::support::http::Request;
use crate::support::process::{Running, code, firstcome, run, stderr};

/// Returns a stopped three-node cluster that uses `--form-or-join` and automatic repair.
fn containers() -> Cluster {
    let mut cluster = Cluster::repairing();
    for node in &mut cluster.nodes {
        node.forms_cluster = false;
        node.extra.push("--form-or-join".to_owned());
    }
    cluster
}

/// Forms a shop of three containers, and sells three units of ten.
fn shop() -> (Cluster, String) {
    let mut cluster = containers();
    cluster.restart(&[0, 1, 2]);
    let sale = cluster.sale(10, "2026-01-01T00:00:00Z");
    cluster.sell(0, &sale, 3);
    (cluster, sale)
}

impl Cluster {
    fn lose_volume(&mut self, at: usize) {
        self.kill(&[at]);
        fs::remove_dir_all(self.data(at)).expect("the directory");
        self.spawn(at);
    }

    /// Starts a container that the settings do not list, and returns it with its REST address.
    fn start_unlisted(&self, name: &str, more: &[&str]) -> (Running, String) {
        let [api, peer] = [0, 1].map(|_| format!("127.0.0.1:{}", free_ports(1)[0]));
        (self.start_at(name, [&api, &peer], more), api)
    }

    /// Starts a container that the settings do not list, with these REST and peer addresses.
    fn start_at(&self, name: &str, [api, peer]: [&str; 2], more: &[&str]) -> Running {
        let line = format!(
            "serve --config cluster.toml --node {name} --form-or-join --stop-with-parent \
             --advertise-api {api} --advertise-peer {peer}"
        );
        let mut command = firstcome(self.directory(), &line.split(' ').collect::<Vec<_>>());
        command.args(more).env("FIRSTCOME_MASTER_KEY_FILE", "master.key");
        let child = command.stdin(Stdio::piped()).stderr(Stdio::null()).spawn();
        Running(child.expect("it starts"))
    }
}

/// Waits until `/readyz` fails for a reason that has these words.
fn until_it_waits_for(api: &str, words: &str) {
    until(words, || {
        let ready = Request::get("/readyz").send(api).ok()?;
        ready.body["failing"].to_string().contains(words).then_some(())
    });
}

#[test]
fn the_first_founding_node_rejoins_as_a_voter_with_a_new_id_after_losing_its_volume() {
    let (mut cluster, sale) = shop();
    cluster.lose_volume(0);
    cluster.doctor_says(1, "its data directory is empty");
    cluster.sell(1, &sale, 1);
    assert_eq!(cluster.repaired(0, 1), (4, "voter".to_owned()));
    assert_eq!(cluster.stock(0, &sale).body["available"], 6);
    assert!(cluster.old_files(0).is_empty());
    assert_eq!(cluster.command(0, "cluster members --quiet").1, "2\n3\n4\n");
}

#[test]
fn with_auto_repair_off_a_node_that_lost_its_volume_rejoins_only_after_cluster_remove() {
    let (mut cluster, _) = shop();
    cluster.nodes[2].extra.push("--set=storage.repair=false".to_owned());
    cluster.lose_volume(2);
    until_it_waits_for(cluster.api(2), "storage.repair is off");
    cluster.insist("cluster remove n3 --yes");
    assert_eq!(cluster.repaired(2, 3), (4, "voter".to_owned()));
}

#[test]
fn a_removed_node_exits_at_every_start_and_rejoins_only_after_its_volume_is_deleted() {
    let (mut cluster, _) = shop();
    cluster.insist("cluster remove n3 --yes");
    for _start in 0..2 {
        assert_eq!(until("it exits", || cluster.exit_code(2)), 77);
        cluster.spawn(2);
    }
    until("it exits", || cluster.exit_code(2));
    fs::remove_dir_all(cluster.data(2)).expect("the directory");
    cluster.spawn(2);
    assert_eq!(cluster.repaired(2, 3), (4, "voter".to_owned()));
}

#[test]
fn a_learner_that_lost_its_volume_rejoins_as_a_learner_unless_only_two_voters_remain() {
    let (mut cluster, _) = shop();
    let (_fourth, api) = cluster.start_unlisted("n4", &["--set=autopilot.promote_after=0s"]);
    until("n4 is ready", || Request::get("/readyz").send(&api).ok().filter(|it| it.status == 200));
    cluster.insist("cluster demote n3 --yes");
    cluster.lose_volume(2);
    assert_eq!(cluster.repaired(2, 3), (5, "learner".to_owned()));

    // With only two voters left, the learner is assumed to be a voter whose repair was interrupted,
    // so it comes back as a voter.
    cluster.insist("cluster remove n4 --yes");
    cluster.lose_volume(2);
    assert_eq!(cluster.repaired(2, 5), (6, "voter".to_owned()));
}

#[test]
fn a_node_not_listed_in_the_config_waits_for_the_cluster_and_is_ready_only_once_it_is_a_voter() {
    let mut cluster = containers();
    let [api, peer] = [0, 1].map(|_| format!("127.0.0.1:{}", free_ports(1)[0]));
    let fourth = cluster.start_at("n4", [&api, &peer], &["--set=autopilot.promote_after=1h"]);
    until_it_waits_for(&api, "n1 at 127.0.0.1");
    // A listed node ignores these flags.
    cluster.nodes[0]
        .extra
        .extend(["--advertise-api=a.invalid:1", "--advertise-peer=a.invalid:2"].map(String::from));
    cluster.restart(&[0, 1, 2]);
    until_it_waits_for(&api, "it is not a voter yet");
    assert!(!cluster.insist("cluster members").contains("invalid"));
    assert!(!cluster.command(0, "doctor").1.contains("data_damaged"));

    drop(fourth);
    let _fourth = cluster.start_at("n4", [&api, &peer], &["--set=autopilot.promote_after=0s"]);
    until("it is ready", || Request::get("/readyz").send(&api).ok().filter(|it| it.status == 200));
    cluster.doctor_says(0, "4 of 4 voters");
}

#[test]
fn a_new_node_waits_to_join_if_a_member_at_another_address_has_the_same_name() {
    let (cluster, _) = shop();
    let (first, api) = cluster.start_unlisted("n4", &["--set=autopilot.promote_after=1h"]);
    until_it_waits_for(&api, "it is not a voter yet");
    drop(first);
    let (_second, api) = cluster.start_unlisted("n4", &["--data-dir=other"]);
    until_it_waits_for(&api, "the shop has a member n4 at");
}

#[test]
fn a_container_delays_its_shutdown_until_a_repairing_node_is_a_voter_again() {
    let (mut cluster, sale) = shop();
    cluster.lose_volume(0);
    cluster.signal("TERM", &[2]);
    until("n3 waits", || cluster.log(2).contains("stopping later").then_some(()));
    cluster.sell(1, &sale, 1);
    assert_eq!(until("n3 stops", || cluster.exit_code(2)), 0);
    cluster.sell(1, &sale, 1);
    assert_eq!(cluster.repaired(0, 1), (4, "voter".to_owned()));
}

#[test]
fn after_all_volumes_are_lost_restoring_a_backup_into_one_waiting_node_brings_the_cluster_back() {
    let (mut cluster, sale) = shop();
    cluster.insist("backup save shop.backup");
    cluster.kill(&[0, 1, 2]);
    fs::remove_dir_all(cluster.directory().join("data")).expect("the directories");
    cluster.spawn(0);
    until_it_waits_for(cluster.api(0), "does not answer");

    let line = "backup restore - --config cluster.toml --node n1 --key-file master.key";
    let mut restore = firstcome(cluster.directory(), &line.split(' ').collect::<Vec<_>>());
    let backup = fs::File::open(cluster.directory().join("shop.backup")).expect("the backup");
    let restored = restore.stdin(backup).output().expect("it starts");
    assert_eq!(code(&restored), 0, "{}", stderr(&restored));
    cluster.restart(&[1, 2]);
    assert_eq!(cluster.stock(2, &sale).body["available"], 7);
}

#[test]
fn flags_that_contradict_each_other_are_refused() {
    let cluster = containers();
    for (flags, exit, words) in [
        ("serve --node n1 --form-or-join --bootstrap", 64, "cannot be used with"),
        ("serve --node n1 --form-or-join --form-once", 64, "cannot be used with"),
        ("cluster join --node n1 --form-or-join", 64, "leave it out"),
        ("serve --node n4 --form-or-join", 78, "--advertise-api"),
        ("serve --node n4 --advertise-api a:1", 64, "--advertise-peer"),
        ("serve --node n4 --advertise-api a --advertise-peer a:2", 64, "host:port"),
        ("serve --node n1 --set tls.behind_proxy=true", 78, "limits.trusted_proxies"),
        (
            "serve --node n1 --set tls.behind_proxy=true --set limits.trusted_proxies=::/0",
            78,
            "every address",
        ),
    ] {
        let line = format!("{flags} --config cluster.toml");
        let ran = run(cluster.directory(), &line.split(' ').collect::<Vec<_>>());
        assert!(code(&ran) == exit && stderr(&ran).contains(words), "{line}: {}", stderr(&ran));
    }
}

/// Restores the shop's backup into the empty directory of the node with these flags.
fn restore(cluster: &Cluster, flags: &str) {
    let line =
        format!("backup restore shop.backup --config cluster.toml --key-file master.key {flags}");
    let restored = run(cluster.directory(), &line.split(' ').collect::<Vec<_>>());
    assert_eq!(code(&restored), 0, "{}", stderr(&restored));
}

#[test]
fn configured_nodes_without_data_join_a_running_cluster_that_was_restored_on_another_node() {
    let (mut cluster, sale) = shop();
    cluster.insist("backup save shop.backup");
    cluster.kill(&[0, 1, 2]);
    fs::remove_dir_all(cluster.directory().join("data")).expect("the directories");
    let [api, peer] = [0, 1].map(|_| format!("127.0.0.1:{}", free_ports(1)[0]));
    restore(&cluster, &format!("--node n4 --advertise-api {api} --advertise-peer {peer}"));
    let _fourth = cluster.start_at("n4", [&api, &peer], &[]);
    cluster.restart(&[0, 1, 2]);
    assert_eq!(cluster.stock(0, &sale).body["available"], 7);
}

#[test]
fn a_restored_shop_cannot_reopen_while_nodes_still_run_on_volumes_from_before_the_restore() {
    let (mut cluster, sale) = shop();
    cluster.insist("backup save shop.backup");
    cluster.kill(&[0]);
    fs::remove_dir_all(cluster.data(0)).expect("the directory");
    restore(&cluster, "--node n1");
    cluster.restart(&[0]);
    cluster.doctor_says(0, "could sell the same units: n2, n3");
    let (exit, errors) = cluster.command(0, "reopen --yes");
    assert!(exit == 1 && errors.contains("delete their volumes"), "{errors}");

    cluster.kill(&[1, 2]);
    let old_volume = cluster.directory().join("old");
    fs::rename(cluster.data(2), &old_volume).expect("the directory");
    fs::remove_dir_all(cluster.data(1)).expect("the directory");
    cluster.restart(&[1, 2]);
    assert_eq!(cluster.stock(2, &sale).body["available"], 7);
    until("it reopens", || (cluster.command(0, "reopen --yes").0 == 0).then_some(()));

    cluster.kill(&[2]);
    fs::remove_dir_all(cluster.data(2)).expect("the directory");
    fs::rename(old_volume, cluster.data(2)).expect("the directory");
    cluster.spawn(2);
    assert_eq!(until("it exits", || cluster.exit_code(2)), 76);
    assert!(cluster.log(2).contains("delete its volume"));
}
