//! Changing the e-mail address of an account.

use firstcome_api::{ApiOptions, RateLimits};
use firstcome_domain::user::User;
use firstcome_domain::{UserId, View as _};
use serde_json::{Value, json};

use crate::accounts::{PASSWORD, access, code, logged_in, login, post, signed_up};
use crate::buying::settle;
use crate::clock::advance;
use crate::site::{Reply, Site};
use crate::support::shop::{eventually, reaches};
use crate::support::sign_up::codes;

const OLD: &str = "old@example.com";
const NEW: &str = "new@example.com";

async fn start() -> Site {
    Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await
}

/// The tokens of a new user.
async fn user(site: &Site, email: &str) -> Value {
    signed_up(site, email).await;
    logged_in(site, email).await
}

async fn request_with(site: &Site, tokens: &Value, email: &str, password: &str) -> Reply {
    let body = json!({ "email": email, "current_password": password });
    post(site, "/v1/me/email-changes", &body).token(access(tokens)).send().await
}

/// Asks for a code, and returns it.
async fn requested(site: &Site, tokens: &Value, email: &str) -> String {
    let before = codes(site, email).len();
    assert_eq!(request_with(site, tokens, email, PASSWORD).await.is(202), json!({}));
    code(site, email, before + 1).await
}

async fn confirm(site: &Site, tokens: &Value, email: &str, code: &str) -> Reply {
    let body = json!({ "email": email, "code": code });
    post(site, "/v1/me/email-changes/confirm", &body).token(access(tokens)).send().await
}

async fn address(site: &Site, tokens: &Value) -> Value {
    site.get("/v1/me").token(access(tokens)).send().await.is(200)["email"].take()
}

fn mails_to(site: &Site, email: &str) -> Vec<String> {
    site.mails().into_iter().filter(|mail| mail.contains(&format!("To: {email}"))).collect()
}

async fn mailed(site: &Site, email: &str, text: &str) -> String {
    let to = format!("To: {email}");
    site.mailed(|mail| (mail.contains(&to) && mail.contains(text)).then(|| mail.to_owned())).await
}

#[tokio::test]
async fn a_confirmed_email_change_updates_the_account_and_frees_the_old_address() {
    let site = start().await;
    let tokens = user(&site, OLD).await;
    let song = json!({ "product_id": site.product("Song", 1).await["id"], "quantity": 1 });
    let order = post(&site, "/v1/orders", &json!({ "lines": [song] })).token(access(&tokens));
    let order = order.key("o").send().await.is(201);
    post(&site, "/v1/auth/password-resets", &json!({ "email": OLD })).send().await.is(202);
    let link = mailed(&site, OLD, "rst_").await.replace("=\r\n", "");
    let link = link.split_whitespace().find(|word| word.starts_with("rst_")).unwrap();

    let code = requested(&site, &tokens, " New@Example.com").await;
    assert_eq!(address(&site, &tokens).await, OLD, "not before the code");
    let changed = confirm(&site, &tokens, NEW, &code).await.is(200);
    assert_eq!((&changed["id"], &changed["email"]), (&tokens["user_id"], &json!(NEW)));
    assert_eq!(address(&site, &tokens).await, NEW, "the session goes on");
    confirm(&site, &tokens, NEW, &code).await.is_problem(400, "code_invalid");
    mailed(&site, OLD, "Subject: Your e-mail address at").await;

    let reset = json!({ "reset_token": link, "new_password": "quite another one" });
    let reset = post(&site, "/v1/auth/password-resets/confirm", &reset).send().await;
    reset.is_problem(400, "code_invalid");
    login(&site, OLD, PASSWORD).send().await.is_problem(401, "login_refused");
    assert_eq!(logged_in(&site, NEW).await["user_id"], changed["id"]);
    let found = site.get("/v1/admin/users?email=new%40example.com").token(&site.admin());
    assert_eq!(found.send().await.is(200)["data"][0]["id"], changed["id"]);

    settle(&site, &order).await;
    reaches(2, || mails_to(&site, NEW).len()).await;
    assert_eq!(mails_to(&site, OLD).len(), 3, "a code, a link and the notice");
    assert_ne!(signed_up(&site, OLD).await["id"], changed["id"]);
}

#[tokio::test]
async fn an_email_change_requires_the_password_and_a_different_valid_address() {
    let site = start().await;
    let tokens = user(&site, OLD).await;
    request_with(&site, &tokens, NEW, "another password").await.is_problem(401, "login_refused");
    for (email, code) in [("no address", "invalid"), ("OLD@example.com", "unchanged")] {
        let refused = request_with(&site, &tokens, email, PASSWORD).await;
        let error = &refused.is_problem(422, "validation_failed")["errors"][0];
        assert_eq!((&error["pointer"], &error["code"]), (&json!("/email"), &json!(code)));
    }
    let no_account = json!({ "access_token": site.customer(1) });
    request_with(&site, &no_account, NEW, PASSWORD).await.is_problem(404, "not_found");
    confirm(&site, &no_account, NEW, "123456").await.is_problem(404, "not_found");
    // None of the refused requests counted towards the new address's limit on codes.
    requested(&site, &tokens, NEW).await;
    assert_eq!(mails_to(&site, NEW).len(), 1);
}

