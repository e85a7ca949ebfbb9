//! Reads the orders that were placed in a period, from both the replicated state and the archive files.

use std::ops::Range;
use std::sync::Arc;

use firstcome_domain::order::Order;
use firstcome_domain::order_archive::ArchiveFile;
use firstcome_domain::{Millis, View as _};
use firstcome_raft::Node;
use firstcome_storage::query::{Direction, OrderFilter};

use crate::order_archive::{self, ReadError};

/// The number of orders that are read in one batch.
const ORDERS_AT_ONCE: usize = 500;

/// Calls `visit` for each order that was placed in `period`. An order that is archived meanwhile may be
/// visited twice.
pub(super) async fn visit_orders(
    node: &Node,
    period: Range<Millis>,
    mut visit: impl FnMut(&Order),
) -> Result<(), ReadError> {
    let mut visit_all = |orders: Vec<Arc<Order>>| {
        for order in orders.iter().filter(|order| period.contains(&order.ticket.now)) {
            visit(order);
        }
    };
    let filter = OrderFilter {
        placed_after: Some(period.start.plus(-1)),
        placed_before: Some(period.end),
        ..OrderFilter::default()
    };
    let mut after = None;
    loop {
        let page =
            node.read(|rows| rows.orders(filter, Direction::Ascending, after, ORDERS_AT_ONCE))?;
        visit_all(page.items);
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    // Read the archive last, so that an order which is archived during the scan is not missed.
    for file in node.read(|rows| rows.rows::<ArchiveFile>(0, usize::MAX))? {
        if file.placed.is_some_and(|(first, last)| first < period.end && period.start <= last) {
            visit_all(order_archive::read_file(node, file.id).await?.orders);
        }
    }
    Ok(())
}
