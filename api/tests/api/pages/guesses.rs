//! The storefront gives no more tries at an access code than the API does.

use std::time::Duration;

use firstcome_api::{ApiOptions, Rate, RateLimits};
use serde_json::json;

use super::Browser;
use crate::site::{Site, path};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wrong_access_codes_in_the_buy_form_are_rate_limited_by_the_browsers_ip_address() {
    let access_code_ip = Some(Rate::new(2, Duration::from_hours(24)));
    let limits = RateLimits { access_code_ip, loopback: true, ..RateLimits::default() };
    let site = Site::start_with(ApiOptions { limits, ..ApiOptions::default() }).await;
    let sale = site.sale_of(&site.product("Lamp", 1).await, json!({ "access": "code" })).await;
    for (user, status) in [(1, 403), (2, 403), (3, 429)] {
        let mut browser = Browser::of_customer(&site, user);
        browser.open(&path(&sale, "/sales", "")).await;
        browser.submit("/orders", &[("access_code", "AAAA-BBBB-CCCC-DDDD")]).await;
        assert_eq!(browser.status, status, "{}", browser.page);
    }
}
