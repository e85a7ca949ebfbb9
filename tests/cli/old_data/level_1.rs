//! What is particular to the data of release 0.1.0.

use serde_json::{Value, json};

use super::shop::{FLOOR, NEWEST, PRICE, Shop, rows, text};
use crate::accounts::PASSWORD;
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{code, stdout};

#[test]
fn credentials_and_open_orders_still_work_and_old_and_new_orders_are_archived_together() {
    let mut shop = Shop::upgraded(1);
    let admin = &shop.admin;
    let customer = &shop.customer;
    let empty = &json!({});

    // An idempotency key, a password, a refresh token and an API key from the old release.
    let line = json!({"sale_id": shop.facts["sale"], "quantity": 1});
    let buy = json!({"lines": [line], "address": shop.facts["address"]}).to_string();
    let again = shop.send(Request::post("/v1/orders", &buy).by(customer).key("before-the-upgrade"));
    assert_eq!(again.body["id"], shop.facts["orders"]["payment_pending"]);
    let login = json!({"email": "kim@example.com", "password": PASSWORD}).to_string();
    shop.send(Request::post("/v1/auth/login", &login));
    let refresh = json!({"refresh_token": shop.facts["refresh_token"]}).to_string();
    shop.send(Request::post("/v1/auth/refresh", &refresh));
    shop.send(Request::get("/v1/admin/orders").by(text(&shop.facts["api_key"])));

    shop.pay(customer, &shop.order("payment_pending"));
    shop.act(admin, "paid", "refunds", empty);
    shop.reaches("paid", "canceled", "refunded");
    assert_eq!(shop.act(admin, "shipping", "deliveries", empty)["status"], "delivered");
    assert_eq!(shop.act(customer, "delivered", "receptions", empty)["status"], "confirmed");
    shop.act(admin, "return_requested", "return-receipts", &json!({"restock": true}));
    shop.reaches("return_requested", "returned", "refunded");
    shop.resolve_refund("refund_pending");
    shop.reaches("refund_pending", "canceled", "refunded");
    shop.act(admin, "blocks_the_waitlist", "cancellations", empty);
    let entry = format!("/v1/waitlist-entries/{}", text(&shop.facts["waitlist_entry"]));
    assert_eq!(shop.send(Request::get(&entry).by(customer)).body["status"], "promoted");

    // The sandbox provider responds late, after the order has expired.
    shop.advance_hours(2);
    shop.reaches("confirming", "expired", "refunded");
    // Orders from before and after the upgrade go into a new archive file.
    shop.advance_hours(200);
    let path = format!("/v1/admin/archive/orders/{}", shop.id("paid"));
    until("more orders are archived", || {
        Request::get(&path).by(admin).send(&shop.address).ok().filter(|it| it.status == 200)
    });
    shop.has_its_archive();
    shop.run("backup save new.backup");
    shop.stops_with_valid_data();

    shop.restore("new.backup");
    shop.start();
    assert_eq!(shop.level(), NEWEST);
    shop.has_its_archive();
}

#[test]
fn a_backup_that_is_not_encrypted_still_names_and_needs_its_master_key() {
    let shop = Shop::unpack(1);
    let described = shop.run("backup inspect shop.backup");
    assert!(described.contains("version 1 of the master key; the key file fits"), "{described}");
    shop.run("keys init other.key");
    assert_eq!(code(&shop.output("backup verify shop.backup --key-file other.key")), 78);
}

