//! The test of a connection to Stripe, and what Stripe is told about an order.

use firstcome_services::payment::PaymentOptions;
use serde_json::{Value, json};

use crate::buying::path;
use crate::connections::{set, stripe_at};
use crate::provider::stripe::{FOREIGN_CLIENT_KEY, Stripe};
use crate::provider::{Fault, Operation};
use crate::support::shop::{Shop, eventually};

/// A change in Stripe's dashboard.
type Change = fn(&mut Stripe);

async fn without_stripe() -> Shop {
    Shop::start_with(|it| it.stripe = PaymentOptions::default().stripe, |it| it).await
}

/// Returns the settings of the shop's Stripe account, with these changes and without a webhook.
fn settings(shop: &Shop, changes: &Value) -> Value {
    let mut all = stripe_at(&shop.stripe.url);
    all["webhook_secret"] = "".into();
    for (name, value) in changes.as_object().unwrap() {
        all[name] = value.clone();
    }
    all
}

async fn test(shop: &Shop) -> Value {
    shop.staff_post("/v1/cluster/connections/stripe/tests", &json!({})).await.is(200)
}

async fn advice(shop: &Shop) -> String {
    shop.staff_get("/v1/cluster/diagnosis").await["advice"].to_string()
}

#[tokio::test]
async fn stripe_keys_that_cannot_take_payments_are_refused_with_advice_on_how_to_fix_them() {
    let cases: [(Change, &str, &str, &str); 4] = [
        (|it| it.read_only.push("payment_intents"), "pk_test_1", "cannot_create", "write access"),
        (
            |it| it.is_inactive = true,
            "pk_test_1",
            "create_refused",
            "cannot currently make live charges",
        ),
        (|_| {}, FOREIGN_CLIENT_KEY, "client_key_of_other_account", "same account"),
        (|_| {}, "pk_test_revoked", "client_key_refused", "copy it again"),
    ];
    for (change, client_key, cause, remedy) in cases {
        let shop = without_stripe().await;
        shop.stripe.books(change);
        let refused =
            set(&shop.site, "stripe", &settings(&shop, &json!({ "client_key": client_key }))).await;
        let problem = refused.is_problem(409, "connection_failed");
        let detail = problem["detail"].as_str().unwrap();
        assert!(
            problem["cause"] == cause && detail.contains(remedy) && !detail.contains("_test_"),
            "{problem}"
        );
        assert!(
            shop.stripe.books(|books| books.intents.values().all(|it| it.status == "canceled"))
        );
    }
}

#[tokio::test]
async fn stripe_settings_with_missing_permissions_or_no_signing_secret_are_saved_with_a_warning() {
    let cases: [(Change, &str); 4] = [
        (|_| {}, "no signing secret"),
        (|it| it.read_only.push("refunds"), "may not make refunds"),
        (|it| it.forbidden.push("disputes"), "may not read disputes"),
        (|it| it.methods = vec!["card", "ideal"], "offers only cards"),
    ];
    for (change, warning) in cases {
        let shop = without_stripe().await;
        shop.stripe.books(change);
        let saved = set(&shop.site, "stripe", &settings(&shop, &json!({ "methods": "automatic" })))
            .await
            .is(200);
        assert!(
            saved["state"] == "set" && saved["warnings"].to_string().contains(warning),
            "{saved}"
        );
        assert_eq!(test(&shop).await["warnings"], saved["warnings"]);
        assert!(advice(&shop).await.contains("no signing secret"));
    }
}

#[tokio::test]
async fn saving_stripe_settings_warns_about_a_missing_webhook_until_the_first_event_arrives() {
    let shop = without_stripe().await;
    let saved = set(&shop.site, "stripe", &stripe_at(&shop.stripe.url)).await.is(200);
    assert!(
        saved["state"] == "set" && saved["warnings"].to_string().contains("did not arrive"),
        "{saved}"
    );
    assert!(advice(&shop).await.contains("did not arrive"));
    assert!(!shop.staff_get("/v1/cluster/alarms").await.to_string().contains("payment_provider"));
    shop.deliver().await;
    eventually(async || {
        Some(advice(&shop).await).filter(|it| it.contains("did not arrive")).map_or(Ok(()), Err)
    })
    .await;

    let stripe = eventually(async || {
        shop.deliver().await;
        Err::<(), _>("the test has not ended".to_owned())
    });
    let tested = tokio::select! { tested = test(&shop) => tested, () = stripe => unreachable!() };
    assert!(tested["passed"] == true && tested["warnings"].is_null(), "{tested}");

    assert!(shop.stripe.books(|books| books.refunds.is_empty()
        && books.intents.values().all(|it| it.status == "canceled")));
    assert_eq!(shop.reconcile("stripe", shop.day).await["findings"], json!([]));
}

