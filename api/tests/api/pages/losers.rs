//! Buyers who lose out share a cached "Sold out" page, but each purchase is still decided
//! separately.

use std::time::{Duration, Instant};

use firstcome_api::{ApiOptions, Rate, RateLimits};
use serde_json::{Value, json};

use super::orders::staff;
use super::{Browser, shop};
use crate::site::Site;

const SOLD_OUT: &str = "data-code=\"sold_out\"";

/// A sale of one unit, with a waitlist.
async fn last_unit(site: &Site, limit: u32) -> Value {
    let product = site.product_of("Lamp", 5, &json!({ "no_shipping": true })).await;
    let sale = json!({ "units": 1, "waitlist": true, "per_customer_limit": limit });
    site.sale_of(&product, sale).await
}

async fn signed_in<'s>(site: &'s Site, name: &str) -> Browser<'s> {
    let body = json!({ "external_subject": name, "ttl_seconds": 600 });
    let token = staff(site, "/tokens", body).await["access_token"].as_str().unwrap().to_owned();
    let mut browser = Browser::new(site);
    browser.cookies.insert("__Host-fc_at".to_owned(), token);
    browser
}

impl Browser<'_> {
    async fn click(&mut self, sale: &Value, key: &str) {
        let id = sale["id"].as_str().unwrap();
        let price = &sale["price"]["amount"];
        "/orders".clone_into(&mut self.path);
        self.request(Some(format!("target={id}&price={price}&currency=KRW&key={key}"))).await;
    }

    /// Clicks buy until the same "Sold out" page comes twice in a row, and returns the number of
    /// clicks. Only a cached page repeats, because each rendering has a new idempotency key in its
    /// form.
    async fn lose(&mut self, sale: &Value) -> usize {
        let deadline = Instant::now() + Duration::from_secs(30);
        let mut clicks = 0;
        loop {
            let before = self.page.clone();
            self.click(sale, &uuid::Uuid::now_v7().to_string()).await;
            self.shows(SOLD_OUT);
            assert_eq!(self.status, 409);
            clicks += 1;
            if clicks > 1 && self.page == before {
                return clicks;
            }
            assert!(Instant::now() < deadline, "each page is made anew");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_who_got_the_last_unit_and_clicks_buy_again_does_not_see_sold_out() {
    for limit in [1, 2] {
        let site = shop().await;
        let sale = last_unit(&site, limit).await;
        let mut ann = signed_in(&site, "ann").await;
        let mut bob = signed_in(&site, "bob").await;
        ann.click(&sale, "won").await;
        let order = ann.path.clone();
        assert!(order.starts_with("/orders/ord_"), "{}", ann.page);
        ann.submit(&format!("{order}/payments"), &[]).await;
        ann.shows("<h1>Paid</h1>");

        bob.lose(&sale).await;
        ann.click(&sale, "won").await;
        assert_eq!(ann.path, order);
        if limit == 1 {
            bob.lose(&sale).await;
            ann.click(&sale, "another").await;
            ann.lacks(SOLD_OUT);
            assert_eq!(ann.status, 409);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_who_saw_sold_out_can_buy_as_soon_as_another_order_is_canceled() {
    let site = shop().await;
    let sale = last_unit(&site, 1).await;
    let mut ann = signed_in(&site, "ann").await;
    let mut bob = signed_in(&site, "bob").await;
    ann.click(&sale, "won").await;
    bob.lose(&sale).await;
    let cancel = format!("{}/cancellations", ann.path);
    ann.submit(&cancel, &[]).await;
    ann.submit(&cancel, &[]).await;
    bob.click(&sale, "late").await;
    assert!(bob.path.starts_with("/orders/ord_"), "{}", bob.page);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_sold_out_page_respects_each_buyers_language_and_login_state() {
    let site = shop().await;
    let sale = last_unit(&site, 1).await;
    let mut ann = signed_in(&site, "ann").await;
    let mut bob = signed_in(&site, "bob").await;
    signed_in(&site, "eve").await.click(&sale, "won").await;
    bob.lose(&sale).await;
    ann.language = "ko";
    ann.click(&sale, "another").await;
    ann.shows(SOLD_OUT);
    ann.shows("<html lang=\"ko\"");

    ann.language = "en";
    let logout = site.post("/v1/auth/logout").token(&ann.cookies["__Host-fc_at"]);
    assert_eq!(logout.send().await.status, 204);
    bob.lose(&sale).await;
    ann.click(&sale, "third").await;
    assert!(ann.path.starts_with("/login"), "{}", ann.page);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sold_out_attempts_count_towards_the_purchase_rate_limit_and_metrics() {
    let purchase_account = Some(Rate::new(20, Duration::from_hours(24)));
    let limits =
        RateLimits { purchase_account, purchase_ip: None, loopback: true, ..RateLimits::default() };
    let site = Site::start_with(ApiOptions { limits, ..ApiOptions::default() }).await;
    let sale = last_unit(&site, 1).await;
    signed_in(&site, "ann").await.click(&sale, "won").await;
    let mut bob = signed_in(&site, "bob").await;
    for click in bob.lose(&sale).await..20 {
        bob.click(&sale, &click.to_string()).await;
        bob.shows(SOLD_OUT);
    }
    bob.click(&sale, "one-more").await;
    assert_eq!(bob.status, 429);
    let metrics = String::from_utf8(site.get("/metrics").send().await.body).unwrap();
    assert!(metrics.contains("http_problems_total{code=\"sold_out\"} 20\n"), "{metrics}");
}
