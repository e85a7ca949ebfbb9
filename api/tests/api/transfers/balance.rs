//! Bank transfers as a balance, `If-Match` on orders, and the summary of a month.

use crate::scenario::*;
use crate::transfers::records::{BANK, bank_shop, tokyo};

/// Records an incoming bank transfer for `order`, as staff.
pub(crate) async fn transfer(shop: &Shop, order: &Value, body: Value) -> Reply {
    shop.act(ORDERS, order, "/transfers", body).await
}

#[tokio::test]
async fn a_buyer_who_transfers_too_little_or_too_much_is_mailed_the_difference() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    ann.mails().await;
    let part = transfer(&shop, &order, json!({ "amount": 10_000, "reference": "A" })).await.is(201);
    has(&part, &json!({ "status": "payment_pending", "payment": { "missing": won(8_000) } }));
    ann.mail().await.says(&["8,000 is still missing", BANK]);
    for (body, pointer, code) in [
        (json!({ "amount": 1, "reference": "A" }), "/reference", "already_recorded"),
        (json!({ "amount": 0 }), "/amount", "out_of_range"),
        (json!({ "amount": i64::MAX }), "/amount", "out_of_range"),
        (
            json!({ "amount": 1, "received_at": shop.site.instant(HOUR_MS) }),
            "/received_at",
            "in_the_future",
        ),
    ] {
        is_invalid(&transfer(&shop, &order, body).await, pointer, code);
    }
    let keyless = shop.site.post(&path(&order, ORDERS, "/transfers")).token(&shop.site.admin());
    keyless.json(&json!({ "amount": 1 })).send().await.is_problem(400, "idempotency_key_required");

    has(
        &transfer(&shop, &order, json!({ "amount": 26_000 })).await.is(201),
        &json!({ "status": "paid" }),
    );
    ann.mail().await.says(&["18,000 more than order"]);
    has(&shop.get("/v1/admin/payments").await["data"], &json!([{ "owed": won(18_000) }]));
    let paid_back = json!({ "outcome": "refunded", "reason": "sent by transfer" });
    shop.act("/v1/admin/payments", &order["payment"], "/resolutions", paid_back).await.is(201);
    let now = ann.get("/v1/orders", &order).await;
    has(
        &now,
        &json!({ "status": "paid", "refunded_tax": won(0), "payment": { "refundable": won(18_000) } }),
    );
    assert!(now["payment"]["transfers"][0]["reference"].is_null(), "{now}");
    let reversal = shop.act(ORDERS, &order, "/transfer-reversals", json!({ "number": 2 })).await;
    reversal.is_problem(409, "not_reversible");
}

#[tokio::test]
async fn reinstating_an_expired_order_with_a_full_transfer_sends_one_mail_without_bank_details() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    advance(&shop.site, 5 * DAY).await;
    has_status(&shop, &order, "expired").await;
    ann.mails().await;
    let short = transfer(&shop, &order, json!({ "amount": 17_999, "reinstate": true })).await;
    short.is_problem(409, "amount_differs");
    let new = transfer(&shop, &order, json!({ "amount": 18_000, "reinstate": true })).await.is(201);
    has(&new, &json!({ "status": "paid", "reinstates": order["id"] }));
    ann.mail().await.lacks(&[BANK]);
    has(&shop.table("transactions").await, &json!([{ "kind": "payment", "amount": "18000" }]));
}

#[tokio::test]
async fn reinstating_a_partly_paid_order_sends_one_mail_that_asks_for_the_remaining_amount() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    advance(&shop.site, 5 * DAY).await;
    has_status(&shop, &order, "expired").await;
    transfer(&shop, &order, json!({ "amount": 10_000 })).await.is(201);
    ann.mails().await;
    shop.act(ORDERS, &order, "/reinstatements", json!({})).await.is(201);
    ann.mail().await.says(&[
        "earlier order, we have received ₩10,000",
        "Instead of paying it back",
        "placed it again",
        "₩8,000",
        BANK,
    ]);
}

