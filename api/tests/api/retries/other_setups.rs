//! Tests idempotent retries of the routes that need a different setup from the one in `fixture.rs`.

use firstcome_api::setup_token;
use firstcome_services::payment::Providers;

use super::*;
use crate::connections::relay_at;
use crate::keys::{ONE, TWO, known, master, started};
use crate::mail::relay::Relay;
use crate::other_shop::Pair;
use crate::provider::Provider;
use crate::reconciliation::{self, morning};
use crate::support::sign_up::PASSWORD;

/// Sends an admin's request twice with one key, and returns the response. The retry must get the same
/// response, and add nothing to the audit log.
async fn replayed(site: &Site, method: &'static str, path: &str, body: Value) -> Value {
    let token = site.admin();
    let send = async || {
        let reply = site.ask(method, path).token(&token).key("twice").json(&body).send().await;
        (reply, site.node.read(|rows| rows.get::<AuditHead>(()).map(|it| it.seq)).unwrap())
    };
    let (first, audited) = send().await;
    let (second, audited_again) = send().await;
    let [shown, shown_again] =
        [&first, &second].map(|it| serde_json::from_slice::<Value>(&it.body).unwrap_or_default());
    assert!(first.status < 300, "{method} {path}: {shown}");
    assert_eq!(
        (second.status, &shown_again, audited_again),
        (first.status, &shown, audited),
        "{method} {path}"
    );
    assert_eq!(second.header("idempotency-replayed"), Some("true"), "{method} {path}");
    shown
}

#[tokio::test]
async fn a_retried_request_to_create_the_first_admin_gets_the_first_response() {
    let mut admin = json!({ "email": "ann@example.com", "password": PASSWORD, "name": "Ann", "phone": "01012345678" });
    replayed(&Site::start().await, "POST", "/v1/admin/bootstrap", admin.clone()).await;

    let site = Site::start().await;
    admin["token"] = setup_token(&site.node, &site.keys).unwrap().into();
    replayed(&site, "POST", "/v1/auth/setup", admin).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retried_master_key_activation_or_retirement_gets_the_first_response() {
    let site = started(&[ONE, TWO]).await;
    known(&site, 2).await;
    replayed(&site, "POST", "/v1/admin/keys/2/activations", json!({})).await;
    // The old version cannot be retired until ten minutes after the activation.
    advance(&site, 601).await;
    // The token must be signed with the new version, or the retirement would make it invalid.
    let renewed = site.with_keys(&master(&[TWO])).await;
    replayed(&renewed, "POST", "/v1/admin/keys/1/retirements", json!({})).await;
}

#[tokio::test]
async fn a_retried_request_to_set_or_remove_the_smtp_connection_gets_the_first_response() {
    let site = Site::start().await;
    let relay = Relay::start().await;
    replayed(&site, "PATCH", "/v1/cluster/connections/smtp", relay_at(&relay)).await;
    replayed(&site, "DELETE", "/v1/cluster/connections/smtp", json!({})).await;
}

#[tokio::test]
async fn a_retried_request_to_create_or_revoke_a_cluster_invitation_gets_the_first_response() {
    let site = Site::start_with(ApiOptions { admits_hosts: true, ..ApiOptions::default() }).await;
    let list = "/v1/cluster/invitations";
    let invitation = replayed(&site, "POST", list, json!({ "public_key": "3d".repeat(32) })).await;
    replayed(&site, "DELETE", &path(&invitation, list, ""), json!({})).await;
}

#[tokio::test]
async fn a_reconciliation_request_retried_with_the_same_idempotency_key_gets_the_first_response() {
    let toss = Provider::toss().await;
    let (site, day) = morning(Providers::new(&toss.options()).unwrap()).await;
    let body = json!({ "day": reconciliation::text(day), "provider": "toss" });
    replayed(&site, "POST", reconciliation::LIST, body).await;
}

#[tokio::test]
async fn a_retried_request_to_test_the_external_checkout_gets_the_first_response() {
    let pair = Pair::start().await;
    let sale = pair.shop.site.sale_of(&pair.lamp, json!({ "units": 5 })).await;
    replayed(
        &pair.shop.site,
        "POST",
        &path(&sale, SALES, "/checkout-tests"),
        json!({ "order": true }),
    )
    .await;
}
