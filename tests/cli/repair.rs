//! Nodes that repair themselves, and those that must not.

use std::fs;
use std::process::Command;

use crate::support::cluster::{Cluster, one_unit, until};
use crate::support::http::Request;
use crate::support::process::{code, ok, run, stderr};
use crate::support::relay::Relay;

/// Starts three nodes that repair themselves, and sells three units.
fn shop() -> (Cluster, String) {
    let mut cluster = Cluster::repairing();
    cluster.restart(&[0, 1, 2]);
    let sale = cluster.sale(10, "2026-01-01T00:00:00Z");
    cluster.sell(0, &sale, 3);
    cluster.hashes();
    (cluster, sale)
}

/// Deletes the directory of a running node, which may be adding a file just then.
fn delete_directory(cluster: &Cluster, at: usize) {
    until("it is deleted", || fs::remove_dir_all(cluster.data(at)).ok());
}

#[test]
fn a_repair_is_mailed_happens_once_a_day_and_keeps_the_old_files_for_two_weeks() {
    let ((mut cluster, sale), relay) = (shop(), Relay::start());
    fs::write(cluster.directory().join("password"), "a long and rare phrase 81").unwrap();
    cluster.insist("admin create --email ann@example.com --password-file password --name Ann --phone 01012345678");
    cluster.insist(&format!(
        "connection set smtp --host 127.0.0.1 --port {} --tls none --from a@shop.example",
        relay.port
    ));

    fs::write(cluster.data(2).join("notes.txt"), "the operator's").unwrap();
    fs::remove_file(cluster.data(2).join("log.00000001")).unwrap();
    assert_eq!(cluster.repaired(2, 3), (4, "voter".to_owned()));
    assert_eq!(cluster.stock(2, &sale).body["held"], 3);
    assert!(
        cluster.old_files(2)[0].join("state.redb").exists()
            && cluster.data(2).join("notes.txt").exists()
    );
    let mail = until("a mail", || relay.with("data_damaged, n3").pop());
    assert!(mail.contains("log.00000001") && mail.contains("itself"), "{mail}");
    cluster.doctor_says(0, "it repaired itself at");
    assert!(cluster.insist("audit list").contains("remove damaged member 3"));

    fs::remove_file(cluster.data(2).join("state.redb")).unwrap();
    assert_eq!(until("it exits", || cluster.exit_code(2)), 65);
    cluster.doctor_says(0, "already within a day");
    cluster.allow_repair(2);
    cluster.spawn(2);
    cluster.repaired(2, 4);

    assert_eq!(cluster.old_files(2).len(), 1);
    cluster.insist("clock advance 15d");
    until("the old files are deleted", || cluster.old_files(2).is_empty().then_some(()));
}

#[test]
fn a_learner_stays_one_even_if_it_is_set_back_to_before_its_repair() {
    let (mut cluster, _) = shop();
    cluster.insist("cluster demote n3 --yes");
    cluster.kill(&[2]);
    let copy = cluster.directory().join("copy");
    assert!(
        Command::new("cp").arg("-a").arg(cluster.data(2)).arg(&copy).status().unwrap().success()
    );
    cluster.restart(&[2]);
    delete_directory(&cluster, 2);
    assert_eq!(cluster.repaired(2, 3), (4, "learner".to_owned()));

    cluster.kill(&[2]);
    delete_directory(&cluster, 2);
    fs::rename(copy, cluster.data(2)).unwrap();
    cluster.spawn(2);
    assert_eq!(cluster.repaired(2, 4), (5, "learner".to_owned()));

    cluster.insist("cluster remove n3 --yes");
    assert_eq!(until("it exits", || cluster.exit_code(2)), 77);
}

#[test]
fn two_damaged_nodes_wait_and_the_third_can_be_recovered() {
    let (mut cluster, sale) = shop();
    cluster.kill(&[1, 2]);
    for at in [1, 2] {
        fs::write(cluster.data(at).join("blobs.redb"), "damaged").unwrap();
        cluster.spawn(at);
        cluster.doctor_says(0, &format!("alarm data_damaged on n{}", at + 1));
        cluster.doctor_says(at, "blobs.redb is damaged");
    }
    cluster.doctor_says(0, "alarm no_quorum");
    assert_eq!((cluster.exit_code(1), cluster.exit_code(2)), (None, None));

    cluster.kill(&[0, 1]);
    fs::remove_file(cluster.data(1).join("blobs.redb")).unwrap();
    let planned =
        run(cluster.directory(), &["recover", "plan", "--data-dir=data/n2", "--save=n2.json"]);
    assert!(code(&planned) == 1 && stderr(&planned).contains("--use-damaged"), "{planned:?}");
    ok(cluster.directory(), "recover plan n2.json --use-damaged");
    ok(cluster.directory(), "recover apply n2.json --yes --config=cluster.toml --node=n1");
    cluster.spawn(0);
    assert_eq!(until("the damaged node gives up", || cluster.exit_code(2)), 76);
    until("the survivor is ready", || cluster.healthy_member(0));
    assert_eq!(cluster.stock(0, &sale).body["held"], 3);
    assert!(cluster.old_files(1).is_empty() && cluster.old_files(2).is_empty());
}

#[test]
fn nodes_whose_directories_were_all_deleted_confirm_nothing_and_still_give_a_backup() {
    let (mut cluster, sale) = shop();
    (0..3).for_each(|at| delete_directory(&cluster, at));
    let (buyer, body) = (cluster.customers(1).remove(0), one_unit(&sale));
    for at in 0..3 {
        cluster.doctor_says(at, "may hold the last copy");
        let answer =
            Request::post("/v1/orders", &body).by(&buyer).key("late").send(cluster.api(at));
        assert_eq!(answer.unwrap().status, 503);
    }
    cluster.insist("backup save last.backup");
    assert!((0..3).all(|at| cluster.exit_code(at).is_none()));
    cluster.kill(&[0, 1, 2]);
    ok(
        cluster.directory(),
        "backup restore last.backup --config=cluster.toml --node=n1 --key-file master.key",
    );
    cluster.restart(&[0]);
    assert_eq!(cluster.stock(0, &sale).body["held"], 3);
}

#[test]
fn without_the_setting_a_damaged_node_exits_and_doctor_recommends_it() {
    let mut cluster = Cluster::start(&[(0, &["--set=storage.repair=true"])]);
    cluster.doctor_says(0, "Set storage.repair = true on n2, n3,");
    cluster.doctor_says(0, "disk: n3 finished its last scrub at 20");
    fs::remove_file(cluster.data(2).join("state.redb")).unwrap();
    assert_eq!(until("it exits", || cluster.exit_code(2)), 65);
    cluster.doctor_says(0, "because storage.repair is off");
}
