//! Opens the data written by the last release at feature level 2 (`tests/fixtures/level-2`).

use std::collections::BTreeMap;
use std::fs;

use serde_json::{Value, json};

use crate::level_1_data::{NEWEST, Shop, text};
use crate::support::cluster::until;
use crate::support::http::{Reader, Request};
use crate::support::process::{code, stderr, stdout};
use crate::support::serve::terminate;

impl Shop {
    /// Returns the id of the fixture's sale with this name.
    pub(crate) fn sale(&self, name: &str) -> &str {
        text(&self.facts["sales"][name])
    }

    /// Waits until the outbox is empty; returns every mail that was sent, by the id of its effect.
    fn mails(&self) -> BTreeMap<String, String> {
        until("the outbox is empty", || {
            (self.get("/v1/admin/effects")["data"] == json!([])).then_some(())
        });
        let files = fs::read_dir(self.here.path().join("data/mail")).expect("a folder");
        let mails = files.map(|file| {
            let path = file.expect("a file").path();
            let id = path.file_stem().expect("a name").to_string_lossy().into_owned();
            (id, fs::read_to_string(path).expect("a mail").replace("=\r\n", ""))
        });
        mails.collect()
    }

    /// Waits until `count` mails contain `words`, and returns their recipients, sorted.
    fn told(&self, words: &str, count: usize) -> Vec<String> {
        until(&format!("{count} mails say {words}"), || {
            let mails = self.mails().into_values().filter(|mail| mail.contains(words));
            let to =
                |mail: String| Some(mail.split_once("\nTo: ")?.1.split_once('@')?.0.to_owned());
            let mut names: Vec<String> = mails.filter_map(to).collect();
            names.sort();
            (names.len() >= count).then_some(names)
        })
    }
}

#[test]
fn replaying_the_level_2_fixture_log_reproduces_its_recorded_state_hash() {
    Shop::unpack(2).replays_its_log();
}

#[test]
fn restoring_the_level_2_backup_and_replaying_the_log_reproduces_the_recorded_state_hash() {
    let mut shop = Shop::unpack(2);
    let point = format!("--archive=logs --to-revision={}", shop.facts["revision"]);
    let restored = shop.run(&format!("backup restore shop.backup {point} --data-dir=new --json"));
    let restored: Value = serde_json::from_str(&restored).expect("JSON");
    assert_eq!(restored["hash"], shop.facts["hash"]);

    fs::remove_dir_all(shop.here.path().join("data")).expect("the directory");
    shop.run("backup restore shop.backup");
    let node = shop.start();
    assert_eq!(shop.level(), 2);
    shop.has_its_archive();
    shop.run("upgrade finalize");
    assert_eq!(shop.level(), NEWEST);
    assert_eq!(shop.order("with_pending_mail")["status"], "paid");
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");
}

#[test]
fn old_data_stays_at_level_2_until_the_upgrade_is_finalized_and_the_shop_still_works() {
    let mut shop = Shop::unpack(2);
    let node = shop.start();
    assert_eq!(shop.level(), 2);
    shop.shows_what_it_did("nothing is left out");
    shop.run("upgrade finalize");
    assert_eq!(shop.level(), NEWEST);
    shop.shows_what_it_did("audit-log");
    shop.has_its_archive();
    let picture = format!("/v1/images/{}", text(&shop.facts["picture"]));
    assert_eq!(Reader::new(&shop.address).get(&picture).expect("an answer"), 200);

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
    assert_eq!(shop.told("2091", 2), ["kim", "lee"]);
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");
}

