//! The leader polls WooCommerce for changed orders. Its webhooks are not used, because they wait for cron
//! and contain the buyer's address.
//!
//! Nothing from a list response is stored. If an order in it differs from our link, that order is fetched
//! separately.

use std::sync::Arc;
use std::time::Duration;

use firstcome_api_types::rfc3339;
use firstcome_domain::command::PaymentLook;
use firstcome_domain::id::PaymentId;
use firstcome_domain::order::Order;
use firstcome_domain::payment::CallKind;
use firstcome_domain::payment::link::{LinkState, PaymentLink, Phase};
use firstcome_domain::{Action, Command, Millis, View as _};
use firstcome_raft::Node;

use super::WooCommerce;
use super::order::{ORIGIN, WooOrder};
use crate::after_restore::runs_effects;
use crate::payment::external::driver::{note_reach, now_ms, state_at};
use crate::payment::gateway::CallError;
use crate::payment::limiter::{Limiter, Permit};

const PERIOD: Duration = Duration::from_secs(10);
/// A new leader looks this far back. Unfinished links that are older have their own calls.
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
const FIELDS: &str = "id,status,created_via,date_paid,date_modified_gmt,total,currency";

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
        let Some(shop) = shop().filter(|_| runs_effects(node)) else {
            cursor = None;
            continue;
        };
        let since = *cursor.get_or_insert_with(|| now_ms() - LOOK_BACK_MS);
        let passed = poll_changes(node, &shop, &limiter.permit(CallKind::Lookup), since).await;
        cursor = note_reach(&shop.client.http.notes, passed).ok().or(cursor);
    }
}

/// Compares the `WooCommerce` orders modified after `since` (milliseconds since 1970) with our
/// records. Schedules a lookup for those that differ, and cancels or holds duplicates. Returns the
/// `since` for the next poll, which stays early enough to see the differing orders again, for about
/// `LOOK_BACK_MS` after their change.
async fn poll_changes(
    node: &Node,
    shop: &WooCommerce,
    permit: &Permit<'_>,
    since: i64,
) -> Result<i64, CallError> {
    let (began, mut newest, mut first_open) = (now_ms(), since, i64::MAX);
    let after = rfc3339::format(Millis::new(since));
    let after = after.get(.."2027-01-01T00:00:00".len()).unwrap_or_default();
    let statuses = statuses_to_name(shop, permit).await;
    for page in 1_u32.. {
        let (per_page, page) = (PAGE_ORDERS.to_string(), page.to_string());
        // Sorting by id keeps an order that changes during paging from pushing another onto a page that was
        // read already.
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
        for order in &orders {
            let changed =
                order.date_modified_gmt.as_ref().and_then(|it| rfc3339::parse(&format!("{it}Z")));
            let changed = changed.map_or(since, Millis::get);
            newest = newest.max(changed);
            if !compare(node, shop, permit, order).await? {
                first_open = first_open.min(changed.max(began - LOOK_BACK_MS));
            }
        }
        if orders.len() < PAGE_ORDERS {
            break;
        }
    }
    // The clocks may differ either way.
    Ok(since.max(newest.min(began).min(first_open) - OVERLAP_MS))
}

/// Returns all order statuses of the shop, separated by commas, or `None` if no plugin has added
/// one or the request fails. A list may omit orders with a custom status unless that status is
/// requested.
async fn statuses_to_name(shop: &WooCommerce, permit: &Permit<'_>) -> Option<String> {
    let all = shop.client.get_optional(permit, "/orders/statuses", &[]).await;
    let all: Vec<_> = all.as_array()?.iter().filter_map(|it| it["slug"].as_str()).collect();
    all.iter().any(|it| !OWN_STATUSES.contains(it)).then(|| all.join(","))
}

/// Compares a `WooCommerce` order with its payment link, and schedules a lookup if they differ. A
/// duplicate order is canceled, or put on hold if it is paid. Returns `false` if the order must be
/// compared again.
async fn compare(
    node: &Node,
    shop: &WooCommerce,
    permit: &Permit<'_>,
    theirs: &WooOrder,
) -> Result<bool, CallError> {
    let Some((order, link)) = find_link(node, &theirs.created_via) else { return Ok(true) };
    let Some(seen) = link.seen.as_ref().filter(|_| link.news.is_none()) else { return Ok(false) };
    if !seen.reference.is_empty() && seen.reference != theirs.id.to_string() {
        // A create request that timed out has made a duplicate order after all. No units are held for it.
        match theirs.state(true) {
            LinkState::Open => drop(shop.set_status(permit, theirs.id, "cancelled").await?),
            LinkState::Paid => drop(shop.flag(permit, theirs).await?),
            LinkState::Fulfilled | LinkState::OnHold | LinkState::Closed => {}
        }
        return Ok(true);
    }
    let state = state_at(node, theirs.state(link.phase.is_flagged()));
    let has_same_total = theirs.total.is_none() || theirs.total_in(order.currency) == seen.total;
    if state == seen.state && (has_same_total || state == LinkState::Closed) {
        return Ok(true);
    }
    let action = Action::PaymentLook(PaymentLook { order: order.id, reason: None });
    node.propose(Command::by_node(action)).await.map_err(|_| CallError::refused("not_recorded"))?;
    Ok(false)
}

/// Finds our order and payment link for a `WooCommerce` order's `created_via` value. If the link
/// has moved to an order that replaced an expired one, returns that order. Returns `None` if the
/// value names no link of ours.
fn find_link(node: &Node, created_via: &str) -> Option<(Arc<Order>, PaymentLink)> {
    let (payment, number) = created_via.strip_prefix(ORIGIN)?.split_once(':')?;
    let (mut id, number) = (payment.parse::<PaymentId>().ok()?.order(), number.parse().ok()?);
    loop {
        let order = node.read(|rows| rows.get::<Order>(id)).ok()??;
        let link = order.payment.extra.external.as_ref()?.link(number)?.clone();
        if link.phase != Phase::Moved {
            return Some((order, link));
        }
        id = order.extra.reinstated_as?;
    }
}