#[tokio::test]
async fn a_reinstated_order_is_paid_with_the_late_transfer_for_its_expired_order() {
    for (amount, surplus) in [(18_000, 0), (20_000, 2_000)] {
        let shop = bank_shop().await;
        let ann = shop.person("ann").await;
        let lamp = shop.lamp(json!({})).await;
        let order = ann.order(&[line_of(&lamp, 1)]).await;
        advance(&shop.site, 5 * DAY).await;
        has_status(&shop, &order, "expired").await;
        let late = transfer(&shop, &order, json!({ "amount": amount })).await.is(201);
        ann.mails().await;
        advance(&shop.site, DAY).await;

        let new = shop.act(ORDERS, &order, "/reinstatements", json!({})).await.is(201);
        let arrived_at = &late["payment"]["transfers"][0]["received_at"];
        has(&new, &json!({ "status": "paid", "paid_at": arrived_at }));
        ann.mail().await.lacks(&[BANK, "Please pay"]);
        let owing = shop.get("/v1/admin/payments").await["data"].take();
        assert_eq!(owing.as_array().unwrap().len(), usize::from(surplus > 0), "{owing}");
        assert!(!owing.to_string().contains(order["id"].as_str().unwrap()), "{owing}");
    }
}

#[tokio::test]
async fn changing_the_tax_country_of_a_partly_paid_order_adds_correction_transactions() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    transfer(&shop, &order, json!({ "amount": 10_000 })).await.is(201);
    ann.mails().await;
    ann.send("PUT", &path(&order, "/v1/orders", "/address"), tokyo()).await.is(200);
    has(
        &shop.table("transactions").await,
        &json!([
            { "kind": "payment", "amount": "10000", "tax_country": "KR" },
            { "kind": "correction", "amount": "-10000", "tax_country": "KR" },
            { "kind": "correction", "amount": "10000", "tax_country": "JP" },
        ]),
    );
    ann.mail().await.says(&["we have received ₩10,000", "₩14,000", BANK]);
}

#[tokio::test]
async fn undoing_a_mistaken_transfer_removes_it_from_the_monthly_summary_and_cancels_its_refund() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    let [wrong, right] = [-100, -50]
        .map(|days| format!("{}-15T12:00:00Z", &shop.site.instant(days * 24 * HOUR_MS)[..7]));
    transfer(&shop, &order, json!({ "amount": 180_000, "received_at": wrong })).await.is(201);
    transfer(&shop, &order, json!({ "amount": 18_000, "received_at": right })).await.is(201);
    ann.mails().await;
    let reverse = async |number| {
        shop.act(ORDERS, &order, "/transfer-reversals", json!({ "number": number })).await.is(201)
    };
    assert_eq!(reverse(1).await["paid_at"].as_str().unwrap()[..10], right[..10]);
    ann.mail().await.says(&["by mistake", "No repayment"]);
    let lines = async |day: &str| {
        shop.get(&format!("/v1/admin/month-summary?month={}", &day[..7])).await["lines"].take()
    };
    assert_eq!([lines(&wrong).await, lines(&shop.site.instant(0)).await], [json!([]), json!([])]);
    has(&lines(&right).await, &json!([{ "total": { "gross": won(18_000), "tax": won(1_636) } }]));

    // The money was meant for another order, so this one awaits payment again.
    has(&reverse(2).await, &json!({ "status": "payment_pending" }));
    ann.mail().await.says(&["by mistake", "18,000"]);
    assert_eq!(lines(&right).await, json!([]));
}

