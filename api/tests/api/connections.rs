//! Payment providers and the mail relay, configured as connections that the cluster stores.

use std::sync::Arc;

use firstcome_api::ApiOptions;
use firstcome_services::payment::PaymentOptions;
use serde_json::{Value, json};

use crate::accounts::{self, access};
use crate::mail::relay::Relay;
use crate::mail::{ask_for_code, none_waits};
use crate::provider::stripe::{ROLLED_KEY, WEBHOOK_SECRET, signature};
use crate::provider::{Fault, Operation, Provider};
use crate::site::{Reply, Site, written};
use crate::support::days::advance;
use crate::support::shop::{Shop, eventually};

const PATH: &str = "/v1/cluster/connections";

/// Changes the settings of the connection `name`, as an admin.
pub(crate) async fn set(site: &Site, name: &str, change: &Value) -> Reply {
    site.ask("PATCH", &format!("{PATH}/{name}")).token(&site.admin()).json(change).send().await
}

async fn remove(site: &Site, name: &str) -> Reply {
    site.ask("DELETE", &format!("{PATH}/{name}")).token(&site.admin()).send().await
}

/// Returns a line with the name, state and source of each connection.
async fn listed(site: &Site) -> Vec<String> {
    let all = site.get(PATH).token(&site.admin()).send().await.is(200);
    let line =
        |it: &Value| format!("{} {} {}", it["name"], it["state"], it["source"]).replace('"', "");
    all["data"].as_array().unwrap().iter().map(line).collect()
}

/// Returns the settings of a Stripe connection whose API is at `url`.
pub(crate) fn stripe_at(url: &str) -> Value {
    json!({ "secret_key": "sk_test_1", "client_key": "pk_test_1", "webhook_secret": WEBHOOK_SECRET, "api_url": url })
}

/// Returns the settings of an SMTP connection to `relay`.
pub(crate) fn relay_at(relay: &Relay) -> Value {
    json!({ "host": "127.0.0.1", "port": relay.port, "tls": "none", "from": "shop@shop.example" })
}

/// Starts a shop that has Stripe as a stored connection, and Toss in the node's settings.
async fn connected() -> Shop {
    let without_stripe =
        |options: &mut PaymentOptions| options.stripe = PaymentOptions::default().stripe;
    let shop = Shop::start_with(without_stripe, |providers| providers).await;
    assert_eq!(
        listed(&shop.site).await,
        [
            "stripe unset null",
            "toss set file",
            "smtp unset null",
            "external unset null",
            "backup unset null"
        ]
    );
    set(&shop.site, "stripe", &stripe_at(&shop.stripe.url)).await.is(200);
    shop
}

#[tokio::test]
async fn changing_the_secret_key_during_checkouts_fails_no_payment() {
    let shop = connected().await;
    shop.paid("stripe").await;
    let before = shop.authorized("stripe").await;
    let during = shop.authorized("stripe").await;
    shop.stripe.hold(Operation::Confirm);
    let change = async {
        eventually(async || (shop.stripe.running() > 0).then_some(()).ok_or(String::new())).await;
        // Without a webhook, the change does not wait for an event.
        let change = json!({ "secret_key": ROLLED_KEY, "webhook_secret": "" });
        set(&shop.site, "stripe", &change).await.is(200);
        shop.stripe.release(Operation::Confirm);
    };
    assert_eq!(tokio::join!(during.confirm(), change).0.is(200)["status"], "paid");
    assert_eq!(before.confirm().await.is(200)["status"], "paid");
    shop.paid("stripe").await;
    let (last, _) = shop.stripe.exchanges().pop().unwrap();
    assert_eq!(last.header("authorization"), Some(&*format!("Bearer {ROLLED_KEY}")));

    let shown = shop.staff_get(PATH).await.to_string()
        + &shop.staff_get("/v1/admin/audit-log").await.to_string();
    assert!(
        shown.contains("ConnectionSet") && !shown.contains("sk_test") && !shown.contains("whsec")
    );
    let dir = shop.site.stop().await;
    for (name, bytes) in written(&dir.path().join("n1")) {
        assert!(!bytes.windows(8).any(|it| it == b"sk_test_"), "{name}");
    }
}

