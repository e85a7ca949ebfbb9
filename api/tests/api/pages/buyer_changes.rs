//! What buyers see of a change, and what they can change themselves.

use serde_json::json;

use super::catalogue::{
    Browser, HOUR_MS, act, change, draw_of, eur, join, paid, product, sale_of, shop,
};
use super::orders::edit;
use crate::back_office::{place, step};
use crate::site::path;
use crate::support::days::advance;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_entrant_can_lower_the_quantity_in_the_waiting_room_and_on_the_account_page() {
    let site = shop().await;
    let draw = draw_of(&site, &product(&site, "Lamp", 5, json!({})).await).await;
    let room = join(&site, 1, &draw, 3).await;
    let mut buyer = Browser::of_customer(&site, 1);
    let action = format!("{room}/quantity");
    let receipt = async |buyer: &mut Browser<'_>| {
        buyer.open(&format!("{room}/receipt")).await;
        buyer.page.clone()
    };
    let before = receipt(&mut buyer).await;
    buyer.open(&room).await;
    buyer.submit(&action, &[("quantity", "2")]).await;
    assert_eq!(buyer.path, room);
    buyer.shows(" × 2</p>");
    for (quantity, error) in [("3", "can only be lowered"), ("0", "from 1 to"), ("", "from 1 to")] {
        buyer.open(&room).await;
        buyer.submit(&action, &[("quantity", quantity)]).await;
        assert_eq!(buyer.status, 422);
        buyer.shows(error);
    }
    buyer.open("/account").await;
    let form = buyer.form(&action, &[("quantity", "1")]);
    buyer.submit(&action, &[("quantity", "1")]).await;
    assert_eq!(buyer.path, "/account");
    buyer.shows("Drop × 1");
    buyer.lacks(&action);
    assert_eq!(receipt(&mut buyer).await, before);

    // Resubmit the stale form after the entry is removed, as its owner and as another customer.
    buyer.open(&room).await;
    buyer.submit(&format!("{room}/removal"), &[]).await;
    for (user, status) in [(1, 200), (2, 404)] {
        let mut browser = Browser::of_customer(&site, user);
        browser.path.clone_from(&action);
        browser.request(Some(form.clone())).await;
        assert_eq!(browser.status, status, "{}", browser.page);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn draw_entrants_can_still_view_their_entries_after_the_product_is_discontinued_or_hidden() {
    let site = shop().await;
    for (user, withdrawn) in
        [(1, json!({ "status": "discontinued" })), (2, json!({ "draft": true }))]
    {
        let lamp = product(&site, "Lamp", 5, json!({})).await;
        let draw = draw_of(&site, &lamp).await;
        let room = join(&site, user, &draw, 2).await;
        change(&site, "products", &lamp, withdrawn).await;
        let mut buyer = Browser::of_customer(&site, user);
        for page in ["/account", &room] {
            buyer.open_until(page, "This is not on offer at present. You keep your place.").await;
            assert_eq!(buyer.status, 200);
            buyer.shows("Drop");
            buyer.lacks("The drop is paused");
        }
        assert_eq!(buyer.page.contains("/check"), user == 1, "{}", buyer.page);
        buyer.open("/account").await;
        buyer.shows(&format!("href=\"{room}\""));
        buyer.open(&format!("{room}/receipt")).await;
        buyer.shows("\"salt\"");
        let mut stranger = Browser::of_customer(&site, 9);
        stranger.open(&room).await;
        assert_eq!(stranger.status, 404);
        buyer.open(&room).await;
        buyer.submit(&format!("{room}/removal"), &[]).await;
        assert_eq!(buyer.status, 200);
        buyer.lacks("You keep your place");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_completed_draw_can_still_be_verified_after_its_product_becomes_a_draft() {
    let site = shop().await;
    let lamp = product(&site, "Lamp", 5, json!({})).await;
    let draw = draw_of(&site, &lamp).await;
    let room = join(&site, 1, &draw, 1).await;
    act(&site, &path(&draw, "/sales", "/pauses"), json!({})).await;
    advance(&site, 3_600).await;
    let mut buyer = Browser::of_customer(&site, 1);
    buyer.open_until(&room, "Your place in the draw").await;
    change(&site, "products", &lamp, json!({ "draft": true })).await;
    buyer.open_until(&room, "not on offer").await;
    buyer.shows(&format!("href=\"{room}/check\""));
    for page in [format!("{room}/check"), path(&draw, "/sales", "/draw")] {
        buyer.open(&page).await;
        buyer.shows("Random number");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn draw_entrants_see_the_new_terms_and_a_notice_if_the_sale_changed_after_they_entered() {
    let site = shop().await;
    let draw = draw_of(&site, &product(&site, "Lamp", 5, json!({})).await).await;
    let room = join(&site, 1, &draw, 3).await;
    let terms =
        json!({ "price": eur(12_900), "per_customer_limit": 1, "pay_within_seconds": 7200 });
    change(&site, "sales", &draw, terms).await;
    let mut buyer = Browser::of_customer(&site, 1);
    for page in [&room, "/account"] {
        buyer.open_until(page, "Price: €129.00 each").await;
        for term in
            ["The terms have changed", "1 per customer", "offered 1 at most", "2 hours to order"]
        {
            buyer.shows(term);
        }
    }
    let mut late = Browser::of_customer(&site, 2);
    let room = join(&site, 2, &draw, 1).await;
    late.open(&room).await;
    late.lacks("The terms have changed");
    let lamp = json!({ "id": draw["product_id"] });
    change(&site, "products", &lamp, json!({ "ships_from": "2031-06-01" })).await;
    late.open_until(&room, "ships from Jun 1, 2031").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cancel_button_disappears_once_a_restriction_shown_before_the_purchase_applies() {
    let site = shop().await;
    let ticket = json!({ "no_shipping": true, "returnable": false });
    let timed = json!({ "cancel_until": site.instant(HOUR_MS / 6) });
    for (user, terms, before, why) in [
        (1, ticket, "Cannot be canceled once paid", "Gig needs no shipping and cannot be returned"),
        (2, timed, "Can be canceled until <time", "Gig could be canceled until <time"),
    ] {
        let gig = product(&site, "Gig", 9, terms).await;
        let sale = sale_of(&site, &gig, json!({})).await;
        let mut buyer = Browser::of_customer(&site, user);
        for page in [path(&gig, "/products", ""), path(&sale, "/sales", "")] {
            buyer.open(&page).await;
            buyer.shows(before);
        }
        let order = place(&site, &site.customer(user), &[(&sale, 1)]).await;
        let page = path(&order, "/orders", "");
        let cancel = path(&order, "/orders", "/cancellations");
        buyer.open(&page).await;
        let form = buyer.form(&cancel, &[("confirmed", "true")]);
        step(&site, &order, "settlements", json!({})).await;
        buyer.open(&page).await;
        assert_eq!(buyer.page.contains(&cancel), user == 2, "{}", buyer.page);
        if user == 2 {
            advance(&site, 601).await;
        }
        buyer.open_until(&page, why).await;
        buyer.lacks(&cancel);
        buyer.open(&cancel).await;
        assert_eq!(buyer.path, page);
        buyer.path.clone_from(&cancel);
        buyer.request(Some(form)).await;
        buyer.shows("<h1>Paid</h1>");
        buyer.shows(why);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_order_page_shows_the_new_shipping_date_and_the_receipt_keeps_the_original_terms() {
    let site = shop().await;
    let seller = |name: &str| json!({ "seller": { "legal_name": name } });
    edit(&site, "/v1/admin/shop", seller("Old GmbH")).await;
    let lamp = product(&site, "Lamp", 5, json!({ "ships_from": "2031-02-01" })).await;
    let order = paid(&site, 1, &[(&sale_of(&site, &lamp, json!({})).await, 1)]).await;
    change(&site, "products", &lamp, json!({ "ships_from": "2031-06-01" })).await;
    edit(&site, "/v1/admin/shop", seller("New GmbH")).await;
    let mut buyer = Browser::of_customer(&site, 1);
    let page = path(&order, "/orders", "");
    buyer.open_until(&page, "The date has changed since you ordered").await;
    buyer.shows("Jun");
    step(&site, &order, "shipments", json!({})).await;
    buyer.open(&format!("{page}/receipt")).await;
    buyer.shows("<strong>Old GmbH</strong>");
    buyer.shows("Feb");
    buyer.lacks("The date has changed");
}
