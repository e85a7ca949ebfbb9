//! API keys, from creation to expiry or revocation.

use std::time::Duration;

use firstcome_api::{ApiOptions, RateLimits};
use firstcome_domain::Role;
use serde_json::{Value, json};

use crate::accounts::{PASSWORD, access, admin, logged_in, manage, signed_up};
use crate::site::{Reply, Site, path, written};

const KEYS: &str = "/v1/admin/api-keys";

async fn create(site: &Site, by: &str, body: &Value) -> Reply {
    site.post(KEYS).token(by).json(body).send().await
}

async fn get(site: &Site, key: &Value, path: &str) -> Reply {
    site.get(path).token(key["key"].as_str().unwrap()).send().await
}

/// A user with a role, and the admin who gave it to them.
async fn staff(site: &Site, role: &str) -> (Value, Value) {
    let root = admin(site).await;
    let user = signed_up(site, "staff@example.com").await;
    manage(site, access(&root), &user["id"], &json!({ "role": role })).await.is(200);
    (user, root)
}

#[tokio::test]
async fn an_api_key_works_only_within_its_own_restrictions_and_its_owners_permissions() {
    // Trust loopback as a proxy, so that the test can choose its client address.
    let trusted_proxies = vec!["127.0.0.1/32".parse().unwrap()];
    let limits = RateLimits { trusted_proxies, ..RateLimits::default() };
    let site = Site::start_with(ApiOptions { limits, ..ApiOptions::default() }).await;
    let (owner, root) = staff(&site, "operator").await;
    let root = access(&root);
    let body = |scopes: &[&str], more: Value| {
        let mut body = json!({
            "name": "web shop", "scopes": scopes, "owner_id": owner["id"],
            "current_password": PASSWORD,
        });
        body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        body
    };

    // Scopes: the key has only its own scopes, not its owner's other permissions.
    let created = create(&site, root, &body(&["orders:read", "sales:write"], json!({}))).await;
    let location = created.header("location").unwrap().to_owned();
    let key = created.is(201);
    assert_eq!(location, format!("{KEYS}/{}", key["id"].as_str().unwrap()));
    assert!(key["key"].as_str().unwrap().starts_with("fcapi_key_"), "{key}");
    assert_eq!(key["scopes"], json!(["orders:read", "sales:write"]));
    get(&site, &key, "/v1/admin/orders").await.is(200);
    get(&site, &key, "/v1/products").await.is(200);
    for path in ["/v1/admin/events", "/v1/admin/users", "/v1/me", "/v1/orders", KEYS] {
        get(&site, &key, path).await.is_problem(403, "permission_denied");
    }
    let sale = site.sale(3, 1).await;
    let pause = format!("/v1/admin/sales/{}/pauses", sale["id"].as_str().unwrap());
    let pause = site.post(&pause).token(key["key"].as_str().unwrap()).json(&json!({}));
    assert_eq!(pause.send().await.status, 201);
    let log = site.get("/v1/admin/audit-log?limit=1").token(root).send().await.is(200);
    assert_eq!(
        (&log["data"][0]["actor_id"], &log["data"][0]["api_key_id"]),
        (&owner["id"], &key["id"])
    );

    // Address: only from the networks of the key.
    let nets = json!({ "networks": ["203.0.113.9/24", "2001:db8::1"] });
    let near = create(&site, root, &body(&["orders:read"], nets)).await.is(201);
    assert_eq!(near["networks"], json!(["203.0.113.0/24", "2001:db8::1/128"]));
    let from = async |address: &str| {
        let ask = site.get("/v1/admin/orders").token(near["key"].as_str().unwrap());
        ask.header("x-forwarded-for", address).send().await
    };
    for address in ["203.0.113.7", "2001:db8::1"] {
        from(address).await.is(200);
    }
    for address in ["203.0.114.7", "2001:db8::2", "203.0.113.7, 198.51.100.1"] {
        from(address).await.is_problem(403, "permission_denied");
    }
    get(&site, &near, "/v1/admin/orders").await.is_problem(403, "permission_denied");

    // Expiry: the key expires after one second.
    let short = json!({ "ttl_seconds": 1 });
    let short = create(&site, root, &body(&["orders:read"], short)).await.is(201);
    let over = async {
        loop {
            let reply = get(&site, &short, "/v1/admin/orders").await;
            if reply.status != 200 {
                break reply;
            }
        }
    };
    let over = tokio::time::timeout(Duration::from_secs(20), over).await.unwrap();
    over.is_problem(401, "token_expired");

    // Owner: when the owner loses a permission, so does the key.
    manage(&site, root, &owner["id"], &json!({ "role": "support" })).await.is(200);
    get(&site, &key, "/v1/admin/orders").await.is(200);
    let sales = site.post("/v1/admin/sales").token(key["key"].as_str().unwrap()).json(&json!({}));
    sales.send().await.is_problem(403, "permission_denied");
    manage(&site, root, &owner["id"], &json!({ "blocked": true })).await.is(200);
    get(&site, &key, "/v1/admin/orders").await.is_problem(403, "user_blocked");
    manage(&site, root, &owner["id"], &json!({ "blocked": false })).await.is(200);
    get(&site, &key, "/v1/admin/orders").await.is(200);

    // Revocation.
    let path = format!("{KEYS}/{}", key["id"].as_str().unwrap());
    assert_eq!(site.ask("DELETE", &path).token(root).send().await.status, 204);
    let refused = get(&site, &key, "/v1/admin/orders").await.is_problem(401, "token_revoked");
    assert!(refused["detail"].as_str().unwrap().contains("Ask an admin"), "{refused}");
    site.get(&path).token(root).send().await.is_problem(404, "not_found");
    site.ask("DELETE", &path).token(root).send().await.is_problem(404, "not_found");
}

