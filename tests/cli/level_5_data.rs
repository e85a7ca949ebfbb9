//! Opens the data written by the last release at feature level 5 (`tests/fixtures/level-5`).
//!
//! All servers in the fixture are on loopback port 1, where nothing listens, so mail stays queued.
//! The functions that take a level also work for later fixtures, which have the same open orders.

use std::fs;

use serde_json::{Value, json};

use crate::level_1_data::{NEWEST, Shop, contains, text};
use crate::level_4_data::LOOPBACK;
use crate::orders::HOME;
use crate::support::cluster::{free_ports, until};
use crate::support::http::Request;
use crate::support::process::Running;
use crate::support::relay::Relay;
use crate::support::serve::terminate;
use crate::support::transcript::own_host;

/// The price of one unit.
const PRICE: i64 = 15_000;
/// One unit and the shipping fee.
pub(crate) const TOTAL: i64 = 18_000;
/// The amount received for each partly paid order.
const DEPOSIT: i64 = 5_000;

/// Starts a node on the fixture's data, and finalizes the upgrade.
pub(crate) fn upgraded(level: u64) -> (Shop, Running) {
    let mut shop = Shop::unpack(level);
    let node = shop.start_with(&[LOOPBACK]);
    shop.run("upgrade finalize");
    assert_eq!(shop.level(), NEWEST);
    (shop, node)
}

/// Like [`upgraded`], but also asserts, before and after finalizing, that the API returns the same
/// data as the old release did.
pub(crate) fn upgraded_with_the_same_data(level: u64) -> (Shop, Running) {
    let mut shop = Shop::unpack(level);
    let node = shop.start_with(&[LOOPBACK]);
    assert_eq!(shop.level(), level);
    shop.shows_what_it_did("nothing is left out");
    shop.run("upgrade finalize");
    assert_eq!(shop.level(), NEWEST);
    shop.shows_what_it_did("audit-log");
    shop.has_its_archive();
    shop.has_its_connections();
    shop.has_its_transactions();
    assert_eq!(shop.get("/v1/admin/revenue")["days"], shop.facts["revenue"]["days"]);
    assert!(shop.run("order search surplus --json").contains(shop.id("surplus")));
    (shop, node)
}

impl Shop {
    fn payment_id(&self, name: &str) -> String {
        text(&self.order(name)["payment"]["id"]).to_owned()
    }

    /// Records a transfer, and asserts that the order is then paid without a surplus.
    #[track_caller]
    pub(crate) fn is_paid_by(&self, name: &str, amount: i64) {
        let order = self.act(&self.admin, name, "transfers", &json!({"amount": amount}));
        let payment = json!({"received": {"amount": TOTAL}, "refunds": []});
        contains(&order, &json!({"status": "paid", "payment": payment}), name);
    }

    /// Records that staff have refunded the order by hand, and asserts that the refund was
    /// `amount`.
    #[track_caller]
    pub(crate) fn pays_back(&self, name: &str, amount: i64) {
        let payment = self.payment_id(name);
        self.run(&format!("payment resolve {payment} --outcome refunded --reason transferred"));
        let refunds = json!([{"amount": {"amount": amount}, "status": "succeeded"}]);
        contains(&self.order(name)["payment"]["refunds"], &refunds, name);
    }

    /// Waits until the customer's waitlist entry `name` is served, and returns its order.
    pub(crate) fn order_of_entry(&self, name: &str) -> Value {
        let entry = format!("/v1/waitlist-entries/{}", text(&self.facts[name]));
        until("the entry is served", || {
            self.send(Request::get(&entry).by(&self.customer)).body["order_id"]
                .as_str()
                .map(|id| self.get(&format!("/v1/admin/orders/{id}")))
        })
    }

    /// Returns the text of the fixture's queued mails about `order` that the relay has received.
    pub(crate) fn old_mails_about(&self, relay: &Relay, order: &Value) -> String {
        let queued = self.facts["pending_mails"].as_array().expect("a list");
        let effects = queued.iter().filter(|it| it["order_id"] == *order);
        // A mail's `Message-ID` is the id of its effect.
        effects.flat_map(|it| relay.with(text(&it["id"]))).collect()
    }

    #[track_caller]
    pub(crate) fn stops_with_valid_data(&self, node: Running) {
        assert_eq!(terminate(node), 0);
        self.run("inspect check");
    }
}

#[test]
fn replaying_the_level_5_fixture_log_reproduces_its_recorded_state_hash() {
    Shop::unpack(5).replays_its_log();
}

/// Restores `shop.backup` with and without the log after it.
pub(crate) fn restores_its_backup(level: u64) {
    let mut shop = Shop::unpack(level);
    let restore = "backup restore shop.backup --connections=keep";
    let point = format!("--archive=logs --to-revision={}", shop.facts["revision"]);
    let restored = shop.run(&format!("{restore} {point} --data-dir=new --json"));
    let restored: Value = serde_json::from_str(&restored).expect("JSON");
    assert_eq!(restored["hash"], shop.facts["hash"]);

    fs::remove_dir_all(shop.here.path().join("data")).expect("the directory");
    shop.run(restore);
    let node = shop.start_with(&[LOOPBACK]);
    assert_eq!(shop.level(), level);
    shop.has_its_archive();
    shop.has_its_connections();
    assert_eq!(shop.order("short")["payment"]["received"]["amount"], DEPOSIT);
    shop.stops_with_valid_data(node);
}

