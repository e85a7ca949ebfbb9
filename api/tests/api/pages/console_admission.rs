//! Draws, pacing and access codes in the console, without script.

use firstcome_api::ApiOptions;
use firstcome_domain::Role;
use firstcome_services::payment::Providers;
use serde_json::{Value, json};

use super::Browser;
use super::console::{read, staff};
use crate::provider::Provider;
use crate::site::{Site, path};

async fn current(site: &Site, sale: &Value) -> Value {
    read(site, &path(sale, "/v1/sales", "?consistency=linearizable")).await
}

/// Previews an edit, and saves it.
async fn edit(browser: &mut Browser<'_>, page: &str, fields: &[(&str, &str)]) {
    browser.open(page).await;
    browser.submit(page, fields).await;
    browser.submit(page, &[]).await;
    assert_eq!(browser.status, 200, "{}", browser.page);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_console_validates_the_settings_of_a_new_draw_and_then_shows_its_progress() {
    let site = Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await;
    let mut browser = staff(&site, Role::Admin);
    let opens_at = site.instant(300_000);
    let later = site.instant(400_000);
    let drop = [
        ("name", "Runner"),
        ("price", "9EUR"),
        ("size0", "41"),
        ("units0", "1"),
        ("size1", "42"),
        ("units1", "1"),
        ("opens_at", opens_at.as_str()),
        ("opening.mode", "local"),
        ("admit_per_second", "24"),
        ("limit_by", "mailbox"),
    ];
    for (field, typed, why) in [
        ("opens_at", "", "A draw needs an opening in the future"),
        ("opening.entries_open_at", later.as_str(), "a time before the opening"),
        ("admit_per_second", "0", "from 1 to 100000"),
        ("access", "friends", "Choose one from the list"),
    ] {
        browser.open("/console/drops/new").await;
        browser.submit("/console/drops", &[&drop[..], &[(field, typed)]].concat()).await;
        for shown in [why, &format!("data-field=\"{field}\""), "value=\"local\" selected"] {
            browser.shows(shown);
        }
    }
    assert_eq!(read(&site, "/v1/products?consistency=linearizable").await["data"], json!([]));
    browser.submit("/console/drops", &drop).await;
    let page = browser.path.clone();
    let sale = current(&site, &json!({ "id": page.rsplit('/').next() })).await;
    let terms = json!([sale["opening"]["randomness"], sale["admit_per_second"], sale["limit_by"]]);
    assert_eq!(terms, json!(["local", 24, ["account", "mailbox"]]));
    browser.lacks(sale["opening"]["commitment"].as_str().unwrap());

    let large = sale["variants"][1]["sale_id"].as_str().unwrap();
    for user in 1..=3 {
        let enter = site.post(&format!("/v1/sales/{large}/waitlist-entries")).key("k");
        let body = json!({ "quantity": 1, "address_later": true });
        enter.token(&site.customer(user)).json(&body).send().await.is(201);
    }
    browser.open_until(&page, "data-head=\"Entries\"><span>3<").await;
    browser.open_until(&format!("{page}/edit"), "Buyers have entered the draw").await;
    browser.lacks("name=\"opening.mode\"");

    let advance = site.post("/v1/admin/test-clock/advances").token(&site.admin());
    advance.json(&json!({ "seconds": 300 })).send().await.is(201);
    let page = format!("{page}?variant={large}");
    browser.open_until(&page, "data-head=\"Places reached\"><span>1<").await;
    let draw = read(&site, &format!("/v1/sales/{large}/draw")).await;
    browser.lacks(draw["root"].as_str().unwrap());
    let check = format!("/sales/{large}/draw");
    browser.shows(&format!("href=\"{check}\""));
    browser.open(&check).await;
    assert_eq!(browser.status, 200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn editing_one_draw_or_admission_setting_of_a_sale_leaves_the_others_unchanged() {
    let stripe = Provider::stripe().await;
    let mut options = stripe.options();
    options.stripe.limits.rate = 80;
    let payments = Providers::new(&options).unwrap().into();
    let site = Site::start_with(ApiOptions { payments, ..ApiOptions::default() }).await;
    let from = site.instant(3_600_000);
    let opening = json!({ "mode": "draw", "randomness": "beacon", "entries_open_at": from });
    let terms =
        json!({ "opens_at": site.instant(7_200_000), "opening": opening, "limit_by": ["claim"] });
    let sale = site.sale_of(&site.product("Lamp", 1).await, terms).await;
    let page = path(&sale, "/console/sales", "/edit");
    let mut browser = staff(&site, Role::Admin);
    browser.open(&page).await;
    browser.shows("Proposed: 48. Stripe allows 100 requests a second (payments.stripe.total_rate)");
    let unchanged = [
        ("opening.mode", "beacon"),
        ("opening.entries_open_at", &from),
        ("limit_by", "claim"),
        ("access", "open"),
    ];
    browser.submit(&page, &[&unchanged[..], &[("admit_per_second", "48")]].concat()).await;
    assert_eq!(browser.page.matches("<ins>").count(), 1, "{}", browser.page);

    edit(&mut browser, &page, &[("opening.mode", "local"), ("limit_by", "default")]).await;
    let now = current(&site, &sale).await;
    let terms =
        json!([now["opening"]["randomness"], now["opening"]["entries_open_at"], now["limit_by"]]);
    assert_eq!(terms, json!(["local", from, null]));
    edit(&mut browser, &page, &[("opening.mode", "first_come")]).await;
    assert_eq!(current(&site, &sale).await["opening"]["mode"], "first_come");

    edit(&mut browser, "/console/system-settings", &[("limit_by", "mailbox-claim")]).await;
    browser.shows("value=\"mailbox-claim\" selected");
    let settings = read(&site, "/v1/admin/settings").await;
    assert_eq!(settings["limit_by"], json!(["account", "mailbox", "claim"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn resubmitting_the_access_code_form_does_not_change_the_generated_codes() {
    let site = Site::start().await;
    let product = site.product("Lamp", 1).await;
    let mut browser = staff(&site, Role::Operator);
    browser
        .open(&format!("/console/sales/new?product_id={}", product["id"].as_str().unwrap()))
        .await;
    let sale = [
        ("product_id", product["id"].as_str().unwrap()),
        ("title", "Presale"),
        ("units", "1"),
        ("access", "code"),
    ];
    browser.submit("/console/sales", &sale).await;
    let id = browser.path.rsplit('/').next().unwrap().to_owned();
    let action = format!("/console/sales/{id}/access-codes");
    browser.submit(&action, &[("count", "10001"), ("uses", "2")]).await;
    browser.shows("from 1 to 10000");

    let form = browser.form(&action, &[("count", "2"), ("uses", "2")]);
    browser.request(Some(form.clone())).await;
    let shown = browser.after("aria-label=\"New access codes\">");
    browser.request(Some(form)).await;
    browser.submit(&action, &[]).await;
    let [first, second] = shown.lines().collect::<Vec<_>>()[..] else { panic!("{shown}") };
    assert_eq!(
        browser.page,
        format!("\u{feff}code,uses,sale_id\r\n{first},2,{id}\r\n{second},2,{id}\r\n")
    );
    let order = json!({ "lines": [{ "sale_id": id, "quantity": 1 }], "access_code": second });
    site.post("/v1/orders").token(&site.customer(1)).key("k").json(&order).send().await.is(201);
}
