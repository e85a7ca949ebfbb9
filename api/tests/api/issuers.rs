//! Tests REST requests with tokens from an external issuer, such as the seller's own login system.

use std::time::{SystemTime, UNIX_EPOCH};

use firstcome_api::route::fuzz;
use firstcome_domain::View as _;
use firstcome_services::issuer::{Audience, IssuerAlgorithm, IssuerOptions, Issuers, KeySource};
use serde_json::{Value, json};

use crate::site::{Site, without_actions, written};

const SECRET: &[u8] = b"thirty-two bytes that we all know";
/// `SECRET` in base64.
const SECRET_TEXT: &str = "dGhpcnR5LXR3byBieXRlcyB0aGF0IHdlIGFsbCBrbm93";

/// Starts a node that accepts tokens from the issuer `shop`.
async fn site() -> Site {
    Site::with_issuers(issuers()).await
}

/// Returns the configuration of one issuer, `shop`, whose identity claim is `person`.
pub(crate) fn issuers() -> Issuers {
    // A temporary file is readable by its owner alone.
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), SECRET_TEXT).unwrap();
    let options = IssuerOptions {
        issuer: "shop".to_owned(),
        audience: Audience::Named("firstcome".to_owned()),
        algorithms: vec![IssuerAlgorithm::Hs256],
        keys: KeySource::SecretFile(file.path().to_owned()),
        subject_claim: "sub".to_owned(),
        identity_claim: Some("person".to_owned()),
    };
    Issuers::load(&[options]).unwrap()
}

fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs()
}

pub(crate) fn claims(user: &str) -> Value {
    json!({ "iss": "shop", "aud": "firstcome", "sub": user, "exp": now() + 600 })
}

pub(crate) fn token_of(claims: &Value) -> String {
    fuzz::signed(SECRET, br#"{"alg":"HS256"}"#, claims.to_string().as_bytes())
}

fn token(user: &str) -> String {
    token_of(&claims(user))
}

#[tokio::test]
async fn users_with_external_tokens_can_order_and_see_only_their_own_orders() {
    let site = site().await;
    let sale = site.sale(5, 1).await;
    let body = json!({ "lines": [{ "sale_id": sale["id"], "quantity": 1 }] });
    let order = |token: &str, key: &'static str| {
        site.post("/v1/orders").token(token).key(key).json(&body).send()
    };
    let placed = order(&token("alice"), "k").await.is(201);
    // Another token of the same user, and the same key: the same order.
    let later = token_of(
        &json!({ "iss": "shop", "aud": ["firstcome"], "sub": "alice", "exp": now() + 60 }),
    );
    let again = order(&later, "k").await;
    assert_eq!(again.header("idempotency-replayed"), Some("true"));
    assert_eq!(again.is(201)["id"], placed["id"]);
    order(&later, "other").await.is_problem(409, "already_holding");

    let path = format!("/v1/orders/{}", placed["id"].as_str().unwrap());
    assert_eq!(
        without_actions(site.get(&path).token(&token("alice")).send().await.is(200)),
        placed
    );
    site.get(&path).token(&token("bob")).send().await.is_problem(404, "not_found");
    assert_eq!(order(&token("bob"), "k").await.is(201)["lines"], placed["lines"]);
    let customer = placed["customer_id"].as_str().unwrap();
    let list = format!("/v1/admin/orders?customer_id={customer}");
    let list = site.get(&list).token(&site.operator()).send().await.is(200);
    assert_eq!(list["data"].as_array().unwrap().len(), 1);
}

/// Fetches an order from the admin API with the token `by`.
async fn staff_order(site: &Site, order: &Value, by: &str) -> Value {
    let path = format!("/v1/admin/orders/{}", order["id"].as_str().unwrap());
    site.get(&path).token(by).send().await.is(200)
}

