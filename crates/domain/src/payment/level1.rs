//! The refund rules of feature level 1, which must never change. At that level, a refund is stored only
//! as a state of its capture.

use super::events::publish_refund;
use super::row::{Capture, PaymentStatus, RefundState};
use crate::draft::Draft;
use crate::journal::event::PaymentEvent;
use crate::order::row::Order;

/// Requests the refund of every capture that the shop has kept, and publishes the event for it.
pub(super) fn refund(draft: &mut Draft<'_>, order: &mut Order) {
    order.payment.status = PaymentStatus::RefundPending;
    let mut amount = 0i64;
    for capture in order.payment.captures.iter_mut().filter(|kept| kept.refund == RefundState::None)
    {
        capture.refund = RefundState::Pending;
        amount = amount.saturating_add(capture.amount);
    }
    publish_refund(draft, order, PaymentEvent::RefundRequested, amount, None);
}

/// Marks captures as refunded if their refund is pending and `went_back` returns `true` for them, and
/// publishes the event for it.
pub(super) fn record_refunded(
    draft: &mut Draft<'_>,
    order: &mut Order,
    went_back: impl Fn(&Capture) -> bool,
) {
    let owed = |capture: &Capture| capture.refund == RefundState::Pending;
    let mut amount = 0i64;
    let captures = order.payment.captures.iter_mut();
    for capture in captures.filter(|capture| owed(capture) && went_back(capture)) {
        capture.refund = RefundState::Done;
        amount = amount.saturating_add(capture.amount);
    }
    if amount == 0 {
        return;
    }
    let is_over = !order.payment.captures.iter().any(owed);
    if is_over && order.payment.status == PaymentStatus::RefundPending {
        order.payment.status = PaymentStatus::Refunded;
    }
    publish_refund(draft, order, PaymentEvent::Refunded, amount, None);
}
