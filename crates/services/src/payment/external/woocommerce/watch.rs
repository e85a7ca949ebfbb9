//! The leader polls WooCommerce for changed orders. WooCommerce's webhooks are not used, because they
//! are delayed until cron runs and they contain the buyer's address.
//!
//! The polled list may be stale compared with the response to one of our own calls. So when a listed
//! order differs from our record, that order is normally fetched again on its own. Only buyers' payments
//! are recorded directly from the list, because they arrive by the hundred in a busy sale.

use std::sync::Arc;
use std::time::Duration;

use firstcome_api_types::rfc3339;
use firstcome_domain::command::{LinkReport, PaymentLook};
use firstcome_domain::id::PaymentId;
use firstcome_domain::order::Order;
use firstcome_domain::payment::link::{
    ExternalOrderState, LinkCall, LinkState, PaymentLink, Phase,
};
use firstcome_domain::{Action, Command, Millis, View as _};
use firstcome_raft::Node;
use futures_util::future::join_all;

use super::WooCommerce;
use super::order::{ORIGIN, WooOrder};
use crate::payment::external::driver::{note_reach, now_ms, report};
use crate::payment::gateway::CallError;
use crate::payment::limiter::{Limiter, Permit};

const PERIOD: Duration = Duration::from_secs(10);
/// How far back a new leader starts polling WooCommerce for changed orders. Older orders that are still
/// unfinished are checked by individual requests.
const LOOK_BACK_MS: i64 = 24 * 3_600_000;
const OVERLAP_MS: i64 = 60_000;
const PAGE_ORDERS: usize = 100;
/// The statuses that WooCommerce has without plugins.
const OWN_STATUSES: [&str; 8] = [
    "pending",
    "processing",
    "on-hold",
    "completed",
    "cancelled",
    "refunded",
    "failed",
    "checkout-draft",
];
const FIELDS: &str = "id,status,created_via,date_paid,date_modified_gmt,total,currency,payment_method,transaction_id";

/// Polls `WooCommerce` for changed orders while this node is the leader. `shop` returns the
/// connected shop, if that is `WooCommerce`. Never returns.
pub(in crate::payment) async fn run(
    node: &Node,
    limiter: &Limiter,
    shop: impl Fn() -> Option<Arc<WooCommerce>>,
) {
    let mut cursor = None;
    loop {
        tokio::time::sleep(PERIOD).await;
        let watched = if node.runs_effects() { shop() } else { None };
        let Some(shop) = watched else {
            cursor = None;
            continue;
        };
        let since = *cursor.get_or_insert_with(|| now_ms() - LOOK_BACK_MS);
        let permit = limiter.next_permit().await;
        let passed = poll_changes(node, &shop, &permit, since).await;
        cursor = note_reach(&shop.client.http.notes, &permit, passed).ok().or(cursor);
    }
}

/// Compares the `WooCommerce` orders modified after `since` (milliseconds since 1970) with our records.
/// Records or looks up those that differ, and cancels or holds duplicates.
///
/// Returns the `since` for the next poll. That time is early enough to include the differing orders
/// again, for about `LOOK_BACK_MS` after they changed.
async fn poll_changes(
    node: &Node,
    shop: &WooCommerce,
    permit: &Permit<'_>,
    since: i64,
) -> Result<i64, CallError> {
    let began = now_ms();
    let mut newest = since;
    let mut first_open = i64::MAX;
    let after = rfc3339::format(Millis::new(since));
    let after = after.get(.."2027-01-01T00:00:00".len()).unwrap_or_default();
    let statuses = statuses_to_name(shop, permit).await;
    for page in 1_u32.. {
        let per_page = PAGE_ORDERS.to_string();
        let page = page.to_string();
        // Sort by id, so that an order which changes during paging does not push another order onto a
        // page that was already read.
        let query = [
            ("modified_after", after),
            ("dates_are_gmt", "true"),
            ("orderby", "id"),
            ("order", "asc"),
            ("per_page", &per_page),
            ("page", &page),
            ("_fields", FIELDS),
        ];
        let query: Vec<_> =
            query.into_iter().chain(statuses.as_deref().map(|it| ("status", it))).collect();
        let orders: Vec<WooOrder> = shop.client.get(permit, "/orders", &query).await?;
        let mut actions = Vec::new();
        for order in &orders {
            let changed =
                order.date_modified_gmt.as_ref().and_then(|it| rfc3339::parse(&format!("{it}Z")));
            let changed = changed.map_or(since, Millis::get);
            newest = newest.max(changed);
            match compare(node, order) {
                Comparison::Same => continue,
                // Continue even if this duplicate order cannot be canceled or put on hold, so that one
                // failure does not keep the payments of all other orders from being recorded.
                Comparison::Duplicate if retire(shop, permit, order).await.is_ok() => continue,
                Comparison::Duplicate | Comparison::Pending => {}
                Comparison::Differs(action) => actions.push(*action),
            }
            first_open = first_open.min(changed.max(began - LOOK_BACK_MS));
        }
        // A failed proposal can be ignored, because the next poll compares these orders again and
        // repeats it.
        join_all(actions.into_iter().map(|it| node.propose(Command::by_node(it)))).await;
        if orders.len() < PAGE_ORDERS {
            break;
        }
    }
    // Start the next poll from the earliest of three times: the newest change seen, the start of this
    // poll, and the oldest change that is still unresolved. Subtract an overlap, because WooCommerce's
    // clock may be ahead of ours or behind it.
    Ok(since.max(newest.min(began).min(first_open) - OVERLAP_MS))
}