#[test]
fn restoring_the_level_5_backup_and_replaying_the_log_reproduces_the_recorded_state_hash() {
    restores_its_backup(5);
}

/// Sets up a host from `shop.backup`, and checks the settings that it gets.
pub(crate) fn restores_its_host_settings(level: u64) {
    let shop = Shop::unpack(level);
    let address = own_host();
    let [http, https] = free_ports(2)[..] else { unreachable!() };
    // Without `--force`, the command would look for the old shop on port 80 of this machine.
    shop.run(&format!(
        "init --json --dir host --address {address} --from shop.backup --connections keep --force \
         --set node.listen.http={address}:{http} --set node.listen.https={address}:{https}"
    ));
    let read = |file| fs::read_to_string(shop.here.path().join("host").join(file)).expect(file);
    let settings = read("cluster.toml");
    for line in ["backup.keep = 7", r#"tls.acme.url = "https://127.0.0.3:1/dir""#] {
        assert!(settings.contains(line), "{line} is not in {settings}");
    }
    assert!(read("tls.acme.ca").contains("BEGIN CERTIFICATE"));
}

#[test]
fn init_from_a_level_5_backup_restores_the_hosts_config_settings() {
    restores_its_host_settings(5);
}

#[test]
fn the_tls_certificate_stored_at_level_5_is_served_without_requesting_a_new_one() {
    Shop::unpack(5).serves_its_certificate();
}

#[test]
fn level_5_data_reads_the_same_before_and_after_the_upgrade() {
    let (shop, node) = upgraded_with_the_same_data(5);

    let thumbnail = &shop.facts["thumbnail"];
    let bytes: Vec<u8> = serde_json::from_value(thumbnail["bytes"].clone()).expect("bytes");
    let served = Request::get(text(&thumbnail["path"])).text_from(&shop.address).expect("a file");
    assert_eq!(served, String::from_utf8_lossy(&bytes));

    // Retries a connection test with its old idempotency key. The bucket no longer exists, so a
    // successful result can only be a replay of the response that the old release stored.
    let stored = &shop.facts["stored_response"];
    let operator = shop.run(&format!("token --role=admin --subject={}", text(&stored["by"])));
    let retry =
        Request::post(text(&stored["path"]), "{}").by(operator.trim()).key("before-the-upgrade");
    assert_eq!(shop.send(retry).body, stored["body"]);
    shop.stops_with_valid_data(node);
}

/// Asserts that the fixture's open reservations can be confirmed and paid, and that a canceled
/// order's unit goes to the waitlist.
pub(crate) fn completes_reservations(level: u64) {
    let (shop, node) = upgraded(level);
    shop.run(&format!(
        "order address {} --address {HOME} --subject {}",
        shop.id("reserved_without_address"),
        text(&shop.facts["customer"])
    ));
    let seen = json!({"expected_total": {"amount": TOTAL, "currency": "KRW"}});
    for name in ["reserved", "reserved_again", "reserved_without_address"] {
        assert_eq!(shop.order(name)["reservation"], true, "{name}");
        assert_ne!(shop.act(&shop.customer, name, "commitments", &seen)["reservation"], true);
        shop.is_paid_by(name, TOTAL);
    }
    shop.is_paid_by("committed", TOTAL);

    // The deposit is what confirmed this reservation, so reversing it makes the order a reservation
    // again.
    shop.run(&format!("order reverse-transfer {} --number 1", shop.id("committed_by_deposit")));
    assert_eq!(shop.order("committed_by_deposit")["reservation"], true);

    shop.act(&shop.admin, "blocks_the_waitlist", "cancellations", &json!({}));
    assert_eq!(shop.order_of_entry("waitlist_entry")["reservation"], true);
    shop.stops_with_valid_data(node);
}

#[test]
fn reservations_made_at_level_5_can_be_confirmed_and_paid_after_the_upgrade() {
    completes_reservations(5);
}

