//! Variants, and a sale over them.

use serde_json::{Value, json};

use super::{ANN, BO, Sneakers, eur, has, invalid};
use crate::clock::advance;
use crate::site::{Reply, path};

const PRODUCTS: &str = "/v1/admin/products";

impl Sneakers {
    /// A parent and its sizes 41, 42 and 43, with 5 units each. The last has a price of its own.
    async fn runner(&self) -> (Value, Vec<Value>) {
        let parent = self.site.product_of("Runner", 0, &json!({ "price": eur(12_900) })).await;
        let mut sizes = Vec::new();
        for size in ["41", "42", "43"] {
            let mut body = json!({
                "parent_id": parent["id"], "options": { "Size": size }, "stock": 5,
                "sku": format!("RUN-{size}"),
            });
            if size == "43" {
                body["price"] = eur(13_900);
            }
            sizes.push(self.staff(PRODUCTS, body).await.is(201));
        }
        (parent, sizes)
    }

    async fn sell(&self, parent: &Value, sizes: &[&Value], units: u64, limit: u32) -> Reply {
        let variants = sizes.iter().map(|size| json!({ "product_id": size["id"], "units": units }));
        let body = json!({
            "product_id": parent["id"], "title": "Drop", "variants": variants.collect::<Vec<_>>(),
            "opens_at": self.site.instant(-1000), "per_customer_limit": limit, "waitlist": true,
        });
        self.staff("/v1/admin/sales", body).await
    }

    /// An open sale over all sizes, the largest first.
    async fn drop_of(&self, units: u64, limit: u32) -> Value {
        let (parent, sizes) = self.runner().await;
        self.sell(&parent, &sizes.iter().rev().collect::<Vec<_>>(), units, limit).await.is(201)
    }

    /// Orders one unit of each of these variants of a sale.
    async fn buy(&self, user: u128, sale: &Value, variants: &[usize]) -> Reply {
        let line =
            |at: &usize| json!({ "sale_id": sale["variants"][at]["sale_id"], "quantity": 1 });
        let lines: Vec<_> = variants.iter().map(line).collect();
        self.buyer(user, "/v1/orders", json!({ "lines": lines })).await
    }

    async fn buy_from_stock(&self, product: &Value) -> Reply {
        let lines = json!([{ "product_id": product["id"], "quantity": 1 }]);
        self.buyer(ANN, "/v1/orders", json!({ "lines": lines })).await
    }

    async fn act(&self, list: &str, object: &Value, step: &str) -> Value {
        self.staff(&path(object, &format!("/v1/admin/{list}"), step), json!({})).await.is(201)
    }
}

fn sale_path(variant: &Value, prefix: &str, rest: &str) -> String {
    format!("{prefix}/sales/{}{rest}", variant["sale_id"].as_str().unwrap())
}

#[tokio::test]
async fn variants_inherit_their_products_name_and_price_and_are_not_listed_separately() {
    let shop = Sneakers::start().await;
    let (parent, sizes) = shop.runner().await;
    has(&sizes[0], &json!({ "name": "Runner", "parent_id": parent["id"], "price": eur(12_900) }));
    let changed = shop.edit(&parent, json!({ "name": "Racer", "price": eur(9_900) })).await.is(200);
    let variants = json!([
        { "id": sizes[0]["id"], "options": { "Size": "41" }, "sku": "RUN-41", "price": eur(9_900) },
        { "stock": { "available": 5 } },
        { "price": eur(13_900) },
    ]);
    let shown = json!({ "status": "available", "stock": { "stocked": 0 }, "variants": variants });
    has(&changed, &shown);
    for query in ["", "?q=racer", "?status=available"] {
        has(&shop.read(&format!("/v1/products{query}")).await["data"], &json!([shown]));
    }
    shop.buy_from_stock(&parent).await.is_problem(409, "variant_required");
    let line = json!({ "name": "Racer", "options": { "Size": "42" }, "sku": "RUN-42" });
    has(&shop.buy_from_stock(&sizes[1]).await.is(201)["lines"], &json!([line]));

    shop.edit(&sizes[0], json!({ "status": "discontinued" })).await.is(200);
    shop.edit(&parent, json!({ "status": "discontinued" })).await.is(200);
    shop.buy_from_stock(&sizes[1]).await.is_problem(409, "product_discontinued");
    let again = shop.edit(&parent, json!({ "status": "available" })).await.is(200);
    let statuses = ["discontinued", "available", "available"].map(|it| json!({ "status": it }));
    has(&again["variants"], &json!(statuses));
}

