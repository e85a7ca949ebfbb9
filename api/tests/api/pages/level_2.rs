//! The console of a shop at feature level 2.

use super::catalogue::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pages_at_feature_level_2_hide_newer_features_and_do_not_promise_notification_mails() {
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
