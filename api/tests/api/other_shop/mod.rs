//! Paying in the seller's other shop, against a stand-in for WooCommerce.

mod bridge;
mod bucket;
mod deadline;
mod histories;
mod mismatches;
mod rush;
mod setup;
mod transfers;

use std::sync::Arc;

use firstcome_services::payment::{ExternalKind, PaymentOptions, Providers};
use firstcome_testing::woocommerce::{Fault, Gateway, LOGIN, WooCommerce};

use crate::sales::line::drawn;
use crate::scenario::*;

const HOLD: u32 = 900;
const PAYMENTS: &str = "/v1/admin/payments";

pub(super) struct Pair {
    pub(super) shop: Shop,
    woo: WooCommerce,
    pub(super) lamp: Value,
}

fn euros(amount: i64) -> Value {
    json!({ "amount": amount, "currency": "EUR" })
}

impl Pair {
    pub(super) async fn start() -> Self {
        Self::start_with(None).await
    }

    /// Starts a shop and a WooCommerce stand-in. The shop is connected to the URL `bridge` if there is
    /// one, and otherwise to the stand-in.
    async fn start_with(bridge: Option<&str>) -> Self {
        let woo = WooCommerce::start().unwrap();
        let file = tempfile::NamedTempFile::new().unwrap();
        let secret =
            if bridge.is_some() { format!("whsec_{}", "A".repeat(32)) } else { LOGIN.to_owned() };
        std::fs::write(&file, format!("{secret}\n")).unwrap();
        woo.books().add("L-1", 10);
        woo.books().tax_basis_points = 1900;
        let mut options = PaymentOptions::default();
        let it = &mut options.external;
        (it.url, it.secret_file) = (woo.url.clone(), file.path().display().to_string());
        if let Some(url) = bridge {
            (it.kind, it.url) = (ExternalKind::Bridge, url.to_owned());
        }
        it.private_networks = vec!["127.0.0.0/8".parse().unwrap()];
        let payments = Arc::new(
            Providers::new(&options).unwrap().pausing(std::time::Duration::from_millis(20)),
        );
        let site =
            Site::start_with(ApiOptions { payments, test_clock: true, ..ApiOptions::default() })
                .await;
        let shop = Shop { site, keys: Cell::new(0), read: RefCell::default() };
        shop.set(json!({ "checkout": "external" })).await.is(200);
        let fee = json!([{ "countries": ["KR", "DE", "US"], "fee": euros(490) }]);
        shop.set_profile(
            json!({ "shipping": fee, "tax_basis_points": 1900, "payment_instructions": "IBAN 1" }),
        )
        .await;
        let lamp = shop.lamp(json!({ "sku": "L-1", "price": euros(12_990) })).await;
        Self { shop, woo, lamp }
    }

    /// Requests the link at which `buyer` pays for `order` in the other shop.
    async fn click(&self, buyer: &Person<'_>, order: &Value) -> Reply {
        buyer.act(order, "/payments", json!({ "provider": "external" })).await
    }

    /// Places an order and opens its payment page in the other shop. Returns the order and its id
    /// in the other shop.
    async fn at_the_form(&self, buyer: &Person<'_>) -> (Value, usize) {
        let order = buyer.order(&[line_of(&self.lamp, 1)]).await;
        let id = self.form_of(buyer, &order).await;
        (order, id)
    }

    /// Opens the payment page of `order` in the other shop, and returns the order's id in that
    /// shop.
    async fn form_of(&self, buyer: &Person<'_>, order: &Value) -> usize {
        let payment = self.click(buyer, order).await.is(201);
        self.woo.books().open(payment["checkout"]["url"].as_str().unwrap()).unwrap()
    }

    /// Makes the node look up `order` in the other shop now, instead of at the next poll.
    async fn look(&self, order: &Value) {
        let reply = self
            .shop
            .act(PAYMENTS, &order["payment"], "/lookups", json!({ "reason": "A test." }))
            .await;
        assert!(reply.status < 300, "{}", reply.json());
    }

    /// Waits until the payment of `order` matches the JSON `pattern`.
    async fn until(&self, order: &Value, pattern: Value) {
        eventually(async || {
            let now = self.shop.get(&path(&order["payment"], PAYMENTS, "")).await;
            if contains(&now, &pattern) { Ok(()) } else { Err(format!("{now}, not {pattern}")) }
        })
        .await;
    }

