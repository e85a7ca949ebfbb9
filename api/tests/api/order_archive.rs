//! Archived orders, as customers, staff and the reconciliation see them.

use std::time::Duration;

use firstcome_api::ApiOptions;
use firstcome_domain::command::Tick;
use firstcome_domain::{Action, Command};
use firstcome_services::payment::Providers;
use serde_json::{Value, json};

use crate::buying::path;
use crate::clock::advance;
use crate::provider::Provider;
use crate::reconciliation::{findings, key_of, morning, reconcile, report, seconds, text};
use crate::site::{Site, without_actions};
use crate::toss::{becomes, cancel, choose, pay};

const DAY: u32 = 24 * 60 * 60;

/// Archives all finished orders and the ledger, and returns the file.
async fn archive(site: &Site) -> Value {
    advance(site, 31 * DAY).await;
    // Drops old events now, instead of within a minute.
    let action = Action::Tick(Tick);
    site.node.propose(Command::by_node(action)).await.unwrap();
    let month =
        json!({ "order_retention_seconds": 30 * DAY, "ledger_retention_seconds": 30 * DAY });
    let ask = site.ask("PATCH", "/v1/admin/settings").header("If-Match", "\"0\"");
    ask.token(&site.admin()).json(&month).send().await.is(200);
    let archived = async {
        loop {
            let file = site.get("/v1/admin/archive/files/1").token(&site.admin()).send().await;
            if file.status != 404 {
                return file.is(200);
            }
        }
    };
    tokio::time::timeout(Duration::from_mins(1), archived).await.expect("there is a file")
}

#[tokio::test]
async fn an_archived_order_returns_410_to_its_owner_and_staff_can_read_it_in_the_archive() {
    let site = Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await;
    let staff = |path: &str| site.get(path).token(&site.admin()).send();
    let product = site.product_of("Lamp", 5, &json!({ "no_shipping": false })).await;
    let body = json!({
        "lines": [{ "product_id": product["id"], "quantity": 1 }],
        "address": {
            "recipient": "Kim", "phone": "010-1234-5678", "postcode": "04524", "line1": "Sejong 1",
        },
    });
    let order =
        site.post("/v1/orders").token(&site.customer(1)).key("o").json(&body).send().await.is(201);
    cancel(&site, &order).await;
    let order = without_actions(staff(&path(&order, "/v1/admin/orders", "")).await.is(200));
    let ledger = staff("/v1/admin/stock-ledger").await.is(200);
    let first = staff("/v1/admin/stock-ledger?limit=1").await.is(200);

    let file = archive(&site).await;
    assert_eq!((&file["orders"], &file["ledger"]), (&json!([order]), &ledger["data"]));
    assert_eq!(staff(&path(&order, "/v1/admin/archive/orders", "")).await.is(200)["order"], order);
    for own in [path(&order, "/v1/orders", ""), path(&order["payment"], "/v1/payments", "")] {
        site.get(&own).token(&site.customer(1)).send().await.is_problem(410, "archived");
        site.get(&own).token(&site.customer(2)).send().await.is_problem(404, "not_found");
        staff(&own.replace("/v1", "/v1/admin")).await.is_problem(410, "archived");
    }
    let opening = staff(&path(&product, "/v1/admin/opening-balances", "")).await.is(200);
    assert_eq!(opening["available"], 5);
    let cursor = first["next_cursor"].as_str().unwrap();
    staff(&format!("/v1/admin/stock-ledger?cursor={cursor}"))
        .await
        .is_problem(410, "cursor_expired");

    let reveal = || {
        let ask = site.post(&path(&order, "/v1/admin/orders", "/reveals")).token(&site.admin());
        ask.json(&json!({ "reason": "A recall." })).send()
    };
    assert_eq!(reveal().await.is(201)["address"]["recipient"], "Kim");
    assert_eq!(staff("/v1/admin/audit-log").await.is(200)["data"][0]["target"], order["id"]);
    assert_eq!(site.ask("DELETE", "/v1/me").token(&site.customer(1)).send().await.status, 204);
    assert_eq!(reveal().await.is(201)["address"], Value::Null, "erasure reaches the archive");
}

#[tokio::test]
async fn payment_reconciliation_includes_orders_that_have_been_archived() {
    let toss = Provider::toss().await;
    let (site, day) = morning(Providers::new(&toss.options()).unwrap()).await;
    toss.stop_clock(seconds(day));
    let sale = site.sale(10, 10).await;
    let mut payments = Vec::new();
    for key in ["fine", "gone", "twice"] {
        let order = site.order(1, key, &sale, 1).send().await.is(201);
        let payment = choose(&site, &order, key).await;
        pay(&site, &toss, &payment, key).await.is(200);
        let cancel = site.post(&path(&order, "/v1/orders", "/cancellations"));
        cancel.token(&site.customer(1)).key(key).send().await.is(201);
        payments.push(becomes(&site, &payment, "refunded").await);
    }
    assert_eq!(archive(&site).await["file"]["orders"], 3);
    let [gone, twice] = [1, 2].map(|place| payments[place]["id"].as_str().unwrap());
    toss.books(|books| {
        let key = key_of(books, &payments[1]);
        books.payments.remove(&key);
        books.transactions.retain(|it| it["paymentKey"] != key);
        books.charge(&format!("{twice}-2"), 15_000);
    });
    reconcile(&site, &text(day), "toss").send().await.is(201);
    let expected =
        [(gone, ("capture_missing_there", None)), (twice, ("capture_missing_here", Some(15_000)))];
    assert_eq!(findings(&report(&site, day).await), expected.into());
}

#[tokio::test]
async fn an_expired_order_is_not_archived_before_the_order_that_replaced_it() {
    let site = Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await;
    let sale = site.sale(5, 1).await;
    let alone = site.order(1, "k", &sale, 1).send().await.is(201);
    let linked = site.order(2, "k", &sale, 1).send().await.is(201);
    advance(&site, DAY).await;
    let ask = site.post(&path(&linked, "/v1/admin/orders", "/transfers")).token(&site.admin());
    ask.key("k").json(&json!({ "amount": 15_000, "reinstate": true })).send().await.is(201);

    let file = archive(&site).await;
    let archived: Vec<_> = file["orders"].as_array().unwrap().iter().map(|it| &it["id"]).collect();
    assert_eq!(archived, [&alone["id"]]);
}
