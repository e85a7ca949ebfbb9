//! Completes the open orders that the fixtures have from level 5 on, under the same names.

use serde_json::{Value, json};

use super::responses::contains;
use super::shop::{PRICE, Shop, TOTAL, text};
use crate::orders::HOME;
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::stderr;
use crate::support::relay::Relay;

test_levels! {
    [level_5 = 5, level_6 = 6, level_7 = 7]:
    open_orders_can_be_completed_after_the_upgrade,
}

/// The amount received for each partly paid order.
const DEPOSIT: i64 = 5_000;
/// The first level with short holds, packing and drafts.
const HAS_SHORT_HOLDS: u64 = 6;

fn open_orders_can_be_completed_after_the_upgrade(level: u64) {
    let mut shop = Shop::upgraded(level);
    assert!(finds(&shop, "surplus", "surplus"));
    completes_reservations(&shop);
    completes_payments(&shop);
    completes_returns(&shop);
    if level >= HAS_SHORT_HOLDS {
        completes_packing(&shop);
        changes_drops(&shop);
        completes_short_holds(&shop);
    }

    // Buyers have six days to pay, or nine for a transfer in the other shop.
    shop.advance_hours(156);
    shop.reaches("reserved_wishlist", "expired", "canceled");
    shop.reaches("after_the_backup", "expired", "refund_pending");
    pays_back(&shop, "after_the_backup", DEPOSIT);
    assert_eq!(shop.order("transfer_elsewhere")["status"], "payment_pending");
    if level >= HAS_SHORT_HOLDS {
        // The old release gave this order one more day.
        is_paid_by(&shop, "extended", TOTAL);
    }

    shop.advance_hours(264);
    for name in ["assumed", "reported_late"] {
        shop.reaches(name, "confirmed", "paid");
    }
    if level >= HAS_SHORT_HOLDS {
        shop.reaches("dated_back", "confirmed", "paid");
    }
    shop.stops_with_valid_data();
}

/// Confirms and pays the reservations, and gives a canceled order's unit to the waitlist.
fn completes_reservations(shop: &Shop) {
    shop.run(&format!(
        "order address {} --address {HOME} --subject {}",
        shop.id("reserved_without_address"),
        text(&shop.facts["customer"])
    ));
    let seen = json!({"expected_total": {"amount": TOTAL, "currency": "KRW"}});
    for name in ["reserved", "reserved_again", "reserved_without_address"] {
        assert_eq!(shop.order(name)["reservation"], true, "{name}");
        assert_ne!(shop.act(&shop.customer, name, "commitments", &seen)["reservation"], true);
        is_paid_by(shop, name, TOTAL);
    }
    is_paid_by(shop, "committed", TOTAL);

    // The deposit is what confirmed this reservation, so reversing it makes the order a reservation
    // again.
    shop.act(&shop.admin, "committed_by_deposit", "transfer-reversals", &json!({"number": 1}));
    assert_eq!(shop.order("committed_by_deposit")["reservation"], true);

    shop.act(&shop.admin, "blocks_the_waitlist", "cancellations", &json!({}));
    assert_eq!(order_of_entry(shop, "waitlist_entry")["reservation"], true);
}

/// Pays or refunds the partly paid and overpaid orders, and closes the reviews.
fn completes_payments(shop: &Shop) {
    is_paid_by(shop, "short", TOTAL - DEPOSIT);
    is_paid_by(shop, "pre_order_with_deposit", TOTAL - DEPOSIT);
    pays_back(shop, "surplus", 2_000);
    shop.reaches("surplus", "paid", "paid");
    pays_back(shop, "canceled_with_deposit", DEPOSIT);
    for (name, received) in
        [("waived", PRICE), ("in_two_parts", TOTAL), ("corrected", TOTAL), ("reinstated", TOTAL)]
    {
        shop.act(&shop.admin, name, "refunds", &json!({}));
        pays_back(shop, name, received);
    }
    let again = shop.act(&shop.admin, "reversed", "reinstatements", &json!({}));
    assert_eq!(again["status"], "payment_pending");

    for name in ["total_differs", "unpaid_elsewhere"] {
        let order = shop.order(name);
        shop.run(&format!("payment review {} --reason accepted", text(&order["payment"]["id"])));
        shop.reaches(name, "paid", "paid");
    }
}

/// Completes the returns, withdrawals and deliveries.
fn completes_returns(shop: &Shop) {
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
    pays_back(shop, "refund_owed", TOTAL);
    shop.act(&shop.customer, "pre_order", "cancellations", empty);
    shop.refunds("pre_order", TOTAL);
    assert_ne!(shop.act(admin, "assumed", "deliveries", empty)["status_assumed"], true);
}

