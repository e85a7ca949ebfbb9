//! Opens the data written by the last release at feature level 4 (`tests/fixtures/level-4`).
//!
//! The fixture's mail relay, other shop and ACME server are on loopback port 1, where nothing
//! listens.

use std::fs;

use serde_json::{Value, json};

use crate::level_1_data::{NEWEST, Shop, contains, text};
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::serve::terminate;

/// Allows a node to call a payment bridge on a loopback address.
pub(crate) const LOOPBACK: &str = "--set=webhooks.private_networks=127.0.0.0/8";

impl Shop {
    /// Returns the name, summary and storage time of each stored connection. The summary is read
    /// from the sealed settings.
    fn stored_connections(&self) -> Vec<Value> {
        let all = self.get("/v1/cluster/connections");
        let all = all["data"].as_array().expect("a list").iter();
        all.filter(|it| !it["stored_at"].is_null()).map(settings_of).collect()
    }

    /// Asserts that the stored connections equal those that the old release recorded.
    #[track_caller]
    pub(crate) fn has_its_connections(&self) {
        let old = self.facts["connections"].as_array().expect("a list");
        assert_eq!(self.stored_connections(), old.iter().map(settings_of).collect::<Vec<_>>());
    }

    /// Asserts that the transactions export contains every row that the old release exported. New
    /// columns may follow the old ones.
    #[track_caller]
    pub(crate) fn has_its_transactions(&self) {
        let export = Request::get("/v1/admin/exports/transactions").by(&self.admin);
        let export = export.text_from(&self.address).expect("a file");
        for row in text(&self.facts["transactions"]).lines() {
            assert!(export.contains(row), "{row} is not in {export}");
        }
    }

    /// Starts a node with ACME, and asserts that it serves the stored certificate.
    pub(crate) fn serves_its_certificate(&mut self) {
        let _node = self.start_with(&[
            "--set=tls.acme.name=localhost",
            "--set=tls.acme.url=https://127.0.0.3:1/dir",
            "--set=node.listen.http=127.0.0.1:0",
            "--set=node.listen.https=127.0.0.1:0",
        ]);
        let now = || self.get("/v1/cluster/certs");
        let old = &self.facts["certificates"];
        let served = |all: &Value| all["members"][0]["certificates"][0]["fingerprint"].clone();
        let fingerprint = until("it is served", || Some(served(&now())).filter(Value::is_string));
        assert_eq!(fingerprint, served(old));
        contains(&now()["acme"], &old["acme"], "acme");
    }

    /// Waits until the refunds of the fixture's order `name` total `amount`.
    #[track_caller]
    pub(crate) fn refunds(&self, name: &str, amount: i64) {
        until(&format!("{name} got {amount} back"), || {
            (self.order(name)["payment"]["refunded"]["amount"] == amount).then_some(())
        });
    }
}

/// Returns a connection's name, summary and storage time. Omits its state, which changes when a
/// call fails.
fn settings_of(connection: &Value) -> Value {
    json!([connection["name"], connection["summary"], connection["stored_at"]])
}

#[test]
fn replaying_the_level_4_fixture_log_reproduces_its_recorded_state_hash() {
    Shop::unpack(4).replays_its_log();
}

#[test]
fn restoring_the_level_4_backup_and_replaying_the_log_reproduces_the_recorded_state_hash() {
    let mut shop = Shop::unpack(4);
    let restore = "backup restore shop.backup --connections=keep";
    let point = format!("--archive=logs --to-revision={}", shop.facts["revision"]);
    let restored = shop.run(&format!("{restore} {point} --data-dir=new --json"));
    let restored: Value = serde_json::from_str(&restored).expect("JSON");
    assert_eq!(restored["hash"], shop.facts["hash"]);

    fs::remove_dir_all(shop.here.path().join("data")).expect("the directory");
    shop.run(restore);
    let node = shop.start_with(&[LOOPBACK]);
    assert_eq!(shop.level(), 4);
    shop.has_its_archive();
    shop.has_its_connections();
    assert_eq!(shop.order("withdrawn")["status"], "canceled");
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");
}

#[test]
fn a_restore_of_the_level_4_backup_drops_all_external_service_settings_on_request() {
    let mut shop = Shop::unpack(4);
    fs::remove_dir_all(shop.here.path().join("data")).expect("the directory");
    shop.run("backup restore shop.backup --connections=drop");
    let _node = shop.start();
    assert_eq!(json!(shop.stored_connections()), json!([]));
}

#[test]
fn the_tls_certificate_stored_at_level_4_is_served_without_requesting_a_new_one() {
    Shop::unpack(4).serves_its_certificate();
}

#[test]
fn level_4_data_reads_the_same_and_stays_usable_after_the_upgrade() {
    let mut shop = Shop::unpack(4);
    let node = shop.start_with(&[LOOPBACK]);
    assert_eq!(shop.level(), 4);
    shop.shows_what_it_did("nothing is left out");
    shop.run("upgrade finalize");
    assert_eq!(shop.level(), NEWEST);
    shop.shows_what_it_did("audit-log");
    shop.has_its_archive();
    shop.has_its_connections();
    shop.has_its_transactions();
    assert_eq!(shop.get("/v1/admin/revenue")["days"], shop.facts["revenue"]["days"]);
    shop.run(&format!("verify draw {}", shop.sale("drawn")));

    // The older of two mailed codes still works.
    shop.send(Request::post("/v1/auth/code-logins", &shop.facts["sign_in"].to_string()));

    let admin = &shop.admin;
    let seen = json!({"order_ids": [shop.id("moved")]}).to_string();
    shop.send(Request::post("/v1/admin/order-acknowledgements", &seen).by(admin).key("seen"));
    assert_eq!(shop.get("/v1/admin/orders?attention=label_outdated")["data"], json!([]));

    shop.act(admin, "undecided", "withdrawal-decisions", &json!({"accept": true}));
    shop.refunds("undecided", 18_000);
    shop.act(admin, "withdrawn_after_shipping", "return-receipts", &json!({"restock": true}));
    shop.refunds("withdrawn_after_shipping", 15_000);

    // Staff repay transfers by hand, and only the amount that was received.
    shop.act(admin, "short", "refunds", &json!({}));
    for (name, came) in [("short", 15_000), ("late", 18_000)] {
        let payment = text(&shop.order(name)["payment"]["id"]).to_owned();
        shop.run(&format!("payment resolve {payment} --outcome refunded --reason transferred"));
        shop.refunds(name, came);
    }

    // An entry receipt from the old release is valid for a draw that this release runs.
    let sale = shop.sale("collecting");
    shop.run("clock advance 49h");
    until("it is drawn", || {
        (shop.get(&format!("/v1/sales/{sale}/draw"))["state"] == "drawn").then_some(())
    });
    fs::write(shop.here.path().join("receipt.json"), shop.facts["receipt"].to_string())
        .expect("a file");
    shop.run(&format!("verify draw {sale} --strict --receipt receipt.json"));

    // The reminder is due halfway through the six-day payment period. Its mail stays queued,
    // because the relay is down.
    let has_mail = || {
        let effects = shop.get("/v1/admin/effects?limit=100");
        let mut effects = effects["data"].as_array().expect("a list").iter();
        effects.any(|it| it["order_id"] == shop.id("awaits_transfer"))
    };
    assert!(!has_mail());
    shop.run("clock advance 24h");
    until("the reminder is queued", || has_mail().then_some(()));
    assert_eq!(shop.act(admin, "awaits_transfer", "settlements", &json!({}))["status"], "paid");
    assert_eq!(shop.order("paid_elsewhere")["payment"]["external"]["state"], "paid");
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");
}
