//! What is particular to the data of release 0.2.0.

use std::collections::BTreeMap;
use std::fs;

use serde_json::json;

use super::shop::{PRICE, Shop, rows, text};
use crate::support::cluster::until;
use crate::support::process::stderr;

#[test]
fn access_codes_the_line_of_a_draw_and_pre_orders_still_work() {
    let mut shop = Shop::upgraded(2);
    let members = shop.sale("members");
    let unused = text(&shop.facts["unused_code"]);
    let buy = format!("order create --sale {members} --access-code {unused} --address-later");
    shop.run(&buy);
    assert!(stderr(&shop.output(&buy)).contains("access_code_invalid"), "it had one use");

    // The refunded unit goes to the first entrant who lost the draw.
    let line = format!("/v1/sales/{}/line", shop.sale("drawn"));
    assert_eq!(shop.get(&line)["lines"][0]["waiting"], 2);
    shop.act(&shop.admin, "won", "refunds", &json!({}));
    assert_eq!(shop.get(&line)["lines"][0]["waiting"], 1);

    let book = text(&shop.facts["products"]["book"]);
    shop.run(&format!("product update {book} --ships-from 2091-01-01"));
    assert_eq!(shop.order("pre_order")["lines"][0]["ships_from"], "2091-01-01");
    assert_eq!(told(&shop, "2091", 2), ["kim", "lee"]);
    shop.stops_with_valid_data();
}

#[test]
fn the_upgrade_sends_only_the_queued_mails_and_changes_no_setting_or_price() {
    let shop = Shop::upgraded(2);
    let pending = shop.facts["pending_mails"].as_array().expect("ids");
    let mut pending: Vec<&str> = pending.iter().map(text).collect();
    pending.sort_unstable();
    assert_eq!(mails(&shop).keys().collect::<Vec<_>>(), pending);

    let settings = shop.get("/v1/admin/settings");
    assert_eq!(json!([settings["line_mails"], settings["limit_by"]]), json!([false, ["account"]]));
    let lamp = text(&shop.facts["products"]["lamp"]);
    shop.run(&format!("product update {lamp} --price 99000KRW --price-applies-to product"));
    for id in shop.facts["sales"].as_object().expect("sales by name").values() {
        let sale = shop.get(&format!("/v1/sales/{}", text(id)));
        assert_eq!(
            json!([sale["follows_product"], sale["price"]["amount"]]),
            json!([false, PRICE])
        );
    }

    // The changes above must not have mailed any buyer. Staff messages and automatic notices share
    // a queue, so once this message is sent, any unwanted notice would have been sent too.
    let path = format!("/v1/admin/sales/{}/messages", shop.sale("drop"));
    let message = json!({"to": "line", "subject": "Thank you", "text": "More lamps soon."});
    shop.post(&shop.admin, &path, &message);
    assert_eq!(told(&shop, "More lamps soon.", 1), ["park"]);
    assert_eq!(mails(&shop).len(), pending.len() + 1);
}

#[test]
fn a_draw_can_be_postponed_and_its_receipts_still_verify() {
    let mut shop = Shop::upgraded(2);
    let sale = shop.sale("collecting");
    let later = text(&shop.facts["in_three_days"]);
    let path = format!("/v1/sales/{sale}/draw");
    let before = &shop.facts["staff_saw"][&path];
    shop.run(&format!("sale update {sale} --opens-at {later}"));
    assert_eq!(told(&shop, "Collecting", 3), ["kim", "lee", "park"]);

    shop.advance_hours(49);
    let draw = shop.get(&path);
    assert_eq!(json!([draw["state"], draw["entries"]]), json!(["collecting", 3]));
    assert_eq!(draw["earlier_openings"], json!([before["opens_at"]]));
    shop.advance_hours(23);
    let line = format!("/v1/sales/{sale}/line");
    until("two of three have won", || {
        let line = shop.get(&line)["lines"][0].clone();
        (line["draw"] == "drawn" && line["waiting"] == 1).then_some(())
    });

    fs::write(shop.path("before.json"), before.to_string()).expect("a file");
    fs::write(shop.path("receipt.json"), shop.facts["receipt"].to_string()).expect("a file");
    shop.run(&format!("verify draw {sale} --earlier before.json --receipt receipt.json"));
    shop.run(&format!("verify draw {}", shop.sale("drawn")));
    shop.stops_with_valid_data();
}

#[test]
fn a_sale_can_be_called_off_and_its_earlier_refunds_count() {
    let mut shop = Shop::upgraded(2);
    let drop = shop.sale("drop");
    shop.run(&format!("sale call-off {drop} --reason Flooded"));

    shop.reaches("refunded_in_part", "canceled", "refunded");
    let order = shop.order("refunded_in_part");
    assert_eq!(order["payment"]["refunded"], order["total"]);
    assert_eq!(shop.order("payment_pending")["status"], "canceled");
    for (name, status) in [("shipping", "shipping"), ("won", "paid"), ("with_a_code", "paid")] {
        shop.reaches(name, status, "paid");
    }
    assert_eq!(told(&shop, "Flooded", 3), ["kim", "lee", "park"]);
    let left = &shop.get(&format!("/v1/admin/sales/{drop}/totals"))["call_off"];
    let seen = json!([left["orders_left"], left["orders_shipped"], left["entries_left"]]);
    assert_eq!((seen, &left["message"]["queued"]), (json!([0, 1, 0]), &json!(3)));
    let stock = shop.get(&format!("/v1/sales/{drop}/stock"));
    assert_eq!(json!([stock["stocked"], stock["sold"], stock["scrapped"]]), json!([2, 1, 1]));
    shop.stops_with_valid_data();
}

/// Waits until the outbox is empty; returns every mail that was sent, by the id of its effect.
fn mails(shop: &Shop) -> BTreeMap<String, String> {
    until("the outbox is empty", || rows(&shop.get("/v1/admin/effects")).is_empty().then_some(()));
    let files = fs::read_dir(shop.path("data/mail")).expect("a folder");
    let mails = files.map(|file| {
        let path = file.expect("a file").path();
        let id = path.file_stem().expect("a name").to_string_lossy().into_owned();
        (id, fs::read_to_string(path).expect("a mail").replace("=\r\n", ""))
    });
    mails.collect()
}

/// Waits until `count` mails contain `words`, and returns their recipients, sorted.
fn told(shop: &Shop, words: &str, count: usize) -> Vec<String> {
    until(&format!("{count} mails say {words}"), || {
        let sent = mails(shop).into_values().filter(|mail| mail.contains(words));
        let to = |mail: String| Some(mail.split_once("\nTo: ")?.1.split_once('@')?.0.to_owned());
        let mut names: Vec<String> = sent.filter_map(to).collect();
        names.sort();
        (names.len() >= count).then_some(names)
    })
}
