//! Reminders of an opening: the routes, the mail, and the warning to staff.

use crate::accounts::{access, logged_in};
use crate::scenario::*;

const DAY_MS: i64 = 24 * HOUR_MS;

impl Person<'_> {
    /// Sends a request with the HTTP `method` to this buyer's reminder for `sale`.
    async fn reminder(&self, method: &'static str, sale: &Value) -> Reply {
        let ask = self.shop.site.ask(method, &path(sale, "/v1/sales", "/reminder"));
        ask.token(&self.shop.site.customer(self.id.get())).send().await
    }

    /// Waits until the leader has queued this buyer's reminder, and returns the mail.
    async fn reminder_mail(&self, sale: &Value) -> Mail {
        eventually(async || {
            let status = self.reminder("GET", sale).await.is(200)["status"].take();
            if status == "sent" { Ok(()) } else { Err(status.to_string()) }
        })
        .await;
        self.mail().await
    }
}

/// Creates a sale that opens in `ms` milliseconds, with the extra fields in `more`.
async fn sale_in(shop: &Shop, ms: i64, mut more: Value) -> Value {
    more["opens_at"] = shop.site.instant(ms).into();
    shop.site.sale_of(&shop.lamp(json!({})).await, more).await
}

#[tokio::test]
async fn a_sale_reminder_is_mailed_an_hour_before_the_opening_even_after_a_postponement() {
    let shop = Shop::start().await;
    shop.set_profile(json!({ "url": "https://shop.example" })).await;
    let ann = shop.person("ann").await;
    let bob = shop.person("bob").await;
    let (parent, sizes) = shop.runner().await;
    let sale = shop.sale_of_sizes(&parent, &sizes, 10 * DAY_MS).await;
    ann.reminder("GET", &sale).await.is_problem(404, "not_found");
    let chosen = size(&sale, 2);
    let booked =
        json!({ "sale_id": sale["id"], "variant_sale_id": chosen["id"], "status": "scheduled" });
    has(&ann.reminder("PUT", &chosen).await.is(200), &booked);
    has(&ann.reminder("PUT", &sale).await.is(200), &booked);
    bob.reminder("PUT", &sale).await.is(200);
    assert_eq!(shop.sale(&sale).await["reminders"], 2);
    let public = shop.site.get(&path(&sale, "/v1/sales", "")).send().await.is(200);
    assert!(public.get("reminders").is_none(), "{public}");
    assert_eq!(bob.reminder("DELETE", &sale).await.status, 204);
    bob.reminder("DELETE", &sale).await.is_problem(404, "not_found");
    has(&ann.send("GET", "/v1/me/export", json!({})).await.is(200)["reminders"], &json!([booked]));

    // Bob's reminder is due an hour before Ann's. Its arrival proves that the leader has checked
    // for due reminders, and has not sent Ann's early.
    let sooner = sale_in(&shop, 10 * DAY_MS - HOUR_MS, json!({})).await;
    bob.reminder("PUT", &sooner).await.is(200);
    advance(&shop.site, 10 * DAY - 90 * 60).await;
    bob.reminder_mail(&sooner).await;
    ann.has_no_mail().await;
    advance(&shop.site, 31 * 60).await;
    let link = format!(
        "{}?variant={}",
        path(&sale, "https://shop.example/sales", ""),
        chosen["id"].as_str().unwrap()
    );
    ann.reminder_mail(&sale)
        .await
        .says(&["Drop opens on", "Drop (Size: 43)", "₩17,000", &link])
        .lacks(&["has changed"]);
    assert_eq!(bob.reminder("PUT", &sale).await.is(200)["status"], "too_late");

    shop.patch(SALES, &sale, json!({ "opens_at": shop.site.instant(DAY_MS) })).await.is(200);
    assert_eq!(ann.reminder("GET", &sale).await.is(200)["status"], "scheduled");
    for person in [&ann, &bob] {
        person.mail().await.says(&["The opening has changed."]);
    }
    advance(&shop.site, DAY - 30 * 60).await;
    ann.reminder_mail(&sale).await.says(&["The time has changed"]);
    bob.reminder_mail(&sale).await.says(&["From ₩15,000"]).lacks(&["has changed"]);
    advance(&shop.site, 30 * 60).await;
    ann.reminder("PUT", &sale).await.is_problem(409, "sale_open");
    has(&shop.sale(&sale).await, &json!({ "reminders": 2, "reminders_missed": 0 }));
}