#[tokio::test]
async fn provider_settings_that_are_invalid_or_fail_the_connection_test_are_not_saved() {
    let shop = connected().await;
    let site = &shop.site;
    let refused = set(site, "stripe", &json!({ "secret_key": "sk_test_wrong" })).await;
    assert_eq!(refused.is_problem(409, "connection_failed")["cause"], "secret_key_refused");
    for (name, change, pointer) in [
        ("stripe", json!({ "client_key": "sk_test_1" }), "/client_key"),
        ("stripe", json!({ "secret_key": "" }), "/secret_key"),
        ("stripe", json!({ "secret_key": "sk_test\n1" }), "/secret_key"),
        ("stripe", json!({ "api_url": "http://stripe.example" }), "/api_url"),
        ("stripe", json!({ "host": "smtp.example.com" }), "/host"),
        ("toss", json!({ "secret_key": "test_sk_1" }), "/client_key"),
        ("smtp", json!({ "host": "127.0.0.1:25", "from": "a@shop.example" }), "/host"),
        ("smtp", json!({ "host": "127.0.0.1" }), "/from"),
        (
            "smtp",
            json!({ "host": "smtp.example", "tls": "none", "from": "a@shop.example" }),
            "/tls",
        ),
        (
            "smtp",
            json!({ "host": "127.0.0.1", "user": "a", "from": "a@shop.example" }),
            "/password",
        ),
    ] {
        let problem = set(site, name, &change).await.is_problem(422, "validation_failed");
        assert_eq!(problem["errors"][0]["pointer"], pointer, "{change}");
        assert!(!problem.to_string().contains("sk_test"), "{problem}");
    }
    set(site, "paypal", &json!({})).await.is_problem(404, "not_found");
    shop.paid("stripe").await;

    let test = async |name| {
        site.post(&format!("{PATH}/{name}/tests")).token(&site.admin()).send().await.is(200)
    };
    for name in ["stripe", "toss"] {
        assert_eq!(test(name).await["passed"], true);
    }
    shop.stripe.always_fails(Fault::FailBefore);
    assert_eq!(test("stripe").await["passed"], false);
    assert_eq!(test("smtp").await["code"], "not_configured");
}

#[tokio::test]
async fn a_payment_provider_cannot_be_removed_while_it_has_open_payments() {
    let shop = connected().await;
    let site = &shop.site;
    let other = Provider::stripe().await;
    shop.paid("stripe").await;
    let open = shop.authorized("stripe").await;
    assert_eq!(remove(site, "stripe").await.is_problem(409, "payments_open")["payments"], 1);
    open.confirm().await.is(200);
    shop.idle().await;

    let mut change = stripe_at(&other.url);
    let refused = set(site, "stripe", &change).await.is_problem(409, "other_account");
    assert_eq!(refused["payment_id"], open.payment_id());
    change["new_account"] = true.into();
    advance(site, 1).await;
    assert_eq!(set(site, "stripe", &change).await.is(200)["unrefundable_payments"], 2);
    // A later key change no longer checks the payments of the old account.
    set(site, "stripe", &json!({ "secret_key": ROLLED_KEY })).await.is(200);

    assert_eq!(remove(site, "stripe").await.status, 204);
    remove(site, "stripe").await.is_problem(404, "not_found");
    assert_eq!(shop.buyer().await.choose("stripe").await.status, 422);
}

