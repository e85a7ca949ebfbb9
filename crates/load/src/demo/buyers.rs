//! The buyers: each arrives at a fixed time, whatever the nodes do, and retries until it has a
//! definite response.
//!
//! Every buyer wants one unit and retries with the same idempotency key. Some send the request
//! twice at once, and some try to order a second unit. The nodes have to tell all of these apart.

use std::rc::Rc;
use std::time::{Duration, Instant};

use firstcome_api_types::order::OrderBody;
use firstcome_api_types::problem::ProblemBody;
use tokio::time::sleep_until;

use super::paying::settle;
use super::sale::{Buyer, Sale};
use crate::label::count;
use crate::nodes::Response;
use crate::purchase;
use crate::user::new_key;

/// A buyer gives up after this time, which counts as a violation.
const PATIENCE: Duration = Duration::from_mins(1);
/// One in this many buyers sends its request twice at once.
const TWICE_EVERY: usize = 20;
/// One in this many winners tries to order a second unit.
const AGAIN_EVERY: u64 = 25;

/// Runs every simulated buyer's purchase, at most `sale.connections` at once. When all are done, signals
/// that to the demo's other tasks, which wait on `sale`.
pub(super) async fn run_all(sale: Rc<Sale>) {
    let started = Instant::now();
    sale.run_buyers((0..sale.buyers.len()).map(|at| buy(Rc::clone(&sale), at, started))).await;
    sale.close();
}

/// Runs the buyer with index `at`: waits for their time of arrival, and orders. A winner then pays, is
/// declined or abandons the order, and a loser joins the waitlist, if there is one.
///
/// Some buyers send their order to two nodes at once, and some winners try to order a second unit. A
/// buyer orders again if the waitlist refuses them because units are available.
async fn buy(sale: Rc<Sale>, at: usize, started: Instant) {
    let Some(buyer) = sale.buyers.get(at) else { return };
    let share = u32::try_from(at).unwrap_or(u32::MAX);
    let all = u32::try_from(sale.buyers.len()).unwrap_or(u32::MAX);
    let arrival = started + sale.arrivals * share / all.max(1);
    sleep_until(arrival.into()).await;
    let deadline = arrival + PATIENCE;
    let user = sale.user(at);
    let order = purchase::place_order(&sale.id);
    for attempt in 0_u32.. {
        // Use a new idempotency key for each attempt, because a refusal is stored under its key.
        let key = new_key();
        let click = user.post_until(&order, &key, deadline);
        let asked = if attempt == 0 && at % TWICE_EVERY == TWICE_EVERY / 2 {
            let second_click = user.on_next_node().post_until(&order, &key, deadline);
            let (one, other) = tokio::join!(click, second_click);
            compare(&sale, one, other)
        } else {
            click.await
        };
        if let Some(order) = record(&sale, buyer, asked, arrival) {
            if sale.count_purchase().is_multiple_of(AGAIN_EVERY) {
                order_again(&sale, at, deadline).await;
            }
            return settle(&sale, at, &order, deadline).await;
        }
        // Retry the purchase if the buyer could not join the waitlist: a unit may have come back meanwhile.
        if !sale.has_waitlist || wait_in_line(&sale, at, deadline).await {
            return;
        }
    }
}

/// Puts the buyer with index `at` on the waitlist. Returns `false` if units are available again, so
/// the buyer should order. Otherwise returns `true`, even after a failure, which is recorded as a
/// violation.
async fn wait_in_line(sale: &Sale, at: usize, deadline: Instant) -> bool {
    let post = purchase::join_line(&sale.id);
    let told = match sale.user(at).post_until(&post, &new_key(), deadline).await {
        Ok(response) if response.status == 201 => {
            sale.tally.borrow_mut().waited += 1;
            return true;
        }
        Ok(response) if response.label == "409 not_sold_out" => return false,
        Ok(response) => response.label,
        Err(_) => "no definite response".to_owned(),
    };
    sale.violation(format!("getting in line got {told}"));
    true
}

