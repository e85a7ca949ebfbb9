//! What an order and its mails say: its actions, its times, and the terms that its buyer agreed to.

use crate::scenario::*;
use crate::transfers::balance::transfer;
use crate::transfers::records::{BANK, bank_shop, tokyo};

async fn hold(buyer: &Person<'_>, offer: &Value) -> Value {
    let body = json!({ "lines": [line_of(offer, 1)], "address": address(), "short_hold": true });
    buyer.send("POST", "/v1/orders", body).await.is(201)
}

async fn as_staff(shop: &Shop, order: &Value) -> Value {
    shop.get(&path(order, ORDERS, "")).await
}

#[tokio::test]
async fn an_order_lists_its_available_actions_and_records_the_time_of_each_step() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = hold(&ann, &lamp).await;
    assert!(
        order["reservation"] == true && order["pay_by"].as_str() < order["full_pay_by"].as_str()
    );
    assert_eq!((order.get("bound_at"), order.get("actions")), (None, None));
    assert_eq!(
        ann.get("/v1/orders", &order).await["actions"],
        json!(["commit", "pay", "set_address", "cancel"])
    );
    assert_eq!(shop.table("orders?reservation=true").await[0]["reservation"], "true");
    assert_eq!(shop.get("/v1/admin/awaited-transfers").await["data"], json!([]));

    let committed = ann.act(&order, "/commitments", json!({})).await.is(201);
    has(
        &committed,
        &json!({ "pay_by": order["full_pay_by"], "bound_at": committed["committed_at"] }),
    );
    has(
        &shop.get("/v1/admin/awaited-transfers").await,
        &json!({ "data": [{ "id": order["id"] }] }),
    );
    let unreadable =
        shop.site.get("/v1/admin/awaited-transfers?limit=ten").token(&shop.site.admin());
    assert_eq!(unreadable.send().await.json()["errors"][0]["pointer"], "/query/limit");
    shop.act(ORDERS, &order, "/settlements", json!({})).await.is(201);
    let paid = json!([
        "set_address",
        "cancel",
        "record_transfer",
        "reverse_transfer",
        "pack",
        "ship",
        "refund"
    ]);
    assert_eq!(as_staff(&shop, &order).await["actions"], paid);

    shop.act(ORDERS, &order, "/shipments", json!({ "tracking_no": "1Z1" })).await.is(201);
    let moved = shop.act(ORDERS, &order, "/redirections", tokyo()).await.is(201);
    has(&moved, &json!({ "status": "shipping", "total": order["total"] }));
    shop.act(ORDERS, &order, "/deliveries", json!({})).await.is(201);
    shop.act(ORDERS, &order, "/redirections", tokyo()).await.is_problem(409, "wrong_status");
    let confirmed = ann.act(&order, "/receptions", json!({})).await.is(201);
    has(
        &confirmed,
        &json!({ "status": "confirmed", "arrived": true, "bound_at": committed["committed_at"] }),
    );
    let times = ["bound_at", "paid_at", "shipped_at", "readdressed_at", "delivered_at"];
    assert!(times.map(|it| confirmed[it].as_str().unwrap()).is_sorted());
}

#[tokio::test]
async fn the_confirmation_mail_has_the_terms_that_applied_when_the_order_became_binding() {
    let shop = bank_shop().await;
    let promise = async |time: &str| {
        shop.set_profile(
            json!({ "delivery_time": time, "pages": { "terms": time }, "withdrawal": true }),
        )
        .await;
    };
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    promise("5 days").await;
    let order = hold(&ann, &lamp).await;
    promise("2 days").await;
    transfer(&shop, &order, json!({ "amount": 6_000 })).await.is(201);
    ann.mail().await.says(&["2 days", BANK]);
    promise("9 weeks").await;
    transfer(&shop, &order, json!({ "amount": 6_000 })).await.is(201);
    ann.mail().await.says(&["₩12,000"]).lacks(&["2 days", "9 weeks"]);
    transfer(&shop, &order, json!({ "amount": 7_000 })).await.is(201);
    ann.mail().await.says(&["is paid", "2 days", "₩1,000 more"]).lacks(&["9 weeks"]);
    let with_terms = shop
        .site
        .mails()
        .iter()
        .filter(|it| it.contains("Content-Disposition: attachment"))
        .count();
    assert_eq!(with_terms, 2);

    shop.act(ORDERS, &order, "/transfer-reversals", json!({ "number": 3, "amount": 9_000 }))
        .await
        .is(201);
    ann.mail().await.says(&["have corrected that", "₩3,000"]).lacks(&["₩2,000"]);
}

