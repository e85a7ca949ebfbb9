//! Paying in another shop that is connected through a bridge.

use std::sync::Mutex;

use axum::routing::post;
use axum::{Router, extract::State};

use super::*;

/// The state of a mock bridge: its only order, and the requests that it has received.
#[derive(Default)]
struct Bridge {
    order: Value,
    requests: Vec<Value>,
}

/// Handles and records a request to the mock bridge, and returns the bridge's order as JSON.
async fn answer(State(bridge): State<Arc<Mutex<Bridge>>>, body: String) -> String {
    let request = serde_json::from_str::<Value>(&body).unwrap();
    let mut bridge = bridge.lock().unwrap();
    if request["action"] == "open" {
        bridge.order =
            json!({ "state": "open", "url": "https://shop.example/1", "total": request["total"] });
    } else if request["action"] == "close" && bridge.order["state"] == "open" {
        bridge.order = json!({ "state": "closed" });
    }
    bridge.requests.push(request);
    if bridge.order.is_null() {
        json!({ "state": "closed" }).to_string()
    } else {
        bridge.order.to_string()
    }
}

/// Starts a mock bridge and a shop connected to it. Returns the shop and the bridge's state.
async fn start() -> (Pair, Arc<Mutex<Bridge>>) {
    let bridge = Arc::default();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let router = Router::new().route("/", post(answer)).with_state(Arc::clone(&bridge));
    tokio::spawn(async { axum::serve(listener, router).await });
    (Pair::start_with(Some(&url)).await, bridge)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_partly_paid_order_stays_unpaid_until_the_full_total_arrives() {
    let (pair, bridge) = start().await;
    let ann = pair.shop.person("ann").await;
    let order = ann.order(&[line_of(&pair.lamp, 1)]).await;
    pair.click(&ann, &order).await.is(201);
    bridge.lock().unwrap().order = json!({ "state": "paid", "total": euros(100) });
    pair.reads(
        &order,
        json!({ "order_status": "payment_pending", "review": "total_differs", "next_call": null }),
    )
    .await;
    bridge.lock().unwrap().order["total"] = euros(13_480);
    pair.reads(&order, json!({ "order_status": "paid", "review": null })).await;
    eventually(async || {
        let requests = json!(bridge.lock().unwrap().requests);
        let has =
            |pattern: Value| requests.as_array().unwrap().iter().any(|it| contains(it, &pattern));
        (has(json!({ "action": "flag" })) && has(json!({ "release": true })))
            .then_some(())
            .ok_or(requests.to_string())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_awaiting_a_bank_transfer_stays_open_until_the_external_shop_reports_it_as_paid() {
    let (pair, bridge) = start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    shop.set(json!({ "transfer_within_seconds": 3 * DAY })).await.is(200);
    let sale = shop.site.sale_of(&pair.lamp, json!({ "sale_only": false, "units": 5 })).await;
    let test = shop.act(SALES, &sale, "/checkout-tests", json!({ "order": true })).await.is(200);
    has(&test, &json!({ "passed": true, "ordered": true, "warnings": [] }));

    let order = ann.order(&[line_of(&pair.lamp, 1)]).await;
    pair.click(&ann, &order).await.is(201);
    bridge.lock().unwrap().order = json!({ "state": "open", "awaiting_transfer": true });
    advance(&shop.site, HOLD).await;
    pair.until(&order, json!({ "external": { "awaiting_transfer": true, "closing": false } }))
        .await;
    advance(&shop.site, DAY).await;
    bridge.lock().unwrap().order = json!({ "state": "paid" });
    pair.reads(&order, json!({ "order_status": "paid", "review": null })).await;
}
