//! Tests defences against abuse by buyers: using several accounts, repeatedly leaving waitlist
//! offers unpaid, and canceling an order that is already packed.

use crate::files::export;
use crate::scenario::*;

#[tokio::test]
async fn only_staff_can_cancel_a_packed_order() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.buy(&[line_of(&lamp, 1)]).await;
    export(&shop.site, "parcels?reason=Courier", &shop.site.admin()).await;

    let actions = ann.get("/v1/orders", &order).await["actions"].take();
    let actions = actions.as_array().unwrap();
    assert!(actions.contains(&json!("request_cancellation")), "{actions:?}");
    assert!(!actions.contains(&json!("cancel")), "{actions:?}");
    ann.act(&order, "/cancellations", json!({})).await.is_problem(409, "not_cancelable");
    ann.act(&order, "/cancellation-requests", json!({})).await.is(201);
    shop.act(ORDERS, &order, "/cancellation-rejections", json!({ "reason": "Gone." }))
        .await
        .is(201);
    ann.act(&order, "/cancellations", json!({})).await.is_problem(409, "not_cancelable");
    assert_eq!(refunded(&shop, &order).await, 0);

    shop.act(ORDERS, &order, "/cancellations", json!({})).await.is(201);
    assert_eq!(refunded(&shop, &order).await, 15_000);
}

#[tokio::test]
async fn a_parcel_export_marks_exactly_the_exported_orders_as_packed() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let admin = shop.site.admin();
    let lamp = shop.lamp(json!({})).await;
    let shade = shop.lamp(json!({})).await;
    let sale = shop.site.sale_of(&lamp, json!({ "units": 2, "per_customer_limit": 2 })).await;
    let listed = ann.buy(&[line_of(&sale, 1)]).await;
    let other = ann.buy(&[line_of(&shade, 1)]).await;
    let is_packed = async |order| shop.get(&path(order, ORDERS, "")).await["packed_at"].is_string();
    let file = format!("parcels?reason=Courier&sale_id={}", sale["id"].as_str().unwrap());
    let route = format!("/v1/admin/exports/{file}");

    assert_eq!(shop.site.ask("HEAD", &route).token(&admin).send().await.status, 200);
    let refused = shop.site.get(&format!("{route}&pre_order=never")).token(&admin).send().await;
    refused.is_problem(422, "validation_failed");
    assert!(!is_packed(&listed).await, "no file was sent");

    assert_eq!(export(&shop.site, &file, &admin).await.len(), 2, "the head and one parcel");
    let later = ann.buy(&[line_of(&sale, 1)]).await;
    assert!(is_packed(&listed).await);
    assert!(!is_packed(&other).await && !is_packed(&later).await);
}

#[tokio::test]
async fn a_blocked_buyer_cannot_order_from_a_second_account_with_an_alias_of_the_same_email_address()
 {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let again = shop.person("ann+2").await;
    let sale = async |more| shop.site.sale_of(&shop.lamp(json!({})).await, more).await;
    let earlier = sale(json!({})).await;
    let by_mailbox = sale(json!({})).await;
    let by_account = sale(json!({ "limit_by": ["account"] })).await;
    let draw = shop.draw(&shop.lamp(json!({})).await, 1).await;
    let kept = again.order(&[line_of(&earlier, 1)]).await;
    let account = format!("/v1/admin/users/{}", ann.id);
    shop.patch_at(&account, &account, json!({ "blocked": true })).await.is(200);

    let order = json!({ "lines": [line_of(&by_mailbox, 1)], "address": address() });
    again.send("POST", "/v1/orders", order.clone()).await.is_problem(409, "limit_reached");
    again.try_join(&draw, 1).await.is_problem(409, "limit_reached");
    again.order(&[line_of(&by_account, 1)]).await;
    shop.act(ORDERS, &kept, "/settlements", json!({})).await.is(201);
    crate::accounts::logged_in(&shop.site, &again.email).await;

    shop.patch_at(&account, &account, json!({ "blocked": false })).await.is(200);
    again.send("POST", "/v1/orders", order).await.is(201);
}

#[tokio::test]
async fn after_three_unpaid_waitlist_offers_a_buyers_next_offer_has_a_short_deadline_and_no_mail() {
    let shop = Shop::start().await;
    let lamp = shop.lamp(json!({})).await;
    let terms = json!({ "waitlist": true, "pay_within_seconds": DAY });
    let sale = shop.site.sale_of(&lamp, terms).await;
    let people = [shop.person("ann").await, shop.person("bo").await];
    let mut held = people[1].order(&[line_of(&sale, 1)]).await;

    for turn in 0..8 {
        let next = &people[turn % 2];
        let holder = &people[1 - turn % 2];
        let entry = next.join(&sale, 1).await;
        shop.forget_mails().await;
        holder.act(&held, "/cancellations", json!({})).await.is(201);
        let id = eventually(async || {
            let id = next.get("/v1/waitlist-entries", &entry).await["order_id"].take();
            if id.is_string() { Ok(id) } else { Err("the entry waits".to_owned()) }
        });
        held = next.get("/v1/orders", &json!({ "id": id.await })).await;

        let is_short = held["pay_by"].as_str().unwrap() < shop.site.instant(HOUR_MS).as_str();
        let is_silent = next.mails().await.is_empty();
        assert_eq!((is_short, is_silent), (turn >= 6, turn >= 6), "turn {turn}: {held}");
    }
    // The buyer can still complete an order that has the shortened deadline and got no mail.
    people[1].act(&held, "/commitments", json!({})).await.is(201);
    shop.act(ORDERS, &held, "/settlements", json!({})).await.is(201);
}
