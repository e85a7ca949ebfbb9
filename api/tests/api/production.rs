//! What a shop in production does with default settings, and what finalizing does to an earlier shop.

use firstcome_api::ApiOptions;
use firstcome_domain::kernel::version::Level;
use serde_json::{Value, json};

use crate::accounts::{access, admin, logged_in, signed_up};
use crate::site::{Reply, Site, path};

const FINALIZATIONS: &str = "/v1/cluster/upgrade/finalizations";

async fn in_production(level: Level) -> (Site, String) {
    let site =
        Site::start_at(level, ApiOptions { production: true, ..ApiOptions::default() }).await;
    let root = access(&admin(&site).await).to_owned();
    (site, root)
}

async fn set_profile(site: &Site, token: &str, change: Value) -> Reply {
    let version = site.get("/v1/shop").send().await.is(200)["version"].to_string();
    let ask = site.ask("PATCH", "/v1/admin/shop").token(token).header("if-match", &version);
    ask.json(&change).send().await
}

pub(crate) async fn choose_tax_and_shipping(site: &Site, token: &str) {
    let shipping = json!([{ "countries": ["*"], "fee": { "amount": 0, "currency": "KRW" } }]);
    set_profile(site, token, json!({ "tax_basis_points": 0, "shipping": shipping })).await.is(200);
}

async fn create(site: &Site, token: &str, amount: i64, no_shipping: bool, draft: bool) -> Reply {
    let price = json!({ "amount": amount, "currency": "KRW" });
    let product = json!({ "name": "Lamp", "price": price, "stock": 5, "no_shipping": no_shipping, "draft": draft });
    site.post("/v1/admin/products").token(token).json(&product).send().await
}

#[tokio::test]
async fn nothing_is_published_before_the_shop_has_chosen_the_tax_and_shipping_that_it_needs() {
    let (site, root) = in_production(Level::NEWEST).await;
    create(&site, &root, 0, true, false).await.is(201);
    create(&site, &root, 900, true, false).await.is_problem(409, "tax_not_chosen");
    create(&site, &root, 0, false, false).await.is_problem(409, "shipping_not_chosen");
    let draft = create(&site, &root, 900, false, true).await.is(201);
    let publish = async || {
        let ask = site.ask("PATCH", &path(&draft, "/v1/admin/products", "")).token(&root);
        ask.header("if-match", "1").json(&json!({ "draft": false })).send().await
    };
    publish().await.is_problem(409, "tax_not_chosen");

    choose_tax_and_shipping(&site, &root).await;
    publish().await.is(200);
    let unset = set_profile(&site, &root, json!({ "tax_basis_points": null })).await;
    unset.is_problem(409, "tax_not_chosen");
}

#[tokio::test]
async fn only_staff_pay_with_the_sandbox() {
    let (site, root) = in_production(Level::NEWEST).await;
    choose_tax_and_shipping(&site, &root).await;
    let lamp = create(&site, &root, 900, true, false).await.is(201);
    signed_up(&site, "ann@example.com").await;
    let ann = logged_in(&site, "ann@example.com").await;
    for (token, status) in [(access(&ann), 422), (&root, 201)] {
        let methods = site.get("/v1/payment-methods").token(token).send().await.is(200);
        assert_eq!(methods["data"][0]["available"], status == 201, "{methods}");
        let lines = json!({ "lines": [{ "product_id": lamp["id"], "quantity": 1 }] });
        let order = site.post("/v1/orders").token(token).key("order").json(&lines).send().await;
        let ask =
            site.post(&path(&order.is(201), "/v1/orders", "/payments")).token(token).key("pay");
        assert_eq!(ask.json(&json!({ "provider": "sandbox" })).send().await.status, status);
    }
}

#[tokio::test]
async fn withdrawal_is_on_in_the_eu_unless_staff_turn_it_off() {
    let site = Site::start().await;
    for (change, is_on) in [
        (json!({ "country": "CH" }), false),
        (json!({ "country": "DE" }), true),
        (json!({ "withdrawal": false }), false),
        (json!({ "country": "AT" }), false),
    ] {
        let shop = set_profile(&site, &site.admin(), change.clone()).await.is(200);
        assert_eq!(shop["withdrawal"] == true, is_on, "{change}");
    }
}

#[tokio::test]
async fn an_earlier_shop_keeps_selling_and_chooses_before_it_finalizes() {
    let (site, root) = in_production(Level::FLOOR).await;
    create(&site, &root, 900, false, false).await.is(201);
    let finalize = async || site.post(FINALIZATIONS).token(&site.admin()).send().await;
    let detail = finalize().await.json()["detail"].to_string();
    assert!(detail.contains("no tax rate") && detail.contains("no shipping rule"), "{detail}");
    choose_tax_and_shipping(&site, &root).await;
    finalize().await.is(201);
}

#[tokio::test]
async fn finalizing_replaces_an_unsafe_default_unless_the_admin_keeps_it() {
    for keep in [json!([]), json!(["withdrawal"])] {
        let site = Site::start_at(Level::FLOOR, ApiOptions::default()).await;
        let root = site.admin();
        set_profile(&site, &root, json!({ "country": "DE" })).await.is(200);
        let status = site.get("/v1/cluster/upgrade").token(&root).send().await.is(200);
        assert!(status["unsafe_defaults"].to_string().contains("withdrawal"), "{status}");
        site.post(FINALIZATIONS).token(&root).json(&json!({ "keep": keep })).send().await.is(201);
        let shop = set_profile(&site, &root, json!({ "name": "Nordkick" })).await.is(200);
        assert_eq!(shop["withdrawal"] == true, keep == json!([]));
    }
}

#[tokio::test]
async fn an_order_that_has_received_real_money_takes_no_test_money() {
    let (site, root) = in_production(Level::NEWEST).await;
    choose_tax_and_shipping(&site, &root).await;
    let lamp = create(&site, &root, 900, true, false).await.is(201);
    let send = async |path: &str, body: Value| {
        site.post(path).token(&root).key(path).json(&body).send().await
    };
    let lines = json!({ "lines": [{ "product_id": lamp["id"], "quantity": 1 }] });
    let order = send("/v1/orders", lines).await.is(201);
    send(&path(&order, "/v1/admin/orders", "/transfers"), json!({ "amount": 100 })).await.is(201);
    let sandbox = json!({ "provider": "sandbox" });
    let payment = send(&path(&order, "/v1/orders", "/payments"), sandbox).await.is(201);
    let confirmed =
        send(&path(&payment, "/v1/payments", "/confirmations"), json!({ "amount": 900 })).await;
    confirmed.is_problem(409, "order_not_payable");
}