#[tokio::test]
async fn the_old_stripe_webhook_secret_is_accepted_for_three_days_after_it_is_replaced() {
    let shop = connected().await;
    let site = &shop.site;
    set(site, "stripe", &json!({ "webhook_secret": "whsec_2" })).await.is(200);
    let is_accepted = async |secret| {
        let body = json!({ "id": "evt_1", "type": "customer.created", "data": { "object": {} } })
            .to_string();
        let signed = signature(site.node.log_time().get() / 1000, &body, secret);
        let ask = site.post("/v1/webhooks/stripe").header("stripe-signature", &signed);
        ask.raw("application/json", body.into_bytes()).send().await.status == 200
    };
    advance(site, 3 * 86_400 - 600).await;
    assert!(is_accepted(WEBHOOK_SECRET).await && is_accepted("whsec_2").await);
    advance(site, 600).await;
    assert!(!is_accepted(WEBHOOK_SECRET).await && is_accepted("whsec_2").await);
}

#[tokio::test]
async fn changing_the_smtp_server_notifies_admins_through_the_old_server() {
    let site = Site::start().await;
    let old = Relay::start().await;
    let new = Relay::start().await;
    set(&site, "smtp", &relay_at(&old)).await.is(200);
    accounts::admin(&site).await;
    new.refuse(|step, _| (step == "MAIL").then_some("550 5.7.1 sender not verified"));
    let refused = set(&site, "smtp", &relay_at(&new)).await.is_problem(409, "connection_failed");
    assert!(refused["detail"].as_str().unwrap().contains("sender not verified"), "{refused}");
    assert!(old.accepted.lock().is_empty());

    new.accept_all();
    set(&site, "smtp", &relay_at(&new)).await.is(200);
    ask_for_code(&site, "ann").await;
    none_waits(&site).await;
    let accepted = |relay: &Arc<Relay>| relay.accepted.lock().clone();
    assert_eq!([accepted(&old), accepted(&new)], [["root@example.com"], ["ann@example.com"]]);
}

#[tokio::test]
async fn the_smtp_connection_validates_and_saves_its_bulk_mail_settings() {
    let site = Site::start().await;
    let relay = Relay::start().await;
    set(&site, "smtp", &relay_at(&relay)).await.is(200);
    for (field, value) in
        [("bulk_from", json!("news")), ("bulk_headers", json!(["Bcc: eve@example.com"]))]
    {
        let refused = set(&site, "smtp", &json!({ field: value })).await;
        let pointer = refused.is_problem(422, "validation_failed")["errors"][0]["pointer"].take();
        assert_eq!(pointer, format!("/{field}"));
    }
    let asks_for_cap = async || {
        let list = site.get("/v1/admin/checklist").token(&site.admin()).send().await.is(200);
        list.to_string().contains("notices_per_day")
    };
    assert!(asks_for_cap().await);
    let change = json!({ "notices_per_day": 200, "bulk_from": "news@shop.example", "bulk_headers": ["A: b"] });
    set(&site, "smtp", &change).await.is(200);
    assert!(!asks_for_cap().await);
}

#[tokio::test]
async fn admins_are_notified_of_new_payment_instructions() {
    let site = Site::start().await;
    accounts::admin(&site).await;
    let change =
        site.ask("PATCH", "/v1/admin/shop").token(&site.admin()).header("if-match", "\"0\"");
    change.json(&json!({ "payment_instructions": "IBAN DE02" })).send().await.is(200);
    site.mailed(|mail| mail.contains("Subject: The payment instructions of").then_some(())).await;
}

