//! Tests batch actions on orders, staff notes on an order, and the counts of pending work.

use crate::scenario::*;
use crate::transfers::statements::{number, unpaid_orders};

const BATCHES: &str = "/v1/admin/order-batches";

/// Returns the request for an action on these orders, at the versions that they have here.
fn batch(action: &str, orders: &[Value], mut options: Value) -> Value {
    let seen = orders.iter().map(|it| json!({ "id": it["id"], "version": it["version"] }));
    options["action"] = action.into();
    options["orders"] = seen.collect();
    options
}

async fn run(shop: &Shop, request: &Value) -> Value {
    shop.send("POST", BATCHES, &shop.site.admin(), request).await.is(200)
}

/// Returns why each order was left out, or `done`.
fn results(body: &Value) -> Vec<&str> {
    let results = body["results"].as_array().unwrap().iter();
    results.map(|result| result["left_out"].as_str().unwrap_or("done")).collect()
}

async fn current(shop: &Shop, orders: &[Value]) -> Vec<Value> {
    let mut now = Vec::new();
    for order in orders {
        now.push(shop.get(&path(order, ORDERS, "")).await);
    }
    now
}

async fn paid_orders(shop: &Shop, product: &Value, count: u128) -> Vec<Value> {
    let orders = unpaid_orders(shop, product, count).await;
    for order in &orders {
        shop.act(ORDERS, order, "/settlements", json!({})).await.is(201);
    }
    current(shop, &orders).await
}

#[tokio::test]
async fn a_ship_batch_skips_ineligible_orders_and_a_retry_ships_nothing_twice() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let ticket = shop.site.product("Ticket", 5).await;
    let jacket = shop.lamp(json!({ "ships_from": "2099-06-01" })).await;
    let mut orders = Vec::new();
    for product in [&lamp, &lamp, &lamp, &ticket, &jacket] {
        orders.push(ann.buy(&[line_of(product, 1)]).await);
    }
    orders.push(ann.order(&[line_of(&lamp, 1)]).await);
    run(&shop, &batch("print", &current(&shop, &orders[2..3]).await, json!({}))).await;
    ann.act(&orders[2], "/cancellation-requests", json!({})).await.is(201);
    let mut seen = current(&shop, &orders).await;
    seen.push(json!({ "id": "ord_01JD9XK3VQZ6T8M2N4P5R7S9WA", "version": 1 }));
    let mut moved = address();
    moved["line1"] = "Sejong 2".into();
    let to = path(&orders[1], "/v1/orders", "/address");
    ann.send("PUT", &to, json!({ "address": moved })).await.is(200);
    ann.mails().await;

    let expected =
        ["done", "changed", "open_request", "no_parcel", "pre_order", "wrong_status", "not_found"];
    assert_eq!(
        results(&run(&shop, &batch("ship", &seen, json!({ "dry_run": true }))).await),
        expected
    );
    has_status(&shop, &orders[0], "paid").await;
    let request = batch("ship", &seen, json!({}));
    for _ in 0..2 {
        let ask = shop.site.post(BATCHES).token(&shop.site.admin()).key("morning");
        assert_eq!(results(&ask.json(&request).send().await.is(200)), expected);
    }
    assert_eq!(results(&run(&shop, &request).await)[0], "changed");
    has_status(&shop, &orders[0], "shipping").await;
    has_status(&shop, &orders[1], "paid").await;
    ann.mail().await.says(&[orders[0]["number"].as_str().unwrap()]);
}

#[tokio::test]
async fn packed_orders_are_skipped_by_default_when_printing_packing_slips_or_exporting_labels() {
    let shop = Shop::start().await;
    let orders = paid_orders(&shop, &shop.lamp(json!({})).await, 3).await;
    let morning = run(&shop, &batch("print", &orders[..1], json!({}))).await;
    let slip = json!({ "is_copy": false, "customer": { "address": { "recipient": "Kim" } } });
    has(&morning["results"][0]["slip"], &slip);

    let labels = run(&shop, &batch("export", &current(&shop, &orders[..2]).await, json!({}))).await;
    assert_eq!(results(&labels), ["being_packed", "done"]);
    let file = labels["file"].as_str().unwrap();
    assert_eq!(file.lines().count(), 2);
    assert!(file.contains(orders[1]["number"].as_str().unwrap()), "{file}");
    let counts = json!({ "to_pack": { "count": 1 }, "being_packed": { "count": 2 } });
    has(&shop.get("/v1/admin/order-counts").await, &counts);
    let unpacked = shop.get("/v1/admin/orders?status=paid&packed=false").await;
    has(&unpacked["data"], &json!([{ "id": orders[2]["id"] }]));

    let evening = run(&shop, &batch("print", &current(&shop, &orders).await, json!({}))).await;
    assert_eq!(results(&evening), ["being_packed", "being_packed", "done"]);
    let all = batch("print", &current(&shop, &orders).await, json!({ "include_packed": true }));
    let copies = [true, false, true].map(|is_copy| json!({ "slip": { "is_copy": is_copy } }));
    has(&run(&shop, &all).await["results"], &json!(copies));
    assert_eq!(shop.table("parcels?reason=Labels").await.as_array().unwrap().len(), 3);
}

