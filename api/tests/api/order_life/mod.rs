//! Tests what happens to an order after it is placed: timers, refunds, corrections and returns.

mod batches;
mod corrections;
mod facts;
pub(crate) mod mixed_lines;
mod refunds;
mod reservations;
mod returns;
mod search;
mod timers;
mod withdrawals;

use std::cell::Cell;

use firstcome_api::ApiOptions;
use serde_json::{Value, json};

use crate::site::{Reply, Site, path};
use crate::support::days::advance;

const DAY: u32 = 86_400;
/// The customer who places the orders.
const ANN: u128 = 1;

/// A shop with a test clock, and an open sale of 5 lamps at 15 000 that go by parcel.
struct Lamps {
    site: Site,
    product: Value,
    sale: Value,
    keys: Cell<u32>,
}

fn address(recipient: &str) -> Value {
    json!({
        "recipient": recipient, "phone": "010-1234-5678", "postcode": "04524", "line1": "Sejong 1",
    })
}

/// The pointer and the code of the first invalid field.
#[track_caller]
fn invalid(reply: &Reply) -> String {
    let error = reply.is_problem(422, "validation_failed")["errors"][0].take();
    format!("{} {}", error["pointer"].as_str().unwrap(), error["code"].as_str().unwrap())
}

impl Lamps {
    async fn start() -> Self {
        Self::start_with(json!({})).await
    }

    async fn start_with(mut product: Value) -> Self {
        let site = Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await;
        product.as_object_mut().unwrap().entry("no_shipping").or_insert(false.into());
        let product = site.product_of("Lamp", 5, &product).await;
        let terms = json!({ "units": 5, "per_customer_limit": 5, "waitlist": true });
        let sale = site.sale_of(&product, terms).await;
        Self { site, product, sale, keys: Cell::new(0) }
    }

    async fn post(&self, token: &str, path: &str, body: Value) -> Reply {
        self.keys.set(self.keys.get() + 1);
        let key = self.keys.get().to_string();
        self.site.post(path).token(token).key(&key).json(&body).send().await
    }

    fn lines(&self, quantity: u32) -> Value {
        json!([{ "sale_id": self.sale["id"], "quantity": quantity }])
    }

    async fn order(&self, body: Value) -> Reply {
        self.post(&self.site.customer(ANN), "/v1/orders", body).await
    }

    async fn unpaid(&self, quantity: u32) -> Value {
        let body = json!({ "lines": self.lines(quantity), "address": address("Ann") });
        self.order(body).await.is(201)
    }

    /// An order that was paid by transfer, and then taken to a status.
    async fn order_in(&self, status: &str, quantity: u32) -> Value {
        let mut order = self.unpaid(quantity).await;
        for step in ["/settlements", "/shipments", "/deliveries"] {
            if order["status"] != status {
                order = self.staff(&order, step, json!({})).await.is(201);
            }
        }
        match status {
            "confirmed" => self.own(&order, "/receptions").await.is(201),
            "return_requested" => self.own(&order, "/returns").await.is(201),
            _ => order,
        }
    }

    async fn staff(&self, order: &Value, step: &str, body: Value) -> Reply {
        self.post(&self.site.admin(), &path(order, "/v1/admin/orders", step), body).await
    }

    async fn own(&self, order: &Value, step: &str) -> Reply {
        self.post(&self.site.customer(ANN), &path(order, "/v1/orders", step), json!({})).await
    }

    async fn join(&self, user: u128, body: Value) -> Reply {
        let path = path(&self.sale, "/v1/sales", "/waitlist-entries");
        self.post(&self.site.customer(user), &path, body).await
    }

    async fn get(&self, token: &str, path: &str) -> Value {
        self.site.get(path).token(token).send().await.is(200)
    }

    async fn read(&self, order: &Value) -> Value {
        self.get(&self.site.customer(ANN), &path(order, "/v1/orders", "")).await
    }

