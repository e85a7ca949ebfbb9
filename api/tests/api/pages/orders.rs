//! The storefront from the click to the refund: late addresses, shown prices, and the order page.

use std::sync::Arc;

use firstcome_api::ApiOptions;
use firstcome_services::payment::{PaymentOptions, Providers};
use serde_json::{Value, json};

use super::Browser;
use crate::site::{Site, path};

const ADDRESS: [(&str, &str); 3] =
    [("recipient", "Kim"), ("phone", "010-1234-5678"), ("line1", "Sejong-daero 110")];
const DAY: i64 = 24 * 60 * 60;

pub(super) async fn shop() -> Site {
    let options = PaymentOptions { sandbox: true, ..PaymentOptions::default() };
    let payments = Arc::new(Providers::new(&options).unwrap());
    Site::start_with(ApiOptions { payments, test_clock: true, ..ApiOptions::default() }).await
}

async fn lamp(site: &Site) -> Value {
    site.product_of("Lamp", 5, &json!({ "no_shipping": false })).await
}

/// Posts as an admin, to a path below `/v1/admin`.
pub(super) async fn staff(site: &Site, path: &str, body: Value) -> Value {
    let key = uuid::Uuid::now_v7().to_string();
    let ask = site.post(&format!("/v1/admin{path}")).token(&site.admin()).key(&key);
    ask.json(&body).send().await.is(201)
}

pub(super) async fn edit(site: &Site, path: &str, body: Value) {
    let public = path.replace("/admin/products", "/products").replace("/admin/shop", "/shop");
    let current = site.get(&public).token(&site.admin());
    let current = current.send().await;
    let ask = site.ask("PATCH", path).token(&site.admin());
    ask.header("if-match", current.header("etag").unwrap()).json(&body).send().await.is(200);
}

async fn set_price(site: &Site, product: &Value, amount: i64) {
    let price = json!({ "price": { "amount": amount, "currency": "KRW" } });
    edit(site, &path(product, "/v1/admin/products", ""), price).await;
}

async fn orders(site: &Site) -> Vec<Value> {
    let list = site.get("/v1/admin/orders?consistency=linearizable").token(&site.admin());
    list.send().await.is(200)["data"].as_array().unwrap().clone()
}

impl Browser<'_> {
    /// Orders a product, and returns the path of the order.
    async fn buy(&mut self, product: &Value, quantity: &str) -> String {
        self.open(&path(product, "/products", "")).await;
        self.submit("/orders", &[("quantity", quantity)]).await;
        assert!(self.path.starts_with("/orders/ord_"), "{}", self.page);
        self.path.clone()
    }

    /// Gives the order on this page an address if it needs one, and pays for it.
    async fn pay(&mut self) {
        let order = self.path.clone();
        if self.page.contains("Enter your address") {
            self.submit(&format!("{order}/address"), &ADDRESS).await;
        }
        self.submit(&format!("{order}/payments"), &[]).await;
        self.shows("<h1>Paid</h1>");
    }

    async fn wish(&mut self, product: &Value) {
        self.open(&path(product, "/products", "")).await;
        self.submit("/wishlist", &[]).await;
    }
}

