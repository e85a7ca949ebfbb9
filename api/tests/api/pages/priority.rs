//! Tests load shedding priorities: winners and staff come first, then buyers, then visitors who
//! only watch a sale.

use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use firstcome_api::{ApiOptions, Rate, RateLimits};
use firstcome_services::load_shedding::LoadShedder;
use firstcome_services::payment::Providers;
use futures_util::future::join_all;
use serde_json::{Value, json};

use super::Browser;
use crate::images::png;
use crate::provider::Provider;
use crate::site::{Reply, Site, path};

/// Under overload, one in twenty lowest-priority requests is still served. With this many tries, a
/// request that can be shed will not pass every time by chance.
const TRIES: usize = 20;

async fn shop_with(options: ApiOptions) -> (Site, Arc<LoadShedder>) {
    let shedder = Arc::clone(&options.shedder);
    (Site::start_with(ApiOptions { test_clock: true, ..options }).await, shedder)
}

async fn shop() -> (Site, Arc<LoadShedder>) {
    shop_with(ApiOptions::default()).await
}

/// Puts the shedder into overload. It stays there, because a test site does not measure its own
/// load.
fn overload(shedder: &LoadShedder) {
    (0..500).for_each(|_| shedder.count());
    shedder.give_way();
    shedder.measured(Duration::from_millis(700));
}

async fn ask_often(site: &Site, path: &str, cookies: &str, times: usize) -> Vec<Reply> {
    let ask = || site.get(path).header("cookie", cookies).header("accept-language", "ko").send();
    join_all((0..times).map(|_| ask())).await
}

#[track_caller]
fn are_served(replies: &[Reply], path: &str) {
    let statuses: Vec<_> = replies.iter().map(|reply| reply.status).collect();
    assert!(statuses.iter().all(|status| *status < 400), "{path}: {statuses:?}");
}

impl Browser<'_> {
    fn cookie_line(&self) -> String {
        self.cookies
            .iter()
            .map(|(name, value)| format!("{name}={value}"))
            .collect::<Vec<_>>()
            .join("; ")
    }

    async fn is_always_served(&self, path: &str) {
        are_served(&ask_often(self.site, path, &self.cookie_line(), TRIES).await, path);
    }

    /// Asserts that the current page and its pictures, scripts and styles are never shed.
    async fn page_is_always_served(&self) {
        assert_eq!(self.status, 200, "{}: {}", self.path, self.page);
        let is_file = |it: &&str| it.starts_with("/assets/") || it.starts_with("/v1/images/");
        for path in self.page.split(['"', ' ']).filter(is_file).chain([&*self.path, "/v1/time"]) {
            self.is_always_served(path).await;
        }
    }
}

async fn lamp_with_picture(site: &Site) -> Value {
    let upload = site.post("/v1/admin/images").token(&site.operator());
    let image = upload.raw("image/png", png(1, 500)).send().await.is(201);
    let more = json!({ "images": [{ "id": image["id"] }], "no_shipping": false });
    site.product_of("Lamp", 2, &more).await
}

