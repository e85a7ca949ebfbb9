//! Tests upgrading the data written by the last release at feature level 1
//! (`tests/fixtures/level-1`).
//!
//! The tests of later levels also use [`Shop`] to run a node on their fixtures.

use std::path::Path;
use std::process::{Command, Output};
use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::accounts::PASSWORD;
use crate::orders::HOME;
use crate::support::cluster::until;
use crate::support::http::{Request, Response};
use crate::support::process::{Running, code, firstcome, run, stderr, stdout};
use crate::support::serve::{SERVE, development_node, serving, terminate};

/// The feature level after an upgrade.
pub(crate) const NEWEST: u64 = firstcome_domain::kernel::version::Level::NEWEST.0 as u64;

/// The unpacked files, and the node that runs on them.
pub(crate) struct Shop {
    pub(crate) here: TempDir,
    pub(crate) facts: Value,
    /// Sets the clock back to when the files were made, so that nothing in them has expired.
    pub(crate) clock_offset_ms: i128,
    pub(crate) address: String,
    pub(crate) admin: String,
    pub(crate) customer: String,
}

impl Shop {
    pub(crate) fn unpack(level: u64) -> Self {
        let here = tempfile::tempdir().expect("a directory");
        let packed = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join(format!("tests/fixtures/level-{level}/shop.tar.gz"));
        let mut tar = Command::new("tar");
        tar.args(["--no-same-owner", "-xzf"]).arg(packed).current_dir(here.path());
        assert!(tar.status().expect("tar").success());
        let facts = std::fs::read(here.path().join("facts.json")).expect("the facts");
        let facts: Value = serde_json::from_slice(&facts).expect("JSON");
        let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("a time").as_millis();
        let made_at = i128::from(facts["now_ms"].as_i64().expect("a time"));
        let token = |words: &[&str]| {
            let made = run(here.path(), &[&["token", "--key-file=master.key"], words].concat());
            stdout(&made).trim().to_owned()
        };
        Self {
            clock_offset_ms: made_at - now.cast_signed(),
            address: String::new(),
            admin: token(&["--role=admin"]),
            customer: token(&["--role=customer", "--subject", text(&facts["customer"])]),
            facts,
            here,
        }
    }

    pub(crate) fn start(&mut self) -> Running {
        self.start_with(&[])
    }

    /// Starts a node on the fixture's data with these extra flags, and waits until it is ready.
    pub(crate) fn start_with(&mut self, flags: &[&str]) -> Running {
        let mut serve = firstcome(self.here.path(), SERVE);
        serve.args(["--test-clock", &format!("--clock-offset-ms={}", self.clock_offset_ms)]);
        serve.arg("--set=beacon.relays=").args(flags);
        serve.env("FIRSTCOME_MASTER_KEY_FILE", "master.key");
        let (node, address, _log) = serving(serve);
        until("it is ready", || {
            Request::get("/readyz").send(&address).ok().filter(|answer| answer.status == 200)
        });
        self.address = address;
        node
    }

    pub(crate) fn output(&self, line: &str) -> Output {
        let words: Vec<_> = line.split(' ').collect();
        let mut command = firstcome(self.here.path(), &words);
        command.env("FIRSTCOME_MASTER_KEY_FILE", "master.key");
        command.env("FIRSTCOME_URL", format!("http://{}", self.address));
        command.output().expect("the program starts")
    }

    /// Runs a command that must succeed; returns what it printed.
    #[track_caller]
    pub(crate) fn run(&self, line: &str) -> String {
        let output = self.output(line);
        assert_eq!(code(&output), 0, "{line}: {}{}", stdout(&output), stderr(&output));
        stdout(&output)
    }

    #[track_caller]
    pub(crate) fn send(&self, request: Request<'_>) -> Response {
        let answer = request.send(&self.address).expect("an answer");
        assert!(answer.status < 300, "{answer:?}");
        answer
    }

    #[track_caller]
    pub(crate) fn get(&self, path: &str) -> Value {
        self.send(Request::get(path).by(&self.admin)).body
    }