/// Tallies the response to an order request, with its retries and latency since `arrival`. A
/// missing or unexpected response is a violation. Returns the order if the buyer got a unit.
fn record(
    sale: &Sale,
    buyer: &Buyer,
    asked: Result<Response, String>,
    arrival: Instant,
) -> Option<OrderBody> {
    let mut tally = sale.tally.borrow_mut();
    let response = match asked {
        Ok(response) => response,
        Err(why) => {
            tally.unanswered += 1;
            let complaint = format!("buyer {} had no definite response in 60 s ({why})", buyer.id);
            tally.violations.push(complaint);
            return None;
        }
    };
    for reason in &response.retries {
        count(&mut tally.retries, reason);
    }
    count(&mut tally.answers, &response.label);
    let waited = response.answered_at.duration_since(arrival).as_micros();
    tally.latency.saturating_record(u64::try_from(waited).unwrap_or(u64::MAX));
    match response.status {
        201 | 200 => {}
        409 => return None,
        other => {
            tally.violations.push(format!("unexpected response {other}: {}", response.body));
            return None;
        }
    }
    let Some(order) = response.parse::<OrderBody>() else {
        tally.violations.push(format!("an order that cannot be read: {}", response.body));
        return None;
    };
    let id = &order.id;
    if let Some(other) = tally.acknowledged.insert(id.clone(), buyer.id.to_string()) {
        tally.violations.push(format!("order {id} went to {other} and to {}", buyer.id));
    }
    if !response.replayed {
        sale.note_purchase(response.sent_at, response.answered_at);
    }
    Some(order)
}

/// Compares the two responses to an order that was sent twice with the same idempotency key, and records
/// a violation if they differ. Counts the duplicate, and returns `one`.
///
/// There is one exception in a sale with a waitlist. A node may refuse an order early, from its local
/// state, without storing that refusal under the key. The responses may then differ, which is no
/// violation. If `one` is such a refusal, `other` is returned.
fn compare(
    sale: &Sale,
    one: Result<Response, String>,
    other: Result<Response, String>,
) -> Result<Response, String> {
    let mut tally = sale.tally.borrow_mut();
    tally.clicked_twice += 1;
    let (Ok(first), Ok(second)) = (&one, &other) else { return one };
    // An early refusal, which a node gives from its local state, is not stored under the idempotency
    // key. So the duplicate request may still get a unit that was released meanwhile.
    let is_early = |response: &Response| response.parse().is_some_and(|it: ProblemBody| it.early);
    if sale.has_waitlist && (is_early(first) || is_early(second)) {
        return if is_early(first) { other } else { one };
    }
    let id = |response: &Response| response.parse().map(|order: OrderBody| order.id);
    if first.label != second.label || id(first) != id(second) {
        let told = format!("{} and {}", first.label, second.label);
        tally.violations.push(format!("two requests with one key got {told}"));
    }
    one
}

/// Makes the buyer with index `at`, who already has a unit, order a second one, and counts the response.
/// Records a violation unless the order is refused as sold out or as over the limit of one unit per
/// buyer.
async fn order_again(sale: &Sale, at: usize, deadline: Instant) {
    let order = purchase::place_order(&sale.id);
    let asked = sale.user(at).on_next_node().post_until(&order, &new_key(), deadline).await;
    let mut tally = sale.tally.borrow_mut();
    let told = asked.map_or_else(|_| "no response".to_owned(), |response| response.label);
    // `sold_out` is valid too, because a node first checks an order against its local state, and there
    // tests the stock before the per-buyer limit.
    let right = ["409 already_holding", "409 limit_reached", "409 sold_out"];
    if !right.contains(&told.as_str()) {
        tally.violations.push(format!("a second order over the limit got {told}"));
    }
    *tally.tried_again.entry(told).or_default() += 1;
}
