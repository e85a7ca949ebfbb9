//! Tests repeat sales of a product: per-sale shipping dates, adding units, drafts and warnings.

use crate::scenario::*;

fn codes(sale: &Value) -> Vec<&str> {
    let code =
        |it: &'_ Value| assert!(it["detail"].as_str().is_some_and(|text| text.len() > 20), "{it}");
    let warnings = sale["warnings"].as_array().unwrap();
    warnings.iter().for_each(code);
    warnings.iter().map(|it| it["code"].as_str().unwrap()).collect()
}

async fn public(shop: &Shop, list: &str, object: &Value, rest: &str) -> Reply {
    shop.site.get(&path(object, list, rest)).send().await
}

#[tokio::test]
async fn two_sales_of_a_pre_order_keep_their_own_shipping_dates_in_orders_mails_and_exports() {
    let shop = Shop::start().await;
    shop.set_profile(json!({ "delivery_time": "2 to 4 days" })).await;
    shop.set(json!({ "ship_after_seconds": DAY })).await.is(200);
    let day = |days: i64| shop.site.instant(days * 24 * HOUR_MS)[..10].to_owned();
    let [own, first_day, second_day, later] = [5, 10, 40, 20].map(day);
    let lamp = shop.lamp(json!({ "ships_from": own })).await;
    let first =
        shop.site.sale_of(&lamp, json!({ "ships_from": first_day, "sale_only": false })).await;
    let second =
        shop.site.sale_of(&lamp, json!({ "ships_from": second_day, "sale_only": false })).await;
    let ann = shop.person("ann").await;
    let bob = shop.person("bob").await;
    let cat = shop.person("cat").await;
    let orders = [
        ann.buy(&[line_of(&first, 1)]).await,
        bob.buy(&[line_of(&second, 1)]).await,
        cat.buy(&[line_of(&lamp, 1)]).await,
    ];
    let has_days = async |days: [&String; 3]| {
        shop.idle().await;
        for (order, day) in orders.iter().zip(days) {
            assert_eq!(shop.get(&path(order, ORDERS, "")).await["lines"][0]["ships_from"], **day);
        }
    };
    has_days([&first_day, &second_day, &own]).await;
    let date = |day: &str| firstcome_i18n::Locale::ENGLISH.calendar_date(day);
    for mail in bob.mails().await {
        let counted = format!("{}, then 2 to 4 days", date(&second_day));
        mail.says(&[&counted]).lacks(&[&date(&first_day), &date(&own)]);
    }
    shop.forget_mails().await;

    // The first sale is closed, but staff can still postpone the shipping date of its orders.
    shop.act(SALES, &first, "/closures", json!({})).await.is(201);
    shop.patch(SALES, &first, json!({ "title": "Late" })).await.is_problem(409, "sale_closed");
    shop.patch(SALES, &first, json!({ "ships_from": later })).await.is(200);
    has_days([&later, &second_day, &own]).await;
    ann.mail().await.says(&[&date(&later)]);
    bob.has_no_mail().await;
    cat.has_no_mail().await;
    let sooner = day(4);
    shop.patch(PRODUCTS, &lamp, json!({ "ships_from": sooner })).await.is(200);
    has_days([&later, &second_day, &sooner]).await;
    ann.has_no_mail().await;
    bob.has_no_mail().await;

    advance(&shop.site, 15 * DAY).await;
    eventually(async || {
        let status = shop.get(&path(&orders[2], ORDERS, "")).await["status"].take();
        if status == "paid" { Err(status.to_string()) } else { Ok(()) }
    })
    .await;
    has_status(&shop, &orders[0], "paid").await;
    let parcels = shop.table("parcels?reason=labels").await;
    has(&parcels, &json!([{ "ships_from": later }, { "ships_from": second_day }]));
    advance(&shop.site, 7 * DAY).await;
    has_status(&shop, &orders[0], "shipping").await;
    has_status(&shop, &orders[1], "paid").await;

    shop.patch(SALES, &second, json!({ "ships_from": null })).await.is(200);
    shop.idle().await;
    assert_eq!(shop.get(&path(&orders[1], ORDERS, "")).await["lines"][0]["ships_from"], sooner);
    let wrong = shop.patch(SALES, &second, json!({ "ships_from": "2027-02-30" })).await;
    assert_eq!(wrong.is_problem(422, "validation_failed")["errors"][0]["pointer"], "/ships_from");
}

