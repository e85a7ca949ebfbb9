//! Moving the test clock, and the daily reports about payment providers.

use std::time::Duration;

use firstcome_domain::reconciliation::Reconciliation;
use serde_json::{Value, json};

use crate::site::{Ask, Site, poll_pause};

pub(crate) const LIST: &str = "/v1/admin/reconciliations";

/// Moves log time forward.
pub(crate) async fn advance(site: &Site, seconds: u32) {
    let ask = site.post("/v1/admin/test-clock/advances").token(&site.admin());
    ask.json(&json!({ "seconds": seconds })).send().await.is(201);
}

/// Moves log time to the start of the next day, and gives that day.
pub(crate) async fn next_morning(site: &Site) -> u32 {
    let now = site.node.log_time();
    let day = Reconciliation::day_of(now) + 1;
    let left_ms = Reconciliation::start_of(day).get() - now.get();
    advance(site, u32::try_from(left_ms / 1000).unwrap() + 1).await;
    day
}

/// A day as `YYYY-MM-DD`.
pub(crate) fn text(day: u32) -> String {
    let seconds = Reconciliation::start_of(day).get() / 1000;
    time::OffsetDateTime::from_unix_timestamp(seconds).unwrap().date().to_string()
}

pub(crate) fn reconcile<'s>(site: &'s Site, day: &str, provider: &str) -> Ask<'s> {
    site.post(LIST).token(&site.admin()).json(&json!({ "day": day, "provider": provider }))
}

/// Waits until all reconciliations of `day`, requested or automatic, are done. Returns the first
/// report.
pub(crate) async fn report(site: &Site, day: u32) -> Value {
    let path = format!("{LIST}?day={}", text(day));
    let wait = async {
        loop {
            let page = site.get(&path).token(&site.admin()).send().await.is(200);
            let all = page["data"].as_array().unwrap();
            let is_done = |it: &Value| it["requested_at"].is_null() && !it["report"].is_null();
            if !all.is_empty() && all.iter().all(is_done) {
                return all[0]["report"].clone();
            }
            poll_pause().await;
        }
    };
    tokio::time::timeout(Duration::from_mins(2), wait).await.expect("there is a report")
}
