//! The mails to entrants who were not drawn, to buyers who join a waitlist, and to holders of a reminder.

use crate::scenario::*;

/// Runs a draw of one unit among three entrants who ask for a reservation. Returns the sale, the winner with
/// their order, and the others.
async fn drawn(shop: &Shop) -> (Value, (Person<'_>, Value), Vec<Person<'_>>) {
    shop.set(json!({ "pay_within_seconds": 5 * DAY })).await.is(200);
    let sale = shop.draw(&shop.lamp(json!({})).await, 1).await;
    let mut people = Vec::new();
    for name in ["ann", "bob", "cat"] {
        let person = shop.person(name).await;
        let body = json!({ "quantity": 1, "address": address(), "reserve": true });
        person.send("POST", &path(&sale, "/v1/sales", "/waitlist-entries"), body).await.is(201);
        people.push(person);
    }
    shop.forget_mails().await;
    advance(&shop.site, 3_601).await;
    let order = eventually(async || {
        let first = shop.get(ORDERS).await["data"].get(0).cloned().unwrap_or_default();
        if first.is_null() { Err("no order".to_owned()) } else { Ok(first) }
    })
    .await;
    let at = people.iter().position(|it| order["customer_id"] == it.id.to_string()).unwrap();
    (sale, (people.remove(at), order), people)
}

async fn are_told_their_places(others: &[Person<'_>]) {
    for other in others {
        other
            .mail()
            .await
            .says(&["You were not drawn for Drop", "You drew place ", " of 3."])
            .lacks(&["place 1 "]);
    }
}

#[tokio::test]
async fn draw_losers_are_mailed_their_waitlist_position_once_the_winner_confirms_the_order() {
    let shop = Shop::start().await;
    let (_, (winner, order), others) = drawn(&shop).await;
    winner.mail().await.says(&["You won the draw"]);
    others[0].has_no_mail().await;
    shop.set_profile(json!({ "payment_instructions": "IBAN" })).await;
    assert!(winner.act(&order, "/commitments", json!({})).await.status < 300);
    are_told_their_places(&others).await;
    shop.act(ORDERS, &order, "/settlements", json!({})).await.is(201);
    others[0].has_no_mail().await;
    winner.mails().await.into_iter().for_each(|it| it.lacks(&["not drawn"]));
}

#[tokio::test]
async fn mails_to_draw_losers_wait_at_most_two_hours_for_the_winner_to_confirm_the_order() {
    let shop = Shop::start().await;
    let (_, _, others) = drawn(&shop).await;
    others[0].has_no_mail().await;
    advance(&shop.site, 110 * 60).await;
    others[0].has_no_mail().await;
    advance(&shop.site, 11 * 60).await;
    are_told_their_places(&others).await;
}

#[tokio::test]
async fn draw_losers_get_no_mail_when_waitlist_mails_are_turned_off() {
    let shop = Shop::start().await;
    shop.set(json!({ "line_mails": false })).await.is(200);
    let (_, (_, order), others) = drawn(&shop).await;
    shop.act(ORDERS, &order, "/settlements", json!({})).await.is(201);
    advance(&shop.site, 3 * 3_600).await;
    others[0].has_no_mail().await;
}

#[tokio::test]
async fn joining_a_waitlist_sends_a_confirmation_mail_only_if_the_request_sets_the_reserve_flag() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let bob = shop.person("bob").await;
    let cat = shop.person("cat").await;
    let sale = shop.site.sale_of(&shop.lamp(json!({})).await, json!({ "waitlist": true })).await;
    ann.order(&[line_of(&sale, 1)]).await;
    shop.set(json!({ "pay_within_seconds": 5 * DAY })).await.is(200);
    let body = json!({ "quantity": 1, "address": address(), "reserve": true, "short_hold": true });
    bob.send("POST", &path(&sale, "/v1/sales", "/waitlist-entries"), body).await.is(201);
    bob.mail().await.says(&[
        "You are on the waitlist for Drop",
        "₩15,000",
        "Time to order once it is your turn: 1 day",
    ]);
    cat.join(&sale, 1).await;
    cat.has_no_mail().await;
    bob.has_no_mail().await;
}

#[tokio::test]
async fn a_buyer_with_a_reminder_is_mailed_about_every_change_to_the_sale() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let bob = shop.person("bob").await;
    let at = |days: i64| shop.site.instant(days * 24 * HOUR_MS);
    let sale = shop.site.sale_of(&shop.lamp(json!({})).await, json!({ "opens_at": at(10) })).await;
    let book = async |person: &Person<'_>| {
        let ask = shop.site.ask("PUT", &path(&sale, "/v1/sales", "/reminder"));
        ask.token(&shop.site.customer(person.id.get())).send().await.is(200);
    };
    let change = async |change: Value| shop.patch(SALES, &sale, change).await.is(200);
    book(&ann).await;
    change(json!({ "title": "Drop", "disclosure": "hidden" })).await;
    ann.has_no_mail().await;
    change(json!({ "opens_at": at(12) })).await;
    ann.mail().await.says(&["The plan for Drop has changed", "The opening has changed."]);
    change(json!({ "price": won(19_000) })).await;
    ann.mail().await.says(&["The price has changed.", "₩19,000"]);
    book(&bob).await;
    change(json!({ "ships_from": "2099-03-01" })).await;
    ann.mail().await.says(&["2099"]);
    bob.mail().await.says(&["2099"]);
    shop.act(SALES, &sale, "/cancellations", json!({ "reason": "The factory burnt." })).await;
    bob.mail().await.says(&["The factory burnt."]);
    ann.mail().await.says(&["The factory burnt."]);
}
