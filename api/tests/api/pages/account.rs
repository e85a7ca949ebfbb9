//! The account page: a new e-mail address, and erasure.

use std::time::Duration;

use firstcome_api::{ApiOptions, Rate, RateLimits};
use serde_json::json;

use super::{Browser, shop};
use crate::accounts::{PASSWORD, code, login};
use crate::clock::advance;
use crate::site::{Site, path};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changing_the_email_address_requires_the_password_and_a_mailed_code() {
    let site = shop().await;
    let mut browser = Browser::new(&site);
    let new = "lee@example.com";
    browser.sign_up("kim@example.com").await;
    browser.open("/account/email").await;
    browser.submit("/account/email", &[("email", new), ("current_password", "not this")]).await;
    assert_eq!(browser.status, 401);
    browser.shows("value=\"lee@example.com\"");
    browser.submit("/account/email", &[("email", new), ("current_password", PASSWORD)]).await;
    let code = code(&site, new, 1).await;
    let wrong = if code == "000000" { "000001" } else { "000000" };
    browser.submit("/account/email/confirmation", &[("code", wrong)]).await;
    assert_eq!(browser.status, 400);
    browser.submit("/account/email/confirmation", &[("code", &code)]).await;
    assert_eq!(browser.path, "/account");
    browser.shows(new);
    login(&site, new, PASSWORD).send().await.is(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_account_erasure_page_explains_what_is_kept_and_what_blocks_the_erasure() {
    let site = shop().await;
    let mut browser = Browser::new(&site);
    browser.sign_up("kim@example.com").await;
    browser.open(&path(&site.sale(1, 1).await, "/sales", "")).await;
    browser.submit("/orders", &[]).await;
    let order = browser.path.clone();
    let staff = async |path: String, body| {
        let ask = site.post(&format!("/v1/admin{path}")).token(&site.admin()).key("k");
        ask.json(&body).send().await.is(201)
    };
    browser.open("/account/export").await;
    browser.shows("\"email\":\"kim@example.com\"");
    browser.shows(order.trim_start_matches("/orders/"));
    browser.open("/account/erasure").await;
    browser.shows("For its bookkeeping");
    browser.submit("/account/erasure", &[]).await;
    assert_eq!(browser.status, 409);
    browser.shows("yet. An order is not finished. <a");

    // Staff refund a bank transfer manually, so the shop owes the money until they record the
    // refund.
    staff(format!("{order}/settlements"), json!({})).await;
    staff(format!("{order}/cancellations"), json!({})).await;
    browser.submit("/account/erasure", &[]).await;
    browser.shows("yet. The shop still owes you money. <a");
    let payment = order.replace("orders/ord_", "payments/pay_");
    let refunded = json!({ "outcome": "refunded", "reason": "Transferred." });
    staff(format!("{payment}/resolutions"), refunded).await;
    browser.submit("/account/erasure", &[]).await;
    browser.shows("Your account was erased");
    assert_eq!(browser.cookies["__Host-fc_rt"], "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn account_erasure_requires_signing_in_again_if_the_last_sign_in_was_over_ten_minutes_ago() {
    let site = Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await;
    let mut browser = Browser::new(&site);
    browser.sign_up("kim@example.com").await;
    browser.open("/account/erasure").await;
    advance(&site, 601).await;
    browser.submit("/account/erasure", &[]).await;
    browser.lacks("action=\"/account/erasure\"");
    login(&site, "kim@example.com", PASSWORD).send().await.is(200);

    let again = browser.page.rfind("action=\"/logout\"").unwrap();
    browser.page.drain(..again);
    browser.submit("/logout", &[]).await;
    browser.submit("/login", &[("email", "kim@example.com"), ("password", PASSWORD)]).await;
    assert_eq!(browser.path, "/account/erasure");
    browser.submit("/account/erasure", &[]).await;
    login(&site, "kim@example.com", PASSWORD).send().await.is_problem(401, "login_refused");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_logout_that_did_not_end_the_session_says_so() {
    let once = Some(Rate::new(1, Duration::from_hours(1)));
    let limits = RateLimits { loopback: true, auth_ip: once, ..RateLimits::default() };
    let site = Site::start_with(ApiOptions { limits, ..ApiOptions::default() }).await;
    let mut browser = Browser::new(&site);
    let admin = json!({ "email": "kim@example.com", "password": PASSWORD, "name": "K", "phone": "01012345678" });
    site.post("/v1/admin/bootstrap").token(&site.admin()).json(&admin).send().await.is(201);
    browser.log_in("kim@example.com").await;
    // Use up the rate limit of six session renewals. Removing the access token forces a renewal.
    for _ in 0..6 {
        browser.cookies.remove("__Host-fc_at");
        browser.open("/account").await;
    }
    browser.cookies.remove("__Host-fc_at");
    let cookies = browser.cookies.clone();
    browser.submit("/logout", &[]).await;
    assert_eq!(browser.status, 503);
    browser.shows("You are still logged in");
    assert_eq!(browser.cookies, cookies, "only they can end the session");
}
