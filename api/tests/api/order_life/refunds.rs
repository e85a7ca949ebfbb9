//! Tests full and partial refunds by staff. A refund is recorded separately from a return of goods.

use firstcome_domain::Role;
use serde_json::{Value, json};

use super::{Lamps, invalid};
use crate::site::path;

/// The amounts of an order's refunds.
fn amounts(order: &Value) -> Vec<i64> {
    let refunds = order["payment"]["refunds"].as_array().unwrap().iter();
    refunds.map(|refund| refund["amount"]["amount"].as_i64().unwrap()).collect()
}

#[tokio::test]
async fn a_paid_order_can_be_fully_refunded_at_every_stage_of_shipping_and_return() {
    let shop = Lamps::start().await;
    for (status, restock, ends, stock) in [
        ("paid", None, "canceled", [5, 0, 0]),
        ("paid", Some(false), "canceled", [4, 0, 1]),
        ("shipping", None, "canceled", [3, 0, 2]),
        ("shipping", Some(true), "canceled", [3, 0, 2]),
        ("delivered", None, "returned", [2, 0, 3]),
        ("return_requested", Some(true), "returned", [2, 0, 3]),
        ("confirmed", None, "confirmed", [1, 0, 4]),
    ] {
        let order = shop.order_in(status, 1).await;
        let body = restock.map_or_else(|| json!({}), |restock| json!({ "restock": restock }));
        let refunded = shop.staff(&order, "/refunds", body).await.is(201);
        assert_eq!(refunded["status"], ends, "{status}");
        assert_eq!((amounts(&refunded), shop.stock().await), (vec![15_000], stock), "{status}");
        assert_eq!(refunded["payment"]["status"], "refund_pending");
        let more = shop.staff(&order, "/refunds", json!({ "amount": 1 })).await;
        more.is_problem(409, "refund_exceeds_payment");
    }
}

#[tokio::test]
async fn partial_refunds_add_up_and_a_cancellation_refunds_the_remainder() {
    let shop = Lamps::start().await;
    let order = shop.order_in("paid", 3).await;
    let dent = json!({ "amount": 2_000, "reason": "Dented box" });
    let part = shop.staff(&order, "/refunds", dent).await.is(201);
    assert_eq!([&part["status"], &part["payment"]["status"]], ["paid", "paid"]);
    assert_eq!(part["payment"]["refunds"][0]["reason"], "Dented box");
    assert_eq!(part["payment"]["captures"][0]["refund"], "none");
    assert_eq!(shop.stock().await, [2, 3, 0]);

    let by_product = json!([{ "product_id": shop.product["id"], "quantity": 1 }]);
    let broken = json!({ "lines": by_product, "restock": false });
    let part = shop.staff(&order, "/refunds", broken).await.is(201);
    assert_eq!(part["lines"][0]["refunded_quantity"], 1);
    assert_eq!(part["payment"]["refundable"]["amount"], 28_000);
    assert_eq!(shop.events("order.units_refunded").await[0]["data"]["lines"][0]["quantity"], 1);

    let canceled = shop.own(&order, "/cancellations").await.is(201);
    assert_eq!(amounts(&canceled), [2_000, 15_000, 28_000]);
    assert_eq!(shop.stock().await, [4, 0, 1]);
}

#[tokio::test]
async fn refunding_a_whole_order_ends_it_as_canceled_if_unshipped_or_as_returned_if_delivered() {
    let shop = Lamps::start().await;
    let order = shop.order_in("paid", 1).await;
    let all = shop.staff(&order, "/refunds", json!({ "amount": 15_000 })).await.is(201);
    assert_eq!((&all["status"], shop.stock().await), (&json!("canceled"), [5, 0, 0]));

    let order = shop.order_in("delivered", 1).await;
    let less_a_fee = json!({ "lines": shop.lines(1), "amount": 12_000 });
    let returned = shop.staff(&order, "/refunds", less_a_fee).await.is(201);
    assert_eq!((&returned["status"], amounts(&returned)), (&json!("returned"), vec![12_000]));
    let rest = shop.staff(&order, "/refunds", json!({})).await.is(201);
    assert_eq!((amounts(&rest), shop.stock().await), (vec![12_000, 3_000], [4, 0, 1]));
}

