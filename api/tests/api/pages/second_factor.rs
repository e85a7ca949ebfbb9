//! The second factor in the console and at the login, and the terms at sign-up.

use firstcome_domain::Role;
use serde_json::json;

use super::console::staff;
use super::{Browser, shop};
use crate::accounts::{PASSWORD, access, admin, code, logged_in};
use crate::second_factor::{ROOT, app_code, patch, set_up};

const PAGE: &str = "/console/second-factor";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_must_set_up_a_required_second_factor_and_then_enter_a_code_at_login() {
    let site = shop().await;
    admin(&site).await;
    patch(&site, "settings", &json!({ "require_second_factor": true })).await;
    let mut browser = Browser::new(&site);
    browser.log_in(ROOT).await;
    browser.open("/console/orders").await;
    assert_eq!(browser.path, PAGE);
    browser.shows("requires a second factor");
    browser.submit(PAGE, &[("current_password", "another password")]).await;
    assert_eq!(browser.status, 401);
    browser.submit(PAGE, &[("current_password", PASSWORD)]).await;
    let confirmation = format!("{PAGE}/confirmation");
    browser.submit(&confirmation, &[("code", "wrong")]).await;
    browser.shows("Wrong code");
    browser.shows("<svg role=\"img\"");
    let key = browser.after("<p class=\"secret\"><code>").replace(' ', "");
    browser.submit(&confirmation, &[("code", &app_code(&key, 0))]).await;
    let recovery_code = browser.after("<p class=\"secret\"><code>");
    browser.open(PAGE).await;
    browser.shows("10 recovery codes are left");

    let mut browser = Browser::new(&site);
    browser.open("/console/orders").await;
    browser.submit("/login", &[("email", ROOT), ("password", PASSWORD)]).await;
    browser.submit("/login", &[("code", "wrong")]).await;
    browser.shows("Wrong code");
    assert!(!browser.page.contains(PASSWORD) && browser.cookies.is_empty(), "{}", browser.page);
    browser.submit("/login", &[("code", &app_code(&key, 1))]).await;
    assert_eq!((browser.path.as_str(), browser.status), ("/console/orders", 200));

    browser.open(PAGE).await;
    let both = [("current_password", PASSWORD), ("code", &recovery_code)];
    browser.submit(&format!("{PAGE}/recovery-codes"), &both).await;
    let recovery_code = browser.after("<p class=\"secret\"><code>");
    browser.open(PAGE).await;
    let both = [("current_password", PASSWORD), ("code", &recovery_code)];
    browser.submit(&format!("{PAGE}/removal"), &both).await;
    browser.shows("requires a second factor");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_admin_can_reset_a_users_second_factor_from_the_users_console_page() {
    let site = shop().await;
    let root = admin(&site).await;
    set_up(&site, access(&root)).await;
    let page = format!("/console/users/{}", root["user_id"].as_str().unwrap());
    let mut browser = staff(&site, Role::Admin);
    browser.open(&page).await;
    browser.submit(&format!("{PAGE}/reset"), &[]).await;
    assert_eq!(browser.path, page);
    logged_in(&site, ROOT).await;

    let mut browser = staff(&site, Role::Customer);
    browser.open(PAGE).await;
    assert_eq!(browser.status, 403);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sign_up_records_the_terms_version_that_its_form_showed_even_if_the_terms_changed() {
    let site = shop().await;
    patch(&site, "shop", &json!({ "pages": { "terms": "First.", "privacy": "Private." } })).await;
    let mut browser = Browser::new(&site);
    let email = "kim@example.com";
    browser.open("/sign-up").await;
    browser.submit("/sign-up", &[("email", email)]).await;
    browser.shows("you accept the <a href=\"/legal/terms\"");
    browser.shows("The <a href=\"/legal/privacy\"");
    patch(&site, "shop", &json!({ "pages": { "terms": "Second." } })).await;
    let code = code(&site, email, 1).await;
    let details =
        [("code", &*code), ("name", "Kim"), ("phone", "010-1234-5678"), ("password", PASSWORD)];
    browser.submit("/sign-up", &details).await;
    browser.open("/account/export").await;
    browser.shows("\"terms_version\":1");
}