/// Story: beside a flood of buy forms, nearly all winners got 503 for the page on which they pay.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn load_shedding_never_refuses_a_page_of_a_winners_checkout() {
    let stripe = Provider::stripe().await;
    let payments = Arc::new(Providers::new(&stripe.options()).unwrap());
    let (site, shedder) = shop_with(ApiOptions { payments, ..ApiOptions::default() }).await;
    let page = path(&site.sale_of(&lamp_with_picture(&site).await, json!({})).await, "/sales", "");
    let mut ann = Browser::new(&site);
    ann.sign_up("ann@example.com").await;
    ann.open(&page).await;
    overload(&shedder);

    ann.submit("/orders", &[]).await;
    let order = ann.path.clone();
    ann.page_is_always_served().await;
    let address = [("recipient", "Ann"), ("phone", "010-1234-5678"), ("line1", "Sejong-daero 1")];
    ann.submit(&format!("{order}/address"), &address).await;
    for path in [&order, &page, "/", "/orders", "/account"] {
        ann.open(path).await;
        ann.page_is_always_served().await;
    }
    // A link in a mail may be opened after the access token has expired, or in another browser.
    // Neither request may be shed.
    for _ in 0..3 {
        ann.cookies.remove("__Host-fc_at");
        ann.open(&order).await;
        ann.shows("Check and order");
    }
    Browser::new(&site).is_always_served(&order).await;
    Browser::new(&site).is_always_served(&format!("/login?next={order}")).await;

    ann.submit(&format!("{order}/payments"), &[]).await;
    ann.page_is_always_served().await;
    stripe.authorize(&ann.after("data-client-secret=\""));
    stripe.deliver(&site).await;
    ann.open(&ann.after("data-done=\"")).await;
    ann.page_is_always_served().await;
    ann.submit(&format!("{order}/confirmations"), &[]).await;
    ann.shows("<h1>Paid</h1>");
    ann.page_is_always_served().await;
    ann.is_always_served(&format!("{order}/receipt")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn load_shedding_never_refuses_a_draw_entrants_pages_before_or_after_they_win() {
    let (site, shedder) = shop().await;
    let draw = json!({ "opens_at": site.instant(3_600_000), "opening": { "mode": "draw" } });
    let page = path(&site.sale_of(&lamp_with_picture(&site).await, draw).await, "/sales", "");
    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&page).await;
    overload(&shedder);
    ann.submit("/places", &[]).await;
    ann.shows("You are in the draw");
    let room = ann.path.clone();
    ann.is_always_served(&room).await;

    let advance = site.post("/v1/admin/test-clock/advances").token(&site.admin());
    advance.json(&json!({ "seconds": 3600 })).send().await.is(201);
    ann.open_until(&room, "You won!").await;
    ann.page_is_always_served().await;
    for path in [format!("{page}/place"), format!("{room}/check"), format!("/v1{page}/line")] {
        ann.is_always_served(&path).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn load_shedding_never_refuses_console_pages_for_staff() {
    let (site, shedder) = shop().await;
    let product = lamp_with_picture(&site).await;
    let sale = site.sale_of(&product, json!({})).await;
    let mut staff = Browser::new(&site);
    staff.cookies.insert("__Host-fc_at".to_owned(), site.admin());
    overload(&shedder);
    for page in [path(&sale, "/console/sales", ""), path(&product, "/console/products", "")] {
        staff.open(&page).await;
        staff.page_is_always_served().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_session_cookie_alone_does_not_bypass_load_shedding_and_the_503_page_reloads_itself() {
    let (site, shedder) = shop().await;
    let mut ann = Browser::new(&site);
    ann.sign_up("ann@example.com").await;
    overload(&shedder);
    let forged = ["__Host-fc_at=forged".to_owned(), "__Host-fc_rt=forged".to_owned()];
    for cookies in forged.into_iter().chain([ann.cookie_line()]) {
        let replies = ask_often(&site, "/orders", &cookies, TRIES).await;
        let refused = replies.into_iter().find(|reply| reply.status == 503).expect(&cookies);
        assert!(refused.header("retry-after").is_some());
        let page = String::from_utf8(refused.body).unwrap();
        for part in ["지금 접속자가 많습니다", "http-equiv=\"refresh\"", "data-again="] {
            assert!(page.contains(part), "{part}: {page}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn under_overload_the_public_sale_page_and_its_polls_are_served_and_stay_up_to_date() {
    let (site, shedder) = shop().await;
    let sale = site.sale(2, 1).await;
    let page = path(&sale, "/sales", "");
    overload(&shedder);
    are_served(&ask_often(&site, &page, "", TRIES).await, &page);
    for poll in ["", "/line"].map(|rest| format!("/v1{page}{rest}?consistency=local")) {
        are_served(&ask_often(&site, &poll, "", TRIES).await, &poll);
    }
    let pause = site.post(&path(&sale, "/v1/admin/sales", "/pauses")).token(&site.admin());
    assert!(pause.send().await.status < 300);
    crate::support::shop::eventually(async || {
        let replies = ask_often(&site, &page, "", TRIES).await;
        are_served(&replies, &page);
        let text = String::from_utf8_lossy(&replies[0].body);
        if text.contains("data-state=\"paused\"") { Ok(()) } else { Err(text.into_owned()) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn load_shedding_never_refuses_reads_of_a_draws_entry_list() {
    let (site, shedder) = shop().await;
    let draw = json!({ "opens_at": site.instant(3_600_000), "opening": { "mode": "draw" } });
    let sale = site.sale_of(&site.product("Lamp", 1).await, draw).await;
    overload(&shedder);
    let list = path(&sale, "/v1/sales", "/draw?consistency=local");
    are_served(&ask_often(&site, &list, "", TRIES).await, &list);
}

/// Story: the watchers of a campus used up the limit of its address, and its winners could not pay.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_exhausted_ip_rate_limit_blocks_neither_the_order_page_nor_cached_pages() {
    let requests = NonZeroU32::new(30).unwrap();
    let public_read_ip = Some(Rate { requests, per: Duration::from_hours(24) });
    let limits = RateLimits { loopback: true, public_read_ip, ..RateLimits::default() };
    let (site, _) = shop_with(ApiOptions { limits, ..ApiOptions::default() }).await;
    let page = path(&site.sale(2, 1).await, "/sales", "");
    let mut ann = Browser::of_customer(&site, 1);
    let mut watcher = Browser::new(&site);
    ann.open(&page).await;
    let cached_at = tokio::time::Instant::now();
    while site.get("/v1/time").send().await.status != 429 {}
    ann.submit("/orders", &[]).await;
    ann.shows("Check and order");
    // Past the time for which a cached page counts as fresh.
    tokio::time::sleep_until(cached_at + Duration::from_millis(1100)).await;
    watcher.open(&page).await;
    watcher.shows("Reserve now");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_poll_interval_header_depends_on_load_and_on_the_time_until_the_opening() {
    let (site, shedder) = shop().await;
    let product = site.product("Lamp", 9).await;
    let interval = async |opens_in_ms, rest| {
        let sale = site.sale_of(&product, json!({ "opens_at": site.instant(opens_in_ms) })).await;
        let reply = site.get(&path(&sale, "/v1/sales", rest)).token(&site.customer(1)).send().await;
        reply.header("x-poll-interval").unwrap().parse::<u32>().unwrap()
    };
    for rest in ["", "/line"] {
        assert_eq!(interval(3_600_000, rest).await, 45);
        assert!((2..=30).contains(&interval(60_000, rest).await));
        assert_eq!(interval(-1000, rest).await, 2);
    }
    overload(&shedder);
    assert!((10..=45).contains(&interval(-1000, "").await));
}
