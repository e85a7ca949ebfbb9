//! Tests a product that has more than one sale: subscriptions to its next sale, the terms that
//! earlier orders keep, and late payments and exchanges that take stock from another sale.

use crate::scenario::*;

const DAY_MS: i64 = 24 * HOUR_MS;

impl Person<'_> {
    /// Sends a `method` request to this buyer's subscription to the next sale of `product`.
    async fn next_drop(&self, method: &'static str, product: &Value) -> Reply {
        let ask = self.shop.site.ask(method, &path(product, "/v1/products", "/next-drop-request"));
        ask.token(&self.shop.site.customer(self.id.get())).send().await
    }

    /// Waits until the leader has processed and removed this buyer's subscription to the next sale.
    async fn is_served(&self, product: &Value) {
        eventually(async || {
            let status = self.next_drop("GET", product).await.status;
            if status == 404 { Ok(()) } else { Err(status.to_string()) }
        })
        .await;
    }
}

/// Creates a drop with `units` new units of each size that opens now, and the extra fields in `more`.
async fn drop_of(shop: &Shop, parent: &Value, sizes: &[Value], units: u64, more: Value) -> Value {
    let variants: Vec<_> =
        sizes.iter().map(|it| json!({ "product_id": it["id"], "units": units })).collect();
    let mut body = json!({
        "product_id": parent["id"], "title": "Next", "variants": variants, "opens_at": shop.site.instant(0),
        "waitlist": true, "restock": true,
    });
    body.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap());
    shop.send("POST", SALES, &shop.site.admin(), &body).await.is(201)
}

async fn available(shop: &Shop, sale: &Value) -> Value {
    shop.sale(sale).await["stock"]["available"].take()
}

#[tokio::test]
async fn a_subscription_to_a_products_next_sale_becomes_a_reminder_when_a_public_sale_is_published()
{
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let bob = shop.person("bob").await;
    let (parent, sizes) = shop.runner().await;
    let asked = json!({ "product_id": parent["id"], "variant_id": sizes[1]["id"] });
    has(&ann.next_drop("PUT", &sizes[1]).await.is(200), &asked);
    has(&ann.next_drop("PUT", &parent).await.is(200), &asked);
    bob.next_drop("PUT", &parent).await.is(200);
    let product = path(&parent, "/v1/products", "");
    assert_eq!(shop.get(&product).await["next_drop_requests"], 2);
    assert!(shop.site.get(&product).send().await.is(200).get("next_drop_requests").is_none());
    has(
        &ann.send("GET", "/v1/me/export", json!({})).await.is(200)["next_drop_requests"],
        &json!([asked]),
    );
    assert_eq!(bob.next_drop("DELETE", &sizes[0]).await.status, 204);
    bob.next_drop("DELETE", &parent).await.is_problem(404, "not_found");

    drop_of(&shop, &parent, &sizes, 1, json!({ "access": "code" })).await;
    let later = json!({ "draft": true, "opens_at": shop.site.instant(DAY_MS) });
    let sale = drop_of(&shop, &parent, &sizes, 1, later).await;
    ann.has_no_mail().await;
    ann.next_drop("GET", &parent).await.is(200);

    shop.patch(SALES, &sale, json!({ "draft": false })).await.is(200);
    let reminder = eventually(async || {
        let reply = ann.send("GET", &path(&sale, "/v1/sales", "/reminder"), json!({})).await;
        if reply.status == 200 { Ok(reply.json()) } else { Err(reply.status.to_string()) }
    })
    .await;
    ann.next_drop("GET", &parent).await.is(200);
    has(&reminder, &json!({ "variant_sale_id": size(&sale, 1)["id"], "status": "scheduled" }));
    assert_eq!(shop.sale(&sale).await["reminders"], 1);
    ann.has_no_mail().await;
    bob.has_no_mail().await;
}