#[tokio::test]
async fn a_batch_dry_run_warns_about_packed_orders_and_shows_refunds_of_partial_payments() {
    let shop = Shop::start().await;
    let lamp = shop.lamp(json!({})).await;
    let mut orders = paid_orders(&shop, &lamp, 1).await;
    run(&shop, &batch("export", &orders, json!({}))).await;
    let mut moved = address();
    moved["line1"] = "Sejong 2".into();
    for (rest, body) in [
        ("/address", json!({ "address": moved })),
        ("/staff-note", json!({ "note": "Call first" })),
    ] {
        shop.send("PUT", &path(&orders[0], ORDERS, rest), &shop.site.admin(), &body).await.is(200);
    }
    orders.extend(unpaid_orders(&shop, &lamp, 1).await);
    shop.act(ORDERS, &orders[1], "/transfers", json!({ "amount": 2_000 })).await.is(201);
    let orders = current(&shop, &orders).await;
    let check = async |action, options| {
        run(&shop, &batch(action, &orders, options)).await["results"].take()
    };

    let cancel =
        json!([{ "warnings": ["being_packed"], "refund": won(15_000) }, { "refund": won(2_000) }]);
    has(&check("cancel", json!({ "dry_run": true })).await, &cancel);
    assert_eq!(
        check("ship", json!({ "dry_run": true })).await[0]["warnings"],
        json!(["label_outdated", "has_note"])
    );
    let again = check("export", json!({ "dry_run": true, "include_packed": true })).await;
    assert_eq!(again[0]["warnings"], json!(["exported_before"]));

    let early =
        paid_orders(&shop, &shop.lamp(json!({ "ships_from": "2099-06-01" })).await, 1).await;
    let [outdated, early] = [&orders[0], &early[0]].map(number);
    let file = format!("order,tracking_no\n{outdated},1Z1111\n{early},1Z2222\n");
    let report = crate::files::import(&shop.site, "shipments?dry_run=true", &file).await.is(200);
    has(
        &report["notes"],
        &json!([{ "code": "label_outdated", "lines": [2] }, { "code": "not_due", "lines": [3] }]),
    );
}

#[tokio::test]
async fn a_batch_extends_the_payment_deadline_of_unpaid_orders_only() {
    let shop = Shop::start().await;
    let lamp = shop.lamp(json!({})).await;
    let mut orders = unpaid_orders(&shop, &lamp, 1).await;
    orders.extend(paid_orders(&shop, &lamp, 1).await);
    let pay_by = shop.site.instant(48 * HOUR_MS);
    let done = run(&shop, &batch("extend", &orders, json!({ "pay_by": pay_by }))).await;
    assert_eq!(results(&done)[0], "done");
    assert_ne!(results(&done)[1], "done");
    assert_eq!(current(&shop, &orders).await[0]["pay_by"], pay_by);
}

#[tokio::test]
async fn staff_can_block_the_buyers_when_canceling_a_batch_of_orders_found_by_email_domain() {
    let shop = Shop::start().await;
    let lamp = shop.lamp(json!({})).await;
    let honest = shop.person("ann").await.order(&[line_of(&lamp, 1)]).await;
    let mut hoarders = Vec::new();
    for email in ["a@invented.example", "b@invented.example"] {
        let id = signed_up(&shop.site, email).await["id"].as_str().unwrap().parse().unwrap();
        let hoarder = Person { shop: &shop, id, email: email.to_owned() };
        hoarder.buy(&[line_of(&lamp, 1)]).await;
        hoarders.push(hoarder);
    }
    let search = async |text: &str| {
        let body = json!({ "text": text, "limit": 100 });
        let found = shop.send("POST", "/v1/admin/order-searches", &shop.site.admin(), &body).await;
        found.is(200)["orders"].as_array().unwrap().clone()
    };
    assert_eq!(search("sejong 1").await.len(), 3);
    assert_eq!(search("@invented.exam").await.len(), 0);
    let found = search("@Invented.example").await;

    let check = batch("cancel", &found, json!({ "block_buyers": true, "dry_run": true }));
    let foretold = [1, 0].map(
        |at| json!({ "refund": won(15_000), "blocked_customer_id": hoarders[at].id.to_string() }),
    );
    has(&run(&shop, &check).await["results"], &json!(foretold));
    let request = batch("cancel", &found, json!({ "block_buyers": true }));
    shop.send("POST", BATCHES, &shop.site.operator(), &request)
        .await
        .is_problem(403, "permission_denied");
    assert_eq!(results(&run(&shop, &request).await), ["done", "done"]);
    for hoarder in &hoarders {
        assert_eq!(shop.get(&format!("/v1/admin/users/{}", hoarder.id)).await["status"], "blocked");
    }
    has_status(&shop, &found[0], "canceled").await;
    has_status(&shop, &honest, "payment_pending").await;
}

