//! Finding an order in the console, and putting it right, without script.

use firstcome_api::ApiOptions;
use firstcome_domain::Role;
use serde_json::{Value, json};

use super::console::staff;
use super::shop;
use crate::accounts::{access, logged_in, signed_up};
use crate::back_office::{pay_in_sandbox, place, sale_at, step, text};
use crate::site::{Site, path};
use crate::support::days::advance;

async fn read(site: &Site, order: &Value) -> Value {
    site.get(&path(order, "/v1/admin/orders", "")).token(&site.admin()).send().await.is(200)
}

/// An order of lamps at €12.50 that was paid by transfer, its sale, and the path of its page.
async fn paid_lamps(site: &Site, units: u32) -> (Value, Value, String) {
    let sale = sale_at(site, "Lamp", 1250).await;
    let order = place(site, &site.customer(1), &[(&sale, units)]).await;
    step(site, &order, "settlements", json!({})).await;
    let page = path(&order, "/console/orders", "");
    (order, sale, page)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn support_finds_a_test_order_by_number_or_email() {
    let site = shop().await;
    let sale = sale_at(&site, "Lamp", 1250).await;
    let other = place(&site, &site.customer(1), &[(&sale, 1)]).await;
    signed_up(&site, "kim@example.com").await;
    let kim = logged_in(&site, "kim@example.com").await;
    let order = place(&site, access(&kim), &[(&sale, 1)]).await;
    pay_in_sandbox(&site, access(&kim), &order).await;
    let number = text(&order, "number");

    let mut browser = staff(&site, Role::Support);
    browser.open("/console/orders?q=Kim%40example.com").await;
    browser.shows(number);
    browser.shows(">Test<");
    assert!(!browser.page.contains(text(&other, "id")), "{}", browser.page);
    browser.open(&format!("/console/orders?q=%23{}", number.to_lowercase())).await;
    browser.shows(&format!("<h1>Order {number}</h1>"));
    browser.shows("This is a test order");
    for nothing in ["kim%40", "ann%40example.com", "C00001"] {
        browser.open(&format!("/console/orders?q={nothing}")).await;
        browser.shows("Nothing here.");
    }
    browser.open(&path(&sale, "/console/sales", "")).await;
    browser.shows("<dt>Paid</dt><dd>€12.50</dd>");
    browser.shows("Test orders in these sums: 1");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_console_refund_requires_confirmation_and_is_made_only_once() {
    let site = shop().await;
    let (order, sale, page) = paid_lamps(&site, 3).await;
    let refunds = format!("{page}/refunds");
    let mut browser = staff(&site, Role::Operator);
    browser.open(&page).await;
    for (field, typed, why) in [
        ("amount", "2,500", "can be read in two ways"),
        ("amount", "2.50USD", "such as 12.50"),
        ("amount", "0", "above zero"),
        ("amount", "37.51", "At most €37.50"),
        ("units0", "0", "from 1 to what is left"),
        ("units0", "one", "from 1 to what is left"),
        ("units0", "4", "from 1 to what is left"),
    ] {
        browser.submit(&refunds, &[(field, typed)]).await;
        assert_eq!(browser.status, 422, "{typed}");
        browser.shows(why);
        browser.shows(&format!("name=\"{field}\" value=\"{typed}\""));
    }
    browser.submit(&refunds, &[("amount", "2,5"), ("reason", "the_box & lid are dented.")]).await;
    browser.shows("<h1>Refund €2.50?</h1>");
    assert_eq!(read(&site, &order).await["payment"]["refunds"], json!([]));
    let confirmed = browser.form(&refunds, &[]);
    for _ in 0..2 {
        browser.path.clone_from(&refunds);
        browser.request(Some(confirmed.clone())).await;
    }
    browser.shows("the_box &amp; lid are dented.");
    assert_eq!(read(&site, &order).await["payment"]["refundable"]["amount"], 3500);

    browser.submit(&refunds, &[("units0", "1"), ("restock", "false")]).await;
    browser.shows("<h1>Refund €12.50?</h1>");
    browser.shows("are scrapped");
    browser.submit(&refunds, &[]).await;
    browser.shows("Units refunded</strong> × 1");
    browser.submit(&format!("{page}/cancellations"), &[]).await;
    browser.shows("<h1>Refund €22.50?</h1>");
    assert_eq!(read(&site, &order).await["status"], "paid");
    browser.submit(&format!("{page}/cancellations"), &[]).await;
    assert_eq!(read(&site, &order).await["status"], "canceled");
    browser.open(&path(&sale, "/console/sales", "")).await;
    browser.shows("0 paid, 0 held, 8 left");
    browser.open(&path(&sale, "/console/sales", "/totals")).await;
    browser.shows("<dt>Owed to buyers</dt><dd>€37.50</dd>");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refund_is_refused_if_the_order_changed_after_its_confirmation_page_was_shown() {
    let site = shop().await;
    let (order, sale, page) = paid_lamps(&site, 2).await;
    let refunds = format!("{page}/refunds");
    let mut browser = staff(&site, Role::Operator);
    browser.open(&page).await;
    browser.submit(&refunds, &[("units0", "1")]).await;
    browser.shows("<h1>Refund €12.50?</h1>");
    // A colleague refunds a unit first, so the unit in the preview is now the order's last one.
    let other = json!({ "lines": [{ "sale_id": sale["id"], "quantity": 1 }], "amount": 100 });
    step(&site, &order, "refunds", other).await;
    browser.submit(&refunds, &[]).await;
    assert_eq!(browser.status, 412);
    assert_eq!(read(&site, &order).await["payment"]["refunds"].as_array().unwrap().len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_refunding_a_shipped_order_must_choose_whether_to_restock_its_units() {
    let site = shop().await;
    let (order, sale, page) = paid_lamps(&site, 2).await;
    step(&site, &order, "shipments", json!({})).await;
    let refunds = format!("{page}/refunds");
    let mut browser = staff(&site, Role::Operator);
    browser.open(&page).await;
    browser.submit(&refunds, &[("amount", ""), ("units0", ""), ("restock", "")]).await;
    assert_eq!(browser.status, 422);
    browser.submit(&refunds, &[("restock", "false")]).await;
    for text in ["Refund €25.00?", "are scrapped", "This ends the order."] {
        browser.shows(text);
    }
    browser.submit(&refunds, &[]).await;
    browser.open(&path(&sale, "/console/sales", "")).await;
    browser.shows("0 paid, 0 held, 7 left");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_can_manage_the_shipment_and_return_of_an_order_from_its_console_page() {
    let site = Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await;
    let (order, _, page) = paid_lamps(&site, 1).await;
    let at = |step: &str| format!("{page}/{step}");
    let mut browser = staff(&site, Role::Operator);
    browser.open(&page).await;
    let address = [("recipient", "Lee"), ("line1", "Road 2"), ("city", ""), ("phone", "call me")];
    browser.submit(&at("address"), &address).await;
    assert_eq!(browser.status, 422);
    browser.shows("value=\"Road 2\"");
    browser.submit(&at("address"), &[&address[..3], &[("phone", "010-1111-2222")]].concat()).await;
    browser.shows("Address changed");
    browser.path = at("reveals");
    browser.request(Some("reason=a+private+note".to_owned())).await;
    browser.shows("name=\"recipient\" value=\"Lee\"");
    assert!(!browser.page.contains("a private note"), "no other form offers it to the buyer");

    browser.submit(&at("shipments"), &[("tracking_no", "A1"), ("carrier", "DHL")]).await;
    browser.submit(&at("shipments/correction"), &[("tracking_no", "B2")]).await;
    browser.shows("Tracking changed</strong> <code>DHL</code> <code>B2</code>");
    advance(&site, 7 * 86_400).await;
    let mut browser = staff(&site, Role::Operator);
    browser.open(&page).await;
    browser.shows("A timer set this status.");

    let ask_to_return = async |key: &str| {
        let ask = site.post(&path(&order, "/v1/orders", "/returns")).token(&site.customer(1));
        ask.key(key).json(&json!({})).send().await.is(201);
    };
    ask_to_return("first").await;
    browser.open(&page).await;
    browser.submit(&at("return-rejections"), &[("reason", "The seal was broken.")]).await;
    browser.shows("<dd>The seal was broken.</dd>");
    ask_to_return("second").await;
    browser.open(&page).await;
    browser.submit(&at("return-receipts"), &[("restock", "true")]).await;
    browser.shows("These units go on sale again.");
    browser.submit(&at("return-receipts"), &[]).await;
    assert_eq!(read(&site, &order).await["status"], "returned");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_can_reinstate_an_expired_order_and_mark_it_as_paid_and_picked_up() {
    let site = Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await;
    let order = site.order(1, "k", &site.sale(1, 1).await, 1).send().await.is(201);
    advance(&site, 3600).await;
    let expired = path(&order, "/console/orders", "");
    let mut browser = staff(&site, Role::Operator);
    browser.open(&expired).await;
    browser.submit(&format!("{expired}/reinstatements"), &[]).await;
    browser.shows("Takes the place of");
    let page = browser.path.clone();
    browser.submit(&format!("{page}/settlements"), &[("reference", "transfer 7")]).await;
    browser.submit(&format!("{page}/deliveries/handover"), &[]).await;
    browser.shows("is-delivered");
    browser.open(&expired).await;
    browser.shows("Order reinstated");
    assert!(!browser.page.contains("/reinstatements"), "{}", browser.page);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_history_of_a_waitlist_order_does_not_name_the_buyer_whose_cancellation_freed_the_unit()
{
    let site = shop().await;
    let sale = site.sale_of(&site.product("Lamp", 1).await, json!({ "waitlist": true })).await;
    let first = site.order(1, "k", &sale, 1).send().await.is(201);
    let join = site.post(&path(&sale, "/v1/sales", "/waitlist-entries")).token(&site.customer(2));
    join.key("k").json(&json!({ "quantity": 1 })).send().await.is(201);
    let cancel = site.post(&path(&first, "/v1/orders", "/cancellations")).token(&site.customer(1));
    cancel.key("c").json(&json!({})).send().await.is(201);
    let orders = site.get("/v1/orders").token(&site.customer(2)).send().await.is(200);

    let mut browser = staff(&site, Role::Operator);
    browser.open(&path(&orders["data"][0], "/console/orders", "")).await;
    browser.shows("Order placed</strong> · Promoted from the waitlist");
    assert!(!browser.page.contains(text(&first, "customer_id")), "{}", browser.page);
}