#[tokio::test]
async fn in_production_changing_service_connections_or_cluster_hosts_requires_the_master_key() {
    let site = Site::start_with(ApiOptions {
        production: true,
        admits_hosts: true,
        ..ApiOptions::default()
    })
    .await;
    let session = accounts::admin(&site).await;
    let relay = Relay::start().await;
    let invitation = json!({ "public_key": "3d".repeat(32) });
    for (method, path, body, status) in [
        ("PATCH", format!("{PATH}/smtp"), relay_at(&relay), 200),
        ("DELETE", format!("{PATH}/smtp"), json!({}), 204),
        ("POST", "/v1/cluster/invitations".to_owned(), invitation, 201),
    ] {
        let ask = async |token: &str| site.ask(method, &path).token(token).json(&body).send().await;
        ask(access(&session)).await.is_problem(403, "permission_denied");
        ask(&site.operator()).await.is_problem(403, "permission_denied");
        assert_eq!(ask(&site.admin()).await.status, status);
    }
    site.get(PATH).token(access(&session)).send().await.is(200);

    // The master key is authorized, but the request fails because this node orders no certificates.
    for (method, path, body) in [
        ("POST", "/v1/cluster/names", json!({ "name": "new.example" })),
        ("POST", "/v1/cluster/names/new.example/promotions", json!({})),
        ("DELETE", "/v1/cluster/names/new.example", json!({})),
    ] {
        let ask = async |token: &str| site.ask(method, path).token(token).json(&body).send().await;
        ask(access(&session)).await.is_problem(403, "permission_denied");
        ask(&site.admin()).await.is_problem(409, "cluster_change_rejected");
    }
    site.get("/v1/cluster/names").token(access(&session)).send().await.is(200);
}

#[tokio::test]
async fn backup_bucket_settings_require_a_passing_connection_test() {
    let site = Site::start().await;
    let bucket = |url: &str| json!({ "bucket_url": url, "key_id": "id", "secret_key": "hunter22" });
    for (name, body, pointer) in [
        ("backup", json!({ "key_id": "id" }), "/bucket_url"),
        ("backup", bucket("http://127.0.0.1:1"), "/bucket_url"),
        ("backup", json!({ "client_key": "pk_test_1" }), "/client_key"),
        ("smtp", json!({ "region": "eu-west-1" }), "/region"),
    ] {
        let refused = set(&site, name, &body).await;
        assert_eq!(
            (refused.status, &refused.json()["errors"][0]["pointer"]),
            (422, &json!(pointer))
        );
    }
    let refused = set(&site, "backup", &bucket("http://127.0.0.1:1/shop")).await;
    assert_eq!(refused.json()["cause"], "bucket_failed");
    assert!(!refused.json().to_string().contains("hunter22"));
}

#[tokio::test]
async fn keys_of_the_same_account_do_not_count_as_a_new_account() {
    let shop = connected().await;
    let site = &shop.site;
    shop.paid("stripe").await;
    advance(site, 1).await;
    let same = set(site, "stripe", &json!({ "new_account": true })).await.is(200);
    assert_eq!(same["unrefundable_payments"], 0);

    let other = Provider::stripe().await;
    set(site, "stripe", &stripe_at(&other.url)).await.is_problem(409, "other_account");
}

#[tokio::test]
async fn a_move_to_a_new_account_stops_new_payments_and_waits_for_the_open_ones() {
    let shop = connected().await;
    let open = shop.authorized("stripe").await;
    let other = Provider::stripe().await;
    let change = json!({ "api_url": other.url, "new_account": true });
    let refused = set(&shop.site, "stripe", &change).await.is_problem(409, "payments_open");
    assert_eq!(refused["payments"], 1);
    let mut next = shop.buyer().await;
    assert_eq!(next.choose("stripe").await.status, 422);

    assert_eq!(open.confirm().await.is(200)["status"], "paid");
    shop.idle().await;
    set(&shop.site, "stripe", &change).await.is(200);
    shop.buyer().await.choose("stripe").await.is(201);
}

#[tokio::test]
async fn a_forced_move_gives_the_open_payments_a_review_and_warns_of_the_old_webhook_secret() {
    let shop = connected().await;
    let open = shop.authorized("stripe").await;
    let other = Provider::stripe().await;
    let change = json!({ "api_url": other.url, "new_account": true, "force": true });
    let warnings = set(&shop.site, "stripe", &change).await.is(200)["warnings"].to_string();
    let payment = shop.staff_get(&format!("/v1/admin/payments/{}", open.payment_id())).await;
    assert_eq!(payment["review"], "account_moved");
    assert!(warnings.contains("secret is still that of the old account"), "{warnings}");
}
