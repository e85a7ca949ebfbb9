//! The outcome of a draw, and what staff can do with its line.

use futures_util::future::join_all;

use crate::sales::line::drawn;
use crate::scenario::*;

const ENTRIES: &str = "/v1/admin/waitlist-entries";

async fn read(shop: &Shop, sale: &Value, rest: &str) -> Reply {
    shop.site.get(&path(sale, "/v1/sales", &format!("/draw/outcome{rest}"))).send().await
}

/// A draw that customers 1 to `entrants` have entered.
async fn entered(shop: &Shop, units: u64, entrants: u128) -> Value {
    let sale = shop.draw(&shop.lamp(json!({})).await, units).await;
    let body = json!({ "quantity": 1, "address": address() });
    for number in 1..=entrants {
        let to = path(&sale, "/v1/sales", "/waitlist-entries");
        shop.send("POST", &to, &shop.site.customer(number), &body).await.is(201);
    }
    sale
}

/// Opens the sale, waits for the draw, and returns the entries sorted by place.
async fn open(shop: &Shop, sale: &Value) -> Vec<Value> {
    advance(&shop.site, 3_600).await;
    drawn(shop, sale).await;
    let list = shop.get(&path(sale, SALES, "/waitlist-entries?limit=100")).await;
    let mut entries = list["data"].as_array().unwrap().clone();
    entries.sort_by_key(|it| it["place"].as_u64());
    entries
}

#[tokio::test]
async fn the_draw_outcome_has_the_documented_shape_and_a_paginated_list_of_entrant_results() {
    let shop = Shop::start().await;
    let sale = entered(&shop, 2, 4).await;
    read(&shop, &sale, "").await.is_problem(404, "not_found");
    let entries = open(&shop, &sale).await;
    let reply = read(&shop, &sale, "").await;
    assert!(reply.header("cache-control").unwrap().contains("public"));
    let first = reply.is(200);
    let expected = json!({
        "object": "draw_outcome", "sale_id": sale["id"], "state": "serving",
        "terms": { "opens_at": sale["opens_at"], "price": sale["price"], "per_customer_limit": 2, "pay_within_seconds": 43_200 },
        "changes": [], "earlier_draws": [], "reached": 2,
        "units": { "at_freeze": 2, "added": 0, "withdrawn": 0, "to_the_draw": 2, "to_others": 0, "free": 0, "past_entrants": 0 },
        "fates": { "holding": 2, "paid": 0, "unpaid": 0, "left": 0, "over_limit": 0, "waiting": 0, "removed_by_shop": 0 },
    });
    has(&first, &expected);
    shop.lamp(json!({})).await;
    assert_eq!(read(&shop, &sale, "").await.is(200), first, "other writes leave it as it is");

    shop.act(ORDERS, &json!({ "id": entries[0]["order_id"] }), "/cancellations", json!({}))
        .await
        .is(201);
    let old = read(&shop, &sale, &format!("/places?revision={}", first["revision"])).await.is(200);
    has(
        &old,
        &json!({ "revision": first["revision"], "data": [{ "fate": "holding" }, { "fate": "holding" }] }),
    );
    let page = read(&shop, &sale, "/places?limit=2").await.is(200);
    let places = json!([{ "place": 0, "quantity": 1, "fate": "removed_by_shop" }, { "place": 1, "quantity": 1, "fate": "holding" }]);
    assert_eq!(page["data"], places);
    let rest =
        read(&shop, &sale, &format!("/places?cursor={}", page["next_cursor"].as_str().unwrap()))
            .await
            .is(200);
    has(
        &rest,
        &json!({ "data": [{ "place": 2 }], "next_cursor": null, "revision": page["revision"] }),
    );
    assert!(page["revision"].as_u64() > first["revision"].as_u64());
    read(&shop, &sale, "/places?cursor=AAAA").await.is_problem(400, "cursor_invalid");
    read(&shop, &sale, "/places?limit=1001").await.is_problem(422, "validation_failed");

    shop.act(SALES, &sale, "/cancellations", json!({ "reason": "No stock." })).await.is(201);
    let crowd = join_all((0..20).map(|_| read(&shop, &sale, "?consistency=linearizable"))).await;
    for reply in crowd {
        has(&reply.is(200), &json!({ "state": "called_off", "fates": { "removed_by_shop": 3 } }));
    }
}

