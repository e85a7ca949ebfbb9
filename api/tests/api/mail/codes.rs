//! E-mail codes when a slow relay delays their mails.

use serde_json::json;

use super::relay::Relay;
use super::{none_waits, start, start_with, until};
use crate::accounts::{PASSWORD, post};
use crate::clock::advance;
use crate::site::{Reply, Site};

const ANN: &str = "ann@example.com";

/// Requests a sign-in code for `email`.
pub(crate) async fn ask(site: &Site, email: &str) -> Reply {
    post(site, "/v1/auth/sign-in-codes", &json!({ "email": email })).send().await
}

/// Tries to log in with a code, and returns the HTTP status.
async fn enter(site: &Site, email: &str, code: &str) -> u16 {
    post(site, "/v1/auth/code-logins", &json!({ "email": email, "code": code })).send().await.status
}

/// Waits until the outbox is empty, and returns all codes that were mailed to `email`.
pub(crate) async fn codes(site: &Site, relay: &Relay, email: &str) -> Vec<String> {
    none_waits(site).await;
    let subjects = relay.subjects.lock();
    let own = subjects.iter().filter(|(to, _)| to == email);
    own.filter_map(|(_, subject)| Some(subject.rsplit_once(": ")?.1.to_owned())).collect()
}

/// Advances the clock past the one-minute cooldown, requests a sign-in code, and returns that code.
async fn next_code(site: &Site, relay: &Relay, email: &str) -> String {
    advance(site, 61).await;
    ask(site, email).await.is(202);
    codes(site, relay, email).await.pop().unwrap()
}

#[tokio::test]
async fn a_code_expires_ten_minutes_after_it_is_mailed_or_two_hours_after_it_is_requested() {
    for (waits, then, status) in
        [(1800, 590, 200), (1800, 601, 400), (7000, 150, 200), (7000, 201, 400)]
    {
        let (site, relay) = start().await;
        relay.stalls.send_replace(true);
        ask(&site, ANN).await.is(202);
        until("the relay has it", async || !relay.received.lock().is_empty()).await;
        advance(&site, waits).await;
        relay.stalls.send_replace(false);
        let code = codes(&site, &relay, ANN).await.remove(0);
        advance(&site, then).await;
        assert_eq!(enter(&site, ANN, &code).await, status, "{waits} s and {then} s");
    }
}

#[tokio::test]
async fn repeated_code_requests_queue_no_extra_mail_and_do_not_reveal_whether_an_account_exists() {
    let (site, relay) = start().await;
    let boss = json!({ "email": "boss@example.com", "password": PASSWORD, "name": "B", "phone": "01012345678" });
    site.post("/v1/admin/bootstrap").token(&site.admin()).json(&boss).send().await.is(201);
    relay.stalls.send_replace(true);
    for _ in 0..8 {
        for (path, email) in [
            ("/v1/auth/sign-in-codes", ANN),
            ("/v1/auth/sign-in-codes", "boss@example.com"),
            ("/v1/auth/email-verifications", "bo@example.com"),
            ("/v1/auth/password-resets", "boss@example.com"),
        ] {
            post(&site, path, &json!({ "email": email })).send().await.is(202);
        }
        advance(&site, 61).await;
    }
    relay.stalls.send_replace(false);
    let [code] = &codes(&site, &relay, ANN).await[..] else { panic!("one code") };
    // In a slow run, the admin is also told that codes are late.
    assert_eq!(relay.subjects.lock().iter().filter(|it| !it.1.starts_with("Alarm")).count(), 4);
    assert_eq!(enter(&site, ANN, code).await, 200);
    next_code(&site, &relay, ANN).await;
}

#[tokio::test]
async fn each_code_works_once_and_a_wrong_guess_counts_against_all_outstanding_codes() {
    let (site, relay) = start().await;
    let first = next_code(&site, &relay, ANN).await;
    let second = next_code(&site, &relay, ANN).await;
    for (code, status) in [(&first, 200), (&first, 400), (&second, 200)] {
        assert_eq!(enter(&site, ANN, code).await, status);
    }
    let third = next_code(&site, &relay, ANN).await;
    for _ in 0..3 {
        enter(&site, ANN, &first).await;
    }
    let fourth = next_code(&site, &relay, ANN).await;
    for _ in 0..2 {
        enter(&site, ANN, &first).await;
    }
    assert_eq!((enter(&site, ANN, &third).await, enter(&site, ANN, &fourth).await), (400, 200));
}

#[tokio::test]
async fn a_code_invalidated_by_wrong_guesses_is_not_sent_and_does_not_block_a_new_one() {
    let (site, relay) = start_with(|it| it.mail.connections = 1).await;
    relay.stalls.send_replace(true);
    for email in ["bo@example.com", ANN] {
        ask(&site, email).await.is(202);
    }
    for _ in 0..5 {
        enter(&site, ANN, "00000000").await;
    }
    advance(&site, 61).await;
    ask(&site, ANN).await.is(202);
    relay.stalls.send_replace(false);
    let [code] = &codes(&site, &relay, ANN).await[..] else { panic!("one code") };
    assert_eq!(enter(&site, ANN, code).await, 200);
}

#[tokio::test]
async fn requesting_codes_for_aliases_of_a_users_email_does_not_stop_that_user_from_signing_in() {
    let (site, relay) = start().await;
    assert_eq!(enter(&site, ANN, &next_code(&site, &relay, ANN).await).await, 200);
    advance(&site, 3600).await;
    for tag in 0..5 {
        advance(&site, 61).await;
        for name in ["ann", "bo"] {
            ask(&site, &format!("{name}+{tag}@example.com")).await.is(202);
        }
    }
    for (sent, wait, problem) in [(1, 1, "code_too_soon"), (2, 61, "code_too_many")] {
        advance(&site, wait).await;
        for email in [ANN, "bo@example.com"] {
            ask(&site, email).await.is_problem(429, problem);
        }
        let hers = codes(&site, &relay, ANN).await;
        for _ in 0..5 {
            enter(&site, "ann+1@example.com", "00000000").await;
        }
        assert_eq!(enter(&site, ANN, &hers[sent]).await, 200);
    }
    for _ in 0..4 {
        advance(&site, 61).await;
        ask(&site, ANN).await.is_problem(429, "code_too_many");
        none_waits(&site).await;
    }
    assert_eq!(codes(&site, &relay, ANN).await.len(), 6, "she has five an hour of her own");
    assert!(codes(&site, &relay, "bo@example.com").await.is_empty());
}