#[tokio::test]
async fn staff_cannot_mark_a_zero_price_reservation_as_paid() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let gift = shop.lamp(json!({ "price": won(0) })).await;
    let body = json!({ "lines": [line_of(&gift, 1)], "address": address(), "reserve": true });
    let order = ann.send("POST", "/v1/orders", body).await.is(201);
    for body in [json!({}), json!({ "amount": 5, "accept_difference": true })] {
        shop.act(ORDERS, &order, "/settlements", body).await.is_problem(409, "order_not_payable");
    }
}

#[tokio::test]
async fn order_search_stops_matching_a_bank_transfer_reference_once_its_buyer_is_erased() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    transfer(&shop, &order, json!({ "amount": 18_000, "reference": "Annabel Quist" }))
        .await
        .is(201);
    let search = async |text: &str| {
        shop.send("POST", "/v1/admin/order-searches", &shop.site.admin(), &json!({ "text": text }))
            .await
            .is(200)
    };
    let line = format!("Order {} thanks", order["number"].as_str().unwrap().replacen('0', "", 1));
    has(&search(&line).await, &json!({ "similar": true, "orders": [{ "id": order["id"] }] }));
    has(&search("Annabel Quist").await, &json!({ "orders": [{ "id": order["id"] }] }));

    for step in ["/shipments", "/deliveries"] {
        shop.act(ORDERS, &order, step, json!({})).await.is(201);
    }
    ann.act(&order, "/receptions", json!({})).await.is(201);
    let before = shop.table("transactions").await;
    let erase = firstcome_domain::command::UserErase {
        id: order["customer_id"].as_str().unwrap().parse().unwrap(),
        if_version: None,
    };
    let command = firstcome_domain::Command::new(
        firstcome_testing::history::ADMIN,
        firstcome_domain::Action::UserErase(erase),
    );
    shop.site.node.propose(command).await.unwrap();
    assert_eq!(search("Annabel Quist").await["orders"], json!([]));
    assert!(!as_staff(&shop, &order).await.to_string().contains("Quist"));
    assert_eq!(
        shop.table("transactions").await.as_array().unwrap().len(),
        before.as_array().unwrap().len()
    );
}

#[tokio::test]
async fn address_changes_rebook_a_partial_payment_to_another_tax_country_at_most_three_times() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    transfer(&shop, &order, json!({ "amount": 6_000 })).await.is(201);
    for body in [tokyo(), json!({ "address": address() })].iter().cycle().take(10) {
        let mut body = body.clone();
        body["address"].as_object_mut().unwrap().entry("country").or_insert(json!("KR"));
        ann.send("PUT", &path(&order, "/v1/orders", "/address"), body).await.is(200);
    }
    assert_eq!(shop.table("transactions").await.as_array().unwrap().len(), 1 + 3 * 2);
    transfer(&shop, &order, json!({ "amount": 12_000 })).await.is(201);
    let rows = shop.table("transactions").await;
    let sum = |country: &str| -> i64 {
        let rows = rows.as_array().unwrap().iter().filter(|it| it["tax_country"] == country);
        rows.map(|it| it["amount"].as_str().unwrap().parse::<i64>().unwrap()).sum()
    };
    assert_eq!((sum("KR"), sum("JP")), (18_000, 0));
}

#[tokio::test]
async fn extending_a_sales_payment_deadline_reports_how_many_orders_already_have_a_later_one() {
    let shop = bank_shop().await;
    let (parent, sizes) = shop.runner().await;
    let sale = shop.sale_of_sizes(&parent, &sizes, 0).await;
    shop.person("ann")
        .await
        .order(&[line_of(&size(&sale, 0), 1), line_of(&size(&sale, 1), 1)])
        .await;
    let extend = async |days: i64| {
        let body = json!({ "pay_by": shop.site.instant(days * 24 * HOUR_MS) });
        shop.act(SALES, &sale, "/extensions", body).await.is(201)["later_orders"].take()
    };
    assert_eq!((extend(1).await, extend(5).await), (json!(1), Value::Null));
}

#[tokio::test]
async fn the_daily_admin_mail_lists_expected_bank_transfers_even_if_nothing_else_is_pending() {
    let shop = bank_shop().await;
    crate::accounts::admin(&shop.site).await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let later = ann.order(&[line_of(&lamp, 1)]).await;
    let sooner = ann.order(&[line_of(&lamp, 1)]).await;
    shop.act(ORDERS, &later, "/extensions", json!({ "add_seconds": 3_600 })).await.is(201);
    advance(&shop.site, DAY).await;
    let mail =
        shop.site.mailed(|it| it.contains("Subject: Today at").then(|| Mail::parse(it))).await;
    let at = |order: &Value| {
        mail.0.find(&format!("{}: ₩18,000", order["number"].as_str().unwrap())).unwrap()
    };
    assert!(at(&sooner) < at(&later), "{}", mail.0);
}
