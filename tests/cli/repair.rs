//! When a damaged node repairs itself, and when it must not.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::support::cluster::{Cluster, one_unit, until};
use crate::support::http::Request;
use crate::support::process::{code, firstcome, ok, run, stderr, stdout};
use crate::support::relay::Relay;
use crate::support::serve::{SERVE, serving, terminate};

/// Starts three nodes that repair themselves, and sells three units.
pub(crate) fn shop() -> (Cluster, String) {
    let mut cluster = Cluster::repairing();
    cluster.restart(&[0, 1, 2]);
    let sale = cluster.sale(10, "2026-01-01T00:00:00Z");
    cluster.sell(0, &sale, 3);
    cluster.hashes();
    (cluster, sale)
}

/// Deletes the directory of a running node, which may be adding a file just then.
pub(crate) fn delete_directory(cluster: &Cluster, at: usize) {
    until("it is deleted", || fs::remove_dir_all(cluster.data(at)).ok());
}

/// Kills a node, and returns a copy of its directory.
fn kill_and_copy(cluster: &mut Cluster, at: usize) -> PathBuf {
    cluster.kill(&[at]);
    let copy = cluster.directory().join("copy");
    let copied = Command::new("cp").arg("-a").arg(cluster.data(at)).arg(&copy).status();
    assert!(copied.expect("cp runs").success());
    copy
}

fn set_back(cluster: &Cluster, at: usize, copy: &Path) {
    delete_directory(cluster, at);
    fs::rename(copy, cluster.data(at)).expect("the copy is in place");
}

/// Returns a stopped cluster in which n1 has a damaged file and the only copy of three orders. n2
/// was down when they were placed, and n3's data was rolled back to before them.
fn orders_only_on_a_damaged_node() -> (Cluster, String) {
    let (mut cluster, sale) = shop();
    cluster.insist("cluster transfer-leader --to n1");
    let copy = kill_and_copy(&mut cluster, 2);
    cluster.restart(&[2]);
    cluster.kill(&[1]);
    cluster.sell(0, &sale, 3);
    let hash = Request::get("/v1/cluster/hash").by(&cluster.admin).send(cluster.api(0));
    let revision = hash.expect("an answer").body["revision"].as_u64().expect("a revision");
    until("n1 has stored both checkpoints", || {
        let stored = fs::read(cluster.data(0).join("peers.json")).ok()?;
        let stored: Value = serde_json::from_slice(&stored).ok()?;
        let both = [&stored["positions"]["3"]["checkpoint"], &stored["checkpoint"][2]];
        both.iter().all(|it| it.as_u64() >= Some(revision)).then_some(())
    });
    cluster.kill(&[0, 2]);
    set_back(&cluster, 2, &copy);
    drop(fs::remove_file(cluster.data(1).join("peers.json")));
    fs::write(cluster.data(0).join("blobs.redb"), "damaged").expect("a file");
    (cluster, sale)
}

#[test]
fn a_node_awaiting_repair_still_reports_that_another_nodes_data_was_rolled_back() {
    let (mut cluster, _) = orders_only_on_a_damaged_node();
    cluster.spawn(0);
    cluster.doctor_says(0, "blobs.redb is damaged");
    cluster.spawn(2);
    cluster.doctor_says(2, "older than member 1");
    cluster.spawn(1);
    cluster.doctor_says(1, "alarm data_damaged on n1");
    cluster.doctor_says(1, "alarm data_damaged on n3");
    assert!(cluster.old_files(0).is_empty() && cluster.old_files(2).is_empty());
}

#[test]
fn a_damaged_node_that_holds_the_only_copy_of_some_orders_raises_an_alarm_instead_of_self_repairing()
 {
    let (mut cluster, sale) = orders_only_on_a_damaged_node();
    cluster.restart(&[1, 2]);
    cluster.sell(1, &sale, 7);
    let inspected = run(cluster.directory(), &["inspect", "log", "--data-dir=data/n1"]);
    assert_eq!((code(&inspected), stdout(&inspected).matches("OrderCreate").count()), (65, 6));
    // Simulates a crash right after the last order: without `peers.json`, n1's log is the only
    // evidence that n1 has entries that the others lack.
    fs::remove_file(cluster.data(0).join("peers.json")).unwrap();
    cluster.spawn(0);
    cluster.doctor_says(1, "alarm data_conflict on n1");
    assert!(cluster.old_files(0).is_empty());
}

#[test]
fn a_single_node_whose_data_is_older_than_its_log_archive_raises_an_alarm_and_stops_selling() {
    let here = tempfile::tempdir().unwrap();
    let start =
        || serving(firstcome(here.path(), &[SERVE, &["--set=backup.archive_dir=a"]].concat()));
    assert_eq!(terminate(start().0), 0);
    let data = here.path().join("data");
    let copy = here.path().join("copy");
    assert!(Command::new("cp").arg("-a").arg(&data).arg(&copy).status().unwrap().success());
    let (node, address, _log) = start();
    ok(
        here.path(),
        &format!("product create --name Lamp --price 5EUR --stock 1 --url http://{address}"),
    );
    assert_eq!(terminate(node), 0);

    fs::remove_dir_all(&data).unwrap();
    fs::rename(copy, data).unwrap();
    let (node, address, _log) = start();
    let alarms =
        stdout(&run(here.path(), &["alarm", "list", "--url", &format!("http://{address}")]));
    assert!(alarms.contains("stale_data") && alarms.contains("the log archive a has"), "{alarms}");
    drop(node);
    let checked = run(here.path(), &["verify", "local", "--data-dir=data"]);
    assert!(code(&checked) == 65 && stdout(&checked).contains("is closed"), "{checked:?}");
}