/// Story: the first buyer was sent to an address form, and came back to "Sold out".
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clicking_buy_reserves_the_unit_before_the_buyer_enters_an_address() {
    let site = shop().await;
    let sale = site.sale_of(&lamp(&site).await, json!({ "waitlist": true })).await;
    let [mut first, mut second] = [1, 2].map(|user| Browser::of_customer(&site, user));
    for browser in [&mut first, &mut second] {
        browser.open(&path(&sale, "/sales", "")).await;
    }
    first.submit("/orders", &[]).await;
    first.shows("<h1>Enter your address</h1>");
    first.lacks("/payments");
    second.submit("/orders", &[]).await;
    second.shows("Others were faster");
    second.submit("/places", &[]).await;
    second.shows("You are next");

    let order = first.path.clone();
    let address = format!("{order}/address");
    first.submit(&address, &[("recipient", "<Kim>"), ("phone", "none"), ("line1", "Road 1")]).await;
    assert_eq!(first.status, 422);
    for text in ["<strong>Phone</strong>", "value=\"&lt;Kim&gt;\"", "value=\"Road 1\""] {
        first.shows(text);
    }
    first.submit(&address, &[&ADDRESS[..], &[("save", "true")]].concat()).await;
    first.shows("<h1>Check and order</h1>");
    first.submit(&format!("{order}/cancellations"), &[]).await;
    first.submit(&format!("{order}/cancellations"), &[]).await;
    first.shows("<h1>Canceled</h1>");
    first.open("/account").await;
    first.shows("Sejong-daero 110");

    second.open("/account").await;
    second.open(&format!("/orders/{}", second.after("href=\"/orders/"))).await;
    second.shows("<h1>Enter your address</h1>");
    second.pay().await;
}

