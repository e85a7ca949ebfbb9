//! Drops and variants in the console, without script.

use std::time::Duration;

use firstcome_domain::Role;
use serde_json::{Value, json};

use super::console::{read, staff};
use super::console_shop::{clock_changes, in_berlin};
use super::{Browser, shop};
use crate::back_office::{place, step, text};
use crate::site::{Site, path};

const DROPS: &str = "/console/drops";
const RUNNER: [(&str, &str); 6] = [
    ("name", "Runner"),
    ("price", "129,90"),
    ("size0", "41"),
    ("units0", "2"),
    ("size1", "42"),
    ("units1", "3"),
];

/// The form of a drop with two sizes, with further or other fields.
async fn drop_form(browser: &mut Browser<'_>, more: &[(&str, &str)]) -> String {
    browser.open("/console/drops/new").await;
    browser.form(DROPS, &[&RUNNER[..], more].concat())
}

async fn send(browser: &mut Browser<'_>, form: &str) {
    DROPS.clone_into(&mut browser.path);
    browser.request(Some(form.to_owned())).await;
}

async fn list(site: &Site, what: &str) -> Vec<Value> {
    let list = read(site, &format!("/v1/{what}?consistency=linearizable")).await;
    list["data"].as_array().unwrap().clone()
}

fn stocked(variants: &Value) -> Vec<u64> {
    variants.as_array().unwrap().iter().map(|it| it["stock"]["stocked"].as_u64().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_new_drop_form_creates_a_product_and_a_sale_with_stock_for_each_size() {
    let site = shop().await;
    let mut browser = in_berlin(&site).await;
    browser.open("/console/drops/new").await;
    browser.shows("name=\"sale_only\" value=\"true\" checked");
    let form = drop_form(&mut browser, &[("sale_only", "true"), ("draft", "true")]).await;
    send(&mut browser, &form).await;
    let page = browser.path.clone();
    let sale = &list(&site, "sales").await[0];
    let product = &list(&site, "products").await[0];
    assert_eq!(sale["price"], json!({ "amount": 12_990, "currency": "EUR" }));
    assert_eq!((stocked(&sale["variants"]), &product["sale_only"]), (vec![2, 3], &json!(true)));
    site.get(&path(sale, "/v1/sales", "")).send().await.is_problem(404, "not_found");
    browser.submit(&path(product, "/console/products", "/edit"), &[]).await;
    assert_eq!(browser.path, page, "{}", browser.page);

    let large = text(&sale["variants"][1], "sale_id");
    let restock = [("variant", large), ("delta", "4"), ("reason", "found")];
    browser.submit(&format!("{page}/stock-adjustments"), &restock).await;
    let order = place(&site, &site.customer(1), &[(&json!({ "id": large }), 1)]).await;
    browser.open(&format!("/console/sales/{large}")).await;
    assert_eq!(browser.path, page);
    for row in ["0 paid, 0 held, 2 left", "0 paid, 1 held, 6 left", "Runner (Size: 42) × 1"] {
        browser.shows(row);
    }

    step(&site, &order, "settlements", json!({})).await;
    let page = path(&order, "/console/orders", "");
    browser.open(&page).await;
    for fact in
        ["Shipping fee</dt><dd>€4.90", "19% tax</dt><dd>€21.52", "Units of Runner (Size: 42)"]
    {
        browser.shows(fact);
    }
    let address =
        [("recipient", "Lee"), ("phone", "030-1234567"), ("line1", "Torstr. 1"), ("country", "DE")];
    browser.submit(&format!("{page}/address"), &address).await;
    browser.shows("<strong>Postcode</strong>: An address in Germany needs this.");
    browser.open(&page).await;
    browser.submit(&format!("{page}/refunds"), &[("units0", "1")]).await;
    browser.shows("Refund €134.80?");
    browser.shows("including the shipping fee of €4.90");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refused_drop_creates_nothing_and_keeps_what_was_typed() {
    let site = shop().await;
    let mut browser = in_berlin(&site).await;
    let skipped = format!("{}T02:30", clock_changes(&site, 3));
    for (field, typed, why) in [
        ("price", "1.299", "can be read in two ways"),
        ("size1", "41", "<strong>Size 2</strong>: This size is already"),
        ("units1", "-3", "<strong>Units 2</strong>"),
        ("units", "5", "either sizes"),
        ("per_customer_limit", "101", "from 1 to 100"),
        ("opens_at", "2020-01-01T10:00", "This time has passed"),
        ("closes_at", "2020-01-01T10:00", "after the opening"),
        ("opens_at", &skipped, "skip this time"),
    ] {
        let form = drop_form(&mut browser, &[(field, typed)]).await;
        send(&mut browser, &form).await;
        assert_eq!(browser.status, 422, "{typed}");
        for shown in [why, &format!("name=\"{field}\" value=\"{typed}\""), "value=\"Runner\""] {
            browser.shows(shown);
        }
    }
    assert_eq!(list(&site, "products").await, [] as [Value; 0]);

    browser.shows("3:30 AM CEST");
    let earlier = browser.after("name=\"opens_at_instant\" value=\"");
    let answer = [("opens_at", skipped.as_str()), ("opens_at_instant", &earlier)];
    browser.submit(DROPS, &[&RUNNER[..], &answer].concat()).await;
    assert_eq!(
        list(&site, "sales").await[0]["opens_at"],
        skipped.replace("02:30", "00:30:00.000Z")
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_interrupted_or_resubmitted_drop_form_creates_the_drop_only_once() {
    let site = shop().await;
    let mut first = in_berlin(&site).await;
    let mut second = staff(&site, Role::Admin);
    let form = drop_form(&mut first, &[]).await;
    let has_begun = async {
        while list(&site, "products").await.is_empty() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::select! { () = send(&mut first, &form) => {}, () = has_begun => {} }
    tokio::join!(send(&mut first, &form), send(&mut second, &form));
    assert!(
        first.path.starts_with("/console/sales/sal_") && first.path == second.path,
        "{}",
        second.page
    );
    for changed in [format!("{form}&size2=43&units2=1"), form.replace("units1=3", "units1=4")] {
        send(&mut first, &changed).await;
        first.shows("This form was sent before");
    }
    let ([product], [sale]) = (&list(&site, "products").await[..], &list(&site, "sales").await[..])
    else {
        panic!("not one product and one sale");
    };
    assert_eq!(
        (stocked(&product["variants"]), stocked(&sale["variants"])),
        (vec![0, 0], vec![2, 3])
    );
    assert_eq!(product["draft"], false);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_product_cannot_be_bought_if_the_drop_form_created_it_but_failed_to_create_its_sale() {
    let site = shop().await;
    let mut browser = in_berlin(&site).await;
    let form = drop_form(&mut browser, &[]).await;
    // Use up the form's idempotency key, so that its request to create the sale fails.
    let other = json!({ "product_id": site.product("Lamp", 1).await["id"], "title": "Lamp", "units": 1, "opens_at": site.instant(0) });
    let ask = site.post("/v1/admin/sales").token(&site.token(1 << 72, Role::Admin));
    ask.key(&browser.after("name=\"key\" value=\"")).json(&other).send().await.is(201);
    send(&mut browser, &form).await;
    browser.shows("This form has already created a product");
    let runner = &list(&site, "products").await[0];
    assert_eq!(stocked(&runner["variants"]), [2, 3]);
    let line = json!({ "product_id": runner["variants"][0]["id"], "quantity": 1 });
    let order = site.post("/v1/orders").token(&site.customer(1)).key("k");
    order
        .json(&json!({ "lines": [line], "address_later": true }))
        .send()
        .await
        .is_problem(404, "not_found");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_can_add_and_edit_product_variants_and_create_a_sale_for_them_in_the_console() {
    let site = shop().await;
    let mut browser = in_berlin(&site).await;
    browser.open("/console/products").await;
    let cap = [("name", "Cap"), ("price", "20USD"), ("stock", "0"), ("tax_percent", "7,7")];
    browser.submit("/console/products", &cap).await;
    let page = path(&list(&site, "products").await[0], "/console/products", "");
    browser.open(&page).await;
    browser.shows("Includes 7.7% tax");
    let add = async |browser: &mut Browser<'_>, options, sku| {
        let fields = [("options", options), ("sku", sku), ("stock", "5"), ("price", "22")];
        browser.submit("/console/products/variant", &fields).await;
    };
    add(&mut browser, "Size: 7,5, Colour: Red", "A").await;
    add(&mut browser, "Size: 8", "A").await;
    assert_eq!(browser.status, 409);
    browser.shows("value=\"Size: 8\"");
    add(&mut browser, "Size: 8", "B").await;
    let variants = list(&site, "products").await[0]["variants"].clone();
    assert_eq!(variants[0]["options"], json!({ "Colour": "Red", "Size": "7,5" }));
    assert_eq!(variants[1]["price"], json!({ "amount": 2200, "currency": "USD" }));

    let restock = [("variant", text(&variants[1], "id")), ("delta", "2"), ("reason", "found")];
    browser.submit(&format!("{page}/stock-adjustments"), &restock).await;
    browser.open(&format!("/console/sales/new?product_id={}", &page[18..])).await;
    browser
        .submit(
            "/console/sales",
            &[("product_id", &page[18..]), ("title", "Caps"), ("units1", "7")],
        )
        .await;
    assert_eq!(stocked(&list(&site, "sales").await[0]["variants"]), [7]);
    let edit = path(&variants[0], "/console/products", "/edit");
    browser.open(&edit).await;
    let unchanged = [("options", "Colour: Red, Size: 7,5"), ("price", "22.00"), ("sku", "A")];
    browser.submit(&edit, &[&unchanged[..], &[("status", "discontinued")]].concat()).await;
    browser.submit(&edit, &[]).await;
    assert_eq!(list(&site, "products").await[0]["variants"][0]["status"], "discontinued");
}