/// Asserts that the fixture's unpaid, partly paid and overpaid orders can still be paid, be
/// refunded or expire.
pub(crate) fn completes_payments(level: u64) {
    let (shop, node) = upgraded(level);
    shop.is_paid_by("short", TOTAL - DEPOSIT);
    shop.is_paid_by("pre_order_with_deposit", TOTAL - DEPOSIT);
    shop.pays_back("surplus", 2_000);
    shop.reaches("surplus", "paid", "paid");
    shop.pays_back("canceled_with_deposit", DEPOSIT);
    for (name, received) in
        [("waived", PRICE), ("in_two_parts", TOTAL), ("corrected", TOTAL), ("reinstated", TOTAL)]
    {
        shop.act(&shop.admin, name, "refunds", &json!({}));
        shop.pays_back(name, received);
    }
    let again = shop.act(&shop.admin, "reversed", "reinstatements", &json!({}));
    assert_eq!(again["status"], "payment_pending");

    for name in ["total_differs", "unpaid_elsewhere"] {
        shop.run(&format!("payment review {} --reason accepted", shop.payment_id(name)));
        shop.reaches(name, "paid", "paid");
    }

    // Buyers have six days to pay, or nine for a transfer in the other shop.
    shop.run("clock advance 168h");
    shop.reaches("reserved_wishlist", "expired", "canceled");
    shop.reaches("after_the_backup", "expired", "refund_pending");
    shop.pays_back("after_the_backup", DEPOSIT);
    assert_eq!(shop.order("transfer_elsewhere")["status"], "payment_pending");
    shop.stops_with_valid_data(node);
}

#[test]
fn payments_left_open_at_level_5_can_still_be_settled_after_the_upgrade() {
    completes_payments(5);
}

/// Completes the open returns, withdrawals and deliveries.
pub(crate) fn completes_returns(level: u64) {
    let (shop, node) = upgraded(level);
    let admin = &shop.admin;
    let empty = &json!({});
    // The old release mailed this code for the order `delivered`.
    let withdrawal = shop.facts["withdrawal"].to_string();
    shop.send(
        Request::post("/v1/auth/withdrawals", &withdrawal).key("a-withdrawal-with-the-old-code"),
    );
    for (name, amount) in
        [("delivered", PRICE + TOTAL), ("returning_in_part", PRICE), ("withdrawn_by_letter", PRICE)]
    {
        shop.act(admin, name, "return-receipts", &json!({"restock": true}));
        shop.refunds(name, amount);
    }
    shop.act(admin, "undecided", "withdrawal-decisions", &json!({"accept": true}));
    shop.refunds("undecided", TOTAL);
    shop.pays_back("refund_owed", TOTAL);
    shop.act(&shop.customer, "pre_order", "cancellations", empty);
    shop.refunds("pre_order", TOTAL);

    assert_ne!(shop.act(admin, "assumed", "deliveries", empty)["status_assumed"], true);
    shop.run("clock advance 420h");
    for name in ["assumed", "reported_late"] {
        shop.reaches(name, "confirmed", "paid");
    }
    shop.stops_with_valid_data(node);
}

#[test]
fn returns_withdrawals_and_deliveries_begun_at_level_5_can_be_completed_after_the_upgrade() {
    completes_returns(5);
}

/// Connects a relay, waits until the queued mails have left, and checks those about orders.
pub(crate) fn send_old_mails(shop: &Shop) -> Relay {
    let relay = Relay::start();
    shop.run(&format!("connection set smtp --host 127.0.0.1 --port {} --tls none", relay.port));
    // Skips the backoff of the mails that have already been tried.
    shop.run("clock advance 10m");
    let queued = shop.facts["pending_mails"].as_array().expect("a list");
    until("the old mails have left the outbox", || {
        let outbox = shop.get("/v1/admin/effects?limit=100").to_string();
        queued.iter().all(|it| !outbox.contains(text(&it["id"]))).then_some(())
    });
    for (name, words) in [
        ("reserved_without_address", "only a reservation"),
        ("reserved_again", "by mistake"),
        ("committed", "IBAN DE00"),
        ("short", "13,000 is still missing"),
        ("surplus", "2,000 more"),
        ("waived", "15,000 as full payment"),
        ("canceled_with_deposit", "We are refunding"),
        ("reinstated", "It replaces order"),
        ("pre_order", "2090"),
        ("delivered", "6012"),
        ("returning_in_part", "Your return request"),
        ("withdrawn_by_letter", "your withdrawal"),
    ] {
        let mails = shop.old_mails_about(&relay, &shop.facts["orders"][name]);
        assert!(mails.contains(words), "{name}: {words} is not in {mails}");
    }
    let paid = shop.old_mails_about(&relay, &shop.facts["orders"]["in_two_parts"]);
    assert!(!paid.contains("Please pay"), "outdated mails are dropped: {paid}");
    relay
}

#[test]
fn mails_and_reminders_queued_at_level_5_are_sent_after_the_upgrade() {
    let (shop, node) = upgraded(5);
    let relay = send_old_mails(&shop);
    let others = shop.old_mails_about(&relay, &Value::Null);
    for words in ["mail_held", "shop.localhost", shop.sale("soon")] {
        assert!(others.contains(words), "{words} is not in {others}");
    }

    // Two buyers booked this reminder, and one has canceled it.
    shop.run("clock advance 47h");
    let reminder = until("the reminder is sent", || relay.with("Shirts").pop());
    assert!(reminder.contains("To: kim@example.com") && reminder.contains("Gray"), "{reminder}");
    shop.stops_with_valid_data(node);
}
