//! What strangers can do to accounts and mail: guess passwords, ask for codes, and cost the node
//! work.

use std::time::Instant;

use firstcome_api::{ApiOptions, RateLimits};
use serde_json::json;

use crate::accounts::{PASSWORD, access, logged_in, login, post, sign_up_body, signed_up};
use crate::site::{Ask, Reply, Site};

/// Repeats a request until it is no longer refused for a wrong password. Returns the number of
/// those refusals, and the last response.
pub(crate) async fn until_throttled<'s>(ask: impl Fn() -> Ask<'s>) -> (u32, Reply) {
    for refused in 0..30 {
        let reply = ask().send().await;
        if reply.status != 401 {
            return (refused, reply);
        }
        reply.is_problem(401, "login_refused");
    }
    panic!("30 wrong passwords in a row, and none had to wait");
}

/// Asserts that after six wrong passwords, the next attempt is throttled for one second.
async fn waits_after_six<'s>(ask: impl Fn() -> Ask<'s>) {
    let began = Instant::now();
    let (refused, throttled) = until_throttled(ask).await;
    throttled.is_problem(429, "login_throttled");
    if refused == 6 {
        assert_eq!(throttled.header("retry-after"), Some("1"));
    } else {
        // On a busy machine that second can pass between two tries.
        assert!(refused > 6 && began.elapsed().as_secs() >= u64::from(refused - 6), "{refused}");
    }
}

/// Story: one stranger could use up the mail that the shop may send in a day.
#[tokio::test]
async fn one_ip_address_can_trigger_at_most_twenty_mails_an_hour() {
    let limits = RateLimits { loopback: true, auth_ip: None, ..RateLimits::default() };
    let site = Site::start_with(ApiOptions { limits, ..ApiOptions::default() }).await;
    let ask = |path, number: u32| {
        let body = json!({ "email": format!("{number}@example.com") });
        post(&site, path, &body).send()
    };
    let routes = ["/v1/auth/email-verifications", "/v1/auth/password-resets"];
    for number in 0..10 {
        for path in routes {
            ask(path, number).await.is(202);
        }
    }
    for path in routes {
        let refused = ask(path, 99).await;
        refused.is_problem(429, "rate_limited");
        let wait: u32 = refused.header("retry-after").unwrap().parse().unwrap();
        assert!((60..=180).contains(&wait), "a twentieth of an hour: {wait}");
    }
    login(&site, "1@example.com", "another password").send().await.is_problem(401, "login_refused");
}

/// Story: addresses with an account were throttled later than others, which told them apart.
#[tokio::test]
async fn failed_logins_are_throttled_the_same_whether_or_not_the_account_exists() {
    let site = Site::start().await;
    signed_up(&site, "a@example.com").await;
    for email in ["a@example.com", "nobody@example.com"] {
        waits_after_six(|| login(&site, email, "another password")).await;
    }
}

/// Story: anybody could keep the owner of an address out of a sale, by guessing their password.
#[tokio::test]
async fn login_throttling_does_not_block_a_known_device() {
    let site = Site::start().await;
    signed_up(&site, "a@example.com").await;
    signed_up(&site, "b@example.com").await;
    let device = logged_in(&site, "a@example.com").await["device_token"].clone();
    let elsewhere = logged_in(&site, "b@example.com").await["device_token"].clone();
    until_throttled(|| login(&site, "a@example.com", "another password")).await;
    let with = |device, password| {
        let body = json!({
            "email": "a@example.com", "password": password, "device_token": device
        });
        post(&site, "/v1/auth/login", &body)
    };
    // The one-second throttle may just have ended, which allows one more attempt.
    let (refused, _) = until_throttled(|| with(&elsewhere, "another password")).await;
    assert!(refused <= 1, "{refused}");
    let again = with(&device, PASSWORD).send().await.is(200);
    assert_eq!(again["device_token"], device);
}

/// Story: with somebody's access token, their password could be guessed without end.
#[tokio::test]
async fn a_wrong_current_password_is_throttled_like_a_failed_login() {
    let site = Site::start().await;
    signed_up(&site, "a@example.com").await;
    let tokens = logged_in(&site, "a@example.com").await;
    let body = json!({ "current_password": "a guess", "new_password": "quite another one" });
    let guess = || post(&site, "/v1/me/password", &body).token(access(&tokens));
    waits_after_six(guess).await;
}

/// Story: with an `Idempotency-Key`, anybody had the node hash a password and write to the log.
#[tokio::test]
async fn a_sign_up_without_a_verified_email_address_writes_nothing_to_the_raft_log() {
    let site = Site::start().await;
    let before = site.node.applied().revision;
    for key in ["one", "two"] {
        let sign_up = post(&site, "/v1/auth/sign-up", &sign_up_body("a@example.com", "x")).key(key);
        let refused = sign_up.send().await;
        refused.is_problem(403, "email_unverified");
        assert_eq!(refused.header("idempotency-replayed"), None);
    }
    assert_eq!(site.node.applied().revision, before);
}
