//! A client that reads only events must reconstruct the orders, money and stock that the API shows,
//! or be told to reload the state. The commands are random, and the reader stops and resumes at any
//! event.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::restore::Shop;
use crate::support::cluster::until;
use crate::support::http::{Request, Response};

const SEED: u64 = 1;
const ROUNDS: u64 = 6;
const COMMANDS_PER_ROUND: usize = 70;

/// The state that the reader builds from events. The maps are keyed by order, refund or pool id.
#[derive(Clone, Default, PartialEq, Debug)]
struct State {
    statuses: BTreeMap<String, Value>,
    received: BTreeMap<String, i64>,
    refunds: BTreeMap<String, (i64, Value)>,
    stock: BTreeMap<String, Value>,
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn amount(money: &Value) -> i64 {
    money["amount"].as_i64().unwrap_or(0)
}

fn items(list: &Value) -> &[Value] {
    list.as_array().expect("a list")
}

/// Returns the available, held, sold and scrapped counts of `stock` as a JSON array.
fn units(stock: &Value) -> Value {
    json!(["available", "held", "sold", "scrapped"].map(|name| &stock[name]))
}

impl State {
    /// Applies an event as `docs/integrate/books.md` describes.
    fn read(&mut self, event: &Value) {
        let kind = text(&event["type"]);
        let data = &event["data"];
        let order = text(&data["order_id"]);
        let moved = amount(&data["amount"]);
        let mut add =
            |order: &str, amount| *self.received.entry(order.to_owned()).or_default() += amount;
        match kind.as_str() {
            "order.created" | "payment.paid" | "payment.received" | "payment.duplicate_capture" => {
                add(&order, moved);
            }
            "payment.transfer_reversed" => add(&order, -moved),
            "payment.carried_over" => {
                add(&order, -moved);
                add(&text(&data["new_order_id"]), moved);
            }
            "stock.changed" => drop(self.stock.insert(text(&data["pool"]), units(data))),
            _ => {}
        }
        if kind.starts_with("order.") {
            let status = data.get("status").or_else(|| data.get("to")).cloned();
            self.statuses.insert(order, status.unwrap_or_else(|| json!("payment_pending")));
        }
        if let Some(id) = data["refund_id"].as_str() {
            let refund = self.refunds.entry(id.to_owned()).or_insert_with(|| (0, json!("pending")));
            refund.0 = moved;
            match kind.as_str() {
                "payment.refunded" => refund.1 = json!("succeeded"),
                "payment.refund_failed" => refund.1 = json!("failed"),
                _ => {}
            }
            self.refunds.retain(|_, (amount, _)| *amount > 0);
        }
    }
}

struct World {
    shop: Shop,
    token: String,
    lamp: String,
    random: u64,
    state: State,
    position: String,
    /// The event types and the reasons for a state reload that the test has seen so far.
    met: BTreeSet<String>,
}

impl World {
    /// Returns the next random number below `end`, from Knuth's linear congruential generator.
    fn below(&mut self, end: usize) -> usize {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        usize::try_from(self.random >> 33).expect("31 bits") % end
    }

    fn get(&self, path: &str) -> Response {
        Request::get(path).by(&self.token).send(&self.shop.address).expect("a response")
    }

    /// Sends one random command. The shop may refuse it.
    fn act(&mut self) {
        let newest = self.get("/v1/admin/orders?limit=3").body["data"][self.below(3)].clone();
        let on = |step: &str| format!("orders/{}/{step}", text(&newest["id"]));
        let money = [5_000, 25_000, 30_000, 45_000][self.below(4)];
        let line = |quantity: u32| json!([{ "product_id": self.lamp, "quantity": quantity }]);
        let order = json!({ "customer_id": format!("usr_{:026}", self.random), "lines": line(2) });
        let paid_back = json!({ "outcome": "refunded", "reason": "sent" });
        let commands = [
            (3, "orders".to_owned(), order),
            (5, on("transfers"), json!({ "amount": money })),
            (3, on("transfers"), json!({ "amount": money, "reinstate": true })),
            (2, on("transfer-reversals"), json!({ "number": 1 })),
            (1, on("transfer-reversals"), json!({ "number": 2, "amount": money })),
            (1, on("waivers"), json!({})),
            (2, on("refunds"), json!({ "amount": 500, "reason": "dented" })),
            (1, on("refunds"), json!({ "lines": line(1), "restock": true, "reason": "one" })),
            (3, on("cancellations"), json!({})),
            (1, on("deliveries"), json!({})),
            (1, on("reinstatements"), json!({})),
            (1, format!("payments/{}/resolutions", text(&newest["payment"]["id"])), paid_back),
            (
                1,
                format!("products/{}/stock-adjustments", self.lamp),
                json!({ "delta": 3, "reason": "found" }),
            ),
            (1, "test-clock/advances".to_owned(), json!({ "seconds": 1_000 })),
        ];
        let weighted: Vec<_> =
            commands.iter().flat_map(|it| std::iter::repeat_n(it, it.0)).collect();
        let (_, path, body) = weighted[self.below(weighted.len())];
        let path = format!("/v1/admin/{path}");
        let body = body.to_string();
        let key = self.random.to_string();
        let response =
            Request::post(&path, &body).by(&self.token).key(&key).send(&self.shop.address);
        assert!(response.expect("a response").status < 500);
    }

