//! The order lifecycle on the command line, and the corrections that buyers and staff can make.

use std::process::Output;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{Running, code, firstcome, run, stderr, stdout};
use crate::support::serve::{SERVE, serving};

pub(crate) const HOME: &str = r#"{"recipient":"Kim","phone":"01012345678","line1":"Sejong-daero"}"#;
const OFFICE: &str = r#"{"recipient":"Kim","phone":"01012345678","line1":"Teheran-ro"}"#;

/// A development node with a test clock and no beacon relays.
pub(crate) struct Shop {
    _node: Running,
    pub(crate) here: TempDir,
    pub(crate) url: String,
}

impl Shop {
    pub(crate) fn start() -> Self {
        let here = tempfile::tempdir().expect("a directory");
        let (node, address, _log) = serving(firstcome(
            here.path(),
            &[SERVE, &["--test-clock", "--set=beacon.relays="]].concat(),
        ));
        until("it is ready", || {
            Request::get("/readyz").send(&address).ok().filter(|answer| answer.status == 200)
        });
        Self { _node: node, here, url: format!("http://{address}") }
    }

    /// Runs a command line whose words have no spaces.
    pub(crate) fn output(&self, line: &str) -> Output {
        let words: Vec<_> = line.split(' ').chain(["--url", &self.url]).collect();
        run(self.here.path(), &words)
    }

    /// Runs a command line, asserts that it exits with `exit`, and returns its output.
    #[track_caller]
    pub(crate) fn exits(&self, exit: i32, line: &str) -> String {
        let output = self.output(line);
        let printed = stdout(&output) + &stderr(&output);
        assert_eq!(code(&output), exit, "{line}: {printed}");
        printed
    }

    #[track_caller]
    pub(crate) fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.exits(0, &format!("{line} --json"))).expect("JSON")
    }

    #[track_caller]
    pub(crate) fn field(&self, line: &str, name: &str) -> String {
        self.json(line)[name].as_str().expect("a text").to_owned()
    }

    /// Writes a file where the commands run.
    pub(crate) fn write(&self, name: &str, content: &[u8]) {
        std::fs::write(self.here.path().join(name), content).expect("it is written");
    }

    /// Creates a product with ten units at 12.50EUR, and returns its id.
    pub(crate) fn lamp(&self) -> String {
        self.field("product create --name Lamp --price 12.50EUR --stock 10", "id")
    }

    /// Creates and pays an order, and returns its number.
    fn paid(&self, product: &str, quantity: u32) -> String {
        let create = format!("order create --product {product} --quantity {quantity}");
        let number = self.field(&format!("{create} --address {HOME}"), "number");
        self.exits(0, &format!("order pay {number}"));
        number
    }

    /// The available and the scrapped units of a product.
    pub(crate) fn stock(&self, product: &str) -> Value {
        let stock = &self.json(&format!("product show {product}"))["stock"];
        json!([stock["available"], stock["scrapped"]])
    }
}

#[test]
fn the_refund_command_by_default_restocks_only_units_that_have_not_been_shipped() {
    let shop = Shop::start();
    let lamp = shop.lamp();
    let order = shop.paid(&lamp, 5);
    let refund = format!("order refund #{order}");
    let left = |more: &str| {
        let order = shop.json(&format!("{refund} {more}"));
        order["payment"]["refundable"]["amount"].as_i64().expect("an amount")
    };
    for _repeat in 0..2 {
        assert_eq!(left("--amount 2.50EUR --reason dented --key once"), 6000);
    }
    let shown = shop.json(&format!("order show {order} --staff"));
    assert_eq!(shown["payment"]["refunds"][0]["reason"], "dented");
    assert_eq!(shown["payment"]["refundable"]["amount"], 6000);
    assert_eq!(shop.stock(&lamp), json!([5, 0]));

    assert_eq!(left(&format!("--line {lamp}=1")), 4750);
    assert_eq!(shop.stock(&lamp), json!([6, 0]), "a unit that never left goes on sale again");
    assert_eq!(left(&format!("--line {lamp}=1 --scrap")), 3500);
    assert_eq!(shop.stock(&lamp), json!([6, 1]));
    shop.exits(0, &format!("order ship {order}"));
    assert_eq!(left(&format!("--line {lamp}=1 --amount 1EUR")), 3400);
    assert_eq!(shop.stock(&lamp), json!([6, 2]), "one that is on its way does not");
    assert_eq!(left(&format!("--line {lamp}=1 --restock")), 2150);
    assert_eq!(shop.stock(&lamp), json!([7, 2]));

    for (exit, wrong, why) in [
        (64, "--amount 100KRW", "--amount is in KRW, but the payment in EUR"),
        (64, "--restock --scrap", "cannot be used with"),
        (64, "--line lamp=1", "for example sal_...=1"),
        (1, "--amount 21.51EUR", "refund_exceeds_payment"),
    ] {
        let printed = shop.exits(exit, &format!("{refund} {wrong}"));
        assert!(printed.contains(why), "{printed}");
    }
    assert_eq!(shop.json(&refund)["status"], "canceled");
    until("all money is back", || {
        let payment = shop.json(&format!("payment show {order}"));
        (payment["refunded"]["amount"] == 6250).then_some(())
    });
}

