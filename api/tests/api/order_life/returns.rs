//! Refunds, cancellations, returns and exchanges, and where their units go.

use crate::scenario::*;

async fn refund(shop: &Shop, order: &Value, body: Value) -> Value {
    shop.act(ORDERS, order, "/refunds", body).await.is(201)
}

#[tokio::test]
async fn refunding_a_shipped_order_scraps_its_units_even_if_its_delivery_was_reported() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let mut orders = Vec::new();
    for _ in 0..3 {
        orders.push(ann.buy(&[line_of(&lamp, 1)]).await);
        shop.act(ORDERS, orders.last().unwrap(), "/shipments", json!({})).await.is(201);
    }
    shop.act(ORDERS, &orders[2], "/deliveries", json!({})).await.is(201);
    advance(&shop.site, 7 * DAY).await;
    has_status(&shop, &orders[0], "delivered").await;
    ann.act(&orders[1], "/returns", json!({})).await.is(201);
    for (order, (available, scrapped)) in orders.iter().zip([(7, 1), (7, 2), (7, 3)]) {
        refund(&shop, order, json!({})).await;
        has(&shop.stock(&lamp).await, &json!({ "available": available, "scrapped": scrapped }));
    }
}

#[tokio::test]
async fn a_staff_cancellation_with_restock_false_scraps_the_units_instead_of_restocking_them() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let orders = [ann.buy(&[line_of(&lamp, 1)]).await, ann.order(&[line_of(&lamp, 2)]).await];
    for order in &orders {
        shop.act(ORDERS, order, "/cancellations", json!({ "restock": false })).await.is(201);
    }
    has(&shop.stock(&lamp).await, &json!({ "available": 7, "scrapped": 3 }));
}

#[tokio::test]
async fn refunding_the_last_shippable_unit_of_an_order_also_refunds_the_shipping_fee() {
    let shop = Shop::start().await;
    shop.set_profile(json!({ "shipping": [{ "countries": ["KR"], "fee": won(3_000) }] })).await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let pass = shop.site.product_of("Pass", 5, &json!({ "price": won(0) })).await;
    let order = ann.buy(&[line_of(&lamp, 2), line_of(&pass, 2)]).await;
    refund(&shop, &order, json!({ "lines": [line_of(&lamp, 1)] })).await;
    assert_eq!(refunded(&shop, &order).await, 15_000);
    let left = refund(&shop, &order, json!({ "lines": [line_of(&lamp, 1)] })).await;
    assert_eq!((&left["status"], refunded(&shop, &order).await), (&json!("paid"), 33_000));
    ann.mails().await;

    refund(&shop, &order, json!({ "lines": [line_of(&pass, 1)] })).await;
    ann.mail().await.says(&["no longer part of order", "Pass"]);
    let over = refund(&shop, &order, json!({ "lines": [line_of(&pass, 1)] })).await;
    assert_eq!(over["status"], "canceled");
}

#[tokio::test]
async fn a_buyer_cannot_cancel_a_paid_order_that_is_non_returnable_or_past_its_cancel_deadline() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let ticket = shop.site.product_of("Ticket", 5, &json!({ "returnable": false })).await;
    let unpaid = ann.order(&[line_of(&ticket, 1)]).await;
    ann.act(&unpaid, "/cancellations", json!({})).await.is(201);
    ann.mails().await;
    let paid = ann.buy(&[line_of(&ticket, 1)]).await;
    ann.mail().await.says(&["Cannot be canceled once paid"]);
    ann.act(&paid, "/cancellations", json!({})).await.is_problem(409, "not_cancelable");
    shop.act(ORDERS, &paid, "/cancellations", json!({})).await.is(201);

    let until = shop.site.instant(HOUR_MS);
    let lamp = shop.lamp(json!({ "cancel_until": until })).await;
    assert_eq!(lamp["cancel_until"], until);
    let wrong = shop.patch(PRODUCTS, &lamp, json!({ "cancel_until": "tomorrow" })).await;
    assert_eq!(wrong.is_problem(422, "validation_failed")["errors"][0]["pointer"], "/cancel_until");
    let orders = [ann.buy(&[line_of(&lamp, 1)]).await, ann.buy(&[line_of(&lamp, 1)]).await];
    shop.patch(PRODUCTS, &lamp, json!({ "cancel_until": shop.site.instant(0) })).await.is(200);
    ann.act(&orders[0], "/cancellations", json!({})).await.is(201);
    advance(&shop.site, 3_600).await;
    ann.act(&orders[1], "/cancellations", json!({})).await.is_problem(409, "not_cancelable");
}

