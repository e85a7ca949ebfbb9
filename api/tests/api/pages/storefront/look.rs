//! A shop's languages and look, and its sales on other sites.

use serde_json::json;

use super::{id, nordkick, runner, set_profile};
use crate::pages::Browser;
use crate::pages::console::read;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyers_chosen_language_is_used_for_their_pages_and_mails() {
    let site = nordkick().await;
    let mut browser = Browser::new(&site);
    browser.language = "de";
    browser.sign_up("kim@example.com").await;
    browser.shows("<html lang=\"en\"");

    set_profile(&site, json!({ "languages": ["DE", "en"] })).await;
    assert_eq!(read(&site, "/v1/shop").await["languages"], json!(["de", "en"]));
    browser.language = "ko";
    browser.open("/account").await;
    browser.shows("<h1>Konto</h1>");
    for (language, title) in [("en", "Account"), ("de", "Konto")] {
        browser.submit("/language?next=%2Faccount", &[("language", language)]).await;
        browser.language = "en-GB";
        browser.open("/account").await;
        browser.shows(&format!("<h1>{title}</h1>"));
    }
    let order = site.sale(5, 1).await;
    browser.open(&format!("/sales/{}", id(&order))).await;
    browser.submit("/orders", &[]).await;
    browser.submit(&format!("{}/payments", browser.path), &[("token", "ok")]).await;
    site.mailed(|mail| mail.contains("Vielen Dank").then_some(())).await;

    // The response depends on a cookie, so shared caches must not store it.
    let home =
        |cookie| site.get("/").header("accept-language", "en").header("cookie", cookie).send();
    assert_eq!(home("__Host-fc_lg=de").await.header("cache-control"), Some("no-store"));
    assert_eq!(home("__Host-fc_lg=en").await.header("cache-control"), Some("public, max-age=1"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn appearance_settings_reject_unknown_values_and_unsafe_links() {
    let site = nordkick().await;
    let link = |label: &str, url: &str| json!({ "header_links": [{ "label": label, "url": url }] });
    for (change, pointer) in [
        (json!({ "languages": ["tlh"] }), "/languages"),
        (json!({ "languages": ["en", "en-GB"] }), "/languages"),
        (json!({ "typeface": "x;color:red" }), "/typeface"),
        (json!({ "background_color": "red" }), "/background_color"),
        (json!({ "cover": "img_01JD9XK3VQZ6T8M2N4P5R7S9WA" }), "/cover"),
        (link("A", "javascript:alert(1)"), "/header_links/0/url"),
        (link("A", "//other.example"), "/header_links/0/url"),
        (link("A", ""), "/header_links/0/url"),
        (link("", "/a"), "/header_links/0/label"),
    ] {
        let version = format!("\"{}\"", read(&site, "/v1/shop").await["version"]);
        let request =
            site.ask("PATCH", "/v1/admin/shop").token(&site.admin()).header("if-match", &version);
        let refused = request.json(&change).send().await.is_problem(422, "validation_failed");
        assert_eq!(refused["errors"][0]["pointer"], pointer, "{change}");
    }
    set_profile(&site, link("<Us>", "https://a.example/?a&b")).await;
    set_profile(&site, json!({ "color_scheme": "dark" })).await;
    let mut browser = Browser::new(&site);
    browser.open("/").await;
    browser.shows("<a href=\"https://a.example/?a&amp;b\">&lt;Us&gt;</a>");
    browser.shows("data-scheme=\"dark\"");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_embed_page_of_a_sale_may_be_shown_in_an_iframe_and_it_sets_no_cookie() {
    let site = nordkick().await;
    let sale = site.sale_of(&runner(&site, 5, json!({})).await, json!({})).await;
    let card = site.get(&format!("/sales/{}/embed", id(&sale)));
    let card = card.header("cookie", "__Host-fc_rt=old; __Host-fc_ct=3").send().await;
    assert_eq!(card.header("cache-control"), Some("public, max-age=1"));
    assert_eq!(card.header("set-cookie"), None);
    assert!(!card.header("content-security-policy").unwrap().contains("frame-ancestors"));
    for path in ["/sales/x/y/embed", "/orders/embed", &format!("/sales/{}", id(&sale))] {
        let page = site.get(path).send().await;
        assert!(page.header("content-security-policy").unwrap().contains("frame-ancestors 'none'"));
    }
}
