//! Marks the orders in a shipping label export as exported, before the file is sent.

use std::collections::BTreeSet;

use firstcome_domain::command::{AddressExport, OrdersExport, OrdersPack};
use firstcome_domain::order::Order;
use firstcome_domain::{Action, Done, OrderId, Outcome, Revision};
use firstcome_storage::query::Direction;

use super::order_filter::OrderSearch;
use crate::pipeline::call::{Call, unexpected};
use crate::problem::Problem;

/// Identifies the orders that a shipping label export has marked as exported.
pub(super) struct Marks {
    /// The revision of the export's log entry. Orders placed after it are not in the file.
    pub(super) until: Revision,
    /// The ids of the orders that were marked as exported.
    orders: BTreeSet<OrderId>,
}

impl Marks {
    /// Returns whether an order that matches the export's filters belongs in the file.
    pub(super) fn lists(&self, order: &Order) -> bool {
        let is_marked = self.orders.contains(&order.id) || !order.has_parcel_here();
        is_marked && !order.waits_for_staff()
    }
}

/// Records a shipping label export in the audit log, and marks the orders that match `search` as
/// exported.
pub(super) async fn mark(
    call: &Call,
    search: OrderSearch,
    audit: AddressExport,
) -> Result<Marks, Problem> {
    let reply = call.propose(Action::AddressExport(audit)).await?;
    call.await_applied(&reply).await?;
    let until = reply.decided.revision;
    Ok(Marks { until, orders: mark_each(call, search, until).await? })
}

/// Marks the orders that match `search` and were placed up to log index `until` as exported, a page at a
/// time. Returns the ids of the orders that were actually marked.
async fn mark_each(
    call: &Call,
    search: OrderSearch,
    until: Revision,
) -> Result<BTreeSet<OrderId>, Problem> {
    let is_listed = |order: &Order| {
        let is_left_out = call.app.options.is_live() && order.is_test();
        order.has_parcel_here() && order.ticket.revision <= until && !is_left_out
    };
    let mut marked = BTreeSet::new();
    let mut after = None;
    loop {
        let page = call
            .read_applied(|view| search.page(view, Direction::Ascending, after, OrdersPack::MAX));
        let page = page?.value;
        let ids: Vec<_> = page.items.iter().filter(|it| is_listed(it)).map(|it| it.id).collect();
        if !ids.is_empty() {
            let reply = call.propose(Action::OrdersExport(OrdersExport { ids })).await?;
            let Outcome::Done(Done::Noted(ids)) = &reply.outcome else {
                return Err(unexpected(&reply));
            };
            marked.extend(ids.split(' ').filter_map(|id| id.parse::<OrderId>().ok()));
        }
        after = page.next.filter(|next| next.ticket <= until);
        if after.is_none() {
            return Ok(marked);
        }
        tokio::task::yield_now().await;
    }
}