    /// Acts on one of the old orders, as its customer or as staff.
    #[track_caller]
    pub(crate) fn act(&self, token: &str, name: &str, verb: &str, body: &Value) -> Value {
        let staff = if token == self.admin { "/admin" } else { "" };
        let path = format!("/v1{staff}/orders/{}/{verb}", text(&self.facts["orders"][name]));
        self.send(Request::post(&path, &body.to_string()).by(token).key(name)).body
    }

    pub(crate) fn id(&self, name: &str) -> &str {
        text(&self.facts["orders"][name])
    }

    pub(crate) fn order(&self, name: &str) -> Value {
        self.get(&format!("/v1/admin/orders/{}", self.id(name)))
    }

    #[track_caller]
    pub(crate) fn reaches(&self, name: &str, status: &str, payment: &str) {
        until(&format!("{name} is {status}, and its payment {payment}"), || {
            let order = self.order(name);
            (order["status"] == status && order["payment"]["status"] == payment).then_some(())
        });
    }

    /// Asserts that all four order timers are one day, and that `doctor` gives advice about each.
    #[track_caller]
    fn keeps_the_timers_of_level_1(&self) {
        let settings = self.get("/v1/admin/settings");
        let advice = stdout(&self.output("doctor"));
        for timer in ["ship_after", "deliver_after", "return_window", "return_after"] {
            let name = format!("{timer}_seconds");
            assert_eq!(settings[&name], 86_400, "{name}");
            assert!(advice.contains(&format!("advice: {name} is 86400: ")), "{advice}");
        }
    }

    pub(crate) fn level(&self) -> Value {
        self.get("/v1/cluster")["feature_level"].clone()
    }

    /// Asserts that responses contain everything that the old release returned. New fields are
    /// allowed.
    #[track_caller]
    pub(crate) fn shows_what_it_did(&self, except: &str) {
        for (who, token) in [("staff_saw", &self.admin), ("customer_saw", &self.customer)] {
            let seen = self.facts[who].as_object().expect("responses by path");
            for (path, old) in seen.iter().filter(|(path, _)| !path.contains(except)) {
                let mut old = old.clone();
                // Release 0.7.0 corrects this: a buyer can no longer cancel an order that is being packed.
                let is_corrected = who == "customer_saw" && old["packed_at"].is_string();
                if is_corrected && let Some(actions) = old["actions"].as_array_mut() {
                    actions.retain(|action| action != "cancel");
                }
                contains(&self.send(Request::get(path).by(token)).body, &old, path);
            }
        }
    }

    /// Asserts that the archived orders exist, and that all archive files are intact.
    #[track_caller]
    pub(crate) fn has_its_archive(&self) {
        for order in self.facts["archived"].as_object().expect("orders by name").values() {
            let path = format!("/v1/admin/archive/orders/{}", text(order));
            contains(&self.get(&path), &self.facts["staff_saw"][&path], &path);
        }
        self.run("archive verify");
    }

    /// Replays the shop's whole log, and asserts that this produces the same stored bytes.
    #[track_caller]
    pub(crate) fn replays_its_log(&self) {
        let point = format!("--archive=logs --to-revision={}", self.facts["revision"]);
        let checked = self.run(&format!("backup verify empty.backup {point}"));
        assert!(checked.contains("no problems found"), "{checked}");
        let restore = "backup restore empty.backup --connections=keep";
        let restored = self.run(&format!("{restore} {point} --data-dir=new --json"));
        let restored: Value = serde_json::from_str(&restored).expect("JSON");
        assert_eq!(restored["hash"], self.facts["hash"]);
        let files = |dir: &str| {
            let files = std::fs::read_dir(self.here.path().join(dir).join("order-archive"));
            files
                .expect("a folder")
                .map(|file| file.expect("a file").file_name())
                .collect::<Vec<_>>()
        };
        assert_eq!(files("new"), files("data"), "the names are checksums");
    }

