//! Heavily read responses are cached, and passed to pages as structs instead of JSON. Neither
//! optimization may change their content.

use std::sync::Arc;

use axum::body::{Body, to_bytes};
use firstcome_api::ApiOptions;
use firstcome_api_types::op;
use firstcome_api_types::operation::Request;
use firstcome_api_types::words::SaleState;
use firstcome_http::{AcceptTyped, Host, TypedBody};
use serde::Serialize;
use serde_json::{from_value, json};

use super::{HOUR_MS, draw_sale, enter, has, open, public, start};
use crate::site::{Site, path};

struct Pages(Arc<dyn Host>, String);

impl Pages {
    fn of(site: &Site) -> Self {
        let (_, host) =
            firstcome_api::endpoints(site.node.clone(), &site.keys, ApiOptions::default());
        Self(host, site.customer(1))
    }

    /// Sends `request` twice, asking for a typed body and for JSON. Asserts that the two responses
    /// agree, and returns the typed body.
    async fn send<T>(&self, request: Request<T>) -> Arc<T>
    where
        T: Serialize + Send + Sync + 'static,
    {
        let plain = firstcome_client::encode(&request.call, "", Some(&self.1)).unwrap();
        let mut typed = plain.clone();
        typed.extensions_mut().insert(AcceptTyped);
        let mut typed = self.0.call(typed.map(Body::from)).await;
        let plain = self.0.call(plain.map(Body::from)).await;
        assert_eq!(typed.status(), plain.status());
        let json = to_bytes(plain.into_body(), usize::MAX).await.unwrap();
        let TypedBody(object) =
            typed.extensions_mut().remove().unwrap_or_else(|| panic!("{json:?}"));
        let object: Arc<T> = object.downcast().unwrap();
        assert_eq!(json, serde_json::to_string(&*object).unwrap());
        object
    }
}

#[tokio::test]
async fn in_process_api_calls_return_the_same_data_as_the_json_api_and_reflect_the_latest_write() {
    for disclosure in ["exact", "bucketed", "hidden"] {
        let site = start().await;
        let sale = draw_sale(&site, 3, json!({ "disclosure": disclosure })).await;
        let pages = Pages::of(&site);
        let id = sale["id"].as_str().unwrap();
        assert_eq!(pages.send(op::get_line(id)).await.lines[0].entries, 0);
        let one = from_value(json!({ "quantity": 1 })).unwrap();
        let entry = pages.send(op::join_sale_waitlist(id, &one).key("enter")).await;
        assert_eq!(pages.send(op::get_waitlist_entry(&entry.id)).await.id, entry.id);
        assert_eq!(pages.send(op::get_line(id)).await.lines[0].entries, 1);

        let before = pages.send(op::get_sale(id)).await;
        let product = pages.send(op::get_product(&before.product_id)).await;
        assert_eq!(product.sales, Some(vec![(*before).clone()]));
        let edit = site.ask("PATCH", &path(&sale, "/v1/admin/sales", "")).token(&site.admin());
        let edit = edit.header("if-match", &format!("\"{}\"", before.version));
        edit.json(&json!({ "title": "Later" })).send().await.is(200);
        let after = pages.send(op::get_sale(id)).await;
        assert_eq!((&*after.title, &after.state), ("Later", &SaleState::Scheduled));
    }
}

#[tokio::test]
async fn placing_an_order_in_process_returns_the_same_data_as_the_json_api() {
    let site = start().await;
    let lines = json!([{ "sale_id": site.sale(2, 2).await["id"], "quantity": 2 }]);
    let order = op::create_order(&from_value(json!({ "lines": lines })).unwrap());
    assert_eq!(Pages::of(&site).send(order.key("click")).await.lines[0].quantity, 2);
}

#[tokio::test]
async fn the_cached_waitlist_status_updates_after_the_draw_and_shows_hidden_stock_only_to_staff() {
    let site = start().await;
    let sale = draw_sale(&site, 3, json!({ "disclosure": "hidden" })).await;
    enter(&site, 1, &sale).send().await.is(201);
    for _ in 0..2 {
        let line = public(&site, &sale, "/line").token(&site.admin()).send().await.is(200);
        assert_eq!(line["lines"][0]["stock"]["available"], 3);
        let line = public(&site, &sale, "/line").send().await.is(200);
        assert!(line["lines"][0]["stock"]["available"].is_null(), "{line}");
        assert_eq!(line["state"], "scheduled");
    }
    open(&site, &sale, "drawn").await;
    let line = public(&site, &sale, "/line").send().await.is(200);
    has(&line, &json!({ "state": "open", "lines": [{ "draw": "drawn" }] }));
}

/// The cache can measure the size of JSON but not of a struct, so large responses stay JSON.
#[tokio::test]
async fn an_in_process_call_returns_json_instead_of_a_struct_if_the_product_response_is_large() {
    let site = start().await;
    let pages = Pages::of(&site);
    let product = site.product("Runner", 0).await;
    let create = async |list: &str, body| {
        site.post(list).token(&site.admin()).json(&body).send().await.is(201)
    };
    let mut variants = Vec::new();
    for number in 0..51 {
        let options = json!({ "Size": number.to_string() });
        let body = json!({ "parent_id": product["id"], "options": options, "stock": 2 });
        let variant = create("/v1/admin/products", body).await;
        variants.push(json!({ "product_id": variant["id"], "units": 1 }));
    }
    let read = op::get_product(product["id"].as_str().unwrap());
    for is_typed in [true, false] {
        let sale = json!({
            "product_id": product["id"], "title": "Drop", "variants": variants,
            "opens_at": site.instant(HOUR_MS),
        });
        let sale = create("/v1/admin/sales", sale).await;
        let mut request = firstcome_client::encode(&read.call, "", None).unwrap();
        request.extensions_mut().insert(AcceptTyped);
        let response = pages.0.call(request.map(Body::from)).await;
        assert_eq!(response.extensions().get::<TypedBody>().is_some(), is_typed);
        assert_eq!(site.get(&path(&sale, "/sales", "")).send().await.status, 200);
    }
}