#[tokio::test]
async fn a_buyer_subscribed_to_the_next_sale_is_mailed_only_once_if_it_opens_immediately() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let bob = shop.person("bob").await;
    let (parent, sizes) = shop.runner().await;
    ann.next_drop("PUT", &sizes[1]).await.is(200);
    drop_of(&shop, &parent, &sizes, 1, json!({})).await;
    ann.is_served(&parent).await;
    ann.mail().await.says(&["Next is open now", "Size: 42", "That request is now used up"]);

    bob.next_drop("PUT", &sizes[1]).await.is(200);
    drop_of(&shop, &parent, &sizes[..1], 1, json!({})).await;
    bob.is_served(&parent).await;
    bob.mail().await.says(&["does not have the size"]);
    ann.has_no_mail().await;
}

#[tokio::test]
async fn the_leftovers_of_a_pre_order_keep_their_day_in_the_product_and_the_next_sale() {
    let shop = Shop::start().await;
    let (parent, sizes) = shop.runner().await;
    let first =
        drop_of(&shop, &parent, &sizes[..1], 1, json!({ "ships_from": "2099-04-01" })).await;
    shop.act(SALES, &first, "/closures", json!({})).await.is(201);
    let product = shop.get(&path(&parent, "/v1/products", "")).await;
    let days = product["variants"].as_array().unwrap().iter().map(|it| it["ships_from"].as_str());
    assert_eq!(days.collect::<Vec<_>>(), [Some("2099-04-01"), None, None]);

    let body = json!({
        "product_id": sizes[0]["id"], "title": "Sooner", "units": 1, "opens_at": shop.site.instant(0), "ships_from": "2099-03-01",
    });
    let refused = shop.send("POST", SALES, &shop.site.admin(), &body).await;
    assert_eq!(refused.is_problem(409, "units_not_due")["ships_from"], "2099-04-01");
    assert_eq!(drop_of(&shop, &parent, &sizes, 1, json!({})).await["ships_from"], "2099-04-01");
    shop.patch(PRODUCTS, &parent, json!({ "ships_from": null })).await.is(200);
    assert!(drop_of(&shop, &parent, &sizes, 1, json!({})).await["ships_from"].is_null());
}

#[tokio::test]
async fn a_sale_variant_can_have_its_own_price_and_is_flagged_if_it_never_had_stock() {
    let shop = Shop::start().await;
    let (parent, sizes) = shop.runner().await;
    let variants = |price: Value| json!([{ "product_id": sizes[0]["id"], "units": 0 }, { "product_id": sizes[1]["id"], "units": 1, "price": price }]);
    let sale = drop_of(&shop, &parent, &[], 0, json!({ "variants": variants(won(20_000)) })).await;
    let expected = json!([
        { "price": won(15_000), "follows_product": true, "never_stocked": true },
        { "price": won(20_000), "follows_product": false },
    ]);
    has(&shop.sale(&sale).await["variants"], &expected);
    shop.act(SALES, &size(&sale, 0), "/allotments", json!({ "delta": 1 })).await.is(201);
    shop.act(SALES, &size(&sale, 0), "/allotments", json!({ "delta": -1 })).await.is(201);
    assert!(!shop.sale(&sale).await.to_string().contains("never_stocked"));

    let euros = variants(json!({ "amount": 1, "currency": "EUR" }));
    let body = json!({ "product_id": parent["id"], "title": "A", "opens_at": shop.site.instant(0), "variants": euros });
    is_invalid(
        &shop.send("POST", SALES, &shop.site.admin(), &body).await,
        "/variants/1/price/currency",
        "invalid",
    );
}

#[tokio::test]
async fn discarding_a_draft_sale_also_removes_the_units_added_to_it_after_its_creation() {
    let shop = Shop::start().await;
    let lamp = shop.lamp(json!({ "sale_only": true })).await;
    let draft =
        shop.site.sale_of(&lamp, json!({ "units": 12, "draft": true, "restock": true })).await;
    shop.act(SALES, &draft, "/allotments", json!({ "delta": 5, "from": "new" })).await.is(201);
    let restock = json!({ "delta": 4, "reason": "More" });
    shop.act(SALES, &draft, "/stock-adjustments", restock).await.is(201);
    shop.act(SALES, &draft, "/closures", json!({})).await.is(201);
    assert_eq!(shop.stock(&lamp).await["available"], 10);
}

