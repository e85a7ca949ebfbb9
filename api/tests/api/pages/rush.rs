//! The rush to log in: nobody types a password twice because the node was busy.

use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use firstcome_api::{ApiOptions, Rate, RateLimits};
use firstcome_secrets::password::pool::PasswordPool;
use futures_util::future::join_all;
use serde_json::json;

use super::Browser;
use crate::accounts::{PASSWORD, admin, code, login, post, signed_up};
use crate::site::Site;

const EMAIL: &str = "kim@example.com";

async fn shop(limits: RateLimits) -> (Site, Arc<PasswordPool>) {
    let site = Site::start_with(ApiOptions { limits, ..ApiOptions::default() }).await;
    let passwords = Arc::clone(&site.passwords);
    (site, passwords)
}

/// Returns limits that allow `requests` authentication requests a day, also from loopback, so that
/// they do not refill during a test.
fn allowing(requests: u32) -> RateLimits {
    let requests = NonZeroU32::new(requests).unwrap();
    let rate = Some(Rate { requests, per: Duration::from_hours(24) });
    RateLimits { loopback: true, auth_ip: rate, auth_account: rate, ..RateLimits::default() }
}

impl Browser<'_> {
    /// Asserts that the page has a form that can be resubmitted as it is, and contains no password.
    #[track_caller]
    fn is_waiting(&self, password: &str) {
        self.shows("data-pending=");
        self.shows("You do not need to type your password again.");
        assert!(!self.page.contains(password) && !self.page.contains("type=\"password\""));
    }
}

/// Story: five tries at a busy node locked the buyer out for a minute.
#[tokio::test]
async fn logins_refused_by_a_busy_node_count_towards_neither_the_rate_limit_nor_the_lockout() {
    // The limit covers three requests to sign up and eight logins. Eight is more than the six wrong
    // passwords that trigger the lockout.
    let (site, passwords) = shop(allowing(11)).await;
    signed_up(&site, EMAIL).await;
    let busy = passwords.occupy().await;
    for reply in join_all((0..8).map(|_| login(&site, EMAIL, "a wrong one").send())).await {
        reply.is_problem(503, "auth_busy");
    }
    drop(busy);
    for _ in 0..8 {
        login(&site, EMAIL, PASSWORD).send().await.is(200);
    }
    login(&site, EMAIL, PASSWORD).send().await.is_problem(429, "rate_limited");
}

#[tokio::test]
async fn a_login_on_a_busy_node_keeps_the_password_encrypted_in_the_form_for_the_retry() {
    let (site, passwords) = shop(RateLimits::default()).await;
    signed_up(&site, EMAIL).await;
    let mut browser = Browser::new(&site);
    browser.open("/login?next=/account").await;
    let busy = passwords.occupy().await;
    browser.submit("/login", &[("email", EMAIL), ("password", PASSWORD)]).await;
    assert_eq!(browser.status, 503);
    browser.is_waiting(PASSWORD);
    browser.submit("/login", &[]).await;
    browser.is_waiting(PASSWORD);
    drop(busy);

    let form = browser.form("/login", &[]);
    browser.request(Some(form.replace("pending=", "pending=A"))).await;
    assert_eq!(browser.status, 400);
    browser.shows("This form has expired");
    browser.request(Some(form)).await;
    assert_eq!((browser.status, &*browser.path), (200, "/account"));
}

#[tokio::test]
async fn a_rate_limited_login_keeps_the_password_encrypted_in_the_form_for_the_retry() {
    let (site, _) = shop(allowing(3)).await;
    signed_up(&site, EMAIL).await;
    let mut browser = Browser::new(&site);
    browser.log_in(EMAIL).await;
    browser.is_waiting(PASSWORD);
    assert_eq!(browser.status, 429);
    assert!(browser.after("data-pending=\"").parse::<u32>().unwrap() > 3600, "as the limit says");
}

#[tokio::test]
async fn a_sign_up_refused_by_a_busy_node_can_be_retried_with_the_same_verification_code() {
    // The limit covers requesting the code, confirming it and signing up. The login that follows is
    // rate-limited.
    let (site, passwords) = shop(allowing(3)).await;
    let mut browser = Browser::new(&site);
    browser.open("/sign-up").await;
    browser.submit("/sign-up", &[("email", EMAIL)]).await;
    let code = code(&site, EMAIL, 1).await;
    let busy = passwords.occupy().await;
    let form =
        [("code", &*code), ("name", "Kim"), ("phone", "01012345678"), ("password", PASSWORD)];
    browser.submit("/sign-up", &form).await;
    browser.is_waiting(PASSWORD);
    drop(busy);
    browser.submit("/sign-up", &[]).await;
    browser.is_waiting(PASSWORD);
    browser.shows("action=\"/login\"");
    assert_eq!(site.metric("events_total{event=\"user.signed_up\"}").await, 1);
}

#[tokio::test]
async fn a_password_reset_on_a_busy_node_can_be_retried_with_the_same_link() {
    let (site, passwords) = shop(RateLimits::default()).await;
    signed_up(&site, EMAIL).await;
    post(&site, "/v1/auth/password-resets", &json!({ "email": EMAIL })).send().await.is(202);
    let link = site.mailed(|mail| {
        let token = mail.split_once("rst_")?.1.replace("=\r\n", "");
        Some(format!("/password/rst_{}", token.split_whitespace().next()?))
    });
    let link = link.await;
    let mut browser = Browser::new(&site);
    browser.open(&link).await;
    let busy = passwords.occupy().await;
    browser.submit(&link, &[("password", "quite another one")]).await;
    browser.is_waiting("quite another one");
    drop(busy);
    browser.submit(&link, &[]).await;
    assert_eq!(browser.path, "/login");
    login(&site, EMAIL, "quite another one").send().await.is(200);
}

#[tokio::test]
async fn a_console_form_that_needs_the_password_can_be_retried_on_a_busy_node() {
    let (site, passwords) = shop(RateLimits::default()).await;
    admin(&site).await;
    let mut browser = Browser::new(&site);
    browser.log_in("root@example.com").await;
    browser.open("/console/api-keys").await;
    let busy = passwords.occupy().await;
    let form = [("name", "Till"), ("orders:read", "true"), ("current_password", PASSWORD)];
    browser.submit("/console/api-keys", &form).await;
    browser.is_waiting(PASSWORD);
    drop(busy);
    browser.submit("/console/api-keys", &[]).await;
    browser.shows("Copy this secret now");
}
