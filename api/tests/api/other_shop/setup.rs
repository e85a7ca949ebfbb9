//! Connecting a WooCommerce, testing a sale in it, and selling although it is set up in an unusual way.

use std::collections::BTreeSet;

use firstcome_testing::woocommerce::Books;

use super::*;
use crate::support::shop::reaches;

/// A change of the settings in WooCommerce.
type Change = fn(&mut Books);

/// Returns the `code` of each item in `list`, joined by spaces.
fn codes(list: &Value) -> String {
    let codes: Vec<_> =
        list.as_array().unwrap().iter().map(|it| it["code"].as_str().unwrap()).collect();
    codes.join(" ")
}

impl Pair {
    async fn connect(&self, woo: &WooCommerce) -> Reply {
        let change = json!({ "kind": "woocommerce", "api_url": woo.url, "secret_key": LOGIN });
        let site = &self.shop.site;
        site.ask("PATCH", "/v1/cluster/connections/external")
            .token(&site.admin())
            .json(&change)
            .send()
            .await
    }
}

#[tokio::test]
async fn the_checkout_test_explains_how_to_connect_an_external_shop_if_none_is_connected() {
    let shop = Shop::start().await;
    let sale = shop.draw(&shop.lamp(json!({})).await, 2).await;
    let reply = shop.act(SALES, &sale, "/checkout-tests", json!({})).await;
    let problem = reply.is_problem(409, "payment_method_missing");
    assert!(problem["detail"].as_str().unwrap().contains("connection set external"), "{problem}");
}

