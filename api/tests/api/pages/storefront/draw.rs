//! A sale with a draw, and one with access codes, as a browser without script sees them.

use serde_json::{Value, json};

use super::{id, nordkick, runner_in_sizes, shop, staff};
use crate::pages::Browser;
use crate::site::{Site, path};

const HOUR_MS: i64 = 3_600_000;

async fn draw_of(site: &Site, units: u64, mut more: Value) -> Value {
    (more["units"], more["opens_at"]) = (units.into(), site.instant(HOUR_MS).into());
    if more["opening"].is_null() {
        more["opening"] = json!({ "mode": "draw" });
    }
    site.sale_of(&site.product("Lamp", units).await, more).await
}

async fn advance(site: &Site, seconds: i64) {
    let ask = site.post("/v1/admin/test-clock/advances").token(&site.admin());
    let reply = ask.json(&json!({ "seconds": seconds })).send().await;
    assert!(reply.status < 300, "{}", reply.json());
}

impl Browser<'_> {
    /// Enters from the page of a sale, and returns the path of the waiting room.
    async fn enter(&mut self, page: &str, entered: &[(&str, &str)]) -> String {
        self.open(page).await;
        self.submit("/places", entered).await;
        self.shows("<h1>You are in the draw</h1>");
        self.path.clone()
    }

    async fn receipt(&mut self, room: &str) -> Value {
        self.open(&format!("{room}/receipt")).await;
        serde_json::from_str(&self.page).unwrap()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn entrants_see_their_draw_places_and_a_latecomer_joins_the_back_of_the_line() {
    let site = shop().await;
    let sale = draw_of(&site, 1, json!({ "title": "Drop <1>" })).await;
    let page = path(&sale, "/sales", "");
    let mut entrants = Vec::new();
    for user in 1..=3 {
        let mut browser = Browser::of_customer(&site, user);
        let room = browser.enter(&page, &[]).await;
        browser.shows("You can leave this page. If you get one, we will mail you.");
        browser.shows("Drop &lt;1&gt;");
        assert_eq!(browser.after("<dd data-entries>"), user.to_string());
        entrants.push((browser, room));
    }
    let mut late = Browser::of_customer(&site, 4);
    late.open(&page).await;
    late.shows("gets a random place in line");
    late.lacks("action=\"/orders\"");
    for foreign in [entrants[0].1.clone(), format!("{page}/place")] {
        late.open(&foreign).await;
        assert_eq!(late.status, 404);
    }

    advance(&site, 3_600).await;
    late.open_until(&format!("{page}/draw"), "Random number").await;
    late.shows("This draw trusts the shop.");
    late.shows(&format!("{page}</pre>"));
    for (browser, room) in &mut entrants {
        let place = browser.receipt(room).await["draw"]["place"].as_u64().unwrap();
        let expected = if place == 0 { "You won!" } else { "<h1>You were not drawn</h1>" };
        browser.open_until(room, expected).await;
        browser.lacks("JSON");
        if place == 0 {
            browser.shows("Reserved for you until");
            browser.open(&browser.after("class=\"button big\" href=\"")).await;
            browser.shows("Check and order");
        } else {
            browser.shows(&format!("<strong>{}</strong> of 3", place + 1));
            browser.shows("data-when=\"hoping\" hidden");
            // These customers have no account, and so no address to write to.
            browser.shows("This page shows if it is your turn.");
            assert_eq!(
                browser.after("data-follow=\""),
                format!("/v1{page}/line?consistency=local")
            );
        }
    }

    late.open_until(&page, "Join the back of the line").await;
    late.lacks("Reserve now");
    late.submit("/places", &[]).await;
    late.shows("You joined after the opening");
    assert_eq!(late.after("data-ahead=\""), "2");
    let room = late.path.clone();
    let closed = site.post(&path(&sale, "/v1/admin/sales", "/closures")).token(&site.admin());
    assert!(closed.send().await.status < 300);
    late.open_until(&room, "before there was one for you").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reentering_a_draw_with_the_original_size_restores_the_original_entry() {
    let site = nordkick().await;
    let (parent, sizes) = runner_in_sizes(&site, json!({})).await;
    let units: Vec<_> =
        sizes.iter().map(|it| json!({ "product_id": it["id"], "units": 1 })).collect();
    let sale = json!({
        "product_id": parent["id"], "title": "Drop", "opens_at": site.instant(HOUR_MS),
        "variants": units, "opening": { "mode": "draw" },
    });
    let sale = staff(&site, "/sales", sale).await;
    let [small, large] = [0, 2].map(|at| sale["variants"][at]["sale_id"].as_str().unwrap());
    let page = path(&sale, "/sales", "");
    let mut ann = Browser::of_customer(&site, 1);
    let first = ann.enter(&page, &[("target", small)]).await;
    ann.enter(&page, &[("target", large)]).await;
    ann.shows("You are already in line.");
    ann.shows("Drop (Size: 41)");

    let change = format!("{first}/change");
    let form = ann.form(&change, &[("target", large)]);
    for _double_click in 0..2 {
        ann.path.clone_from(&change);
        ann.request(Some(form.clone())).await;
        ann.shows("Drop (Size: 43)");
        ann.shows("<h1>You are in the draw</h1>");
    }
    ann.submit(&format!("{}/removal", ann.path), &[]).await;
    ann.shows("you can enter again");
    assert_eq!(ann.enter(&page, &[("target", small)]).await, first);
    ann.open("/account").await;
    ann.shows("In the draw");
    ann.open(&format!("{page}/draw")).await;
    ann.shows(&format!("href=\"/sales/{large}/draw\""));
    let receipt = ann.receipt(&first).await;
    assert_eq!((receipt["sale_id"].as_str(), receipt.as_object().unwrap().len()), (Some(small), 3));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_beacon_draw_accepts_entries_from_the_set_time_but_sells_nothing_without_the_beacon_value()
 {
    let site = shop().await;
    let from = site.instant(HOUR_MS / 2);
    let opening = json!({ "mode": "draw", "randomness": "beacon", "entries_open_at": from });
    let sale = draw_of(&site, 5, json!({ "opening": opening, "disclosure": "hidden" })).await;
    let page = path(&sale, "/sales", "");
    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&page).await;
    ann.shows("disabled>Enter the draw");
    advance(&site, 1_800).await;
    ann.open_until(&page, "Entering is free").await;
    let room = ann.enter(&page, &[]).await;
    ann.shows(">Not disclosed<");
    advance(&site, 1_800).await;
    ann.open_until(&room, "data-when=\"frozen\"><").await;
    ann.shows("public beacon");
    ann.open(&format!("{room}/check")).await;
    ann.shows(&format!("/public/{}\"", sale["opening"]["round"]));
    ann.shows("--receipt receipt.json");
    // All units are still in stock, but they go to the draw's entrants first, so the page offers
    // only a place in line.
    ann.open_until(&page, "Join the back of the line").await;
    ann.lacks("Reserve now");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_access_code_stays_in_a_refused_form_and_never_appears_in_a_cached_page() {
    let site = shop().await;
    let more = json!({ "units": 2, "access": "code" });
    let sale = site.sale_of(&site.product("Lamp", 2).await, more).await;
    let made = json!({ "count": 1, "uses": 1 });
    let made = staff(&site, &format!("/sales/{}/access-codes", id(&sale)), made).await;
    let page = path(&sale, "/sales", "");
    let code = made["codes"][0].as_str().unwrap();
    let link = format!("{page}?code={code}");
    // The page without a code stays cacheable, both before and after the link with the code is
    // opened.
    for (address, has_code) in [(&page, false), (&link, true), (&page, false)] {
        let reply = site.get(address).send().await;
        assert_eq!(reply.header("cache-control") == Some("no-store"), has_code);
        assert_eq!(reply.header("referrer-policy") == Some("strict-origin"), has_code);
        assert_eq!(String::from_utf8(reply.body).unwrap().contains(code), has_code);
    }

    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&page).await;
    ann.submit("/orders", &[("access_code", "7K3M-Q9XD-2HRT-B8W<")]).await;
    ann.shows("This code does not work");
    ann.shows("value=\"7K3M-Q9XD-2HRT-B8W&lt;\"");
    ann.submit("/orders", &[("access_code", &code.to_lowercase())]).await;
    ann.shows("Reserved for you");
}
