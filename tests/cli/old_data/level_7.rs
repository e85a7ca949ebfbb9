//! What release 0.7.0 was the first to store.

use std::fs;

use serde_json::{Value, json};

use super::open_orders::{finds, is_paid_by, old_mails_about, send_old_mails};
use super::responses::contains;
use super::shop::{Shop, TOTAL, text};
use crate::support::cluster::until;

#[test]
fn statements_notes_slips_order_numbers_and_requests_for_the_next_drop_still_work() {
    let mut shop = Shop::upgraded(7);
    // The first file is CSV and has two lines. The second is CAMT.053.
    for (at, lines) in [2, 1].into_iter().enumerate() {
        fs::write(shop.path("statement"), text(&shop.facts["statements"][at])).expect("a file");
        let report = shop.json("import statement statement");
        contains(&report, &json!({"known": lines, "recorded": 0, "undecided": 0}), "the report");
    }

    let printed = shop.order("printed_twice");
    assert_eq!(printed["staff_note"], "Wrap it as a gift.");
    let seen = json!({"id": printed["id"], "version": printed["version"]});
    let print = json!({"action": "print", "orders": [seen], "include_packed": true});
    let slips = shop.post(&shop.admin, "/v1/admin/order-batches", &print);
    assert_eq!(slips["results"][0]["slip"]["is_copy"], true);
    assert_eq!(shop.order("erased_after_delivery")["staff_note"], Value::Null);
    assert!(finds(&shop, "TRACK-7003", "tracked"));

    let relay = send_old_mails(&shop);
    let mails = old_mails_about(&shop, &relay, &shop.facts["orders"]["own_pick_up"]);
    assert!(mails.contains("Ask at stand 12."), "{mails}");

    // One log entry placed both orders, so the second number ends in "-2".
    for name in ["without_suffix", "with_suffix"] {
        let order = shop.order(name);
        let by_number = shop.get(&format!("/v1/admin/orders/{}", text(&order["number"])));
        assert_eq!(by_number["id"], order["id"]);
        is_paid_by(&shop, name, TOTAL);
    }

    let mug = text(&shop.facts["products"]["mug"]);
    shop.run(&format!("sale create --product {mug} --title Mugs --units 1 --restock"));
    let news = until("the request is answered", || relay.with("Mugs").pop());
    assert!(news.contains("To: kim@example.com"), "{news}");
    shop.stops_with_valid_data();
}
