//! The order lifecycle: status transitions, by timer or by command.

use std::sync::Arc;

use super::row::{EndReason, Line, Order, Status};
use crate::draft::Draft;
use crate::effect::rules::notify_of_order;
use crate::extension::lazy::catch_up;
use crate::journal::event::Event;
use crate::kernel::id::{OrderId, UserId};
use crate::order_archive::row::ArchivedOrder;
use crate::outcome::{Done, Kind, Refusal};
use crate::payment::facts::RefundReason;
use crate::payment::{hold, state};
use crate::seeded::orders as seeded;
use crate::stock::movements::{Cause, shift};
use crate::stock::row::{PoolId, Reason, Usage};
use crate::view::View;

/// How long the shipping timer is put off, each time it finds the payment under review.
const REVIEW_WAIT_MS: i64 = 60 * 60 * 1_000;

/// Does what the order's timer asks for.
pub(crate) fn when_due<V: View>(draft: &mut Draft<'_, V>, id: OrderId) {
    catch_up(draft, id);
    let Some(order) = draft.get::<Order>(id).map(|row| (*row).clone()) else { return };
    if order.due_at.is_some_and(|at| draft.now() < at) {
        return; // It had got more time.
    }
    match order.status {
        Status::PaymentPending if hold::extend(draft, &order) => {}
        Status::PaymentPending => drop(expire(draft, order)),
        Status::Canceled if seeded::expires_when_canceled() => drop(expire(draft, order)),
        Status::Paid if order.payment.extra.review.is_some() => {
            let due_at = Some(draft.now().plus(REVIEW_WAIT_MS));
            draft.put(Order { due_at, ..order });
        }
        Status::Paid => drop(transition(draft, order, Status::Shipping)),
        Status::Shipping => drop(transition(draft, order, Status::Delivered)),
        Status::Delivered => drop(transition(draft, order, Status::Confirmed)),
        Status::ReturnRequested => drop(accept_return(draft, order, Reason::Restock)),
        Status::PaymentFailed
        | Status::Expired
        | Status::Confirmed
        | Status::Canceled
        | Status::Returned => panic!("S9: terminal order {id} has a timer"),
    }
}

pub(crate) fn expire<V: View>(draft: &mut Draft<'_, V>, mut order: Order) -> Arc<Order> {
    order.reason = Some(EndReason::Unpaid);
    release_units(draft, &order, Reason::Release);
    state::cancel(draft, &mut order);
    transition(draft, order, Status::Expired)
}

pub(crate) fn accept_return<V: View>(
    draft: &mut Draft<'_, V>,
    mut order: Order,
    reason: Reason,
) -> Arc<Order> {
    release_units(draft, &order, reason);
    state::refund(draft, &mut order, RefundReason::Returned);
    transition(draft, order, Status::Returned)
}

/// Gives a live order up because its payment was refused.
pub(crate) fn fail<V: View>(draft: &mut Draft<'_, V>, mut order: Order) -> Arc<Order> {
    order.reason = Some(EndReason::PaymentRefused);
    release_units(draft, &order, Reason::Release);
    transition(draft, order, Status::PaymentFailed)
}

/// Turns the hold of a live order into sold units.
pub(crate) fn pay<V: View>(draft: &mut Draft<'_, V>, order: Order) -> Arc<Order> {
    for line in &order.lines {
        shift(draft, line.pool, Reason::Pay, u64::from(line.quantity), Cause::order(order.id));
        change_usage(draft, &order, line, 0);
    }
    transition(draft, order, Status::Paid)
}

/// Moves the order's units out of held or sold; they no longer count for its customer.
pub(crate) fn release_units<V: View>(draft: &mut Draft<'_, V>, order: &Order, reason: Reason) {
    for line in &order.lines {
        let quantity = u64::from(line.quantity);
        if !seeded::loses_units(order) {
            shift(draft, line.pool, reason, quantity, Cause::order(order.id));
        }
        change_usage(draft, order, line, quantity);
    }
}

/// Ends the customer's open hold on the line's sale, and takes units off their usage.
fn change_usage<V: View>(draft: &mut Draft<'_, V>, order: &Order, line: &Line, given_back: u64) {
    let PoolId::Sale(sale) = line.pool else { return };
    let usage = draft.get::<Usage>((sale, order.customer));
    let mut usage = *usage.expect("S5: an order on a sale wrote its customer's usage");
    usage.used = usage.used.checked_sub(given_back).expect("S5: used counts this order's units");
    if usage.holding == Some(order.id) {
        usage.holding = None;
    }
    draft.put(usage);
}

/// Enters a status: sets its timer from this log entry, writes the row, publishes the event.
pub(crate) fn transition<V: View>(
    draft: &mut Draft<'_, V>,
    mut order: Order,
    to: Status,
) -> Arc<Order> {
    let from = order.status;
    order.status = to;
    order.entered_at = draft.now();
    let start = seeded::timer_start(draft.now(), &order);
    order.due_at = draft.settings().stay_ms(to).map(|span_ms| start.plus(span_ms));
    seeded::keep_timer(&mut order);
    let order = draft.put(order);
    draft.publish(Event::OrderStatus {
        order: order.id,
        from,
        to,
        due_at: order.due_at,
        tracking_no: order.tracking_no.clone(),
    });
    notify_of_order(draft, &order);
    order
}

/// Any customer's order.
pub(crate) fn load<V: View>(draft: &mut Draft<'_, V>, id: OrderId) -> Result<Order, Refusal> {
    find(draft, id, |_| true)
}

/// The customer's own order.
pub(crate) fn load_own<V: View>(
    draft: &mut Draft<'_, V>,
    customer: UserId,
    id: OrderId,
) -> Result<Order, Refusal> {
    find(draft, id, |owner| owner == customer)
}

/// An order, if the asker may see those of its owner. Any other is as absent as one that never was.
pub(crate) fn find<V: View>(
    draft: &mut Draft<'_, V>,
    id: OrderId,
    may_see: impl Fn(UserId) -> bool,
) -> Result<Order, Refusal> {
    if let Some(order) = draft.get::<Order>(id).filter(|order| may_see(order.customer)) {
        return Ok((*order).clone());
    }
    let is_archived = draft.get::<ArchivedOrder>(id).is_some_and(|order| may_see(order.customer));
    Err(if is_archived { Refusal::Archived } else { Refusal::NotFound(Kind::Order) })
}

pub(crate) fn done(order: impl Into<Arc<Order>>) -> Done {
    Done::Order(order.into())
}
