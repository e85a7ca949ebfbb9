//! Extra time for a buyer who has begun to pay when their order is due. From level 6 on.
//!
//! Canceling a payment that is under way takes the unit from a buyer who paid in time, and some gateways of
//! the other shop take the money all the same. So the order waits first, with its payment still open.

use super::hold::ANSWER_WAIT_MS;
use super::link::{Ending, LinkAttempt};
use super::row::PaymentStatus;
use crate::draft::Draft;
use crate::extension::lazy;
use crate::journal::event::Event;
use crate::kernel::value::Millis;
use crate::order::row::{Order, Status};

/// Seven days, which is how long a bank usually holds the money of an authorised card.
const CAPTURE_WAIT_MS: i64 = 7 * 24 * 3_600_000;

/// Returns whether link `number`, which is being closed, should stay open if its buyer turns out to have
/// made this attempt. It must be the newest link of an unpaid order, and have been offered. An order that is
/// expiring waits once for each kind of attempt, and a cancellation never waits.
pub fn stays_open(order: &Order, number: u32, attempt: LinkAttempt) -> bool {
    let Some(external) = &order.payment.extra.external else { return false };
    let grace = order.payment.extra.grace.as_deref();
    let has_time = match (attempt, external.ending) {
        (LinkAttempt::UnderWay, Some(Ending::Unpaid)) => grace.is_none_or(|it| !it.was_given),
        (LinkAttempt::Authorized, Some(Ending::Unpaid)) => {
            grace.is_none_or(|it| !it.was_held_for_capture)
        }
        (LinkAttempt::Authorized, None) => true,
        _ => false,
    };
    let was_offered = external.link(number).is_some_and(|it| it.url.is_some());
    order.status == Status::PaymentPending
        && has_time
        && number == external.last_number()
        && was_offered
}

/// Gives the grace period to an order that was about to expire, and whose link has stayed open. Does nothing
/// if the order is not ending.
pub(super) fn give_at_link(draft: &mut Draft<'_>, order: &mut Order) {
    if order.payment.extra.external.as_mut().and_then(|it| it.ending.take()).is_some() {
        give(draft, order);
    }
}

/// Gives the grace period to an order whose final lookup has found its payment under way. The order gets
/// another final lookup when that period ends. Does nothing at any other time, or a second time.
pub(super) fn give_at_final_lookup(draft: &mut Draft<'_>, order: &mut Order) {
    if is_at_final_lookup(order)
        && order.payment.extra.grace.as_ref().is_none_or(|it| !it.was_given)
    {
        order.extra.final_lookup_until = None;
        give(draft, order);
    }
}

fn is_at_final_lookup(order: &Order) -> bool {
    (order.status, order.payment.status) == (Status::PaymentPending, PaymentStatus::Pending)
        && order.extra.final_lookup_until == order.pay_by
}

/// Returns whether a failed lookup should extend the order's hold: it is the final one, and has not done so yet.
pub fn may_wait_for_lookup(order: &Order) -> bool {
    is_at_final_lookup(order)
        && order.payment.extra.grace.as_ref().is_none_or(|it| !it.was_held_for_lookup)
}

/// Holds an order whose final lookup has failed for as long as a confirmed payment may wait for its
/// provider. The order still expires as soon as that lookup finds nothing.
pub(super) fn wait_for_final_lookup(draft: &Draft<'_>, order: &mut Order) {
    if may_wait_for_lookup(order) {
        order.payment.extra.grace.get_or_insert_default().was_held_for_lookup = true;
        let end = Some(draft.now().plus(ANSWER_WAIT_MS));
        (order.pay_by, order.due_at, order.extra.final_lookup_until) = (end, end, end);
    }
}

fn give(draft: &mut Draft<'_>, order: &mut Order) {
    order.payment.extra.grace.get_or_insert_default().was_given = true;
    let pay_by = draft.now().plus(draft.settings().confirm_grace_ms);
    hold_until(draft, order, pay_by);
}

/// Holds an order whose payment in the other shop is authorised, once, and drops its expiry if that has
/// begun. A later deadline is kept. The buyer gets no mail, because they have nothing more to do.
pub(super) fn hold_for_capture(draft: &mut Draft<'_>, order: &mut Order) {
    let extra = &mut order.payment.extra;
    if std::mem::replace(&mut extra.grace.get_or_insert_default().was_held_for_capture, true) {
        return;
    }
    // The same hold must not be extended again as if it were for a bank transfer.
    extra.comparison.get_or_insert_default().was_held_for_transfer = true;
    extra.external.iter_mut().for_each(|it| it.ending = None);
    let pay_by = draft.now().plus(CAPTURE_WAIT_MS);
    if order.pay_by < Some(pay_by) {
        hold_until(draft, order, pay_by);
    }
}

/// Moves the order's deadline, and publishes `order.extended`. The caller writes the order.
pub(super) fn hold_until(draft: &mut Draft<'_>, order: &mut Order, pay_by: Millis) {
    *order = lazy::until(order, pay_by, order.extended);
    draft.publish(Event::OrderExtended { order: order.id, pay_by });
}
