//! Opens the data written by the last release at feature level 3 (`tests/fixtures/level-3`).

use std::fs;

use serde_json::{Value, json};

use crate::level_1_data::{NEWEST, Shop};
use crate::support::cluster::until;
use crate::support::serve::terminate;

#[test]
fn replaying_the_level_3_fixture_log_reproduces_its_recorded_state_hash() {
    Shop::unpack(3).replays_its_log();
}

#[test]
fn restoring_the_level_3_backup_and_replaying_the_log_reproduces_the_recorded_state_hash() {
    let mut shop = Shop::unpack(3);
    let point = format!("--archive=logs --to-revision={}", shop.facts["revision"]);
    let restored = shop.run(&format!("backup restore shop.backup {point} --data-dir=new --json"));
    let restored: Value = serde_json::from_str(&restored).expect("JSON");
    assert_eq!(restored["hash"], shop.facts["hash"]);

    fs::remove_dir_all(shop.here.path().join("data")).expect("the directory");
    shop.run("backup restore shop.backup");
    let node = shop.start();
    assert_eq!(shop.level(), 3);
    shop.has_its_archive();
    assert_eq!(shop.order("scrapped")["status"], "canceled");
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");
}

#[test]
fn level_3_data_reads_the_same_and_stays_usable_after_the_upgrade() {
    let mut shop = Shop::unpack(3);
    let node = shop.start();
    assert_eq!(shop.level(), 3);
    shop.shows_what_it_did("nothing is left out");
    shop.run("upgrade finalize");
    assert_eq!(shop.level(), NEWEST);
    shop.shows_what_it_did("audit-log");
    shop.has_its_archive();
    assert_eq!(shop.get("/v1/admin/revenue")["days"], shop.facts["revenue"]["days"]);
    shop.run(&format!("verify draw {}", shop.sale("drawn")));

    // Staff receive the return of one of the order's three units, which refunds that unit.
    shop.act(&shop.admin, "returning_one", "return-receipts", &json!({"restock": true}));
    until("the unit is refunded", || {
        (shop.order("returning_one")["payment"]["refunded"]["amount"] == 15_000).then_some(())
    });

    // An entry receipt from the old release is valid for a draw that this release runs.
    let sale = shop.sale("collecting");
    shop.run("clock advance 49h");
    until("it is drawn", || {
        (shop.get(&format!("/v1/sales/{sale}/draw"))["state"] == "drawn").then_some(())
    });
    fs::write(shop.here.path().join("receipt.json"), shop.facts["receipt"].to_string())
        .expect("a file");
    shop.run(&format!("verify draw {sale} --strict --receipt receipt.json"));
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");
}