#[tokio::test]
async fn an_order_paid_after_expiry_can_take_stock_from_another_sale_that_is_open_with_nobody_waiting()
 {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let bob = shop.person("bob").await;
    let cat = shop.person("cat").await;
    let (parent, sizes) = shop.runner().await;
    let first = drop_of(&shop, &parent, &sizes, 1, json!({})).await;
    let late = ann.order(&[line_of(&size(&first, 0), 1)]).await;
    advance(&shop.site, DAY).await;
    has_status(&shop, &late, "expired").await;
    bob.buy(&[line_of(&size(&first, 0), 1)]).await;
    let pay = async |from_other_sale: bool| {
        let body =
            json!({ "amount": 15_000, "reinstate": true, "from_other_sale": from_other_sale });
        shop.act(ORDERS, &late, "/transfers", body).await
    };

    let soon = shop.site.instant(DAY_MS);
    for unfit in [
        json!({ "draft": true }),
        json!({ "opens_at": soon }),
        json!({ "opening": { "mode": "draw" }, "opens_at": soon }),
        json!({ "ships_from": "2099-04-01" }),
    ] {
        drop_of(&shop, &parent, &sizes, 1, unfit).await;
    }
    let paused = drop_of(&shop, &parent, &sizes, 1, json!({})).await;
    shop.act(SALES, &paused, "/pauses", json!({})).await.is(201);
    // This sale has one unit left, but cannot give it up while Bob is on its waitlist for two.
    let awaited = drop_of(&shop, &parent, &sizes, 2, json!({ "per_customer_limit": 2 })).await;
    cat.order(&[line_of(&size(&awaited, 0), 1)]).await;
    bob.join(&size(&awaited, 0), 2).await;
    pay(true).await.is_problem(409, "sold_out");

    let dearer = drop_of(&shop, &parent, &sizes, 2, json!({ "price": won(30_000) })).await;
    pay(false).await.is_problem(409, "sold_out");
    let line = json!({ "sale_id": size(&first, 0)["id"], "unit_price": won(15_000) });
    has(&pay(true).await.is(201), &json!({ "status": "paid", "lines": [line] }));
    assert_eq!(available(&shop, &size(&dearer, 0)).await, 1);
    has(&shop.sale(&size(&first, 0)).await["stock"], &json!({ "available": 0, "sold": 2 }));
}

#[tokio::test]
async fn a_size_exchange_can_use_stock_from_a_later_sale_and_keeps_the_original_sale_and_price() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let (parent, sizes) = shop.runner().await;
    let first = drop_of(&shop, &parent, &sizes, 1, json!({})).await;
    let order = ann.buy(&[line_of(&size(&first, 0), 1)]).await;
    shop.act(SALES, &first, "/closures", json!({})).await.is(201);
    let second = drop_of(&shop, &parent, &sizes, 5, json!({ "price": won(30_000) })).await;
    let actions = shop.get(&path(&order, ORDERS, "")).await["actions"].take();
    assert!(actions.as_array().unwrap().contains(&json!("exchange")), "{actions}");

    let mut body = json!({ "from": size(&first, 0)["id"], "to": sizes[1]["id"], "quantity": 1 });
    shop.act(ORDERS, &order, "/exchanges", body.clone()).await.is_problem(409, "sold_out");
    body["from_other_sale"] = true.into();
    let line = json!({ "sale_id": size(&first, 1)["id"], "unit_price": won(15_000) });
    has(&shop.act(ORDERS, &order, "/exchanges", body).await.is(201)["lines"], &json!([line]));
    assert_eq!(available(&shop, &size(&second, 1)).await, 4);
}