#[tokio::test]
async fn staff_find_the_orders_of_an_external_user_by_their_token_subject() {
    let site = site().await;
    let sale = site.sale(9, 1).await;
    let body = json!({ "lines": [{ "sale_id": sale["id"], "quantity": 1 }] });
    let order = |name: &'static str| {
        site.post("/v1/orders").token(&token(name)).key(name).json(&body).send()
    };
    let alices = order("alice").await.is(201);
    let bobs = order("bob").await.is(201);
    assert_eq!(alices["external_subject"], Value::Null, "only staff see it");
    let shown = without_actions(staff_order(&site, &alices, &site.operator()).await);
    assert_eq!((&shown["external_subject"], &shown["issuer"]), (&json!("alice"), &json!("shop")));
    for query in ["external_subject=alice", "external_subject=alice&issuer=shop"] {
        let list = site.get(&format!("/v1/admin/orders?{query}")).token(&site.operator());
        let list = list.send().await.is(200);
        assert_eq!(list["data"], json!([shown]), "{query}");
    }
    for query in ["issuer=shop", "external_subject=alice&issuer=other", "external_subject="] {
        let list = site.get(&format!("/v1/admin/orders?{query}")).token(&site.operator());
        list.send().await.is_problem(422, "validation_failed");
    }
    let user = format!("/v1/admin/users/{}", bobs["customer_id"].as_str().unwrap());
    let user = site.get(&user).token(&site.admin()).send().await.is(200);
    assert_eq!((&user["external_subject"], &user["version"]), (&json!("bob"), &json!(1)));
    // A second order does not rewrite the user's row, so its version is unchanged.
    let cup = site.product("Cup", 3).await;
    let cup = json!({ "lines": [{ "product_id": cup["id"], "quantity": 1 }] });
    site.post("/v1/orders").token(&token("bob")).key("2").json(&cup).send().await.is(201);
    let again = format!("/v1/admin/users/{}", bobs["customer_id"].as_str().unwrap());
    assert_eq!(site.get(&again).token(&site.admin()).send().await.is(200), user);
    // The token's subject is never stored on disk in plain text.
    let dir = site.stop().await;
    for (name, bytes) in written(&dir.path().join("n1")) {
        let holds = |text: &[u8]| bytes.windows(text.len()).any(|window| window == text);
        assert!(!holds(b"alice"), "a name is in {name}");
    }
}

#[tokio::test]
async fn a_refused_order_creates_no_user_record_for_an_external_customer() {
    let site = site().await;
    let sale = site.sale(1, 1).await;
    let body = json!({ "lines": [{ "sale_id": sale["id"], "quantity": 1 }] });
    let order = |name: &'static str| {
        site.post("/v1/orders").token(&token(name)).key(name).json(&body).send()
    };
    order("alice").await.is(201);
    order("bob").await.is_problem(409, "sold_out");
    let users = site.get("/v1/admin/users").token(&site.admin()).send().await.is(200);
    let names: Vec<_> =
        users["data"].as_array().unwrap().iter().map(|user| &user["external_subject"]).collect();
    assert_eq!(names, [&json!("alice")]);
}

/// Story: the addresses of a shop's own users were sealed with a key that nobody could remove.
#[tokio::test]
async fn erasing_an_external_user_deletes_the_key_that_decrypts_their_addresses() {
    let site = site().await;
    let address = json!({ "recipient": "Kim", "phone": "01012345678", "line1": "Sejong-daero" });
    let alice = token("alice");
    let save = || site.post("/v1/me/addresses").token(&alice).json(&address).send();
    let saved = save().await.is(201);
    assert_eq!(saved["line1"], "Sejong-daero");
    let me = site.get("/v1/me").token(&alice).send().await.is(200);
    assert_eq!(me["external_subject"], "alice");
    let id: firstcome_domain::UserId = me["id"].as_str().unwrap().parse().unwrap();
    let row = || site.node.read(|rows| rows.get::<firstcome_domain::user::User>(id)).unwrap();
    assert!(row().unwrap().data_key.is_some());
    assert_eq!(site.ask("DELETE", "/v1/me").token(&alice).send().await.status, 204);
    assert_eq!((row().unwrap().data_key.clone(), row().unwrap().external.clone()), (None, None));
    save().await.is_problem(403, "user_blocked");
}

/// Each concurrent request generates a data key for the user. Only one key is stored, so the other
/// requests must encrypt their data again with that key.
#[tokio::test(flavor = "multi_thread")]
async fn concurrent_first_requests_of_an_external_user_share_one_encryption_key() {
    let site = site().await;
    let address = json!({ "recipient": "Kim", "phone": "01012345678", "line1": "Sejong-daero" });
    let alice = token("alice");
    let save = async || site.post("/v1/me/addresses").token(&alice).json(&address).send().await;
    let all = tokio::join!(save(), save(), save(), save(), save(), save());
    for reply in [all.0, all.1, all.2, all.3, all.4, all.5] {
        reply.is(201);
    }
    let list = site.get("/v1/me/addresses").token(&alice).send().await.is(200);
    let lines = list["data"].as_array().unwrap().iter().map(|address| &address["line1"]);
    assert_eq!(lines.collect::<Vec<_>>(), [&json!("Sejong-daero"); 6]);
}