/// Returns all of the shop's order statuses, separated by commas, for use as a filter when listing
/// orders. WooCommerce may omit orders with a plugin's custom status unless that status is requested.
/// Returns `None` if there is no custom status, or the request fails.
async fn statuses_to_name(shop: &WooCommerce, permit: &Permit<'_>) -> Option<String> {
    let all = shop.client.get_optional(permit, "/orders/statuses", &[]).await;
    let all: Vec<_> = all.as_array()?.iter().filter_map(|it| it["slug"].as_str()).collect();
    if !all.iter().any(|it| !OWN_STATUSES.contains(it)) {
        return None;
    }
    Some(all.join(","))
}

/// How an order in WooCommerce relates to our records.
enum Comparison {
    /// The WooCommerce order's state is already recorded, or the order is not one of ours.
    Same,
    /// One of our own calls about this WooCommerce order is still in progress.
    Pending,
    /// This WooCommerce order is a duplicate, created by a request that timed out but still succeeded.
    /// The buyer pays at a different WooCommerce order, and no stock is reserved for this one.
    Duplicate,
    /// The WooCommerce order differs from our records. Holds the action that brings our records up to
    /// date.
    Differs(Box<Action>),
}

fn compare(node: &Node, theirs: &WooOrder) -> Comparison {
    let Some((order, number, link)) = find_link(node, &theirs.created_via) else {
        return Comparison::Same;
    };
    let Some(seen) = &link.seen else { return Comparison::Pending };
    if !seen.reference.is_empty() && seen.reference != theirs.id.to_string() {
        return Comparison::Duplicate;
    }
    let theirs = theirs.clone().without_failed_capture(&order, &link);
    let state = theirs.state(link.phase.is_flagged());
    let total = theirs.total_in(order.currency);
    let attempt = theirs.attempt();
    let is_held = state == LinkState::OnHold && link.phase == Phase::Offered;
    let has_same_total =
        theirs.total.is_none() || total == seen.total || state == LinkState::Closed;
    if state == seen.state
        && has_same_total
        && (!is_held || attempt == order.payment.attempt_at(number))
    {
        return Comparison::Same;
    }
    let is_payment = (state.is_paid() && link.may_be_paid()) || (is_held && link.news.is_none());
    let action = if is_payment && total.is_some() {
        let seen = ExternalOrderState { state, total, ..seen.clone() };
        report(
            LinkReport { order: order.id, link: number, call: LinkCall::Poll, seen, url: None },
            attempt,
        )
    } else if link.news.is_some() {
        return Comparison::Pending;
    } else {
        Action::PaymentLook(PaymentLook { order: order.id, reason: None })
    };
    Comparison::Differs(action.into())
}

/// Cancels a duplicate order, or puts it on hold if it is paid.
async fn retire(
    shop: &WooCommerce,
    permit: &Permit<'_>,
    order: &WooOrder,
) -> Result<(), CallError> {
    match order.state(true) {
        LinkState::Open => shop.set_status(permit, order.id, "cancelled").await.map(drop),
        LinkState::Paid => shop.flag(permit, order).await.map(drop),
        LinkState::Fulfilled | LinkState::OnHold | LinkState::Closed => Ok(()),
    }
}

/// Finds the firstcome order that a `WooCommerce` order belongs to, from its `created_via` value. Also
/// returns the number and state of the payment link, which is our record of that `WooCommerce` order. If
/// our order has expired and its replacement has taken over the link, returns the replacement. Returns
/// `None` if the value matches none of our links.
fn find_link(node: &Node, created_via: &str) -> Option<(Arc<Order>, u32, PaymentLink)> {
    let (payment, number) = created_via.strip_prefix(ORIGIN)?.split_once(':')?;
    let mut id = payment.parse::<PaymentId>().ok()?.order();
    let number = number.parse().ok()?;
    loop {
        let order = node.read(|rows| rows.get::<Order>(id)).ok()??;
        let link = order.payment.extra.external.as_ref()?.link(number)?.clone();
        if link.phase != Phase::Moved {
            return Some((order, number, link));
        }
        id = order.extra.reinstated_as?;
    }
}