#[test]
fn a_single_node_starts_despite_a_corrupt_old_log_entry_and_makes_a_new_backup() {
    let here = tempfile::tempdir().unwrap();
    let start = |more: &str| {
        let flags: Vec<_> = more.split_whitespace().chain(["--set=backup.dir=saved"]).collect();
        serving(firstcome(here.path(), &[SERVE, &flags].concat()))
    };
    let backups = || {
        let files = fs::read_dir(here.path().join("saved")).into_iter().flatten().flatten();
        files.filter(|it| it.path().extension().is_some_and(|it| it == "backup")).count()
    };
    let (node, ..) = start("--set=backup.archive_dir=a");
    until("there is a backup", || (backups() == 1).then_some(()));
    assert_eq!(terminate(node), 0);
    let (node, address, _log) = start("");
    ok(
        here.path(),
        &format!("product create --name Lantern --price 5EUR --stock 1 --url http://{address}"),
    );
    assert_eq!(terminate(node), 0);

    let log = here.path().join("data/log.00000001");
    let mut bytes = fs::read(&log).unwrap();
    let at = bytes.windows(7).position(|it| it == b"Lantern").unwrap();
    bytes[at] ^= 1;
    fs::write(log, bytes).unwrap();
    let (_node, address, _log) = start("--set=backup.archive_every=1s --set=backup.archive_dir=a");
    assert!(ok(here.path(), &format!("product list --url http://{address}")).contains("Lantern"));
    until("there is another backup", || (backups() == 2).then_some(()));
}

#[test]
fn a_damaged_node_repairs_itself_at_most_once_a_day() {
    let (mut cluster, sale) = shop();
    let relay = Relay::start();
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
fn a_learner_stays_a_learner_even_if_its_disk_is_rolled_back_to_before_its_repair() {
    let (mut cluster, _) = shop();
    cluster.insist("cluster demote n3 --yes");
    let copy = kill_and_copy(&mut cluster, 2);
    cluster.restart(&[2]);
    delete_directory(&cluster, 2);
    assert_eq!(cluster.repaired(2, 3), (4, "learner".to_owned()));

    cluster.kill(&[2]);
    set_back(&cluster, 2, &copy);
    cluster.spawn(2);
    assert_eq!(cluster.repaired(2, 4), (5, "learner".to_owned()));

    cluster.insist("cluster remove n3 --yes");
    assert_eq!(until("it exits", || cluster.exit_code(2)), 77);
}

#[test]
fn with_two_of_three_nodes_damaged_neither_self_repairs_and_recovery_from_the_third_works() {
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
fn nodes_whose_directories_were_all_deleted_refuse_writes_but_can_still_save_a_backup() {
    let (mut cluster, sale) = shop();
    (0..3).for_each(|at| delete_directory(&cluster, at));
    let buyer = cluster.customers(1).remove(0);
    let body = one_unit(&sale);
    for at in 0..3 {
        cluster.doctor_says(at, "may hold the last copy");
        cluster.doctor_says(at, "it may have lost its files too");
        cluster.doctor_says(at, "0 of 3 voters available");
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
fn without_auto_repair_a_damaged_node_exits_and_doctor_recommends_enabling_it() {
    let mut cluster = Cluster::start(&[(0, &["--set=storage.repair=true"])]);
    cluster.doctor_says(0, "Set storage.repair = true on n2, n3,");
    cluster.doctor_says(0, "disk: n3 finished its last scrub at 20");
    fs::remove_file(cluster.data(2).join("state.redb")).unwrap();
    assert_eq!(until("it exits", || cluster.exit_code(2)), 65);
    cluster.doctor_says(0, "because storage.repair is off");
}

#[test]
fn recover_plan_marks_a_node_as_damaged_if_it_exited_because_of_damaged_data() {
    let mut cluster = Cluster::start(&[]);
    cluster.kill(&[0, 1, 2]);
    let damaged = cluster.data(1).join("blobs.redb");
    fs::write(&damaged, "damaged").unwrap();
    cluster.spawn(1);
    assert_eq!(until("it exits", || cluster.exit_code(1)), 65);
    fs::remove_file(damaged).unwrap();

    for name in ["n1", "n2"] {
        let flags = [format!("--data-dir=data/{name}"), format!("--save={name}.json")];
        run(cluster.directory(), &["recover", "plan", &flags[0], &flags[1]]);
    }
    let plan = ok(cluster.directory(), "recover plan n1.json n2.json");
    assert!(plan.contains("n2 (damaged)"), "{plan}");
    // The damage record is deleted when a node starts and finds its files intact.
    cluster.restart(&[0, 1, 2]);
    assert!(!cluster.data(1).join("damage.json").exists());
}
