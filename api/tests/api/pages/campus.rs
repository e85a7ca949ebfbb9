//! Hundreds of buyers behind one IP address, under the default rate limits.

use std::collections::BTreeMap;
use std::time::Duration;

use firstcome_api::{ApiOptions, Rate, RateLimits};
use futures_util::{StreamExt as _, stream};
use serde_json::{Value, json};

use super::Browser;
use crate::accounts::{access, logged_in, post, signed_up};
use crate::mail::until;
use crate::order_mails::Mail;
use crate::site::{Site, path};

const BUYERS: usize = 300;
/// The number of concurrent buyers: enough to exceed the per-IP limits that once locked such buyers
/// out, without overloading a debug build.
const AT_ONCE: usize = 30;

async fn shop(limits: RateLimits) -> (Site, Value) {
    let limits = RateLimits { loopback: true, ..limits };
    let site = Site::start_with(ApiOptions { limits, ..ApiOptions::default() }).await;
    let product = site.product_of("Lamp", 900, &json!({ "no_shipping": true })).await;
    let sale = site.sale_of(&product, json!({ "units": 900, "per_customer_limit": 9 })).await;
    (site, sale)
}

fn email(number: usize) -> String {
    format!("student{number}@example.com")
}

/// Returns the codes that have been mailed, by recipient.
fn codes(site: &Site) -> BTreeMap<String, String> {
    let code_of = |mail: &String| {
        let to = mail.lines().find_map(|line| line.strip_prefix("To: "))?;
        let is_code = |line: &&str| line.len() == 8 && line.bytes().all(|it| it.is_ascii_digit());
        Some((to.to_owned(), Mail::parse(mail).0.lines().find(is_code)?.to_owned()))
    };
    site.mails().iter().filter_map(code_of).collect()
}

/// Regression test: only 38 of 300 buyers could order, and typing errors locked others out.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_hundred_buyers_on_one_ip_can_sign_in_and_buy_although_some_mistype_their_code() {
    let (site, sale) = shop(RateLimits::default()).await;
    let asking = stream::iter(0..BUYERS).map(async |number| {
        let mut browser = Browser::new(&site);
        browser.open(&format!("/login?next={}", path(&sale, "/sales", ""))).await;
        browser.submit("/login/code", &[("email", &email(number))]).await;
        assert_eq!(browser.status, 200, "{}", browser.page);
        (number, browser)
    });
    let browsers: Vec<_> = asking.buffer_unordered(AT_ONCE).collect().await;
    until("all codes are mailed", async || site.mails().len() >= BUYERS).await;
    let codes = codes(&site);
    let buying =
        stream::iter(browsers).for_each_concurrent(AT_ONCE, async |(number, mut browser)| {
            if number % 5 == 0 {
                browser.submit("/login/code-session", &[("code", "00000000")]).await;
            }
            browser.submit("/login/code-session", &[("code", &codes[&email(number)])]).await;
            browser.submit("/orders", &[]).await;
            assert!(
                browser.path.starts_with("/orders/ord_"),
                "{}: {}",
                browser.status,
                browser.page
            );
            assert_eq!(browser.status, 200, "{}", browser.page);
        });
    buying.await;
}

