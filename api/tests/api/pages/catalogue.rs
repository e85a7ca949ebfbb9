//! Products, sales and orders for the tests of pages, made through the API.

pub(super) use firstcome_domain::Role;
pub(super) use serde_json::{Value, json};

pub(super) use super::Browser;
pub(super) use super::console::{read, staff};
pub(super) use super::orders::{shop, staff as act};
pub(super) use crate::back_office::{place, step, text};
pub(super) use crate::site::{Site, path};

pub(super) const HOUR_MS: i64 = 3_600_000;

pub(super) fn eur(amount: i64) -> Value {
    json!({ "amount": amount, "currency": "EUR" })
}

pub(super) fn with(mut object: Value, more: &Value) -> Value {
    object.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    object
}

/// A product for €12.90 that goes by parcel.
pub(super) async fn product(site: &Site, name: &str, stock: u64, more: Value) -> Value {
    let plain = json!({ "price": eur(1290), "no_shipping": false });
    site.product_of(name, stock, &with(plain, &more)).await
}

pub(super) async fn size(site: &Site, parent: &Value, label: &str) -> Value {
    let body = json!({ "parent_id": parent["id"], "options": { "Size": label }, "stock": 5 });
    act(site, "/products", body).await
}

/// An open sale of 5 units, with a limit of 3.
pub(super) async fn sale_of(site: &Site, product: &Value, more: Value) -> Value {
    let plain = json!({ "units": 5, "per_customer_limit": 3, "waitlist": true });
    site.sale_of(product, with(plain, &more)).await
}

/// An open sale of 2 units of each size.
pub(super) async fn sale_in_sizes(site: &Site, parent: &Value, sizes: &[&Value]) -> Value {
    let variants: Vec<_> =
        sizes.iter().map(|it| json!({ "product_id": it["id"], "units": 2 })).collect();
    let body = json!({
        "product_id": parent["id"], "title": "Drop", "variants": variants, "per_customer_limit": 3,
        "opens_at": site.instant(-1000),
    });
    act(site, "/sales", body).await
}

/// A draw that opens in an hour.
pub(super) async fn draw_of(site: &Site, product: &Value) -> Value {
    sale_of(
        site,
        product,
        json!({ "opens_at": site.instant(HOUR_MS), "opening": { "mode": "draw" } }),
    )
    .await
}

/// Joins a sale's line, and returns the path of the waiting room.
pub(super) async fn join(site: &Site, user: u128, sale: &Value, quantity: u32) -> String {
    let ask = site.post(&path(sale, "/v1/sales", "/waitlist-entries")).token(&site.customer(user));
    let body = json!({ "quantity": quantity, "address_later": true });
    path(&ask.key("join").json(&body).send().await.is(201), "/places", "")
}

pub(super) async fn paid(site: &Site, user: u128, lines: &[(&Value, u32)]) -> Value {
    let order = place(site, &site.customer(user), lines).await;
    step(site, &order, "settlements", json!({})).await
}

/// Changes a product or a sale.
pub(super) async fn change(site: &Site, kind: &str, object: &Value, body: Value) {
    let current =
        site.get(&path(object, &format!("/v1/{kind}"), "")).token(&site.admin()).send().await;
    let ask =
        site.ask("PATCH", &path(object, &format!("/v1/admin/{kind}"), "")).token(&site.admin());
    ask.header("if-match", current.header("etag").unwrap()).json(&body).send().await.is(200);
}

pub(super) async fn sale_now(site: &Site, sale: &Value) -> Value {
    read(site, &path(sale, "/v1/sales", "")).await
}

pub(super) async fn order_now(site: &Site, order: &Value) -> Value {
    read(site, &path(order, "/v1/admin/orders", "")).await
}

impl Browser<'_> {
    /// Opens a page, and sends its own form.
    pub(super) async fn fill_in(&mut self, page: &str, entered: &[(&str, &str)]) {
        self.open(page).await;
        self.submit(page, entered).await;
    }

    /// Sends the form of a preview or a confirmation.
    pub(super) async fn go_on(&mut self) {
        self.submit(&self.path.clone(), &[]).await;
    }
}