#[tokio::test]
async fn an_order_exchanged_for_a_size_from_the_next_drop_still_belongs_to_its_original_sale() {
    for is_closed in [false, true] {
        let shop = Shop::start().await;
        let ann = shop.person("ann").await;
        let (parent, sizes) = shop.runner().await;
        let first = drop_of(&shop, &parent, &sizes[..1], 1, json!({})).await;
        let order = ann.buy(&[line_of(&size(&first, 0), 1)]).await;
        if is_closed {
            shop.act(SALES, &first, "/closures", json!({})).await.is(201);
        }
        let second = drop_of(&shop, &parent, &sizes[1..], 5, json!({})).await;
        let to = |at| json!({ "from": size(&first, 0)["id"], "to": size(&second, at)["id"], "quantity": 1, "from_other_sale": true });
        is_invalid(&shop.act(ORDERS, &order, "/exchanges", to(1)).await, "/to", "other_price");
        // The exchange is allowed if the later sale has a higher price for all its sizes. The order
        // keeps its original price.
        shop.act(SALES, &second, "/closures", json!({})).await.is(201);
        let body = to(0);
        let second =
            drop_of(&shop, &parent, &sizes[1..2], 10, json!({ "price": won(30_000) })).await;
        let exchanged = shop.act(ORDERS, &order, "/exchanges", body).await.is(201);
        let first = shop.sale(&first).await;
        has(
            &exchanged["lines"],
            &json!([{ "sale_id": size(&first, 1)["id"], "unit_price": won(15_000) }]),
        );
        assert_eq!(
            (&first["stock"]["sold"], available(&shop, &second).await),
            (&json!(1), json!(9))
        );

        shop.act(SALES, &first, "/cancellations", json!({ "reason": "Flooded." })).await.is(201);
        has_status(&shop, &order, "canceled").await;
    }
}

#[tokio::test]
async fn an_order_follows_its_sales_pickup_instructions_but_not_the_shops() {
    let shop = Shop::at(Level::SIXTH).await;
    shop.set_profile(json!({ "pickup_instructions": "Market" })).await;
    let ann = shop.person("ann").await;
    let bob = shop.person("bob").await;
    let cat = shop.person("cat").await;
    let bread = shop.site.product("Bread", 9).await;
    let old = ann.order(&[line_of(&bread, 1)]).await;
    shop.site.finalize_upgrade().await;
    let sale = shop
        .site
        .sale_of(
            &bread,
            json!({ "units": 2, "pickup_instructions": "Harbour", "sale_only": false }),
        )
        .await;
    let own = bob.order(&[line_of(&sale, 1)]).await;
    shop.forget_mails().await;

    shop.set_profile(json!({ "pickup_instructions": "Station" })).await;
    shop.patch(SALES, &sale, json!({ "pickup_instructions": "Park" })).await.is(200);
    bob.mail().await.says(&["New pick-up instructions", "Park"]);
    let new = cat.order(&[line_of(&sale, 1)]).await;
    cat.mails().await;
    for (buyer, order, place) in
        [(&ann, &old, "Market"), (&bob, &own, "Park"), (&cat, &new, "Park")]
    {
        assert_eq!(buyer.get("/v1/orders", order).await["lines"][0]["pickup_instructions"], place);
        shop.act(ORDERS, order, "/settlements", json!({})).await.is(201);
        buyer.mail().await.says(&[place]).lacks(&["Station", "Delivery address", "Sejong"]);
    }

    // A reinstated order keeps the pickup instructions of the original purchase.
    let lapsed = ann.order(&[line_of(&bread, 1)]).await;
    advance(&shop.site, DAY).await;
    has_status(&shop, &lapsed, "expired").await;
    shop.set_profile(json!({ "pickup_instructions": "Bridge" })).await;
    let again = shop.act(ORDERS, &lapsed, "/reinstatements", json!({})).await.is(201);
    assert_eq!(ann.get("/v1/orders", &again).await["lines"][0]["pickup_instructions"], "Station");
    let too_long = json!({ "pickup_instructions": "x".repeat(1_001) });
    is_invalid(&shop.patch(SALES, &sale, too_long).await, "/pickup_instructions", "too_long");
}

#[tokio::test]
async fn one_edit_of_a_sale_sends_its_entrants_one_mail() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let draw = shop.draw(&shop.lamp(json!({})).await, 1).await;
    ann.join(&draw, 1).await;
    shop.forget_mails().await;
    shop.patch(SALES, &draw, json!({ "price": won(20_000), "ships_from": "2099-04-01" }))
        .await
        .is(200);
    ann.mail().await.says(&["20,000", "2099"]);
    shop.patch(SALES, &draw, json!({ "ships_from": "2098-04-01" })).await.is(200);
    ann.mail().await.says(&["2098"]);
}