/// Regression test: repeated code requests used up the IP address's rate limit, and 99 of 300
/// buyers got no code.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_hundred_buyers_on_one_ip_address_sign_in_although_each_requests_three_codes() {
    let (site, _) = shop(RateLimits::default()).await;
    let asking = stream::iter(0..BUYERS).for_each_concurrent(AT_ONCE, async |number| {
        let body = json!({ "email": email(number) });
        post(&site, "/v1/auth/sign-in-codes", &body).send().await.is(202);
        for _ in 0..2 {
            let again = post(&site, "/v1/auth/sign-in-codes", &body).send().await;
            again.is_problem(429, "code_too_soon");
        }
    });
    asking.await;
    until("all codes are mailed", async || site.mails().len() >= BUYERS).await;
    let codes = codes(&site);
    assert_eq!(codes.len(), BUYERS);
    let entering = stream::iter(codes).for_each_concurrent(AT_ONCE, async |(email, code)| {
        let body = json!({ "email": email, "code": code });
        post(&site, "/v1/auth/code-logins", &body).send().await.is(200);
    });
    entering.await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forged_tokens_and_one_buyers_retries_do_not_use_up_the_order_limit_of_a_shared_ip() {
    let hourly = |count| Some(Rate::new(count, Duration::from_hours(1)));
    let limits =
        RateLimits { purchase_ip: hourly(4), purchase_account: hourly(2), ..RateLimits::default() };
    let (site, sale) = shop(limits).await;
    let mut strangers = Vec::new();
    let mut buyers = Vec::new();
    for _ in 0..6 {
        strangers.push(site.post("/v1/orders").token("forged").send().await.status);
    }
    for (key, user) in [1, 1, 1, 1, 1, 2, 3, 4].into_iter().enumerate() {
        buyers.push(site.order(user, &format!("key-{key}"), &sale, 1).send().await.status);
    }
    assert_eq!(strangers, [401, 401, 401, 401, 429, 429]);
    // The second order is refused with 409 as the first is unpaid, but still counts towards the
    // rate limit.
    assert_eq!(buyers, [201, 409, 429, 429, 429, 201, 201, 429], "the operator's limit holds");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_signed_in_buyer_can_still_read_when_their_ip_address_is_rate_limited() {
    let public_read_ip = Some(Rate::new(20, Duration::from_hours(1)));
    let (site, sale) = shop(RateLimits { public_read_ip, ..RateLimits::default() }).await;
    while site.get("/v1/time").send().await.status != 429 {}
    let mut browser = Browser::of_customer(&site, 1);
    browser.open(&path(&sale, "/sales", "")).await;
    assert_eq!(browser.status, 200, "{}", browser.page);
    let read = async |user| site.get("/v1/time").token(&site.customer(user)).send().await.status;
    for _ in 0..20 {
        assert_eq!(read(2).await, 200);
    }
    assert_eq!([read(2).await, read(3).await], [429, 200]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn token_refreshes_are_rate_limited_per_session_or_per_ip_address_if_the_token_is_forged() {
    let auth_ip = Some(Rate::new(6, Duration::from_hours(24)));
    let (site, _) = shop(RateLimits { auth_ip, auth_account: None, ..RateLimits::default() }).await;
    signed_up(&site, &email(0)).await;
    let sessions = [logged_in(&site, &email(0)).await, logged_in(&site, &email(0)).await];
    let renew = async |tokens: &Value| {
        let body = json!({ "refresh_token": tokens["refresh_token"] });
        post(&site, "/v1/auth/refresh", &body).send().await
    };
    let forged = json!({ "refresh_token": "forged" });
    for _ in 0..6 {
        renew(&forged).await.is_problem(401, "token_invalid");
    }
    renew(&forged).await.is_problem(429, "rate_limited");
    logged_in(&site, &email(0)).await;
    for mut tokens in sessions {
        for _ in 0..36 {
            tokens = renew(&tokens).await.is(200);
        }
        renew(&tokens).await.is_problem(429, "rate_limited");
        let logout = site.post("/v1/auth/logout").token(access(&tokens)).send().await;
        assert_eq!(logout.status, 204, "a session that renews in a loop can still be ended");
    }
}

/// Regression test: one student's script locked the whole campus out for an hour.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_script_that_repeats_one_request_does_not_block_sign_in_codes_for_others_on_its_ip() {
    let sign_in_ip = Some(Rate::new(63, Duration::from_hours(24)));
    let (site, _) = shop(RateLimits { sign_in_ip, ..RateLimits::default() }).await;
    let ask = async |email: &str| {
        post(&site, "/v1/auth/sign-in-codes", &json!({ "email": email })).send().await
    };
    let enter = async |email: &str, code: &str| {
        post(&site, "/v1/auth/code-logins", &json!({ "email": email, "code": code })).send().await
    };
    for _ in 0..100 {
        ask("undefined").await.is_problem(422, "validation_failed");
        ask(&email(0)).await;
        enter(&email(0), "0").await;
    }
    ask(&email(1)).await.is(202);
    until("the code is mailed", async || codes(&site).contains_key(&email(1))).await;
    enter(&email(1), &codes(&site)[&email(1)]).await.is(200);
}