#[test]
fn the_raise_applies_no_defaults_of_a_new_shop_and_orders_keep_their_timers() {
    const SOLD: [&str; 5] = ["paid", "shipping", "delivered", "return_requested", "confirmed"];
    const ENDED: [&str; 4] = ["expired", "payment_failed", "canceled", "returned"];
    let mut shop = Shop::upgraded(1);
    keeps_the_old_defaults(&shop);
    until("doctor has no alarm", || (code(&shop.output("doctor")) == 0).then_some(()));

    let statuses = |names: &[&str]| -> Vec<Value> {
        names.iter().map(|name| shop.order(name)["status"].clone()).collect()
    };
    for name in SOLD {
        shop.act(&shop.admin, name, "refunds", &json!({"amount": 1000}));
        shop.refunds(name, 1000);
        assert_eq!(shop.order(name)["number"], Value::Null);
    }
    for name in ENDED.into_iter().chain(["payment_pending"]) {
        let path = format!("/v1/admin/orders/{}/refunds", shop.id(name));
        let refund = Request::post(&path, r#"{"amount":1000}"#).by(&shop.admin).key(name);
        let refused = refund.send(&shop.address).expect("a response");
        assert_eq!(refused.status, 409, "{name} holds no money");
    }

    shop.advance_hours(23);
    assert_eq!(statuses(&SOLD), SOLD);
    assert_eq!(shop.order("payment_pending")["status"], "expired");
    for (hours, expected) in [
        (2, ["shipping", "delivered", "confirmed", "returned", "confirmed"]),
        (25, ["delivered", "confirmed", "confirmed", "returned", "confirmed"]),
        (25, ["confirmed", "confirmed", "confirmed", "returned", "confirmed"]),
    ] {
        shop.advance_hours(hours);
        until(&format!("{expected:?}"), || (statuses(&SOLD) == expected).then_some(()));
    }
    assert_eq!(statuses(&ENDED), ENDED);
    shop.refunds("return_requested", PRICE);
    shop.refunds("paid", 1000);
    shop.stops_with_valid_data();
}

/// A shop that never changed its settings has no settings row, and neither has a new cluster before its
/// bootstrap. The raise must not mistake it for a new cluster.
#[test]
fn a_restored_shop_that_never_changed_its_settings_gets_no_defaults_of_a_new_shop() {
    let mut shop = Shop::unpack(1);
    shop.restore("empty.backup");
    shop.start();
    assert_eq!(shop.level(), FLOOR);
    assert_eq!(shop.get("/v1/admin/settings")["version"], 0);
    keeps_the_old_defaults(&shop);
}

/// Asserts that the settings which a new shop gets at levels 2 and 3 are as they were in release 0.1.0,
/// and that `doctor` gives advice about each timer.
fn keeps_the_old_defaults(shop: &Shop) {
    let settings = shop.get("/v1/admin/settings");
    let advice = stdout(&shop.output("doctor"));
    for timer in ["ship_after", "deliver_after", "return_window", "return_after"] {
        let name = format!("{timer}_seconds");
        assert_eq!(settings[&name], 86_400, "{name}");
        assert!(advice.contains(&format!("advice: {name} is 86400: ")), "{advice}");
    }
    assert_eq!(settings["limit_by"], json!(["account"]));
    for name in ["line_mails", "code_login", "show_customers"] {
        assert_eq!(settings[name], false, "{name}");
    }
}

#[test]
fn a_finalized_shop_of_the_first_release_reports_no_shipment_that_nobody_entered() {
    let mut shop = Shop::unpack(1);
    shop.start();
    let listed = shop.json("upgrade status")["unsafe_defaults"].clone();
    assert_eq!(listed, json!(["ship_after_seconds", "return_after_seconds", "limit_by"]));
    shop.run("upgrade finalize");
    shop.sells();
    let count = |status| rows(&shop.get(&format!("/v1/admin/orders?status={status}"))).len();
    let before = ["paid", "return_requested"].map(count);
    shop.advance_hours(48);
    assert!(before[0] > 0 && ["paid", "return_requested"].map(count) == before, "{before:?}");

    assert_eq!(shop.get("/v1/admin/settings")["limit_by"], json!(["account", "mailbox"]));
    let sales = shop.get("/v1/sales");
    for sale in rows(&sales).iter().filter(|it| it["state"] != "closed") {
        assert_eq!(sale["limit_by"], json!(["account"]), "{sale}");
    }
}
