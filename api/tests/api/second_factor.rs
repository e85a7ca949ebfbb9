//! The second factor of staff, and the terms that a sign-up accepts.

use firstcome_api::ApiOptions;
use firstcome_secrets::second_factor::AppSecret;
use firstcome_secrets::token::access::now;
use serde_json::{Value, json};

use crate::accounts::{
    PASSWORD, access, admin, logged_in, login, manage, post, sign_up_body, signed_up, verified,
};
use crate::site::{Ask, Site, written};

pub(crate) const ROOT: &str = "root@example.com";
const OWN: &str = "/v1/me/second-factor";
const RESETS: &str = "/v1/admin/second-factor-resets";

/// Returns the TOTP code for `key`, `steps` periods of 30 seconds from now.
pub(crate) fn app_code(key: &str, steps: u64) -> String {
    AppSecret::from_base32(key).unwrap().code_at(now() + 30 * steps)
}

/// Sets up a factor. Returns its key and its recovery codes.
pub(crate) async fn set_up(site: &Site, token: &str) -> (String, Vec<String>) {
    let begin = post(site, OWN, &json!({ "current_password": PASSWORD })).token(token);
    let key = begin.send().await.is(201)["secret"].as_str().unwrap().to_owned();
    let confirm = post(site, &format!("{OWN}/confirm"), &json!({ "code": app_code(&key, 0) }));
    let codes = confirm.token(token).send().await.is(200)["recovery_codes"].take();
    (key, serde_json::from_value(codes).unwrap())
}

/// Changes the settings or the profile.
pub(crate) async fn patch(site: &Site, what: &str, change: &Value) -> Value {
    let read = if what == "shop" { "/v1/shop" } else { "/v1/admin/settings" };
    let read = site.get(read).token(&site.admin()).send().await;
    let ask = site.ask("PATCH", &format!("/v1/admin/{what}")).token(&site.admin());
    ask.header("if-match", read.header("etag").unwrap()).json(change).send().await.is(200)
}

fn with_code<'s>(site: &'s Site, password: &str, code: &str) -> Ask<'s> {
    post(site, "/v1/auth/login", &json!({ "email": ROOT, "password": password, "code": code }))
}

#[tokio::test]
async fn a_login_with_a_second_factor_requires_the_password_and_an_unused_one_time_code() {
    let site = Site::start().await;
    let root = admin(&site).await;
    with_code(&site, PASSWORD, "not needed").send().await.is(200);
    let (key, codes) = set_up(&site, access(&root)).await;
    site.mailed(|mail| mail.contains("second factor").then_some(())).await;
    let me = site.get("/v1/me").token(access(&root)).send().await.is(200);
    assert_eq!((&me["second_factor"], codes.len()), (&json!(true), 10));

    login(&site, ROOT, PASSWORD).send().await.is_problem(401, "second_factor_required");
    let code = app_code(&key, 1);
    with_code(&site, "another password", &code).send().await.is_problem(401, "login_refused");
    let twice = tokio::join!(
        with_code(&site, PASSWORD, &code).send(),
        with_code(&site, PASSWORD, &code).send()
    );
    let mut statuses = [twice.0.status, twice.1.status];
    statuses.sort_unstable();
    assert_eq!(statuses, [200, 400]);

    // A retry with the same idempotency key works, because the first response may have been lost.
    let recover = |key| with_code(&site, PASSWORD, &codes[0]).key(key).send();
    assert_eq!(recover("k").await.is(200)["session_id"], recover("k").await.is(200)["session_id"]);
    recover("other").await.is_problem(400, "second_factor_invalid");
    let shown = site.get(OWN).token(access(&root)).send().await.is(200);
    assert_eq!((&shown["enabled"], &shown["recovery_codes_left"]), (&json!(true), &json!(9)));

    let change = |step: &str, password: &str, code: &str| {
        let body = json!({ "current_password": password, "code": code });
        post(&site, &format!("{OWN}/{step}"), &body).token(access(&root)).send()
    };
    let new = change("recovery-codes", PASSWORD, &codes[1]).await.is(201);
    let new = new["recovery_codes"][0].as_str().unwrap();
    change("removals", PASSWORD, &codes[2]).await.is_problem(400, "second_factor_invalid");
    change("removals", "another password", new).await.is_problem(401, "login_refused");
    assert_eq!(change("removals", PASSWORD, new).await.status, 204);
    logged_in(&site, ROOT).await;

    let secrets = [key, codes[3].clone(), codes[3].replace('-', "")];
    let dir = site.stop().await;
    for (name, bytes) in written(&dir.path().join("n1")) {
        for secret in &secrets {
            assert!(!bytes.windows(secret.len()).any(|it| it == secret.as_bytes()), "in {name}");
        }
    }
}

