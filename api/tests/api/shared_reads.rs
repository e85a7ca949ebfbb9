//! Responses shared between many readers: each reader still gets current data that is meant for
//! them.

use serde_json::{Value, json};

use crate::buying::path;
use crate::site::Site;

#[tokio::test]
async fn cached_responses_are_never_shared_between_staff_and_the_public() {
    let site = Site::start().await;
    let product = site.product("Lamp", 20).await;
    let sale = site.sale_of(&product, json!({ "units": 20, "disclosure": "hidden" })).await;
    let draft = site.product_of("Secret", 1, &json!({ "draft": true })).await;
    let stock = path(&sale, "/v1/sales", "/stock");
    let draft = path(&draft, "/v1/products", "");
    let staff = site.operator();
    let customer = site.customer(1);
    for token in [Some(&staff), None, Some(&customer), Some(&staff), None] {
        let get =
            |path: &str| token.iter().fold(site.get(path), |ask, token| ask.token(token)).send();
        let is_staff = token == Some(&staff);
        let reply = get(&stock).await;
        assert_eq!(reply.is(200)["available"] == 20, is_staff);
        assert_eq!(reply.header("cache-control") == Some("no-store"), token.is_some());
        get(&draft).await.is(if is_staff { 200 } else { 404 });
        let listed = get("/v1/products").await.is(200)["data"].as_array().unwrap().len();
        assert_eq!(listed, if is_staff { 2 } else { 1 });
    }
}

#[tokio::test]
async fn a_cached_stock_response_is_refreshed_immediately_after_a_purchase() {
    let site = Site::start().await;
    let sale = site.sale(3, 1).await;
    let one = path(&sale, "/v1/sales", "/stock");
    let mut tags = Vec::new();
    for buyer in 0..3_u8 {
        let first = site.get(&one).send().await;
        let again = site.get(&one).send().await;
        assert_eq!(first.is(200)["available"], 3 - buyer);
        assert_eq!((first.header("etag"), first.json()), (again.header("etag"), again.json()));
        let tag = again.header("etag").unwrap().to_owned();
        assert_eq!(site.get(&one).header("if-none-match", &tag).send().await.status, 304);
        assert!(!tags.contains(&tag));
        tags.push(tag);
        site.order(u128::from(buyer) + 1, "k", &sale, 1).send().await.is(201);
    }
}

#[tokio::test]
async fn list_requests_with_different_query_strings_do_not_share_a_cached_response() {
    let site = Site::start().await;
    site.product("Lamp", 1).await;
    site.product("Chair", 1).await;
    for _ in 0..2 {
        for (query, names) in [("q=lamp", json!(["Lamp"])), ("order=asc", json!(["Lamp", "Chair"]))]
        {
            let list = site.get(&format!("/v1/products?{query}")).send().await.is(200);
            let found = list["data"].as_array().unwrap().iter().map(|it| it["name"].clone());
            assert_eq!(found.collect::<Value>(), names);
        }
    }
}
