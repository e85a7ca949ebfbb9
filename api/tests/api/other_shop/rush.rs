//! Many buyers ask for their links at once, and the other shop is slow, busy, or refuses one of them.

use futures_util::future::join_all;

use super::*;

/// Clicks until the order has a link, and returns the order's id in the other shop.
async fn link_of(pair: &Pair, buyer: &Person<'_>, order: &Value) -> usize {
    eventually(async || {
        let payment = pair.click(buyer, order).await.json();
        let url = payment["checkout"]["url"].as_str().ok_or_else(|| payment.to_string())?;
        Ok(pair.woo.books().open(url).unwrap())
    })
    .await
}

/// Places an order that is sent to this street and postcode.
async fn order_to(pair: &Pair, buyer: &Person<'_>, line1: &str, postcode: &str) -> Value {
    let address = json!({ "recipient": "Ann Lee", "phone": "+49 171 2345678", "line1": line1, "city": "Berlin", "postcode": postcode, "country": "DE" });
    let body = json!({ "lines": [line_of(&pair.lamp, 1)], "address": address });
    buyer.send("POST", "/v1/orders", body).await.is(201)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_payment_link_is_created_in_one_request_and_payments_are_found_by_polling_the_order_list()
{
    let pair = Pair::start().await;
    let mut buyers = Vec::new();
    for number in 0..8 {
        let buyer = pair.shop.person(&format!("buyer{number}")).await;
        buyers.push((buyer.order(&[line_of(&pair.lamp, 1)]).await, buyer));
    }
    pair.woo.books().faults = vec![Fault::Late(300)];
    let ids = join_all(buyers.iter().map(|(order, buyer)| link_of(&pair, buyer, order))).await;
    let count =
        |text: &str| pair.woo.books().requests.iter().filter(|it| it.contains(text)).count();
    assert_eq!([count("POST "), count("created_via=")], [8, 0]);

    // Block the requests for these two orders, so that the node can learn of their payments only by
    // listing orders.
    pair.woo.books().blocked.extend(["/orders/1?", "/orders/2?"]);
    for (id, (order, _)) in ids.into_iter().zip(&buyers).filter(|(id, _)| *id <= 2) {
        pair.woo.books().pay(id);
        pair.until(order, json!({ "order_status": "paid", "review": null })).await;
    }
    assert!((2..=4).contains(&pair.woo.books().in_flight.1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_keeps_its_unit_and_gets_more_time_to_pay_while_the_external_shop_is_overloaded() {
    let all = [429, 503].map(async |status| {
        let pair = Pair::start().await;
        let shop = &pair.shop;
        let ann = pair.shop.person("ann").await;
        let order = ann.order(&[line_of(&pair.lamp, 1)]).await;
        pair.woo.books().faults = vec![Fault::Page(status)];
        pair.click(&ann, &order).await.is_problem(503, "provider_unavailable");
        for _ in 0..4 {
            advance(&shop.site, HOLD).await;
        }
        pair.alarm("payment_provider", "waited for minutes").await;
        pair.woo.books().faults.clear();
        link_of(&pair, &ann, &order).await;

        // The buyer asked for the link right after ordering, so the outage has used up almost none
        // of their time to pay.
        advance(&shop.site, HOLD - 200).await;
        pair.reads(
            &order,
            json!({ "order_status": "payment_pending", "external": { "closing": false } }),
        )
        .await;
        advance(&shop.site, 300).await;
        pair.until(&order, json!({ "external": { "closing": true } })).await;
    });
    join_all(all).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shipping_address_that_the_external_shop_rejects_does_not_block_other_buyers() {
    let pair = Pair::start().await;
    pair.woo.books().postcode_taxes.insert("27498", 0);
    pair.woo.books().blocked.push("Union Select");
    pair.woo.books().crashes_on = Some("Fatal");
    let cases = [
        ("Am Falm 1", "27498", "another total"),
        ("Union Select 1", "10969", "request_blocked"),
        ("Fatal 1", "10969", "There has been a critical error on this website."),
    ];
    for (number, (line1, postcode, says)) in cases.into_iter().enumerate() {
        let ann = pair.shop.person(&format!("ann{number}")).await;
        let bo = pair.shop.person(&format!("bo{number}")).await;
        let refused = order_to(&pair, &ann, line1, postcode).await;
        pair.click(&ann, &refused).await.is_problem(503, "provider_unavailable");
        pair.alarm("payment_provider", says).await;
        pair.form_of(&bo, &order_to(&pair, &bo, "Lindenstraße 4", "10969").await).await;
        if number == 0 {
            pair.until(&refused, json!({ "external": { "link_failed": true } })).await;
        }
    }
}
