//! Places in line: joining, what customers see of them, and what becomes of them.

use serde_json::{Value, json};

use crate::site::{Ask, Site};

fn join<'s>(site: &'s Site, user: u128, target: &Value, quantity: u32) -> Ask<'s> {
    join_with(site, user, target, &json!({ "quantity": quantity }))
}

fn join_with<'s>(site: &'s Site, user: u128, target: &Value, body: &Value) -> Ask<'s> {
    let list = if target["object"] == "sale" { "sales" } else { "products" };
    let path = format!("/v1/{list}/{}/waitlist-entries", target["id"].as_str().unwrap());
    site.post(&path).token(&site.customer(user)).json(body)
}

fn place(entry: &Value) -> String {
    format!("/v1/waitlist-entries/{}", entry["id"].as_str().unwrap())
}

async fn own(site: &Site, user: u128, query: &str) -> Vec<Value> {
    let path = format!("/v1/me/waitlist-entries{query}");
    let list = site.get(&path).token(&site.customer(user)).send().await.is(200);
    list["data"].as_array().unwrap().clone()
}

#[tokio::test]
async fn a_waitlist_entry_becomes_an_order_when_a_unit_is_released() {
    let site = Site::start().await;
    let product = site.product("Cup", 5).await;
    let sale = site.sale_of(&product, json!({ "units": 1, "waitlist": true })).await;
    join(&site, 2, &sale, 1).send().await.is_problem(409, "not_sold_out");
    let order = site.order(1, "a", &sale, 1).send().await.is(201);

    let reply = join(&site, 2, &sale, 1).key("j").send().await;
    let first = reply.is(201);
    assert_eq!(reply.header("location"), Some(place(&first).as_str()));
    assert_eq!((&first["object"], &first["status"]), (&json!("waitlist_entry"), &json!("waiting")));
    assert_eq!((&first["position"], &first["position_exact"]), (&json!(0), &json!(true)));
    assert_eq!((&first["sale_id"], first.get("product_id")), (&sale["id"], None));
    // A retry with the same key is replayed. Without the key, the error names the existing entry.
    assert_eq!(join(&site, 2, &sale, 1).key("j").send().await.body, reply.body);
    let known = join(&site, 2, &sale, 1).send().await.is_problem(409, "already_waiting");
    assert_eq!(known["waitlist_entry_id"], first["id"]);
    let second = join(&site, 3, &sale, 1).send().await.is(201);
    assert_eq!(second["position"], 1);
    let stock = format!("/v1/sales/{}/stock", sale["id"].as_str().unwrap());
    assert_eq!(site.get(&stock).send().await.is(200)["waiting"], 2);

    let cancel = format!("/v1/orders/{}/cancellations", order["id"].as_str().unwrap());
    site.post(&cancel).token(&site.customer(1)).key("x").send().await.is(201);
    let served = site.get(&place(&first)).token(&site.customer(2)).send().await.is(200);
    assert_eq!((&served["status"], &served["position"]), (&json!("promoted"), &json!(null)));
    let path = format!("/v1/orders/{}", served["order_id"].as_str().unwrap());
    let order = site.get(&path).token(&site.customer(2)).send().await.is(200);
    assert_eq!(
        (&order["status"], &order["source"]),
        (&json!("payment_pending"), &json!("waitlist"))
    );
    assert!(order["pay_by"].is_string());
    // A new buyer cannot overtake the line, and the second entry has moved to the front.
    site.order(4, "b", &sale, 1).send().await.is_problem(409, "sold_out");
    let next = site.get(&place(&second)).token(&site.customer(3)).send().await.is(200);
    assert_eq!(next["position"], 0);
}

