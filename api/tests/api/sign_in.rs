//! Sign-in by code.

use std::time::Duration;

use firstcome_api::{ApiOptions, Rate, RateLimits};
use firstcome_domain::kernel::version::Level;
use serde_json::{Value, json};

use crate::accounts::{PASSWORD, access, admin, logged_in, login, manage, post, signed_up};
use crate::clock::advance;
use crate::second_factor::{ROOT, patch, set_up};
use crate::site::{Ask, Reply, Site, written};

const ANN: &str = "ann@example.com";

fn options() -> ApiOptions {
    ApiOptions { test_clock: true, ..ApiOptions::default() }
}

async fn ask(site: &Site, email: &str) -> Reply {
    post(site, "/v1/auth/sign-in-codes", &json!({ "email": email })).send().await
}

/// Advances the clock past the one-minute cooldown, requests a code, and returns the resulting
/// mail.
async fn mail(site: &Site, email: &str) -> String {
    advance(site, 61).await;
    let before = site.mails();
    assert_eq!(ask(site, email).await.is(202), json!({}));
    let is_answer =
        |mail: &str| mail.contains(&format!("To: {email}")) && mail.contains("sign-in code");
    site.mailed(|mail| {
        (is_answer(mail) && !before.iter().any(|it| it == mail)).then(|| mail.to_owned())
    })
    .await
}

fn code_in(mail: &str) -> Option<String> {
    mail.lines()
        .find(|it| it.len() == 8 && it.bytes().all(|b| b.is_ascii_digit()))
        .map(str::to_owned)
}

async fn code(site: &Site, email: &str) -> String {
    code_in(&mail(site, email).await).unwrap()
}

fn enter<'s>(site: &'s Site, email: &str, code: &str) -> Ask<'s> {
    post(site, "/v1/auth/code-logins", &json!({ "email": email, "code": code }))
}

async fn is_refused(site: &Site, email: &str, code: &str) {
    enter(site, email, code).send().await.is_problem(400, "code_invalid");
}

async fn signed_in(site: &Site, email: &str) -> Value {
    enter(site, email, &code(site, email).await).send().await.is(200)
}

async fn me(site: &Site, tokens: &Value) -> Reply {
    site.get("/v1/me").token(access(tokens)).send().await
}

async fn set_password(site: &Site, tokens: &Value, mut body: Value) -> Reply {
    body.as_object_mut().unwrap().entry("new_password").or_insert(json!(PASSWORD));
    site.post("/v1/me/password").token(access(tokens)).json(&body).send().await
}

#[tokio::test]
async fn a_sign_in_code_creates_one_account_and_opens_one_session() {
    let site = Site::start_with(options()).await;
    patch(&site, "shop", &json!({ "pages": { "terms": "Be nice." } })).await;
    let terms = site.get("/v1/shop").send().await.is(200)["terms_version"].take();
    let code = code(&site, ANN).await;
    let body = json!({ "email": " Ann@Example.com", "code": format!("{} {}", &code[..4], &code[4..]), "terms_version": terms });
    let send = async |key| post(&site, "/v1/auth/code-logins", &body).key(key).send().await;
    let (one, two) = tokio::join!(send("one"), send("two"));
    let (key, won, lost) = if one.status == 200 { ("one", one, two) } else { ("two", two, one) };
    lost.is_problem(400, "code_invalid");
    let tokens = won.is(200);
    let again = send(key).await.is(200);
    for field in ["user_id", "session_id", "refresh_token"] {
        assert!(tokens[field].is_string() && tokens[field] == again[field], "{field}");
    }
    let user = me(&site, &tokens).await.is(200);
    let fields =
        ["email", "name", "phone", "has_password", "terms_version"].map(|name| &user[name]);
    assert_eq!(json!(fields), json!([ANN, null, null, false, terms]));
    login(&site, ANN, PASSWORD).send().await.is_problem(401, "login_refused");
    assert_eq!(signed_in(&site, ANN).await["user_id"], user["id"]);

    let named = site
        .ask("PATCH", "/v1/me")
        .token(access(&tokens))
        .header("if-match", &format!("\"{}\"", user["version"]));
    let named = named.json(&json!({ "phone": "030-1234567" })).send().await.is(200);
    assert!(named["name"].is_null() && named["phone"].is_string(), "{named}");
    advance(&site, 601).await;
    send(key).await.is_problem(400, "code_invalid");
    let has = |file: &[u8], text: &str| file.windows(text.len()).any(|it| it == text.as_bytes());
    for (name, file) in written(&site.stop().await.path().join("n1")) {
        assert!(!has(&file, &code) && !has(&file, ANN), "{name}");
    }
}

