//! The shop's pages as a browser without script uses them: links, forms and cookies.

mod account;
mod buyer_changes;
mod campus;
mod catalogue;
mod checkout;
mod console;
mod console_admission;
mod console_batches;
mod console_conflicts;
mod console_day;
mod console_documents;
mod console_drop;
mod console_editing;
mod console_files;
mod console_mailings;
mod console_orders;
mod console_packing;
mod console_refunds;
mod console_shop;
mod drop_defaults;
mod forms;
mod guesses;
mod losers;
mod orders;
mod outcome;
mod pictures;
mod priority;
mod refusals;
mod rush;
mod second_factor;
mod setup;
mod storefront;
mod whole_drop;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use firstcome_api::ApiOptions;
use firstcome_secrets::keys::MasterKey;
use firstcome_services::payment::{PaymentOptions, Providers};
use firstcome_web::Faces;
use serde_json::json;

use crate::accounts::{PASSWORD, login, signed_up};
use crate::site::{Reply, Site};
use crate::strangers::until_throttled;

async fn shop() -> Site {
    shop_with(&PaymentOptions { sandbox: true, ..PaymentOptions::default() }).await
}

async fn shop_with(payments: &PaymentOptions) -> Site {
    let payments = Arc::new(Providers::new(payments).unwrap());
    Site::start_with(ApiOptions { payments, ..ApiOptions::default() }).await
}

/// Follows redirects, and keeps cookies.
struct Browser<'s> {
    site: &'s Site,
    cookies: BTreeMap<String, String>,
    path: String,
    page: String,
    status: u16,
    language: &'static str,
}

impl<'s> Browser<'s> {
    fn new(site: &'s Site) -> Self {
        let cookies = BTreeMap::new();
        let path = String::new();
        let page = String::new();
        Self { site, cookies, path, page, status: 0, language: "en" }
    }

    fn of_customer(site: &'s Site, user: u128) -> Self {
        let mut browser = Self::new(site);
        browser.cookies.insert("__Host-fc_at".to_owned(), site.customer(user));
        browser
    }

    #[track_caller]
    fn lacks(&self, text: &str) {
        assert!(!self.page.contains(text), "{text}: {}: {}", self.path, self.page);
    }

    async fn request(&mut self, form: Option<String>) {
        let ask = if form.is_some() { Site::post } else { Site::get };
        let cookies: Vec<_> =
            self.cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let mut ask = ask(self.site, &self.path)
            .header("cookie", &cookies.join("; "))
            .header("accept-language", self.language)
            .header("origin", "https://x");
        if let Some(form) = form {
            ask = ask.raw("application/x-www-form-urlencoded", form.into_bytes());
        }
        let Reply { status, headers, body } = ask.send().await;
        for (_, cookie) in headers.iter().filter(|(name, _)| name == "set-cookie") {
            let (name, value) = cookie.split(';').next().unwrap().split_once('=').unwrap();
            self.cookies.insert(name.to_owned(), value.to_owned());
        }
        (self.status, self.page) = (status, String::from_utf8(body).unwrap());
        let moved = headers.iter().find(|(name, _)| name == "location");
        if let Some((_, to)) = moved {
            to.split('#').next().unwrap().clone_into(&mut self.path);
            Box::pin(self.request(None)).await;
        }
    }

    async fn open(&mut self, path: &str) {
        path.clone_into(&mut self.path);
        self.request(None).await;
    }

    /// Loads a page again and again, until it has this text.
    async fn open_until(&mut self, path: &str, text: &str) {
        let deadline = Instant::now() + Duration::from_secs(30);
        self.open(path).await;
        while !self.page.contains(text) && Instant::now() < deadline {
            tokio::time::sleep(Duration::from_millis(20)).await;
            self.open(path).await;
        }
        self.shows(text);
    }

