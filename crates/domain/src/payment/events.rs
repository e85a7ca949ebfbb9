//! Publishes the events about an order's money.
//!
//! A program that does accounting from events needs each movement of money exactly once. So from feature
//! level 5 on, individual commands do not choose the events about refunds, or about received money that
//! does not complete an order's payment. These events are derived by comparing the order with what has
//! been reported so far: its state before the current command, plus the events that this command has
//! already published.

use std::collections::BTreeMap;

use super::facts::{RefundEntry, RefundStatus};
use super::refund_list::listed;
use crate::draft::Draft;
use crate::journal::event::{Event, PaymentEvent};
use crate::kernel::feature::Feature;
use crate::kernel::id::RefundId;
use crate::order::row::Order;

/// Publishes an event about the payment as a whole.
pub(crate) fn publish(
    draft: &mut Draft<'_>,
    order: &Order,
    what: PaymentEvent,
    amount: i64,
    code: Option<&str>,
) {
    let payment = order.payment_id();
    let code = code.map(Into::into);
    draft.publish(Event::Payment { payment, what, amount, code });
}

/// Publishes an event for each changed refund of the order, and for received money that no event has
/// reported yet. If `what` is `DuplicateCapture`, that event is published for the latest refund.
///
/// Below feature level 5, publishes just one event, `what`, which may stand for several refunds.
/// `amount` and the failure `code` are used only in that case.
pub(super) fn publish_refund(
    draft: &mut Draft<'_>,
    order: &Order,
    what: PaymentEvent,
    amount: i64,
    code: Option<&str>,
) {
    if !draft.has(Feature::CompleteEvents) {
        return publish(draft, order, what, amount, code);
    }
    // A `DuplicateCapture` event announces both that the money arrived and that its refund was
    // requested.
    if what == PaymentEvent::DuplicateCapture
        && let Some(refund) = order.payment.extra.refunds.last()
    {
        draft.publish(event_of(order, refund, what));
    }
    publish_difference(draft, order);
}

/// Publishes `payment.received` for any money of the order that no event has announced yet, and an event
/// for each change of a refund.
pub(super) fn publish_difference(draft: &mut Draft<'_>, order: &Order) {
    let new = order.payment.captured().saturating_sub(announced_money(draft, order));
    if new > 0 {
        publish(draft, order, PaymentEvent::Received, new, None);
    }
    let mut announced = announced_refunds(draft, order);
    for refund in listed(order).iter() {
        let known = announced.remove(&refund.id);
        if known.is_some_and(|(amount, _)| amount != refund.amount) {
            draft.publish(event_of(order, refund, PaymentEvent::RefundChanged));
        }
        let what = event_for(refund.status);
        if known.is_none_or(|(_, last)| last != what) {
            draft.publish(event_of(order, refund, what));
        }
    }
    // What is left in `announced` are refunds that earlier events reported, but that the order no longer
    // has, for example because staff reversed the bank transfer that was to be refunded.
    for (refund, _) in announced.into_iter().filter(|(_, (amount, _))| *amount > 0) {
        let payment = order.payment_id();
        let what = PaymentEvent::RefundChanged;
        draft.publish(Event::Refund { payment, refund, what, amount: 0, code: None });
    }
}

/// Publishes any missing payment and refund events for each order whose money the current command has
/// changed. This is a safety net for commands that move money without publishing an event themselves.
pub(crate) fn follow(draft: &mut Draft<'_>) {
    let has_moved = |before: Option<&Order>, now: &Order| {
        before.map_or(0, |it| it.payment.captured()) != now.payment.captured()
            || before.is_some_and(|it| it.payment.extra.refunds != now.payment.extra.refunds)
    };
    let moved = draft.written::<Order>().filter(|(before, now)| has_moved(*before, now));
    for id in moved.map(|(_, now)| now.id).collect::<Vec<_>>() {
        if let Some(order) = draft.get::<Order>(id)
            && draft.has(Feature::CompleteEvents)
        {
            publish_difference(draft, &order);
        }
    }
}

/// Returns how much money the events published so far have reported as received for the order, in minor
/// units.
pub(super) fn announced_money(draft: &mut Draft<'_>, order: &Order) -> i64 {
    use PaymentEvent::{DuplicateCapture, Paid, Received, TransferReversed};
    let mut sum = draft.before::<Order>(order.id).map_or(0, |it| it.payment.captured());
    for event in draft.events() {
        if let Event::Payment { payment, what, amount, .. }
        | Event::Refund { payment, what, amount, .. } = event
            && payment.order() == order.id
        {
            if matches!(what, Paid | Received | DuplicateCapture) {
                sum = sum.saturating_add(*amount);
            } else if *what == TransferReversed {
                sum = sum.saturating_sub(*amount);
            }
        } else if let Event::CarriedOver { from, to, amount } = event {
            if *to == order.id {
                sum = sum.saturating_add(*amount);
            } else if *from == order.id {
                sum = sum.saturating_sub(*amount);
            }
        }
    }
    sum
}

/// Returns the order's refunds as the events published so far have reported them: the amount of each,
/// and the event for its status.
fn announced_refunds(
    draft: &mut Draft<'_>,
    order: &Order,
) -> BTreeMap<RefundId, (i64, PaymentEvent)> {
    let mut refunds = BTreeMap::new();
    if let Some(before) = draft.before::<Order>(order.id) {
        refunds.extend(listed(&before).iter().map(|it| (it.id, (it.amount, event_for(it.status)))));
    }
    for event in draft.events() {
        if let Event::Refund { payment, refund, what, amount, .. } = event
            && payment.order() == order.id
        {
            let known = refunds.entry(*refund).or_insert((0, PaymentEvent::RefundRequested));
            known.0 = *amount;
            if matches!(what, PaymentEvent::Refunded | PaymentEvent::RefundFailed) {
                known.1 = *what;
            }
        }
    }
    refunds
}

/// Returns the event that says that a refund has reached this status.
const fn event_for(status: RefundStatus) -> PaymentEvent {
    match status {
        RefundStatus::Pending => PaymentEvent::RefundRequested,
        RefundStatus::Succeeded => PaymentEvent::Refunded,
        RefundStatus::Failed => PaymentEvent::RefundFailed,
    }
}

/// Builds the event `what` for one refund of the order.
fn event_of(order: &Order, refund: &RefundEntry, what: PaymentEvent) -> Event {
    let payment = order.payment_id();
    let amount = refund.amount;
    let code = refund.failure_code.clone();
    Event::Refund { payment, refund: refund.id, what, amount, code }
}
