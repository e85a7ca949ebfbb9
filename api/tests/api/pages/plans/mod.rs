//! When plans change: what staff see before the click, and what buyers see after it.

mod batches;
mod buyers;
mod conflicts;
mod desk;
mod editing;
mod mailings;
mod packing;
mod refunds;

use firstcome_api::ApiOptions;
use firstcome_domain::Role;
use firstcome_domain::kernel::version::Level;
use serde_json::{Value, json};

use super::Browser;
use super::console::{read, staff};
use super::orders::{shop, staff as act};
use crate::back_office::{place, step, text};
use crate::site::{Site, path};

const HOUR_MS: i64 = 3_600_000;

fn eur(amount: i64) -> Value {
    json!({ "amount": amount, "currency": "EUR" })
}

fn with(mut object: Value, more: &Value) -> Value {
    object.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    object
}

/// A product for €12.90 that goes by parcel.
async fn product(site: &Site, name: &str, stock: u64, more: Value) -> Value {
    let plain = json!({ "price": eur(1290), "no_shipping": false });
    site.product_of(name, stock, &with(plain, &more)).await
}

async fn size(site: &Site, parent: &Value, label: &str) -> Value {
    let body = json!({ "parent_id": parent["id"], "options": { "Size": label }, "stock": 5 });
    act(site, "/products", body).await
}

/// An open sale of 5 units, with a limit of 3.
async fn sale_of(site: &Site, product: &Value, more: Value) -> Value {
    let plain = json!({ "units": 5, "per_customer_limit": 3, "waitlist": true });
    site.sale_of(product, with(plain, &more)).await
}

/// An open sale of 2 units of each size.
async fn sale_in_sizes(site: &Site, parent: &Value, sizes: &[&Value]) -> Value {
    let variants: Vec<_> =
        sizes.iter().map(|it| json!({ "product_id": it["id"], "units": 2 })).collect();
    let body = json!({
        "product_id": parent["id"], "title": "Drop", "variants": variants, "per_customer_limit": 3,
        "opens_at": site.instant(-1000),
    });
    act(site, "/sales", body).await
}

/// A draw that opens in an hour.
async fn draw_of(site: &Site, product: &Value) -> Value {
    sale_of(
        site,
        product,
        json!({ "opens_at": site.instant(HOUR_MS), "opening": { "mode": "draw" } }),
    )
    .await
}

/// Takes a place in a sale, and returns the path of its waiting room.
async fn join(site: &Site, user: u128, sale: &Value, quantity: u32) -> String {
    let ask = site.post(&path(sale, "/v1/sales", "/waitlist-entries")).token(&site.customer(user));
    let body = json!({ "quantity": quantity, "address_later": true });
    path(&ask.key("join").json(&body).send().await.is(201), "/places", "")
}

async fn paid(site: &Site, user: u128, lines: &[(&Value, u32)]) -> Value {
    let order = place(site, &site.customer(user), lines).await;
    step(site, &order, "settlements", json!({})).await
}

/// Changes a product or a sale.
async fn change(site: &Site, kind: &str, object: &Value, body: Value) {
    let current =
        site.get(&path(object, &format!("/v1/{kind}"), "")).token(&site.admin()).send().await;
    let ask =
        site.ask("PATCH", &path(object, &format!("/v1/admin/{kind}"), "")).token(&site.admin());
    ask.header("if-match", current.header("etag").unwrap()).json(&body).send().await.is(200);
}

async fn sale_now(site: &Site, sale: &Value) -> Value {
    read(site, &path(sale, "/v1/sales", "")).await
}

async fn order_now(site: &Site, order: &Value) -> Value {
    read(site, &path(order, "/v1/admin/orders", "")).await
}

impl Browser<'_> {
    /// Opens a page, and sends its own form.
    async fn fill_in(&mut self, page: &str, entered: &[(&str, &str)]) {
        self.open(page).await;
        self.submit(page, entered).await;
    }

    /// Sends the form of a preview or a confirmation.
    async fn go_on(&mut self) {
        self.submit(&self.path.clone(), &[]).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn level_2_offers_nothing_new_and_promises_no_notice() {
    let site = Site::start_at(Level::SECOND, ApiOptions::default()).await;
    let mut admin = staff(&site, Role::Admin);
    let lamp = product(&site, "Lamp", 5, json!({})).await;
    let draw = draw_of(&site, &lamp).await;
    let room = join(&site, 1, &draw, 2).await;
    let page = path(&draw, "/console/sales", "");
    admin.open(&page).await;
    for new in ["/messages", "/cancellations", "get a mail", "Follows the product"] {
        admin.lacks(new);
    }
    admin.open(&format!("{page}/edit")).await;
    admin.lacks("name=\"opens_at\"");
    admin.submit(&format!("{page}/edit"), &[("per_customer_limit", "2")]).await;
    admin.lacks("get a mail");
    let editor = path(&lamp, "/console/products", "/edit");
    admin.open(&editor).await;
    admin.lacks("cancel_until");
    admin.submit(&editor, &[("price", "129"), ("ships_from", "2031-06-01")]).await;
    admin.shows("keeps its own price: €12.90");
    admin.shows("Existing orders keep the terms");
    admin.lacks("a mail");
    let mut buyer = Browser::of_customer(&site, 1);
    for page in [&room, "/account"] {
        buyer.open(page).await;
        buyer.lacks("/quantity");
    }

    let shoe = product(&site, "Shoe", 0, json!({ "no_shipping": true, "returnable": false })).await;
    let small = size(&site, &shoe, "41").await;
    let _ = size(&site, &shoe, "42").await;
    let sale = sale_in_sizes(&site, &shoe, &[&small]).await;
    let order = paid(&site, 1, &[(&json!({ "id": sale["variants"][0]["sale_id"] }), 1)]).await;
    act(&site, &path(&sale, "/sales", "/pauses"), json!({})).await;
    admin.open(&path(&sale, "/console/sales", "")).await;
    admin.lacks("/variants");
    admin.lacks("Change price");
    admin.open(&path(&sale, "/console/sales", "/edit")).await;
    admin.lacks("name=\"price\"");
    admin.open(&path(&order, "/console/orders", "")).await;
    admin.lacks("/exchanges");
    admin.submit(&path(&order, "/console/orders", "/cancellations"), &[]).await;
    admin.shows("These units go on sale again.");
    buyer.open(&path(&order, "/orders", "")).await;
    buyer.shows("/cancellations");
    buyer.lacks("Cannot be canceled");

    let cups = sale_of(&site, &product(&site, "Cup", 5, json!({})).await, json!({})).await;
    let order = paid(&site, 2, &[(&cups, 2)]).await;
    step(&site, &order, "shipments", json!({})).await;
    let mut buyer = Browser::of_customer(&site, 2);
    buyer.open(&path(&order, "/orders", "/returns")).await;
    buyer.lacks("units0");
    buyer.go_on().await;
    admin.open(&path(&order, "/console/orders", "")).await;
    admin.shows("name=\"restock\"");
    assert_eq!(text(&order_now(&site, &order).await, "status"), "return_requested");
}
