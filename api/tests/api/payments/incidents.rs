//! Unusual provider behaviour: the shop either handles it or raises an alarm that names it.

use serde_json::{Value, json};

use crate::provider::stripe::signature;
use crate::provider::{Fault, Operation};
use crate::support::shop::{Shop, eventually};

/// Waits until `doctor` has the alarm with this text, or none if the text is empty.
async fn alarm(shop: &Shop, text: &str) {
    eventually(async || {
        let found = shop.staff_get("/v1/cluster/diagnosis").await["alarms"].take();
        let alarm = found.as_array().unwrap().iter().find(|it| it["name"] == "payment_provider");
        let detail = alarm.and_then(|it| it["detail"].as_str()).unwrap_or_default();
        (detail.contains(text) && detail.is_empty() == text.is_empty())
            .then_some(())
            .ok_or(found.to_string())
    })
    .await;
}

async fn offers_stripe(shop: &Shop) -> bool {
    shop.staff_get("/v1/payment-methods").await["data"][2]["available"] == true
}

fn thin(event: &Value) -> Value {
    let id = &event["data"]["object"]["id"];
    let kind = &event["data"]["object"]["object"];
    let url = format!("/v1/{}s/{}", kind.as_str().unwrap(), id.as_str().unwrap());
    json!({
        "id": event["id"], "object": "v2.core.event", "livemode": false,
        "type": format!("v1.{}", event["type"].as_str().unwrap()),
        "related_object": { "id": id, "type": kind, "url": url },
    })
}

#[tokio::test]
async fn rejected_provider_credentials_raise_an_alarm_until_calls_succeed_again() {
    let shop = Shop::start().await;
    for (status, code, text) in [
        (401, "api_key_expired", "payments.stripe.secret_file"),
        (400, "testmode_charges_only", "testmode_charges_only"),
    ] {
        let mut buyer = shop.buyer().await;
        shop.stripe.always_fails(Fault::Refuse(status, code));
        tokio::join!(buyer.choose("stripe"), async {
            alarm(&shop, text).await;
            assert!(!offers_stripe(&shop).await);
            shop.stripe.works();
        });
        alarm(&shop, "").await;
        assert!(offers_stripe(&shop).await);
    }
    shop.toss.fails(Operation::Confirm, 0, Fault::Refuse(400, "NOT_REGISTERED_BUSINESS"));
    assert_eq!(shop.authorized("toss").await.confirm().await.status, 402);
    alarm(&shop, "toss refuses the account").await;
    shop.paid("toss").await;
    alarm(&shop, "").await;
}

#[tokio::test]
async fn stripe_webhooks_with_a_bad_signature_or_an_unreadable_body_raise_an_alarm() {
    let shop = Shop::start().await;
    shop.paid("stripe").await;
    for _ in 0..3 {
        let signed = signature(shop.site.node.log_time().get() / 1000, "{}", "whsec_other");
        let ask = shop.site.post("/v1/webhooks/stripe").header("stripe-signature", &signed);
        assert_eq!(ask.json(&json!({})).send().await.status, 401);
    }
    alarm(&shop, "webhook_secret_file").await;
    assert!(offers_stripe(&shop).await, "a stranger must not be able to stop payments");
    shop.deliver().await;
    alarm(&shop, "").await;
    let odd = json!({ "type": "charge.dispute.created", "payload": {} });
    assert_eq!(shop.stripe.send(&shop.site, &odd).await.status, 400);
    alarm(&shop, "charge_dispute_created").await;
}

#[tokio::test]
async fn an_unknown_refund_status_from_stripe_raises_an_alarm_and_the_refund_stays_pending() {
    let shop = Shop::start().await;
    let buyer = shop.paid("stripe").await;
    shop.stripe.books(|books| books.refund_status = "parked");
    buyer.cancel().await;
    alarm(&shop, "refund_parked").await;
    buyer.is(&json!({ "status": "refund_pending" })).await;
}

