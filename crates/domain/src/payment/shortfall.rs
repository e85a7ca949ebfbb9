//! A paid order that a correction or a reversal of a transfer leaves short. From feature level 8 on.
//!
//! Only waiving waives. While the order is whole and still in the shop, it awaits payment again, and its
//! units go back from sold to held. Otherwise it stays sold, with the review `Underpaid`. Its books then
//! show what has arrived, and the review ends when the rest does, or when staff close it and so waive that.
//! A refund, such as that for a return, is set off against the debt before any money goes back.

use std::sync::Arc;

use super::facts::{RefundStatus, Review};
use super::refunds;
use super::row::{Payment, PaymentStatus};
use super::transfer::TRANSFER_MS;
use crate::draft::Draft;
use crate::draw::report::places;
use crate::draw::report::row::PlaceStatus;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::journal::event::Event;
use crate::label::rules as label;
use crate::order::row::{Order, Status};
use crate::stock::movements::{Cause, shift};
use crate::stock::row::Reason;

impl Payment {
    /// Returns what staff have decided to do without.
    pub fn waived_by_staff(&self) -> i64 {
        self.waived().saturating_sub(self.underpaid()).saturating_sub(self.extra.set_off).max(0)
    }

    /// Returns what is missing from an order that has left the shop, and that staff have not waived.
    pub fn underpaid(&self) -> i64 {
        let balance =
            self.extra.balance.as_ref().filter(|_| self.extra.review == Some(Review::Underpaid));
        balance.map_or(0, |it| self.waived().saturating_sub(it.waived).max(0))
    }
}

/// Sets a refund of `amount` off against what an order's buyer still owes, and returns the rest of it.
pub(crate) fn set_off(payment: &mut Payment, amount: i64) -> i64 {
    let part = amount.min(payment.underpaid());
    if part > 0 {
        let balance = payment.balance_mut();
        balance.waived = balance.waived.saturating_add(part);
        payment.extra.set_off = payment.extra.set_off.saturating_add(part);
        if payment.underpaid() == 0 {
            payment.extra.review = None;
        }
    }
    amount.saturating_sub(part)
}

/// Returns whether a payment by transfer still covers what was paid back of it, if only `left` arrived.
pub(super) fn fits_refunds(payment: &Payment, left: i64) -> bool {
    let has_failed = payment.extra.refunds.iter().any(|it| it.status == RefundStatus::Failed);
    payment.is_from_balance(0) && !has_failed && payment.succeeded(0) < left.max(1)
}

/// Sets the refunds that are not paid back yet off against what a correction has left short.
pub(super) fn lower_refunds(order: &mut Order) {
    let payment = &mut order.payment;
    let (all, paid_back) = (payment.refunded_or_pending(0), payment.succeeded(0));
    let pending = set_off(payment, all.saturating_sub(paid_back));
    let most = paid_back.saturating_add(pending).min(payment.amount_of(0));
    if all > 0 {
        refunds::trim(payment, 0, most);
        payment.extra.granted = payment.extra.granted.min(most);
        refunds::update(order);
    }
}

/// Returns whether a paid order can await payment again: nothing of it has left or was given up.
pub(super) fn can_be_unpaid(order: &Order) -> bool {
    let is_whole =
        order.lines.iter().all(|it| it.units_left() == it.quantity && !it.extra.is_handed_over);
    order.status == Status::Paid
        && is_whole
        && order.payment.extra.refunds.is_empty()
        && !order.has_open_withdrawal()
}

/// Makes a paid order await payment again, until its first deadline or for a day, and tells its buyer what
/// is missing. Its money must already be back in its deposit.
pub(super) fn await_payment(draft: &mut Draft<'_>, mut order: Order) -> Arc<Order> {
    // Staff must stop a parcel that is being packed. Its marks count again once the order is paid.
    label::keep_mark(draft, &mut order);
    label::outdate(draft, &mut order);
    for line in &order.lines {
        shift(draft, line.pool, Reason::Unpay, line.quantity.into(), Cause::order(order.id));
        places::settle(draft, line, PlaceStatus::Holding);
    }
    let now = draft.now();
    let pay_by = order.pay_by.max(Some(now.plus(TRANSFER_MS)));
    (order.status, order.entered_at, order.pay_by, order.due_at) =
        (Status::PaymentPending, now, pay_by, pay_by);
    // Extensions from while the order was paid do not apply to it.
    (order.pay_by_max, order.extended) = (None, Some(draft.stamp().revision));
    (order.payment.status, order.payment.method) = (PaymentStatus::Pending, None);
    let extra = &mut order.extra;
    (extra.paid_at, extra.cancellation) = (None, None);
    (extra.is_unpaid_again, extra.is_transfer_asked) = (true, true);
    extra.paid_lines.clear();
    let order = draft.put(order);
    draft.publish(Event::OrderStatus {
        order: order.id,
        from: Status::Paid,
        to: order.status,
        due_at: pay_by,
        tracking_no: None,
    });
    notify_of_change(draft, &order, OrderNotice::TransferReversed);
    order
}
