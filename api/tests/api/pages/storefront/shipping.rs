//! Shipping fees, tax, countries and the receipt.

use serde_json::json;

use super::{BERLIN, eur, nordkick, runner, save_address, set_profile, staff};
use crate::pages::Browser;
use crate::site::path;

impl Browser<'_> {
    /// The amount in a row of the order's table.
    #[track_caller]
    fn amount_of(&self, label: &str) -> String {
        self.after(&format!("{label}</th><td>"))
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_buy_form_is_refused_for_a_changed_price_but_not_for_an_unexpected_shipping_fee() {
    let site = nordkick().await;
    let shoe = runner(&site, 9, json!({})).await;
    let voucher = site.product_of("Voucher", 9, &json!({ "price": eur(5000) })).await;
    save_address(&site, 1, "AT").await;
    let mut browser = Browser::of_customer(&site, 1);
    browser.open(&path(&shoe, "/products", "")).await;
    for text in ["Includes 19% tax", "Shipping (Germany)", "Free from €200.00", "€104.90", "€9.90"]
    {
        browser.shows(text);
    }
    browser.submit("/orders", &[]).await;
    assert_eq!(browser.amount_of("Total"), "€109.90");

    // Clear `no_shipping`, so that the form wrongly says that the voucher is shipped. The order is
    // still accepted, and submitting the form twice creates only one.
    browser.open(&path(&voucher, "/products", "")).await;
    let form = browser.form("/orders", &[("no_shipping", "")]);
    let mut orders = Vec::new();
    for _ in 0..2 {
        "/orders".clone_into(&mut browser.path);
        browser.request(Some(form.clone())).await;
        assert_eq!(browser.amount_of("Total"), "€50.00");
        orders.push(browser.path.clone());
    }
    assert_eq!(orders[0], orders[1]);

    browser.open(&path(&shoe, "/products", "")).await;
    browser.submit("/orders", &[("price", "9000"), ("quantity", "2")]).await;
    browser.shows("now €200.00, not €180.00");
    browser.open(&path(&shoe, "/products", "")).await;
    browser.submit("/wishlist", &[]).await;
    browser.shows("Total: €109.90");
    browser.submit("/wishlist/orders", &[]).await;
    browser.shows("You already have an order for this");
    browser.submit("/wishlist/orders", &[]).await;
    assert_eq!(browser.amount_of("Total"), "€109.90");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_address_is_refused_if_it_lacks_required_fields_or_the_shop_does_not_ship_there() {
    let site = nordkick().await;
    save_address(&site, 1, "US").await;
    let mut browser = Browser::of_customer(&site, 1);
    browser.open(&path(&runner(&site, 1, json!({})).await, "/products", "")).await;
    browser.submit("/orders", &[]).await;
    for text in
        ["Reserved for you", "this country: United States", "value=\"DE\" selected", "Austria"]
    {
        browser.shows(text);
    }
    browser.lacks("France");
    let action = format!("{}/address", browser.path);
    browser.submit(&action, &[&BERLIN[..3], &[("country", "AT")]].concat()).await;
    assert_eq!(browser.status, 422);
    for text in ["An address in Austria needs this", "value=\"AT\" selected", "value=\"Torstr. 1\""]
    {
        browser.shows(text);
    }
    browser.submit(&action, &[&BERLIN[..5], &[("country", "FR")]].concat()).await;
    browser.shows("does not deliver to this country: France");

    set_profile(&site, json!({ "shipping": null })).await;
    browser.open("/account").await;
    let seoul =
        [("region", "Seoul"), ("city", "Jung-gu"), ("postcode", "04524"), ("country", "KR")];
    browser.submit("/account/addresses", &[&BERLIN[..3], &seoul].concat()).await;
    browser.shows("Seoul Jung-gu Torstr. 1<br>Ann<br>04524");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_changed_total_must_be_confirmed_before_payment_and_the_receipt_itemizes_it() {
    let site = nordkick().await;
    let shoe = runner(&site, 1, json!({ "tax_basis_points": 700 })).await;
    let [mut browser, mut tab] = [1, 1].map(|user| Browser::of_customer(&site, user));
    browser.open(&path(&shoe, "/products", "")).await;
    browser.submit("/orders", &[]).await;
    assert_eq!(browser.amount_of("Total before shipping"), "€100.00");
    let order = browser.path.clone();
    let [address, payments, receipt, returns] =
        ["address", "payments", "receipt", "returns"].map(|step| format!("{order}/{step}"));
    browser.submit(&address, &BERLIN).await;
    tab.open(&receipt).await;
    assert_eq!(tab.path, order, "nothing is paid yet");
    tab.submit(&address, &super::VIENNA).await;
    browser.submit(&payments, &[]).await;
    browser.shows("The total has changed");
    browser.submit(&payments, &[]).await;
    browser.shows("<h1>Paid</h1>");
    browser.submit(&address, &BERLIN).await;
    browser.shows("shipping there has another fee");

    staff(&site, &format!("{order}/refunds"), json!({ "amount": 500 })).await;
    browser.open_until(&receipt, "€5.00 was paid back.").await;
    for (label, amount) in
        [("Shipping", "€9.90"), ("Total", "€109.90"), ("Includes 7% tax", "€7.19")]
    {
        assert_eq!(browser.amount_of(label), amount);
    }
    browser.shows("Includes €0.33 tax");
    browser.shows("<strong>Nordkick GmbH</strong>");
    browser.shows("1010 Wien<br>Austria");
    staff(&site, &format!("{order}/shipments"), json!({})).await;
    browser.open(&returns).await;
    browser.shows("Lagerweg 2<br>20095 Hamburg");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buy_click_uses_the_default_address_without_an_extra_api_call() {
    let site = nordkick().await;
    let shoe = runner(&site, 1, json!({})).await;
    let [mut winner, mut loser] = [1, 2].map(|user| Browser::of_customer(&site, user));
    for (user, browser) in [(1, &mut winner), (2, &mut loser)] {
        save_address(&site, user, "AT").await;
        browser.open(&path(&shoe, "/products", "")).await;
    }
    winner.submit("/orders", &[]).await;
    assert_eq!(winner.amount_of("Total"), "€109.90");

    let calls = async || -> u32 {
        let metrics = String::from_utf8(site.get("/metrics").send().await.body).unwrap();
        let of_api = metrics.lines().filter(|it| it.contains("requests_total{route=\"/v1/"));
        of_api.map(|it| it.rsplit(' ').next().unwrap().parse::<u32>().unwrap()).sum()
    };
    let before = calls().await;
    loser.submit("/orders", &[]).await;
    loser.shows("data-code=\"sold_out\"");
    assert_eq!(calls().await, before + 1);
}