    /// Returns the encoded body of the form with this action, with the `entered` fields filled in.
    #[track_caller]
    fn form(&self, action: &str, entered: &[(&str, &str)]) -> String {
        let start = format!("action=\"{action}\"");
        let form = self.page.split_once(&start).unwrap_or_else(|| panic!("{start}: {}", self.page));
        let form = form.1.split("</form>").next().unwrap();
        let hidden = form.split("<input type=\"hidden\" name=\"").skip(1).map(|input| {
            let (name, rest) = input.split_once('"').unwrap();
            let value = rest.split_once("value=\"").unwrap().1.split('"').next().unwrap();
            (
                name.to_owned(),
                value
                    .replace("&quot;", "\"")
                    .replace("&lt;", "<")
                    .replace("&gt;", ">")
                    .replace("&amp;", "&"),
            )
        });
        let entered = entered.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let mut text = form_urlencoded::Serializer::new(String::new());
        text.extend_pairs(hidden.chain(entered)).finish()
    }

    async fn submit(&mut self, action: &str, entered: &[(&str, &str)]) {
        let form = self.form(action, entered);
        action.clone_into(&mut self.path);
        self.request(Some(form)).await;
    }

    #[track_caller]
    fn shows(&self, text: &str) {
        assert!(self.page.contains(text), "{text}: {} {}: {}", self.status, self.path, self.page);
    }

    /// Returns the part of the page that follows `text`, up to the next quote or tag.
    #[track_caller]
    fn after(&self, text: &str) -> String {
        self.shows(text);
        self.page
            .split_once(text)
            .unwrap()
            .1
            .split(['"', '<'])
            .next()
            .unwrap()
            .replace("&amp;", "&")
    }

    async fn sign_up(&mut self, email: &str) {
        signed_up(self.site, email).await;
        self.log_in(email).await;
    }

    async fn log_in(&mut self, email: &str) {
        self.open("/login").await;
        self.submit("/login", &[("email", email), ("password", PASSWORD)]).await;
    }
}