#[tokio::test]
async fn every_endpoint_that_changes_an_order_supports_if_match_with_the_orders_etag() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.buy(&[line_of(&lamp, 1)]).await;
    let admin = shop.site.admin();
    let seen = shop.site.get(&path(&order, ORDERS, "")).token(&admin).send().await;
    let refund = async |key: &str| {
        let ask = shop.site.post(&path(&order, ORDERS, "/refunds")).token(&admin).key(key);
        ask.header("if-match", seen.header("etag").unwrap())
            .json(&json!({ "amount": 500 }))
            .send()
            .await
    };
    let first = refund("first").await.is(201);
    refund("second").await.is_problem(412, "version_mismatch");
    assert_eq!(refund("first").await.is(201)["version"], first["version"]);
    assert_eq!(refunded(&shop, &order).await, 500);

    let document = shop.get("/openapi.json").await;
    for (route, item) in document["paths"].as_object().unwrap() {
        let changes = route.contains("/orders/{id}/") && !route.ends_with("/reveals");
        assert!(!changes || item.to_string().contains("If-Match"), "{route}");
    }
}

#[tokio::test]
async fn the_monthly_summary_matches_the_transactions_from_before_and_after_an_upgrade() {
    let shop = Shop::at(Level::FOURTH).await;
    shop.set_profile(json!({ "country": "KR" })).await;
    // The test starts on the first day of a month, so that it cannot run into the next.
    let month = || shop.site.instant(0)[..7].to_owned();
    let last_month = month();
    while month() == last_month {
        advance(&shop.site, DAY).await;
    }
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({ "tax_basis_points": 2_000 })).await;
    let book = shop.lamp(json!({ "tax_basis_points": 0 })).await;
    let early = ann.buy(&[line_of(&lamp, 2), line_of(&book, 1)]).await;
    shop.site.finalize_upgrade().await;
    shop.act(ORDERS, &early, "/refunds", json!({ "lines": [line_of(&lamp, 1)] })).await.is(201);
    let later = ann.order(&[line_of(&lamp, 1)]).await;
    transfer(&shop, &later, json!({ "amount": 15_700 })).await.is(201);

    let row = |rate: &str, sales: &str, refunds: &str, net: &str, tax: &str| json!({ "month": month(), "tax_country": "KR", "tax_basis_points": rate, "sales_gross": sales, "refunds_gross": refunds, "net": net, "tax": tax });
    let rows = shop.table("month-summary").await;
    has(
        &rows,
        &json!([
            row("", "700", "-700", "0", "0"),
            row("0", "15000", "0", "15000", "0"),
            row("2000", "45000", "-15000", "25000", "5000")
        ]),
    );
    let sum = |rows: &Value, column: &str| -> i64 {
        rows.as_array()
            .unwrap()
            .iter()
            .map(|it| it[column].as_str().unwrap().parse::<i64>().unwrap())
            .sum()
    };
    let transactions = shop.table("transactions").await;
    assert_eq!(
        (sum(&rows, "gross"), sum(&rows, "tax")),
        (sum(&transactions, "amount"), sum(&transactions, "tax"))
    );
    assert_eq!(
        shop.get(&format!("/v1/admin/month-summary?month={last_month}")).await["lines"],
        json!([])
    );
    for wrong in ["2026-13", "2026", "12/2026", "9999-12"] {
        let reply = shop
            .site
            .get(&format!("/v1/admin/month-summary?month={wrong}"))
            .token(&shop.site.admin())
            .send()
            .await;
        is_invalid(&reply, "/query/month", "invalid");
    }
}

