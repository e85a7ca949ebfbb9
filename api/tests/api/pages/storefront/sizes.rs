//! One page for all sizes, before the opening and after it.

use serde_json::{Value, json};

use super::{BERLIN, id, nordkick, runner, runner_in_sizes, save_address, staff};
use crate::accounts::{PASSWORD, signed_up};
use crate::pages::Browser;
use crate::site::{Site, path};

/// Creates a product in several sizes and a sale of its whole stock. Returns the sale and the
/// `sale_id` of each size.
async fn drop_of(site: &Site, title: &str, opens_at: &str) -> (Value, Vec<String>) {
    let (parent, sizes) = runner_in_sizes(site, json!({})).await;
    let units = |it: &Value| json!({ "product_id": it["id"], "units": it["stock"]["available"] });
    let sale = json!({
        "product_id": parent["id"], "title": title, "opens_at": opens_at, "allow_past": true,
        "variants": sizes.iter().map(units).collect::<Vec<_>>(), "waitlist": true,
    });
    let sale = staff(site, "/sales", sale).await;
    let ids = sale["variants"].as_array().unwrap().iter().map(|it| it["sale_id"].as_str().unwrap());
    let ids = ids.map(str::to_owned).collect();
    (sale, ids)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_cannot_order_a_second_size_in_a_sale_limited_to_one_unit_per_customer() {
    let site = nordkick().await;
    let (sale, sizes) = drop_of(&site, "Drop", &site.instant(-1000)).await;
    let page = path(&sale, "/sales", "");
    let [mut ann, mut tab, mut bo] = [1, 1, 2].map(|user| Browser::of_customer(&site, user));
    for address in ["/", &format!("/products/{}", sale["product_id"].as_str().unwrap()), &page] {
        ann.open(address).await;
        ann.shows("From €100.00");
        ann.lacks(">Sold out<");
    }
    assert_eq!(ann.after(&format!("data-stock=\"{}\">", sizes[2])), "2 left");
    tab.page.clone_from(&ann.page);
    let mut second_size = async |text: &str| {
        let page = tab.page.clone();
        tab.submit("/orders", &[("target", &sizes[2])]).await;
        assert_eq!(tab.status, 409);
        tab.shows(text);
        tab.lacks("ticket");
        tab.page = page.replace("name=\"key\" value=\"", "name=\"key\" value=\"0");
    };

    ann.submit("/orders", &[]).await;
    ann.shows("Choose a size or version first.");
    ann.open(&page).await;
    ann.submit("/orders", &[("target", &sizes[0])]).await;
    ann.shows("Size: 41");
    ann.lacks("ticket");
    second_size("cancel it to choose another size").await;
    ann.submit(&format!("{}/address", ann.path), &BERLIN).await;
    ann.submit(&format!("{}/payments", ann.path), &[]).await;
    second_size("limited to 1 per customer, and all sizes count together").await;
    ann.open("/orders").await;
    ann.shows("Runner (Size: 41)");

    bo.open(&format!("/sales/{}", sizes[0])).await;
    assert_eq!(bo.path, format!("{page}?variant={}", sizes[0]));
    bo.shows(&format!("value=\"{}\" required checked data-gone", sizes[0]));
    let form = bo.form("/orders", &[("target", &sizes[0])]);
    for (action, text) in [("/places", "Drop (Size: 41)"), ("/wishlist", "Size: 41")] {
        action.clone_into(&mut bo.path);
        bo.request(Some(form.clone())).await;
        bo.shows(text);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sizes_can_be_bought_from_general_stock_unless_the_product_is_sale_only() {
    let site = nordkick().await;
    let (parent, sizes) = runner_in_sizes(&site, json!({})).await;
    site.sale_of(&sizes[0], json!({ "sale_only": false })).await;
    let mut browser = Browser::of_customer(&site, 1);
    browser.open(&path(&sizes[2], "/products", "")).await;
    assert_eq!(browser.path, format!("/products/{}?variant={}", id(&parent), id(&sizes[2])));
    browser.shows("In the drop");
    assert_eq!(browser.after("<dd data-total>"), "€124.90");
    browser.submit("/orders", &[("target", id(&sizes[2])), ("quantity", "2")]).await;
    browser.shows("2 × €120.00");

    let reserved = runner(&site, 5, json!({ "sale_only": true })).await;
    browser.open(&path(&reserved, "/products", "")).await;
    browser.shows("sold only in drops");
    browser.lacks("action=\"/orders\"");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_of_an_upcoming_sale_lists_what_the_buyer_still_needs_and_remembers_the_size() {
    let site = nordkick().await;
    let (sale, sizes) = drop_of(&site, "Drop", "2099-07-03T08:00:00Z").await;
    let page = path(&sale, "/sales", "");
    let mut browser = Browser::new(&site);
    signed_up(&site, "ann@example.com").await;
    browser.open(&page).await;
    for text in
        ["Fri, Jul 3, 2099, 10:00 AM CEST", "1 per customer", "Size: not chosen yet", "€104.90"]
    {
        browser.shows(text);
    }
    browser.open(&format!("{page}?variant={}", sizes[2])).await;
    browser.shows(&format!("url={page}?variant={}", sizes[2]));
    browser.open(&browser.after("data-step=\"login\"><a href=\"")).await;
    browser.submit("/login", &[("email", "ann@example.com"), ("password", PASSWORD)]).await;
    browser.shows("You are logged in");
    let account = browser.after("data-step=\"address\"><a href=\"");
    browser.open(account.trim_end_matches("#address")).await;
    browser.submit("/account/addresses", &super::VIENNA).await;
    for text in ["Your address is saved", ">Size: 43<", "Shipping (Austria)", "€129.90"] {
        browser.shows(text);
    }

    // One buyer's personalized page is never served to others from a cache.
    save_address(&site, 2, "US").await;
    let mut other = Browser::of_customer(&site, 2);
    other.open(&browser.path).await;
    other.shows("Save your delivery address");
    let mut stranger = Browser::new(&site);
    stranger.open(&page).await;
    stranger.submit("/orders", &[("target", &sizes[1])]).await;
    assert_eq!(stranger.after("name=\"next\" value=\""), format!("{page}?variant={}", sizes[1]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_ics_calendar_file_escapes_special_characters_and_folds_lines_at_75_bytes() {
    let site = nordkick().await;
    let title = format!("A, B; C\\ {}", "운동화".repeat(20));
    let (sale, _) = drop_of(&site, &title, "2099-07-03T08:00:00Z").await;
    let file = site.get(&path(&sale, "/sales", "/calendar.ics")).send().await;
    assert_eq!(file.header("content-type"), Some("text/calendar; charset=utf-8"));
    let text = String::from_utf8(file.body).unwrap();
    assert!(text.split("\r\n").all(|line| line.len() <= 75 && !line.contains('\n')), "{text}");
    let unfolded = text.replace("\r\n ", "");
    for line in [
        "DTSTART:20990703T080000Z".to_owned(),
        format!("SUMMARY:A\\, B\\; C\\\\ {} opens at Nord & <Kick>", "운동화".repeat(20)),
        format!("URL:https://shop.example/sales/{}", id(&sale)),
    ] {
        assert!(unfolded.contains(&format!("\r\n{line}\r\n")), "{line}: {unfolded}");
    }
}
