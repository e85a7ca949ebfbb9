//! Tests searching for orders by the details that a buyer or a bank statement provides.

use crate::scenario::*;

#[tokio::test]
async fn an_order_is_found_by_number_name_phone_tracking_number_or_reference() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let mut address = address();
    (address["recipient"], address["phone"]) = ("Anna Müller".into(), "+49 171 2345999".into());
    let order = ann
        .send("POST", "/v1/orders", json!({ "lines": [line_of(&lamp, 1)], "address": address }))
        .await
        .is(201);
    shop.act(
        ORDERS,
        &order,
        "/transfers",
        json!({ "amount": 15_000, "reference": "Statement 12/4" }),
    )
    .await
    .is(201);
    shop.act(ORDERS, &order, "/shipments", json!({ "tracking_no": "1Z999AA10123" })).await.is(201);
    ann.buy(&[line_of(&lamp, 1)]).await;
    let search = async |body: Value| {
        shop.send("POST", "/v1/admin/order-searches", &shop.site.admin(), &body).await
    };

    let quoted = format!("Order {} thanks", order["number"].as_str().unwrap());
    has(
        &search(json!({ "text": quoted })).await.is(200),
        &json!({ "orders": [{ "id": order["id"] }], "searched": 0 }),
    );
    for text in ["MUELLER", "anna muller", "0171 2345999", "1z 999 aa10123", "statement 12/4"] {
        let found = search(json!({ "text": text })).await.is(200);
        has(
            &found,
            &json!({ "orders": [{ "id": order["id"] }], "searched": 2, "searched_back_to": order["placed_at"] }),
        );
    }
    has(
        &search(json!({ "text": "Meier" })).await.is(200),
        &json!({ "orders": [], "continue_before": null }),
    );
    let audit = shop.get("/v1/admin/audit-log?limit=100").await.to_string();
    assert_eq!((audit.matches("OrdersSearch").count(), audit.contains("MUELLER")), (6, false));

    for id in [&order["id"], &order["payment"]["id"]] {
        has(
            &search(json!({ "text": id })).await.is(200)["orders"],
            &json!([{ "id": order["id"] }]),
        );
    }
    let by_email = search(json!({ "text": "From: <ann@example.com>" })).await.is(200);
    has(&by_email["orders"], &json!([{}, { "id": order["id"] }]));

    is_invalid(&search(json!({ "text": "a".repeat(201) })).await, "/text", "too_long");
    is_invalid(&search(json!({ "text": "Anna", "before": "ord_1" })).await, "/before", "invalid");
    ann.send("POST", "/v1/admin/order-searches", json!({ "text": "Anna" }))
        .await
        .is_problem(403, "permission_denied");
}
