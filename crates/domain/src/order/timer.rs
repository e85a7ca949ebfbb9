//! Handles an order whose timer is due.

use super::lifecycle::{enter, expire, stay_ms, transition};
use super::row::{Order, Status};
use super::unpaid_end;
use super::{period, returns};
use crate::draft::Draft;
use crate::extension::lazy::catch_up;
use crate::kernel::date::Date;
use crate::kernel::feature::Feature;
use crate::kernel::id::OrderId;
use crate::kernel::value::Millis;
use crate::payment::link::Ending;
use crate::payment::{closing, hold};
use crate::seeded::orders as seeded;
use crate::stock::day;
use crate::stock::row::PoolId;
use crate::stock::row::Reason;

/// How long the timer that marks an order as shipped is postponed each time it fires while the order
/// still needs a decision by staff.
const REVIEW_WAIT_MS: i64 = 60 * 60 * 1_000;

/// Handles an order whose timer is due: expires it, advances its status, or postpones the timer.
/// Advancing a requested return accepts and refunds it. Panics if the order has already ended.
pub(crate) fn when_due(draft: &mut Draft<'_>, id: OrderId) {
    catch_up(draft, id);
    let Some(order) = draft.get::<Order>(id).map(|row| (*row).clone()) else { return };
    if order.due_at.is_some_and(|at| draft.now() < at) {
        return; // Its hold was extended.
    }
    match order.status {
        Status::Paid | Status::Shipping | Status::ReturnRequested
            if draft.has(Feature::OrderDetails) && stay_ms(draft, &order).is_none() =>
        {
            // The timer for this status was turned off in the settings after it was scheduled, so clear
            // it.
            draft.put(Order { due_at: None, ..order });
        }
        Status::PaymentPending if hold::extend(draft, &order) || closing::extend(draft, &order) => {
        }
        Status::PaymentPending if closing::await_close(draft, &order) => {}
        Status::PaymentPending => {
            let ending = order.payment.extra.external.as_ref().and_then(|it| it.ending);
            unpaid_end::end(draft, order, ending.unwrap_or(Ending::Unpaid));
        }
        Status::Paid if order.is_external() && order.payment.extra.review.is_none() => {
            drop(transition(draft, order, Status::Confirmed));
        }
        Status::Canceled if seeded::expires_when_canceled() => drop(expire(draft, order)),
        Status::Paid => match shipping_put_off_until(draft, &order) {
            Some(due_at) => drop(draft.put(Order { due_at: Some(due_at), ..order })),
            None => drop(enter(draft, order, Status::Shipping, true)),
        },
        Status::Shipping => drop(enter(draft, order, Status::Delivered, true)),
        Status::Delivered => {
            // An order that was delivered before feature level 5 may have no withdrawal period yet, so
            // compute it now.
            let mut order = order;
            period::apply(draft, &mut order);
            if order.due_at.is_some_and(|at| draft.now() < at) {
                draft.put(order);
            } else {
                order.extra.is_confirmed_unreported =
                    order.extra.is_assumed && draft.has(Feature::LateDeliveries);
                transition(draft, order, Status::Confirmed);
            }
        }
        Status::ReturnRequested => {
            // Nobody has seen the units come back, so from feature level 8 on they are never restocked.
            let is_back = (order.has_arrived() || !draft.has(Feature::ExactRefunds))
                && !draft.has(Feature::AskedRestocks);
            returns::accept(
                draft,
                order,
                if is_back { Reason::Restock } else { Reason::ReturnScrap },
                Vec::new(),
            );
        }
        Status::PaymentFailed
        | Status::Expired
        | Status::Confirmed
        | Status::Canceled
        | Status::Returned => panic!("S9: terminal order {id} has a timer"),
    }
}

/// Returns when the shipping timer should run again, if the order must not ship yet: it waits for
/// staff, or it is a pre-order whose current shipping day has not come. Returns `None` if
/// the order may ship now.
fn shipping_put_off_until(draft: &mut Draft<'_>, order: &Order) -> Option<Millis> {
    let now = draft.now();
    let review = if order.waits_for_staff() { Some(now.plus(REVIEW_WAIT_MS)) } else { None };
    let has_lines_apart = draft.has(Feature::LinesApart);
    let parcel = order.lines_left().filter(|line| !(has_lines_apart && line.extra.no_shipping));
    let keeps_own = draft.has(Feature::NextDrop);
    let days = parcel.filter_map(|line| {
        // Below feature level 8, a line that was exchanged for units from general stock no longer
        // refers to its sale, so that sale's shipping date cannot be looked up. Use the `ships_from`
        // stored in the line.
        let has_left = line.extra.is_from_exchange && matches!(line.pool, PoolId::Product(_));
        let own = if has_left && keeps_own { line.extra.ships_from } else { None };
        day::of_line(draft, line).max(own)
    });
    let ships_from = days.max();
    review.or_else(|| ships_from.map(Date::start).filter(|start| now < *start))
}