#[tokio::test]
async fn the_refund_limit_for_support_staff_applies_to_the_sum_of_all_refunds_of_an_order() {
    let shop = Lamps::start().await;
    shop.set(json!({ "refund_limit": 1_000 })).await.is(200);
    let paid = shop.order_in("paid", 1).await;
    let returned = shop.order_in("return_requested", 1).await;
    let support = async |order: &Value, step: &str, body: Value| {
        let token = shop.site.token(9, Role::Support);
        shop.post(&token, &path(order, "/v1/admin/orders", step), body).await
    };
    support(&paid, "/refunds", json!({ "amount": 600 })).await.is(201);
    for refused in [
        support(&paid, "/refunds", json!({ "amount": 401 })).await,
        support(&paid, "/cancellations", json!({})).await,
        support(&returned, "/return-receipts", json!({ "restock": true })).await,
    ] {
        refused.is_problem(409, "refund_limit_exceeded");
    }
    support(&paid, "/refunds", json!({ "amount": 400 })).await.is(201);
    support(&shop.unpaid(1).await, "/cancellations", json!({})).await.is(201);
    assert_eq!(amounts(&shop.own(&paid, "/cancellations").await.is(201)), [600, 400, 14_000]);
}

#[tokio::test]
async fn an_invalid_refund_request_is_refused_with_the_field_at_fault_and_changes_nothing() {
    let shop = Lamps::start().await;
    let order = shop.order_in("paid", 2).await;
    let other = shop.site.product("Hat", 1).await;
    for (body, error) in [
        (json!({ "amount": 0 }), "/amount out_of_range"),
        (json!({ "amount": -5 }), "/amount out_of_range"),
        (json!({ "amount": null }), "/amount "),
        (json!({ "amount": 1.5 }), "/amount "),
        (json!({ "lines": [] }), "/lines out_of_range"),
        (json!({ "lines": shop.lines(0) }), "/lines/0/quantity out_of_range"),
        (json!({ "lines": [{ "sale_id": "nope", "quantity": 1 }] }), "/lines/0 not_in_order"),
        (
            json!({ "lines": [{ "product_id": other["id"], "quantity": 1 }] }),
            "/lines/0 not_in_order",
        ),
        (json!({ "amount": 1, "restock": true }), "/restock no_units"),
        (json!({ "reason": "x".repeat(201) }), "/reason too_long"),
    ] {
        let found = invalid(&shop.staff(&order, "/refunds", body.clone()).await);
        assert!(found.starts_with(error), "{body}: {found}");
    }
    for body in [json!({ "amount": 30_001 }), json!({ "lines": shop.lines(3) })] {
        let problem = shop.staff(&order, "/refunds", body).await;
        assert_eq!(
            problem.is_problem(409, "refund_exceeds_payment")["refundable"]["amount"],
            30_000
        );
    }
    assert_eq!(shop.read(&order).await["version"], order["version"]);
    let unpaid = shop.unpaid(1).await;
    shop.staff(&unpaid, "/refunds", json!({ "amount": 1 })).await.is_problem(409, "wrong_status");
}

#[tokio::test]
async fn a_repeated_refund_takes_effect_once() {
    let shop = Lamps::start().await;
    let path = path(&shop.order_in("shipping", 1).await, "/v1/admin/orders", "/refunds");
    let send = async || {
        let ask = shop.site.post(&path).token(&shop.site.admin()).key("once");
        amounts(&ask.json(&json!({ "amount": 500 })).send().await.is(201))
    };
    assert_eq!([send().await, send().await], [[500], [500]]);
}