#[tokio::test]
async fn a_stripe_dispute_with_status_prevented_stops_shipping_unless_its_case_type_equals_block() {
    let shop = Shop::start().await;
    for (case, status, shipping) in
        [("block", "won", 201), ("resolution", "lost", 409), ("new", "open", 409)]
    {
        let buyer = shop.paid("stripe").await;
        shop.stripe.books(|books| {
            books.case_type = case;
            books.dispute(&buyer.reference, "prevented");
        });
        shop.deliver().await;
        buyer.becomes(&json!({ "dispute": { "status": status } })).await;
        assert_eq!(buyer.staff_order("/shipments").await.status, shipping);
    }
}

#[tokio::test]
async fn stripe_thin_events_mark_an_order_as_paid_and_report_a_dispute() {
    let shop = Shop::start().await;
    let buyer = shop.authorized("stripe").await;
    for event in shop.stripe.take_events() {
        shop.stripe.send(&shop.site, &thin(&event)).await.is(200);
    }
    buyer.becomes(&json!({ "status": "paid" })).await;
    shop.stripe.books(|books| books.dispute(&buyer.reference, "needs_response"));
    let event = thin(&shop.stripe.take_events().pop().unwrap());
    shop.stripe.always_fails(Fault::DropBefore);
    assert_eq!(shop.stripe.send(&shop.site, &event).await.status, 503, "so that it is sent again");
    shop.stripe.works();
    shop.stripe.send(&shop.site, &event).await.is(200);
    shop.review_alarm(true).await;
}

#[tokio::test]
async fn a_payment_intent_canceled_at_stripe_is_replaced_whether_or_not_its_webhook_arrives() {
    let shop = Shop::start().await;
    for has_webhook in [true, false] {
        let mut buyer = shop.buyer().await;
        buyer.choose("stripe").await.is(201);
        let first = buyer.checkout.clone();
        assert_eq!(buyer.choose("stripe").await.is(201)["checkout"], first);
        shop.stripe.books(|books| books.cancel(&buyer.reference)).unwrap();
        if has_webhook {
            shop.deliver().await;
            assert_ne!(buyer.payment().await["checkout"], first);
        }
        assert_ne!(buyer.choose("stripe").await.is(201)["checkout"], first);
        buyer.authorize();
        shop.deliver().await;
        assert_eq!(buyer.confirm().await.is(200)["status"], "paid");
    }
}

#[tokio::test]
async fn a_stripe_payment_can_be_started_for_a_nine_digit_amount() {
    Shop::start().await.buyer_at(100_000_000, "KRW").await.choose("stripe").await.is(201);
}

#[tokio::test]
async fn the_tax_free_amount_is_sent_to_toss_with_payments_and_refunds() {
    let shop = Shop::start().await;
    assert_eq!(
        shop.authorized("toss").await.checkout["tax_free_amount"],
        Value::Null,
        "no rate is set"
    );
    let ask =
        shop.site.ask("PATCH", "/v1/admin/shop").token(&shop.site.admin()).header("if-match", "0");
    ask.json(&json!({ "tax_basis_points": 1000 })).send().await.is(200);
    assert_eq!(shop.authorized("toss").await.checkout["tax_free_amount"], Value::Null);

    let book = json!({ "tax_basis_points": 0, "no_shipping": false });
    let mut buyer = shop.buyer_of(99, &shop.site.product_of("Book", 1, &book).await).await;
    assert_eq!(buyer.choose("toss").await.is(201)["checkout"]["tax_free_amount"], 15_000);
    buyer.authorize();
    shop.toss.books(|books| books.payment(&buyer.reference).tax_free = 15_000);
    buyer.confirm().await.is(200);
    buyer.staff_refund(&json!({ "amount": 4_000, "reason": "A bent cover." })).await.is(201);
    shop.idle().await;
    assert_eq!(shop.toss.books(|books| books.payment(&buyer.reference).tax_free), 11_000);
}