#[tokio::test]
async fn the_outcome_of_a_draw_with_hidden_stock_is_withheld_until_the_sale_closes() {
    let shop = Shop::start().await;
    let sale = entered(&shop, 1, 1).await;
    shop.patch(SALES, &sale, json!({ "disclosure": "bucketed" })).await.is(200);
    open(&shop, &sale).await;
    for rest in ["", "/places"] {
        read(&shop, &sale, rest).await.is_problem(409, "not_disclosed");
    }
    shop.act(SALES, &sale, "/closures", json!({})).await.is(201);
    has(&read(&shop, &sale, "").await.is(200), &json!({ "state": "closed", "reached": 1 }));
}

#[tokio::test]
async fn the_x_draw_interventions_header_can_make_staff_actions_that_affect_a_draw_fail_with_409() {
    let shop = Shop::start().await;
    let sale = entered(&shop, 1, 2).await;
    let order = json!({ "id": open(&shop, &sale).await[0]["order_id"] });
    let admin = shop.site.admin();
    let ask = |to: String| shop.site.post(&to).token(&admin).key("once").json(&json!({}));
    let cancel = || ask(path(&order, ORDERS, "/cancellations"));

    let refused = cancel().header("x-draw-interventions", "refuse").send().await;
    let expected =
        json!({ "sale_id": sale["id"], "causes": ["removed_by_shop"], "executed": "no" });
    has(&refused.is_problem(409, "draw_intervention"), &expected);
    has(&shop.get(&path(&order, ORDERS, "")).await, &json!({ "status": "payment_pending" }));
    let wrong = cancel().header("x-draw-interventions", "no").send().await;
    is_invalid(&wrong, "/header/X-Draw-Interventions", "invalid");
    let proposes_nothing = ask("/v1/admin/mail-tests".to_owned());
    let wrong = proposes_nothing.header("x-draw-interventions", "no").send().await;
    is_invalid(&wrong, "/header/X-Draw-Interventions", "invalid");

    let pause = ask(path(&sale, SALES, "/pauses")).header("x-draw-interventions", "refuse");
    has(&pause.send().await.is_problem(409, "draw_intervention"), &json!({ "causes": ["acts"] }));
    cancel().send().await.is(201);
    cancel().header("x-draw-interventions", "refuse").send().await.is(201);
}

#[tokio::test]
async fn staff_can_list_and_export_a_waitlist_and_remove_an_entry_with_a_reason() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let sale = entered(&shop, 1, 2).await;
    let entry = ann.join(&sale, 1).await;
    ann.mails().await;
    let remove = async |reason: &str| {
        shop.act(ENTRIES, &entry, "/removals", json!({ "reason": reason })).await
    };
    for wrong in [" ", &"x".repeat(201)] {
        remove(wrong).await.is_problem(422, "validation_failed");
    }
    let reason = "@<b>Many accounts</b>";
    let removed = json!({ "id": entry["id"], "status": "closed", "reason": "removed_by_shop", "removal_reason": reason });
    has(&remove(reason).await.is(201), &removed);
    remove(reason).await.is_problem(409, "not_waiting");
    ann.mail().await.says(&["We have removed your place in line for Drop", reason]);
    has(&ann.get("/v1/waitlist-entries", &entry).await, &removed);
    ann.try_join(&sale, 1).await.is_problem(409, "entry_removed");

    let list = path(&sale, SALES, "/waitlist-entries");
    has(&shop.get(&format!("{list}?customer_id={}", ann.id)).await["data"], &json!([removed]));
    let page = shop.get(&format!("{list}?limit=2&order=asc")).await;
    let rest = format!("{list}?order=asc&cursor={}", page["next_cursor"].as_str().unwrap());
    has(&shop.get(&rest).await["data"], &json!([{ "id": entry["id"], "place": null }]));
    ann.send("GET", &list, Value::Null).await.is_problem(403, "permission_denied");

    let places: Vec<_> = open(&shop, &sale).await.iter().map(|it| it["place"].clone()).collect();
    assert_eq!(places, [0, 1, 2]);
    let export = async |query: &str| {
        shop.site
            .get(&format!("/v1/admin/exports/waitlist-entries{query}"))
            .token(&shop.site.admin())
            .send()
            .await
    };
    is_invalid(&export("").await, "/query/sale_id", "required");
    let file = export(&format!("?sale_id={}", sale["id"].as_str().unwrap())).await;
    let file = String::from_utf8(crate::files::whole(&file)).unwrap();
    assert!(file.starts_with("entry_id,sale_id,customer_id,status,quantity,place,"), "{file}");
    assert!(
        file.lines().count() == 4 && file.contains(&format!("removed_by_shop,'{reason}")),
        "{file}"
    );
}

