//! Bank transfers, and the transaction records of payments and refunds.

use crate::scenario::*;

pub(crate) const BANK: &str = "IBAN DE02 1203 0000 0000 2020 51";

/// Starts a Korean shop that takes bank transfers within four days and ships to Korea and Japan.
pub(crate) async fn bank_shop() -> Shop {
    let shop = Shop::start().await;
    let rule = |country: &str, fee: i64, tax: u16| json!({ "countries": [country], "fee": won(fee), "tax_basis_points": tax });
    let shipping = [rule("KR", 3_000, 1_000), rule("JP", 9_000, 800)];
    shop.set_profile(
        json!({ "payment_instructions": BANK, "country": "KR", "shipping": shipping }),
    )
    .await;
    let times = json!({ "pay_within_seconds": 4 * DAY, "transfer_within_seconds": 4 * DAY });
    shop.set(times).await.is(200);
    shop
}

/// Returns a request body with a shipping address in Tokyo.
pub(crate) fn tokyo() -> Value {
    let mut abroad = address();
    (abroad["country"], abroad["city"]) = ("JP".into(), "Tokyo".into());
    json!({ "address": abroad })
}

#[tokio::test]
async fn a_bank_transfer_buyer_is_mailed_the_total_then_one_reminder_then_an_expiry_notice() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann
        .send("POST", "/v1/orders", json!({ "lines": [line_of(&lamp, 1)], "address_later": true }))
        .await
        .is(201);
    ann.mail().await.lacks(&[BANK]);
    let to = path(&order, "/v1/orders", "/address");
    ann.send("PUT", &to, json!({ "address": address() })).await.is(200);
    ann.mail().await.says(&[BANK, "18,000"]);
    ann.send("PUT", &to, tokyo()).await.is(200);
    ann.mail().await.says(&["A new total", BANK, "24,000"]);

    advance(&shop.site, 2 * DAY + 60).await;
    shop.site.mailed(|mail| mail.contains("Reminder").then_some(())).await;
    ann.mail().await.says(&[BANK, "24,000"]);
    advance(&shop.site, 2 * DAY).await;
    has_status(&shop, &order, "expired").await;
    ann.mail().await.says(&["If you have already sent a bank transfer"]);

    let settle = async |body: Value| shop.act(ORDERS, &order, "/settlements", body).await;
    settle(json!({})).await.is_problem(409, "order_not_payable");
    let late = settle(json!({ "late": true, "reference": "A" })).await.is(201);
    has(&late, &json!({ "status": "expired", "payment": { "status": "refund_pending" } }));
    has(&shop.get("/v1/admin/payments").await["data"], &json!([{ "owed": won(24_000) }]));
    ann.mail().await.says(&["Your transfer of", "24,000", "paying it back"]);
    is_invalid(
        &settle(json!({ "late": true, "reference": "A" })).await,
        "/reference",
        "already_recorded",
    );
}

#[tokio::test]
async fn the_mail_about_a_canceled_sale_promises_to_refund_a_bank_transfer_already_sent() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let gig = shop.site.sale(5, 1).await;
    ann.order(&[line_of(&gig, 1)]).await;
    ann.mail().await.says(&[BANK]);
    shop.act(SALES, &gig, "/cancellations", json!({ "reason": "No band." })).await.is(201);
    ann.mail().await.says(&["you get the money back"]).lacks(&["nothing to pay or to refund"]);
}

