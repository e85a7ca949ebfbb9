//! Tests the seller's daily views of customers, shipments and money.

use firstcome_domain::Role;

use crate::files::{export, import};
use crate::scenario::*;
use crate::support::days::{next_morning, text};

const REVEALS: &str = "/v1/admin/order-reveals";

#[tokio::test]
async fn viewing_the_customer_data_of_several_orders_in_one_request_writes_one_audit_log_entry() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let orders = [ann.buy(&[line_of(&lamp, 1)]).await, ann.order(&[line_of(&lamp, 1)]).await];
    let ids = orders.clone().map(|it| it["id"].clone());
    let admin = shop.site.admin();
    let reveal = async |token: &str, body: Value| shop.send("POST", REVEALS, token, &body).await;
    let entries = async || {
        shop.get("/v1/admin/audit-log?limit=100").await["data"].as_array().unwrap().clone()
    };
    let before = entries().await.len();
    let shown = reveal(&admin, json!({ "order_ids": ids })).await.is(201);
    let customer = |id| json!({ "order_id": id, "name": "Kim \u{c724}", "email": ann.email, "address": { "line1": "Sejong 1" } });
    has(&shown["data"], &json!([customer(&ids[0]), customer(&ids[1])]));
    assert_eq!(entries().await.len(), before + 1);
    assert!(!shop.get(ORDERS).await.to_string().contains(&ann.email), "the list reveals nothing");

    is_invalid(&reveal(&admin, json!({ "order_ids": ["7"] })).await, "/order_ids", "invalid");
    for count in [0, 101] {
        reveal(&admin, json!({ "order_ids": vec![&ids[0]; count] }))
            .await
            .is_problem(422, "validation_failed");
    }
    reveal(&shop.site.token(7, Role::Customer), json!({ "order_ids": ids }))
        .await
        .is_problem(403, "permission_denied");
    shop.set(json!({ "show_customers": false })).await.is(200);
    is_invalid(&reveal(&admin, json!({ "order_ids": ids })).await, "/reason", "required");
    reveal(&admin, json!({ "order_ids": ids, "reason": "A call" })).await.is(201);
    assert!(entries().await.iter().any(|it| it["reason"] == "A call"));
}

#[tokio::test]
async fn orders_are_exported_separately_depending_on_whether_they_need_a_parcel() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let admin = shop.site.admin();
    let shade = shop.site.product_of("Shade", 5, &json!({ "no_shipping": false })).await;
    let ticket = shop.site.product("Ticket", 5).await;
    let parcel = ann.buy(&[line_of(&lamp, 2), line_of(&shade, 1), line_of(&ticket, 1)]).await;
    let door = ann.buy(&[line_of(&ticket, 1)]).await;
    ann.order(&[line_of(&lamp, 1)]).await;
    for (flag, order) in [(true, &parcel), (false, &door)] {
        has(
            &shop.get(&format!("{ORDERS}?status=paid&parcel={flag}")).await["data"],
            &json!([{ "id": order["id"] }]),
        );
    }

    assert!(
        export(&shop.site, "orders", &admin).await[0]
            .ends_with(",tax,refunded_tax,net_tax,tax_country,reservation")
    );
    let list = export(&shop.site, "orders?addresses=true&reason=Door&parcel=false", &admin).await;
    assert!(
        list[0].ends_with(",net_tax,customer_name,customer_email,tax_country,reservation"),
        "{list:?}"
    );
    assert!(
        list.len() == 2 && list[1].ends_with(",Kim \u{c724},ann@example.com,,false"),
        "{list:?}"
    );

    is_invalid(
        &shop.site.get("/v1/admin/exports/parcels").token(&admin).send().await,
        "/query/reason",
        "required",
    );
    let file = export(&shop.site, "parcels?reason=Courier", &admin).await;
    assert_eq!(
        file[0],
        "order_number,recipient,phone,country,postcode,region,city,line1,line2,items,carrier,tracking_no,ships_from,email"
    );
    assert!(
        file.len() == 2 && file[1].ends_with(",Sejong 1,,2 x Lamp; 1 x Shade,,,,ann@example.com"),
        "{file:?}"
    );
    let filled = format!("{}\r\n{}\r\n", file[0], file[1].replace("Shade,,", "Shade,DHL,123"));
    import(&shop.site, "shipments", &filled).await.is(200);
    has(
        &ann.get("/v1/orders", &parcel).await,
        &json!({ "status": "shipping", "tracking_no": "123" }),
    );
    assert_eq!(export(&shop.site, "parcels?reason=Courier", &admin).await.len(), 1);
}

