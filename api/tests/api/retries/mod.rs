//! Every route that changes something has one effect for one idempotency key. The routes come from
//! `/openapi.json`, so a new one is covered, and fails here until its request succeeds or it is listed.

mod fixture;
mod other_setups;

use std::panic::AssertUnwindSafe;

use firstcome_domain::audit::row::AuditHead;
use futures_util::FutureExt as _;

use self::fixture::Fixture;
use crate::scenario::*;
use crate::site::written;

/// Operations that take no idempotency key. Signing in has its own rules, providers send no key, a
/// statement import skips lines that are already recorded, and the others only read. Each read of
/// personal data must get its own entry in the audit log.
const WITHOUT_KEY: &str = "log_in refresh_session request_sign_in_code receive_webhook prove_node \
    check_setup_token preview_password_reset reveal_order reveal_orders reveal_user search_orders import_statement";

/// Operations that succeed only on a payment, mail or withdrawal that has gone wrong. The fixture
/// has none, so they are refused. The retry must replay the stored refusal, as it would a success.
const REFUSED_BY_RULES: &str =
    "resend_mail stop_message decide_withdrawal retry_refund resolve_payment review_payment";

/// These need an empty shop, more keys, a provider or more nodes. They are sent twice by `other_setups.rs`
/// and by `tests/cli/member_retries.rs`.
const SENT_ELSEWHERE: &str = "create_first_admin set_up activate_key_version retire_key_version reconcile \
    test_checkout set_connection remove_connection create_invitation revoke_invitation transfer_leader \
    add_member remove_member move_member demote_member drain_member replace_member";

/// These need a certificate authority. For them, this test only shows that the route declares the key.
const NOT_SENT: &str = "renew_certificate add_name remove_name use_name";

/// Operations whose replayed response differs: it shows the current time, or has a new access token
/// for the same session.
const SHOWS_THE_PRESENT: &str = "advance_test_clock issue_token log_in_with_code";

fn is_listed(list: &str, name: &str) -> bool {
    list.split_whitespace().any(|it| it == name)
}

/// Returns the length of the audit log and the revision of the newest event, to detect side
/// effects.
fn effects(site: &Site) -> (u64, Option<u64>) {
    let read = site.node.read(|rows| {
        let events = rows.events(firstcome_domain::Revision::new(0), usize::MAX);
        assert!(events.next.is_none());
        (
            rows.get::<AuditHead>(()).unwrap().seq,
            events.items.last().map(|it| it.stamp.revision.get()),
        )
    });
    read.unwrap()
}

