//! Addresses, tracking numbers, returns and expired orders can be put right.

use serde_json::{Value, json};

use super::{ANN, Lamps, address, invalid};
use crate::site::{Reply, path};

impl Lamps {
    pub(super) async fn put_address(&self, order: &Value, body: Value) -> Reply {
        self.put(&self.site.customer(ANN), &path(order, "/v1/orders", "/address"), body).await
    }

    async fn put(&self, token: &str, path: &str, body: Value) -> Reply {
        self.site.ask("PUT", path).token(token).json(&body).send().await
    }
}

#[tokio::test]
async fn an_order_without_an_address_holds_its_units_but_cannot_be_paid_until_it_has_one() {
    let shop = Lamps::start().await;
    let both = json!({ "lines": shop.lines(1), "address_later": true, "address": address("Ann") });
    assert_eq!(invalid(&shop.order(both).await), "/address_later invalid");
    let order = shop.order(json!({ "lines": shop.lines(5), "address_later": true })).await.is(201);
    assert_eq!((&order["address_required"], shop.stock().await), (&json!(true), [0, 0, 0]));

    let ann = shop.site.customer(ANN);
    let pay = path(&order, "/v1/orders", "/payments");
    shop.post(&ann, &pay, json!({ "provider": "sandbox" }))
        .await
        .is_problem(409, "address_required");
    shop.staff(&order, "/settlements", json!({})).await.is_problem(409, "address_required");
    assert_eq!(invalid(&shop.put_address(&order, json!({})).await), "/address required");

    // Staff can set the address even though the customer has no data encryption key yet.
    let by_staff = path(&order, "/v1/admin/orders", "/address");
    shop.put(&shop.site.admin(), &by_staff, json!({ "address": address("Bo") })).await.is(200);
    assert_eq!(shop.read(&order).await["address"]["recipient"], "Bo");
    shop.staff(&order, "/settlements", json!({})).await.is(201);
}

#[tokio::test]
async fn only_the_owner_changes_the_address_and_only_until_it_ships() {
    let shop = Lamps::start().await;
    let order = shop.order_in("paid", 1).await;
    let own = path(&order, "/v1/orders", "/address");
    let moved = json!({ "address": address("Bo") });
    for stranger in [shop.site.customer(2), shop.site.admin()] {
        shop.put(&stranger, &own, moved.clone()).await.is_problem(404, "not_found");
    }
    let theirs = shop.post(&shop.site.customer(2), "/v1/me/addresses", address("Cy")).await.is(201);
    let borrowed = shop.put_address(&order, json!({ "address_id": theirs["id"] })).await;
    borrowed.is_problem(404, "not_found");
    shop.put_address(&order, moved.clone()).await.is(200);
    assert_eq!(shop.read(&order).await["address"]["recipient"], "Bo");
    assert_eq!(shop.events("order.address_changed").await.len(), 1);
    shop.staff(&order, "/shipments", json!({})).await.is(201);
    shop.put_address(&order, moved).await.is_problem(409, "wrong_status");
}

#[tokio::test]
async fn an_order_created_from_a_waitlist_entry_uses_the_address_as_edited_after_joining() {
    let shop = Lamps::start().await;
    let first = shop.unpaid(5).await;
    let bo = shop.site.customer(2);
    let saved = shop.post(&bo, "/v1/me/addresses", address("Typo")).await.is(201);
    let entry = shop.join(2, json!({ "quantity": 1, "address_id": saved["id"] })).await.is(201);
    shop.join(3, json!({ "quantity": 1, "address_later": true })).await.is(201);
    let edit = shop.site.ask("PATCH", &path(&saved, "/v1/me/addresses", "")).token(&bo);
    edit.header("if-match", "\"1\"").json(&json!({ "recipient": "Bo" })).send().await.is(200);
    let entry = shop.get(&bo, &path(&entry, "/v1/waitlist-entries", "")).await;
    assert_eq!(entry["address"]["recipient"], "Bo");
    let export = shop.get(&bo, "/v1/me/export").await;
    assert_eq!(export["waitlist_entries"][0]["address"]["recipient"], "Bo");

    shop.own(&first, "/cancellations").await.is(201);
    let created = shop.events("order.created").await;
    let actors: Vec<_> = created.iter().map(|event| &event["actor"]).collect();
    assert_eq!(actors, [&first["customer_id"], &json!("node"), &json!("node")]);
    let promoted = async |token: &str, at: usize| {
        shop.get(
            token,
            &format!("/v1/orders/{}", created[at]["data"]["order_id"].as_str().unwrap()),
        )
        .await
    };
    let second = promoted(&bo, 1).await;
    let third = promoted(&shop.site.customer(3), 2).await;
    assert_eq!(second["address"]["recipient"], "Bo");
    assert_eq!(third["address_required"], true);
    // One log entry created both orders, and each still has its own order number.
    let by_number = format!("/v1/admin/orders/{}", third["number"].as_str().unwrap());
    assert_eq!(shop.get(&shop.site.admin(), &by_number).await["id"], third["id"]);
}

