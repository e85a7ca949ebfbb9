//! Buyers who press Back, switch browsers, block cookies or change the language during a purchase.

use serde_json::{Value, json};

use super::{id, nordkick, runner_in_sizes, set_profile, shop, staff};
use crate::accounts::{PASSWORD, signed_up};
use crate::pages::{Browser, shop_with};
use crate::provider::toss::Toss;
use crate::provider::{Operation, Provider};
use crate::site::{Site, path};

const NO_BANNER: &str = "<a id=\"unfinished\" hidden>";
const EMAIL: &str = "ann@example.com";

/// Returns the opening tag of the banner that links to the unfinished order at the path `order`.
fn banner(order: &str) -> String {
    format!("<a id=\"unfinished\" href=\"{order}\">")
}

async fn count_orders(site: &Site) -> usize {
    let list = site.get("/v1/admin/orders?consistency=linearizable").token(&site.admin());
    list.send().await.is(200)["data"].as_array().unwrap().len()
}

impl Browser<'_> {
    /// Opens a page and presses its buy button with a new idempotency key. Returns the path of the next page.
    async fn press_buy(&mut self, page: &str) -> String {
        self.open(page).await;
        self.submit("/orders", &[("key", &uuid::Uuid::now_v7().to_string())]).await;
        self.path.clone()
    }

    async fn switch_to_german(&mut self) {
        let action = format!("/language{}", self.after("action=\"/language"));
        self.submit(&action, &[("language", "de")]).await;
        self.shows("<html lang=\"de\"");
    }
}

