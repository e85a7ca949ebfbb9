//! Tests that a logged-out buyer's button press is saved, and carried out once after they log in.

use serde_json::{Value, json};

use super::{edit, eur, id, nordkick, runner_in_sizes, shop, staff};
use crate::accounts::{PASSWORD, code, signed_up};
use crate::pages::Browser;
use crate::site::{Site, path};

const EMAIL: &str = "ann@example.com";
const COOKIE: &str = "__Host-fc_in";

async fn orders(site: &Site) -> Vec<Value> {
    let list = site.get("/v1/admin/orders?consistency=linearizable").token(&site.admin());
    list.send().await.is(200)["data"].as_array().unwrap().clone()
}

/// A buyer with an account who has pressed the button of a page, and is at the login.
async fn clicked<'s>(site: &'s Site, page: &str, action: &str) -> Browser<'s> {
    signed_up(site, EMAIL).await;
    let mut ann = Browser::new(site);
    ann.open(page).await;
    ann.submit(action, &[]).await;
    assert!(ann.path.starts_with("/login"), "{}", ann.path);
    ann
}

impl Browser<'_> {
    async fn finish_login(&mut self) {
        self.submit("/login", &[("email", EMAIL), ("password", PASSWORD)]).await;
    }
}

/// Story: a buyer pressed "Enter the draw", signed up, and came back not entered.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_visitor_who_signs_up_to_enter_a_draw_is_entered_with_the_choices_made_before_sign_up() {
    let site = nordkick().await;
    let (parent, sizes) = runner_in_sizes(&site, json!({})).await;
    let units: Vec<_> = sizes
        .iter()
        .map(|it| json!({ "product_id": it["id"], "units": it["stock"]["available"] }))
        .collect();
    let sale = json!({
        "product_id": parent["id"], "title": "Drop <1>", "opens_at": site.instant(3_600_000),
        "variants": units, "opening": { "mode": "draw" }, "access": "code", "per_customer_limit": 2,
    });
    let sale = staff(&site, "/sales", sale).await;
    let made = json!({ "count": 1, "uses": 5 });
    let made = staff(&site, &format!("/sales/{}/access-codes", id(&sale)), made).await;
    let access_code = made["codes"][0].as_str().unwrap();
    let large = sale["variants"][2]["sale_id"].as_str().unwrap();
    let mut ann = Browser::new(&site);
    ann.open(&path(&sale, "/sales", "")).await;
    let form = [("target", large), ("quantity", "2"), ("access_code", access_code)];
    ann.submit("/places", &form).await;
    ann.shows("Drop &lt;1&gt; (Size: 43) × 2");
    for text in [&ann.path, &ann.page, &ann.cookies[COOKIE]] {
        assert!(!text.contains(access_code), "{text}");
    }

    ann.open(&format!("/sign-up{}", ann.after("href=\"/sign-up"))).await;
    ann.submit("/sign-up", &[("email", EMAIL)]).await;
    ann.shows("(Size: 43) × 2");
    let code = code(&site, EMAIL, 1).await;
    let form =
        [("code", &*code), ("name", "Ann"), ("phone", "030-1234567"), ("password", PASSWORD)];
    ann.submit("/sign-up", &form).await;
    ann.shows("<h1>You are in the draw</h1>");
    ann.shows("(Size: 43)</a> × 2");
    assert_eq!(ann.cookies[COOKIE], "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pending_purchase_survives_a_password_reset() {
    let site = shop().await;
    let mut ann = clicked(&site, &path(&site.sale(3, 1).await, "/sales", ""), "/orders").await;
    ann.shows("₩15,000");
    ann.open("/password").await;
    ann.submit("/password", &[("email", EMAIL)]).await;
    let link = site.mailed(|mail| {
        let token = mail.split_once("rst_")?.1.replace("=\r\n", "");
        Some(format!("/password/rst_{}", token.split_whitespace().next()?))
    });
    let link = link.await;
    ann.open(&link).await;
    ann.submit(&link, &[("password", "quite another one")]).await;
    ann.shows("₩15,000");
    ann.submit("/login", &[("email", EMAIL), ("password", "quite another one")]).await;
    ann.shows("Check and order");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_price_change_during_login_must_be_confirmed_before_the_order_is_placed() {
    let site = nordkick().await;
    let product = site.product_of("Lamp", 3, &json!({ "price": eur(1290) })).await;
    let mut ann = clicked(&site, &path(&product, "/products", ""), "/orders").await;
    edit(&site, &path(&product, "/v1/admin/products", ""), json!({ "price": eur(12_900) })).await;
    ann.finish_login().await;
    ann.shows("The price is now €129.00, not €12.90");
    assert_eq!(orders(&site).await.len(), 0);
    ann.submit("/orders", &[]).await;
    assert_eq!(orders(&site).await[0]["total"], eur(12_900));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replaying_the_pending_purchase_cookie_creates_no_second_order_or_entry() {
    let site = shop().await;
    let product = site.product("Lamp", 9).await;
    let draw = json!({ "opens_at": site.instant(3_600_000), "opening": { "mode": "draw" }, "sale_only": false });
    let draw = path(&site.sale_of(&product, draw).await, "/sales", "");
    let mut ann = clicked(&site, &draw, "/places").await;
    for (page, action, undo) in [
        (draw, "/places", "removal"),
        (path(&product, "/products", ""), "/orders", "cancellations"),
    ] {
        ann.cookies.clear();
        ann.open(&page).await;
        ann.submit(action, &[]).await;
        let cookie = ann.cookies[COOKIE].clone();
        ann.finish_login().await;
        let made = ann.path.clone();
        ann.submit(&format!("{made}/{undo}"), &[]).await;
        ann.cookies.insert(COOKIE.to_owned(), cookie);
        ann.log_in(EMAIL).await;
        assert_eq!(ann.path, made);
        ann.lacks("You are in the draw");
    }
    assert_eq!(orders(&site).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_same_origin_form_post_records_a_pending_purchase() {
    let site = shop().await;
    let mut ann = Browser::new(&site);
    ann.open(&path(&site.sale(3, 1).await, "/sales", "")).await;
    let form = ann.form("/orders", &[]);
    let post = |from| {
        let ask = site.post("/orders").header("sec-fetch-site", from);
        ask.raw("application/x-www-form-urlencoded", form.clone().into_bytes()).send()
    };
    let cookie = post("same-origin").await.header("set-cookie").unwrap().to_owned();
    assert!(cookie.ends_with("; Max-Age=1800; HttpOnly; SameSite=Lax; Secure"), "{cookie}");
    assert_eq!(post("cross-site").await.header("set-cookie"), None);
    assert_eq!(site.get(&format!("/orders?{form}")).send().await.header("set-cookie"), None);

    signed_up(&site, EMAIL).await;
    let sealed = cookie.split(['=', ';']).nth(1).unwrap();
    ann.cookies.insert(COOKIE.to_owned(), format!("{sealed}AAAA"));
    ann.log_in(EMAIL).await;
    assert_eq!((&*ann.path, orders(&site).await.len()), ("/", 0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pending_purchase_is_not_executed_by_an_unrelated_login_or_after_it_is_discarded() {
    let site = shop().await;
    let page = path(&site.sale(3, 1).await, "/sales", "");
    let mut ann = clicked(&site, &page, "/orders").await;
    let login = ann.path.clone();
    ann.open("/login?next=/account").await;
    ann.lacks("₩15,000");
    ann.finish_login().await;
    assert_eq!(ann.path, "/account");
    ann.open(&login).await;
    ann.submit("/login/withdrawal", &[]).await;
    ann.lacks("₩15,000");
    ann.finish_login().await;
    assert_eq!((&ann.path, orders(&site).await.len()), (&page, 0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_login_does_not_execute_a_pending_purchase_other_than_the_one_it_showed() {
    let site = shop().await;
    let page = path(&site.sale(3, 3).await, "/sales", "");
    let mut ann = clicked(&site, &page, "/wishlist").await;
    let first_tab = ann.page.clone();
    ann.open(&page).await;
    ann.submit("/orders", &[("quantity", "3")]).await;
    ann.page = first_tab;
    ann.finish_login().await;
    ann.shows("Please press the button again");
    assert_eq!(orders(&site).await.len(), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_whose_pending_purchase_expired_during_login_is_asked_to_click_again() {
    let site = shop().await;
    let page = path(&site.sale(3, 1).await, "/sales", "");
    let mut ann = clicked(&site, &page, "/orders").await;
    ann.cookies.remove(COOKIE);
    ann.finish_login().await;
    ann.shows("Please press the button again");
    ann.shows(&format!("href=\"{page}\""));
    assert_eq!(orders(&site).await.len(), 0);
}