/// The whole purchase, from browsing to delivery, using only the pages.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_signs_up_buys_and_pays_without_script() {
    let site = shop().await;
    let product = site.product_of("Lamp", 5, &json!({ "no_shipping": false })).await;
    let sale = site.sale_of(&product, json!({ "units": 5, "title": "Drop <1>" })).await;
    let page = format!("/sales/{}", sale["id"].as_str().unwrap());
    let mut browser = Browser::new(&site);

    browser.open("/").await;
    browser.shows("Drop &lt;1&gt;");
    browser.open(&page).await;
    browser.shows("₩15,000");
    browser.submit("/orders", &[]).await;
    assert!(browser.path.starts_with("/login?next="), "{}", browser.path);
    browser.open(&format!("/sign-up?next={page}")).await;
    browser.submit("/sign-up", &[("email", "kim@example.com")]).await;
    let is_code = |line: &&str| line.len() == 6 && line.bytes().all(|b| b.is_ascii_digit());
    let code = site.mailed(|mail| mail.lines().map(str::trim).find(is_code).map(str::to_owned));
    let code = code.await;
    let weak = [("code", &*code), ("name", "Kim"), ("phone", "010-1234-5678"), ("password", "kim")];
    browser.submit("/sign-up", &weak).await;
    browser.shows("password");
    // The code was right, and is not asked for again.
    let details = [("name", "Kim"), ("phone", "010-1234-5678"), ("password", PASSWORD)];
    browser.submit("/sign-up", &details).await;
    browser.shows("Reserved for you");
    let address = [("recipient", "Kim"), ("phone", "010-1234-5678"), ("line1", "Sejong-daero 110")];
    browser.submit(&format!("{}/address", browser.path), &address).await;
    browser.shows("Sejong-daero 110");

    let payments = format!("{}/payments", browser.path);
    let pay = |token| [("token", token)];
    browser.submit(&payments, &pay("declined")).await;
    browser.shows("declined");
    browser.submit(&payments, &pay("ok")).await;
    browser.shows("<h1>Paid</h1>");
    let order = browser.path.clone();
    browser.submit(&format!("{order}/cancellations"), &[]).await;
    browser.shows("You get ₩15,000 back");
    browser.submit(&format!("{order}/cancellations"), &[]).await;
    browser.shows("<h1>Canceled</h1>");
    browser.open("/account").await;
    browser.submit("/logout", &[]).await;
    browser.open(&order).await;
    assert!(browser.path.starts_with("/login"), "{}", browser.path);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn submitting_the_buy_form_twice_or_from_a_second_tab_creates_only_one_order() {
    let site = shop().await;
    let sale = site.sale(5, 1).await;
    let page = format!("/sales/{}", sale["id"].as_str().unwrap());
    let mut browser = Browser::new(&site);
    browser.sign_up("kim@example.com").await;
    browser.open(&page).await;
    let form = browser.form("/orders", &[]);
    let mut orders = Vec::new();
    for _ in 0..2 {
        "/orders".clone_into(&mut browser.path);
        browser.request(Some(form.clone())).await;
        orders.push(browser.path.clone());
    }
    assert_eq!(orders[0], orders[1]);
    // Another tab has a form with another key.
    let other = form.replace("key=", "key=0");
    "/orders".clone_into(&mut browser.path);
    browser.request(Some(other)).await;
    assert_eq!(browser.status, 409);
    browser.shows(&format!("href=\"{}\"", orders[0]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_can_join_the_waitlist_of_a_sold_out_sale() {
    let site = shop().await;
    let product = site.product("Lamp", 1).await;
    let sale = site.sale_of(&product, json!({ "waitlist": true })).await;
    site.order(7, "k", &sale, 1).send().await.is(201);
    let mut browser = Browser::new(&site);
    browser.sign_up("kim@example.com").await;
    browser.open(&format!("/sales/{}", sale["id"].as_str().unwrap())).await;
    browser.submit("/places", &[]).await;
    browser.shows("You are next");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn password_guessing_by_others_does_not_lock_the_owner_out_on_a_known_browser() {
    let site = shop().await;
    let mut browser = Browser::new(&site);
    browser.sign_up("kim@example.com").await;
    browser.open("/account").await;
    browser.submit("/logout", &[]).await;
    until_throttled(|| login(&site, "kim@example.com", "another password")).await;
    browser.log_in("kim@example.com").await;
    browser.open("/account").await;
    assert_eq!((browser.status, &*browser.path), (200, "/account"));
}

/// Story: a button on any other site could buy in the name of somebody who is logged in here.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_form_post_from_another_origin_is_refused_with_403() {
    let site = shop().await;
    let form = || site.post("/logout").raw("application/x-www-form-urlencoded", b"a=b".to_vec());
    assert_eq!(form().header("origin", "https://evil.example").send().await.status, 403);
    assert_eq!(form().header("origin", "https://x").send().await.status, 303);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_browser_that_prefers_korean_gets_korean_pages_and_an_html_404_for_an_unknown_sale() {
    let site = shop().await;
    site.product("Lamp", 1).await;
    let korean = |path| site.get(path).header("accept-language", "ko-KR,ko;q=0.9,en;q=0.8");
    let page = String::from_utf8(korean("/").send().await.body).unwrap();
    assert!(page.contains("lang=\"ko\"") && page.contains("15,000원"), "{page}");
    assert!(page.contains("data-days=\"{days}일 {clock}\""), "the script's text: {page}");
    let none = korean("/sales/sal_nope").send().await;
    assert_eq!(none.status, 404);
    assert_eq!(none.header("content-type"), Some("text/html; charset=utf-8"));
    assert_eq!(site.get("/orders/a/b/c").send().await.status, 404);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn assets_are_cached_as_immutable_and_pages_for_one_second() {
    let site = shop().await;
    let home = site.get("/").send().await;
    assert_eq!(home.header("cache-control"), Some("public, max-age=1"));
    let page = String::from_utf8(home.body).unwrap();
    let mut bytes = page.len();
    for ending in [".css", ".js"] {
        let files = page.split('"').filter(|word| word.starts_with("/assets/"));
        let file = files.into_iter().find(|word| word.ends_with(ending)).unwrap();
        let file = site.get(file).send().await;
        assert_eq!(file.status, 200);
        assert!(file.header("cache-control").unwrap().contains("immutable"));
        bytes += file.body.len();
    }
    assert!(bytes < 60_000, "a first page has {bytes} bytes");
    assert_eq!(site.get("/assets/shop-0.css").send().await.status, 404);
    let master = MasterKey::generate().unwrap();
    let dir = tempfile::tempdir().unwrap();
    let without = Site::serving_faces(
        site.node.clone(),
        &master,
        dir,
        ApiOptions::default(),
        Faces::default(),
    )
    .await;
    without.get("/").send().await.is_problem(404, "not_found");
}
