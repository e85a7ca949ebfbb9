//! Lists the refunds of an order. This includes refunds made at feature level 1, which have no entries
//! of their own: that level stores only a refund state on each captured payment.

use std::borrow::Cow;

use super::facts::{RefundEntry, RefundReason, RefundStatus};
use super::row::RefundState;
use crate::kernel::id::RefundId;
use crate::order::row::{EndReason, Order, Status};

/// Returns every refund of an order, oldest first.
pub fn listed(order: &Order) -> Cow<'_, [RefundEntry]> {
    let mut all = Cow::from(order.payment.extra.refunds.as_slice());
    for (position, capture) in (0u32..).zip(&order.payment.captures) {
        let status = match capture.refund {
            RefundState::None => continue,
            RefundState::Pending => RefundStatus::Pending,
            RefundState::Done => RefundStatus::Succeeded,
        };
        if order.payment.is_unlisted(position) {
            all.to_mut().push(RefundEntry {
                id: RefundId::new(order.id.get() ^ u128::from(position)),
                capture: position,
                amount: capture.amount,
                status,
                reason: reason_for(order, position),
                note: None,
                provider_ref: None,
                failure_code: None,
                created_at: order.entered_at,
            });
        }
    }
    all
}

/// Returns why a capture (a sum of money received) is being refunded.
pub(crate) fn reason_for(order: &Order, capture: u32) -> RefundReason {
    let was_paid = order.reason != Some(EndReason::PaymentRefused)
        && order.payment.captures.first().is_some_and(|first| first.amount == order.amount_due());
    match (capture == 0 && was_paid, order.status) {
        (true, Status::Canceled) => RefundReason::Canceled,
        (true, Status::Returned) => RefundReason::Returned,
        (true, _) if order.payment.extra.granted > 0 => RefundReason::Granted,
        _ => RefundReason::Unwanted,
    }
}