#[test]
fn commands_that_change_an_order_accept_its_order_number_in_place_of_its_id() {
    let shop = Shop::start();
    let lamp = shop.lamp();
    let token =
        |role: &str| stdout(&run(shop.here.path(), &["token", "--role", role])).trim().to_owned();
    let buyer = token("customer");
    let stranger = token("customer");
    let create = format!("order create --product {lamp} --address-later --token {buyer}");
    let changed = shop.exits(1, &format!("{create} --expected-total 1.25EUR"));
    assert!(changed.contains("price_changed"), "{changed}");
    shop.exits(64, &format!("{create} --address {HOME}"));
    let order = shop.field(&create, "number");
    let own = |verb: &str| format!("order {verb} {order} --token {buyer}");
    assert!(shop.exits(1, &own("pay")).contains("address_required"));
    let foreign = shop.exits(1, &format!("order cancel {order} --token {stranger}"));
    assert!(foreign.contains("none of your orders"), "{foreign}");

    shop.exits(0, &format!("{} --address {HOME}", own("address")));
    assert_eq!(shop.json(&own("show"))["address"]["line1"], "Sejong-daero");
    shop.exits(0, &own("pay"));
    shop.exits(0, &format!("order address {} --staff --address {OFFICE}", order.to_lowercase()));
    assert_eq!(shop.json(&own("show"))["address"]["line1"], "Teheran-ro");
    let listed = shop.exits(0, "order list --staff");
    assert!(listed.contains(&format!("{order}  paid (test)")), "{listed}");

    shop.exits(0, &format!("order ship {order} --tracking-no 1Z998 --carrier UPS"));
    let corrected = shop.json(&format!("order ship {order} --tracking-no 1Z999"));
    assert_eq!([&corrected["tracking_no"], &corrected["carrier"]], ["1Z999", "UPS"]);
    let events = shop.exits(0, &format!("event list --order #{order}"));
    assert!(events.contains("order.tracking_changed"), "{events}");

    assert_eq!(shop.field(&own("return"), "status"), "return_requested");
    assert_eq!(shop.field(&own("withdraw-return"), "status"), "shipping");
    shop.exits(0, &own("return"));
    let reject = format!("order reject-return {order} --reason worn");
    assert_eq!(shop.field(&reject, "return_rejection"), "worn");
    shop.exits(0, &own("return"));
    shop.exits(64, &format!("order receive-return {order}"));
    assert_eq!(shop.field(&format!("order receive-return {order} --scrap"), "status"), "returned");
    assert_eq!(shop.stock(&lamp), json!([9, 1]));
    let live = shop.exits(1, &format!("archive show {order}"));
    assert!(live.contains("not archived"), "{live}");
}

#[test]
fn the_payment_deadline_is_at_most_two_weeks_and_a_late_order_can_be_reinstated() {
    let shop = Shop::start();
    let lamp = shop.lamp();
    let sale = format!("sale create --product {lamp} --title Drop --units 1 --pay-within");
    shop.exits(1, &format!("{sale} 15d"));
    let sale = shop.field(&format!("{sale} 7d"), "id");
    let order = shop.field(&format!("order create --sale {sale} --address {HOME}"), "number");
    shop.exits(0, &format!("order extend {order} --add 6d"));
    for (time, status) in [("12d", "payment_pending"), ("2d", "expired")] {
        shop.exits(0, &format!("clock advance {time}"));
        assert_eq!(shop.field(&format!("order show {order}"), "status"), status);
    }
    let again = shop.field(&format!("order reinstate {order}"), "number");
    assert_eq!(shop.field(&format!("order settle {again}"), "status"), "paid");
    let listed = shop.exits(0, &format!("order list --staff --number #{again}"));
    assert!(listed.contains(&format!("{again}  paid ")) && !listed.contains("test"), "{listed}");
    assert!(!listed.contains("expired"), "{listed}");
    assert_eq!(shop.json("order list --staff --email nobody@example.com")["data"], json!([]));
    assert_eq!(shop.json(&format!("sale totals {sale}"))["paid"]["amount"], 1250);
}

#[test]
fn the_address_later_flag_works_for_wishlist_orders_and_for_joining_a_waitlist() {
    let shop = Shop::start();
    let lamp = shop.field("product create --name Lamp --price 1EUR --stock 1 --waitlist", "id");
    let [first, second] = [1, 2].map(|user| format!("--subject usr_{user:026}"));
    shop.exits(0, &format!("wishlist set {lamp} {first}"));
    let order = shop.json(&format!("wishlist order --address-later {first}"));
    assert_eq!(order["address_required"], true);
    shop.exits(0, &format!("waitlist join --product {lamp} --address-later {second}"));
    shop.exits(0, &format!("order cancel {}", order["number"].as_str().expect("a number")));
    assert_eq!(shop.json(&format!("order list {second}"))["data"][0]["address_required"], true);
}

