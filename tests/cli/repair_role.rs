//! A node during its repair: the status it reports, the state it keeps, and that it does not rejoin
//! after an operator removes it.

use std::fs;
use std::net::TcpListener;

use serde_json::{Value, json};

use crate::repair::{delete_directory, shop};
use crate::support::cluster::{Cluster, free_ports, until};
use crate::support::http::Request;

/// Keeps a repaired node a learner for as long as a test takes.
const NO_PROMOTION: &str = "--set=autopilot.promote_after=1h";

impl Cluster {
    /// Kills n3, damages its database, and adds `argument` to its next start.
    fn damage_third(&mut self, argument: &str) {
        self.kill(&[2]);
        fs::write(self.data(2).join("state.redb"), "damaged").expect("a file");
        self.nodes[2].extra.push(argument.to_owned());
    }

    /// Damages n3, and starts it on a different peer port, so that the other nodes cannot reach it.
    fn strand_third(&mut self) {
        self.damage_third(&format!("--set=node.listen.peer=127.0.0.1:{}", free_ports(1)[0]));
        self.spawn(2);
    }

    /// Waits until n3 has this member id, and is not ready only because it is not yet a voter.
    fn until_third_awaits_its_vote(&self, id: u64) {
        until("n3 waits for its vote", || {
            let status = Request::get("/v1/cluster?consistency=local").by(&self.admin);
            let seen_id = status.send(self.api(2)).ok()?.body["node_id"].as_u64()?;
            let ready = Request::get("/readyz").send(self.api(2)).ok()?;
            assert!(seen_id != id || ready.status == 503, "it is ready as a learner");
            let failing = json!(["it is repairing itself, and is not a voter again yet"]);
            (seen_id == id && ready.body["failing"] == failing).then_some(())
        });
    }

    /// Asserts that n3 exits as a removed node, also after a restart, and is not a member.
    fn assert_third_stays_out(&mut self) {
        for _start in 0..2 {
            assert_eq!(until("it exits", || self.exit_code(2)), 77, "{}", self.log(2));
            self.spawn(2);
        }
        assert!(!self.insist("cluster members").contains("n3"));
    }

    /// Stops n3 after it has recorded its damage, and edits the record to say that the repair has
    /// reached `stage`. No member is removed, and no file is moved.
    fn interrupt_third_at(&mut self, stage: &str) {
        // Without a majority, the repair stays at its first stage.
        self.kill(&[1]);
        self.damage_third(NO_PROMOTION);
        self.spawn(2);
        self.doctor_says(2, "once the other nodes have a majority");
        self.kill(&[2]);
        self.restart(&[1]);
        let file = self.data(2).join("damage.json");
        let mut record: Value =
            serde_json::from_slice(&fs::read(&file).expect("a record")).expect("JSON");
        record["stage"] = json!(stage);
        record.as_object_mut().expect("an object").remove("checksum");
        fs::write(file, record.to_string()).expect("a file");
    }
}

#[test]
fn a_voter_under_repair_stays_unready_across_restarts_until_it_is_promoted_to_voter_again() {
    let (mut cluster, _) = shop();
    cluster.damage_third(NO_PROMOTION);
    cluster.spawn(2);
    cluster.until_third_awaits_its_vote(4);
    cluster.kill(&[2]);
    cluster.spawn(2);
    cluster.until_third_awaits_its_vote(4);

    // Forces a second repair, in which the node is only a learner and has lost all its files.
    delete_directory(&cluster, 2);
    cluster.until_third_awaits_its_vote(5);
    cluster.kill(&[2]);
    cluster.nodes[2].extra.pop();
    cluster.spawn(2);
    assert_eq!(cluster.repaired(2, 4), (5, "voter".to_owned()));
    until("its role is forgotten", || {
        (!cluster.data(2).join("awaits-vote").exists()).then_some(())
    });
}

#[test]
fn a_node_under_repair_exits_for_good_if_it_is_removed_after_it_has_rejoined() {
    for is_down in [false, true] {
        let (mut cluster, _) = shop();
        cluster.damage_third(NO_PROMOTION);
        cluster.spawn(2);
        cluster.until_third_awaits_its_vote(4);
        if is_down {
            cluster.kill(&[2]);
        }
        cluster.insist("cluster remove n3 --yes");
        if is_down {
            cluster.spawn(2);
        }
        cluster.assert_third_stays_out();
        assert_eq!(cluster.old_files(2).len(), 1, "its new files stay where they are");
    }
}

