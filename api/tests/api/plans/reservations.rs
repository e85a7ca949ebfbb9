//! Reservations, as a program makes them and commits to them.

use super::*;

async fn reserve(buyer: &Person<'_>, offer: &Value) -> Reply {
    let body = json!({ "lines": [line_of(offer, 1)], "address_later": true, "reserve": true });
    buyer.send("POST", "/v1/orders", body).await
}

#[tokio::test]
async fn a_free_order_waits_for_its_buyer_only_if_it_is_a_reservation() {
    let shop = Shop::start().await;
    let (ann, bo) = (shop.person("ann").await, shop.person("bo").await);
    let gift = shop.lamp(json!({ "price": won(0) })).await;
    has(&ann.order(&[line_of(&gift, 1)]).await, &json!({ "status": "paid" }));

    let order = reserve(&ann, &gift).await.is(201);
    ann.act(&order, "/commitments", json!({})).await.is_problem(409, "address_required");
    let address = json!({ "address": address() });
    let addressed = ann.send("PUT", &path(&order, "/v1/orders", "/address"), address).await.is(200);
    has(&addressed, &json!({ "status": "payment_pending", "reservation": true }));
    bo.act(&order, "/commitments", json!({})).await.is_problem(404, "not_found");
    ann.act(&order, "/commitments", json!({ "expected_total": won(1) }))
        .await
        .is_problem(409, "price_changed");
    for _ in 0..2 {
        let paid =
            ann.act(&order, "/commitments", json!({ "expected_total": won(0) })).await.is(201);
        assert_eq!((&paid["status"], paid.get("reservation")), (&json!("paid"), None));
    }

    let late = reserve(&ann, &gift).await.is(201);
    advance(&shop.site, 901).await;
    ann.act(&late, "/commitments", json!({})).await.is_problem(409, "order_not_payable");
}

#[tokio::test]
async fn reservations_and_the_delivery_time_need_level_5() {
    let shop = Shop::at(Level::FOURTH).await;
    let (ann, lamp) = (shop.person("ann").await, shop.lamp(json!({})).await);
    let (order, sale) = (ann.order(&[line_of(&lamp, 1)]).await, shop.draw(&lamp, 1).await);
    let entry = json!({ "quantity": 1, "address_later": true, "reserve": true });
    for reply in [
        reserve(&ann, &lamp).await,
        ann.send("POST", &path(&sale, "/v1/sales", "/waitlist-entries"), entry).await,
        ann.send("POST", "/v1/me/wishlist/orders", json!({ "reserve": true })).await,
        ann.act(&order, "/commitments", json!({})).await,
        shop.patch_at("/v1/shop", "/v1/admin/shop", json!({ "delivery_time": "2 days" })).await,
    ] {
        reply.is_problem(409, "feature_unavailable");
    }
}