#[tokio::test]
async fn a_batch_cancel_dry_run_warns_that_it_would_affect_a_draw_and_cancels_nothing() {
    let shop = Shop::start().await;
    let sale = shop.draw(&shop.lamp(json!({})).await, 1).await;
    shop.person("ann").await.join(&sale, 1).await;
    advance(&shop.site, 3_600).await;
    crate::sales::line::drawn(&shop, &sale).await;
    let orders = shop.get(ORDERS).await["data"].as_array().unwrap().clone();
    let checked = run(&shop, &batch("cancel", &orders, json!({ "dry_run": true }))).await;
    assert_eq!(checked["results"][0]["interventions"], json!(["removed_by_shop"]));
    has_status(&shop, &orders[0], "payment_pending").await;
}

#[tokio::test]
async fn an_invalid_batch_request_is_refused_without_changing_any_order() {
    let shop = Shop::start().await;
    let orders = paid_orders(&shop, &shop.lamp(json!({})).await, 1).await;
    let twice = [orders[0].clone(), orders[0].clone()];
    for (request, pointer, code) in [
        (batch("burn", &orders, json!({})), "/action", "invalid"),
        (batch("ship", &[], json!({})), "/orders", "out_of_range"),
        (batch("ship", &twice, json!({})), "/orders/1/id", "duplicate"),
        (batch("extend", &orders, json!({})), "/pay_by", "required"),
        (batch("ship", &orders, json!({ "block_buyers": true })), "/block_buyers", "invalid"),
    ] {
        is_invalid(&shop.send("POST", BATCHES, &shop.site.admin(), &request).await, pointer, code);
    }
    has_status(&shop, &orders[0], "paid").await;
}

#[tokio::test]
async fn postponing_the_shipping_date_flags_packed_orders_until_staff_acknowledge_them() {
    let shop = Shop::start().await;
    let jacket = shop.lamp(json!({ "ships_from": shop.site.instant(0)[..10] })).await;
    let orders = paid_orders(&shop, &jacket, 2).await;
    assert_eq!(results(&run(&shop, &batch("print", &orders[..1], json!({}))).await), ["done"]);
    shop.patch(PRODUCTS, &jacket, json!({ "ships_from": "2099-06-01" })).await.is(200);
    shop.idle().await;
    let flagged = async || shop.get("/v1/admin/orders?attention=any").await["data"].take();
    has(&flagged().await, &json!([{ "id": orders[0]["id"], "attention": ["postponed"] }]));
    let seen = json!({ "order_ids": [orders[0]["id"]] });
    shop.send("POST", "/v1/admin/order-acknowledgements", &shop.site.admin(), &seen).await;
    assert_eq!(flagged().await, json!([]));
}

#[tokio::test]
async fn a_staff_note_on_an_order_never_reaches_the_buyer_through_the_api_a_page_or_a_mail() {
    const NOTE: &str = "zqxnote";
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let order = ann.buy(&[line_of(&shop.lamp(json!({})).await, 1)]).await;
    let set = async |note: &str| {
        let to = path(&order, ORDERS, "/staff-note");
        shop.send("PUT", &to, &shop.site.admin(), &json!({ "note": note })).await
    };
    is_invalid(&set(&"x".repeat(201)).await, "/note", "too_long");
    assert_eq!(set(NOTE).await.is(200)["staff_note"], NOTE);
    assert_eq!(shop.get(ORDERS).await["data"][0]["staff_note"], NOTE);
    let stale =
        shop.site.ask("PUT", &path(&order, ORDERS, "/staff-note")).header("if-match", "\"1\"");
    let stale = stale.token(&shop.site.admin()).json(&json!({ "note": "Mine" }));
    stale.send().await.is_problem(412, "version_mismatch");

    let id = order["id"].as_str().unwrap();
    let own = shop.site.customer(ann.id.get());
    let mut texts = Vec::new();
    for (path, item) in shop.get("/openapi.json").await["paths"].as_object().unwrap() {
        for object in [id, order["payment"]["id"].as_str().unwrap()] {
            if item.get("get").is_some() && !path.ends_with("/events") {
                let ask = shop.site.get(&path.replace("{id}", object)).token(&own);
                texts.push(ask.send().await.body);
            }
        }
    }
    for page in ["/orders".to_owned(), format!("/orders/{id}"), format!("/orders/{id}/receipt")] {
        let reply =
            shop.site.get(&page).header("cookie", &format!("__Host-fc_at={own}")).send().await;
        assert_eq!(reply.status, 200, "{page}");
        texts.push(reply.body);
    }
    texts.push(ann.act(&order, "/cancellations", json!({})).await.body);
    shop.idle().await;
    texts.extend(shop.site.mails().into_iter().map(String::into_bytes));
    for text in texts {
        let text = String::from_utf8_lossy(&text);
        assert!(!text.contains(NOTE), "{text}");
    }
    assert_eq!(set(" ").await.is(200)["staff_note"], Value::Null);
}