#[tokio::test]
async fn staff_can_correct_the_amount_or_date_of_a_bank_transfer_even_after_the_order_has_shipped()
{
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    let [wrong, right] = [-100, -50]
        .map(|days| format!("{}-15T12:00:00Z", &shop.site.instant(days * 24 * HOUR_MS)[..7]));
    transfer(&shop, &order, json!({ "amount": 18_000, "received_at": wrong })).await.is(201);
    shop.act(ORDERS, &order, "/shipments", json!({})).await.is(201);
    ann.mails().await;
    let correct = async |body| shop.act(ORDERS, &order, "/transfer-reversals", body).await;
    is_invalid(&correct(json!({ "number": 1, "amount": 0 })).await, "/amount", "out_of_range");
    let short = correct(json!({ "number": 1, "amount": 12_000 })).await.is(201);
    has(&short, &json!({ "status": "shipping", "payment": { "missing": won(6_000) } }));
    ann.mail().await.says(&["by mistake", "6,000"]);
    correct(json!({ "number": 2, "received_at": right })).await.is(201);
    let lines = async |day: &str| {
        shop.get(&format!("/v1/admin/month-summary?month={}", &day[..7])).await["lines"].take()
    };
    assert_eq!(lines(&wrong).await, json!([]));
    has(&lines(&right).await, &json!([{ "total": { "gross": won(12_000), "tax": won(1_091) } }]));
    assert!(ann.mails().await.is_empty());
}

#[tokio::test]
async fn reinstating_an_expired_order_carries_over_its_partial_payment_and_the_payment_date() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    let part = transfer(&shop, &order, json!({ "amount": 10_000 })).await.is(201);
    advance(&shop.site, 5 * DAY).await;
    let new = shop.act(ORDERS, &order, "/reinstatements", json!({})).await.is(201);
    assert_eq!(new["payment"]["missing"], won(8_000));
    assert_eq!(shop.get("/v1/admin/payments").await["data"], json!([]));
    let at = &part["payment"]["transfers"][0]["received_at"];
    let paid = transfer(&shop, &new, json!({ "amount": 8_000, "received_at": at })).await.is(201);
    assert_eq!(&paid["paid_at"], at);
}

#[tokio::test]
async fn a_return_cancels_the_debt_of_an_order_that_shipped_without_its_money() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    for (right, returned) in [(json!(18_000), 1), (Value::Null, 2)] {
        let order = ann.order(&[line_of(&lamp, 2)]).await;
        transfer(&shop, &order, json!({ "amount": 33_000 })).await.is(201);
        for step in ["/shipments", "/deliveries"] {
            shop.act(ORDERS, &order, step, json!({})).await.is(201);
        }
        ann.mails().await;
        let correction = json!({ "number": 1, "amount": right });
        shop.act(ORDERS, &order, "/transfer-reversals", correction).await.is(201);
        ann.mail().await.says(&["still missing", BANK]);
        ann.act(&order, "/returns", json!({ "lines": [line_of(&lamp, returned)] })).await.is(201);
        let back = shop.act(ORDERS, &order, "/return-receipts", json!({ "restock": true })).await;
        let payment = back.is(201)["payment"].take();
        for field in ["missing", "owed_back", "waived"] {
            assert!(payment[field].is_null(), "{payment}");
        }
    }
    assert_eq!(shop.get("/v1/admin/payments?attention=review").await["data"], json!([]));
}

#[tokio::test]
async fn a_reversal_after_a_move_to_another_country_books_nothing_there_in_an_earlier_month() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let order = ann.order(&[line_of(&shop.lamp(json!({})).await, 1)]).await;
    let then = format!("{}-15T12:00:00Z", &shop.site.instant(-50 * 24 * HOUR_MS)[..7]);
    transfer(&shop, &order, json!({ "amount": 18_000, "received_at": then })).await.is(201);
    let moved = shop.site.ask("PUT", &path(&order, ORDERS, "/address")).token(&shop.site.admin());
    moved.key("move").json(&tokyo()).send().await.is(200);
    shop.act(ORDERS, &order, "/transfer-reversals", json!({ "number": 1 })).await.is(201);
    for (day, gross) in [(then, 18_000), (shop.site.instant(0), -18_000)] {
        let month = shop.get(&format!("/v1/admin/month-summary?month={}", &day[..7])).await;
        has(&month["lines"], &json!([{ "country": "KR", "total": { "gross": won(gross) } }]));
    }
}
