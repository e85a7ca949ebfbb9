//! Prices and terms that staff correct.

use crate::scenario::*;

#[tokio::test]
async fn a_sale_without_its_own_price_tracks_the_product_price_until_the_sale_opens() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let sale = shop.draw(&lamp, 1).await;
    let opens_at = shop.site.instant(HOUR_MS);
    let own = shop.site.sale_of(&lamp, json!({ "opens_at": opens_at, "price": won(900) })).await;
    ann.join(&sale, 1).await;
    ann.mails().await;

    shop.patch(PRODUCTS, &lamp, json!({ "price": won(129_000) })).await.is(200);
    has(&shop.sale(&sale).await, &json!({ "follows_product": true, "price": won(129_000) }));
    has(&shop.sale(&own).await, &json!({ "follows_product": false, "price": won(900) }));
    ann.mail().await.says(&["The terms of Drop have changed", "129,000", "You keep your place"]);

    advance(&shop.site, 3_600).await;
    shop.patch(PRODUCTS, &lamp, json!({ "price": won(5), "price_applies_to": "product" }))
        .await
        .is(200);
    has(&shop.sale(&sale).await, &json!({ "price": won(129_000) }));
}

#[tokio::test]
async fn a_variant_in_a_sale_tracks_the_product_price_until_a_variant_or_sale_price_is_set() {
    let shop = Shop::start().await;
    let (parent, sizes) = shop.runner().await;
    let sale = shop.sale_of_sizes(&parent, &sizes, HOUR_MS).await;
    let are = async |prices: [i64; 3]| {
        let prices = prices.map(|amount| json!({ "price": won(amount) }));
        has(&shop.sale(&sale).await["variants"], &json!(prices));
    };
    shop.patch(PRODUCTS, &parent, json!({ "price": won(100) })).await.is(200);
    are([100, 100, 17_000]).await;
    shop.patch(PRODUCTS, &sizes[2], json!({ "price": won(300) })).await.is(200);
    shop.patch(SALES, &size(&sale, 1), json!({ "price": won(200) })).await.is(200);
    shop.patch(PRODUCTS, &parent, json!({ "price": won(101) })).await.is(200);
    are([101, 200, 300]).await;
    shop.patch(SALES, &sale, json!({ "title": "Second drop" })).await.is(200);
    are([101, 200, 300]).await;
    let limit = json!({ "price": won(1), "per_customer_limit": 1 });
    shop.patch(SALES, &size(&sale, 1), limit).await.is_problem(409, "part_of_sale");

    shop.patch(SALES, &sale, json!({ "price": won(400) })).await.is(200);
    shop.patch(PRODUCTS, &parent, json!({ "price": won(102), "price_applies_to": "product" }))
        .await
        .is(200);
    are([400, 400, 400]).await;
}

#[tokio::test]
async fn an_open_sale_can_be_repriced_only_while_paused_and_existing_orders_keep_their_price() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let bo = shop.person("bo").await;
    let (parent, sizes) = shop.runner().await;
    let sale = shop.sale_of_sizes(&parent, &sizes[..2], -1_000).await;
    let small = size(&sale, 0);
    let price = json!({ "price": won(20_000) });
    let order = ann.order(&[line_of(&small, 2)]).await;
    let entry = bo.join(&small, 1).await;
    shop.patch(SALES, &small, price.clone()).await.is_problem(409, "sale_open");
    shop.act(SALES, &sale, "/pauses", json!({})).await.is(201);
    shop.patch(SALES, &small, price).await.is(200);
    shop.act(SALES, &sale, "/resumptions", json!({})).await.is(201);

    bo.mail().await.says(&["Drop", "41", "20,000"]);
    ann.has_no_mail().await;
    assert!(bo.get("/v1/waitlist-entries", &entry).await["terms_changed_at"].is_string());
    has(&ann.get("/v1/orders", &order).await, &json!({ "total": won(30_000) }));
    ann.act(&order, "/cancellations", json!({})).await.is(201);
    let turn = json!({ "id": bo.get("/v1/waitlist-entries", &entry).await["order_id"] });
    has(&bo.get("/v1/orders", &turn).await, &json!({ "total": won(20_000) }));
}