#[tokio::test]
async fn staff_can_place_an_order_on_behalf_of_an_external_user() {
    let site = site().await;
    let sale = site.sale(9, 1).await;
    let lines = json!([{ "sale_id": sale["id"], "quantity": 1 }]);
    let order = |by: String, key: &'static str, who: Value| {
        let mut body = json!({ "lines": lines });
        body.as_object_mut().unwrap().extend(who.as_object().unwrap().clone());
        site.post("/v1/admin/orders").token(&by).key(key).json(&body).send()
    };
    let support = || site.token(1 << 72, firstcome_domain::Role::Support);
    let alice = || json!({ "external_subject": "alice" });
    let first = order(support(), "a", alice()).await;
    let location = first.header("location").unwrap().to_owned();
    let placed = first.is(201);
    assert_eq!(location, format!("/v1/admin/orders/{}", placed["id"].as_str().unwrap()));
    let again = order(support(), "a", alice()).await;
    assert_eq!(again.header("idempotency-replayed"), Some("true"));
    assert_eq!(again.is(201), placed);
    order(support(), "b", alice()).await.is_problem(409, "already_holding");
    // It is the customer's own order.
    let path = format!("/v1/orders/{}", placed["id"].as_str().unwrap());
    assert_eq!(
        without_actions(site.get(&path).token(&token("alice")).send().await.is(200)),
        placed
    );
    let id = json!({ "customer_id": placed["customer_id"] });
    order(support(), "c", id).await.is_problem(409, "already_holding");
    let log = site.get("/v1/admin/audit-log?limit=1").token(&site.admin()).send().await.is(200);
    assert_eq!(
        (&log["data"][0]["action"], &log["data"][0]["target"]),
        (&json!("OrderCreateFor"), &placed["id"])
    );
    order(site.customer(5), "d", alice()).await.is_problem(403, "permission_denied");
    for who in [
        json!({}),
        json!({ "customer_id": "alice" }),
        json!({ "customer_id": placed["customer_id"], "external_subject": "alice" }),
        json!({ "external_subject": "alice", "issuer": "other" }),
    ] {
        order(support(), "e", who).await.is_problem(422, "validation_failed");
    }
    let body = json!({ "lines": lines, "external_subject": "carol" });
    let without_key = site.post("/v1/admin/orders").token(&support()).json(&body).send().await;
    without_key.is_problem(400, "idempotency_key_required");
}

#[tokio::test]
async fn role_and_scope_claims_in_an_external_token_do_not_grant_staff_access() {
    let site = site().await;
    let mut claims = claims("alice");
    for (name, value) in [
        ("role", json!("admin")),
        ("roles", json!(["admin", "operator"])),
        ("scope", json!("cluster:admin orders:read")),
    ] {
        claims[name] = value;
    }
    let token = token_of(&claims);
    for path in ["/v1/admin/orders", "/v1/admin/settings", "/v1/cluster", "/v1/admin/events"] {
        let reply = site.get(path).token(&token).send().await;
        reply.is_problem(403, "permission_denied");
        assert_eq!(reply.header("x-served-by"), None, "{path}");
    }
}

#[tokio::test]
async fn an_invalid_external_token_gets_401_with_the_reason_in_the_error_detail() {
    let site = site().await;
    let with = |name: &str, value: Value| {
        let mut claims = claims("alice");
        claims[name] = value;
        token_of(&claims)
    };
    for (token, part) in [
        (with("iss", json!("other")), "iss"),
        (with("aud", json!("other")), "aud"),
        (with("nbf", json!("0")), "numbers"),
        (with("exp", json!(now() + 100_000)), "24 hours"),
        (with("sub", json!("x".repeat(256))), "255 bytes"),
        (with("sub", json!("x".repeat(8000))), "8192 bytes"),
        (fuzz::signed(b"other", br#"{"alg":"HS256"}"#, b"{\"iss\":\"shop\"}"), "signature"),
        (fuzz::signed(SECRET, br#"{"alg":"none"}"#, b"{\"iss\":\"shop\"}"), "alg"),
        ("nonsense".to_owned(), "not a JSON Web Token"),
    ] {
        for path in ["/v1/orders", "/v1/products"] {
            let reply = site.get(path).token(&token).send().await;
            let problem = reply.is_problem(401, "token_invalid");
            assert!(problem["detail"].as_str().unwrap().contains(part), "{part}: {problem}");
            assert!(reply.header("www-authenticate").unwrap().contains("invalid_token"));
        }
    }
    let expired = with("exp", json!(now() - 60));
    site.get("/v1/orders").token(&expired).send().await.is_problem(401, "token_expired");
}

#[tokio::test]
async fn the_clusters_own_tokens_still_work_when_an_external_issuer_is_configured() {
    let site = site().await;
    site.get("/v1/cluster").token(&site.operator()).send().await.is(200);
    site.get("/v1/orders").token(&site.customer(7)).send().await.is(200);
    let without = Site::start().await;
    let refused = without.get("/v1/orders").token(&token("alice")).send().await;
    refused.is_problem(401, "token_invalid");
}
