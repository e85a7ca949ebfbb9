//! Tests staff actions that affect a draw's outcome, using the pages without JavaScript. The
//! console warns staff first, and the public draw report shows what they did.

use firstcome_api::{ApiOptions, RateLimits};
use firstcome_domain::Role;
use firstcome_domain::kernel::version::Level;
use serde_json::{Value, json};

use super::Browser;
use super::console::{read, staff};
use super::orders::{shop, staff as act};
use crate::site::{Site, path};
use crate::support::shop::eventually;

const NONE: &str = "The shop reports no intervention.";
const REMOVES: &str = "It removed entrants, or took back their units.";
const WITHHOLDS: &str = "It withheld units from entrants who were waiting.";
const CHANGES: &str = "It changed the price, the limit, the time to pay or the shipping rules.";

/// A sale that four buyers have entered. It is paused, so nobody is served before the test says so.
struct Draw<'s> {
    site: &'s Site,
    sale: Value,
    /// Each buyer's user number and entry. Sorted by place after the draw.
    entrants: Vec<(u128, Value)>,
    staff: Browser<'s>,
    console: String,
}

impl<'s> Draw<'s> {
    async fn entered(site: &'s Site, product: &Value, mut more: Value) -> Self {
        more["opens_at"] = site.instant(60_000).into();
        more["opening"] = json!({ "mode": "draw", "randomness": "local" });
        let sale = site.sale_of(product, more).await;
        let mut entrants = Vec::new();
        for user in 1..=4 {
            let enter = site.post(&path(&sale, "/v1/sales", "/waitlist-entries"));
            let enter = enter.token(&site.customer(user)).key(sale["id"].as_str().unwrap());
            entrants.push((user, enter.json(&json!({ "quantity": 1 })).send().await.is(201)));
        }
        let console = path(&sale, "/console/sales", "");
        let mut draw = Self { site, sale, entrants, staff: staff(site, Role::Admin), console };
        draw.press("pauses", &[]).await;
        draw
    }

    async fn open(mut self) -> Self {
        advance(self.site, 61).await;
        Browser::new(self.site).open_until(&self.page(), "Random number").await;
        for (user, entry) in &mut self.entrants {
            let ask = self.site.get(&path(entry, "/v1/waitlist-entries", ""));
            *entry = ask.token(&self.site.customer(*user)).send().await.is(200);
        }
        self.entrants.sort_by_key(|(_, entry)| entry["draw"]["place"].as_u64().unwrap());
        self
    }

    /// Creates a sale of one unit with four entrants, and runs its draw.
    async fn drawn(site: &'s Site) -> Self {
        Self::entered(site, &site.product("Lamp", 5).await, json!({ "units": 1 }))
            .await
            .open()
            .await
    }

    fn page(&self) -> String {
        path(&self.sale, "/sales", "/draw")
    }

    async fn line(&self) -> Value {
        read(self.site, &path(&self.sale, "/v1/admin/sales", "/waitlist-entries")).await
    }

    /// Sends a form of the sale's page.
    async fn press(&mut self, step: &str, entered: &[(&str, &str)]) {
        let action = format!("{}/{step}", self.console);
        self.staff.open_until(&self.console, &format!("action=\"{action}\"")).await;
        self.staff.submit(&action, entered).await;
    }

    /// Previews an edit and saves it.
    async fn edit(&mut self, page: &str, entered: &[(&str, &str)]) {
        self.staff.open(page).await;
        self.staff.submit(page, entered).await;
        self.staff.submit(page, &[]).await;
    }

    /// Asserts that the console warns about `cause`, then confirms by resubmitting the form with
    /// the same idempotency key and version.
    async fn go_ahead(&mut self, cause: &str) {
        assert_eq!(self.staff.status, 409, "{}", self.staff.page);
        for text in ["Buyers will see this", cause, "/draw\""] {
            self.staff.shows(text);
        }
        self.staff.submit(&format!("{}?intervene=true", self.staff.path), &[]).await;
        assert_eq!(self.staff.status, 200, "{}", self.staff.page);
    }

