//! What pages show of drafts, prices and pick-ups.

use super::Browser;
use super::console::staff;
use crate::scenario::*;

/// Returns everything that a visitor can read about the catalogue, and about `objects`.
async fn public(shop: &Shop, objects: &[&Value]) -> String {
    let mut paths = ["/", "/sitemap.xml", "/v1/products", "/v1/sales"].map(str::to_owned).to_vec();
    for object in objects {
        paths.extend(
            ["/products", "/v1/products", "/sales", "/v1/sales"].map(|list| path(object, list, "")),
        );
    }
    let mut all = String::new();
    for path in paths {
        let reply = shop.site.get(&path).send().await;
        if reply.status == 200 {
            all.push_str(&String::from_utf8_lossy(&reply.body));
        }
    }
    all
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_of_a_draft_is_public_until_it_is_published() {
    for is_published in [false, true] {
        let shop = Shop::start().await;
        let (parent, _) = shop.runner().await;
        let product = || shop.site.get(&path(&parent, "/v1/products", "")).send();
        let version = product().await.is(200)["version"].take();
        let body = json!({
            "product_id": parent["id"], "title": "Aurora", "draft": true, "restock": true, "opens_at": shop.site.instant(0),
            "variants": [{ "options": { "Size": "Giant" }, "units": 3 }],
        });
        let sale = shop.send("POST", SALES, &shop.site.admin(), &body).await.is(201);
        let variant = json!({ "id": sale["variants"][0]["product_id"] });
        let secrets =
            ["Aurora", "Giant", sale["id"].as_str().unwrap(), variant["id"].as_str().unwrap()];
        let objects = [&parent, &variant, &sale, &size(&sale, 0)];
        let seen = public(&shop, &objects).await;
        assert_eq!(secrets.map(|it| seen.contains(it)), [false; 4]);
        assert_eq!(product().await.is(200)["version"], version);
        for (list, object) in [("/v1/products", &variant), ("/v1/sales", &sale)] {
            shop.site.get(&path(object, list, "/events")).send().await.is_problem(404, "not_found");
        }

        if is_published {
            shop.patch(SALES, &sale, json!({ "draft": false })).await.is(200);
        } else {
            shop.act(SALES, &sale, "/closures", json!({})).await.is(201);
        }
        let seen = public(&shop, &objects).await;
        assert_eq!(secrets.map(|it| seen.contains(it)), [is_published; 4]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_console_shows_the_prices_that_buyers_pay_and_asks_what_a_new_one_applies_to() {
    let shop = Shop::start().await;
    let (parent, sizes) = shop.runner().await;
    let sale = shop.sale_of_sizes(&parent, &sizes, 0).await;
    let mut admin = staff(&shop.site, firstcome_domain::Role::Admin);
    let page = path(&parent, "/console/products", "");
    let pages = ["/console/products", &page, &path(&sale, "/console/sales", "")];
    for page in pages {
        admin.open(page).await;
        admin.shows("₩15,000 – ₩17,000");
    }

    let edit = format!("{page}/edit");
    for (scope, status) in [("", 422), ("all", 200)] {
        admin.open(&edit).await;
        admin.submit(&edit, &[("price", "9000"), ("price_applies_to", scope)]).await;
        admin.go_on().await;
        assert_eq!(admin.status, status, "{}", admin.page);
    }
    for page in pages {
        admin.open(page).await;
        admin.shows("₩9,000");
        admin.lacks("₩17,000");
    }
    let order = shop.person("ann").await.order(&[line_of(&size(&sale, 2), 1)]).await;
    assert_eq!(order["total"], won(9_000));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pick_up_beside_a_parcel_is_listed_until_staff_hand_it_over() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lines =
        [line_of(&shop.lamp(json!({})).await, 1), line_of(&shop.site.product("Bread", 1).await, 1)];
    let order = ann.buy(&lines).await;
    shop.act(ORDERS, &order, "/shipments", json!({})).await.is(201);
    let waiting = async || shop.get("/v1/admin/orders?to_hand_over=true").await["data"].take();
    has(&waiting().await, &json!([{ "id": order["id"] }]));

    let mut admin = staff(&shop.site, firstcome_domain::Role::Admin);
    let page = path(&order, "/console/orders", "");
    admin.open(&page).await;
    admin.submit(&format!("{page}/handovers"), &[]).await;
    admin.shows("Handed over");
    assert_eq!(waiting().await, json!([]));
    let after = ann.get("/v1/orders", &order).await;
    has(&after, &json!({ "status": "shipping", "lines": [{}, { "handed_over": true }] }));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_late_cancellation_of_a_ticket_goes_to_staff() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let order = ann.buy(&[line_of(&shop.site.product("Ticket", 1).await, 1)]).await;
    shop.forget_mails().await;
    advance(&shop.site, 60 * DAY).await;
    let mut buyer = Browser::of_customer(&shop.site, ann.id.get());
    buyer.open(&path(&order, "/orders", "")).await;
    buyer.shows("Ask the shop to cancel");
    assert_eq!(ann.act(&order, "/cancellations", json!({})).await.is(201)["status"], "paid");
    ann.mail().await.says(&["It is not canceled yet"]).lacks(&["packed"]);
    assert_eq!(refunded(&shop, &order).await, 0);
}