#[tokio::test]
async fn creating_an_api_key_requires_the_password_and_its_secret_is_shown_only_once() {
    let site = Site::start().await;
    let root = admin(&site).await;
    let body = |password: Value| json!({ "name": "reports", "scopes": ["orders:read"], "current_password": password });
    let without = create(&site, access(&root), &body(Value::Null)).await;
    let problem = without.is_problem(422, "validation_failed");
    assert_eq!(problem["errors"][0]["pointer"], "/current_password");
    let wrong = create(&site, access(&root), &body(json!("not the password"))).await;
    wrong.is_problem(401, "login_refused");
    let key = create(&site, access(&root), &body(json!(PASSWORD))).await.is(201);
    assert_eq!(key["owner_id"], root["user_id"]);
    let list = site.get(KEYS).token(access(&root)).send().await.is(200);
    let mut shown = key.clone();
    shown.as_object_mut().unwrap().remove("key");
    assert_eq!(list["data"], json!([shown]));
    let one = format!("{KEYS}/{}", key["id"].as_str().unwrap());
    assert_eq!(site.get(&one).token(access(&root)).send().await.is(200), shown);
    let secret = key["key"].as_str().unwrap().as_bytes();
    let secret = &secret[secret.len() - 52..secret.len() - 9];
    let dir = site.stop().await;
    for (name, bytes) in written(&dir.path().join("n1")) {
        let holds = bytes.windows(secret.len()).any(|window| window == secret);
        assert!(!holds, "the secret is in {name}");
    }
}

#[tokio::test]
async fn malformed_keys_are_rejected_and_keys_with_forbidden_scopes_cannot_be_created() {
    let site = Site::start().await;
    let root = admin(&site).await;
    let owner = &root["user_id"];
    let tool = site.admin();
    let ask = |scopes: Value| json!({ "name": "x", "scopes": scopes, "owner_id": owner });
    for (body, pointer) in [
        (ask(json!([])), "/scopes"),
        (ask(json!(["orders:read", "self:*"])), "/scopes/1"),
        (ask(json!(["users:manage"])), "/scopes/0"),
        (ask(json!(["apikeys:manage"])), "/scopes/0"),
        (ask(json!(["keys:rotate"])), "/scopes/0"),
        (ask(json!(["everything"])), "/scopes/0"),
        (json!({ "name": " ", "scopes": ["orders:read"], "owner_id": owner }), "/name"),
        (json!({ "name": "x", "scopes": ["orders:read"], "owner_id": "root" }), "/owner_id"),
        // The owner defaults to the caller. This caller's token is signed with the master key and
        // belongs to no stored user, so `owner_id` is required.
        (json!({ "name": "x", "scopes": ["orders:read"] }), "/owner_id"),
        (
            json!({ "name": "x", "scopes": ["orders:read"], "owner_id": owner, "ttl_seconds": 31_536_001 }),
            "/ttl_seconds",
        ),
        (
            json!({ "name": "x", "scopes": ["orders:read"], "owner_id": owner, "networks": ["10.0.0.0/33"] }),
            "/networks/0",
        ),
    ] {
        let problem = create(&site, &tool, &body).await.is_problem(422, "validation_failed");
        assert_eq!(problem["errors"][0]["pointer"], pointer, "{problem}");
    }
    let key = create(&site, &tool, &ask(json!(["orders:read"]))).await.is(201);
    let text = key["key"].as_str().unwrap();
    let other = create(&site, &tool, &ask(json!(["orders:read"]))).await.is(201);
    // The id of one key with the secret of another, with a checksum that fits neither.
    let mixed = format!("{}{}", &text[..36], &other["key"].as_str().unwrap()[36..]);
    for wrong in [mixed.as_str(), &text[..text.len() - 1], "fcapi_", "fcapi_x_y_z"] {
        let ask = site.get("/v1/admin/orders").token(wrong);
        ask.send().await.is_problem(401, "token_invalid");
    }
    for role in [Role::Customer, Role::Support, Role::Operator] {
        let refused = create(&site, &site.token(5, role), &ask(json!(["orders:read"]))).await;
        refused.is_problem(403, "permission_denied");
    }
}

