//! Server-sent events: what buyers and staff hear as it happens.

mod crowd;

use std::time::Duration;

use serde_json::json;

use crate::buying::path;
use crate::site::Site;
use crate::support::listener::Listener;

#[tokio::test]
async fn the_sale_event_stream_reports_when_a_sale_sells_out_and_when_units_are_available_again() {
    let site = Site::start().await;
    let sale = site.sale(1, 1).await;
    let at = path(&sale, "/v1/sales", "/events");
    let mut listener = Listener::open(&site, &at, "").await;
    let first = listener.next().await;
    assert_eq!((first.name.as_str(), &first.data["state"]), ("stock.changed", &json!("open")));
    assert_eq!(first.data["stock"]["available"], 1);

    let order = site.order(1, "k", &sale, 1).send().await.is(201);
    let sold_out = listener.next().await;
    assert_eq!(
        (sold_out.name.as_str(), &sold_out.data["state"]),
        ("sale.sold_out", &json!("sold_out"))
    );
    assert!(sold_out.id.parse::<u64>().unwrap() >= order["revision"].as_u64().unwrap());
    drop(listener);

    // A client that reconnects gets the change that it missed, and no event that it has already
    // seen.
    let cancel = site.post(&path(&order, "/v1/orders", "/cancellations"));
    cancel.token(&site.customer(1)).key("c").send().await.is(201);
    let last = format!("last-event-id: {}\r\n", sold_out.id);
    let mut listener = Listener::open(&site, &at, &last).await;
    assert_eq!(listener.next().await.data["stock"]["available"], 1);
    site.get("/v1/sales/sal_1/events").send().await.is_problem(404, "not_found");
}

#[tokio::test]
async fn the_brief_sale_stream_reports_changes_to_a_sale_without_revealing_its_exact_stock() {
    let site = Site::start().await;
    let lamp = site.product("Lamp", 1).await;
    let sale = site.sale_of(&lamp, json!({ "units": 1, "disclosure": "bucketed" })).await;
    let mut brief =
        Listener::open(&site, &path(&sale, "/v1/sales", "/events?view=brief"), "").await;
    let mut full = Listener::open(&site, &path(&sale, "/v1/sales", "/events"), "").await;
    let first = brief.next().await;
    let version = &first.data["offer_version"];
    assert_eq!(first.name, "brief");
    assert_eq!(first.data, json!({ "state": "open", "offer_version": version, "left": "low" }));
    assert_eq!(
        site.get(&path(&sale, "/v1/sales", "/line")).send().await.is(200)["brief"],
        first.data
    );
    let page = site.get(&path(&sale, "/sales", "")).send().await.body;
    assert!(String::from_utf8(page).unwrap().contains(&format!("data-version={version}")));

    crate::second_factor::patch(&site, "shop", &json!({ "name": "Lux" })).await;
    let changed = brief.next().await.data["offer_version"].take();
    assert_ne!(&changed, version);
    site.order(1, "k", &sale, 1).send().await.is(201);
    assert_eq!(
        brief.next().await.data,
        json!({ "state": "sold_out", "offer_version": changed, "left": 0 })
    );
    assert_eq!(
        [full.next().await.name, full.next().await.name],
        ["stock.changed", "sale.sold_out"]
    );
    let wrong = site.get(&path(&sale, "/v1/sales", "/events?view=short")).send().await;
    wrong.is_problem(422, "validation_failed");
}

/// Heartbeats are events because `EventSource` hides SSE comments from scripts, and a page must be
/// able to detect a dead connection.
#[tokio::test]
async fn an_idle_sale_stream_sends_heartbeats_as_events() {
    let site = Site::start().await;
    let at = path(&site.sale(1, 1).await, "/v1/sales", "/events");
    let mut lines = Listener::open(&site, &at, "").await.lines;
    let heartbeat =
        async { while lines.next_line().await.unwrap().unwrap() != "event: heartbeat" {} };
    tokio::time::timeout(Duration::from_mins(1), heartbeat).await.unwrap();
    // Browsers drop an event without data.
    assert_eq!(lines.next_line().await.unwrap().unwrap(), "data: {}");
}

#[tokio::test]
async fn the_staff_event_stream_resumes_after_last_event_id_without_duplicates() {
    let site = Site::start().await;
    let sale = site.sale(3, 3).await;
    let token = format!("authorization: Bearer {}\r\n", site.operator());
    let mut all = Listener::open(&site, "/v1/admin/events?after=0", &token).await;
    let mut seen = Vec::new();
    while seen.last().map(String::as_str) != Some("sale.created") {
        seen.push(all.next().await.name);
    }
    site.order(1, "k", &sale, 1).send().await.is(201);
    let mut created = all.next().await;
    // Skip the events for the sale's opening and stock, which may come from a separate log entry.
    while created.name != "order.created" {
        created = all.next().await;
    }
    assert_eq!(created.name, "order.created");
    assert_eq!(created.data["type"], "order.created");

    // Resume after the last received event, on a new connection.
    let again = format!("{token}last-event-id: {}\r\n", created.id);
    let mut rest = Listener::open(&site, "/v1/admin/events", &again).await;
    assert_eq!(rest.next().await.name, "stock.changed");

    let customer = site.get("/v1/admin/events").header("accept", "text/event-stream");
    customer.token(&site.customer(1)).send().await.is_problem(403, "permission_denied");
}