#[tokio::test]
async fn customers_can_see_and_leave_only_their_own_waitlist_entries() {
    let site = Site::start().await;
    let body = json!({ "waitlist": true });
    let cup = site.product_of("Cup", 0, &body).await;
    let pot = site.product_of("Pot", 0, &body).await;
    let first = join(&site, 1, &cup, 2).send().await.is(201);
    let second = join(&site, 1, &pot, 1).send().await.is(201);
    assert_eq!((&first["product_id"], first.get("sale_id")), (&cup["id"], None));
    let ids = |places: &[Value]| places.iter().map(|it| it["id"].clone()).collect::<Vec<_>>();
    assert_eq!(ids(&own(&site, 1, "").await), [second["id"].clone(), first["id"].clone()]);
    assert_eq!(own(&site, 2, "").await, [] as [Value; 0]);
    let path = place(&first);
    site.get(&path).token(&site.customer(2)).send().await.is_problem(404, "not_found");
    let leave = |user| site.ask("DELETE", &path).token(&site.customer(user)).send();
    leave(2).await.is_problem(404, "not_found");
    assert_eq!(leave(1).await.status, 204);
    assert_eq!(leave(1).await.status, 204, "leaving twice changes nothing");
    let left = site.get(&path).token(&site.customer(1)).send().await.is(200);
    assert_eq!((&left["status"], &left["reason"]), (&json!("left"), &json!("by_customer")));
    assert_eq!(ids(&own(&site, 1, "?status=waiting").await), [second["id"].clone()]);
    assert_eq!(ids(&own(&site, 1, "?status=ended").await), [first["id"].clone()]);
    let export = site.get("/v1/me/export").token(&site.customer(1)).send().await.is(200);
    assert_eq!(ids(export["waitlist_entries"].as_array().unwrap()).len(), 2);
}

#[tokio::test]
async fn a_waitlist_entry_passes_its_address_on_to_its_order() {
    let site = Site::start().await;
    let body = json!({ "waitlist": true, "no_shipping": false });
    let cup = site.product_of("Cup", 0, &body).await;
    let missing = join(&site, 1, &cup, 1).send().await.is_problem(422, "validation_failed");
    assert_eq!(missing["errors"][0]["pointer"], "/address");
    let address = json!({ "recipient": "Ann", "phone": "01012345678", "line1": "1 Main St" });
    let body = json!({ "quantity": 1, "address": address });
    let place_of = join_with(&site, 1, &cup, &body).send().await.is(201);
    assert!(place_of.get("address").is_none());
    let shown = site.get(&place(&place_of)).token(&site.customer(1)).send().await.is(200);
    assert_eq!(shown["address"]["recipient"], "Ann");
    let add = format!("/v1/admin/products/{}/stock-adjustments", cup["id"].as_str().unwrap());
    let more = json!({ "delta": 1, "reason": "delivery" });
    site.post(&add).token(&site.operator()).key("s").json(&more).send().await.is(201);
    let shown = site.get(&place(&place_of)).token(&site.customer(1)).send().await.is(200);
    assert!(shown.get("address").is_none(), "it went to the order");
    let order = format!("/v1/orders/{}", shown["order_id"].as_str().unwrap());
    let order = site.get(&order).token(&site.customer(1)).send().await.is(200);
    assert_eq!(order["address"]["recipient"], "Ann");
}

#[tokio::test]
async fn joining_a_waitlist_with_an_invalid_body_gets_a_422_that_points_to_the_field() {
    let site = Site::start().await;
    let cup = site.product_of("Cup", 0, &json!({ "waitlist": true })).await;
    for (body, pointer) in [
        (json!({ "quantity": 0 }), "/quantity"),
        (json!({ "quantity": 101 }), "/quantity"),
        (json!({ "quantity": -1 }), "/quantity"),
        (json!({ "quantity": "1" }), "/quantity"),
        (json!({}), "/quantity"),
        (json!({ "quantity": 1, "units": 1 }), "/units"),
    ] {
        let reply = join_with(&site, 1, &cup, &body).send().await;
        let json = reply.is_problem(422, "validation_failed");
        assert_eq!(json["errors"][0]["pointer"], pointer, "{body}");
    }
    let nowhere = site.post("/v1/sales/cup/waitlist-entries").token(&site.customer(1));
    nowhere.json(&json!({ "quantity": 1 })).send().await.is_problem(404, "not_found");
    let word = site.get("/v1/me/waitlist-entries?status=gone").token(&site.customer(1));
    word.send().await.is_problem(422, "validation_failed");
}