#[tokio::test]
async fn correcting_a_tracking_number_does_not_record_a_second_shipment() {
    let shop = Lamps::start().await;
    let order = shop.order_in("paid", 1).await;
    let record = async |body| shop.staff(&order, "/shipments", body).await;
    let first = record(json!({ "tracking_no": "1Z998", "carrier": "UPS" })).await.is(201);
    for _ in 0..2 {
        let corrected = record(json!({ "tracking_no": "1Z999" })).await.is(201);
        assert_eq!([&corrected["tracking_no"], &corrected["carrier"]], ["1Z999", "UPS"]);
        assert_eq!(corrected["entered_at"], first["entered_at"]);
    }
    let changes = shop.events("order.tracking_changed").await;
    assert_eq!((changes.len(), shop.events("order.shipping").await.len()), (1, 1));
    assert_eq!(changes[0]["data"]["tracking_no"], "1Z999");
}

#[tokio::test]
async fn withdrawing_or_rejecting_a_return_restores_the_orders_status_and_return_deadline() {
    let shop = Lamps::start().await;
    let on_its_way = shop.order_in("shipping", 1).await;
    shop.own(&on_its_way, "/returns").await.is(201);
    assert_eq!(shop.own(&on_its_way, "/return-withdrawals").await.is(201)["status"], "shipping");
    shop.own(&on_its_way, "/return-withdrawals").await.is_problem(409, "wrong_status");

    let order = shop.order_in("delivered", 1).await;
    assert_eq!(shop.after(10, &order).await, "delivered");
    shop.own(&order, "/returns").await.is(201);
    let silent = shop.staff(&order, "/return-rejections", json!({ "reason": " " })).await;
    assert_eq!(invalid(&silent), "/reason required");
    let rejected =
        shop.staff(&order, "/return-rejections", json!({ "reason": "Used" })).await.is(201);
    assert_eq!([&rejected["status"], &rejected["return_rejection"]], ["delivered", "Used"]);
    assert_eq!(rejected["returnable_until"].as_str().unwrap(), order["returnable_until"]);
    assert_eq!(shop.after(4, &order).await, "confirmed");
}

#[tokio::test]
async fn a_non_returnable_order_cannot_be_returned_but_staff_can_refund_it() {
    let shop = Lamps::start_with(json!({ "returnable": false })).await;
    let order = shop.order_in("delivered", 1).await;
    assert_eq!([&shop.product["returnable"], &order["lines"][0]["returnable"]], [false, false]);
    shop.own(&order, "/returns").await.is_problem(409, "not_returnable");
    assert_eq!(shop.staff(&order, "/refunds", json!({})).await.is(201)["status"], "returned");
}

#[tokio::test]
async fn staff_can_reinstate_an_expired_order_as_a_new_one_even_after_the_sale_has_closed() {
    let shop = Lamps::start().await;
    let expired = shop.unpaid(2).await;
    let reinstate = async || shop.staff(&expired, "/reinstatements", json!({})).await;
    reinstate().await.is_problem(409, "wrong_status");
    assert_eq!(shop.after(1, &expired).await, "expired");

    let body = json!({ "lines": shop.lines(4), "address_later": true });
    shop.post(&shop.site.customer(2), "/v1/orders", body).await.is(201);
    reinstate().await.is_problem(409, "sold_out");
    assert_eq!(shop.after(1, &expired).await, "expired");
    let close = path(&shop.sale, "/v1/admin/sales", "/closures");
    shop.post(&shop.site.admin(), &close, json!({})).await.is(201);

    let order = reinstate().await.is(201);
    assert_eq!([&order["lines"], &order["reinstates"]], [&expired["lines"], &expired["id"]]);
    assert_eq!(shop.read(&order).await["address"]["recipient"], "Ann");
    assert_eq!(reinstate().await.is_problem(409, "already_reinstated")["order_id"], order["id"]);
    shop.staff(&order, "/settlements", json!({})).await.is(201);
    assert_eq!(shop.stock().await, [0, 2, 0]);
}