#[tokio::test]
async fn a_transfer_below_the_order_total_is_recorded_only_if_staff_accept_the_difference() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    let settle = async |body: Value| shop.act(ORDERS, &order, "/settlements", body).await;
    settle(json!({ "amount": 15_000 })).await.is_problem(409, "amount_differs");
    is_invalid(
        &settle(json!({ "amount": 0, "accept_difference": true })).await,
        "/amount",
        "out_of_range",
    );
    for (at, code) in [
        (shop.site.instant(HOUR_MS), "in_the_future"),
        ("2001-01-01T00:00:00Z".into(), "too_long_ago"),
    ] {
        is_invalid(&settle(json!({ "received_at": at })).await, "/received_at", code);
    }
    let short = json!({ "amount": 15_000, "accept_difference": true });
    shop.set(json!({ "refund_limit": 2_999 })).await.is(200);
    let to = path(&order, ORDERS, "/settlements");
    shop.send("POST", &to, &shop.site.operator(), &short)
        .await
        .is_problem(409, "refund_limit_exceeded");
    ann.mails().await;

    has(&settle(short).await.is(201), &json!({ "status": "paid", "total": won(18_000) }));
    ann.mail().await.says(&["15,000 as full payment"]);
    shop.act(ORDERS, &order, "/refunds", json!({ "amount": 15_001 }))
        .await
        .is_problem(409, "refund_exceeds_payment");
    ann.act(&order, "/cancellations", json!({})).await.is(201);
    assert_eq!(refunded(&shop, &order).await, 15_000);
}

#[tokio::test]
async fn each_exported_payment_and_refund_has_its_date_and_tax_country() {
    let shop = bank_shop().await;
    shop.set_profile(json!({ "time_zone": "Asia/Seoul" })).await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let mut body = tokyo();
    body["lines"] = json!([line_of(&lamp, 3)]);
    let order = ann.send("POST", "/v1/orders", body).await.is(201);
    let received_at = shop.site.instant(-48 * HOUR_MS);
    shop.act(ORDERS, &order, "/settlements", json!({ "received_at": received_at })).await.is(201);
    // If a corrected address omits the country, the order keeps its country.
    let mut corrected = tokyo();
    corrected["address"].as_object_mut().unwrap().remove("country");
    ann.send("PUT", &path(&order, "/v1/orders", "/address"), corrected).await.is(200);
    has(
        &ann.get("/v1/orders", &order).await,
        &json!({ "address": { "country": "JP" }, "tax_country": "JP" }),
    );
    advance(&shop.site, DAY).await;
    shop.act(ORDERS, &order, "/refunds", json!({ "lines": [line_of(&lamp, 1)] })).await.is(201);

    let rows = shop.table("transactions").await;
    let row = |kind: &str, amount: &str, tax: &str| json!({ "kind": kind, "order_id": order["id"], "amount": amount, "tax": tax, "currency": "KRW", "tax_country": "JP" });
    has(&rows, &json!([row("payment", "54000", "4000"), row("refund", "-15000", "-1111")]));
    assert_eq!(rows[0]["at"], received_at);
    let revenue = shop.get("/v1/admin/revenue").await;
    for (row, sum) in rows
        .as_array()
        .unwrap()
        .iter()
        .zip([json!({ "paid": won(54_000) }), json!({ "refunded": won(15_000) })])
    {
        let day = revenue["days"].as_array().unwrap().iter().find(|it| it["date"] == row["day"]);
        has(day.expect("the day has revenue"), &sum);
    }
    let since = shop.table(&format!("transactions?after={}", shop.site.instant(-HOUR_MS))).await;
    has(&since, &json!([{ "kind": "refund" }]));
    assert_eq!(shop.table("orders").await[0]["tax_country"], "JP");
}

#[tokio::test]
async fn the_transaction_export_includes_payments_and_refunds_from_before_feature_level_4() {
    let shop = Shop::at(Level::THIRD).await;
    let ann = shop.guest();
    let lamp = shop.lamp(json!({})).await;
    let order = ann.buy(&[line_of(&lamp, 2)]).await;
    shop.act(ORDERS, &order, "/refunds", json!({ "amount": 1_000 })).await.is(201);
    shop.site.finalize_upgrade().await;
    advance(&shop.site, 1).await;
    shop.act(ORDERS, &order, "/refunds", json!({ "amount": 2_000 })).await.is(201);
    has(
        &shop.table("transactions").await,
        &json!([{ "amount": "30000" }, { "amount": "-1000" }, { "amount": "-2000" }]),
    );
}