    /// Waits until the entrant at `place` wins, and returns the console path of their order.
    async fn order_of(&mut self, place: usize) -> String {
        let mut buyer = self.room(place, "You won!").await;
        buyer.open(&buyer.after("class=\"button big\" href=\"")).await;
        format!("/console{}", buyer.path)
    }

    async fn on_order(&mut self, order: &str, step: &str, entered: &[(&str, &str)]) {
        self.staff.open(order).await;
        self.staff.submit(&format!("{order}/{step}"), entered).await;
    }

    async fn room(&self, place: usize, text: &str) -> Browser<'s> {
        let (user, entry) = &self.entrants[place];
        let mut buyer = Browser::of_customer(self.site, *user);
        buyer.open_until(&path(entry, "/places", ""), text).await;
        buyer
    }

    /// Waits until `text` is on both the console's sale page and the public draw page. Returns the
    /// anonymous browser.
    async fn says(&mut self, text: &str) -> Browser<'s> {
        self.staff.open_until(&self.console, text).await;
        let mut anybody = Browser::new(self.site);
        anybody.open_until(&self.page(), text).await;
        anybody
    }
}

fn owner<'l>(line: &'l Value, entry: &Value) -> &'l str {
    let found = line["data"].as_array().unwrap().iter().find(|it| it["id"] == entry["id"]);
    found.unwrap()["customer_id"].as_str().unwrap()
}