    /// Patches the path `write`, with `If-Match` set to the version read from the path `read`.
    async fn patch(&self, read: &str, write: &str, body: Value) -> Reply {
        let version = self.get(&self.site.admin(), read).await["version"].take();
        let ask = self.site.ask("PATCH", write).token(&self.site.admin());
        ask.header("if-match", &format!("\"{version}\"")).json(&body).send().await
    }

    async fn set(&self, settings: Value) -> Reply {
        self.patch("/v1/admin/settings", "/v1/admin/settings", settings).await
    }

    /// Advances the clock by `days`, and returns the order's status.
    async fn after(&self, days: u32, order: &Value) -> Value {
        advance(&self.site, days * DAY).await;
        self.read(order).await["status"].take()
    }

    /// Available, sold and scrapped units of the sale.
    async fn stock(&self) -> [u64; 3] {
        let sale = self.get(&self.site.admin(), &path(&self.sale, "/v1/sales", "")).await;
        ["available", "sold", "scrapped"].map(|name| sale["stock"][name].as_u64().unwrap())
    }

    async fn events(&self, name: &str) -> Vec<Value> {
        let mut page = self.get(&self.site.admin(), "/v1/admin/events?after=0&limit=100").await;
        let mut events: Vec<Value> = serde_json::from_value(page["data"].take()).unwrap();
        events.retain(|event| event["type"] == name);
        events
    }
}

#[tokio::test]
async fn staff_routes_accept_an_order_number_in_place_of_the_order_id() {
    let shop = Lamps::start().await;
    let order = shop.unpaid(1).await;
    let number = order["number"].as_str().unwrap();
    assert_eq!(number.len(), 8);
    let typed = json!({ "id": number.to_lowercase() });
    assert_eq!(shop.staff(&typed, "/settlements", json!({})).await.is(201)["id"], order["id"]);
    let mistyped = json!({ "id": format!("{}1{}", &number[..1], &number[2..]) });
    shop.staff(&mistyped, "/shipments", json!({})).await.is_problem(404, "not_found");
}

#[tokio::test]
async fn only_an_order_paid_through_the_sandbox_provider_is_flagged_as_a_test_order() {
    let shop = Lamps::start().await;
    assert_eq!(shop.order_in("paid", 1).await["test"], false);
    let order = shop.unpaid(1).await;
    let ann = shop.site.customer(ANN);
    let choice = json!({ "provider": "sandbox" });
    let payment = shop.post(&ann, &path(&order, "/v1/orders", "/payments"), choice).await.is(201);
    let confirm = path(&payment, "/v1/payments", "/confirmations");
    shop.post(&ann, &confirm, json!({ "amount": 15_000 })).await.is(200);
    assert_eq!(shop.read(&order).await["test"], true);
    for name in ["order.paid", "payment.paid"] {
        let marks: Vec<_> =
            shop.events(name).await.iter().map(|it| it["data"]["test"].clone()).collect();
        assert_eq!(marks, [Value::Null, true.into()], "{name}");
    }
}

#[tokio::test]
async fn the_shop_url_is_validated_and_its_trailing_slash_is_removed() {
    let shop = Lamps::start().await;
    let set =
        async |url: Value| shop.patch("/v1/shop", "/v1/admin/shop", json!({ "url": url })).await;
    assert_eq!(set("https://shop.example/".into()).await.is(200)["url"], "https://shop.example");
    for url in ["shop.example", "javascript:alert(1)", "https://shop.example/?a=1"] {
        assert_eq!(invalid(&set(url.into()).await), "/url invalid", "{url}");
    }
    assert_eq!(shop.site.get("/v1/shop").send().await.is(200)["url"], "https://shop.example");
    let stale = shop.site.ask("PATCH", "/v1/admin/shop").token(&shop.site.admin());
    let stale = stale.header("if-match", "\"0\"").json(&json!({ "url": null }));
    stale.send().await.is_problem(412, "version_mismatch");
    assert_eq!(set(Value::Null).await.is(200)["url"], Value::Null);
}