#[test]
fn a_node_removed_early_in_its_repair_exits_without_moving_its_files_or_rejoining() {
    for stage in ["found", "leaving", "moving"] {
        let (mut cluster, _) = shop();
        cluster.interrupt_third_at(stage);
        cluster.insist("cluster remove n3 --yes");
        cluster.spawn(2);
        cluster.assert_third_stays_out();
        assert!(cluster.old_files(2).is_empty(), "{stage}");
    }
}

#[test]
fn a_repair_blocked_by_a_missing_quorum_reports_why_each_peer_is_unavailable() {
    let (mut cluster, _) = shop();
    cluster.kill(&[1]);
    cluster.damage_third(NO_PROMOTION);
    cluster.spawn(2);
    let first = format!("{} says that it has no working majority", cluster.nodes[0].peer);
    let second = format!("{} does not answer", cluster.nodes[1].peer);
    for reason in [first, second] {
        cluster.doctor_says(0, &reason);
        cluster.doctor_says(2, &reason);
        assert!(cluster.log(2).contains(&reason), "{}", cluster.log(2));
    }
}

#[test]
fn every_host_raises_an_alarm_if_a_self_repairing_node_cannot_rejoin_the_cluster() {
    for is_down in [false, true] {
        let (mut cluster, _) = shop();
        cluster.strand_third();
        let reason = format!("no node answers at {}", cluster.nodes[2].peer);
        for at in [0, 1] {
            cluster.doctor_says(at, "alarm data_damaged on n3: it has left to repair itself");
            cluster.doctor_says(at, &reason);
        }
        cluster.doctor_says(2, &reason);
        until("it is logged", || cluster.log(2).contains(&reason).then_some(()));

        if is_down {
            cluster.kill(&[2]);
            cluster.nodes[2].extra.pop();
            for at in [0, 1] {
                let file = cluster.data(at).join("peers.json");
                until("it is saved", || {
                    fs::read_to_string(&file).ok()?.contains("old_id").then_some(())
                });
                cluster.kill(&[at]);
                cluster.restart(&[at]);
                cluster.doctor_says(at, "alarm data_damaged on n3");
            }
        }
        cluster.insist("cluster remove n3 --yes");
        if is_down {
            cluster.spawn(2);
        }
        cluster.assert_third_stays_out();
        cluster.doctor_says(0, "no alarms");
        cluster.doctor_says(1, "no alarms");
    }
}

#[test]
fn a_node_that_rejoined_under_a_new_id_leaves_if_an_operator_tried_to_remove_its_old_id() {
    let (mut cluster, _) = shop();
    cluster.damage_third(NO_PROMOTION);
    cluster.spawn(2);
    cluster.until_third_awaits_its_vote(4);
    // The removal is refused, because the node has already rejoined under a new id. It still leaves
    // the same audit entry as a removal just before the rejoin would, so the node must leave.
    let removal = Request::delete("/v1/cluster/members/3").by(&cluster.admin);
    assert_eq!(removal.send(cluster.api(0)).expect("a response").status, 409);
    cluster.assert_third_stays_out();
}

#[test]
fn an_unreachable_rejoining_node_does_not_block_other_membership_commands() {
    let (mut cluster, _) = shop();
    cluster.strand_third();
    // Listens on n3's peer port without ever responding, so that calls to n3 time out.
    let _silent = TcpListener::bind(&cluster.nodes[2].peer).expect("its port");
    cluster.doctor_says(0, "no TLS handshake in time");
    for _ in 0..10 {
        let (code, output) = cluster.command(0, "node undrain n1");
        assert_eq!(code, 0, "{output}");
    }
}

#[test]
fn a_damaged_node_starts_repairing_itself_even_while_another_voter_is_drained() {
    let (mut cluster, _) = shop();
    cluster.insist("node drain n2 --yes");
    cluster.damage_third(NO_PROMOTION);
    cluster.spawn(2);
    cluster.until_third_awaits_its_vote(4);
    cluster.doctor_says(0, "alarm data_damaged on n3: it is repairing itself");
}

#[test]
fn doctor_explains_why_a_repaired_node_has_not_been_promoted_to_voter() {
    let (mut cluster, _) = shop();
    cluster.damage_third(NO_PROMOTION);
    cluster.spawn(2);
    cluster.until_third_awaits_its_vote(4);
    cluster.kill(&[1]);
    cluster.doctor_says(0, "n3 is not a voter yet: it knows no leader");
}
