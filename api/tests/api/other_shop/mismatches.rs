//! The two shops disagree about an order, and staff resolve the mismatch.

use super::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_custom_woocommerce_order_status_counts_as_paid_if_the_order_has_a_payment_date() {
    let pair = Pair::start().await;
    let ann = pair.shop.person("ann").await;
    let (order, id) = pair.at_the_form(&ann).await;
    pair.woo.books().finish(id, Gateway::Card("pre-ordered"));
    pair.reads(&order, json!({ "order_status": "paid", "review": null })).await;

    let payment = ann.get("/v1/payments", &order["payment"]).await;
    let page = format!("{}/checkout/order-received/{id}/?key=wc_order_{id}", pair.woo.url);
    assert_eq!(payment["external"]["url"], page);
    assert_eq!(pair.woo.books().orders[id - 1]["meta_data"][0]["value"], order["number"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_canceled_order_that_is_reopened_in_woocommerce_is_put_on_hold_until_staff_reinstate_it()
{
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let (mut order, id) = pair.paid(&ann).await;
    pair.woo.books().set(id, "cancelled");
    pair.reads(&order, json!({ "review": "closed_elsewhere" })).await;
    pair.woo.books().set(id, "processing");
    pair.reads(&order, json!({ "review": null })).await;
    shop.act(ORDERS, &order, "/cancellations", json!({}))
        .await
        .is_problem(409, "handled_elsewhere");

    // The second iteration uses the reinstated order. WooCommerce still refers to it by the
    // original order's id.
    for _ in 0..2 {
        pair.woo.books().set(id, "cancelled");
        pair.reads(&order, json!({ "review": "closed_elsewhere" })).await;
        shop.act(ORDERS, &order, "/cancellations", json!({})).await.is(201);
        has(&shop.stock(&pair.lamp).await, &json!({ "available": 10, "sold": 0 }));
        pair.woo.books().set(id, "processing");
        pair.until_there(id, "on-hold").await;
        pair.until(&order, json!({ "review": "paid_late", "next_call": null })).await;
        pair.alarm("payment_review", "reinstate the order here").await;

        order = shop.act(ORDERS, &order, "/reinstatements", json!({})).await.is(201);
        pair.until_there(id, "processing").await;
        pair.until(
            &order,
            json!({ "order_status": "paid", "review": null, "external": { "state": "paid" } }),
        )
        .await;
        has(&shop.stock(&pair.lamp).await, &json!({ "available": 9, "sold": 1 }));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn paying_an_order_whose_total_was_edited_in_woocommerce_holds_the_unit_until_staff_decide() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let all =
        [pair.at_the_form(&ann).await, pair.at_the_form(&ann).await, pair.at_the_form(&ann).await];
    let in_review = json!({ "order_status": "payment_pending", "review": "total_differs" });
    for (order, id) in &all {
        {
            // Both changes share one lock, so that the node cannot see the edit before the payment.
            let mut books = pair.woo.books();
            books.set_total(*id, "394.60");
            books.pay(*id);
        }
        pair.reads(order, in_review.clone()).await;
        pair.until_there(*id, "on-hold").await;
    }
    let [(corrected, first), (refunded, second), (accepted, third)] = &all;
    pair.click(&ann, corrected).await.is_problem(409, "payment_in_progress");
    advance(&shop.site, 2 * DAY).await;
    pair.reads(accepted, in_review).await;
    has(&shop.stock(&pair.lamp).await, &json!({ "held": 3, "sold": 0 }));

    pair.woo.books().set_total(*first, "134.80");
    pair.reads(corrected, json!({ "order_status": "paid", "review": null })).await;
    pair.woo.books().set(*second, "refunded");
    pair.reads(refunded, json!({ "order_status": "canceled", "review": null })).await;
    pair.close_review(accepted).await;
    for id in [first, third] {
        pair.until_there(*id, "processing").await;
    }
    pair.reads(
        accepted,
        json!({ "order_status": "paid", "review": null, "external": { "state": "paid" } }),
    )
    .await;
    has(&shop.stock(&pair.lamp).await, &json!({ "available": 8, "held": 0, "sold": 2 }));

    pair.woo.books().set_total(*third, "500.00");
    pair.reads(accepted, json!({ "order_status": "paid", "review": "total_differs" })).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_payment_link_is_closed_when_its_order_is_edited_in_the_external_shop() {
    let pair = Pair::start().await;
    let ann = pair.shop.person("ann").await;
    let (order, id) = pair.at_the_form(&ann).await;
    pair.woo.books().set_total(id, "394.60");
    pair.until_there(id, "cancelled").await;
    pair.until(&order, json!({ "external": { "state": "closed", "closing": false } })).await;
    advance(&pair.shop.site, 300).await;
    let next = pair.form_of(&ann, &order).await;
    assert_eq!(pair.woo.books().orders[next - 1]["total"], "134.80");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_review_of_an_order_refunded_in_the_external_shop_reopens_until_staff_cancel_the_order()
{
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let (order, id) = pair.paid(&ann).await;
    pair.woo.books().set(id, "refunded");
    pair.reads(&order, json!({ "review": "closed_elsewhere" })).await;
    pair.close_review(&order).await;
    pair.until(&order, json!({ "review": "closed_elsewhere" })).await;
    let details = shop.get(&path(&order["payment"], PAYMENTS, "")).await;
    assert!(
        details["review_remedy"].as_str().unwrap().contains("cancel the order here"),
        "{details}"
    );
    shop.act(ORDERS, &order, "/cancellations", json!({})).await.is(201);
    pair.reads(&order, json!({ "review": null, "next_call": null })).await;
    assert_eq!(shop.stock(&pair.lamp).await["available"], 10);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cash_on_delivery_order_counts_as_paid_and_is_flagged_if_woocommerce_resets_it_to_pending()
 {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let (order, id) = pair.at_the_form(&ann).await;
    pair.woo.books().before_update = Some((id, Gateway::CashOnDelivery));
    advance(&shop.site, HOLD).await;
    has_status(shop, &order, "paid").await;
    pair.until_there(id, "processing").await;

    pair.woo.books().set(id, "pending");
    pair.reads(&order, json!({ "review": "unpaid_elsewhere" })).await;
    shop.act(ORDERS, &order, "/cancellations", json!({})).await.is(201);
    pair.until(&order, json!({ "review": null, "external": { "state": "closed" } })).await;
    assert_eq!(pair.woo.books().orders[id - 1]["status"], "cancelled");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_canceled_in_the_external_shop_keeps_its_unit_during_the_grace_period() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let [(revived, first), (ended, second)] =
        [pair.at_the_form(&ann).await, pair.at_the_form(&ann).await];
    for (order, id) in [(&revived, first), (&ended, second)] {
        pair.woo.books().set(id, "cancelled");
        pair.reads(
            order,
            json!({ "order_status": "payment_pending", "external": { "closing": true } }),
        )
        .await;
    }
    shop.forget_mails().await;
    pair.woo.books().pay(first);
    advance(&shop.site, 300).await;
    pair.until(
        &revived,
        json!({ "order_status": "paid", "external": { "closed_elsewhere": false } }),
    )
    .await;
    pair.until(
        &ended,
        json!({ "order_status": "canceled", "external": { "closed_elsewhere": true } }),
    )
    .await;
    ann.mail().await.says(&["was canceled at the shop where it was to be paid"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_unit_shipped_by_the_external_shop_after_its_order_expired_is_not_reshipped_or_resold() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let all = [pair.at_the_form(&ann).await, pair.at_the_form(&ann).await];
    advance(&shop.site, HOLD).await;
    for (order, _) in &all {
        pair.until(order, json!({ "external": { "state": "closed" } })).await;
    }
    advance(&shop.site, 300).await;
    let is_held_back =
        json!({ "review": "paid_late", "next_call": null, "external": { "state": "open" } });
    for (order, id) in &all {
        has_status(shop, order, "expired").await;
        pair.woo.books().set(*id, "completed");
        pair.reads(order, is_held_back.clone()).await;
    }
    let [(reinstated, first), (written_off, second)] = &all;
    shop.act(ORDERS, reinstated, "/reinstatements", json!({})).await.is(201);
    pair.until_there(*first, "completed").await;

    // If staff take the order off hold in the other shop, the node puts it on hold again.
    pair.woo.books().set(*second, "processing");
    pair.look(written_off).await;
    pair.until_there(*second, "on-hold").await;
    pair.until(written_off, is_held_back).await;
    pair.woo.books().set(*second, "completed");
    pair.reads(written_off, json!({ "external": { "state": "fulfilled" } })).await;
    pair.close_review(written_off).await;
    pair.until(written_off, json!({ "review": null, "next_call": null })).await;
    has(&shop.stock(&pair.lamp).await, &json!({ "available": 8, "sold": 1, "scrapped": 1 }));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_late_payment_with_a_plugins_custom_status_is_detected() {
    let pair = Pair::start().await;
    let ann = pair.shop.person("ann").await;
    let (order, id) = pair.at_the_form(&ann).await;
    advance(&pair.shop.site, HOLD).await;
    pair.until(&order, json!({ "external": { "state": "closed" } })).await;
    advance(&pair.shop.site, 300).await;
    pair.until(&order, json!({ "order_status": "expired", "next_call": null })).await;
    pair.woo.books().finish(id, Gateway::Card("pre-ordered"));
    pair.until(&order, json!({ "review": "paid_late" })).await;
}
