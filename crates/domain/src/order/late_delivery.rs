//! Handles a delivery that is reported after a timer has marked the order as delivered, or after the
//! buyer has asked for a return.
//!
//! The periods for returning the goods and for withdrawing from the contract then count from the
//! reported arrival, but never get shorter. If a timer has meanwhile closed the order as `Confirmed`,
//! the order is reopened, unless the new period is over too.

use std::sync::Arc;

use super::delivery::{Delivery, Evidence};
use super::lifecycle::{amend, stay_ms};
use super::period;
use super::row::{BeforeReturn, Order, Status};
use crate::draft::Draft;
use crate::effect::rules::notify_of_order;
use crate::journal::event::{Event, OrderEvent};
use crate::kernel::feature::Feature;
use crate::kernel::value::Millis;
use crate::user::row::{User, UserStatus};

/// Checks whether a delivery can still be reported late: the order has moved on from `Shipping` without
/// a report of its arrival, not all its units were refunded, and its customer's data was not erased.
/// Always false without `Feature::LateDeliveries`.
pub(super) fn is_possible(draft: &mut Draft<'_>, order: &Order) -> bool {
    let is_unreported = match order.delivery() {
        Delivery::Arrived(evidence) => evidence == Evidence::Assumed,
        Delivery::Underway(_) => order.status == Status::ReturnRequested,
        Delivery::NotSent => false,
    };
    // An order whose units were all refunded has nothing to return, and an erased customer must
    // have no open order.
    is_unreported
        && order.lines.iter().any(|line| line.units_left() > 0)
        && draft.has(Feature::LateDeliveries)
        && draft.get::<User>(order.customer).is_none_or(|it| it.status != UserStatus::Erased)
}

/// Records that the order arrived at `at`, restarts its return and withdrawal periods from then
/// without shortening them, and publishes an event. Reopens an order that a timer had confirmed, unless
/// its new period is over too. The buyer is mailed if the order is now `Delivered`.
pub(super) fn report(draft: &mut Draft<'_>, mut order: Order, at: Millis) -> Arc<Order> {
    if draft.has(Feature::OrderTimes) {
        (order.extra.shipped_at, order.extra.delivered_at) = (order.shipped_at(), Some(at));
    }
    order.extra.is_confirmed_unreported = false;
    let mut arrived = Order { status: Status::Delivered, entered_at: at, ..order.clone() };
    arrived.extra.is_assumed = false;
    arrived.due_at = stay_ms(draft, &arrived).map(|span_ms| at.plus(span_ms));
    period::apply(draft, &mut arrived);
    // Never shorten the return deadline that the buyer was promised. It may be based on a later assumed
    // arrival, or on a longer return window.
    let stage = order.stage();
    let promised = if stage.status == Status::Shipping { None } else { stage.due_at };
    if arrived.due_at < promised {
        arrived.due_at = promised;
        period::apply(draft, &mut arrived);
    }
    if order.status == Status::Confirmed && arrived.due_at.is_some_and(|end| end <= draft.now()) {
        if let Some(period) = &mut arrived.extra.withdrawal_period {
            let promised = order.extra.withdrawal_period.map(|it| it.ends_at);
            period.ends_at = period.ends_at.max(promised.unwrap_or(period.ends_at));
        }
        order.extra.withdrawal_period = arrived.extra.withdrawal_period;
        return amend(draft, order, OrderEvent::DeliveryReported);
    }
    let Order { id, status, entered_at, due_at, .. } = arrived;
    if order.status == Status::ReturnRequested {
        // Keep the requested return open. The new return period applies only if that request is rejected
        // or withdrawn.
        order.extra.before_return =
            Some(BeforeReturn { status, entered_at, due_at, is_assumed: false });
        order.extra.withdrawal_period = arrived.extra.withdrawal_period;
        return amend(draft, order, OrderEvent::DeliveryReported);
    }
    arrived.extra.is_reopened |= order.status == Status::Confirmed;
    let from = order.status;
    let tracking_no = order.tracking_no;
    draft.publish(Event::OrderStatus { order: id, from, to: status, due_at, tracking_no });
    // Mail the buyer the new end of their return and withdrawal period.
    notify_of_order(draft, &arrived);
    draft.put(arrived)
}