#[tokio::test]
async fn a_sign_in_code_is_bound_to_one_email_address_and_expires_after_ten_minutes_or_five_wrong_tries()
 {
    let site = Site::start_with(options()).await;
    is_refused(&site, ANN, "12345678").await;
    let first = code(&site, ANN).await;
    for (email, typed) in [
        ("ann+1@example.com", first.as_str()),
        ("bo@example.com", &first),
        (ANN, "123456"),
        (ANN, ""),
    ] {
        is_refused(&site, email, typed).await;
    }
    advance(&site, 600).await;
    is_refused(&site, ANN, &first).await;

    for (tries, status) in [(4, 200), (5, 400)] {
        let right = code(&site, ANN).await;
        for _ in 0..tries {
            is_refused(&site, ANN, &first).await;
        }
        assert_eq!(enter(&site, ANN, &right).send().await.status, status, "after {tries}");
    }
    // Using a code does not reset the limits, and an address with a `+tag` counts as the same
    // mailbox.
    ask(&site, "ann+2@example.com").await.is_problem(429, "code_too_soon");
    signed_in(&site, ANN).await;
    signed_in(&site, ANN).await;
    advance(&site, 61).await;
    ask(&site, "ann+3@example.com").await.is_problem(429, "code_too_many");
    ask(&site, "no address").await.is_problem(422, "validation_failed");
}

#[tokio::test]
async fn staff_and_blocked_customers_cannot_sign_in_with_a_mailed_code() {
    let site = Site::start_with(options()).await;
    let root = admin(&site).await;
    let told = mail(&site, ROOT).await;
    assert!(code_in(&told).is_none() && told.contains("with your password"), "{told}");

    // A block or a role change after the code was mailed still applies.
    let ann = signed_up(&site, ANN).await;
    for (change, back) in [
        (json!({ "blocked": true }), json!({ "blocked": false })),
        (json!({ "role": "support" }), json!({})),
    ] {
        let code = code(&site, ANN).await;
        manage(&site, access(&root), &ann["id"], &change).await.is(200);
        is_refused(&site, ANN, &code).await;
        manage(&site, access(&root), &ann["id"], &back).await;
    }
    set_up(&site, access(&logged_in(&site, ANN).await)).await;
    manage(&site, access(&root), &ann["id"], &json!({ "role": "customer" })).await.is(200);
    assert_eq!(code_in(&mail(&site, ANN).await), None, "she has a second factor");
}

#[tokio::test]
async fn a_sign_in_code_authorizes_account_changes_but_never_grants_staff_access() {
    let site = Site::start_with(options()).await;
    let root = admin(&site).await;
    let ann = signed_in(&site, ANN).await;
    let promote = async || {
        manage(&site, access(&root), &ann["user_id"], &json!({ "role": "operator" })).await
    };
    assert_eq!(
        promote().await.is_problem(422, "validation_failed")["errors"][0]["code"],
        "password_required"
    );

    let own = code(&site, ANN).await;
    let other = code(&site, "bo@example.com").await;
    set_password(&site, &ann, json!({ "sign_in_code": other }))
        .await
        .is_problem(400, "code_invalid");
    for body in [
        json!({}),
        json!({ "sign_in_code": own, "current_password": PASSWORD }),
        json!({ "sign_in_code": own, "new_password": "short" }),
    ] {
        set_password(&site, &ann, body).await.is_problem(422, "validation_failed");
    }
    assert!(set_password(&site, &ann, json!({ "sign_in_code": own })).await.status < 300);
    is_refused(&site, ANN, &own).await;

    let by_password = logged_in(&site, ANN).await;
    let by_code = signed_in(&site, ANN).await;
    let change = json!({ "email": "new@example.com", "sign_in_code": code(&site, ANN).await });
    let change =
        async || post(&site, "/v1/me/email-changes", &change).token(access(&by_code)).send().await;
    change().await.is(202);
    change().await.is_problem(400, "code_invalid");
    promote().await.is(200);
    for tokens in [&ann, &by_code] {
        assert_eq!(me(&site, tokens).await.status, 401);
    }
    assert_eq!(me(&site, &by_password).await.is(200)["has_password"], true);
}

#[tokio::test]
async fn code_login_is_off_after_an_upgrade_until_staff_enable_it() {
    let site = Site::start_at(Level::SECOND, options()).await;
    site.finalize_upgrade().await;
    ask(&site, ANN).await.is_problem(409, "code_login_off");
    let settings = patch(&site, "settings", &json!({ "code_login": true })).await;
    assert_eq!(json!([settings["code_login"], settings["show_customers"]]), json!([true, false]));
    assert_eq!(site.get("/v1/shop").send().await.is(200)["code_login"], true);
    let ann = signed_in(&site, ANN).await;
    let code = code(&site, ANN).await;
    patch(&site, "settings", &json!({ "code_login": false })).await;
    is_refused(&site, ANN, &code).await;

    // Turning off sign-in by code locks nobody out, because a password reset still works.
    post(&site, "/v1/auth/password-resets", &json!({ "email": ANN })).send().await.is(202);
    let link = site.mailed(|mail| mail.contains("rst_").then(|| mail.replace("=\r\n", ""))).await;
    let token = link.split_whitespace().find(|word| word.starts_with("rst_"));
    let body = json!({ "reset_token": token, "new_password": PASSWORD });
    assert_eq!(post(&site, "/v1/auth/password-resets/confirm", &body).send().await.status, 204);
    assert_eq!(logged_in(&site, ANN).await["user_id"], ann["user_id"]);
}

