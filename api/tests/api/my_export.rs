//! The export of a customer's own data reaches into the order archive.

use firstcome_api::ApiOptions;
use serde_json::{Value, json};

use crate::buying::path;
use crate::clock::advance;
use crate::site::Site;
use crate::support::shop::eventually;

const MONTH: u32 = 30 * 86_400;

/// A canceled order that was to go to `street`.
async fn canceled(site: &Site, customer: u128, product: &Value, street: &str) -> Value {
    let body = json!({
        "lines": [{ "product_id": product["id"], "quantity": 1 }],
        "address": { "recipient": "Kim", "phone": "010-1234-5678", "line1": street },
    });
    let post = |path: &str| site.post(path).token(&site.customer(customer)).key(street);
    let order = post("/v1/orders").json(&body).send().await.is(201);
    post(&path(&order, "/v1/orders", "/cancellations")).send().await.is(201);
    order
}

/// Advances the clock by a month, and returns the number of the archive file that holds the order.
async fn archived(site: &Site, order: &Value) -> u64 {
    advance(site, MONTH + 86_400).await;
    eventually(async || {
        let ask = site.get(&path(order, "/v1/admin/archive/orders", "")).token(&site.admin());
        let found = ask.send().await.json();
        found["file"].as_u64().ok_or(found.to_string())
    })
    .await
}

#[tokio::test]
async fn a_personal_data_export_includes_archived_orders_and_fails_if_an_archive_file_is_missing() {
    let site = Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await;
    let keep = site.ask("PATCH", "/v1/admin/settings").token(&site.admin());
    let keep = keep.header("if-match", "\"0\"").json(&json!({ "order_retention_seconds": MONTH }));
    keep.send().await.is(200);
    let lamp = site.product_of("Lamp", 5, &json!({ "no_shipping": false })).await;
    canceled(&site, 1, &lamp, "First").await;
    canceled(&site, 2, &lamp, "Stranger").await;
    let first_file = archived(&site, &canceled(&site, 1, &lamp, "Second").await).await;
    let second_file = archived(&site, &canceled(&site, 1, &lamp, "Third").await).await;
    assert!(first_file < second_file);
    canceled(&site, 1, &lamp, "Fourth").await;

    let export = |customer| site.get("/v1/me/export").token(&site.customer(customer)).send();
    let all = export(1).await.is(200);
    let orders = all["orders"].as_array().unwrap().iter();
    let streets: Vec<_> = orders.map(|order| order["address"]["line1"].as_str().unwrap()).collect();
    assert_eq!(streets, ["Fourth", "Third", "Second", "First"]);
    assert_eq!(all["has_more_orders"], false);

    let files = std::fs::read_dir(site.data_dir().join("order-archive")).unwrap();
    let mut files = files.map(|file| file.unwrap().path());
    let name = format!("/{second_file:08}-");
    std::fs::remove_file(files.find(|file| file.to_str().unwrap().contains(&name)).unwrap())
        .unwrap();
    export(1).await.is_problem(503, "not_ready");
    assert_eq!(export(2).await.is(200)["orders"][0]["address"]["line1"], "Stranger");
}