#[tokio::test]
async fn a_mandatory_second_factor_blocks_all_staff_sessions_until_it_is_set_up() {
    let site = Site::start().await;
    let earlier = admin(&site).await;
    let settings = patch(&site, "settings", &json!({ "require_second_factor": true })).await;
    assert_eq!(settings["require_second_factor"], true);
    let later = logged_in(&site, ROOT).await;
    let orders = |tokens: &Value| site.get("/v1/admin/orders").token(access(tokens)).send();
    orders(&earlier).await.is_problem(403, "second_factor_missing");
    orders(&later).await.is_problem(403, "second_factor_missing");
    set_up(&site, access(&later)).await;
    orders(&later).await.is(200);
    assert_eq!(orders(&earlier).await.status, 401);

    signed_up(&site, "kim@example.com").await;
    let kim = logged_in(&site, "kim@example.com").await;
    site.get("/v1/orders").token(access(&kim)).send().await.is(200);
    orders(&kim).await.is_problem(403, "permission_denied");
}

#[tokio::test]
async fn in_production_the_master_key_can_reset_a_second_factor_only_for_the_sole_admin() {
    let site = Site::start_with(ApiOptions { production: true, ..ApiOptions::default() }).await;
    let root = admin(&site).await;
    set_up(&site, access(&root)).await;
    let kim = signed_up(&site, "kim@example.com").await;
    let role = |role: &str| json!({ "role": role });
    manage(&site, access(&root), &kim["id"], &role("admin")).await.is(200);
    let reset = |token: &str, body: Value| post(&site, RESETS, &body).token(token).send();
    let master = site.admin();
    let by_email = json!({ "email": ROOT });
    reset(&master, by_email.clone()).await.is_problem(403, "permission_denied");
    reset(access(&root), by_email.clone()).await.is_problem(403, "permission_denied");
    reset(access(&root), json!({ "user_id": kim["id"] })).await.is_problem(404, "not_found");
    reset(access(&root), json!({})).await.is_problem(422, "validation_failed");

    manage(&site, access(&root), &kim["id"], &role("support")).await.is(200);
    assert_eq!(reset(&master, by_email).await.is(200)["second_factor"], false);
    site.get("/v1/me").token(access(&root)).send().await.is_problem(401, "token_revoked");
    logged_in(&site, ROOT).await;
}

#[tokio::test]
async fn a_sign_up_stores_the_submitted_terms_version_and_refuses_an_unknown_one() {
    let site = Site::start().await;
    for terms in ["First.", "Second."] {
        patch(&site, "shop", &json!({ "pages": { "terms": terms } })).await;
    }
    let email = "kim@example.com";
    let mut body = sign_up_body(email, &verified(&site, email).await);
    body["terms_version"] = 3.into();
    let refused = post(&site, "/v1/auth/sign-up", &body).send().await;
    let refused = refused.is_problem(422, "validation_failed");
    assert_eq!(refused["errors"][0]["pointer"], "/terms_version");
    body["terms_version"] = 1.into();
    assert_eq!(post(&site, "/v1/auth/sign-up", &body).send().await.is(201)["terms_version"], 1);
    let kim = logged_in(&site, email).await;
    let export = site.get("/v1/me/export").token(access(&kim)).send().await.is(200);
    assert_eq!(export["user"]["terms_version"], 1);
    assert_eq!(signed_up(&site, "lee@example.com").await["terms_version"], Value::Null);
}
