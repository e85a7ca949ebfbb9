//! Concurrent edits: a form never overwrites a change that its page has not shown.

use std::collections::BTreeSet;

use super::catalogue::*;
use super::orders::edit;
use crate::support::days::advance;

/// The steps that bring an order to each state in which the console offers other forms.
const STATES: [&str; 11] = [
    "",
    "transfers",
    "expiry",
    "settlements",
    "settlements transfers",
    "settlements label withdrawal",
    "settlements shipments",
    "settlements shipments deliveries",
    "settlements shipments return",
    "settlements cancellations",
    "transfers waivers",
];

/// Places an order, takes it through the space-separated `steps`, and returns it as it was placed.
async fn order_after(site: &Site, user: u128, sale: &Value, steps: &str) -> Value {
    let order = place(site, &site.customer(user), &[(sale, 2)]).await;
    let as_buyer = async |step: &str, body: Value| {
        let ask = site.post(&path(&order, "/v1/orders", step)).token(&site.customer(user));
        ask.key(step).json(&body).send().await.is(201)
    };
    for name in steps.split_whitespace() {
        match name {
            "expiry" => advance(site, 6 * 86_400).await,
            "label" => drop(crate::files::table(site, "parcels?reason=courier").await),
            "withdrawal" => drop(as_buyer("/withdrawals", json!({ "name": "Kim" })).await),
            "return" => drop(as_buyer("/returns", json!({})).await),
            "transfers" => drop(step(site, &order, name, json!({ "amount": 100 })).await),
            _ => drop(step(site, &order, name, json!({})).await),
        }
    }
    order
}

/// Returns valid field values for the console form that posts to `action`.
fn typed(action: &str) -> &'static [(&'static str, &'static str)] {
    match action.split('/').nth(4).unwrap() {
        "address" | "redirections" => {
            &[("recipient", "Lee"), ("phone", "010-9999-0000"), ("line1", "Road 2")]
        }
        "extensions" => &[("add_seconds", "60")],
        "transfers" => &[("amount", "1.00"), ("reinstate", "false")],
        "transfer-reversals" => &[("number", "1")],
        "withdrawals" => &[("name", "Kim")],
        "shipments" => &[("tracking_no", "1Z999")],
        "refunds" => &[("amount", "1.00")],
        "cancellations" | "return-receipts" => &[("restock", "true")],
        _ => &[("reason", "A reason.")],
    }
}