async fn advance(site: &Site, seconds: i64) {
    let ask = site.post("/v1/admin/test-clock/advances").token(&site.admin());
    assert!(ask.json(&json!({ "seconds": seconds })).send().await.status < 300);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_draw_report_shows_no_warning_if_staff_did_nothing_to_influence_the_winners() {
    let site = shop().await;
    let more = json!({ "units": 1, "pay_within_seconds": 300 });
    let mut draw = Draw::entered(&site, &site.product("Lamp", 5).await, more).await;
    draw.press("resumptions", &[]).await;
    let mut draw = draw.open().await;
    let mut leaver = draw.room(1, "Yes, give up my place").await;
    leaver.submit(&format!("{}/removal", leaver.path), &[]).await;
    draw.order_of(0).await;
    advance(&site, 400).await;
    let order = draw.order_of(2).await;
    draw.on_order(&order, "settlements", &[]).await;
    draw.press("allotments", &[("delta", "1")]).await;
    assert_eq!(draw.staff.status, 200);
    let page = draw
        .says(
            "2 items: 2 went to the first 4 places. 1 person has yet to pay. 1 person did not pay. \
             1 person left. 1 of the items was added after the opening.",
        )
        .await;
    page.shows(NONE);
    page.lacks("id=\"interventions\"");
    page.shows("pick the winner by adding entries");
    draw.staff.shows("Buyers are told that you could pick the winner");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_draw_report_shows_that_staff_removed_entrants_by_blocking_their_accounts() {
    let site = shop().await;
    let mut draw = Draw::drawn(&site).await;
    let line = draw.line().await;
    let users: Vec<_> = draw.entrants[..3]
        .iter()
        .map(|(_, entry)| format!("/console/users/{}/edit", owner(&line, entry)))
        .collect();
    for user in &users {
        draw.edit(user, &[("blocked", "true")]).await;
        draw.go_ahead(REMOVES).await;
    }
    draw.press("resumptions", &[]).await;
    if draw.staff.status == 409 {
        draw.go_ahead(REMOVES).await;
    }
    draw.order_of(3).await;
    for user in &users {
        draw.edit(user, &[("blocked", "false")]).await;
        assert_eq!(draw.staff.status, 200);
    }
    let page = draw.says("It removed 3 entrants").await;
    page.shows(
        "1 item: 1 went to the first 4 places. 1 person has yet to pay. The shop removed 3.",
    );
    page.lacks(NONE);
    let mut first = draw.room(0, "The shop had blocked your account").await;
    for page in [format!("{}/check", first.path), "/account".to_owned()] {
        first.open(&page).await;
        first.shows("The shop had blocked your account");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_draw_report_shows_that_staff_removed_winners_by_canceling_or_refunding_their_orders() {
    let site = shop().await;
    let mut draw = Draw::drawn(&site).await;
    draw.press("resumptions", &[]).await;
    for (place, step) in ["cancellations", "cancellations", "refunds"].into_iter().enumerate() {
        let order = draw.order_of(place).await;
        if place > 0 {
            draw.on_order(&order, "settlements", &[]).await;
        }
        draw.on_order(&order, step, &[("restock", "true")]).await;
        if place > 0 {
            // The console first asks to confirm the refund amount.
            draw.staff.submit(&format!("{order}/{step}"), &[]).await;
        }
        draw.go_ahead(REMOVES).await;
    }
    draw.order_of(3).await;
    draw.says("It removed 3 entrants").await;
    draw.room(0, "class=\"refused\"").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_draw_report_shows_that_staff_took_units_out_of_the_sale_while_entrants_waited() {
    let site = shop().await;
    let mut draw = Draw::drawn(&site).await;
    draw.press("allotments", &[("delta", "-1")]).await;
    let again = draw.staff.form(&format!("{}?intervene=true", draw.staff.path), &[]);
    draw.says("It kept entrants waiting by a pause").await.lacks(WITHHOLDS);
    for _double_click in 0..2 {
        draw.staff.path = format!("{}/allotments?intervene=true", draw.console);
        draw.staff.request(Some(again.clone())).await;
        assert_eq!(draw.staff.status, 200, "{}", draw.staff.page);
    }
    let page = draw.says("It withheld 1 item from entrants who were waiting.").await;
    page.shows("The shop took out 1 item.");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn units_withheld_by_closing_a_sale_are_shown_in_the_reports_of_its_draw_and_the_next_draw() {
    let site = shop().await;
    let product = site.product("Lamp", 1).await;
    let mut first = Draw::entered(&site, &product, json!({ "units": 1 })).await.open().await;
    first.press("closures", &[]).await;
    first.go_ahead(WITHHOLDS).await;
    first.says("It withheld 1 item").await.shows("1 item is unsold. The drop is closed.");
    let mut second = Draw::entered(&site, &product, json!({ "units": 1 })).await.open().await;
    let page = second.says("It withheld items in an earlier draw of this product").await;
    page.shows(&format!("href=\"{}\"", first.page()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_draw_report_still_shows_a_price_increase_that_staff_reverted() {
    let site = shop().await;
    let mut draw = Draw::drawn(&site).await;
    let edit = format!("{}/edit", draw.console);
    for change in [
        ("price", "900000KRW"),
        ("price", "15000KRW"),
        ("per_customer_limit", "7"),
        ("pay_within_seconds", "60"),
    ] {
        draw.edit(&edit, &[change]).await;
        draw.go_ahead(CHANGES).await;
    }
    let page = draw.says("It changed the time to pay: ").await;
    page.shows("It changed the price: ₩15,000 → ₩900,000 → ₩15,000.");
    page.shows("It changed the limit per customer: 1 → 7.");
    draw.edit(&edit, &[("title", "Autumn")]).await;
    assert_eq!(draw.staff.status, 200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changing_the_time_to_pay_after_a_draw_shows_in_the_draw_report() {
    let site = shop().await;
    let mut draw = Draw::drawn(&site).await;
    draw.edit("/console/settings", &[("pay_within_seconds", "86400")]).await;
    draw.go_ahead(CHANGES).await;
    draw.says("It changed the time to pay: ").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_draw_report_shows_that_staff_canceled_the_sale() {
    let site = shop().await;
    let mut draw = Draw::drawn(&site).await;
    draw.press("resumptions", &[]).await;
    draw.order_of(0).await;
    let page = format!("{}/cancellations", draw.console);
    draw.staff.open(&page).await;
    draw.staff.submit(&page, &[("reason", "The workshop burned down.")]).await;
    draw.go_ahead(REMOVES).await;
    draw.says("It removed 1 entrant,").await.shows("The drop was called off.");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exchanging_a_winners_size_shows_in_the_draw_report_as_staff_removing_an_entrant() {
    let site = shop().await;
    let parent = site.product("Runner", 0).await;
    let mut sizes = Vec::new();
    for label in ["41", "42"] {
        let body = json!({ "parent_id": parent["id"], "options": { "Size": label }, "stock": 5 });
        sizes.push(json!({ "product_id": act(&site, "/products", body).await["id"], "units": 1 }));
    }
    let sale = json!({
        "product_id": parent["id"], "title": "Drop", "variants": sizes,
        "opens_at": site.instant(60_000), "opening": { "mode": "draw", "randomness": "local" },
    });
    let sale = act(&site, "/sales", sale).await;
    let line = sale["variants"][1]["sale_id"].as_str().unwrap();
    let enter = site.post(&format!("/v1/sales/{line}/waitlist-entries")).token(&site.customer(1));
    let entry = enter.key("k").json(&json!({ "quantity": 1 })).send().await.is(201);
    let console = format!("{}?variant={line}", path(&sale, "/console/sales", ""));
    let entrants = vec![(1, entry)];
    let staff = staff(&site, Role::Admin);
    let mut draw = Draw { site: &site, sale: sale.clone(), entrants, staff, console };
    advance(&site, 61).await;
    let exchange = format!("{}/exchanges", draw.order_of(0).await);
    draw.says(NONE).await;
    draw.staff.open(&format!("{exchange}?from={line}")).await;
    let to = sizes[0]["product_id"].as_str().unwrap();
    draw.staff.submit(&exchange, &[("to", to), ("quantity", "1")]).await;
    draw.go_ahead(REMOVES).await;
    let page = draw.says("It removed 1 entrant,").await;
    assert!(page.page.find("id=\"interventions\"") < page.page.find("Size: 41"));
    assert_eq!(page.page.matches(">Intervention<").count(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_can_remove_a_draw_entry_with_a_reason_that_the_entrant_sees() {
    let site = shop().await;
    let mut draw = Draw::drawn(&site).await;
    let list = format!("{}/entries", draw.console);
    let entry = draw.entrants[0].1.clone();
    let line = draw.line().await;
    let customer = owner(&line, &entry);
    draw.staff.open(&draw.console).await;
    draw.staff.shows(&format!("href=\"{list}\""));
    for (search, found) in [("", 4), ("nobody@example.com", 0), ("<usr>", 0), (customer, 1)] {
        draw.staff
            .open(&format!("{list}?q={}", search.replace('<', "%3C").replace('>', "%3E")))
            .await;
        assert_eq!(
            (draw.staff.status, draw.staff.page.matches("/removals\"").count()),
            (200, found)
        );
    }
    let removal = path(&entry, "/console/waitlist-entries", "/removals");
    draw.staff.submit(&removal, &[("reason", &"x".repeat(201))]).await;
    draw.staff.shows("data-field=\"reason\"");
    draw.staff.submit(&removal, &[("reason", "A \"bot\" <b>")]).await;
    draw.go_ahead(REMOVES).await;
    assert_eq!(draw.staff.path, format!("{list}?q={customer}"));
    let escaped = "<q>A &quot;bot&quot; &lt;b&gt;</q>";
    draw.staff.shows(escaped);
    draw.staff.submit("/console/exports/line", &[]).await;
    assert_eq!(draw.staff.page.matches("\nwle_").count(), 4, "{}", draw.staff.page);

    let mut owner = draw.room(0, "The shop removed your entry.").await;
    for page in [owner.path.clone(), format!("{}/check", owner.path), "/account".to_owned()] {
        owner.open(&page).await;
        owner.shows(escaped);
    }
    owner.open(&list).await;
    assert_eq!(owner.status, 403);
    draw.press("resumptions", &[]).await;
    if draw.staff.status == 409 {
        draw.go_ahead(REMOVES).await;
    }
    draw.says("It removed 1 entrant,").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_staff_list_of_draw_entries_is_paginated_and_searchable_by_email_address() {
    let site = shop().await;
    let product = site.product("Lamp", 1).await;
    let mut draw = Draw::entered(&site, &product, json!({ "units": 1 })).await;
    draw.press("resumptions", &[]).await;
    for user in 5..=51 {
        let enter = site.post(&path(&draw.sale, "/v1/sales", "/waitlist-entries")).key("k");
        enter.token(&site.customer(user)).json(&json!({ "quantity": 1 })).send().await.is(201);
    }
    let mut kim = Browser::new(&site);
    kim.sign_up("kim@example.com").await;
    let mut staff = draw.staff;
    let list = format!("{}/entries", draw.console);
    let enter = site.post(&path(&draw.sale, "/v1/sales", "/waitlist-entries")).key("k");
    let enter = enter.token(&kim.cookies["__Host-fc_at"]).json(&json!({ "quantity": 1 }));
    let entry = enter.send().await.is(201);
    staff.open(&list).await;
    staff.open(&staff.after("rel=\"next\" href=\"")).await;
    assert_eq!(staff.page.matches("/removals\"").count(), 2);
    staff.open(&format!("{list}?q=kim@example.com")).await;
    assert_eq!(staff.page.matches("/removals\"").count(), 1);
    staff.shows(entry["id"].as_str().unwrap());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_draw_page_explains_why_no_report_is_available() {
    let site = shop().await;
    let product = site.product("Lamp", 5).await;
    let mut closed = Draw::entered(&site, &product, json!({ "units": 1 })).await;
    act(&site, &path(&closed.sale, "/sales", "/closures"), json!({})).await;
    closed.says("The shop closed this drop before its draw.").await.lacks(NONE);

    let more = json!({ "units": 1, "disclosure": "hidden" });
    let mut hidden = Draw::entered(&site, &product, more).await.open().await;
    let mut anybody = Browser::new(&site);
    anybody.open_until(&hidden.page(), "does not disclose the outcome").await;
    anybody.lacks(NONE);
    hidden.press("closures", &[]).await;
    hidden.go_ahead(WITHHOLDS).await;
    hidden.says("It withheld 1 item").await;

    let options = ApiOptions { test_clock: true, ..ApiOptions::default() };
    let old = Site::start_at(Level::SECOND, options).await;
    let mut draw = Draw::drawn(&old).await;
    old.finalize_upgrade().await;
    draw.says("This draw has no outcome").await.lacks(NONE);
    assert_eq!(read(&old, &path(&draw.sale, "/v1/sales", "/draw")).await["state"], "drawn");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_draw_page_of_a_sale_with_a_hundred_sizes_loads_without_hitting_the_rate_limit() {
    let limits = RateLimits { loopback: true, ..RateLimits::default() };
    let options = ApiOptions { limits, test_clock: true, ..ApiOptions::default() };
    let site = Site::start_with(options).await;
    let parent = site.product("Runner", 0).await;
    let mut variants = Vec::new();
    for label in 0..100 {
        let options = json!({ "Size": label.to_string() });
        let body = json!({ "parent_id": parent["id"], "options": options, "stock": 1 });
        let key = format!("size-{label}");
        let token = site.token((1 << 72) + label, Role::Admin);
        let created = eventually(async || {
            let reply =
                site.post("/v1/admin/products").key(&key).token(&token).json(&body).send().await;
            if reply.status == 429 { Err("rate limited".to_owned()) } else { Ok(reply.is(201)) }
        });
        variants.push(json!({ "product_id": created.await["id"], "units": 1 }));
    }
    let sale = json!({
        "product_id": parent["id"], "title": "Drop", "variants": variants,
        "opens_at": site.instant(60_000), "opening": { "mode": "draw", "randomness": "local" },
    });
    let sale = act(&site, "/sales", sale).await;
    advance(&site, 61).await;
    let mut anybody = Browser::new(&site);
    anybody.open_until(&path(&sale, "/sales", "/draw"), NONE).await;
    assert_eq!(anybody.page.matches("no place has been reached").count(), 100);
}