/// Sends an operation's request twice with one idempotency key. Returns a description of the
/// failure, or `None` if the retry was replayed without a second effect.
async fn send_twice(method: &'static str, template: &str, operation: &Value) -> Option<String> {
    let fixture = Fixture::new().await;
    let name = operation["operationId"].as_str().unwrap();
    let site = &fixture.shop.site;
    let parameters = operation["parameters"].as_array().unwrap();
    let mut target = template.to_owned();
    for parameter in parameters.iter().filter(|it| it["in"] == "path") {
        let slot = format!("/{{{}}}", parameter["name"].as_str().unwrap());
        let folder = template.split(&slot).next().unwrap().rsplit('/').next().unwrap();
        let object = fixture.object(folder, name).await;
        let id = object.get("id").unwrap_or(&parameter["example"]).to_string();
        target = target.replace(&slot, &format!("/{}", id.trim_matches('"')));
    }
    let content = operation["requestBody"]["content"].as_object().and_then(|it| it.iter().next());
    let body = fixture
        .body(name, &target, content.map_or(Value::Null, |it| it.1["example"].clone()))
        .await;
    let token = fixture.token_for(name).await;
    let mut version = None;
    if parameters.iter().any(|it| it["name"] == "If-Match") {
        for path in [&target, &target.replace("/admin", "")] {
            let read = site.get(path).token(&token).send().await;
            version = version.or_else(|| read.header("etag").map(str::to_owned));
        }
    }
    let send = async || {
        let ask = site.ask(method, &target).token(&token).key("twice");
        let ask = version.iter().fold(ask, |ask, it| ask.header("if-match", it));
        let reply =
            content.iter().fold(ask, |ask, (media, _)| ask.raw(media, body.clone())).send().await;
        fixture.shop.idle().await;
        // `replay_webhook` redelivers one event in the background after it responds, so wait for
        // it.
        let delivered = fixture.receiver.got(usize::from(name == "replay_webhook")).await.len();
        (reply, (effects(site), site.mails().len(), delivered))
    };
    let (first, once) = send().await;
    let (second, twice) = send().await;
    let is_right = if name == "erase_me" {
        // The account is gone, so its token no longer works.
        (first.status, second.status) == (204, 403) && once == twice
    } else {
        (first.status < 300) != is_listed(REFUSED_BY_RULES, name)
            && second.status == first.status
            && second.header("idempotency-replayed") == Some("true")
            && second.header("location") == first.header("location")
            && (second.body == first.body || is_listed(SHOWS_THE_PRESENT, name))
            && once == twice
    };
    let shown: Value = serde_json::from_slice(&first.body).unwrap_or_default();
    let secrets = [
        &shown["secret"],
        &shown["key"],
        &shown["recovery_codes"][0],
        &shown["verification_token"],
    ];
    let directory = fixture.shop.site.stop().await;
    for secret in secrets.into_iter().filter_map(Value::as_str) {
        for (file, bytes) in written(&directory.path().join("n1")) {
            assert!(
                !bytes.windows(secret.len()).any(|it| it == secret.as_bytes()),
                "{name}: {file}"
            );
        }
    }
    let [first, second] = [first, second].map(|it| {
        format!(
            "{} {:?} {}",
            it.status,
            it.header("idempotency-replayed"),
            String::from_utf8_lossy(&it.body)
        )
    });
    (!is_right).then(|| format!("{name}: {once:?} {twice:?}\n  {first}\n  {second}"))
}

#[tokio::test]
async fn every_write_sent_twice_with_the_same_idempotency_key_takes_effect_once() {
    let document = Site::start().await.get("/openapi.json").send().await.is(200);
    let mut faults = Vec::new();
    for (path, item) in document["paths"].as_object().unwrap() {
        for method in ["POST", "PUT", "PATCH", "DELETE"] {
            let Some(operation) = item.get(method.to_lowercase()) else { continue };
            let name = operation["operationId"].as_str().unwrap();
            let takes_key = operation["parameters"]
                .as_array()
                .unwrap()
                .iter()
                .any(|it| it["name"] == "Idempotency-Key");
            assert_ne!(takes_key, is_listed(WITHOUT_KEY, name), "{name}");
            if takes_key && !is_listed(NOT_SENT, name) && !is_listed(SENT_ELSEWHERE, name) {
                let sent = AssertUnwindSafe(Box::pin(send_twice(method, path, operation)));
                faults.extend(
                    sent.catch_unwind().await.unwrap_or_else(|_| Some(format!("{name} panicked"))),
                );
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[tokio::test]
async fn an_endpoint_with_an_optional_idempotency_key_accepts_a_key_that_contains_spaces() {
    let shop = Shop::start().await;
    let lamp = shop.lamp(json!({})).await;
    let admin = shop.site.admin();
    let rename = async |version: &str| {
        let ask =
            shop.site.ask("PATCH", &path(&lamp, PRODUCTS, "")).token(&admin).key("with spaces");
        ask.header("if-match", version).json(&json!({ "name": "Lux" })).send().await
    };
    rename("7").await.is_problem(412, "version_mismatch");
    assert_eq!(rename("1").await.is(200), rename("1").await.is(200));
    rename("{}").await.is_problem(412, "version_mismatch");
}

#[tokio::test]
async fn wrong_passwords_are_throttled_even_with_the_same_idempotency_key() {
    let Fixture { shop, token, .. } = Fixture::new().await;
    for attempt in 0..30 {
        let body = json!({ "name": "a", "scopes": ["orders:read"], "current_password": format!("guess {attempt}") });
        let reply =
            shop.site.post("/v1/admin/api-keys").token(&token).key("k").json(&body).send().await;
        if reply.json()["code"] == "login_throttled" {
            return;
        }
        reply.is_problem(401, "login_refused");
    }
    panic!("the guesses were not throttled");
}