/// The forms are taken from the page, so a new one is covered as soon as a state shows it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_form_on_an_order_page_gets_412_if_the_order_changed_after_the_page_was_loaded() {
    let site = shop().await;
    edit(&site, "/v1/admin/shop", json!({ "withdrawal": true, "payment_instructions": "IBAN" }))
        .await;
    let sale =
        sale_of(&site, &product(&site, "Lamp", 50, json!({})).await, json!({ "units": 50 })).await;
    let mut admin = staff(&site, Role::Admin);
    let mut tried = BTreeSet::new();
    for (user, steps) in (1..).zip(STATES) {
        let order = order_after(&site, user, &sale, steps).await;
        admin.open(&path(&order, "/console/orders", "")).await;
        let old_page = admin.page.clone();
        let version =
            step(&site, &order, "transfers", json!({ "amount": 1 })).await["version"].take();
        let actions = old_page.split("action=\"").skip(1).map(|it| it.split('"').next().unwrap());
        let changes = |it: &&str| {
            (it.contains("/orders/") || it.contains("/payments/")) && !it.ends_with("/reveals")
        };
        for action in actions.filter(changes) {
            admin.page.clone_from(&old_page);
            admin.submit(action, typed(action)).await;
            assert_eq!(admin.status, 412, "{action} after {steps:?}: {}", admin.page);
            admin.shows("Nothing was saved");
            admin.shows("€0.01");
            assert_eq!(order_now(&site, &order).await["version"], version, "{action}");
            tried.insert(action.splitn(5, '/').last().unwrap().to_owned());
        }
    }
    for form in "address settlements extensions cancellations shipments shipments/correction deliveries refunds \
        return-receipts return-rejections reinstatements transfers transfers/late transfer-reversals waivers \
        withdrawals withdrawal-decisions/acceptance withdrawal-decisions/rejection resolutions".split(' ') {
        assert!(tried.contains(form), "{form} is not in {tried:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_of_a_reinstated_order_tells_staff_to_record_transfers_on_the_new_order() {
    let site = shop().await;
    let sale = sale_of(&site, &product(&site, "Lamp", 5, json!({})).await, json!({})).await;
    let order = order_after(&site, 1, &sale, "expiry").await;
    let new = step(&site, &order, "reinstatements", json!({})).await;
    let mut admin = staff(&site, Role::Admin);
    admin.open(&path(&order, "/console/orders", "")).await;
    admin.shows("Record transfers on the new order");
    admin.open(&path(&new, "/console/orders", "")).await;
    admin.lacks("Record transfers on the new order");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_staff_address_edit_from_a_stale_page_does_not_overwrite_the_buyers_newer_change() {
    let site = shop().await;
    let sale = sale_of(&site, &product(&site, "Lamp", 5, json!({})).await, json!({})).await;
    let order = paid(&site, 1, &[(&sale, 1)]).await;
    let mut support = staff(&site, Role::Support);
    let mut buyer = Browser::of_customer(&site, 1);
    support.open(&path(&order, "/console/orders", "")).await;
    buyer.open(&path(&order, "/orders", "")).await;
    let address = |phone, line1| [("recipient", "Kim"), ("phone", phone), ("line1", line1)];
    let staff_form = path(&order, "/console/orders", "/address");
    let buyer_form = path(&order, "/orders", "/address");
    buyer.submit(&buyer_form, &address("010-1234-5678", "New Road 9")).await;
    support.submit(&staff_form, &address("010-9999-0000", "Road 1")).await;
    assert_eq!(support.status, 412);
    support.shows("value=\"New Road 9\"");
    support.shows("value=\"010-9999-0000\"");
    support.submit(&staff_form, &address("010-9999-0000", "New Road 9")).await;
    assert_eq!(support.status, 200);

    buyer.submit(&buyer_form, &address("010-1234-5678", "New Road 10")).await;
    buyer.shows("address was changed in the meantime");
    buyer.shows("value=\"New Road 10\"");
    buyer.submit(&buyer_form, &address("010-1234-5678", "New Road 10")).await;
    buyer.lacks("in the meantime");
    buyer.shows("New Road 10");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn resubmitting_a_product_edit_after_a_conflict_keeps_the_colleagues_change() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Admin);
    let lamp = product(&site, "Lamp", 5, json!({})).await;
    let editor = path(&lamp, "/console/products", "/edit");
    admin.open(&editor).await;
    change(&site, "products", &lamp, json!({ "name": "Desk lamp" })).await;
    let typed = [("name", "Lamp"), ("description", "Brass.")];
    admin.submit(&editor, &typed).await;
    admin.go_on().await;
    admin.shows("Changed in the meantime");
    admin.shows("value=\"Desk lamp\"");
    admin.shows("Brass.");
    admin.submit(&editor, &[("name", "Desk lamp"), typed[1]]).await;
    admin.go_on().await;
    let now = read(&site, &path(&lamp, "/v1/products", "")).await;
    assert_eq!((text(&now, "name"), text(&now, "description")), ("Desk lamp", "Brass."));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_profile_conflict_shows_the_form_again_with_the_colleagues_change_and_the_typed_text() {
    let site = shop().await;
    edit(&site, "/v1/admin/shop", json!({ "name": "Lamps" })).await;
    let mut admin = staff(&site, Role::Admin);
    admin.open("/console/shop").await;
    edit(&site, "/v1/admin/shop", json!({ "name": "Lamps and more" })).await;
    admin.submit("/console/shop", &[("name", "Lamps"), ("intro", "Welcome.")]).await;
    assert_eq!(admin.status, 412);
    admin.shows("value=\"Lamps and more\"");
    admin.shows("Welcome.");
}