#[tokio::test]
async fn staff_changes_that_disadvantage_draw_entrants_are_mailed_to_them_and_listed_publicly() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let (parent, sizes) = shop.runner().await;
    let variants: Vec<_> =
        sizes.iter().map(|it| json!({ "product_id": it["id"], "units": 2 })).collect();
    let body = json!({
        "product_id": parent["id"], "title": "Drop", "variants": variants,
        "opens_at": shop.site.instant(HOUR_MS / 2), "opening": { "mode": "draw" },
    });
    let sale = shop.send("POST", SALES, &shop.site.admin(), &body).await.is(201);
    let size = json!({ "id": sale["variants"][1]["sale_id"] });
    let ships = |amount: i64| {
        let fee = json!({ "amount": amount, "currency": sale["price"]["currency"] });
        json!({ "shipping": [{ "countries": ["DE"], "fee": fee }] })
    };
    shop.set_profile(ships(500)).await;
    let entries = path(&size, "/v1/sales", "/waitlist-entries");
    ann.send("POST", &entries, json!({ "quantity": 1, "address_later": true })).await.is(201);
    shop.forget_mails().await;

    shop.patch("/v1/admin/products", &sizes[1], json!({ "options": { "Size": "36" } }))
        .await
        .is(200);
    ann.mail().await.says(&["The item has changed. It is now: ", "36", "You keep your place"]);
    shop.act(SALES, &size, "/allotments", json!({ "delta": -1 })).await.is(201);
    ann.mail().await.says(&["The draw has fewer items: 1."]);
    shop.set_profile(ships(50_000)).await;
    ann.mail().await.says(&["now costs more to some countries", "Germany"]);
    let mut elsewhere = ships(500);
    elsewhere["shipping"][0]["fee"]["currency"] = "CHF".into();
    is_invalid(
        &shop.patch_at("/v1/shop", "/v1/admin/shop", elsewhere).await,
        "/shipping",
        "would_end_places",
    );
    shop.patch(SALES, &sale, json!({ "opens_at": shop.site.instant(HOUR_MS - 60_000) }))
        .await
        .is(200);
    ann.mail().await.says(&["Subject: Drop", "is postponed to"]);
    shop.act(SALES, &sale, "/pauses", json!({})).await.is(201);
    ann.has_no_mail().await;
    open(&shop, &size).await;
    ann.mail().await.says(&["is paused, so nobody is served yet"]);

    shop.patch(SALES, &sale, json!({ "disclosure": "hidden" })).await.is(200);
    shop.patch("/v1/admin/products", &parent, json!({ "draft": true })).await.is(200);
    let acts = ["item", "units_withdrawn", "shipping", "pause", "pause"]
        .map(|it| json!({ "kind": it, "count": 1 }));
    has(&read(&shop, &size, "?consistency=linearizable").await.is(200)["acts"], &json!(acts));
    let page = shop.site.get(&path(&sale, "/sales", "/draw")).send().await;
    let page = String::from_utf8_lossy(&page.body);
    assert!(page.contains("It changed the item or its terms."), "{page}");
}

#[tokio::test]
async fn a_buyer_is_notified_when_an_order_by_staff_ends_their_waitlist_entry() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let sale = shop
        .site
        .sale_of(&lamp, json!({ "units": 1, "waitlist": true, "per_customer_limit": 2 }))
        .await;
    ann.join(&sale, 2).await;
    shop.forget_mails().await;
    let lines = json!([{ "sale_id": sale["id"], "quantity": 1 }]);
    let order = json!({ "customer_id": ann.id.to_string(), "lines": lines, "address": address() });
    shop.send("POST", ORDERS, &shop.site.admin(), &order).await.is(201);
    let mails = format!("{:?}", ann.mails().await);
    assert!(mails.contains("so your place in line has ended"), "{mails}");
}
