//! The test clock: deadlines that pass by command.

use std::time::Duration;

use firstcome_api::ApiOptions;
use firstcome_domain::View as _;
use firstcome_domain::test_clock::TestClock;
use serde_json::json;

use crate::buying::{path, settle};
use crate::site::Site;
pub(crate) use crate::support::days::advance;

/// Makes log time run 50 times as fast. Never returns.
pub(crate) async fn hurry(site: &Site) {
    let mut ticks = tokio::time::interval(Duration::from_millis(20));
    loop {
        ticks.tick().await;
        advance(site, 1).await;
    }
}

#[tokio::test]
async fn advancing_the_test_clock_past_the_payment_deadline_expires_unpaid_orders() {
    let options = ApiOptions { test_clock: true, ..ApiOptions::default() };
    let site = Site::start_with(options).await;
    let sale = site.sale(2, 1).await;
    let unpaid = site.order(1, "a", &sale, 1).send().await.is(201);
    let order = site.order(2, "b", &sale, 1).send().await.is(201);
    settle(&site, &order).await;
    let advance = |seconds: i64| {
        let ask = site.post("/v1/admin/test-clock/advances").token(&site.admin());
        ask.json(&json!({ "seconds": seconds })).send()
    };
    let before = site.get("/v1/time").send().await.is(200);
    assert_eq!(before["test_clock"], true);
    let status = async |order: &serde_json::Value| {
        let ask = site.get(&path(order, "/v1/admin/orders", "")).token(&site.admin());
        ask.send().await.is(200)["status"].clone()
    };
    let now = advance(15 * 60).await.is(201);
    assert!(now["now"].as_str() > before["now"].as_str());
    assert_eq!(status(&unpaid).await, "expired");
    assert_eq!(status(&order).await, "paid");
    advance(0).await.is_problem(422, "validation_failed");
    advance(-1).await.is_problem(422, "validation_failed");
    let customer = site.post("/v1/admin/test-clock/advances").token(&site.customer(1));
    customer.json(&json!({ "seconds": 1 })).send().await.is_problem(403, "permission_denied");
}

#[tokio::test]
async fn the_clock_cannot_be_advanced_when_the_test_clock_is_off() {
    let site = Site::start().await;
    let ask = site.post("/v1/admin/test-clock/advances").token(&site.admin());
    ask.json(&json!({ "seconds": 60 })).send().await.is_problem(409, "test_clock_off");
    assert_eq!(site.get("/v1/time").send().await.is(200).get("test_clock"), None);
}

#[tokio::test]
async fn clearing_the_test_clocks_alarm_resets_the_clock() {
    let site = Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await;
    advance(&site, 3_600).await;
    for _ in 0..2 {
        let clear = site.ask("DELETE", "/v1/cluster/alarms/test_clock").token(&site.admin());
        assert_eq!(clear.send().await.status, 204);
    }
    assert!(site.node.read(|rows| rows.get::<TestClock>(()).is_none()).unwrap());
}