#[tokio::test]
async fn stripe_receives_the_shipping_address_only_if_automatic_payment_methods_are_enabled() {
    let shop = without_stripe().await;
    for methods in ["card", "automatic"] {
        let saved = set(&shop.site, "stripe", &settings(&shop, &json!({ "methods": methods })))
            .await
            .is(200);
        assert_eq!(saved["methods"], methods);
        let buyer = shop.paid("stripe").await;
        let sent = shop.stripe.books(|it| it.intents[&buyer.reference].params.clone());
        let number = &buyer.order["number"];
        assert_eq!(sent["description"], format!("Lamp ({})", number.as_str().unwrap()));
        assert_eq!(
            (&sent["metadata"]["order_number"], &sent["capture_method"]),
            (number, &json!("manual"))
        );
        let is_automatic = methods == "automatic";
        assert_eq!(sent["automatic_payment_methods"]["enabled"] == true, is_automatic);
        assert_eq!(sent["allowed_payment_method_types"].is_null(), is_automatic);
        assert_eq!(sent["shipping"]["address"]["line1"].is_string(), is_automatic, "{sent}");
        assert_eq!(
            shop.staff_get("/v1/payment-methods").await.to_string().contains("automatic"),
            is_automatic
        );
    }

    let mut buyer = shop.buyer().await;
    buyer.choose("stripe").await.is(201);
    let old = buyer.reference.clone();
    let address = json!({ "recipient": "Ann", "phone": "010-1234-5678", "line1": "Sejong 2", "postcode": "04524" });
    let change = shop.site.ask("PUT", &path(&buyer.order, "/v1/admin/orders", "/address"));
    change.token(&shop.site.admin()).json(&json!({ "address": address })).send().await.is(200);
    buyer.choose("stripe").await.is(201);
    shop.stripe.books(|books| {
        assert_eq!(books.intents[&old].status, "canceled");
        assert_eq!(
            books.intents[&buyer.reference].params["shipping"]["address"]["line1"],
            "Sejong 2"
        );
    });
}

#[tokio::test]
async fn automatic_payment_methods_can_be_enabled_only_for_stripe() {
    let shop = without_stripe().await;
    for (name, methods) in [("stripe", "paypal"), ("toss", "automatic")] {
        let change = if name == "stripe" {
            settings(&shop, &json!({ "methods": methods }))
        } else {
            json!({ "methods": methods })
        };
        let problem = set(&shop.site, name, &change).await.is_problem(422, "validation_failed");
        assert_eq!(problem["errors"][0]["pointer"], "/methods");
    }
}

#[tokio::test]
async fn the_provider_alarm_quotes_the_error_message_from_stripe() {
    let shop = Shop::start().await;
    shop.stripe.books(|books| books.is_inactive = true);
    shop.buyer().await.choose("stripe").await.is_problem(503, "provider_unavailable");
    eventually(async || {
        let alarms = shop.staff_get("/v1/cluster/alarms").await.to_string();
        alarms
            .contains("Your account cannot currently make live charges.")
            .then_some(())
            .ok_or(alarms)
    })
    .await;
}

#[tokio::test]
async fn a_buyer_is_not_told_that_a_card_is_lost_or_stolen() {
    let shop = Shop::start().await;
    for code in ["lost_card", "stolen_card"] {
        let mut buyer = shop.buyer().await;
        buyer.choose("stripe").await.is(201);
        shop.stripe.books(|books| {
            books.decline_code = code;
            books.decline(&buyer.reference);
        });
        assert_eq!(
            buyer.confirm().await.is_problem(402, "payment_declined")["decline_code"],
            "card_declined"
        );
    }
}

#[tokio::test]
async fn a_test_payment_that_cannot_be_canceled_causes_a_warning_with_its_id() {
    let shop = without_stripe().await;
    shop.stripe.fails(Operation::Void, 0, Fault::FailBefore);
    let saved = set(&shop.site, "stripe", &settings(&shop, &json!({}))).await.is(200);
    assert!(saved["warnings"].to_string().contains("pi__0 could not be canceled"), "{saved}");
}

#[tokio::test]
async fn a_pre_order_excludes_payment_methods_that_do_not_support_its_shipping_delay() {
    let shop = without_stripe().await;
    set(&shop.site, "stripe", &settings(&shop, &json!({ "methods": "automatic" }))).await.is(200);
    shop.stripe.books(|books| {
        books.methods.extend(["affirm", "afterpay_clearpay", "amazon_pay", "scalapay"]);
    });
    for (number, days, offered, left_out) in [
        (1, -1, "card afterpay_clearpay affirm amazon_pay klarna paypal", ""),
        (2, 30, "card amazon_pay klarna paypal", "afterpay_clearpay affirm scalapay"),
        (3, 120, "card klarna paypal", "afterpay_clearpay affirm amazon_pay"),
        (4, 200, "card", "afterpay_clearpay affirm amazon_pay klarna paypal"),
    ] {
        let day = &shop.site.instant(days * 86_400_000)[..10];
        let jacket = shop
            .site
            .product_of("Jacket", 1, &json!({ "no_shipping": number == 3, "ships_from": day }))
            .await;
        let post = async |path: String, body: Value| {
            let ask = shop.site.post(&path).token(&shop.site.customer(900 + number)).key(&path);
            ask.json(&body).send().await.is(201)
        };
        let address = json!({ "recipient": "Kim", "line1": "Sejong 1", "country": "KR" });
        let lines = json!([{ "product_id": jacket["id"], "quantity": 1 }]);
        let order =
            post("/v1/orders".to_owned(), json!({ "lines": lines, "address": address })).await;
        post(
            format!("/v1/orders/{}/payments", order["id"].as_str().unwrap()),
            json!({ "provider": "stripe" }),
        )
        .await;
        let methods = shop.stripe.books(|books| {
            let is_ours = |id: &&String| {
                books.intents[*id].params["metadata"]["order_number"] == order["number"]
            };
            books.offered_methods(books.intents.keys().find(is_ours).unwrap())
        });
        let has = |name: &str| methods.as_array().unwrap().contains(&json!(name));
        assert!(
            offered.split_whitespace().all(has) && !left_out.split_whitespace().any(has),
            "{days}: {methods}"
        );
    }
}