/// Ships or cancels the orders that are being packed, and hands over those that wait for their buyer.
fn completes_packing(shop: &Shop) {
    let admin = &shop.admin;
    let empty = &json!({});
    shop.run(&format!("order cancel {} --staff", shop.id("asked_to_cancel")));
    shop.refunds("asked_to_cancel", TOTAL);
    assert_eq!(shop.order("asked_to_cancel")["cancellation_request"]["decision"]["accepted"], true);

    for name in ["packed", "unpacked", "cancellation_rejected", "readdressed", "lost"] {
        assert_eq!(shop.act(admin, name, "shipments", empty)["status"], "shipping");
    }
    for name in ["redirected", "pick_up"] {
        let order = shop.act(admin, name, "deliveries", empty);
        assert!(order["delivered_at"].is_string(), "{order}");
    }
    pays_back(shop, "settled_with_surplus", 1_000);
}

/// Publishes the draft, and postpones the pre-order.
fn changes_drops(shop: &Shop) {
    let draft = shop.sale("draft");
    let buy = format!("order create --sale {draft} --address {HOME}");
    assert!(stderr(&shop.output(&buy)).contains("not_found"));
    shop.run(&format!("sale update {draft} --draft false"));
    shop.run(&buy);

    shop.run(&format!("sale update {} --ships-from 2093-04-05", shop.sale("round")));
    until("the order has the new date", || {
        (shop.order("pre_order_of_round")["ships_from"] == "2093-04-05").then_some(())
    });
}

/// Asserts that short holds keep their early deadline unless they are confirmed. Takes two hours.
fn completes_short_holds(shop: &Shop) {
    let full_pay_by = shop.order("held")["full_pay_by"].clone();
    let committed = shop.act(&shop.customer, "held", "commitments", &json!({}));
    assert!(full_pay_by.is_string() && committed["pay_by"].as_str() >= full_pay_by.as_str());
    shop.act(&shop.admin, "blocks_the_short_hold", "cancellations", &json!({}));
    assert!(order_of_entry(shop, "short_hold_entry")["full_pay_by"].is_string());

    // A short hold lasts one hour in this shop.
    shop.advance_hours(2);
    shop.reaches("held_wishlist", "expired", "canceled");
    for name in ["held", "held_and_committed"] {
        is_paid_by(shop, name, TOTAL);
    }
}

/// Returns whether a search for `words` finds the order `name`.
pub(super) fn finds(shop: &Shop, words: &str, name: &str) -> bool {
    let found = shop.post(&shop.admin, "/v1/admin/order-searches", &json!({"text": words}));
    found.to_string().contains(shop.id(name))
}

/// Records a transfer, and asserts that the order is then paid without a surplus.
#[track_caller]
pub(super) fn is_paid_by(shop: &Shop, name: &str, amount: i64) {
    let order = shop.act(&shop.admin, name, "transfers", &json!({"amount": amount}));
    let payment = json!({"received": {"amount": TOTAL}, "refunds": []});
    contains(&order, &json!({"status": "paid", "payment": payment}), name);
}

/// Records that staff have refunded the order by hand, and asserts that the refund was `amount`.
#[track_caller]
fn pays_back(shop: &Shop, name: &str, amount: i64) {
    shop.resolve_refund(name);
    let refunds = json!([{"amount": {"amount": amount}, "status": "succeeded"}]);
    contains(&shop.order(name)["payment"]["refunds"], &refunds, name);
}

/// Waits until the customer's waitlist entry `name` is served, and returns its order.
fn order_of_entry(shop: &Shop, name: &str) -> Value {
    let path = format!("/v1/waitlist-entries/{}", text(&shop.facts[name]));
    let id = until("the entry is served", || {
        let entry = shop.send(Request::get(&path).by(&shop.customer)).body;
        entry["order_id"].as_str().map(str::to_owned)
    });
    shop.get(&format!("/v1/admin/orders/{id}"))
}

/// Connects a relay, waits until the queued mails have left, and checks those about the open orders.
pub(super) fn send_old_mails(shop: &Shop) -> Relay {
    let relay = shop.connect_relay();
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
        let mails = old_mails_about(shop, &relay, &shop.facts["orders"][name]);
        assert!(mails.contains(words), "{name}: {words} is not in {mails}");
    }
    let paid = old_mails_about(shop, &relay, &shop.facts["orders"]["in_two_parts"]);
    assert!(!paid.contains("Please pay"), "outdated mails are dropped: {paid}");
    relay
}

/// Returns the text of the fixture's queued mails about `order` that the relay has received.
pub(super) fn old_mails_about(shop: &Shop, relay: &Relay, order: &Value) -> String {
    let queued = shop.facts["pending_mails"].as_array().expect("a list");
    let effects = queued.iter().filter(|it| it["order_id"] == *order);
    // A mail's `Message-ID` is the id of its effect.
    effects.flat_map(|it| relay.with(text(&it["id"]))).collect()
}