#[test]
fn a_product_can_be_free_and_have_a_return_policy_and_a_shipping_date() {
    let shop = Shop::start();
    let create = "product create --name Print --price 0EUR --stock 1 --no-shipping";
    let terms = |product: &Value| json!([product["returnable"], product["ships_from"]]);
    let print = shop.json(&format!("{create} --returnable false --ships-from 2090-03-01"));
    assert_eq!(terms(&print), json!([false, "2090-03-01"]));
    let print = print["id"].as_str().expect("an id");
    let changed = shop.json(&format!("product update {print} --returnable true --ships-from="));
    assert_eq!(terms(&changed), json!([true, null]));
    let placed = shop.exits(0, &format!("order create --product {print}"));
    assert!(placed.contains("total 0.00EUR, nothing to pay"), "{placed}");
}

#[test]
fn the_shop_url_can_be_set_and_cleared_and_doctor_asks_for_it_when_missing() {
    let shop = Shop::start();
    assert!(shop.exits(0, "doctor").contains("firstcome shop set url="));
    shop.exits(0, "shop set url=https://shop.example/");
    let wrong = shop.exits(1, "shop set url=shop");
    assert!(wrong.contains("/url: "), "{wrong}");
    assert_eq!(shop.field("shop show", "url"), "https://shop.example");
    assert!(!shop.exits(0, "doctor").contains(" set url="));
    assert_eq!(shop.json("shop set url=null")["url"], Value::Null);
}

/// Story: each call acted as a new staff member. Idempotency keys are per user, so a retry created
/// a second order.
#[test]
fn an_order_that_staff_retry_with_the_same_idempotency_key_is_created_once() {
    let shop = Shop::start();
    let lamp = shop.lamp();
    let create =
        format!("order create --product {lamp} --address-later --for usr_{:026} --key k", 1);
    assert_eq!(shop.field(&create, "id"), shop.field(&create, "id"));
}

#[test]
fn cli_commands_take_a_reservation_through_confirmation_payment_packing_and_delivery() {
    let shop = Shop::start();
    shop.exits(0, "shop set payment_instructions=IBAN");
    shop.exits(0, "settings set pay_within_seconds=432000");
    let create = format!("order create --product {} --address {HOME} --short-hold", shop.lamp());
    let held = shop.json(&create);
    let id = held["id"].as_str().unwrap();
    let order = held["number"].as_str().unwrap();
    let listed = shop.exits(0, "order list --staff --reservation true");
    assert!(listed.contains(&format!("{order}  payment_pending (reservation)")), "{listed}");
    assert!(!shop.exits(0, "order awaited").contains(order));
    assert_eq!(shop.json(&format!("order commit {order}"))["pay_by"], held["full_pay_by"]);
    assert!(shop.exits(0, "order awaited").contains(order));

    shop.exits(0, &format!("order settle {order}"));
    let is_packed = || shop.json(&format!("order show {order} --staff"))["packed_at"].is_string();
    for (verb, expected) in [("pack", true), ("unpack", false), ("pack", true)] {
        shop.exits(0, &format!("order {verb} {id}"));
        assert_eq!(is_packed(), expected, "{verb}");
    }
    assert!(shop.exits(0, &format!("order pack {id}")).contains("already being packed"));
    assert_eq!(shop.field(&format!("order cancel {order} --request"), "status"), "paid");
    let rejected = shop.json(&format!("order reject-cancellation {order} --reason gone"));
    assert_eq!(rejected["cancellation_request"]["decision"]["reason"], "gone");

    shop.exits(0, &format!("order ship {order}"));
    let address = format!("order address {order} --staff --address {OFFICE}");
    shop.exits(1, &address);
    assert!(shop.json(&format!("{address} --undeliverable"))["readdressed_at"].is_string());
    let arrival = shop.field(&format!("order show {order} --staff"), "readdressed_at");
    shop.exits(0, "clock advance 2d");
    let deliver = format!("order deliver {order} --delivered-at");
    assert!(shop.exits(1, &format!("{deliver} 2099-01-01T00:00")).contains("delivered_at"));
    assert_eq!(shop.field(&format!("{deliver} {arrival}"), "delivered_at"), arrival);
}

#[test]
fn a_command_without_credentials_says_to_log_in() {
    let shop = Shop::start();
    let elsewhere = tempfile::tempdir().unwrap();
    let refused = run(elsewhere.path(), &["mail", "list", "--url", &shop.url]);
    assert!(stderr(&refused).contains("run `firstcome login` first"), "{}", stderr(&refused));
}
