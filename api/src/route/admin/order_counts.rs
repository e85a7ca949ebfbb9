//! Staff: counts of the orders that are waiting for payment, packing, shipping or a decision.

use std::sync::Arc;

use firstcome_api_types::op;
use firstcome_api_types::order_counts::{OrderCount, OrderCountsBody};
use firstcome_domain::label;
use firstcome_domain::order::{Concern, Order, Status};
use firstcome_storage::query::{Direction, OrderFilter, ReadView};

use super::order_filter::today;
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

/// The maximum number of orders that are read per status, so that the cost of counting does not grow
/// with the shop.
const READ_MAX: usize = 2_000;

routes! {
    with { tag: "staff: orders", permission: OrdersRead, budget: Admin }

    /// Counts the orders that wait for payment, for packing, for shipping or for a decision.
    get_order_counts => counts;
}

/// The newest orders that match a filter.
struct Newest {
    orders: Vec<Arc<Order>>,
    has_more: bool,
}

async fn counts(call: Call) -> Result<ApiResponse, Problem> {
    let today = today(&call)?;
    let read = call.read(|rows| {
        let with = |status| {
            Newest::of(rows, OrderFilter { status: Some(status), ..OrderFilter::default() })
        };
        let listed = OrderFilter { concerns: Some(&Concern::ALL), ..OrderFilter::default() };
        let waiting = OrderFilter { awaits_handover: Some(true), ..OrderFilter::default() };
        let paid = with(Status::Paid);
        let is_due = |order: &Order| order.has_parcel_here() && !order.is_pre_order_on(today);
        let is_packed = |order: &Order| label::packed_at(rows, order).is_some();
        OrderCountsBody {
            object: "order_counts".into(),
            awaiting_payment: with(Status::PaymentPending).count(|order| !order.is_uncommitted()),
            to_pack: paid.count(|order| is_due(order) && !is_packed(order)),
            being_packed: paid.count(|order| is_due(order) && is_packed(order)),
            pre_orders: paid.count(|order| order.has_parcel_here() && !is_due(order)),
            to_hand_over: Newest::of(rows, waiting).count(|_| true),
            attention: Newest::of(rows, listed).count(|_| true),
            returns: with(Status::ReturnRequested).count(|_| true),
        }
    });
    let read = read.await?;
    call.shown(&read.value, read.revision)
}

impl Newest {
    fn of(rows: &ReadView, filter: OrderFilter) -> Self {
        let mut orders = Vec::new();
        let mut after = None;
        loop {
            let page = rows.orders(filter, Direction::Descending, after, READ_MAX - orders.len());
            orders.extend(page.items);
            after = page.next;
            if after.is_none() || orders.len() == READ_MAX {
                return Self { orders, has_more: after.is_some() };
            }
        }
    }

    fn count(&self, counts: impl Fn(&Order) -> bool) -> OrderCount {
        let count = self.orders.iter().filter(|order| counts(order)).count();
        OrderCount { count, has_more: self.has_more }
    }
}