#[tokio::test]
async fn daily_revenue_counts_payments_and_refunds_on_their_own_date_in_the_shops_time_zone() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let first = next_morning(&shop.site).await;
    let order = ann.buy(&[line_of(&lamp, 2)]).await;
    ann.buy(&[line_of(&lamp, 1)]).await;
    ann.order(&[line_of(&lamp, 1)]).await;
    next_morning(&shop.site).await;
    shop.act(ORDERS, &order, "/refunds", json!({ "amount": 5_000 })).await.is(201);
    let days = |first| {
        json!([
            { "date": text(first + 1), "orders": 0, "paid": won(0), "refunded": won(5_000), "net": won(-5_000) },
            { "date": text(first), "orders": 2, "paid": won(45_000), "refunded": won(0), "net": won(45_000) },
        ])
    };
    has(
        &shop.get("/v1/admin/revenue").await,
        &json!({ "counted_from": null, "days": days(first) }),
    );
    has(&shop.get("/v1/admin/revenue?days=1").await["days"], &json!([days(first)[0]]));
    shop.set_profile(json!({ "time_zone": "America/St_Johns" })).await;
    has(&shop.get("/v1/admin/revenue").await["days"], &days(first - 1));
    for days in ["0", "367", "x"] {
        shop.site
            .get(&format!("/v1/admin/revenue?days={days}"))
            .token(&shop.site.admin())
            .send()
            .await
            .is_problem(422, "validation_failed");
    }
}

#[tokio::test]
async fn a_feature_level_upgrade_does_not_change_the_tax_of_existing_orders() {
    let shop = Shop::at(Level::SECOND).await;
    let ann = shop.guest();
    let book = shop.lamp(json!({ "price": won(2_000), "tax_basis_points": 700 })).await;
    shop.set_profile(
        json!({ "tax_basis_points": 1900, "shipping": [{ "countries": ["*"], "fee": won(490) }] }),
    )
    .await;
    let old = ann.buy(&[line_of(&book, 1)]).await;
    shop.site.finalize_upgrade().await;
    assert_eq!(ann.get("/v1/orders", &old).await["tax"], won(131 + 78));
    assert_eq!(ann.buy(&[line_of(&book, 1)]).await["tax"], won(163));
    let revenue = shop.get("/v1/admin/revenue").await;
    assert!(revenue["counted_from"].is_string(), "{revenue}");
    has(&revenue["days"], &json!([{ "orders": 1, "paid": won(2_490) }]));
}

#[tokio::test]
async fn orders_and_their_export_show_refunded_tax_and_the_tax_rate_of_the_shipping_country() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({ "price": won(11_900) })).await;
    let rule = |tax: Value| json!({ "tax_basis_points": 1900, "shipping": [{ "countries": ["KR"], "fee": won(0), "tax_basis_points": tax }] });
    shop.set_profile(rule(Value::Null)).await;
    let sale = shop
        .site
        .sale_of(&lamp, json!({ "sale_only": false, "units": 5, "per_customer_limit": 5 }))
        .await;
    let order = ann.buy(&[line_of(&sale, 2)]).await;
    shop.act(ORDERS, &order, "/refunds", json!({ "lines": [line_of(&sale, 1)] })).await.is(201);
    assert_eq!(ann.get("/v1/orders", &order).await["refunded_tax"], won(0), "it is still owed");
    let sent = json!({ "reason": "By transfer.", "outcome": "refunded" });
    shop.act("/v1/admin/payments", &order["payment"], "/resolutions", sent).await.is(201);
    let refunded = ann.get("/v1/orders", &order).await;
    has(
        &refunded,
        &json!({ "tax": won(3_800), "refunded_tax": won(1_900), "payment": { "refunds": [{ "tax": won(1_900) }] } }),
    );
    ann.order(&[line_of(&sale, 1)]).await;
    has(
        &shop.get(&path(&sale, SALES, "/totals")).await,
        &json!({ "tax": won(3_800), "refunded_tax": won(1_900) }),
    );

    is_invalid(
        &shop.patch_at("/v1/shop", "/v1/admin/shop", rule(json!(10_001))).await,
        "/shipping/0/tax_basis_points",
        "out_of_range",
    );
    shop.set_profile(rule(json!(0))).await;
    has(
        &ann.buy(&[line_of(&lamp, 1)]).await,
        &json!({ "total": won(11_900), "tax": won(0), "taxes": [] }),
    );
    let file = export(&shop.site, "orders", &shop.site.admin()).await;
    for (row, end) in file[1..].iter().zip([",3800,1900,1900", ",1900,0,0", ",0,0,0"]) {
        assert!(file.len() == 4 && row.rsplitn(3, ',').last().unwrap().ends_with(end), "{file:#?}");
    }
}

#[tokio::test]
async fn reordering_the_variants_of_a_product_also_reorders_them_in_its_sale() {
    let shop = Shop::start().await;
    let (parent, sizes) = shop.runner().await;
    let sale = shop.sale_of_sizes(&parent, &sizes, HOUR_MS).await;
    let sort = async |order: &[usize]| {
        let ids: Vec<_> = order.iter().map(|at| &sizes[*at]["id"]).collect();
        shop.patch(PRODUCTS, &parent, json!({ "variants": ids })).await
    };
    for wrong in [&[][..], &[0, 1], &[0, 1, 1], &[0, 1, 2, 2]] {
        is_invalid(&sort(wrong).await, "/variants", "not_its_variants");
    }
    let sorted = |field: &str| json!([2, 0, 1].map(|at| json!({ field: sizes[at]["id"] })));
    has(&sort(&[2, 0, 1]).await.is(200)["variants"], &sorted("id"));
    has(&shop.sale(&sale).await["variants"], &sorted("product_id"));
}
