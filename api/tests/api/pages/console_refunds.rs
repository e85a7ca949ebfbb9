//! Tests exchanges, cancellations, refunds and returns in the console, and that its pages describe
//! their effects correctly.

use firstcome_domain::Role;
use serde_json::json;

use super::catalogue::{
    Browser, change, eur, order_now, paid, product, sale_in_sizes, sale_now, sale_of, shop, size,
    staff,
};
use super::orders::edit;
use crate::back_office::{step, text};
use crate::site::path;
use crate::support::days::advance;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_size_can_be_exchanged_only_for_one_that_is_in_stock_and_has_the_same_price() {
    let site = shop().await;
    let mut operator = staff(&site, Role::Operator);
    let shoe = product(&site, "Shoe", 0, json!({})).await;
    let small = size(&site, &shoe, "41").await;
    let large = size(&site, &shoe, "42").await;
    let gone = size(&site, &shoe, "43").await;
    let dear = size(&site, &shoe, "44").await;
    change(&site, "products", &dear, json!({ "price": eur(2000) })).await;
    let sale = sale_in_sizes(&site, &shoe, &[&small, &large, &gone, &dear]).await;
    let line = |at: usize| json!({ "id": sale["variants"][at]["sale_id"] });
    let order = paid(&site, 1, &[(&line(0), 2)]).await;
    paid(&site, 2, &[(&line(2), 2)]).await;
    let page = path(&order, "/console/orders", "");
    let action = path(&order, "/console/orders", "/exchanges");
    operator.open(&page).await;
    operator.open(&format!("{action}{}", operator.after(&action))).await;
    operator.lacks(&format!("<option value=\"{}\"", text(&small, "id")));
    for (to, quantity, field, error) in [
        (&gone, "1", "to", "too few free units"),
        (&dear, "1", "to", "has another price"),
        (&small, "1", "to", "Choose another variant"),
        (&large, "3", "quantity", "does not have that many"),
        (&large, "one", "quantity", "whole number"),
    ] {
        operator.submit(&action, &[("to", text(to, "id")), ("quantity", quantity)]).await;
        assert!((400..500).contains(&operator.status), "{}", operator.page);
        assert!(
            operator.after(&format!("data-field=\"{field}\">")).contains(error),
            "{}",
            operator.page
        );
    }
    operator.submit(&action, &[("to", text(&large, "id")), ("quantity", "1")]).await;
    assert_eq!(operator.path, page);
    operator.shows("Units exchanged");
    let lines = order_now(&site, &order).await["lines"].clone();
    assert_eq!((&lines[0]["quantity"], &lines[1]["product_id"]), (&json!(1), &large["id"]));

    let mut buyer = Browser::of_customer(&site, 1);
    buyer.open(&path(&order, "/orders", "")).await;
    buyer.shows("Size: 42");
    buyer.open(&path(&order, "/orders", "/receipt")).await;
    buyer.shows("2 × €12.90");
    buyer.lacks("Size: 42");

    step(&site, &order, "shipments", json!({})).await;
    operator.open(&page).await;
    operator.lacks("/exchanges");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_choose_whether_canceled_units_are_sold_again() {
    let site = shop().await;
    let mut support = staff(&site, Role::Support);
    let sale = sale_of(&site, &product(&site, "Lamp", 5, json!({})).await, json!({})).await;
    for (user, restock, note, scrapped) in
        [(1, "true", "go on sale again", 0), (2, "false", "are scrapped", 1)]
    {
        let page = path(&paid(&site, user, &[(&sale, 1)]).await, "/console/orders", "");
        support.open(&page).await;
        support.lacks("<option value=\"true\" selected>");
        support.submit(&format!("{page}/cancellations"), &[("restock", "")]).await;
        support.shows("data-field=\"restock\"");
        support.submit(&format!("{page}/cancellations"), &[("restock", restock)]).await;
        support.shows(note);
        support.go_on().await;
        assert_eq!(sale_now(&site, &sale).await["stock"]["scrapped"], scrapped);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refund_scraps_shipped_units_even_if_their_delivery_was_reported() {
    let site = shop().await;
    let mut support = staff(&site, Role::Support);
    edit(&site, "/v1/admin/settings", json!({ "deliver_after_seconds": 60 })).await;
    let sale = sale_of(&site, &product(&site, "Lamp", 5, json!({})).await, json!({})).await;
    for (user, is_reported, is_requested, scrapped) in
        [(1, true, false, 1), (2, false, false, 2), (3, false, true, 3), (4, true, true, 4)]
    {
        let order = paid(&site, user, &[(&sale, 1)]).await;
        step(&site, &order, "shipments", json!({})).await;
        let page = path(&order, "/console/orders", "");
        if is_reported {
            step(&site, &order, "deliveries", json!({})).await;
        } else {
            advance(&site, 61).await;
            support.open_until(&page, "is-delivered").await;
        }
        if is_requested {
            Browser::of_customer(&site, user)
                .fill_in(&path(&order, "/orders", "/returns"), &[])
                .await;
        }
        support.open(&page).await;

        support.submit(&format!("{page}/refunds"), &[]).await;
        support.shows("are scrapped");
        support.go_on().await;
        assert_eq!(sale_now(&site, &sale).await["stock"]["scrapped"], scrapped);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refunding_the_last_shippable_unit_of_a_mixed_order_also_refunds_the_shipping_fee() {
    let site = shop().await;
    let mut support = staff(&site, Role::Support);
    edit(&site, "/v1/admin/shop", json!({ "shipping": [{ "countries": ["*"], "fee": eur(490) }] }))
        .await;
    let lamps = sale_of(&site, &product(&site, "Lamp", 5, json!({})).await, json!({})).await;
    for (user, cents, note) in
        [(1, 500, "Nothing is left to ship"), (2, 0, "all that is left of the payment")]
    {
        let ticket =
            product(&site, "Ticket", 5, json!({ "price": eur(cents), "no_shipping": true })).await;
        let order =
            paid(&site, user, &[(&lamps, 1), (&sale_of(&site, &ticket, json!({})).await, 1)]).await;
        let page = path(&order, "/console/orders", "");
        support.open(&page).await;
        support.submit(&format!("{page}/refunds"), &[("units0", "1")]).await;
        support.shows("Refund €17.80?");
        support.shows(note);
        support.lacks("This ends the order.");
        support.go_on().await;
        let order = order_now(&site, &order).await;
        assert_eq!(
            (text(&order, "status"), &order["payment"]["refundable"]["amount"]),
            ("paid", &json!(cents))
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_partial_return_shows_its_units_on_the_order_page_for_both_the_buyer_and_staff() {
    let site = shop().await;
    let mut buyer = Browser::of_customer(&site, 1);
    let mut support = staff(&site, Role::Support);
    let lamps = sale_of(&site, &product(&site, "Lamp", 5, json!({})).await, json!({})).await;
    let cups = sale_of(&site, &product(&site, "Cup", 5, json!({})).await, json!({})).await;
    let order = paid(&site, 1, &[(&lamps, 3), (&cups, 1)]).await;
    step(&site, &order, "shipments", json!({})).await;
    let ask = path(&order, "/orders", "/returns");
    buyer.open(&ask).await;
    for (lamps, error) in [("0", "at least one item"), ("4", "from 0 to 3"), ("", "from 0 to 3")] {
        buyer.submit(&ask, &[("units0", lamps), ("units1", "0")]).await;
        assert_eq!(buyer.status, 422);
        buyer.shows(error);
    }
    assert_eq!(order_now(&site, &order).await["status"], "shipping");
    buyer.submit(&ask, &[("units0", "2"), ("units1", "0")]).await;
    let page = path(&order, "/console/orders", "");
    support.open(&page).await;
    for browser in [&buyer, &support] {
        browser.shows("Being returned: 2");
        assert_eq!(browser.page.matches("Being returned").count(), 1);
    }
    support.submit(&format!("{page}/return-receipts"), &[("restock", "true")]).await;
    support.shows("Refund €25.80?");
    support.lacks("Cup");
    support.lacks("This ends the order.");
    support.go_on().await;
    assert_eq!(order_now(&site, &order).await["payment"]["refundable"]["amount"], 2580);
}
