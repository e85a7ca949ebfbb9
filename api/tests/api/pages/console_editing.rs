//! Edits of products, sales and settings, and what their previews say.

use firstcome_domain::Role;
use serde_json::json;

use super::catalogue::{
    HOUR_MS, act, change, draw_of, eur, join, paid, product, read, sale_in_sizes, sale_now,
    sale_of, shop, size, staff,
};
use crate::back_office::{step, text};
use crate::site::path;

const TWO_GET_MAIL: &str = "2 people in line will get a mail.";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_edit_preview_shows_how_many_entrants_will_be_mailed_about_the_change() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Admin);
    let lamp = product(&site, "Lamp", 5, json!({})).await;
    let draw = draw_of(&site, &lamp).await;
    change(&site, "products", &lamp, json!({ "sale_only": false })).await;
    for user in 1..=2 {
        join(&site, user, &draw, 1).await;
    }
    let later = site.instant(2 * HOUR_MS);
    let end = site.instant(9 * HOUR_MS);
    let sale = path(&draw, "/console/sales", "/edit");
    let product = path(&lamp, "/console/products", "/edit");
    for (page, field, value, is_mailed) in [
        (&*sale, "price", "129", true),
        (&sale, "per_customer_limit", "1", true),
        (&sale, "pay_within_seconds", "600", true),
        (&sale, "opens_at", &*later, true),
        (&sale, "closes_at", &end, true),
        (&sale, "title", "Other", false),
        (&product, "price", "129", true),
        (&product, "ships_from", "2031-06-01", true),
        (&product, "no_shipping", "true", true),
        (&product, "returnable", "false", true),
        (&product, "cancel_until", &end, true),
        (&product, "draft", "true", true),
        (&product, "status", "discontinued", true),
        // No mail is sent, because nobody is waiting for the product's general stock.
        (&product, "sale_only", "true", false),
        (&product, "name", "Other", false),
        ("/console/settings", "pay_within_seconds", "600", false),
        ("/console/settings", "pay_within_seconds", "86400", true),
        ("/console/system-settings", "pay_attempts", "2", false),
    ] {
        admin.fill_in(page, &[(field, value)]).await;
        admin.shows("What will change");
        assert_eq!(admin.page.contains(TWO_GET_MAIL), is_mailed, "{page} {field}: {}", admin.page);
    }
    admin.open("/console/shop/delivery").await;
    admin.shows("People in line: 2. Each gets a mail if you change the fee");
    admin.open(&path(&draw, "/console/sales", "")).await;
    admin.shows("2 people in line will lose their places and get a mail.");
    admin.shows("the units that are left (now 5) can be bought at once");
    admin.language = "ko";
    admin.fill_in(&sale, &[("price", "129")]).await;
    admin.shows("대기 중인 2명에게 메일이 발송됩니다.");

    // A sale with its own payment deadline and price is unaffected by the shop's and the product's.
    admin.language = "en";
    change(&site, "sales", &draw, json!({ "pay_within_seconds": 600, "price": eur(1000) })).await;
    change(&site, "products", &lamp, json!({ "sale_only": true })).await;
    for (page, field) in [("/console/settings", "pay_within_seconds"), (&product, "price")] {
        admin.fill_in(page, &[(field, "700")]).await;
        admin.lacks("get a mail");
    }
    admin.open_until(&path(&draw, "/console/sales", ""), "10 minutes").await;
    admin.lacks("can be bought at once");
    change(&site, "products", &lamp, json!({ "draft": true })).await;
    admin.open(&path(&lamp, "/console/products", "")).await;
    admin.shows(TWO_GET_MAIL);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_product_edit_preview_counts_the_affected_waitlist_entries_and_unshipped_orders() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Operator);
    let lamp = product(&site, "Lamp", 5, json!({ "waitlist": true })).await;
    let sale = sale_of(&site, &lamp, json!({ "sale_only": false })).await;
    paid(&site, 1, &[(&sale, 1)]).await;
    step(&site, &paid(&site, 2, &[(&sale, 1)]).await, "shipments", json!({})).await;
    let ask = site.post(&path(&lamp, "/v1/products", "/waitlist-entries")).token(&site.customer(3));
    ask.key("k").json(&json!({ "quantity": 1, "address_later": true })).send().await.is(201);
    let page = path(&lamp, "/console/products", "/edit");
    for entered in [("sale_only", "true"), ("price", "20"), ("ships_from", "2031-06-01")] {
        admin.fill_in(&page, &[entered]).await;
        admin.shows("1 person in line will get a mail.");
    }
    admin.shows("1 order that is not shipped gets the new date, and its buyer a mail.");
    admin.lacks("Existing orders keep the terms");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_price_preview_lists_which_sales_take_the_new_price_and_which_keep_their_own() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Admin);
    let lamp = product(&site, "Lamp", 20, json!({})).await;
    let form = path(&lamp, "/console/products", "");
    let opens_at = site.instant(HOUR_MS);
    let mut sales = Vec::new();
    for (title, price) in [("Empty", ""), ("Same", "12.90"), ("Own <b>", "9.90")] {
        admin.open(&format!("/console/sales/new?product_id={}", text(&lamp, "id"))).await;
        let entered = [
            ("product_id", text(&lamp, "id")),
            ("title", title),
            ("units", "1"),
            ("price", price),
            ("opens_at", &opens_at),
        ];
        admin.submit("/console/sales", &entered).await;
        assert_eq!(admin.page.contains("Follows the product"), price != "9.90", "{}", admin.page);
        sales.push(json!({ "id": admin.path.rsplit('/').next() }));
    }
    sale_of(&site, &lamp, json!({ "title": "Open" })).await;

    // This form is made before the product's price changes, and sent after it.
    let mut other = staff(&site, Role::Admin);
    let editor = path(&sales[0], "/console/sales", "/edit");
    other.open(&editor).await;
    admin.fill_in(&format!("{form}/edit"), &[("price", "129")]).await;
    admin.shows("The sale “Empty” takes the new price.");
    admin.shows("The sale “Same” takes the new price.");
    admin.shows("The sale “Own &lt;b&gt;” keeps its own price: €9.90.");
    admin.shows("The sale “Open” keeps its own price: €12.90.");
    admin.go_on().await;
    admin.shows("A sale of this product would keep its old price.");
    admin
        .fill_in(&format!("{form}/edit"), &[("price", "129"), ("price_applies_to", "product")])
        .await;
    admin.go_on().await;
    other.submit(&editor, &[("price", "12.90"), ("title", "Renamed")]).await;
    other.lacks("name=\"price\"");
    other.go_on().await;
    assert_eq!(other.status, 412);
    other.submit(&editor, &[("price", "129,00"), ("title", "Renamed")]).await;
    other.go_on().await;
    let sale = sale_now(&site, &sales[0]).await;
    assert_eq!((text(&sale, "title"), &sale["price"]["amount"]), ("Renamed", &json!(12_900)));
    assert_eq!(sale["follows_product"], true);

    admin.fill_in(&editor, &[("price", "100")]).await;
    admin.shows("From now on, this sale keeps its own price");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_console_can_edit_an_open_sale_but_changes_its_price_only_while_it_is_paused() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Operator);
    let shoe = product(&site, "Shoe", 0, json!({})).await;
    let sale = sale_in_sizes(&site, &shoe, &[&size(&site, &shoe, "41").await]).await;
    let page = path(&sale, "/console/sales", "");
    let editor = path(&sale, "/console/sales", "/edit");
    admin.open(&editor).await;
    admin.shows("To change the price, pause the sale first.");
    admin.lacks("name=\"price\"");
    admin.submit(&editor, &[("pay_within_seconds", "7200")]).await;
    admin.go_on().await;
    admin.open_until(&page, "Time to pay: 2 hours").await;
    admin.lacks("Change price");
    admin.lacks("/variants");

    let large = size(&site, &shoe, "42").await;
    let add = format!("{page}/variants");
    admin.open_until(&page, "42 (5)").await;
    admin.submit(&add, &[("product_id", text(&large, "id")), ("units", "6")]).await;
    assert_eq!(admin.status, 409);
    admin.shows("data-field=\"units\"");
    admin.submit(&add, &[("units", "4")]).await;
    let added = sale_now(&site, &sale).await["variants"][1].clone();
    assert_eq!((&added["product_id"], &added["stock"]["available"]), (&large["id"], &json!(4)));

    admin.submit(&format!("{page}/pauses"), &[]).await;
    let of_variant = format!("/console/sales/{}/edit", text(&added, "sale_id"));
    admin.open_until(&page, &of_variant).await;
    admin.open(&of_variant).await;
    admin.shows("Size: 42");
    admin.lacks("name=\"title\"");
    admin.submit(&of_variant, &[("price", "15")]).await;
    admin.go_on().await;
    assert_eq!(admin.path, page);
    let prices = async || {
        let sale = sale_now(&site, &sale).await;
        [0, 1].map(|at| sale["variants"][at]["price"]["amount"].as_i64().unwrap())
    };
    assert_eq!(prices().await, [1290, 1500]);
    admin.open(&editor).await;
    admin.lacks("name=\"opens_at\"");
    admin.submit(&editor, &[("price", "129")]).await;
    admin.shows("Every variant gets this price");
    admin.go_on().await;
    assert_eq!(prices().await, [12_900, 12_900]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_draw_with_entries_can_be_postponed_and_its_verification_page_says_so() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Operator);
    let draw = draw_of(&site, &product(&site, "Lamp", 5, json!({})).await).await;
    let room = join(&site, 1, &draw, 1).await;
    let mut buyer = super::catalogue::Browser::of_customer(&site, 1);
    buyer.open(&format!("{room}/check")).await;
    buyer.lacks("put this draw off");
    let receipt = buyer.after("data-receipt=\"");

    let editor = path(&draw, "/console/sales", "/edit");
    admin.fill_in(&editor, &[("opens_at", &site.instant(HOUR_MS / 2))]).await;
    assert_eq!(admin.status, 422);
    admin.shows("so choose a later time");
    admin.lacks("name=\"opening.mode\"");
    admin.submit(&editor, &[("opens_at", &site.instant(5 * HOUR_MS))]).await;
    admin.shows("Entries and receipts stay valid.");
    admin.go_on().await;
    for page in [format!("{room}/check"), path(&draw, "/sales", "/draw")] {
        buyer.open_until(&page, "The shop put this draw off after people had entered.").await;
        buyer.shows(&format!("datetime=\"{}\"", text(&draw, "opens_at")));
    }
    buyer.open(&format!("{room}/check")).await;
    assert_eq!(buyer.after("data-receipt=\""), receipt);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_payment_window_in_the_new_drop_form_defaults_to_12_hours_for_a_draw() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Operator);
    let opens_at = site.instant(HOUR_MS);
    for (mode, time, unit, seconds) in [
        ("first_come", "", "minutes", None),
        ("local", "", "minutes", None),
        ("local", "30", "minutes", Some(1800)),
        ("first_come", "48", "hours", Some(172_800)),
    ] {
        admin.open("/console/drops/new").await;
        admin.shows("In a draw it is 12 hours");
        let entered = [
            ("name", "Lamp"),
            ("price", "5EUR"),
            ("units", "1"),
            ("opens_at", &opens_at),
            ("opening.mode", mode),
            ("pay_within", time),
            ("pay_unit", unit),
        ];
        admin.submit("/console/drops", &entered).await;
        let sale = read(&site, &admin.path.replace("/console", "/v1")).await;
        assert_eq!(sale["pay_within_seconds"], json!(seconds), "{mode} {time}");
        assert_eq!(admin.page.contains("12 hours"), mode == "local" && time.is_empty());
        assert_eq!(sale["follows_product"], true);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_access_code_can_be_revoked_and_an_unknown_one_shows_an_error() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Operator);
    let sale =
        sale_of(&site, &product(&site, "Lamp", 5, json!({})).await, json!({ "access": "code" }))
            .await;
    let made =
        act(&site, &path(&sale, "/sales", "/access-codes"), json!({ "count": 1, "uses": 5 })).await;
    let code = made["codes"][0].as_str().unwrap();
    let action = path(&sale, "/console/sales", "/access-code-revocations");
    admin.open(&path(&sale, "/console/sales", "")).await;
    admin.submit(&action, &[("codes", "7K3M-Q9XD-2HRT-B8WN")]).await;
    admin.shows("This is not an access code of this sale.");
    admin.submit(&action, &[("codes", code)]).await;
    assert_eq!(admin.path, path(&sale, "/console/sales", ""));
    let body = json!({ "lines": [{ "sale_id": sale["id"], "quantity": 1 }], "access_code": code, "address_later": true });
    let refused =
        site.post("/v1/orders").token(&site.customer(1)).key("k").json(&body).send().await;
    assert_eq!(refused.json()["code"], "access_code_invalid");
}