    /// Reads the orders and the stock from the API at one revision. Returns the state and that
    /// revision.
    fn shown(&self) -> (State, String) {
        let (orders, stock) = until("both are read at one revision", || {
            let orders = self.get("/v1/admin/orders?limit=100");
            let stock = self.get(&format!("/v1/products/{}/stock", self.lamp));
            (orders.header("x-revision") == stock.header("x-revision")).then_some((orders, stock))
        });
        assert!(orders.body["next_cursor"].is_null());
        let mut state =
            State { stock: [(self.lamp.clone(), units(&stock.body))].into(), ..State::default() };
        for order in items(&orders.body["data"]) {
            let payment = &order["payment"];
            state.statuses.insert(text(&order["id"]), order["status"].clone());
            state.received.insert(text(&order["id"]), amount(&payment["received"]));
            for refund in items(&payment["refunds"]) {
                state.refunds.insert(
                    text(&refund["id"]),
                    (amount(&refund["amount"]), refund["status"].clone()),
                );
            }
        }
        (state, stock.header("x-revision").expect("a revision").to_owned())
    }

    /// Reads, applies and returns up to `limit` events. If the position has expired, reloads the
    /// whole state and returns no events.
    fn follow(&mut self, limit: usize) -> Vec<Value> {
        let page = self.get(&format!("/v1/admin/events?after={}&limit={limit}", self.position));
        if page.status == 410 {
            self.met.insert(text(&page.body["reason"]));
            (self.state, self.position) = self.shown();
            return Vec::new();
        }
        for event in items(&page.body["data"]) {
            self.state.read(event);
            self.met.insert(text(&event["type"]));
            self.position = text(&event["id"]);
        }
        items(&page.body["data"]).to_vec()
    }

    /// Applies and returns all remaining events, and asserts that the reader's state then matches
    /// the API.
    fn catch_up(&mut self) -> Vec<Value> {
        let events = std::iter::repeat_with(|| self.follow(100))
            .take_while(|it| !it.is_empty())
            .flatten()
            .collect();
        assert_eq!(self.state, self.shown().0, "with the seed {SEED}");
        events
    }

    fn start() -> Self {
        let shop = Shop::new();
        let token = shop.ends(0, "token --role admin").0.trim().to_owned();
        let lamp = shop.id("product create --name Lamp --price 15000KRW --stock 500 --no-shipping");
        Self {
            shop,
            token,
            lamp,
            random: SEED,
            state: State::default(),
            position: "0".to_owned(),
            met: BTreeSet::new(),
        }
    }

    /// Deletes the shop's data, restores `shop.backup`, and reopens the shop.
    fn restore(&mut self) {
        self.shop.lose_data();
        self.shop.ends(0, "backup restore shop.backup --data-dir data");
        self.shop.start();
        self.shop.ends(0, "reopen --yes");
    }
}

#[test]
fn state_rebuilt_from_the_event_feed_matches_the_api_across_event_expiry_and_restores() {
    let mut world = World::start();
    for round in 0..ROUNDS {
        for _ in 0..COMMANDS_PER_ROUND {
            world.act();
            if world.below(3) == 0 {
                let limit = 1 + world.below(7);
                world.follow(limit);
            }
        }
        match round % 3 {
            0 => drop(world.shop.ends(0, "backup save shop.backup")),
            1 => world.restore(),
            _ => {
                // Old events are pruned once a minute, or when an order's timer fires. With an
                // unpaid order, advancing the clock fires a timer, so the test need not wait.
                while !world.shown().0.statuses.values().any(|it| it == "payment_pending") {
                    world.act();
                }
                world.shop.ends(0, "clock advance 8d");
                world.shop.ends(0, "event list --after 0");
            }
        }
        world.catch_up();
    }
    for case in [
        "restored",
        "expired",
        "payment.received",
        "payment.carried_over",
        "payment.refund_changed",
        "payment.refunded",
    ] {
        assert!(world.met.contains(case), "{case} is not in {:?}", world.met);
    }
}

#[test]
fn dropping_any_event_that_moves_money_changes_the_state_rebuilt_from_the_feed() {
    let mut world = World::start();
    (0..2 * COMMANDS_PER_ROUND).for_each(|_| world.act());
    let events = world.catch_up();
    let kinds = ["paid", "received", "transfer_reversed", "carried_over", "refunded"]
        .map(|it| format!("payment.{it}"));
    let moves_money =
        |it: &&Value| kinds.contains(&text(&it["type"])) && amount(&it["data"]["amount"]) > 0;
    assert!(events.iter().filter(moves_money).count() > 20);
    for lost in events.iter().filter(moves_money) {
        let mut state = State::default();
        events.iter().filter(|it| *it != lost).for_each(|it| state.read(it));
        assert_ne!(state, world.state, "{lost}");
    }
}

#[test]
fn after_a_restore_an_event_cursor_gets_410_only_if_it_is_newer_than_the_backup() {
    let mut world = World::start();
    let kept = world.shown().1;
    world.shop.ends(0, "backup save shop.backup");
    (0..20).for_each(|_| world.act());
    let lost = world.shown().1;
    world.restore();
    for path in ["/v1/admin/events?after=", "/v1/admin/exports/transactions?recorded_after="] {
        let refused = world.get(&format!("{path}{lost}"));
        assert_eq!((refused.status, refused.text("reason")), (410, "restored"));
        assert!(refused.text("detail").contains(refused.text("restored_to")));
    }
    world.shop.ends(0, &format!("event list --after {kept}"));
    let (_, note) = world.shop.ends(0, &format!("export transactions --recorded-after {kept}"));
    assert!(note.starts_with("next export: --recorded-after "), "{note}");
}

#[test]
fn an_event_cursor_gets_410_if_a_second_restore_of_the_same_backup_discarded_its_event() {
    let mut world = World::start();
    for _ in 0..2 {
        world.shop.ends(0, "backup save shop.backup");
        world.restore();
    }
    let lost = world.shown().1;
    world.restore();
    (0..20).for_each(|_| world.act());
    let refused = world.get(&format!("/v1/admin/events?after={lost}"));
    assert_eq!((refused.status, refused.text("reason")), (410, "restored"));
}
