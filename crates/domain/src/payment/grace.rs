//! Extra time for a buyer who has begun to pay when their order is due. From level 6 on.
//!
//! Canceling a payment that is under way takes the unit from a buyer who paid in time, and some gateways of
//! the other shop take the money all the same. So the order waits first, with its payment still open.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::link::{Ending, LinkAttempt, LinkCall, LinkState, PaymentLink};
use super::row::{Payment, PaymentStatus};
use crate::draft::Draft;
use crate::extension::lazy;
use crate::journal::event::Event;
use crate::kernel::value::Millis;
use crate::order::row::{Order, Status};

/// Seven days, which is how long a bank usually holds the money of an authorised card.
const CAPTURE_WAIT_MS: i64 = 7 * 24 * 3_600_000;

/// What an order remembers about its buyer's attempts to pay, and the extra time that they were given.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Grace {
    /// The grace period was given, which happens only once.
    pub was_given: bool,
    /// The hold was extended for an authorised payment, which happens only once.
    pub was_held_for_capture: bool,
    /// The attempt at each payment link that has one, by the link's number.
    pub attempts: BTreeMap<u32, LinkAttempt>,
    /// The start of the buyer's wait for a link, as far as it has not been given back.
    pub waiting_since: Option<Millis>,
    /// How far waiting for links has moved the deadline.
    pub given_back_ms: i64,
}

impl Payment {
    /// Returns how far the buyer has got with paying at the link with this number.
    pub fn attempt_at(&self, number: u32) -> Option<LinkAttempt> {
        self.extra.grace.as_ref()?.attempts.get(&number).copied()
    }

    /// Returns whether the other shop or its gateway may have money for this order although the order was
    /// not paid. The buyer must then not be told that no money was taken.
    pub fn may_be_paid_elsewhere(&self) -> bool {
        let Some(external) = &self.extra.external else { return false };
        self.extra.grace.as_ref().is_some_and(|it| !it.attempts.is_empty())
            || external.links.iter().any(PaymentLink::may_be_paid)
            || external.has_flagged_payment()
    }

    /// Stores or removes the attempt at a link, whose `state` and attempt were reported in the response to
    /// `call`. Closing a link interrupts its attempt, which stays interrupted while the link is closed.
    pub(super) fn record_attempt(
        &mut self,
        (number, call): (u32, LinkCall),
        state: LinkState,
        reported: Option<LinkAttempt>,
    ) {
        let is_interrupted = self.attempt_at(number) == Some(LinkAttempt::Interrupted)
            || (call == LinkCall::Close && reported.is_some());
        let attempt = if state == LinkState::Closed && is_interrupted {
            Some(LinkAttempt::Interrupted)
        } else {
            reported
        };
        if let Some(attempt) = attempt {
            self.extra.grace.get_or_insert_default().attempts.insert(number, attempt);
        } else if let Some(grace) = &mut self.extra.grace {
            grace.attempts.remove(&number);
        }
    }
}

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
    let is_due = (order.status, order.payment.status)
        == (Status::PaymentPending, PaymentStatus::Pending)
        && order.extra.final_lookup_until == order.pay_by;
    if is_due && order.payment.extra.grace.as_ref().is_none_or(|it| !it.was_given) {
        order.extra.final_lookup_until = None;
        give(draft, order);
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
