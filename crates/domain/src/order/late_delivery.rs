//! A delivery that is reported after a timer has assumed it, or after the buyer has asked for a return.
//!
//! The periods for returning and withdrawing then count from the report, and none gets shorter. An order
//! that a second timer has confirmed in the meantime is opened again, because its buyer's period has only
//! just begun.

use std::sync::Arc;

use super::lifecycle::{amend, stay_ms};
use super::period;
use super::row::{BeforeReturn, Order, Status};
use crate::draft::Draft;
use crate::effect::rules::notify_of_order;
use crate::journal::event::{Event, OrderEvent};
use crate::kernel::feature::Feature;
use crate::user::row::{User, UserStatus};

/// Checks whether a delivery can still be reported: the order has moved on from `Shipping` without
/// a report of its arrival, it has units left, and its customer was not erased. Always false
/// without `Feature::LateDeliveries`.
pub(super) fn is_possible(draft: &mut Draft<'_>, order: &Order) -> bool {
    let before_return = order.extra.before_return.map(|it| (it.status, it.is_assumed));
    let stage = before_return.unwrap_or((order.status, order.extra.is_assumed));
    let is_unreported = stage == (Status::Delivered, true)
        || matches!(before_return, Some((Status::Shipping, _)))
        || (stage.0 == Status::Confirmed && order.extra.is_confirmed_unreported);
    // An order whose units were all refunded has nothing to return, and an erased customer must
    // have no open order.
    is_unreported
        && order.lines.iter().any(|line| line.units_left() > 0)
        && draft.has(Feature::LateDeliveries)
        && draft.get::<User>(order.customer).is_none_or(|it| it.status != UserStatus::Erased)
}

/// Records that the order has arrived now, restarts its return and withdrawal periods without
/// shortening them, publishes an event, and mails the buyer. Reopens an order that a timer had
/// confirmed. An order with an open return request keeps its status, and its buyer gets no delivery
/// mail.
pub(super) fn report(draft: &mut Draft<'_>, mut order: Order) -> Arc<Order> {
    order.extra.is_confirmed_unreported = false;
    let mut arrived = Order { status: Status::Delivered, entered_at: draft.now(), ..order.clone() };
    arrived.extra.is_assumed = false;
    arrived.due_at = stay_ms(draft, &arrived).map(|span_ms| draft.now().plus(span_ms));
    period::apply(draft, &mut arrived);
    // The shop may have shortened its return window since the timer ran.
    let promised = order
        .extra
        .before_return
        .map_or(order.due_at, |it| it.due_at.filter(|_| it.status != Status::Shipping));
    if arrived.due_at < promised {
        arrived.due_at = promised;
        period::apply(draft, &mut arrived);
    }
    let Order { id, status, entered_at, due_at, .. } = arrived;
    if order.status == Status::ReturnRequested {
        // The return goes on. The new period applies if it is rejected or withdrawn.
        order.extra.before_return =
            Some(BeforeReturn { status, entered_at, due_at, is_assumed: false });
        order.extra.withdrawal_period = arrived.extra.withdrawal_period;
        return amend(draft, order, OrderEvent::DeliveryReported);
    }
    arrived.extra.is_reopened |= order.status == Status::Confirmed;
    let (from, tracking_no) = (order.status, order.tracking_no);
    draft.publish(Event::OrderStatus { order: id, from, to: status, due_at, tracking_no });
    // The mail tells the buyer the new end of their period.
    notify_of_order(draft, &arrived);
    draft.put(arrived)
}