#[tokio::test]
async fn the_reminder_mail_for_a_draw_says_when_entries_close() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let sale = sale_in(&shop, 2 * HOUR_MS, json!({ "opening": { "mode": "draw" } })).await;
    ann.reminder("PUT", &sale).await.is(200);
    advance(&shop.site, 61 * 60).await;
    ann.reminder_mail(&sale).await.says(&["Entries for Drop close on"]).lacks(&["opens"]);
}

#[tokio::test]
async fn setting_a_sale_reminder_keeps_only_that_login_session_alive_until_the_sale_opens() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let site = &shop.site;
    let sale = sale_in(&shop, 10 * DAY_MS, json!({})).await;
    let phone = logged_in(site, &ann.email).await;
    let laptop = logged_in(site, &ann.email).await;
    let ask = site.ask("PUT", &path(&sale, "/v1/sales", "/reminder")).token(access(&phone));
    let booked = ask.send().await.is(200);
    assert!(booked["session_ends_at"].as_str() > sale["opens_at"].as_str(), "{booked}");
    advance(site, 10 * DAY + 60).await;
    for (tokens, status) in [(phone, 200), (laptop, 401)] {
        let body = json!({ "refresh_token": tokens["refresh_token"] });
        let refresh = firstcome_api_types::op::refresh_session::OPERATION.path;
        assert_eq!(site.post(refresh).json(&body).send().await.status / 100, status / 100);
    }
}

#[tokio::test]
async fn staff_are_warned_when_a_sale_has_more_reminders_than_the_daily_mail_limit_allows() {
    let mut options = ApiOptions { test_clock: true, ..ApiOptions::default() };
    options.mail.notices_per_day = 1;
    let site = Site::start_with(options).await;
    let shop = Shop { site, keys: Cell::new(0), read: RefCell::default() };
    let ann = shop.person("ann").await;
    let bob = shop.person("bob").await;
    let sale = sale_in(&shop, DAY_MS, json!({})).await;
    for person in [&ann, &bob] {
        person.reminder("PUT", &sale).await.is(200);
    }
    let warning = "up to 1 reminders of";
    let is_warned = async |wanted: bool| {
        let alarms = shop.get("/v1/cluster").await["alarms"].to_string();
        if alarms.contains(warning) == wanted { Ok(()) } else { Err(alarms) }
    };
    eventually(async || is_warned(true).await).await;
    advance(&shop.site, DAY - 30 * 60).await;
    ann.reminder_mail(&sale).await;
    advance(&shop.site, 30 * 60).await;
    eventually(async || {
        let now = shop.sale(&sale).await;
        if now["reminders_missed"] == 1 { Ok(()) } else { Err(now.to_string()) }
    })
    .await;
    eventually(async || is_warned(false).await).await;
    bob.has_no_mail().await;
}

#[tokio::test]
async fn setting_a_reminder_requires_a_login_and_a_published_sale() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let draft = shop.lamp(json!({ "draft": true })).await;
    let hidden = shop.site.sale_of(&draft, json!({ "opens_at": shop.site.instant(DAY_MS) })).await;
    for sale in [&hidden, &draft, &json!({ "id": "sal_00000000000000000000000001" })] {
        for method in ["PUT", "GET", "DELETE"] {
            ann.reminder(method, sale).await.is_problem(404, "not_found");
        }
    }
    let sale = sale_in(&shop, DAY_MS, json!({})).await;
    let ask = || shop.site.ask("PUT", &path(&sale, "/v1/sales", "/reminder"));
    assert_eq!(ask().send().await.status, 401);
    assert_eq!(ask().token(&shop.site.customer(7)).send().await.is(200)["status"], "no_mailbox");
}
