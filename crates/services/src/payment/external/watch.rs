//! The leader asks WooCommerce what has changed. Its webhooks wait for cron, and hold the address.
//!
//! A list is never recorded as a fact: a link that differs from it is read by its own call.

use std::time::Duration;

use firstcome_api_types::rfc3339;
use firstcome_domain::command::PaymentLook;
use firstcome_domain::id::PaymentId;
use firstcome_domain::order::Order;
use firstcome_domain::payment::CallKind;
use firstcome_domain::payment::link::{LinkState, Phase};
use firstcome_domain::{Action, Actor, Command, Millis, View as _};
use firstcome_raft::Node;
use firstcome_secrets::token::access;

use super::OtherShop;
use super::driver::note_reach;
use super::woocommerce::{ORIGIN, WooCommerce, WooOrder};
use crate::after_restore::runs_effects;
use crate::payment::gateway::CallError;
use crate::payment::limiter::{Limiter, Permit};

const PERIOD: Duration = Duration::from_secs(10);
/// A new leader looks this far back. Unfinished links that are older have their own calls.
const LOOK_BACK_MS: i64 = 24 * 3_600_000;
const OVERLAP_MS: i64 = 60_000;
const PAGE_ORDERS: usize = 100;
const FIELDS: &str = "id,status,created_via,date_paid,date_modified_gmt";

/// Watches for as long as the node runs.
pub(in crate::payment) async fn run(
    node: &Node,
    limiter: &Limiter,
    shop: impl Fn() -> Option<std::sync::Arc<OtherShop>>,
) {
    let mut cursor = None;
    loop {
        tokio::time::sleep(PERIOD).await;
        let shop = shop().filter(|_| runs_effects(node));
        let Some(OtherShop::WooCommerce(shop)) = shop.as_deref() else {
            cursor = None;
            continue;
        };
        let since = *cursor.get_or_insert_with(|| now_ms() - LOOK_BACK_MS);
        let passed = pass(node, shop, &limiter.permit(CallKind::Lookup), since).await;
        cursor = note_reach(&shop.http.notes, passed).ok().or(cursor);
    }
}

/// Compares the orders that changed since a time, and returns the next such time.
async fn pass(
    node: &Node,
    shop: &WooCommerce,
    permit: &Permit<'_>,
    since: i64,
) -> Result<i64, CallError> {
    let (began, mut newest) = (now_ms(), since);
    let after = rfc3339::format(Millis::new(since));
    let after = after.get(.."2027-01-01T00:00:00".len()).unwrap_or_default();
    for page in 1_u32.. {
        // By id, an order that changes meanwhile moves no other to a page that was read.
        let query = [
            ("modified_after", after),
            ("dates_are_gmt", "true"),
            ("orderby", "id"),
            ("order", "asc"),
            ("per_page", &PAGE_ORDERS.to_string()),
            ("page", &page.to_string()),
            ("_fields", FIELDS),
        ];
        let orders: Vec<WooOrder> = shop.get(permit, "/orders", &query).await?;
        for order in &orders {
            let changed =
                order.date_modified_gmt.as_ref().and_then(|it| rfc3339::parse(&format!("{it}Z")));
            newest = changed.map_or(newest, |at| newest.max(at.get()));
            compare(node, shop, permit, order).await?;
        }
        if orders.len() < PAGE_ORDERS {
            break;
        }
    }
    // The clocks may differ either way.
    Ok(since.max(newest.min(began) - OVERLAP_MS))
}

async fn compare(
    node: &Node,
    shop: &WooCommerce,
    permit: &Permit<'_>,
    theirs: &WooOrder,
) -> Result<(), CallError> {
    let ours = || {
        let (payment, number) = theirs.created_via.strip_prefix(ORIGIN)?.split_once(':')?;
        let (id, number) = (payment.parse::<PaymentId>().ok()?.order(), number.parse().ok()?);
        let with_link = |id| {
            let order = node.read(|rows| rows.get::<Order>(id)).ok()??;
            let link = order.payment.extra.external.as_ref()?.link(number)?.clone();
            Some((order, link))
        };
        let (order, link) = with_link(id)?;
        if link.phase == Phase::Moved {
            with_link(order.extra.reinstated_as?)
        } else {
            Some((order, link))
        }
    };
    let Some((order, link)) = ours() else { return Ok(()) };
    let Some(seen) = link.seen.as_ref().filter(|_| link.news.is_none()) else { return Ok(()) };
    let state = theirs.state(link.phase == Phase::Flagged);
    if !seen.reference.is_empty() && seen.reference != theirs.id.to_string() {
        // A request that was given up has made a twin after all. Nobody was given its URL.
        if state == Some(LinkState::Open) {
            shop.set_status(permit, theirs.id, "cancelled").await?;
        }
    } else if state != Some(seen.state) {
        let action = Action::PaymentLook(PaymentLook { order: order.id, reason: None });
        let command = Command { actor: Actor::Node, receipt: None, newcomer: None, action };
        node.propose(command).await.map_err(|_| CallError::refused("not_recorded"))?;
    }
    Ok(())
}

/// By this machine's clock, since a test may have moved that of the log.
fn now_ms() -> i64 {
    i64::try_from(access::now()).unwrap_or_default().saturating_mul(1_000)
}