/// Regression test: a page that showed a price of 15,000 placed an order at the new price of
/// 150,000.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_price_change_after_the_page_was_loaded_must_be_confirmed_before_ordering() {
    let site = shop().await;
    let lamp = lamp(&site).await;
    let mut browser = Browser::of_customer(&site, 1);
    browser.open(&path(&lamp, "/products", "")).await;
    set_price(&site, &lamp, 150_000).await;
    browser.submit("/orders", &[("quantity", "2")]).await;
    assert_eq!(browser.status, 409);
    browser.shows("now ₩300,000, not ₩30,000");
    set_price(&site, &lamp, 20_000).await;
    browser.submit("/orders", &[]).await;
    browser.shows("now ₩40,000, not ₩300,000");
    assert_eq!(orders(&site).await.len(), 0);
    browser.submit("/orders", &[]).await;
    assert_eq!(orders(&site).await[0]["total"]["amount"], 40_000);

    browser.wish(&lamp).await;
    browser.submit("/wishlist", &[("quantity", "3")]).await;
    browser.shows("Total: ₩60,000");
    set_price(&site, &lamp, 21_000).await;
    browser.submit("/wishlist/orders", &[]).await;
    browser.shows("You already have an order for this");
    browser.submit("/wishlist/orders", &[]).await;
    browser.shows("now ₩63,000, not ₩60,000");
    assert_eq!(orders(&site).await.len(), 1);
    browser.submit("/wishlist/orders", &[]).await;
    browser.shows("<h1>Enter your address</h1>");
    browser.shows("₩63,000");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buy_form_with_an_invalid_quantity_or_price_gets_a_422_and_creates_no_order() {
    let site = shop().await;
    let lamp = lamp(&site).await;
    let mut browser = Browser::of_customer(&site, 1);
    for (field, value) in [("quantity", "two"), ("quantity", "0"), ("price", "1.5")] {
        browser.open(&path(&lamp, "/products", "")).await;
        browser.submit("/orders", &[(field, value)]).await;
        assert_eq!(browser.status, 422, "{field}={value}");
        browser.shows(if field == "price" { "out of date" } else { "from 1 to 100" });
    }
    assert_eq!(orders(&site).await.len(), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn canceling_needs_a_new_confirmation_if_the_order_was_paid_after_the_page_was_loaded() {
    let site = shop().await;
    let mut browser = Browser::of_customer(&site, 1);
    let order = browser.buy(&site.product("Ticket", 2).await, "2").await;
    let cancel = format!("{order}/cancellations");
    browser.submit(&cancel, &[]).await;
    assert_eq!(orders(&site).await[0]["status"], "payment_pending");
    let stale = browser.form(&cancel, &[]);
    browser.open(&order).await;
    browser.pay().await;
    browser.path.clone_from(&cancel);
    browser.request(Some(stale)).await;
    browser.shows("You get ₩30,000 back");
    assert_eq!(orders(&site).await[0]["status"], "paid");
    browser.submit(&cancel, &[]).await;
    browser.shows("<h1>Canceled</h1>");
    browser.open(&cancel).await;
    assert_eq!(browser.path, order, "there is nothing left to ask");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_can_change_the_delivery_address_until_the_order_is_shipped() {
    let site = shop().await;
    let abroad = json!({
        "recipient": "Ann", "phone": "01012345678", "line1": "Ringstrasse 1", "country": "AT",
    });
    site.post("/v1/me/addresses").token(&site.customer(1)).json(&abroad).send().await.is(201);
    let mut browser = Browser::of_customer(&site, 1);
    let order = browser.buy(&lamp(&site).await, "1").await;
    browser.pay().await;
    let address = format!("{order}/address");
    let api = format!("/v1{order}");
    let stored = async || site.get(&api).token(&site.customer(1)).send().await.is(200);
    browser.submit(&address, &[("recipient", "Bo"), ("phone", "none"), ("line1", "Road 1")]).await;
    assert_eq!(stored().await["address"]["line1"], "Ringstrasse 1");
    browser.shows("<details open>");
    browser.shows("value=\"Road 1\"");
    browser.submit(&address, &ADDRESS).await;
    let corrected = stored().await;
    assert_eq!(corrected["address"]["line1"], "Sejong-daero 110");
    assert_eq!(corrected["address"]["country"], "AT", "a form without a country keeps the order's");
    let saved = browser.after("name=\"address_id\" value=\"");
    browser.submit(&address, &[("address_id", &saved)]).await;
    assert_eq!(stored().await["address"]["line1"], "Ringstrasse 1");

    let shipment = json!({ "carrier": "<DHL>", "tracking_no": "1Z999" });
    staff(&site, &format!("{order}/shipments"), shipment).await;
    browser.submit(&address, &ADDRESS).await;
    assert_eq!(browser.status, 412);
    let number = format!("Order {}", corrected["number"].as_str().unwrap());
    for text in ["was not changed", "Ringstrasse 1", "&lt;DHL&gt;", "1Z999", "Test order", &number]
    {
        browser.shows(text);
    }
    browser.lacks("Change the address");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_order_page_shows_each_status_of_a_return() {
    let site = shop().await;
    let terms = json!({ "no_shipping": false, "returnable": false, "ships_from": "2099-03-01" });
    let lamp = lamp(&site).await;
    let print = site.product_of("Print", 1, &terms).await;
    let mut browser = Browser::of_customer(&site, 1);
    browser.wish(&lamp).await;
    browser.submit("/wishlist", &[("quantity", "3")]).await;
    browser.wish(&print).await;
    let sale = site.sale_of(&site.product_of("Poster", 1, &terms).await, json!({})).await;
    for page in [&path(&sale, "/sales", ""), &path(&print, "/products", ""), "/wishlist"] {
        browser.open(page).await;
        browser.shows("Pre-order: ships from Mar 1, 2099");
        browser.shows("Cannot be returned");
    }
    browser.submit("/wishlist/orders", &[]).await;
    browser.pay().await;
    let order = browser.path.clone();
    let lines = json!([{ "product_id": lamp["id"], "quantity": 1 }]);
    staff(&site, &format!("{order}/refunds"), json!({ "lines": lines, "reason": "<Broken>" }))
        .await;
    staff(&site, &format!("{order}/shipments"), json!({})).await;
    browser.open_until(&order, "₩15,000 was paid back. <q>&lt;Broken&gt;</q>").await;
    browser.shows("1 no longer part of the order");

    let returns = format!("{order}/returns");
    let request = async |browser: &mut Browser<'_>| {
        browser.submit(&returns, &[]).await;
        for text in ["Lamp × 2", "Print cannot be returned", "you get ₩30,000 back"] {
            browser.shows(text);
        }
        browser.submit(&returns, &[]).await;
        browser.shows("<h1>Return requested</h1>");
    };
    request(&mut browser).await;
    browser.submit(&format!("{order}/return-withdrawals"), &[]).await;
    browser.shows("<h1>On its way</h1>");
    request(&mut browser).await;
    staff(&site, &format!("{order}/return-rejections"), json!({ "reason": "<Used>" })).await;
    let delivered = staff(&site, &format!("{order}/deliveries"), json!({})).await;
    browser.open(&order).await;
    browser.shows("rejected your return: <q>&lt;Used&gt;</q>");
    assert_eq!(browser.after("return it until <time datetime=\""), delivered["returnable_until"]);
    request(&mut browser).await;
    staff(&site, &format!("{order}/return-receipts"), json!({ "restock": true })).await;
    browser.open_until(&order, "₩30,000 was paid back.").await;
    browser.lacks("order_returned");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_marked_shipped_or_delivered_automatically_is_shown_as_unconfirmed() {
    let site = shop().await;
    edit(&site, "/v1/admin/settings", json!({ "ship_after_seconds": DAY })).await;
    let mut browser = Browser::of_customer(&site, 1);
    let order = browser.buy(&lamp(&site).await, "1").await;
    browser.pay().await;
    for (days, title) in [(1, "Probably on its way"), (7, "Should have arrived")] {
        staff(&site, "/test-clock/advances", json!({ "seconds": days * DAY + 1 })).await;
        let mut browser = Browser::of_customer(&site, 1);
        browser.open_until(&order, &format!("<h1>{title}</h1>")).await;
        browser.shows("Nobody has confirmed it.");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn checkout_skips_payment_for_a_free_order_and_the_address_for_a_download() {
    let site = shop().await;
    let mut browser = Browser::of_customer(&site, 1);
    let free = json!({ "no_shipping": false, "price": { "amount": 0, "currency": "KRW" } });
    let order = browser.buy(&site.product_of("Sticker", 1, &free).await, "1").await;
    browser.shows("<li>Order</li></ol>");
    let saved = [&ADDRESS[..], &[("save", "true")]].concat();
    browser.submit(&format!("{order}/address"), &saved).await;
    browser.lacks("/payments");
    browser.submit(&format!("{order}/commitments"), &[]).await;
    browser.shows("<h1>Ordered</h1>");
    browser.lacks("/payments");

    let order = browser.buy(&site.product("Download", 1).await, "1").await;
    browser.pay().await;
    browser.lacks("address");
    staff(&site, &format!("{order}/deliveries"), json!({})).await;
    browser.open(&order).await;
    browser.shows("<h1>Provided</h1>");
    browser.submit(&format!("{order}/returns"), &[]).await;
    browser.shows("There is nothing to send back.");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_expired_order_and_its_reinstatement_link_to_each_other() {
    let site = shop().await;
    let expired = Browser::of_customer(&site, 1).buy(&lamp(&site).await, "1").await;
    staff(&site, "/test-clock/advances", json!({ "seconds": DAY })).await;
    let new = staff(&site, &format!("{expired}/reinstatements"), json!({})).await;
    let new = path(&new, "/orders", "");
    let mut browser = Browser::of_customer(&site, 1);
    for (from, to) in [(&expired, &new), (&new, &expired)] {
        browser.open(from).await;
        browser.shows(&format!("href=\"{to}\""));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_link_redirects_to_the_login_page_and_back_to_the_order_after_login() {
    let site = shop().await;
    let mut owner = Browser::new(&site);
    let mut other = Browser::of_customer(&site, 2);
    owner.sign_up("kim@example.com").await;
    let order = owner.buy(&lamp(&site).await, "1").await;
    other.open(&order).await;
    assert_eq!(other.status, 404);
    other.open(&format!("/login{}", other.after("href=\"/login"))).await;
    let mut stranger = Browser::new(&site);
    stranger.open(&order).await;
    for browser in [&mut stranger, &mut other] {
        browser.submit("/login", &[("email", "kim@example.com"), ("password", "not this")]).await;
        let login = [("email", "kim@example.com"), ("password", crate::accounts::PASSWORD)];
        browser.submit("/login", &login).await;
        assert_eq!((browser.status, &browser.path), (200, &order));
    }
}