#[tokio::test]
async fn responses_do_not_tell_whether_the_new_address_has_an_account() {
    let site = start().await;
    let tokens = user(&site, OLD).await;
    let taken = "taken@example.com";
    signed_up(&site, taken).await;
    for email in [taken, NEW] {
        assert_eq!(request_with(&site, &tokens, email, PASSWORD).await.is(202), json!({}));
        request_with(&site, &tokens, email, PASSWORD).await.is_problem(429, "code_too_soon");
    }
    let sent = code(&site, NEW, 1).await;
    for email in [taken, NEW] {
        confirm(&site, &tokens, email, other_than(&sent)).await.is_problem(400, "code_invalid");
    }
    mailed(&site, taken, "already have an account").await;
    assert_eq!(codes(&site, taken).len(), 1, "only that of the sign-up");
}

fn other_than(code: &str) -> &'static str {
    if code == "000000" { "000001" } else { "000000" }
}

#[tokio::test]
async fn an_email_change_code_is_bound_to_the_account_its_current_address_and_its_password() {
    let site = start().await;
    let tokens = user(&site, OLD).await;
    let other = user(&site, "other@example.com").await;
    let code = requested(&site, &tokens, NEW).await;
    confirm(&site, &other, NEW, &code).await.is_problem(400, "code_invalid");
    let sign_up = json!({ "email": NEW, "code": code });
    let sign_up = post(&site, "/v1/auth/email-verifications/confirm", &sign_up).send().await;
    sign_up.is_problem(400, "code_invalid");

    let second = requested(&site, &tokens, "second@example.com").await;
    confirm(&site, &tokens, NEW, &code).await.is(200);
    confirm(&site, &tokens, "second@example.com", &second).await.is_problem(400, "code_invalid");

    let third = requested(&site, &tokens, "third@example.com").await;
    let body = json!({ "current_password": PASSWORD, "new_password": "quite another one" });
    let changed = post(&site, "/v1/me/password", &body).token(access(&tokens)).send().await;
    assert_eq!(changed.status, 204);
    confirm(&site, &tokens, "third@example.com", &third).await.is_problem(400, "code_invalid");
    assert_eq!(address(&site, &tokens).await, NEW);
}

#[tokio::test]
async fn an_email_change_fails_if_its_code_is_no_longer_valid_or_the_new_address_has_been_taken() {
    let site = start().await;
    let tokens = user(&site, OLD).await;
    let guessed = requested(&site, &tokens, NEW).await;
    for typed in [other_than(&guessed); 5].into_iter().chain([guessed.as_str()]) {
        confirm(&site, &tokens, NEW, typed).await.is_problem(400, "code_invalid");
    }
    let overtaken = requested(&site, &tokens, "first@example.com").await;
    signed_up(&site, "first@example.com").await;
    confirm(&site, &tokens, "first@example.com", &overtaken).await.is_problem(400, "code_invalid");
    let late = requested(&site, &tokens, "late@example.com").await;
    advance(&site, 600).await;
    let tokens = logged_in(&site, OLD).await;
    confirm(&site, &tokens, "late@example.com", &late).await.is_problem(400, "code_invalid");
}

#[tokio::test]
async fn email_change_requests_are_rate_limited_per_account_even_for_different_new_addresses() {
    let hour = std::time::Duration::from_hours(1);
    let auth_account = Some(firstcome_api::Rate::new(5, hour));
    let limits =
        RateLimits { loopback: true, auth_ip: None, auth_account, ..RateLimits::default() };
    let site = Site::start_with(ApiOptions { limits, ..ApiOptions::default() }).await;
    let tokens = user(&site, OLD).await;
    for number in 0..5 {
        request_with(&site, &tokens, &format!("{number}@example.com"), PASSWORD).await.is(202);
    }
    request_with(&site, &tokens, NEW, PASSWORD).await.is_problem(429, "rate_limited");
}

#[tokio::test]
async fn an_email_change_completes_during_a_key_rotation() {
    let site = start().await;
    let tokens = user(&site, OLD).await;
    let id: UserId = tokens["user_id"].as_str().unwrap().parse().unwrap();
    let is_rekeyed = async || {
        let user = site.node.read(|rows| rows.get::<User>(id)).unwrap().unwrap();
        let key = user.account.as_ref().unwrap().email_key;
        (key == 2).then_some(()).ok_or(format!("key {key}"))
    };
    let code = requested(&site, &tokens, NEW).await;
    for name in ["email_code", "email_index"] {
        let rotate = site.post(&format!("/v1/admin/keys/{name}/rotations")).token(&site.admin());
        rotate.json(&json!({ "after_seconds": 1 })).send().await.is(201);
    }
    eventually(&is_rekeyed).await;
    assert_eq!(confirm(&site, &tokens, NEW, &code).await.is(200)["email"], NEW);
    // The code was sent under the old index key, so the account must be rekeyed again.
    eventually(&is_rekeyed).await;
    advance(&site, 3_600).await;
    eventually(async || {
        let ring = site.get("/v1/admin/keys").token(&site.admin()).send().await.is(200);
        let keys = ring["keys"].as_array().unwrap().iter();
        let count = keys.filter(|key| key["name"] == "email_index").count();
        (count == 1).then_some(()).ok_or(format!("{count} keys"))
    })
    .await;
    assert_eq!(logged_in(&site, NEW).await["user_id"], tokens["user_id"]);
}