#[tokio::test]
async fn a_buyer_returns_some_units_and_later_the_rest() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.buy(&[line_of(&lamp, 3)]).await;
    shop.act(ORDERS, &order, "/shipments", json!({})).await.is(201);
    shop.act(ORDERS, &order, "/deliveries", json!({})).await.is(201);
    let ask = async |lines: Value| ann.act(&order, "/returns", json!({ "lines": lines })).await;
    is_invalid(&ask(json!([line_of(&lamp, 4)])).await, "/lines", "not_returnable");
    is_invalid(&ask(json!([])).await, "/lines", "out_of_range");
    let other = shop.site.product("Ticket", 1).await;
    is_invalid(&ask(json!([line_of(&other, 1)])).await, "/lines/0", "not_in_order");
    ann.mails().await;

    let asked = ask(json!([line_of(&lamp, 1)])).await.is(201);
    has(&asked, &json!({ "status": "return_requested", "lines": [{ "returning_quantity": 1 }] }));
    ann.mail().await.says(&["1 x Lamp"]);
    let receive = async || {
        shop.act(ORDERS, &order, "/return-receipts", json!({ "restock": true })).await.is(201)
    };
    assert_eq!(receive().await["status"], "delivered");
    assert_eq!(refunded(&shop, &order).await, 15_000);
    ann.act(&order, "/returns", json!({})).await.is(201);
    assert_eq!(receive().await["status"], "returned");
    assert_eq!(refunded(&shop, &order).await, 45_000);
    has(&shop.stock(&lamp).await, &json!({ "available": 10 }));
}

#[tokio::test]
async fn a_no_shipping_order_marked_as_shipped_still_advances_to_delivered_and_confirmed() {
    let shop = Shop::start().await;
    let ticket = shop.site.product("Ticket", 1).await;
    let order = shop.person("ann").await.buy(&[line_of(&ticket, 1)]).await;
    shop.act(ORDERS, &order, "/shipments", json!({})).await.is(201);
    for (days, status) in [(7, "delivered"), (14, "confirmed")] {
        advance(&shop.site, days * DAY).await;
        has_status(&shop, &order, status).await;
    }
}

#[tokio::test]
async fn a_size_exchange_cannot_take_units_that_waitlisted_buyers_are_waiting_for() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let bo = shop.person("bo").await;
    let (parent, sizes) = shop.runner().await;
    let sale = shop.sale_of_sizes(&parent, &sizes, -1_000).await;
    let [small, medium, large] = [0, 1, 2].map(|at| size(&sale, at));
    let order = ann.buy(&[line_of(&small, 2)]).await;
    let exchange = async |from: &Value, to: &Value, quantity: u32| {
        let body = json!({ "from": from["id"], "to": to["id"], "quantity": quantity });
        shop.act(ORDERS, &order, "/exchanges", body).await
    };
    let lamp = shop.lamp(json!({})).await;
    is_invalid(&exchange(&medium, &small, 1).await, "/from", "not_in_order");
    is_invalid(&exchange(&small, &small, 1).await, "/to", "not_another_variant");
    is_invalid(&exchange(&small, &lamp, 1).await, "/to", "not_another_variant");
    is_invalid(&exchange(&small, &large, 1).await, "/to", "other_price");
    is_invalid(&exchange(&small, &medium, 3).await, "/quantity", "more_than_ordered");
    ann.mails().await;

    let lines = json!([
        { "sale_id": small["id"], "quantity": 1 }, { "sale_id": medium["id"], "quantity": 1 },
    ]);
    let changed = exchange(&small, &medium, 1).await.is(201);
    has(&changed, &json!({ "total": order["total"], "status": "paid", "lines": lines }));
    has(&changed["paid_lines"], &json!([{ "sale_id": small["id"], "quantity": 2 }]));
    ann.mail().await.says(&["An exchange in your order", "41", "42"]);
    let listed = shop.get(&format!("{ORDERS}?sale_id={}", medium["id"].as_str().unwrap())).await;
    has(&listed["data"], &json!([{ "id": order["id"] }]));

    bo.join(&medium, 2).await;
    exchange(&small, &medium, 1).await.is_problem(409, "sold_out");
    shop.act(SALES, &sale, "/closures", json!({})).await.is(201);
    let changed = exchange(&sizes[0], &sizes[1], 1).await.is(201);
    has(&changed["lines"], &json!([{ "product_id": sizes[1]["id"], "quantity": 2 }]));
    has(&shop.stock(&sizes[0]).await, &json!({ "available": 5 }));
    has(&shop.stock(&sizes[1]).await, &json!({ "available": 3 }));
    shop.act(ORDERS, &order, "/shipments", json!({})).await.is(201);
    exchange(&sizes[1], &sizes[0], 1).await.is_problem(409, "wrong_status");
}

#[tokio::test]
async fn a_buyer_is_mailed_the_new_total_when_staff_change_the_address_of_an_unpaid_order() {
    let shop = Shop::start().await;
    let rule = |country: &str, fee: i64| json!({ "countries": [country], "fee": won(fee) });
    shop.set_profile(json!({ "shipping": [rule("KR", 3_000), rule("JP", 9_000)] })).await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    let mut abroad = address();
    (abroad["country"], abroad["city"]) = ("JP".into(), "Tokyo".into());
    let to = path(&order, ORDERS, "/address");
    let body = json!({ "address": abroad });
    shop.send("PUT", &to, &shop.site.admin(), &body).await.is(200);
    ann.mail().await.says(&["Tokyo", "24,000"]);
}