#[tokio::test]
async fn sign_in_codes_are_rate_limited_per_ip_address_separately_from_password_logins() {
    let hourly = |count| Some(Rate::new(count, Duration::from_hours(1)));
    let limits = RateLimits {
        loopback: true,
        auth_ip: hourly(1),
        sign_in_ip: hourly(20),
        ..RateLimits::default()
    };
    let site = Site::start_with(ApiOptions { limits, ..ApiOptions::default() }).await;
    for number in 0..20 {
        let email = format!("student{number}@example.com");
        ask(&site, &email).await.is(202);
        is_refused(&site, &email, "x").await;
    }
    ask(&site, ANN).await.is_problem(429, "rate_limited");
    enter(&site, ANN, "12345678").send().await.is_problem(429, "rate_limited");
    login(&site, ANN, PASSWORD).send().await.is_problem(401, "login_refused");
}

/// Asks for Ann's code on a device, a minute from now. Returns the code, if one is mailed.
async fn code_on(site: &Site, device: &Value) -> Option<String> {
    advance(site, 61).await;
    let before = site.mails();
    let body = json!({ "email": ANN, "device_token": device });
    post(site, "/v1/auth/sign-in-codes", &body).send().await;
    crate::mail::none_waits(site).await;
    site.mails().iter().filter(|mail| !before.contains(mail)).find_map(|mail| code_in(mail))
}

async fn enter_on(site: &Site, device: &Value, code: &str) -> u16 {
    let body = json!({ "email": ANN, "code": code, "device_token": device });
    post(site, "/v1/auth/code-logins", &body).send().await.status
}

/// Regression test: a stranger kept a buyer from signing in for 55 minutes.
#[tokio::test]
async fn a_known_device_can_sign_in_by_code_after_a_stranger_exhausts_the_accounts_rate_limits() {
    let site = Site::start_with(options()).await;
    let device = signed_in(&site, ANN).await["device_token"].take();
    let foreign = signed_in(&site, "bo@example.com").await["device_token"].take();
    while code_on(&site, &Value::Null).await.is_some() {}
    assert_eq!(code_on(&site, &foreign).await, None, "a token is for one address");

    let code = code_on(&site, &device).await.unwrap();
    for _ in 0..6 {
        assert_eq!(enter_on(&site, &foreign, "00000000").await, 400);
    }
    assert_eq!(enter_on(&site, &Value::Null, &code).await, 400, "strangers have no tries left");
    assert_eq!(enter_on(&site, &device, &code).await, 200);
    assert_eq!(enter_on(&site, &device, &code).await, 400, "it works once");
}

#[tokio::test]
async fn a_known_device_gets_five_sign_in_codes_an_hour_and_five_tries_for_each() {
    let site = Site::start_with(options()).await;
    let device = signed_in(&site, ANN).await["device_token"].take();
    advance(&site, 3_600).await;
    let mut codes = 0;
    while let Some(code) = code_on(&site, &device).await {
        codes += 1;
        for _ in 0..5 {
            assert_eq!(enter_on(&site, &device, "00000000").await, 400);
        }
        // Wrong guesses count against the code on all devices, so switching devices does not give
        // five more guesses.
        assert_eq!(enter_on(&site, &device, &code).await, 400);
        assert_eq!(enter_on(&site, &Value::Null, &code).await, 400);
    }
    assert_eq!(codes, 5);
}

/// An attacker who once logged in with the password holds a device token, and could use it to
/// exhaust the owner's login attempts.
#[tokio::test]
async fn a_password_reset_revokes_previously_issued_device_tokens() {
    let site = Site::start_with(options()).await;
    signed_up(&site, ANN).await;
    let stolen = logged_in(&site, ANN).await["device_token"].take();
    post(&site, "/v1/auth/password-resets", &json!({ "email": ANN })).send().await.is(202);
    let link = site.mailed(|mail| {
        let text = mail.replace("=\r\n", "");
        text.split_whitespace().find(|word| word.starts_with("rst_")).map(str::to_owned)
    });
    let reset = json!({ "reset_token": link.await, "new_password": "quite another one" });
    assert!(post(&site, "/v1/auth/password-resets/confirm", &reset).send().await.status < 300);

    let own = login(&site, ANN, "quite another one").send().await.is(200)["device_token"].take();
    let code = code_on(&site, &own).await.unwrap();
    for _ in 0..6 {
        assert_eq!(enter_on(&site, &stolen, "00000000").await, 400);
    }
    assert_eq!(enter_on(&site, &own, &code).await, 200);
}
