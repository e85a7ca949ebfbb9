//! From the order to a provider's form and back.

use super::{Browser, shop_with};
use crate::buying::path;
use crate::provider::{Operation, Provider};
use crate::site::Site;

/// A buyer at the checkout, and the path of their order.
async fn checkout<'s>(site: &'s Site, script: &str) -> (Browser<'s>, String) {
    let mut browser = Browser::new(site);
    browser.cookies.insert("__Host-fc_at".to_owned(), site.customer(1));
    browser.open(&path(&site.sale(3, 1).await, "/sales", "")).await;
    browser.submit("/orders", &[]).await;
    let order = browser.path.clone();
    assert!(!browser.page.contains(script), "not before the buyer has chosen");
    browser.submit(&format!("{order}/payments"), &[]).await;
    browser.shows(script);
    (browser, order)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn toss_is_asked_once_however_often_the_buyer_comes_back() {
    let toss = Provider::toss().await;
    let site = shop_with(&toss.options()).await;
    let (mut browser, order) = checkout(&site, "js.tosspayments.com").await;
    let id = browser.after("data-order-id=\"");
    let key = toss.authenticate(&id, 15_000);
    let done = format!("{}?paymentKey={key}&orderId={id}&amount=1", browser.after("data-done=\""));
    for asked in [0, 1] {
        browser.open(&done).await;
        assert_eq!(toss.seen(Operation::Confirm).len(), asked, "a link moves no money");
        browser.submit(&format!("{order}/confirmations"), &[]).await;
        browser.shows("<h1>Paid</h1>");
    }
    assert_eq!(toss.seen(Operation::Confirm).len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stripe_captures_what_its_form_set_aside() {
    let stripe = Provider::stripe().await;
    let site = shop_with(&stripe.options()).await;
    let (mut browser, order) = checkout(&site, "js.stripe.com").await;
    stripe.authorize(&browser.after("data-client-secret=\""));
    browser.open(&browser.after("data-done=\"")).await;
    browser.submit(&format!("{order}/confirmations"), &[]).await;
    browser.shows("<h1>Paid</h1>");
}