#[tokio::test]
async fn a_checkout_test_reports_problems_that_would_prevent_payment() {
    let pair = Pair::start().await;
    let sale = pair.shop.site.sale_of(&pair.lamp, json!({ "units": 5 })).await;
    let test = async || {
        let found = pair.shop.act(SALES, &sale, "/checkout-tests", json!({})).await.is(200);
        found["findings"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["code"].as_str().unwrap().to_owned())
            .collect::<Vec<_>>()
            .join(" ")
    };
    assert_eq!(test().await, "");
    pair.woo.books().products[0] =
        json!({ "id": 7, "parent_id": 0, "sku": "L-1", "status": "publish", "stock_quantity": 4 });
    pair.woo.books().currency = "USD".into();
    assert_eq!(test().await, "currency_differs on_public_sale stock_too_low");
    pair.woo.books().currency = "EUR".into();
    pair.woo.books().add("L-1", 9);
    assert_eq!(test().await, "ambiguous");
    pair.woo.books().products.clear();
    assert_eq!(test().await, "missing");
    pair.woo.books().refuses_key = true;
    assert_eq!(test().await, "key_refused");
    assert!(pair.woo.books().orders.is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn connecting_a_misconfigured_woocommerce_fails_with_an_error_that_says_how_to_fix_it() {
    let pair = Pair::start().await;
    let cases: [(Change, &str); 7] = [
        (|it| it.drops_authorization = true, "drops the Authorization header"),
        (|it| it.blocked.push("POST /"), "firewall that blocks POST"),
        (|it| it.is_key_read_only = true, "The API key provided does not have write permissions."),
        (|it| it.version = (9, 8, 5), "update WooCommerce to 9.9 or later"),
        (|it| it.is_key_read_only = true, "give it read/write access"),
        (|it| it.refuses_key = true, "only over HTTPS"),
        (
            |it| it.redirects_to = Some("https://www.shop.example".into()),
            "redirects to https://www.shop.example/shop:",
        ),
    ];
    for (change, remedy) in cases {
        let woo = WooCommerce::start().unwrap();
        change(&mut woo.books());
        let reply = pair.connect(&woo).await;
        assert!(
            reply.status >= 400 && reply.json().to_string().contains(remedy),
            "{}",
            reply.json()
        );
        assert!(woo.books().orders.is_empty());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn checkout_tolerates_common_wordpress_quirks_such_as_php_warnings_in_responses() {
    let pair = Pair::start().await;
    let ann = pair.shop.person("ann").await;
    for (is_plain, output) in
        [(true, "\u{feff}"), (false, "<b>Warning</b>: Undefined array key [0]<br />\n")]
    {
        pair.woo.books().has_plain_permalinks = is_plain;
        pair.woo.books().output_of_plugins = output;
        pair.paid(&ann).await;
        pair.connect(&pair.woo).await.is(200);
    }
    let books = pair.woo.books();
    assert_eq!(books.reads.iter().collect::<BTreeSet<_>>().len(), books.reads.len());
    assert!(books.page_cache.is_empty(), "{:?}", books.page_cache);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_checkout_test_places_a_trial_order_reports_any_problems_and_deletes_the_order() {
    let cases: [(Change, &str, &str); 18] = [
        (|_| {}, "", ""),
        (|it| it.products[0]["price"] = "129.90".into(), "", ""),
        (|it| it.products[0]["price"] = "139".into(), "", "price_differs"),
        (
            |it| (it.products[0]["price"], it.prices_include_tax) = ("109.1597".into(), false),
            "",
            "",
        ),
        (
            |it| (it.products[0]["price"], it.prices_include_tax) = ("129.90".into(), false),
            "",
            "price_differs",
        ),
        (|it| it.blocked.push("cancelled"), "cannot_cancel", ""),
        (|it| it.blocked.push("POST /"), "request_blocked", ""),
        (|it| it.gateways.push("bacs"), "", ""),
        (|it| it.gateways.clear(), "no_payment_method", ""),
        (|it| it.lacks_gateway_keys = true, "no_payment_method", ""),
        (|it| it.has_taxes_off = true, "taxes_off total_differs", ""),
        (|it| it.tax_basis_points = 700, "total_differs", ""),
        (|it| it.is_coming_soon = true, "coming_soon", ""),
        (|it| it.is_key_read_only = true, "key_read_only", ""),
        (|it| it.products[0]["type"] = "variable".into(), "parent_product", ""),
        (|it| it.make_variation(&["Size", "Colour"], &["Size", "Colour"]), "", ""),
        (|it| it.make_variation(&["Size", "Colour"], &["Colour"]), "", "any_option"),
        (|it| it.version = (9, 8, 5), "version_too_old", ""),
    ];
    for (change, findings, warnings) in cases {
        let pair = Pair::start().await;
        let sale = pair.shop.site.sale_of(&pair.lamp, json!({ "units": 5 })).await;
        change(&mut pair.woo.books());
        let test =
            pair.shop.act(SALES, &sale, "/checkout-tests", json!({ "order": true })).await.is(200);
        assert_eq!(
            [codes(&test["findings"]), codes(&test["warnings"])],
            [findings, warnings],
            "{test}"
        );
        assert_eq!(
            test["passed"] == true && test["ordered"] == true,
            findings.is_empty(),
            "{test}"
        );
        let all = test["findings"].as_array().unwrap();
        assert!(all.iter().all(|it| it["detail"].as_str().unwrap().ends_with('.')), "{test}");
        assert!(pair.woo.books().orders.iter().all(Value::is_null));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_can_be_paid_although_woocommerce_rounds_tax_and_formats_addresses_differently() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("änn").await;
    let fee = json!([{ "countries": ["KR", "US"], "fee": euros(399) }]);
    shop.set_profile(json!({ "shipping": fee, "tax_basis_points": 2000 })).await;
    let hat = shop.lamp(json!({ "sku": "H-1", "price": euros(2_499) })).await;
    pair.woo.books().add("H-1", 10);
    pair.woo.books().state_taxes.insert("CA", 2000);
    let order = ann.order(&[line_of(&hat, 1)]).await;
    let address = json!({
        "recipient": "Ann Lee", "phone": "+1 415 555 0100", "line1": "1 Main St", "city": "Davis",
        "region": "california", "postcode": "95616", "country": "US",
    });
    ann.send("PUT", &path(&order, "/v1/orders", "/address"), json!({ "address": address }))
        .await
        .is(200);
    let id = pair.form_of(&ann, &order).await;
    has(
        &pair.woo.books().orders[id - 1],
        &json!({ "total": "29.00", "shipping": { "state": "CA" } }),
    );
    pair.woo.books().pay(id);
    pair.reads(&order, json!({ "order_status": "paid", "amount": euros(2_898), "review": null }))
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_zero_price_order_is_paid_without_creating_an_order_in_the_external_shop() {
    let pair = Pair::start().await;
    let place = pair.shop.lamp(json!({ "price": euros(0), "no_shipping": true })).await;
    let ann = pair.shop.person("ann").await;
    let order =
        ann.send("POST", "/v1/orders", json!({ "lines": [line_of(&place, 1)] })).await.is(201);
    assert!(order["status"] == "paid" && order["external"] != true, "{order}");
    assert!(pair.woo.books().orders.is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_misconfigured_woocommerce_raises_an_alarm_and_receives_at_most_two_orders_per_buyer() {
    let cases: [(Change, &str, usize); 4] = [
        (|it| it.tax_basis_points = 700, "another total", 4),
        (|it| it.version = (9, 8, 5), "9.9 or later", 2),
        (|it| it.is_key_read_only = true, "does not have write permissions", 0),
        (|it| it.products[0]["type"] = "variable".into(), "only a parent product", 0),
    ];
    let all = cases.map(async |(change, says, made)| {
        let pair = Pair::start().await;
        change(&mut pair.woo.books());
        for name in ["ann", "bo"] {
            let buyer = pair.shop.person(name).await;
            let order = buyer.order(&[line_of(&pair.lamp, 1)]).await;
            pair.click(&buyer, &order).await.is_problem(503, "provider_unavailable");
            advance(&pair.shop.site, 60).await;
        }
        pair.alarm("payment_provider", says).await;
        reaches(made, || pair.woo.books().mails_to_seller).await;
        let books = pair.woo.books();
        assert_eq!((books.orders.len(), books.mails_to_seller), (made, made), "{says}");
    });
    futures_util::future::join_all(all).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shipping_fee_is_taxed_at_the_same_reduced_rate_as_the_goods() {
    let pair = Pair::start().await;
    let book =
        pair.shop.lamp(json!({ "sku": "B-1", "price": euros(600), "tax_basis_points": 700 })).await;
    pair.woo.books().add("B-1", 10);
    pair.woo.books().tax_basis_points = 700;
    let ann = pair.shop.person("ann").await;
    let id = pair.form_of(&ann, &ann.order(&[line_of(&book, 2)]).await).await;
    assert_eq!(pair.woo.books().orders[id - 1]["total"], "16.90");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_checkout_test_passes_with_a_warning_if_the_sale_is_a_draft() {
    let pair = Pair::start().await;
    let sale = pair.shop.site.sale_of(&pair.lamp, json!({ "units": 5, "draft": true })).await;
    let test = pair.shop.act(SALES, &sale, "/checkout-tests", json!({})).await.is(200);
    assert_eq!((codes(&test["warnings"]).as_str(), &test["passed"]), ("draft", &json!(true)));
}