#[tokio::test]
async fn postponing_the_shipping_date_is_listed_as_an_item_change_in_the_draw_report() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({ "ships_from": "2099-06-01" })).await;
    let sale = shop.draw(&lamp, 1).await;
    ann.join(&sale, 1).await;
    shop.patch(SALES, &sale, json!({ "ships_from": "2099-05-01" })).await.is(200);
    // The sale now has its own shipping date, so changing the product's date does not affect
    // entrants.
    shop.patch(PRODUCTS, &lamp, json!({ "ships_from": "2099-12-01" })).await.is(200);
    shop.patch(SALES, &sale, json!({ "ships_from": "2099-07-01" })).await.is(200);
    advance(&shop.site, 3_601).await;
    let outcome = eventually(async || {
        let reply = public(&shop, "/v1/sales", &sale, "/draw/outcome").await;
        if reply.status == 200 { Ok(reply.json()) } else { Err(reply.status.to_string()) }
    })
    .await;
    has(&outcome["acts"], &json!([{ "kind": "item" }]));
}

#[tokio::test]
async fn creating_a_sale_with_restock_adds_only_the_missing_units_and_a_retry_adds_none() {
    let shop = Shop::start().await;
    let (parent, sizes) = shop.runner().await;
    let variants = [(0, 3), (1, 8)]
        .map(|(at, units)| json!({ "product_id": sizes[at]["id"], "units": units }));
    let mut body = json!({ "product_id": parent["id"], "title": "Again", "variants": variants, "opens_at": shop.site.instant(0) });
    shop.send("POST", SALES, &shop.site.admin(), &body).await.is_problem(409, "not_enough_units");
    body["restock"] = true.into();
    let send = async || {
        shop.site.post(SALES).token(&shop.site.admin()).key("once").json(&body).send().await.is(201)
    };
    let sale = send().await;
    assert_eq!(send().await, sale);
    has(
        &sale["variants"],
        &json!([{ "stock": { "available": 3 } }, { "stock": { "available": 8 } }]),
    );
    for (size, left) in sizes.iter().zip([2, 0, 5]) {
        assert_eq!(shop.stock(size).await["available"], left);
    }
    assert_eq!(shop.get(&path(&parent, "/v1/products", "")).await["last_sale_id"], sale["id"]);
}

#[tokio::test]
async fn a_draft_sale_changes_nothing_for_the_public_until_it_is_published() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let seen = async || {
        let mut product = public(&shop, "/v1/products", &lamp, "").await.is(200);
        product["revision"].take();
        (product, shop.site.get("/v1/sales").send().await.is(200)["data"].take())
    };
    let before = seen().await;
    let body = json!({ "units": 12, "restock": true, "draft": true, "waitlist": true });
    let sale = shop.site.sale_of(&lamp, body).await;
    has(
        &shop.sale(&sale).await,
        &json!({ "draft": true, "units_to_take": 10, "stock": { "available": 2 } }),
    );
    let after = seen().await;
    assert_eq!(
        json!([
            after.0["stock"]["available"],
            after.0["status"],
            after.0["sales"],
            after.0["version"],
            after.1
        ]),
        json!([
            before.0["stock"]["available"],
            before.0["status"],
            before.0["sales"],
            before.0["version"],
            before.1
        ])
    );
    for rest in ["", "/stock", "/line", "/events", "/draw"] {
        public(&shop, "/v1/sales", &sale, rest).await.is_problem(404, "not_found");
    }
    let order = json!({ "lines": [line_of(&sale, 1)], "address": address() });
    ann.send("POST", "/v1/orders", order).await.is_problem(404, "not_found");
    ann.try_join(&sale, 1).await.is_problem(404, "not_found");

    ann.order(&[line_of(&lamp, 3)]).await;
    let unsure = shop.patch(SALES, &sale, json!({ "draft": false })).await;
    is_invalid(&unsure, "/sale_only", "sold_outside_sales");
    shop.patch(SALES, &sale, json!({ "draft": false, "sale_only": true })).await.is(200);
    assert_eq!(public(&shop, "/v1/sales", &sale, "").await.is(200)["stock"]["available"], 9);
    assert_eq!(shop.stock(&lamp).await["available"], 0);
    is_invalid(
        &shop.patch(SALES, &sale, json!({ "draft": true })).await,
        "/draft",
        "already_published",
    );
}