/// Story: after Back, the holder of the last unit saw "Sold out" and no word of their order.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn personalized_pages_show_a_banner_linking_to_an_unpaid_order_until_it_is_paid() {
    let site = shop().await;
    let mut ann = Browser::of_customer(&site, 1);
    let order = ann.press_buy(&path(&site.sale(1, 1).await, "/sales", "")).await;
    ann.shows(NO_BANNER);
    for page in ["/wishlist", "/login", "/sales/sal_none"] {
        ann.open(page).await;
        ann.shows(&banner(&order));
    }
    ann.open(&order).await;
    ann.submit(&format!("{order}/payments"), &[]).await;
    ann.open("/wishlist").await;
    ann.shows(NO_BANNER);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_id_of_an_unpaid_order_is_in_a_script_readable_cookie_and_not_in_cached_pages() {
    let site = shop().await;
    let product = site.product("Lamp", 1).await;
    let sale = site.sale_of(&product, json!({ "pay_within_seconds": 600 })).await;
    let order = site.order(1, "k", &sale, 1).send().await.is(201);
    let session = format!("__Host-fc_at={}", site.customer(1));
    let own = site.get(&path(&order, "/orders", "")).header("cookie", &session).send().await;
    let mut cookies = own.headers.iter().map(|(_, value)| value);
    let cookie = cookies.find(|it| it.starts_with(&format!("__Host-fc_un_{}=", id(&order))));
    let parts: Vec<_> = cookie.unwrap().split("; ").collect();
    let seconds: u32 = parts[2].strip_prefix("Max-Age=").unwrap().parse().unwrap();
    assert!((540..=601).contains(&seconds) && !parts.contains(&"HttpOnly"), "{parts:?}");

    for page in ["/".to_owned(), path(&sale, "/sales", "")] {
        let ask = site.get(&page).header("cookie", &format!("{session}; {}", parts[0]));
        let reply = ask.send().await;
        assert_eq!(reply.header("cache-control"), Some("public, max-age=1"));
        assert_eq!(reply.header("set-cookie"), None);
        let text = String::from_utf8(reply.body).unwrap();
        assert!(text.contains(NO_BANNER) && !text.contains(id(&order)), "{text}");
        assert_eq!(text.contains("Did you get one?"), page != "/", "{text}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_unpaid_order_banner_appears_after_login_on_another_device_and_is_gone_after_logout() {
    let site = shop().await;
    let mut phone = Browser::new(&site);
    let mut laptop = Browser::new(&site);
    phone.sign_up(EMAIL).await;
    let order = phone.press_buy(&path(&site.sale(1, 1).await, "/sales", "")).await;
    laptop.log_in(EMAIL).await;
    laptop.open("/account").await;
    laptop.shows(&banner(&order));
    laptop.submit("/logout", &[]).await;
    laptop.open("/login").await;
    laptop.shows(NO_BANNER);

    phone.sign_up("bob@example.com").await;
    phone.cookies.insert("__Host-fc_un_\"><b>".to_owned(), "0".to_owned());
    phone.open("/account").await;
    phone.shows(NO_BANNER);
}

/// Story: after Back, another click ordered a plain product twice.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_second_order_of_the_same_product_needs_confirmation() {
    let site = shop().await;
    let [lamp, vase] = [site.product("Lamp", 5).await, site.product("Vase", 5).await];
    let mut ann = Browser::of_customer(&site, 1);
    let order = ann.press_buy(&path(&lamp, "/products", "")).await;
    ann.press_buy(&path(&lamp, "/products", "")).await;
    ann.shows("You already have an order for this");
    ann.shows(&format!("href=\"{order}\""));
    assert_eq!((ann.status, count_orders(&site).await), (409, 1));

    ann.submit("/orders", &[]).await;
    ann.shows(&banner(&order));
    ann.press_buy(&path(&vase, "/products", "")).await;
    assert_eq!((ann.status, count_orders(&site).await), (200, 3));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_canceled_by_staff_does_not_block_a_new_one() {
    let site = shop().await;
    let page = path(&site.product("Lamp", 5).await, "/products", "");
    let mut ann = Browser::of_customer(&site, 1);
    let first = ann.press_buy(&page).await;
    staff(&site, &format!("{first}/cancellations"), json!({})).await;
    assert_ne!(ann.press_buy(&page).await, first);
    assert_eq!(ann.status, 200);
    ann.shows(NO_BANNER);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_with_an_unfinished_order_bypasses_the_cached_sold_out_page() {
    let site = shop().await;
    let page = path(&site.product("Lamp", 1).await, "/products", "");
    let [mut ann, mut bob, mut eve] = [1, 2, 3].map(|user| Browser::of_customer(&site, user));
    let other = eve.press_buy(&path(&site.sale(1, 1).await, "/sales", "")).await;
    ann.open(&page).await;
    let form = ann.form("/orders", &[]);
    let click = async |browser: &mut Browser<'_>, key: &str| {
        "/orders".clone_into(&mut browser.path);
        browser.request(Some(format!("{form}&key={key}"))).await;
    };
    click(&mut ann, "first").await;
    click(&mut eve, "late").await;
    eve.shows(&banner(&other));
    click(&mut bob, "late").await;
    bob.shows("data-code=\"sold_out\"");
    bob.shows(NO_BANNER);
    click(&mut ann, "second").await;
    ann.shows("You already have an order for this");
}

/// Story: with cookies blocked, the login came back without saying why.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_login_without_cookies_says_why_it_cannot_work() {
    let site = shop().await;
    signed_up(&site, EMAIL).await;
    let form = [("email", EMAIL), ("password", PASSWORD), ("next", "/account")];
    let form = form_urlencoded::Serializer::new(String::new()).extend_pairs(form).finish();
    let log_in = |cookie| {
        let ask = site.post("/login").header("cookie", cookie);
        ask.raw("application/x-www-form-urlencoded", form.clone().into_bytes()).send()
    };
    let mut ann = Browser::new(&site);
    ann.open(log_in("").await.header("location").unwrap()).await;
    ann.shows("<h1>Your browser blocks cookies</h1>");
    ann.shows("href=\"/login?next=%2Faccount\"");

    // Requesting a code already sets a cookie, so the login needs no separate cookie check.
    ann.open("/login").await;
    ann.submit("/login/code", &[("email", EMAIL)]).await;
    assert_eq!(ann.cookies["__Host-fc_ok"], "1");
    assert_eq!(log_in("__Host-fc_ok=1").await.header("location"), Some("/account"));
}

/// Places an order for a new buyer, and approves its payment at Toss without confirming it. Returns
/// the order's path, the return URL, and the query that Toss appends to that URL.
async fn approved(site: &Site, toss: &Provider<Toss>, number: u32) -> (String, String, String) {
    // Sign up to get a real session. The pass in the return URL acts on behalf of a session, and
    // production mode refuses tokens signed with the master key.
    let mut buyer = Browser::new(site);
    buyer.sign_up(&format!("buyer{number}@example.com")).await;
    let order = buyer.press_buy(&path(&site.sale(1, 1).await, "/sales", "")).await;
    buyer.submit(&format!("{order}/payments"), &[]).await;
    let id = buyer.after("data-order-id=\"");
    let query = format!("?paymentKey={}&orderId={id}", toss.authenticate(&id, 15_000));
    (order, buyer.after("data-done=\""), query)
}

/// Story: a bank's app returned to another browser, and the payment expired behind a login page.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_redirected_from_the_provider_into_another_browser_completes_payment_without_a_login()
 {
    let toss = Provider::toss().await;
    let site = shop_with(&toss.options()).await;
    for (number, mut other) in [(1, Browser::new(&site)), (2, Browser::of_customer(&site, 9))] {
        let (order, done, query) = approved(&site, &toss, number).await;
        assert!(done.len() < 160, "{done}");
        let session = other.cookies.get("__Host-fc_at").cloned();
        for _ in 0..2 {
            other.open(&format!("{done}{query}")).await;
            other.shows("data-at-once");
            other.submit(&format!("{order}/confirmations"), &[]).await;
            other.shows("your payment went through");
        }
        other.lacks("T-shirt");
        assert_eq!(other.cookies.get("__Host-fc_at"), session.as_ref());
        let read = site.get(&format!("/v1/admin{order}")).token(&site.admin());
        assert_eq!(read.send().await.is(200)["status"], "paid");
    }
    assert_eq!(toss.seen(Operation::Confirm).len(), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_token_in_a_payment_return_url_cannot_confirm_the_payment_of_another_order() {
    let toss = Provider::toss().await;
    let site = shop_with(&toss.options()).await;
    let (own, done, _) = approved(&site, &toss, 1).await;
    let (order, _, query) = approved(&site, &toss, 2).await;
    let mut other = Browser::new(&site);
    other.open(&format!("{}{query}", done.replace(&own, &order))).await;
    other.shows("Your payment is not finished yet.");
    other.path = format!("{order}/confirmations");
    other.request(Some(format!("key={}", done.rsplit('/').next().unwrap()))).await;
    assert!(other.path.starts_with("/login"), "{}", other.page);
    assert_eq!(toss.seen(Operation::Confirm).len(), 0);

    other.open(&format!("{done}?paymentKey=none&orderId=none")).await;
    other.submit(&format!("{own}/confirmations"), &[]).await;
    other.shows("Your payment did not go through");
}

/// Story: switching the language dropped the access code of the link.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn switching_the_language_keeps_the_chosen_variant_and_access_code() {
    let site = nordkick().await;
    set_profile(&site, json!({ "languages": ["en", "de"] })).await;
    let (parent, sizes) = runner_in_sizes(&site, json!({})).await;
    let units = |it: &Value| json!({ "product_id": it["id"], "units": 1 });
    let sale = json!({
        "product_id": parent["id"], "title": "Drop", "opens_at": site.instant(-1000),
        "variants": sizes.iter().map(units).collect::<Vec<_>>(), "access": "code",
    });
    let sale = staff(&site, "/sales", sale).await;
    let page = path(&sale, "/sales", "");
    let chosen = sale["variants"][1]["sale_id"].as_str().unwrap();
    let code = "7K3M-Q9XD-2HRT-B8WA";
    let is_kept = |ann: &Browser<'_>| {
        ann.shows(&format!("name=\"access_code\" value=\"{code}\""));
        ann.shows(&format!("value=\"{chosen}\" required checked"));
    };
    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&format!("{page}?variant={chosen}&code={code}")).await;
    ann.switch_to_german().await;
    is_kept(&ann);
    ann.submit("/orders", &[("target", chosen), ("access_code", code)]).await;
    ann.switch_to_german().await;
    is_kept(&ann);

    let mut bob = Browser::new(&site);
    bob.open(&format!("{page}?variant={chosen}&utm_source=secret")).await;
    for private in [code, "secret"] {
        bob.lacks(private);
    }
    bob.open("/login?next=/account").await;
    bob.submit("/login/code", &[("email", EMAIL)]).await;
    bob.switch_to_german().await;
    bob.shows("autocomplete=\"one-time-code\"");
    bob.shows("name=\"next\" value=\"/account\"");

    ann.open("/orders/ord_1/confirmations/k?paymentKey=a%26b&lang=en").await;
    ann.switch_to_german().await;
    ann.shows("name=\"payment_key\" value=\"a&amp;b\"");
}
