//! Tests the cart, the tax rates shown on pages, and paying in a shop with no payment provider.

use firstcome_services::payment::PaymentOptions;
use serde_json::json;

use super::{eur, id, nordkick, runner, runner_in_sizes, save_address, set_profile, staff};
use crate::accounts::PASSWORD;
use crate::images::png;
use crate::pages::{Browser, shop_with};
use crate::site::path;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cart_shows_an_up_to_date_total_that_matches_the_resulting_order() {
    let site = nordkick().await;
    let upload = site.post("/v1/admin/images").token(&site.admin());
    let photo = upload.raw("image/png", png(1, 100)).send().await.is(201);
    let (_, sizes) = runner_in_sizes(&site, json!({ "images": [{ "id": photo["id"] }] })).await;
    let socks = json!({ "price": eur(1200), "no_shipping": false });
    let socks = site.product_of("<Socks>", 9, &socks).await;
    let mut ann = Browser::of_customer(&site, 1);
    for _ in 0..2 {
        ann.open(&path(&socks, "/products", "")).await;
        ann.submit("/wishlist", &[]).await;
    }
    for text in ["&lt;Socks&gt;", "€12.00 each", "€24.00", "Free from €200.00", "Total: €28.90"]
    {
        ann.shows(text);
    }
    ann.submit("/wishlist", &[("target", id(&sizes[2])), ("quantity", "2")]).await;
    for text in ["Size: 43", &format!("{}?size=small 800w", id(&photo)), "Total: €264.00"] {
        ann.shows(text);
    }
    ann.shows("name=\"quantity\" value=\"0\"");
    ann.submit("/wishlist", &[("target", id(&sizes[2])), ("quantity", "0")]).await;
    ann.lacks("Size: 43");

    save_address(&site, 1, "AT").await;
    ann.open("/cart").await;
    ann.shows("Total: €33.90");
    let cart = ann.page.clone();
    ann.submit("/wishlist/orders", &[]).await;
    ann.shows("Total</th><td>€33.90");
    ann.page = cart.replace("name=\"key\" value=\"", "name=\"key\" value=\"0");
    ann.submit("/wishlist/orders", &[]).await;
    ann.shows("You already have an order for this");
    ann.submit("/wishlist/orders", &[]).await;
    ann.shows("Your cart is empty.");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cart_counts_all_sizes_of_a_sale_against_its_limit() {
    let site = nordkick().await;
    let (parent, sizes) = runner_in_sizes(&site, json!({})).await;
    let variants: Vec<_> =
        sizes.iter().map(|it| json!({ "product_id": it["id"], "units": 1 })).collect();
    let sale = json!({
        "product_id": parent["id"], "title": "Drop", "variants": variants, "per_customer_limit": 1,
        "opens_at": site.instant(0),
    });
    let sale = staff(&site, "/sales", sale).await;
    let mut ann = Browser::of_customer(&site, 1);
    for (size, warnings) in [(0, 0), (1, 1)] {
        let target = sale["variants"][size]["sale_id"].as_str().unwrap();
        ann.path = "/wishlist".to_owned();
        ann.request(Some(format!("target={target}&quantity=1&add=true"))).await;
        assert_eq!(ann.page.matches("At most 1 per customer").count(), warnings);
    }
    ann.shows("The limit counts all sizes and colours together.");
    let cart = site.get("/v1/me/wishlist").token(&site.customer(1)).send().await.is(200);
    assert!(!cart.to_string().contains(sale["variants"][1]["sale_id"].as_str().unwrap()), "{cart}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_product_page_shows_the_tax_rate_for_each_shipping_country() {
    let site = nordkick().await;
    let rules = json!([
        { "countries": ["DE"], "fee": eur(490) },
        { "countries": ["AT"], "fee": eur(990), "tax_basis_points": 2000 },
        { "countries": ["CH"], "fee": eur(1990), "tax_basis_points": 0 },
    ]);
    set_profile(&site, json!({ "shipping": rules })).await;
    let mut ann = Browser::new(&site);
    ann.open(&path(&runner(&site, 1, json!({})).await, "/products", "")).await;
    ann.shows("Includes 19% tax (Germany)");
    assert_eq!(ann.after("Austria<span class=\"term\">"), "Includes 20% tax");
    assert_eq!(ann.after("Switzerland<span class=\"term\">"), "Includes no tax");

    set_profile(&site, json!({ "country": "AT" })).await;
    ann.open(&ann.path.clone()).await;
    ann.shows("Includes 20% tax (Austria)");
    let voucher = site.product_of("Voucher", 1, &json!({ "price": eur(5000) })).await;
    ann.open(&path(&voucher, "/products", "")).await;
    ann.shows("Includes 19% tax</span>");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_a_payment_provider_the_order_page_shows_bank_details_or_the_sellers_email() {
    let site = shop_with(&PaymentOptions { sandbox: false, ..PaymentOptions::default() }).await;
    set_profile(&site, json!({ "seller": { "email": "hello@shop.example" } })).await;
    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&path(&site.product("Lamp", 1).await, "/products", "")).await;
    ann.submit("/orders", &[]).await;
    ann.shows("cannot be paid online");
    ann.shows("mailto:hello@shop.example");

    set_profile(
        &site,
        json!({ "payment_instructions": "<b>Bank</b>\nIBAN DE00", "intro": "<i>Hi" }),
    )
    .await;
    ann.open(&ann.path.clone()).await;
    ann.submit(&format!("{}/commitments", ann.path), &[]).await;
    ann.shows("<span>&lt;b&gt;Bank&lt;/b&gt;</span>");
    ann.shows("<span>IBAN DE00</span>");
    ann.lacks("cannot be paid online");
    let reference = ann.after("Payment reference</dt><dd>");
    ann.shows(&format!("Order {reference} "));
    ann.open("/").await;
    ann.shows("<p class=\"intro\">&lt;i&gt;Hi</p>");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ordering_a_cart_that_was_changed_in_another_tab_needs_confirmation() {
    let site = nordkick().await;
    let shoe = runner(&site, 3, json!({})).await;
    let lamp = runner(&site, 3, json!({})).await;
    let mut browser = Browser::of_customer(&site, 7);
    let mut other_tab = Browser::of_customer(&site, 7);
    for (tab, product) in [(&mut browser, &shoe), (&mut other_tab, &lamp)] {
        tab.open(&format!("/products/{}", id(product))).await;
        tab.submit("/wishlist", &[]).await;
    }
    browser.submit("/wishlist/orders", &[]).await;
    browser.shows("Your cart has changed");
    let typed =
        |shoes| [("item", id(&shoe)), ("quantity", shoes), ("item", id(&lamp)), ("quantity", "0")];
    for (shoes, says) in
        [("x", "Enter a whole number"), ("4", "Only 3 left"), ("2", "Total: €200.00")]
    {
        browser.submit("/wishlist/orders", &typed(shoes)).await;
        browser.shows(says);
        browser.lacks("Sold out");
    }
    // A changed quantity only updates the cart, so that the buyer sees the new total before
    // ordering.
    browser.shows("Please check the new total");
    let orders = site.get("/v1/orders").token(&site.customer(7)).send().await.is(200);
    assert_eq!(orders["data"], json!([]));
    browser.submit("/wishlist/orders", &typed("2")[..2]).await;
    browser.shows("2 × €100.00");
    browser.lacks("1 × €100.00");
    let cancel = format!("{}/cancellations", browser.path);
    browser.submit(&cancel, &[]).await;
    browser.submit(&cancel, &[]).await;
    browser.open("/cart").await;
    browser.shows("<span class=\"count\">2</span>");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_item_chosen_before_login_is_added_to_the_cart_once_at_its_current_price() {
    let site = nordkick().await;
    let shoe = runner(&site, 3, json!({})).await;
    let mut browser = Browser::new(&site);
    browser.sign_up("kim@example.com").await;
    browser.cookies.clear();
    browser.open(&format!("/products/{}", id(&shoe))).await;
    browser.submit("/wishlist", &[]).await;
    super::edit(
        &site,
        &format!("/v1/admin/products/{}", id(&shoe)),
        json!({ "price": eur(11_000) }),
    )
    .await;
    let cookies = browser.cookies.clone();
    let page = browser.page.clone();
    for _ in 0..2 {
        (browser.cookies, browser.page) = (cookies.clone(), page.clone());
        browser.submit("/login", &[("email", "kim@example.com"), ("password", PASSWORD)]).await;
        browser.shows("now €110.00, not €100.00");
        browser.shows("Total: €114.90");
    }
}
