//! Our requests to Stripe, and the stand-in's responses and events, against the types of Stripe's own
//! npm package. This keeps the stand-in from agreeing with our mistakes.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use firstcome_services::payment::StripeMethods;
use serde_json::{Value, json};

use crate::install::{install, run};
use crate::provider::stripe::{WEBHOOK_SECRET, params, signature};
use crate::provider::{Books as _, Fault, Operation, Request};
use crate::support::shop::Shop;

const INSTALL: &str = "npm install --prefix . --no-audit --no-fund --ignore-scripts \
    stripe@23.4.0 typescript@7 @types/node@26";
const COMPILE: &str = "node node_modules/typescript/bin/tsc --strict --skipLibCheck --noErrorTruncation \
    --module nodenext --target es2022 --types node check.mts";
/// What the package adds to every enum, to allow for later values.
const OPEN_ENUM: &str = "export type OtherString = string & Record<never, never>;";

/// The start of the generated TypeScript program. Its `@ts-expect-error` lines prove that the
/// compiler rejects the mistakes that this test looks for.
const PRELUDE: &str = r#"
import assert from "node:assert";
import Stripe from "stripe";

type Failure = { error: Stripe.PaymentIntent.LastPaymentError };
// @ts-expect-error: a parameter that was removed
({ amount: 50, currency: "usd", payment_method_types: ["card"] }) satisfies Stripe.PaymentIntentCreateParams;
// @ts-expect-error: a value that the enum does not have
({ amount: 50, currency: "usd", capture_method: "later" }) satisfies Stripe.PaymentIntentCreateParams;
// @ts-expect-error: a response without its required fields
({ id: "re_1", object: "refund" }) satisfies Stripe.Refund;
"#;

/// Has the shop make every kind of call, and Stripe send every kind of event.
async fn exercise(shop: &Shop) {
    let account = crate::support::sign_up::signed_up(&shop.site, "kim@example.com").await;
    let user: firstcome_domain::UserId = account["id"].as_str().unwrap().parse().unwrap();
    let product = shop.site.product_of("Hat", 1, &json!({ "no_shipping": false })).await;
    let mut declined = shop.buyer_of(user.get(), &product).await;
    declined.choose("stripe").await.is(201);
    shop.stripe.books(|books| books.decline(&declined.reference));
    assert_eq!(declined.confirm().await.status, 402);
    declined.cancel().await;
    assert_eq!(shop.buyer_at(5_000, "CUP").await.choose("stripe").await.status, 422);

    shop.stripe.fails(Operation::Confirm, 1, Fault::FailAfter);
    shop.stripe.fails(Operation::Confirm, 2, Fault::TooMany);
    let refunded = shop.paid("stripe").await;
    let disputed = shop.paid("stripe").await;
    shop.stripe.books(|books| books.refund_status = "pending");
    refunded.cancel().await;
    shop.idle().await;
    shop.stripe.books(|books| {
        books.end_refund(0, "failed");
        books.refund_in_dashboard(&disputed.reference, 1_000);
        books.dispute(&disputed.reference, "needs_response");
        books.dispute(&disputed.reference, "under_review");
    });
    disputed.cancel().await;
    shop.idle().await;
    shop.stripe.books(|books| books.dispute(&disputed.reference, "won"));
    shop.deliver().await;
    shop.idle().await;
    shop.reconcile("stripe", shop.day).await;
    shop.idle().await;
}

/// The package's types of a request's parameters and of its response.
fn types_of(request: &Request) -> (String, String) {
    let segments = request.segments();
    let resource = match segments[0] {
        "payment_intents" => "Stripe.PaymentIntent",
        "charges" => "Stripe.Charge",
        "refunds" => "Stripe.Refund",
        "disputes" => "Stripe.Dispute",
        "events" => "Stripe.Event",
        other => panic!("unknown resource {other}"),
    };
    let verb = match (request.method.as_str(), &segments[1..]) {
        ("GET", []) => {
            return (format!("{resource}ListParams"), format!("Stripe.ApiList<{resource}>"));
        }
        ("GET", [_]) => "Retrieve",
        ("POST", []) => "Create",
        ("POST", [_, "capture"]) => "Capture",
        ("POST", [_, "cancel"]) => "Cancel",
        _ => panic!("unknown endpoint {request:?}"),
    };
    (format!("{resource}{verb}Params"), resource.to_owned())
}

/// A program that compiles and runs only if the package agrees with all that was recorded.
fn program(shop: &Shop) -> String {
    let mut program = PRELUDE.to_owned();
    for (request, (status, body)) in shop.stripe.exchanges() {
        let (params_type, success) = types_of(&request);
        let version = Value::from(request.header("stripe-version"));
        writeln!(program, "assert.equal({version}, Stripe.API_VERSION);").unwrap();
        writeln!(program, "({}) satisfies {params_type};", params::of(&request)).unwrap();
        let body_type = if status == 200 { &success } else { "Failure" };
        writeln!(program, "({body}) satisfies {body_type};").unwrap();
    }
    for event in shop.stripe.books(|books| books.events().to_vec()) {
        writeln!(program, "({event}) satisfies Stripe.Event;").unwrap();
        // The test clock is ahead, and the package refuses only signatures that are too old.
        let header =
            signature(event["created"].as_i64().unwrap(), &event.to_string(), WEBHOOK_SECRET);
        let arguments = json!([event.to_string(), header, WEBHOOK_SECRET]);
        writeln!(program, "Stripe.webhooks.constructEvent(...({arguments} as const));").unwrap();
    }
    program
}

#[tokio::test]
async fn all_messages_exchanged_with_stripe_conform_to_stripes_typescript_types() {
    let here = tempfile::tempdir().unwrap();
    let here = here.path();
    install(here, INSTALL, "nodejs and npm");
    let shared = here.join("node_modules/stripe/esm/shared.d.ts");
    let text = std::fs::read_to_string(&shared).unwrap();
    std::fs::write(shared, text.replace(OPEN_ENUM, "export type OtherString = never;")).unwrap();

    for methods in [StripeMethods::Card, StripeMethods::Automatic] {
        let shop = Shop::start_with(|it| it.stripe.methods = methods, |it| it).await;
        exercise(&shop).await;
        let checked = shop.staff_post("/v1/cluster/connections/stripe/tests", &json!({})).await;
        assert_eq!(checked.is(200)["passed"], true);
        let operations: BTreeSet<_> =
            shop.stripe.calls().iter().map(|call| call.operation).collect();
        assert_eq!(operations.len(), 6, "every kind of call: {operations:?}");
        std::fs::write(here.join("check.mts"), program(&shop)).unwrap();
        shop.site.stop().await;
        for line in [COMPILE, "node check.mjs"] {
            run(here, line).unwrap_or_else(|failure| panic!("{failure}"));
        }
    }
}