#[tokio::test]
async fn creating_a_sale_returns_a_warning_for_each_likely_mistake() {
    let shop = Shop::start().await;
    let only = async || shop.lamp(json!({ "sale_only": true })).await;
    let lamp = only().await;
    let first = shop.site.sale_of(&lamp, json!({})).await;
    assert_eq!(codes(&first), [""; 0]);
    assert_eq!(codes(&shop.site.sale_of(&lamp, json!({})).await), ["other_sale"]);
    assert_eq!(codes(&shop.site.sale_of(&only().await, json!({ "units": 0 })).await), ["no_units"]);
    let draw = shop.draw(&shop.lamp(json!({})).await, 1).await;
    assert_eq!(codes(&draw), [""; 0]);
    assert!(public(&shop, "/v1/sales", &draw, "").await.is(200).get("warnings").is_none());

    let (parent, sizes) = shop.runner().await;
    let variants = sizes
        .iter()
        .zip([5, 0, 5])
        .map(|(it, units)| json!({ "product_id": it["id"], "units": units }));
    let body = json!({ "product_id": parent["id"], "title": "Sizes", "variants": variants.collect::<Vec<_>>(), "opens_at": shop.site.instant(0) });
    let sizes = shop.send("POST", SALES, &shop.site.admin(), &body).await.is(201);
    assert_eq!(codes(&sizes), ["variant_without_units"]);
}

#[tokio::test]
async fn order_mails_include_pickup_instructions_only_for_items_that_are_not_shipped() {
    let shop = Shop::start().await;
    shop.set_profile(json!({ "pickup_instructions": "Torstraße 1, Saturdays" })).await;
    let ann = shop.person("ann").await;
    let bob = shop.person("bob").await;
    ann.buy(&[line_of(&shop.site.product("Bread", 1).await, 1)]).await;
    assert!(
        !ann.mails()
            .await
            .into_iter()
            .map(|it| it.says(&["Torstraße 1, Saturdays"]))
            .collect::<Vec<_>>()
            .is_empty()
    );
    bob.buy(&[line_of(&shop.lamp(json!({})).await, 1)]).await;
    bob.mails().await.into_iter().for_each(|it| it.lacks(&["Torstraße"]));
}

#[tokio::test]
async fn a_draft_sale_that_is_never_published_leaves_its_product_unchanged() {
    let shop = Shop::start().await;
    let lamp = shop.lamp(json!({})).await;
    let real = shop.site.sale_of(&lamp, json!({ "units": 0, "sale_only": false })).await;
    let draft = async || {
        let body = json!({ "units": 25, "restock": true, "draft": true, "closes_at": shop.site.instant(HOUR_MS) });
        shop.site.sale_of(&lamp, body).await
    };
    shop.act(SALES, &draft().await, "/closures", json!({})).await.is(201);
    assert!(
        shop.act(SALES, &draft().await, "/cancellations", json!({ "reason": "No." })).await.status
            < 300
    );
    let forgotten = draft().await;
    let published = draft().await;
    assert_eq!(shop.get(&path(&lamp, "/v1/products", "")).await["last_sale_id"], real["id"]);
    assert_eq!(shop.stock(&lamp).await["available"], 10);
    shop.patch(SALES, &published, json!({ "draft": false })).await.is(200);
    shop.act(SALES, &forgotten, "/closures", json!({})).await.is(201);
    advance(&shop.site, 3_601).await;
    eventually(async || {
        let left = [shop.sale(&forgotten).await, shop.sale(&published).await]
            .map(|it| it["stock"]["available"].clone());
        if left == [0, 0] { Ok(()) } else { Err(format!("{left:?}")) }
    })
    .await;
    assert_eq!(shop.stock(&lamp).await["available"], 25);
}

#[tokio::test]
async fn the_postponement_mail_lists_each_delayed_item_and_the_shipping_date_of_the_parcel() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let (parent, sizes) = shop.runner().await;
    let sale = shop.sale_of_sizes(&parent, &sizes, 0).await;
    let lamp = shop.lamp(json!({ "ships_from": "2099-08-01" })).await;
    ann.buy(&[line_of(&size(&sale, 0), 1), line_of(&size(&sale, 1), 1), line_of(&lamp, 1)]).await;
    shop.forget_mails().await;
    shop.patch(SALES, &sale, json!({ "ships_from": "2099-07-15" })).await.is(200);
    ann.mail().await.says(&[
        "(Size: 41) now ships from",
        "(Size: 42) now ships from",
        "so it ships from Aug 1, 2099",
    ]);
}
