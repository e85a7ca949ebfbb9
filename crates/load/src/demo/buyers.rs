//! The buyers: each arrives at a fixed time, whatever the nodes do, and retries until it has a
//! definite response.
//!
//! Every buyer wants one unit and retries with the same idempotency key. Some send the request
//! twice at once, and some try to order a second unit. The nodes have to tell all of these apart.

use std::rc::Rc;
use std::time::{Duration, Instant};

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::problem::ProblemBody;
use tokio::task::JoinSet;
use tokio::time::sleep_until;

use super::paying::settle;
use super::sale::{Buyer, Sale};
use crate::connection::Post;
use crate::requests;
use crate::retry_client::{NoResponse, Response, RetryClient};

/// A buyer gives up after this time, which counts as a violation.
const PATIENCE: Duration = Duration::from_mins(1);
/// One in this many buyers sends its request twice at once.
const TWICE_EVERY: usize = 20;
/// One in this many winners tries to order a second unit.
const AGAIN_EVERY: u64 = 25;

/// Runs all buyers, `connections` at a time, and waits until they are done.
pub(super) async fn run_all(sale: Rc<Sale>) {
    let started = Instant::now();
    let mut clients = JoinSet::new();
    for _ in 0..sale.connections.min(sale.buyers.len()) {
        clients.spawn_local(client_loop(Rc::clone(&sale), started));
    }
    while let Some(done) = clients.join_next().await {
        if done.is_err() {
            sale.tally.borrow_mut().violations.push("a buyer crashed".to_owned());
        }
    }
    sale.close();
}

/// Runs one buyer after the other, each at its time of arrival or later.
async fn client_loop(sale: Rc<Sale>, started: Instant) {
    let order = sale.order("firstcome");
    let mut client = RetryClient::new(&sale.nodes);
    let mut second = RetryClient::new(&sale.nodes);
    loop {
        let at = sale.next();
        let Some(buyer) = sale.buyers.get(at) else { return };
        let share = u32::try_from(at).unwrap_or(u32::MAX);
        let all = u32::try_from(sale.buyers.len()).unwrap_or(u32::MAX);
        let arrival = started + sale.arrivals * share / all.max(1);
        sleep_until(arrival.into()).await;
        let deadline = arrival + PATIENCE;
        let token = &buyer.token;
        // A refusal is remembered under its key, so each attempt has its own.
        for attempt in 0_u32.. {
            let key = format!("demo-{at}-{attempt}");
            let asked = if attempt == 0 && at % TWICE_EVERY == TWICE_EVERY / 2 {
                let (one, other) = tokio::join!(
                    client.post(at, &order, token, &key, deadline),
                    second.post(at + 1, &order, token, &key, deadline),
                );
                compare(&sale, one, other)
            } else {
                client.post(at, &order, token, &key, deadline).await
            };
            if let Some(order) = record(&sale, buyer, asked, arrival) {
                if sale.count_purchase().is_multiple_of(AGAIN_EVERY) {
                    order_again(&sale, &mut client, at, token, deadline).await;
                }
                settle(&sale, &mut client, at, &order, deadline).await;
                break;
            }
            // A unit may have come back before they were in line.
            if !sale.has_waitlist || wait_in_line(&sale, &mut client, at, attempt, deadline).await {
                break;
            }
        }
    }
}

/// Gets a buyer in line; `false` if there are units again.
async fn wait_in_line(
    sale: &Sale,
    client: &mut RetryClient,
    at: usize,
    attempt: u32,
    deadline: Instant,
) -> bool {
    let post = Post::of("firstcome", op::join_sale_waitlist(&sale.id, &requests::entry()));
    let key = format!("wait-{at}-{attempt}");
    let token = sale.buyers.get(at).map_or("", |buyer| &buyer.token);
    let told = match client.post(at, &post, token, &key, deadline).await {
        Ok(response) if response.status == 201 => {
            sale.tally.borrow_mut().waited += 1;
            return true;
        }
        Ok(response) if response.label() == "409 not_sold_out" => return false,
        Ok(response) => response.label(),
        Err(_) => "no definite response".to_owned(),
    };
    sale.tally.borrow_mut().violations.push(format!("getting in line got {told}"));
    true
}

/// Counts a response; returns the order if the buyer got a unit.
fn record(
    sale: &Sale,
    buyer: &Buyer,
    asked: Result<Response, NoResponse>,
    arrival: Instant,
) -> Option<OrderBody> {
    let mut tally = sale.tally.borrow_mut();
    let response = match asked {
        Ok(response) => response,
        Err(NoResponse(reasons)) => {
            tally.unanswered += 1;
            let why = reasons.last().map_or("no attempt", String::as_str);
            let complaint = format!("buyer {} had no definite response in 60 s ({why})", buyer.id);
            tally.violations.push(complaint);
            return None;
        }
    };
    for reason in &response.retries {
        *tally.retries.entry(reason.clone()).or_default() += 1;
    }
    *tally.answers.entry(response.label()).or_default() += 1;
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

/// Two requests with one key are one request: both must get the same response.
fn compare(
    sale: &Sale,
    one: Result<Response, NoResponse>,
    other: Result<Response, NoResponse>,
) -> Result<Response, NoResponse> {
    let mut tally = sale.tally.borrow_mut();
    tally.clicked_twice += 1;
    let (Ok(first), Ok(second)) = (&one, &other) else { return one };
    // A refusal from a read decides nothing. If a unit came back meanwhile, the other one got it.
    let is_early = |response: &Response| response.parse().is_some_and(|it: ProblemBody| it.early);
    if sale.has_waitlist && (is_early(first) || is_early(second)) {
        return if is_early(first) { other } else { one };
    }
    let id = |response: &Response| response.parse().map(|order: OrderBody| order.id);
    if first.label() != second.label() || id(first) != id(second) {
        let told = format!("{} and {}", first.label(), second.label());
        tally.violations.push(format!("two requests with one key got {told}"));
    }
    one
}

/// A winner orders a second unit, which the limit of one forbids.
async fn order_again(
    sale: &Sale,
    client: &mut RetryClient,
    at: usize,
    token: &str,
    deadline: Instant,
) {
    let key = format!("demo-again-{at}");
    let asked = client.post(at + 1, &sale.order("firstcome"), token, &key, deadline).await;
    let mut tally = sale.tally.borrow_mut();
    let told = asked.map_or_else(|_| "no response".to_owned(), |response| response.label());
    // An early refusal checks the stock before the buyer's limit.
    let right = ["409 already_holding", "409 limit_reached", "409 sold_out"];
    if !right.contains(&told.as_str()) {
        tally.violations.push(format!("a second order over the limit got {told}"));
    }
    *tally.tried_again.entry(told).or_default() += 1;
}