    /// Asserts that the command is refused because the upgrade is not finalized yet.
    #[track_caller]
    pub(crate) fn is_unavailable(&self, line: &str) {
        let refused = self.output(&format!("{line} --json"));
        let problem: Value = serde_json::from_str(&stdout(&refused)).unwrap_or_default();
        let seen = json!([code(&refused), problem["status"], problem["code"]]);
        assert_eq!(seen, json!([1, 409, "feature_unavailable"]), "{line}: {refused:?}");
    }
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

/// Asserts that `new` has every field of `old` with the same value, except for cursors. `place`
/// labels a failure.
#[track_caller]
pub(crate) fn contains(new: &Value, old: &Value, place: &str) {
    match (new, old) {
        (Value::Object(_), Value::Object(members)) => {
            for (name, old) in members.iter().filter(|(name, _)| *name != "next_cursor") {
                contains(&new[name], old, &format!("{place} {name}"));
            }
        }
        (Value::Array(new), Value::Array(old)) if new.len() == old.len() => {
            for (at, (new, old)) in new.iter().zip(old).enumerate() {
                contains(new, old, &format!("{place} {at}"));
            }
        }
        _ => assert_eq!(new, old, "{place}"),
    }
}

#[test]
fn a_development_node_starts_at_the_newest_level() {
    let here = tempfile::tempdir().expect("a directory");
    let (_node, address) = development_node(here.path());
    until("the node is ready", || {
        Request::get("/readyz").send(&address).is_ok_and(|ready| ready.status == 200).then_some(())
    });
    let status = run(here.path(), &["upgrade", "status", &format!("--url=http://{address}")]);
    assert!(
        stdout(&status).starts_with(&format!("feature level {NEWEST}\nnothing left")),
        "{status:?}"
    );
}

#[test]
fn replaying_the_level_1_fixture_log_reproduces_its_recorded_state_hash() {
    Shop::unpack(1).replays_its_log();
}

#[test]
fn old_data_stays_at_level_1_until_the_upgrade_is_finalized_and_its_orders_still_work() {
    let mut shop = Shop::unpack(1);
    let node = shop.start();
    assert_eq!(shop.level(), 1);
    shop.shows_what_it_did("nothing is left out");
    shop.run("upgrade finalize");
    assert_eq!(shop.level(), NEWEST);
    shop.shows_what_it_did("audit-log");

    // An idempotency key, a password, a refresh token and an API key from the old release still
    // work.
    let admin = &shop.admin;
    let customer = &shop.customer;
    let empty = &json!({});
    let line = json!({"sale_id": shop.facts["sale"], "quantity": 1});
    let buy = json!({"lines": [line], "address": shop.facts["address"]}).to_string();
    let again = shop.send(Request::post("/v1/orders", &buy).by(customer).key("before-the-upgrade"));
    assert_eq!(again.body["id"], shop.facts["orders"]["payment_pending"]);
    let login = json!({"email": "kim@example.com", "password": PASSWORD}).to_string();
    shop.send(Request::post("/v1/auth/login", &login));
    let refresh = json!({"refresh_token": shop.facts["refresh_token"]}).to_string();
    shop.send(Request::post("/v1/auth/refresh", &refresh));
    shop.send(Request::get("/v1/admin/orders").by(text(&shop.facts["api_key"])));

    let sandbox = json!({"provider": "sandbox", "token": "ok"});
    let payment = shop.act(customer, "payment_pending", "payments", &sandbox);
    let path = format!("/v1/payments/{}/confirmations", text(&payment["id"]));
    shop.send(Request::post(&path, r#"{"amount":15000}"#).by(customer).key("pay"));
    shop.reaches("payment_pending", "paid", "paid");
    shop.act(admin, "paid", "refunds", empty);
    shop.reaches("paid", "canceled", "refunded");
    assert_eq!(shop.act(admin, "shipping", "deliveries", empty)["status"], "delivered");
    assert_eq!(shop.act(customer, "delivered", "receptions", empty)["status"], "confirmed");
    shop.act(admin, "return_requested", "return-receipts", &json!({"restock": true}));
    shop.reaches("return_requested", "returned", "refunded");
    let owed = text(&shop.order("refund_pending")["payment"]["id"]).to_owned();
    shop.run(&format!("payment resolve {owed} --outcome refunded --reason transferred"));
    shop.reaches("refund_pending", "canceled", "refunded");
    shop.act(admin, "blocks_the_waitlist", "cancellations", empty);
    let entry = format!("/v1/waitlist-entries/{}", text(&shop.facts["waitlist_entry"]));
    assert_eq!(shop.send(Request::get(&entry).by(customer)).body["status"], "promoted");

    // The sandbox provider responds late, after the order has expired.
    shop.run("clock advance 2h");
    shop.reaches("confirming", "expired", "refunded");
    // Orders from before and after the upgrade go into a new archive file.
    shop.run("clock advance 200h");
    let path = format!("/v1/admin/archive/orders/{}", text(&shop.facts["orders"]["paid"]));
    until("more orders are archived", || {
        Request::get(&path).by(admin).send(&shop.address).ok().filter(|it| it.status == 200)
    });
    shop.has_its_archive();
    shop.run("backup save new.backup");
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");

    std::fs::remove_dir_all(shop.here.path().join("data")).expect("the directory");
    shop.run("backup restore new.backup");
    let _node = shop.start();
    assert_eq!(shop.level(), NEWEST);
    shop.has_its_archive();
}

#[test]
fn a_level_1_backup_is_restored_at_level_1_and_can_then_be_upgraded() {
    let mut shop = Shop::unpack(1);
    std::fs::remove_dir_all(shop.here.path().join("data")).expect("the directory");
    assert!(
        shop.run("backup inspect shop.backup")
            .contains("version 1 of the master key; the key file fits")
    );
    shop.run("keys init other.key");
    assert_eq!(code(&shop.output("backup verify shop.backup --key-file other.key")), 78);
    shop.run("backup restore shop.backup");
    let node = shop.start();
    assert_eq!(shop.level(), 1);
    // The previous release must be able to read a backup saved before the upgrade is finalized.
    assert!(shop.run("backup save plain.backup --json").contains(r#""encrypted":false"#));
    shop.has_its_archive();
    shop.run("upgrade finalize");
    assert_eq!(shop.level(), NEWEST);
    assert_eq!(shop.act(&shop.admin, "shipping", "deliveries", &json!({}))["status"], "delivered");
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");
}

#[test]
fn after_restoring_a_level_1_backup_a_product_is_discontinued_and_cannot_be_ordered() {
    let mut shop = Shop::unpack(1);
    let node = shop.start();
    let lamp =
        shop.run("product create --name Lamp --price 15000KRW --stock 5 --no-shipping --quiet");
    let lamp = lamp.trim();
    shop.run(&format!("sale create --product {lamp} --title Drop --units 5 --opens-at +1h"));
    shop.run("backup save new.backup");
    assert_eq!(terminate(node), 0);
    std::fs::remove_dir_all(shop.here.path().join("data")).expect("the directory");
    shop.run("backup restore new.backup");
    let _node = shop.start();
    let bought = shop.output(&format!("order create --product {lamp}"));
    assert!(stderr(&bought).contains("product_discontinued"), "{}", stderr(&bought));
}

#[test]
fn newer_features_are_unavailable_until_the_upgrade_is_finalized() {
    let mut shop = Shop::unpack(1);
    let _node = shop.start();
    let sale = text(&shop.facts["sale"]);
    let lamp = shop.order("paid")["lines"][0]["product_id"].clone();
    let lamp = text(&lamp);
    let paid = shop.id("paid");
    let unpaid = shop.id("payment_pending");
    let kim = format!("--subject {}", text(&shop.facts["customer"]));
    let product = "product create --name Print --stock 1 --price";
    for line in [
        format!("order refund {paid} --amount 1000KRW"),
        format!("order refund {paid} --line {sale}=1"),
        format!("order refund {paid} --reason late"),
        format!("order address {paid} --address {HOME}"),
        format!("order address {paid} --address {HOME} --staff"),
        format!("order ship {paid} --carrier DHL"),
        format!("order reject-return {} --reason worn", shop.id("return_requested")),
        format!("order withdraw-return {}", shop.id("return_requested")),
        format!("order reinstate {}", shop.id("expired")),
        format!("order create --sale {sale} --address-later"),
        format!("waitlist join --sale {sale} --address-later"),
        format!("wishlist order --address-later {kim}"),
        format!("{product} 0KRW"),
        format!("{product} 1KRW --returnable false"),
        format!("{product} 1KRW --ships-from 2090-01-01"),
        format!("product update {lamp} --returnable false"),
        format!("product update {lamp} --ships-from 2090-01-01"),
        format!("sale create --product {lamp} --title Slow --units 1 --pay-within 2d"),
        "settings set pay_within_seconds=172800".to_owned(),
        "settings set return_after_seconds=null".to_owned(),
        "shop show".to_owned(),
        "shop set url=https://shop.example".to_owned(),
    ] {
        shop.is_unavailable(&line);
    }
    let too_long = stderr(&shop.output(&format!("order extend {unpaid} --add 2d")));
    assert!(too_long.contains("/add_seconds"), "as in the old release: {too_long}");
    shop.shows_what_it_did("nothing is left out");
    assert!(stdout(&shop.output("doctor")).contains("Finalize the upgrade, then run"));
}

#[test]
fn level_1_orders_keep_their_automatic_status_changes_after_an_upgrade_and_a_partial_refund() {
    const SOLD: [&str; 5] = ["paid", "shipping", "delivered", "return_requested", "confirmed"];
    const ENDED: [&str; 4] = ["expired", "payment_failed", "canceled", "returned"];
    let mut shop = Shop::unpack(1);
    let node = shop.start();
    shop.run("upgrade finalize");
    let settings = "/v1/admin/settings";
    contains(&shop.get(settings), &shop.facts["staff_saw"][settings], settings);
    shop.keeps_the_timers_of_level_1();
    until("doctor has no alarm", || (code(&shop.output("doctor")) == 0).then_some(()));

    let statuses = |names: &[&str]| -> Vec<Value> {
        names.iter().map(|name| shop.order(name)["status"].clone()).collect()
    };
    let got_back = |name: &str, amount: i64| {
        until(&format!("{name} got {amount} back"), || {
            (shop.order(name)["payment"]["refunded"]["amount"] == amount).then_some(())
        });
    };
    for name in SOLD {
        shop.run(&format!("order refund {} --amount 1000KRW", shop.id(name)));
        got_back(name, 1000);
        assert_eq!(shop.order(name)["number"], Value::Null);
    }
    for name in ENDED.into_iter().chain(["payment_pending"]) {
        let refused = shop.output(&format!("order refund {} --amount 1000KRW", shop.id(name)));
        assert_eq!(code(&refused), 1, "{name} holds no money");
    }

    shop.run("clock advance 23h");
    assert_eq!(statuses(&SOLD), SOLD);
    assert_eq!(shop.order("payment_pending")["status"], "expired");
    for (time, expected) in [
        ("2h", ["shipping", "delivered", "confirmed", "returned", "confirmed"]),
        ("25h", ["delivered", "confirmed", "confirmed", "returned", "confirmed"]),
        ("25h", ["confirmed", "confirmed", "confirmed", "returned", "confirmed"]),
    ] {
        shop.run(&format!("clock advance {time}"));
        until(&format!("{expected:?}"), || (statuses(&SOLD) == expected).then_some(()));
    }
    assert_eq!(statuses(&ENDED), ENDED);
    got_back("return_requested", 15_000);
    got_back("paid", 1000);
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");
}

/// A shop that never changed its settings has no settings row, and neither has a new cluster before
/// its bootstrap. The upgrade must not mistake it for a new cluster and apply the newer defaults.
#[test]
fn a_shop_with_default_settings_keeps_the_feature_level_1_defaults_after_an_upgrade() {
    let mut shop = Shop::unpack(1);
    std::fs::remove_dir_all(shop.here.path().join("data")).expect("the directory");
    shop.run("backup restore empty.backup");
    let _node = shop.start();
    shop.run("upgrade finalize");
    assert_eq!(shop.level(), NEWEST);
    assert_eq!(shop.get("/v1/admin/settings")["version"], 0);
    shop.keeps_the_timers_of_level_1();
}