#[test]
fn newer_features_are_unavailable_until_the_upgrade_is_finalized() {
    let mut shop = Shop::unpack(2);
    let _node = shop.start();
    let [drop, members, shirts, medium, large] =
        ["drop", "members", "shirts", "medium", "large"].map(|name| shop.sale(name));
    let [lamp, size] = ["lamp", "medium"].map(|name| text(&shop.facts["products"][name]));
    let message = json!({"to": "all", "subject": "Late", "text": "We are sorry."});
    let admin = &shop.admin;
    let kim = &shop.customer;
    for (by, path, body) in [
        (admin, format!("admin/sales/{drop}/messages"), message.clone()),
        (admin, format!("admin/products/{lamp}/messages"), message),
        (admin, format!("admin/sales/{drop}/cancellations"), json!({"reason": "No lamps."})),
        (admin, format!("admin/sales/{shirts}/variants"), json!({"product_id": size, "units": 1})),
        (
            admin,
            format!("admin/sales/{members}/access-code-revocations"),
            json!({"codes": [shop.facts["unused_code"]]}),
        ),
        (
            admin,
            format!("admin/orders/{}/exchanges", shop.id("variant")),
            json!({"from": medium, "to": large, "quantity": 1}),
        ),
        (
            admin,
            format!("admin/orders/{}/cancellations", shop.id("won")),
            json!({"restock": false}),
        ),
        (
            kim,
            format!("orders/{}/returns", shop.id("shipping")),
            json!({"lines": [{"sale_id": drop, "quantity": 1}]}),
        ),
    ] {
        let path = format!("/v1/{path}");
        let body = body.to_string();
        let key = path.replace('/', "-");
        let refused = Request::post(&path, &body).by(by).key(&key).send(&shop.address);
        let refused = refused.expect("an answer");
        assert_eq!((refused.status, refused.text("code")), (409, "feature_unavailable"), "{path}");
    }
    let entry = format!("/v1/waitlist-entries/{}", text(&shop.facts["receipt"]["id"]));
    let lower = Request::patch(&entry, r#"{"quantity":1}"#).by(kim).key("lower");
    let refused = lower.send(&shop.address).expect("an answer");
    assert_eq!((refused.status, refused.text("code")), (409, "feature_unavailable"));
    shop.is_unavailable("settings set line_mails=true");
    shop.is_unavailable(&format!("product update {lamp} --cancel-until 2090-01-01T00:00:00Z"));

    let draw = shop.sale("collecting");
    let later = text(&shop.facts["in_three_days"]);
    let put_off = stderr(&shop.output(&format!("sale update {draw} --opens-at {later}")));
    assert!(put_off.contains("sale_open"), "as in the old release: {put_off}");
    shop.shows_what_it_did("nothing is left out");
}

#[test]
fn finalizing_the_upgrade_sends_no_mail_and_changes_no_setting_or_price() {
    let mut shop = Shop::unpack(2);
    let _node = shop.start();
    let pending = shop.facts["pending_mails"].as_array().expect("ids");
    let mut pending: Vec<&str> = pending.iter().map(text).collect();
    pending.sort_unstable();
    assert_eq!(shop.mails().keys().collect::<Vec<_>>(), pending);
    shop.run("upgrade finalize");

    let settings = shop.get("/v1/admin/settings");
    assert_eq!(
        (&settings["line_mails"], &settings["limit_by"]),
        (&json!(false), &json!(["account"]))
    );
    let lamp = text(&shop.facts["products"]["lamp"]);
    shop.run(&format!("product update {lamp} --price 99000KRW"));
    for id in shop.facts["sales"].as_object().expect("sales by name").values() {
        let sale = shop.get(&format!("/v1/sales/{}", text(id)));
        assert_eq!(
            json!([sale["follows_product"], sale["price"]["amount"]]),
            json!([false, 15_000])
        );
    }

    // The changes above must not have mailed any buyer. Staff messages and automatic notices share
    // a queue, so once this message is sent, any unwanted notice would have been sent too.
    let path = format!("/v1/admin/sales/{}/messages", shop.sale("drop"));
    let message = json!({"to": "line", "subject": "Thank you", "text": "More lamps soon."});
    shop.send(Request::post(&path, &message.to_string()).by(&shop.admin).key("message"));
    assert_eq!(shop.told("More lamps soon.", 1), ["park"]);
    assert_eq!(shop.mails().len(), pending.len() + 1);
}

#[test]
fn a_draw_created_at_level_2_can_be_postponed_after_the_upgrade_and_its_receipts_still_verify() {
    let mut shop = Shop::unpack(2);
    let node = shop.start();
    shop.run("upgrade finalize");
    let sale = shop.sale("collecting");
    let later = text(&shop.facts["in_three_days"]);
    let path = format!("/v1/sales/{sale}/draw");
    let before = &shop.facts["staff_saw"][&path];
    shop.run(&format!("sale update {sale} --opens-at {later}"));
    assert_eq!(shop.told("Collecting", 3), ["kim", "lee", "park"]);

    shop.run("clock advance 49h");
    let draw = shop.get(&path);
    assert_eq!(json!([draw["state"], draw["entries"]]), json!(["collecting", 3]));
    assert_eq!(draw["earlier_openings"], json!([before["opens_at"]]));
    shop.run("clock advance 23h");
    let line = format!("/v1/sales/{sale}/line");
    until("two of three have won", || {
        let line = shop.get(&line)["lines"][0].clone();
        (line["draw"] == "drawn" && line["waiting"] == 1).then_some(())
    });

    fs::write(shop.here.path().join("before.json"), before.to_string()).expect("a file");
    fs::write(shop.here.path().join("receipt.json"), shop.facts["receipt"].to_string())
        .expect("a file");
    let verified =
        shop.output(&format!("verify draw {sale} --earlier before.json --receipt receipt.json"));
    assert_eq!(code(&verified), 0, "{}{}", stdout(&verified), stderr(&verified));
    shop.run(&format!("verify draw {}", shop.sale("drawn")));
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");
}

#[test]
fn a_sale_created_at_level_2_can_be_canceled_and_refunded_after_the_upgrade() {
    let mut shop = Shop::unpack(2);
    let node = shop.start();
    shop.run("upgrade finalize");
    let drop = shop.sale("drop");
    shop.run(&format!("sale call-off {drop} --reason Flooded"));

    shop.reaches("refunded_in_part", "canceled", "refunded");
    let order = shop.order("refunded_in_part");
    assert_eq!(order["payment"]["refunded"], order["total"], "the earlier refunds count");
    assert_eq!(shop.order("payment_pending")["status"], "canceled");
    for (name, status) in [("shipping", "shipping"), ("won", "paid"), ("with_a_code", "paid")] {
        shop.reaches(name, status, "paid");
    }
    assert_eq!(shop.told("Flooded", 3), ["kim", "lee", "park"]);
    let left = &shop.get(&format!("/v1/admin/sales/{drop}/totals"))["call_off"];
    let seen = json!([left["orders_left"], left["orders_shipped"], left["entries_left"]]);
    assert_eq!((seen, &left["message"]["queued"]), (json!([0, 1, 0]), &json!(3)));
    let stock = shop.get(&format!("/v1/sales/{drop}/stock"));
    assert_eq!(json!([stock["stocked"], stock["sold"], stock["scrapped"]]), json!([2, 1, 1]));
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");
}