#[tokio::test]
async fn an_invalid_variant_is_refused_with_an_error_that_names_the_field() {
    let shop = Sneakers::start().await;
    let (parent, sizes) = shop.runner().await;
    let stocked = shop.site.product("Lamp", 1).await;
    for (field, value, error) in [
        ("options", json!({ "Size": "42" }), "/options duplicate"),
        ("options", json!({}), "/options out_of_range"),
        ("options", json!({ "Size": " " }), "/options required"),
        ("options", Value::Null, "/options required"),
        ("name", json!("Other"), "/name inherited"),
        ("price", json!({ "amount": 1, "currency": "KRW" }), "/price/currency invalid"),
        ("parent_id", sizes[0]["id"].clone(), "/parent_id is_variant"),
        ("parent_id", stocked["id"].clone(), "/parent_id has_stock"),
    ] {
        let mut body = json!({ "parent_id": parent["id"], "options": { "Size": "9" }, "stock": 1 });
        body[field] = value;
        assert_eq!(invalid(&shop.staff(PRODUCTS, body).await), error);
    }
    assert_eq!(invalid(&shop.edit(&sizes[0], json!({ "draft": true })).await), "/draft inherited");
    let taken = shop.edit(&stocked, json!({ "sku": "RUN-41" })).await.is_problem(409, "sku_taken");
    assert_eq!(taken["product_id"], sizes[0]["id"]);
    shop.edit(&sizes[0], json!({ "sku": null })).await.is(200);
    shop.edit(&stocked, json!({ "sku": "RUN-41" })).await.is(200);
    let adjust = path(&parent, PRODUCTS, "/stock-adjustments");
    let more = shop.staff(&adjust, json!({ "delta": 1, "reason": "found" })).await;
    more.is_problem(409, "variant_required");

    let sell = async |named: &[&Value], units| shop.sell(&parent, named, units, 1).await;
    assert_eq!(invalid(&sell(&[], 1).await), "/variants out_of_range");
    assert_eq!(invalid(&sell(&[&stocked], 1).await), "/variants/0/product_id not_a_variant");
    assert_eq!(
        invalid(&sell(&[&sizes[0], &sizes[0]], 1).await),
        "/variants/1/product_id duplicate"
    );
    sell(&[&sizes[0]], 6).await.is_problem(409, "not_enough_units");
    assert_eq!(shop.read("/v1/sales").await["data"], json!([]));
}

#[tokio::test]
async fn the_per_customer_limit_applies_across_all_sizes() {
    let shop = Sneakers::start().await;
    let sale = shop.drop_of(2, 1).await;
    let variants = json!([
        { "options": { "Size": "43" }, "price": eur(13_900) },
        { "options": { "Size": "42" }, "price": eur(12_900) },
        { "options": { "Size": "41" }, "stock": { "available": 2 } },
    ]);
    has(&sale, &json!({ "state": "open", "stock": { "available": 6 }, "variants": variants }));
    has(&shop.read("/v1/sales").await["data"], &json!([{ "id": sale["id"] }]));
    shop.site.order(ANN, "all", &sale, 1).send().await.is_problem(409, "variant_required");

    shop.buy(ANN, &sale, &[0, 1]).await.is_problem(409, "limit_reached");
    let order = shop.buy(ANN, &sale, &[0]).await.is(201);
    shop.buy(ANN, &sale, &[1]).await.is_problem(409, "already_holding");
    shop.act("orders", &order, "/settlements").await;
    shop.buy(ANN, &sale, &[1]).await.is_problem(409, "limit_reached");
    shop.act("orders", &order, "/refunds").await;
    shop.buy(ANN, &sale, &[1]).await.is(201);
    advance(&shop.site, 3_600).await;
    shop.buy(ANN, &sale, &[2]).await.is(201);
}

#[tokio::test]
async fn the_sizes_of_a_sale_have_separate_stock_but_share_its_purchase_limit_and_state() {
    let shop = Sneakers::start().await;
    let sale = shop.drop_of(1, 3).await;
    let own = path(&sale, "/v1/sales", "");
    let first = &sale["variants"][0];
    let order = shop.buy(ANN, &sale, &[0, 1, 2]).await.is(201);
    has(&shop.read(&own).await, &json!({ "state": "sold_out", "stock": { "held": 3 } }));
    let events = shop.read("/v1/admin/events?after=0&limit=100").await;
    let sold_out =
        events["data"].as_array().unwrap().iter().filter(|it| it["type"] == "sale.sold_out");
    let of_whole = sold_out.map(|it| it.to_string().contains(sale["id"].as_str().unwrap()));
    assert_eq!(of_whole.collect::<Vec<_>>(), [false, false, false, true]);
    let line = sale_path(first, "/v1", "/waitlist-entries");
    shop.buyer(BO, &line, json!({ "quantity": 1 })).await.is(201);

    let alone = shop.staff(&sale_path(first, "/v1/admin", "/pauses"), json!({})).await;
    assert_eq!(alone.is_problem(409, "part_of_sale")["sale_id"], sale["id"]);
    shop.act("sales", &sale, "/pauses").await;
    shop.act("orders", &order, "/cancellations").await;
    shop.buy(3, &sale, &[2]).await.is_problem(409, "sale_paused");
    let resumed = shop.act("sales", &sale, "/resumptions").await;
    let states = ["sold_out", "open", "open"].map(|state| json!({ "state": state }));
    has(&resumed, &json!({ "stock": { "held": 1, "waiting": 0 }, "variants": states }));

    shop.patch(&path(&sale, "sales", ""), json!({ "per_customer_limit": 1 })).await.is(200);
    shop.buy(3, &sale, &[1, 2]).await.is_problem(409, "limit_reached");
    shop.act("sales", &sale, "/closures").await;
    shop.buy(3, &sale, &[2]).await.is_problem(409, "sale_closed");
    let product =
        shop.read(&format!("/v1/products/{}", sale["product_id"].as_str().unwrap())).await;
    let left = [5, 5, 4].map(|units| json!({ "stock": { "available": units } }));
    has(&product["variants"], &json!(left));
}

