//! Tests the pages for packed orders and unpaid reservations, and the confirmations that buyers and
//! staff must give for unusual input.

use super::catalogue::*;
use super::orders::edit;

/// Returns a shop that takes transfers and gives five days for them, and a product for €10.
async fn bank_shop(profile: Value) -> (Site, Value) {
    let site = shop().await;
    edit(&site, "/v1/admin/shop", with(json!({ "payment_instructions": "IBAN" }), &profile)).await;
    edit(&site, "/v1/admin/settings", json!({ "pay_within_seconds": 5 * 86_400 })).await;
    let lamp =
        product(&site, "Lamp", 10, json!({ "price": eur(1_000), "no_shipping": false })).await;
    (site, lamp)
}

/// Opens a sale of a product, since [`place`] and [`paid`] order from sales.
async fn on_sale(site: &Site, product: &Value) -> Value {
    sale_of(site, product, json!({ "units": 5, "per_customer_limit": 5 })).await
}

async fn print_slips(admin: &mut Browser<'_>) {
    admin.open("/console").await;
    admin.submit("/console/batches", &[]).await;
}

async fn latest_order(site: &Site) -> Value {
    site.get("/v1/admin/orders?limit=1").token(&site.admin()).send().await.is(200)["data"][0].take()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyers_cancellation_needs_staff_approval_once_the_packing_slip_is_printed() {
    let (site, lamp) = bank_shop(json!({})).await;
    let order = paid(&site, 1, &[(&on_sale(&site, &lamp).await, 1)]).await;
    let mut ann = Browser::of_customer(&site, 1);
    let mut admin = staff(&site, Role::Admin);
    let page = path(&order, "/orders", "");
    let cancel = path(&order, "/orders", "/cancellations");
    ann.open(&page).await;
    ann.submit(&cancel, &[]).await;
    print_slips(&mut admin).await;
    admin.shows(order["number"].as_str().unwrap());
    ann.submit(&cancel, &[]).await;
    ann.shows("You have asked to cancel this order.");
    ann.lacks(&cancel);

    admin.open("/console").await;
    admin.lacks("Print the new packing slips");
    admin.open("/console/orders?attention=any").await;
    admin.shows("Cancellation requested");
    admin.open(&path(&order, "/console/orders", "")).await;
    admin
        .submit(
            &path(&order, "/console/orders", "/cancellation-rejections"),
            &[("reason", "It has <left>.")],
        )
        .await;
    ann.open(&page).await;
    ann.shows("It has &lt;left&gt;.");
    ann.lacks(&cancel);
    admin.submit(&path(&order, "/console/orders", "/unpackings"), &[]).await;
    ann.open(&page).await;
    ann.shows(&cancel);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyers_legal_withdrawal_from_a_packed_order_is_flagged_for_staff_and_not_refunded() {
    let (site, lamp) = bank_shop(json!({ "withdrawal": true })).await;
    let order = paid(&site, 1, &[(&on_sale(&site, &lamp).await, 1)]).await;
    let mut ann = Browser::of_customer(&site, 1);
    let mut admin = staff(&site, Role::Admin);
    print_slips(&mut admin).await;
    let form = path(&order, "/orders", "/withdrawals");
    ann.open(&form).await;
    ann.submit(&form, &[("name", "Ann")]).await;
    let now = order_now(&site, &order).await;
    assert_eq!((&now["status"], &now["attention"]), (&json!("paid"), &json!(["withdrawal"])));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_form_for_a_second_legal_withdrawal_from_an_order_asks_for_the_cumulative_quantity() {
    let (site, lamp) = bank_shop(json!({ "withdrawal": true })).await;
    let sale = on_sale(&site, &lamp).await;
    let order = paid(&site, 1, &[(&sale, 3)]).await;
    let mut ann = Browser::of_customer(&site, 1);
    let mut admin = staff(&site, Role::Admin);
    print_slips(&mut admin).await;
    let form = path(&order, "/orders", "/withdrawals");
    ann.open(&form).await;
    ann.lacks("state the total");
    let one = json!({ "name": "Ann", "lines": [{ "sale_id": sale["id"], "quantity": 1 }] });
    let request = site.post(&format!("/v1{form}")).token(&site.customer(1)).key("one");
    request.json(&one).send().await.is(201);
    ann.open(&form).await;
    ann.shows("Lamp × 1");
    ann.shows("state the total");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_resubmitted_buy_form_creates_a_new_order_only_if_the_previous_one_was_canceled() {
    let (site, lamp) = bank_shop(json!({})).await;
    let mut ann = Browser::of_customer(&site, 1);
    let mut admin = staff(&site, Role::Admin);
    ann.open(&path(&lamp, "/products", "")).await;
    let old_page = ann.page.clone();
    let mut ids = Vec::new();
    for _ in 0..3 {
        for _ in 0..2 {
            ann.page.clone_from(&old_page);
            ann.submit("/orders", &[]).await;
        }
        let order = latest_order(&site).await;
        assert!(order["full_pay_by"].is_string() && !ids.contains(&order["id"]), "{}", ann.page);
        admin.open("/console/orders").await;
        assert_eq!(admin.page.matches("Only reserved").count(), ids.len() + 1);
        step(&site, &order, "cancellations", json!({})).await;
        ids.push(order["id"].clone());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cart_asks_for_confirmation_before_placing_a_second_unpaid_order_for_the_same_item() {
    let (site, lamp) = bank_shop(json!({})).await;
    let mut ann = Browser::of_customer(&site, 1);
    for _ in 0..2 {
        ann.open(&path(&lamp, "/products", "")).await;
        ann.submit("/wishlist", &[]).await;
        ann.submit("/wishlist/orders", &[]).await;
    }
    ann.shows("data-code=\"already_holding\"");
    let first = latest_order(&site).await;
    ann.submit("/wishlist/orders", &[]).await;
    assert_ne!(latest_order(&site).await["id"], first["id"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_saved_address_without_a_required_phone_number_still_allows_a_reservation() {
    let (site, lamp) = bank_shop(json!({})).await;
    let address = json!({ "recipient": "Ann", "line1": "Sejong 1" });
    site.post("/v1/me/addresses").token(&site.customer(1)).json(&address).send().await.is(201);
    edit(&site, "/v1/admin/shop", json!({ "phone_required": true })).await;
    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&path(&lamp, "/products", "")).await;
    ann.submit("/orders", &[]).await;
    ann.shows("autocomplete=\"tel\" required");
    assert_eq!(latest_order(&site).await["address_required"], true);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_must_confirm_an_implausible_bank_transfer_or_an_address_change_that_raises_the_total()
 {
    let rule = |country: &str, fee| json!({ "countries": [country], "fee": eur(fee) });
    let (site, lamp) = bank_shop(json!({ "shipping": [rule("KR", 0), rule("JP", 900)] })).await;
    let order = place(&site, &site.customer(1), &[(&on_sale(&site, &lamp).await, 1)]).await;
    let mut admin = staff(&site, Role::Admin);
    admin.open("/console").await;
    admin.shows("Awaiting payment");
    let month_ago = site.instant(-30 * 86_400_000);
    let tokyo = [
        ("country", "JP"),
        ("recipient", "Ann"),
        ("line1", "1"),
        ("postcode", "100-0001"),
        ("city", "Tokyo"),
        ("region", "Tokyo"),
    ];
    for (step, typed, question) in [
        ("/address", &tokyo[..], "from €10.00 to €19.00"),
        ("/transfers", &[("amount", "1")], "You entered €1.00"),
        (
            "/transfers",
            &[("amount", "5"), ("received_at", &month_ago[..16])],
            "before this order was placed",
        ),
        ("/transfers", &[("amount", "1900")], "You entered €1,900.00"),
    ] {
        let action = path(&order, "/console/orders", step);
        let version = order_now(&site, &order).await["version"].take();
        admin.open(&path(&order, "/console/orders", "")).await;
        admin.submit(&action, typed).await;
        admin.shows(question);
        assert_eq!(order_now(&site, &order).await["version"], version);
        admin.submit(&action, &[]).await;
        assert_ne!(order_now(&site, &order).await["version"], version, "{step}");
    }
    admin.shows("You already owe the buyer €1,887.00");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_can_cancel_a_blocked_buyers_unpaid_orders_from_that_buyers_console_page() {
    let (site, lamp) = bank_shop(json!({})).await;
    let first = on_sale(&site, &lamp).await;
    let second = on_sale(&site, &lamp).await;
    let order = async |sale: &Value| {
        let body = json!({ "lines": [{ "sale_id": sale["id"], "quantity": 1 }], "address": { "recipient": "Ann", "line1": "Road 1" } });
        site.post("/v1/orders")
            .token(&site.customer(1))
            .key(text(sale, "id"))
            .json(&body)
            .send()
            .await
            .is(201)
    };
    let unpaid = order(&first).await;
    let paid_since = order(&second).await;
    let user = format!("/users/{}", unpaid["customer_id"].as_str().unwrap());
    edit(&site, &format!("/v1/admin{user}"), json!({ "blocked": true })).await;
    let mut admin = staff(&site, Role::Admin);
    admin.open(&format!("/console{user}")).await;
    let list = admin.after("<p class=\"waiting\"><a href=\"");
    admin.open(&list).await;
    admin.submit("/console/batches", &[("all", "true"), ("action", "cancel")]).await;
    admin.shows("2 orders will be canceled");
    step(&site, &paid_since, "settlements", json!({})).await;
    admin.submit("/console/batches", &[]).await;
    admin.shows("Changed since you selected it");
    assert_eq!(order_now(&site, &unpaid).await["status"], "canceled");
    assert_eq!(order_now(&site, &paid_since).await["status"], "paid");
}