    /// Places an order, pays it in the other shop, and waits until it is paid in both. Returns the
    /// order and its id in the other shop.
    async fn paid(&self, buyer: &Person<'_>) -> (Value, usize) {
        let (order, id) = self.at_the_form(buyer).await;
        self.woo.books().pay(id);
        self.reads(&order, json!({ "order_status": "paid", "review": null })).await;
        (order, id)
    }

    /// Triggers a lookup of `order` in the other shop, and waits until its payment matches
    /// `pattern`.
    async fn reads(&self, order: &Value, pattern: Value) {
        self.look(order).await;
        self.until(order, pattern).await;
    }

    async fn close_review(&self, order: &Value) {
        let reply = self
            .shop
            .act(PAYMENTS, &order["payment"], "/reviews", json!({ "reason": "A test." }))
            .await;
        assert!(reply.status < 300, "{}", reply.json());
    }

    /// Waits until the other shop's order `id` has this status.
    async fn until_there(&self, id: usize, status: &str) {
        let now = || self.woo.books().orders[id - 1]["status"].clone();
        eventually(async || (now() == status).then_some(()).ok_or_else(|| now().to_string())).await;
    }

    /// Waits until the cluster's alarms include the alarm `name` and the text `says`.
    async fn alarm(&self, name: &str, says: &str) {
        eventually(async || {
            let all = self.shop.get("/v1/cluster/alarms").await.to_string();
            if all.contains(name) && all.contains(says) { Ok(()) } else { Err(all) }
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_external_shop_handles_payment_shipping_and_refunds() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let order = ann.order(&[line_of(&pair.lamp, 1)]).await;
    has(&order, &json!({ "external": true, "total": euros(13_480) }));
    assert!(pair.woo.books().orders.is_empty(), "the link is made at the click");
    is_invalid(
        &ann.act(&order, "/payments", json!({ "provider": "sandbox" })).await,
        "/provider",
        "not_available",
    );
    shop.act(ORDERS, &order, "/settlements", json!({})).await.is_problem(409, "handled_elsewhere");

    pair.woo.books().faults = vec![Fault::Lost, Fault::None, Fault::None, Fault::None];
    let id = pair.form_of(&ann, &order).await;
    pair.woo.books().faults.clear();
    assert_eq!(pair.form_of(&ann, &order).await, id);
    let there = json!([{ "total": "134.80", "billing": { "email": "ann@example.com" }, "shipping": { "address_1": "Sejong 1" } }]);
    has(&json!(pair.woo.books().orders), &there);
    assert!(
        !shop.get(&path(&order["payment"], PAYMENTS, "")).await.to_string().contains("wc_order")
    );

    // No poll is due yet, so only the scan for changed orders can find this payment.
    pair.woo.books().pay(id);
    let external = json!({ "state": "paid", "number": "W1", "total": euros(13_480) });
    pair.until(&order, json!({ "order_status": "paid", "captures": [], "external": external }))
        .await;
    ann.has_no_mail().await;
    for step in ["/cancellations", "/shipments", "/deliveries", "/refunds"] {
        let refused =
            shop.act(ORDERS, &order, step, json!({})).await.is_problem(409, "handled_elsewhere");
        assert_eq!(refused["external_number"], "W1");
    }
    for step in ["/cancellations", "/returns"] {
        ann.act(&order, step, json!({})).await.is_problem(409, "handled_elsewhere");
    }
    shop.person("bo")
        .await
        .act(&order, "/cancellations", json!({}))
        .await
        .is_problem(404, "not_found");
    assert_eq!(shop.get("/v1/admin/orders?status=paid&parcel=true").await["data"], json!([]));

    pair.woo.books().set(id, "completed");
    pair.look(&order).await;
    has_status(shop, &order, "confirmed").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_woocommerce_payment_is_accepted_before_the_order_expires_and_needs_staff_review_afterwards()
 {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let (before, id) = pair.at_the_form(&ann).await;
    pair.woo.books().before_update = Some((id, Gateway::Card("processing")));
    has(
        &ann.act(&before, "/cancellations", json!({})).await.is(201),
        &json!({ "status": "payment_pending" }),
    );
    has_status(shop, &before, "paid").await;
    pair.until_there(id, "processing").await;

    let [(during, first), (after, second), (unpaid, _)] =
        [pair.at_the_form(&ann).await, pair.at_the_form(&ann).await, pair.at_the_form(&ann).await];
    let without_link = ann.order(&[line_of(&pair.lamp, 1)]).await;
    advance(&shop.site, HOLD).await;
    has_status(shop, &without_link, "expired").await;
    for order in [&during, &after, &unpaid] {
        pair.until(order, json!({ "order_status": "payment_pending", "external": { "state": "closed", "closing": true } })).await;
    }
    pair.woo.books().pay(first);
    advance(&shop.site, 300).await;
    for (order, status) in [(&during, "paid"), (&after, "expired"), (&unpaid, "expired")] {
        has_status(shop, order, status).await;
    }
    shop.forget_mails().await;

    pair.woo.books().pay(second);
    pair.until_there(second, "on-hold").await;
    pair.until(&after, json!({ "review": "paid_late", "next_call": null })).await;
    pair.alarm("payment_review", "paid_late").await;
    ann.mail().await.says(&["came after its link had ended"]);
    assert!(pair.woo.books().orders[second - 1]["note"].is_string());

    let again = shop.act(ORDERS, &after, "/reinstatements", json!({})).await.is(201);
    has(
        &again,
        &json!({ "status": "paid", "payment": { "external": { "number": format!("W{second}") } } }),
    );
    pair.until(&after, json!({ "review": null })).await;
    pair.until_there(second, "processing").await;
    pair.woo.books().set(second, "completed");
    has_status(shop, &again, "confirmed").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_address_change_closes_the_old_payment_link_before_a_new_one_is_created() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let (order, first) = pair.at_the_form(&ann).await;
    let mut moved = address();
    moved["line1"] = "Sejong 2".into();
    ann.send("PUT", &path(&order, "/v1/orders", "/address"), json!({ "address": moved }))
        .await
        .is(200);
    pair.until(&order, json!({ "external": { "state": "closed", "closing": false } })).await;
    advance(&shop.site, 300).await;
    let second = pair.form_of(&ann, &order).await;
    assert_eq!(pair.woo.books().orders[second - 1]["shipping"]["address_1"], "Sejong 2");

    pair.woo.books().pay(first);
    pair.look(&order).await;
    pair.until_there(first, "on-hold").await;
    has_status(shop, &order, "payment_pending").await;
    assert_eq!(pair.woo.books().most_payable, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn paying_through_a_link_with_an_outdated_address_marks_the_order_paid_and_opens_a_review() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let [(raced, first), (renewed, _)] =
        [pair.at_the_form(&ann).await, pair.at_the_form(&ann).await];
    let mut moved = address();
    moved["line1"] = "Sejong 2".into();
    pair.woo.books().before_update = Some((first, Gateway::CashOnDelivery));
    for order in [&raced, &renewed] {
        let body = json!({ "address": moved });
        ann.send("PUT", &path(order, "/v1/orders", "/address"), body).await.is(200);
    }
    pair.until(&raced, json!({ "order_status": "paid", "review": "address_differs" })).await;
    pair.close_review(&raced).await;
    pair.reads(&raced, json!({ "order_status": "paid", "review": null })).await;

    // A link that is made after the change has the new address.
    pair.until(&renewed, json!({ "external": { "state": "closed", "closing": false } })).await;
    advance(&shop.site, 300).await;
    let second = pair.form_of(&ann, &renewed).await;
    pair.woo.books().pay(second);
    pair.reads(&renewed, json!({ "order_status": "paid", "review": null })).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unpaid_order_expires_15_minutes_late_if_the_external_shop_is_down() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let (order, id) = pair.at_the_form(&ann).await;
    pair.woo.books().faults = vec![Fault::Page(404), Fault::Page(503)];
    advance(&shop.site, HOLD).await;
    pair.until(&order, json!({ "external": { "state": "open", "closing": true } })).await;
    pair.alarm("payment_provider", "the other shop").await;
    advance(&shop.site, 800).await;
    has_status(shop, &order, "payment_pending").await;
    advance(&shop.site, 101).await;
    has_status(shop, &order, "expired").await;
    pair.woo.books().faults.clear();
    advance(&shop.site, 300).await;
    pair.until_there(id, "cancelled").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_payment_link_with_a_wrong_total_is_withheld_from_the_buyer_and_the_units_stay_reserved()
{
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let hat = shop.lamp(json!({ "sku": "H-1", "price": euros(900) })).await;
    let order = ann.order(&[line_of(&pair.lamp, 1)]).await;
    let unknown = ann.order(&[line_of(&hat, 1)]).await;
    pair.woo.books().tax_basis_points = 2000;
    advance(&shop.site, HOLD - 100).await;
    let replies = tokio::join!(pair.click(&ann, &order), pair.click(&ann, &unknown));
    for reply in <[_; 2]>::from(replies) {
        reply.is_problem(503, "provider_unavailable");
    }
    pair.alarm("payment_provider", "13593_instead_of_13480_in_order_w1").await;
    pair.alarm("payment_provider", "for a SKU (h1)").await;
    pair.until_there(1, "cancelled").await;

    pair.woo.books().tax_basis_points = 1900;
    advance(&shop.site, 600).await;
    let id = pair.form_of(&ann, &order).await;
    assert_eq!(pair.woo.books().orders[id - 1]["total"], "134.80");
    assert!(pair.woo.books().orders.iter().all(|it| it["line_items"][0]["product_id"] == 5_000));
    // The order with the unknown SKU has no link yet, so its deadline is extended by up to two
    // hours.
    advance(&shop.site, 301).await;
    has_status(shop, &unknown, "payment_pending").await;
    advance(&shop.site, 2 * 3_600).await;
    has_status(shop, &unknown, "expired").await;

    shop.set(json!({ "external_total": "plus_tax" })).await.is(200);
    pair.woo.books().tax_basis_points = 2000;
    let (taxed, _) = pair.at_the_form(&ann).await;
    has(&taxed, &json!({ "plus_tax": true }));
    pair.woo.books().refuses_key = true;
    pair.look(&taxed).await;
    pair.alarm("payment_provider", "refuses the secret key").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cancellations_in_the_external_shop_are_counted_in_the_draw_report() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let mut people = Vec::new();
    let sale = shop.draw(&pair.lamp, 3).await;
    for name in ["ann", "bo", "cy"] {
        let person = shop.person(name).await;
        people.push((person.join(&sale, 1).await, person));
    }
    advance(&shop.site, 3_600).await;
    drawn(shop, &sale).await;
    let mut won = Vec::new();
    for (entry, person) in &people {
        let id = eventually(async || {
            Some(person.get("/v1/waitlist-entries", entry).await["order_id"].clone())
                .filter(Value::is_string)
                .ok_or_else(String::new)
        })
        .await;
        let order = person.get("/v1/orders", &json!({ "id": id })).await;
        won.push((pair.form_of(person, &order).await, order));
    }
    pair.woo.books().orders[won[0].0 - 1] = Value::Null;
    for (id, order) in &won[1..] {
        pair.woo.books().pay(*id);
        pair.look(order).await;
        has_status(shop, order, "paid").await;
    }
    pair.woo.books().set(won[1].0, "trash");
    for (_, order) in &won[..2] {
        pair.look(order).await;
    }
    pair.until(&won[0].1, json!({ "external": { "closing": true, "closed_elsewhere": true } }))
        .await;
    advance(&shop.site, 300).await;
    has_status(shop, &won[0].1, "canceled").await;
    pair.until(&won[1].1, json!({ "order_status": "paid", "review": "closed_elsewhere" })).await;
    has(
        &shop.act(ORDERS, &won[1].1, "/cancellations", json!({})).await.is(201),
        &json!({ "status": "canceled" }),
    );
    pair.until(&won[1].1, json!({ "review": null, "owed": euros(0) })).await;
    let outcome =
        shop.get(&path(&sale, "/v1/sales", "/draw/outcome?consistency=linearizable")).await;
    has(&outcome["fates"], &json!({ "removed_by_shop": 2, "paid": 1 }));
    assert_eq!(outcome["closed_elsewhere"], 1);

    shop.forget_mails().await;
    shop.act(SALES, &sale, "/cancellations", json!({ "reason": "No stock." })).await.is(201);
    people[2].1.mail().await.says(&["from the shop where you paid"]);
    has(
        &shop.get(&path(&won[2].1, ORDERS, "")).await,
        &json!({ "status": "paid", "attention": ["called_off"] }),
    );
    has(&shop.get(&path(&sale, SALES, "/totals")).await, &json!({ "paid": euros(0) }));
}

#[tokio::test]
async fn the_checkout_setting_needs_a_valid_value() {
    is_invalid(
        &Shop::start().await.set(json!({ "checkout": "woo" })).await,
        "/checkout",
        "invalid",
    );
}
