//! The deadline comes while a buyer is paying in the other shop.

use super::*;

const GRACE: u32 = 120;

/// Places an order, and lets its payment deadline pass while the buyer is still on their bank's
/// page. Waits until the deadline is extended by the grace period. Returns the order and its id in
/// the other shop.
async fn at_the_bank(pair: &Pair, buyer: &Person<'_>) -> (Value, usize) {
    let (order, id) = pair.at_the_form(buyer).await;
    pair.woo.books().finish(id, Gateway::AtBank);
    let before = pair.shop.get(&path(&order["payment"], PAYMENTS, "")).await;
    advance(&pair.shop.site, HOLD + 10).await;
    eventually(async || {
        let now = pair.shop.get(&path(&order["payment"], PAYMENTS, "")).await;
        let has_grace = now["pay_by"] != before["pay_by"] && now["external"]["closing"] == false;
        has_grace.then_some(()).ok_or_else(|| now.to_string())
    })
    .await;
    assert_eq!(pair.woo.books().orders[id - 1]["status"], "pending");
    (order, id)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_payment_approved_at_the_bank_just_after_the_deadline_still_marks_the_order_as_paid() {
    let pair = Pair::start().await;
    let (order, id) = at_the_bank(&pair, &pair.shop.person("ann").await).await;
    pair.woo.books().approve(id);
    pair.reads(&order, json!({ "order_status": "paid", "review": null })).await;
    assert!(pair.woo.books().charged_unseen.is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_payment_still_pending_after_the_grace_period_is_flagged_and_the_buyer_is_warned() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let (order, id) = at_the_bank(&pair, &ann).await;
    shop.forget_mails().await;
    advance(&shop.site, GRACE).await;
    pair.until(&order, json!({ "review": "payment_interrupted" })).await;
    pair.woo.books().approve(id);
    advance(&shop.site, GRACE).await;
    let ended = json!({ "order_status": "expired", "review": "payment_interrupted", "external": { "may_be_charged": true } });
    pair.until(&order, ended).await;
    pair.alarm("payment_review", "payment provider").await;
    ann.mail().await.says(&["The time to pay", "may still have gone through"]);

    // Staff find that the payment went through. They mark it as paid in WooCommerce and reinstate
    // the order here, without waiting for the next poll.
    pair.woo.books().set(id, "processing");
    has(
        &shop.act(ORDERS, &order, "/reinstatements", json!({})).await.is(201),
        &json!({ "status": "paid" }),
    );
    pair.until(&order, json!({ "review": null })).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn canceling_an_order_during_bank_approval_succeeds_and_flags_the_payment_for_staff_review() {
    let pair = Pair::start().await;
    let ann = pair.shop.person("ann").await;
    let (order, id) = pair.at_the_form(&ann).await;
    // The buyer presses "Pay" between our read and our cancellation.
    pair.woo.books().before_update = Some((id, Gateway::AtBank));
    ann.act(&order, "/cancellations", json!({})).await.is(201);
    pair.until(&order, json!({ "review": "payment_interrupted" })).await;
    advance(&pair.shop.site, GRACE).await;
    has_status(&pair.shop, &order, "canceled").await;
    pair.close_review(&order).await;
    pair.reads(&order, json!({ "review": null, "next_call": null })).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_card_authorisation_holds_the_unit_for_seven_days_and_is_not_treated_as_a_transfer() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    shop.set(json!({ "transfer_within_seconds": 3 * DAY })).await.is(200);
    let [(captured, first), (forgotten, second)] =
        [pair.at_the_form(&ann).await, pair.at_the_form(&ann).await];
    let external = json!({ "hold": "authorized", "awaiting_transfer": false, "closing": false });
    let held = json!({ "order_status": "payment_pending", "review": "awaiting_capture", "external": external });
    shop.forget_mails().await;
    pair.woo.books().finish(first, Gateway::Authorized);
    pair.until(&captured, held.clone()).await;
    pair.click(&ann, &captured).await.is_problem(409, "payment_in_progress");
    // This one is authorised only just before the deadline.
    pair.woo.books().finish(second, Gateway::Authorized);
    advance(&shop.site, HOLD + 10).await;
    pair.until(&forgotten, held.clone()).await;
    pair.alarm("payment_review", "Capture the payment there").await;
    ann.has_no_mail().await;

    advance(&shop.site, 7 * DAY - 3_600).await;
    pair.reads(&forgotten, held).await;
    pair.woo.books().set(first, "processing");
    pair.reads(&captured, json!({ "order_status": "paid", "review": null })).await;
    advance(&shop.site, 3_600).await;
    pair.until_there(second, "cancelled").await;
    pair.until(&forgotten, json!({ "review": "payment_interrupted" })).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pending_external_payment_shows_whether_it_is_a_bank_transfer_or_another_method() {
    let pair = Pair::start().await;
    let ann = pair.shop.person("ann").await;
    for (gateway, hold) in [(Gateway::Transfer, "transfer"), (Gateway::Cheque, "other")] {
        let (order, id) = pair.at_the_form(&ann).await;
        pair.woo.books().finish(id, gateway);
        pair.reads(
            &order,
            json!({ "review": null, "external": { "hold": hold, "awaiting_transfer": true } }),
        )
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_gateway_fee_added_during_payment_opens_a_review_instead_of_canceling_the_order() {
    let pair = Pair::start().await;
    let (order, id) = pair.at_the_form(&pair.shop.person("ann").await).await;
    pair.woo.books().finish(id, Gateway::AtBank);
    pair.woo.books().set_total(id, "136.80");
    pair.reads(&order, json!({ "external": { "state": "open", "total": euros(13_680) } })).await;
    pair.woo.books().approve(id);
    pair.reads(&order, json!({ "order_status": "payment_pending", "review": "total_differs" }))
        .await;
    assert!(pair.woo.books().charged_unseen.is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_failed_card_capture_or_authorisation_leaves_the_order_unpaid_and_under_review() {
    let pair = Pair::start().await;
    let ann = pair.shop.person("ann").await;
    for statuses in [&["processing", "failed"][..], &["failed"]] {
        let (order, id) = pair.at_the_form(&ann).await;
        pair.woo.books().finish(id, Gateway::Authorized);
        pair.reads(&order, json!({ "review": "awaiting_capture" })).await;
        pair.close_review(&order).await;
        pair.shop.forget_mails().await;
        {
            // The gateway captures within the request that sets the order to `processing`.
            let mut books = pair.woo.books();
            for status in statuses {
                books.set(id, status);
            }
        }
        let failed = json!({ "order_status": "payment_pending", "review": "awaiting_capture", "external": { "state": "open" } });
        pair.reads(&order, failed).await;
        ann.mail().await.says(&["could not be completed", "again"]);
        // The buyer switches to a bank transfer. The WooCommerce order still has the payment date
        // of the failed capture, which must not make it count as paid.
        pair.woo.books().finish(id, Gateway::Transfer);
        let waiting =
            json!({ "order_status": "payment_pending", "external": { "hold": "transfer" } });
        pair.reads(&order, waiting).await;
        advance(&pair.shop.site, 7 * DAY + 10).await;
        pair.until(&order, json!({ "external": { "state": "closed" } })).await;
        advance(&pair.shop.site, GRACE).await;
        has_status(&pair.shop, &order, "expired").await;
        assert_eq!(pair.woo.books().orders[id - 1]["status"], "cancelled");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_address_change_during_bank_approval_flags_that_the_buyer_may_already_have_been_charged()
{
    let pair = Pair::start().await;
    let ann = pair.shop.person("ann").await;
    let (order, id) = pair.at_the_form(&ann).await;
    pair.woo.books().finish(id, Gateway::AtBank);
    let moved = json!({ "address": { "recipient": "Ann", "line1": "Weg 2", "postcode": "10115", "city": "Berlin" } });
    ann.send("PUT", &path(&order, "/v1/orders", "/address"), moved).await.is(200);
    let warned =
        json!({ "order_status": "payment_pending", "external": { "may_be_charged": true } });
    pair.until(&order, warned).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_who_pays_after_the_sale_was_called_off_is_promised_a_refund_and_not_the_goods() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    let sale = shop.site.sale_of(&pair.lamp, json!({ "units": 1 })).await;
    let order = ann.order(&[line_of(&sale, 1)]).await;
    let id = pair.form_of(&ann, &order).await;
    shop.act(SALES, &sale, "/cancellations", json!({ "reason": "No stock." })).await.is(201);
    pair.until(&order, json!({ "external": { "state": "closed" } })).await;
    advance(&shop.site, GRACE).await;
    has_status(shop, &order, "canceled").await;
    shop.forget_mails().await;
    pair.woo.books().pay(id);
    pair.reads(&order, json!({ "review": "paid_late" })).await;
    ann.mail().await.says(&["called off, so we will refund it"]).lacks(&["after all"]);
}