/// Story: a token that a shop's server got for a customer gained staff access when that customer
/// was promoted.
#[tokio::test]
async fn a_token_issued_for_a_customer_gains_no_staff_access_when_that_user_is_promoted() {
    let site = Site::start().await;
    let root = admin(&site).await;
    let user = signed_up(&site, "a@example.com").await;
    let tokens = logged_in(&site, "a@example.com").await;
    let key = json!({ "name": "shop", "scopes": ["tokens:issue"], "current_password": PASSWORD });
    let key = create(&site, access(&root), &key).await.is(201);
    let key = key["key"].as_str().unwrap();
    let issue = async || {
        let body = json!({ "user_id": user["id"], "ttl_seconds": 600 });
        site.post("/v1/admin/tokens").token(key).json(&body).send().await.is(201)
    };
    let issued = issue().await;
    manage(&site, access(&root), &user["id"], &json!({ "role": "operator" })).await.is(200);
    let orders = async |token: &str| site.get("/v1/admin/orders").token(token).send().await;
    orders(access(&tokens)).await.is(200);
    orders(access(&issued)).await.is_problem(403, "permission_denied");

    let sessions = format!("/v1/admin/users/{}/sessions", user["id"].as_str().unwrap());
    let list = site.get(&sessions).token(access(&root)).send().await.is(200);
    let kinds = list["data"].as_array().unwrap().iter().map(|session| &session["kind"]);
    assert_eq!(kinds.collect::<Vec<_>>(), ["issued", "login"]);
    let one = format!("{sessions}/{}", list["data"][0]["id"].as_str().unwrap());
    let end = async |by: &str| site.ask("DELETE", &one).token(by).send().await;
    end(access(&tokens)).await.is_problem(403, "permission_denied");
    assert_eq!(end(access(&root)).await.status, 204);
    end(access(&root)).await.is_problem(404, "not_found");
    let me = async |token: &str| site.get("/v1/me").token(token).send().await;
    me(access(&issued)).await.is_problem(401, "token_revoked");
    me(access(&tokens)).await.is(200);
}

#[tokio::test]
async fn an_api_key_cannot_change_the_shop_url_used_in_password_reset_links() {
    let site = Site::start().await;
    let body =
        json!({ "name": "setup", "scopes": ["settings:write"], "current_password": PASSWORD });
    let key = create(&site, access(&admin(&site).await), &body).await.is(201);
    let ask = site.ask("PATCH", "/v1/admin/shop").token(key["key"].as_str().unwrap());
    let ask = ask.header("if-match", "\"0\"").json(&json!({ "url": "https://other.example" }));
    ask.send().await.is_problem(403, "permission_denied");
}

#[tokio::test]
async fn a_key_that_can_only_issue_tokens_sees_only_public_data() {
    let site = Site::start().await;
    let root = admin(&site).await;
    let draft = site.product_of("Secret", 5, &json!({ "draft": true })).await;
    let sale = site
        .sale_of(&site.product("Lamp", 9).await, json!({ "units": 7, "disclosure": "hidden" }))
        .await;
    let paths = [
        "/v1/products".to_owned(),
        path(&draft, "/v1/products", ""),
        path(&sale, "/v1/sales", "/stock"),
    ];
    for (scopes, is_visitor) in
        [(&["tokens:issue"][..], true), (&["tokens:issue", "orders:read"], false)]
    {
        let body = json!({ "name": "web", "scopes": scopes, "current_password": PASSWORD });
        let key = create(&site, access(&root), &body).await.is(201);
        for path in &paths {
            let shown = |reply: Reply| (reply.status == 200).then(|| reply.json());
            assert_eq!(
                shown(get(&site, &key, path).await) == shown(site.get(path).send().await),
                is_visitor,
                "{path}"
            );
        }
    }
}