#[tokio::test]
async fn a_variant_can_be_added_to_an_existing_sale_unless_its_draw_has_started() {
    let shop = Shop::start().await;
    let (parent, sizes) = shop.runner().await;
    let sale = shop.sale_of_sizes(&parent, &sizes[..1], -1_000).await;
    let add = async |sale: &Value, product: &Value, units: u64| {
        let body = json!({ "product_id": product["id"], "units": units });
        shop.act(SALES, sale, "/variants", body).await
    };
    is_invalid(&add(&sale, &sizes[0], 1).await, "/product_id", "duplicate");
    is_invalid(&add(&sale, &parent, 1).await, "/product_id", "not_a_variant");
    add(&sale, &sizes[1], 6).await.is_problem(409, "not_enough_units");
    let sale = add(&sale, &sizes[1], 3).await.is(201);
    let ann = shop.person("ann").await;
    has(&ann.order(&[line_of(&size(&sale, 1), 2)]).await, &json!({ "total": won(30_000) }));
    has(&shop.stock(&sizes[1]).await, &json!({ "available": 2 }));

    let draw = shop.sale_of_sizes(&parent, &sizes[..1], HOUR_MS).await;
    shop.patch(SALES, &draw, json!({ "opening": { "mode": "draw" } })).await.is(200);
    let draw = add(&draw, &sizes[2], 1).await.is(201);
    has(&draw["variants"][1], &json!({ "price": won(17_000) }));
    assert_eq!(ann.join(&size(&draw, 1), 1).await["draw"]["index"], 0);
    advance(&shop.site, 3_600).await;
    add(&draw, &sizes[1], 1).await.is_problem(409, "sale_open");
}

#[tokio::test]
async fn postponing_a_pre_orders_shipping_date_mails_waitlisted_buyers_and_those_awaiting_shipment()
{
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let bo = shop.person("bo").await;
    let cy = shop.person("cy").await;
    let lamp = shop.lamp(json!({ "ships_from": "2099-02-01" })).await;
    let sale = shop.site.sale_of(&lamp, json!({ "sale_only": false, "waitlist": true })).await;
    let waits = ann.buy(&[line_of(&sale, 1), line_of(&lamp, 1)]).await;
    let shipped = bo.buy(&[line_of(&lamp, 1)]).await;
    shop.act(ORDERS, &shipped, "/shipments", json!({})).await.is(201);
    let entry = cy.join(&sale, 1).await;
    ann.mails().await;
    bo.mails().await;

    shop.patch(PRODUCTS, &lamp, json!({ "ships_from": "2099-06-01" })).await.is(200);
    let late = json!({
        "ships_from": "2099-06-01", "ships_from_changed": true, "ordered_ships_from": "2099-02-01",
    });
    has(&ann.get("/v1/orders", &waits).await["lines"], &json!([late, late]));
    has(&bo.get("/v1/orders", &shipped).await["lines"], &json!([{ "ships_from": "2099-02-01" }]));
    ann.mail().await.says(&["A new shipping date", "Jun 1, 2099"]).lacks(&["place"]);
    cy.mail().await.says(&["Jun 1, 2099", "You keep your place"]);
    assert!(cy.get("/v1/waitlist-entries", &entry).await["terms_changed_at"].is_string());
    bo.has_no_mail().await;
}

#[tokio::test]
async fn the_waitlist_is_mailed_about_a_new_shipping_fee_or_time_to_pay() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let sale = shop.site.sale_of(&lamp, json!({ "units": 0, "waitlist": true })).await;
    ann.join(&sale, 1).await;
    let rule = |country: &str, fee: i64| json!({ "countries": [country], "fee": won(fee) });
    shop.set_profile(json!({ "shipping": [rule("KR", 3_000)] })).await;
    ann.mail().await.says(&["Shipping: ", "3,000"]);
    shop.set_profile(json!({ "shipping": [rule("KR", 3_000), rule("DE", 9_000)] })).await;
    ann.has_no_mail().await;
    shop.set_profile(json!({ "shipping": [rule("DE", 9_000)] })).await;
    ann.mail().await.says(&["We no longer ship to your address"]);
    shop.set(json!({ "pay_within_seconds": 120 })).await.is(200);
    ann.mail().await.says(&["Time to pay: 2 minutes"]);
    shop.patch(SALES, &sale, json!({ "pay_within_seconds": 180 })).await.is(200);
    ann.mail().await.says(&["Time to pay: 3 minutes"]);
}

#[tokio::test]
async fn an_order_keeps_the_seller_and_return_window_from_when_it_was_placed() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    shop.set_profile(json!({ "seller": { "legal_name": "Old Ltd" } })).await;
    let order = ann.buy(&[line_of(&lamp, 1)]).await;
    advance(&shop.site, 1).await;
    shop.set_profile(json!({ "seller": { "legal_name": "New Ltd" } })).await;
    shop.set(json!({ "return_window_seconds": DAY })).await.is(200);
    assert_eq!(ann.get("/v1/orders", &order).await["seller"]["legal_name"], "Old Ltd");

    shop.act(ORDERS, &order, "/shipments", json!({})).await.is(201);
    shop.act(ORDERS, &order, "/deliveries", json!({})).await.is(201);
    advance(&shop.site, 13 * DAY).await;
    ann.act(&order, "/returns", json!({})).await.is(201);
    let later = ann.buy(&[line_of(&lamp, 1)]).await;
    assert_eq!(ann.get("/v1/orders", &later).await["seller"], Value::Null);
}