#[tokio::test]
async fn staff_see_the_orders_of_all_sizes_under_the_sale() {
    let shop = Sneakers::start().await;
    let sale = shop.drop_of(2, 2).await;
    let id = sale["id"].as_str().unwrap();
    let product = sale["product_id"].as_str().unwrap();
    let paid = shop.buy(ANN, &sale, &[0, 1]).await.is(201);
    shop.act("orders", &paid, "/settlements").await;
    let unpaid = shop.buy(BO, &sale, &[2]).await.is(201);
    for filter in [format!("sale_id={id}"), format!("product_id={product}")] {
        let orders = shop.read(&format!("/v1/admin/orders?{filter}")).await;
        has(&orders["data"], &json!([{ "id": unpaid["id"] }, { "id": paid["id"] }]));
    }
    let totals = shop.read(&format!("/v1/admin/sales/{id}/totals")).await;
    has(&totals, &json!({ "orders": 1, "paid": eur(26_800) }));
    let extend = format!("/v1/admin/sales/{id}/extensions");
    shop.staff(&extend, json!({ "add_seconds": 3_600 })).await.is(201);
    advance(&shop.site, 1_800).await;
    let order = shop.read(&path(&unpaid, "/v1/admin/orders", "")).await;
    assert_eq!(order["status"], "payment_pending");
    for export in ["orders", "products"] {
        let ask = shop.site.get(&format!("/v1/admin/exports/{export}")).token(&shop.site.admin());
        let file = String::from_utf8(ask.send().await.body).unwrap();
        let line = file.lines().find(|line| line.contains("RUN-42")).unwrap();
        assert!(line.contains("Size: 42"), "{line}");
    }
}

#[tokio::test]
async fn a_draft_product_and_its_sale_are_visible_only_to_staff() {
    let shop = Sneakers::start().await;
    let sale = shop.drop_of(2, 1).await;
    let parent = json!({ "id": sale["product_id"] });
    let first = &sale["variants"][0];
    let size = json!({ "id": first["product_id"] });
    let ann = shop.site.customer(ANN);
    let wishlist = "/v1/me/wishlist";
    let wish = shop.site.ask("PUT", &path(&size, wishlist, "")).token(&ann);
    wish.json(&json!({ "quantity": 1 })).send().await.is(200);
    shop.edit(&parent, json!({ "draft": true, "sale_only": true })).await.is(200);
    assert_eq!(shop.site.get(wishlist).token(&ann).send().await.is(200)["data"], json!([]));
    shop.buyer(ANN, "/v1/me/wishlist/orders", json!({})).await.is_problem(409, "wishlist_empty");
    for hidden in [
        path(&parent, "/v1/products", ""),
        path(&size, "/v1/products", "/stock"),
        path(&sale, "/v1/sales", ""),
        sale_path(first, "/v1", "/stock"),
    ] {
        shop.site.get(&hidden).send().await.is_problem(404, "not_found");
        shop.read(&hidden).await;
    }
    shop.site.get(&path(&sale, "/v1/sales", "/events")).send().await.is_problem(404, "not_found");
    for list in ["/v1/products", "/v1/sales"] {
        assert_eq!(shop.site.get(list).send().await.is(200)["data"], json!([]));
        has(&shop.read(list).await["data"], &json!([{}]));
    }
    shop.buy(ANN, &sale, &[0]).await.is_problem(404, "not_found");

    shop.edit(&parent, json!({ "draft": false })).await.is(200);
    shop.buy_from_stock(&size).await.is_problem(409, "sale_only");
    shop.buy(ANN, &sale, &[0]).await.is(201);
}

#[tokio::test]
async fn a_sale_is_sold_out_when_only_units_of_a_discontinued_size_remain() {
    let shop = Sneakers::start().await;
    let sale = shop.drop_of(1, 2).await;
    let size = json!({ "id": sale["variants"][2]["product_id"] });
    shop.edit(&size, json!({ "status": "discontinued" })).await.is(200);
    shop.buy(ANN, &sale, &[0, 1]).await.is(201);
    assert_eq!(shop.read(&path(&sale, "/v1/sales", "")).await["state"], "sold_out");
}
