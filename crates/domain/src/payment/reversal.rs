//! Takes money out of an order's recorded bank transfers: a transfer that staff entered by mistake, or
//! money that moves to a reinstated order. Money that was already paid back can never be taken out.

use std::sync::Arc;

use super::balance::{Transfer, TransferStatus};
use super::command::TransferReverse;
use super::deposit::{self, Route};
use super::events::publish;
use super::facts::RefundStatus;
use super::facts::Review;
use super::refunds;
use super::row::{PaymentStatus, RefundState};
use super::shortfall;
use super::transfer_checks::{require_price, require_recent, require_room};
use crate::draft::Draft;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field;
use crate::journal::event::PaymentEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::Money;
use crate::kernel::version::Level;
use crate::order::lifecycle::{cancel_as_unpaid, done, load};
use crate::order::refund::require_within_limit;
use crate::order::row::{Order, Status};
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};

/// Reverses or corrects a bank transfer. The money is taken first from an unpaid order's partial
/// payments or from pending refunds, and only then from the payment itself.
impl Rule for TransferReverse {
    const SINCE: Level = Feature::Balances.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.order)]
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let mut order = load(draft, self.order)?;
        let owed = order.payment.owed();
        let wrong = mark_reversed(&mut order, self.number)?;
        let right = self.replacement(draft, &order, &wrong)?;
        let is_correction = right.is_some();
        // The money that was recorded but never arrived. It is negative if staff raise the amount.
        let lost = wrong.amount.saturating_sub(right.as_ref().map_or(0, |it| it.amount));
        order.payment.balance_mut().transfers.extend(right);
        // Take the missing money from partial payments and pending refunds first. Only the rest comes
        // out of the capture that paid for the order.
        let rest = lost.saturating_sub(take_unspent(&mut order, lost.max(0)));
        let cancels =
            rest > 0 && !take_from_payment(draft, actor, &mut order, rest, is_correction)?;
        publish(draft, &order, PaymentEvent::TransferReversed, lost.max(0), None);
        if cancels && draft.has(Feature::Shortfalls) {
            return Ok(done(shortfall::await_payment(draft, order)));
        }
        if cancels {
            // What is left of the payment no longer covers the order, so cancel the order and refund
            // that money.
            return Ok(done(cancel_as_unpaid(draft, order)));
        }
        update_paid_at(&mut order, &wrong);
        if lost < 0 {
            return Ok(done(add_difference(draft, order, lost.saturating_neg())));
        }
        if (order.status == Status::PaymentPending && lost > 0)
            || order.payment.owed() < owed
            || (rest > 0 && order.payment.underpaid() > 0)
        {
            // Send a correction, because an earlier mail told the buyer that this money had arrived or
            // would be paid back.
            notify_of_change(draft, &order, OrderNotice::TransferReversed);
        }
        Ok(done(draft.put(order)))
    }
}

impl TransferReverse {
    /// Returns the corrected transfer that takes the place of the wrong one, if staff gave an
    /// amount or a time. Refuses if either is out of range, or the order has reached its limit of
    /// transfers or refunds.
    fn replacement(
        &self,
        draft: &mut Draft<'_>,
        order: &Order,
        wrong: &Transfer,
    ) -> Result<Option<Transfer>, Refusal> {
        if self.amount.is_none() && self.received_at.is_none() {
            return Ok(None);
        }
        let amount = self.amount.unwrap_or(wrong.amount);
        field::check().range("/amount", amount, 1..=Money::TOTAL_MAX).refuse()?;
        require_price(draft, order)?;
        require_recent(draft, self.received_at)?;
        require_room(draft, order, None)?;
        let at = self.received_at.or(Some(wrong.received_at));
        Ok(Some(deposit::arrived(draft, amount, at, wrong.reference.clone())))
    }
}

/// Credits the order with `amount`, the extra money when staff correct a bank transfer upwards. If that
/// money must be refunded, the mail to the buyer describes a correction and not a new payment, because
/// the buyer made no further transfer.
fn add_difference(draft: &mut Draft<'_>, order: Order, amount: i64) -> Arc<Order> {
    if order.status == Status::PaymentPending || !draft.has(Feature::MailFacts) {
        return deposit::allocate(draft, order, amount, Route::Transfers);
    }
    let owed = order.payment.owed();
    let order = draft.quietly(|draft| deposit::allocate(draft, order, amount, Route::Transfers));
    if order.payment.owed() > owed {
        notify_of_change(draft, &order, OrderNotice::TransferReversed);
    }
    order
}

/// Recomputes the order's time of payment from its remaining bank transfers, if the reversed transfer
/// had helped to pay for the order. Keeps the old time if the remaining transfers do not cover the
/// total, less any amount that staff waived or that is under review.
fn update_paid_at(order: &mut Order, reversed: &Transfer) {
    let Some(balance) = &order.payment.extra.balance else { return };
    if order.payment.is_from_balance(0) && order.paid_at() >= Some(reversed.received_at) {
        let missing = balance.waived.saturating_add(order.payment.underpaid());
        order.extra.paid_at =
            balance.reached_at(order.total.saturating_sub(missing)).or(order.paid_at());
    }
}

/// Marks the transfer with this number, counted from 1, as reversed, and returns a copy of it.
/// Refuses if there is no such transfer, or it is already reversed.
fn mark_reversed(order: &mut Order, number: u32) -> Result<Transfer, Refusal> {
    let position = usize::try_from(number).ok().and_then(|it| it.checked_sub(1));
    let transfers = &mut order.payment.balance_mut().transfers;
    let transfer = position.and_then(|it| transfers.get_mut(it));
    let transfer = transfer.ok_or_else(|| field::invalid("/number", "no_such_transfer"))?;
    if transfer.status == TransferStatus::Reversed {
        return Err(Refusal::NotReversible);
    }
    transfer.status = TransferStatus::Reversed;
    Ok(transfer.clone())
}

/// Takes the bank transfers out of an order that ended unpaid, so that they can be credited to the new
/// order that replaces it. Returns the money as one transfer, or `None` if there is none.
///
/// Only money that is still owed back to the buyer, and that `take_unspent` can remove, is taken. The
/// amount is recorded in `ended` as carried over.
pub(crate) fn carry_over(ended: &mut Order) -> Option<Transfer> {
    let received_at = ended.payment.extra.balance.as_ref()?.last_received_at()?;
    let amount = if ended.paid_at().is_none() { take_unspent(ended, i64::MAX) } else { 0 };
    ended.payment.balance_mut().carried_over = amount;
    if amount <= 0 {
        return None;
    }
    Some(Transfer { amount, received_at, reference: None, status: TransferStatus::CarriedOver })
}

/// Removes up to `most` minor units of bank transfer money that is not being used to pay for the order,
/// and returns the amount removed. Takes it first from an unpaid order's partial payments, then from
/// captures that await a refund, and lowers those refunds too. Only captures at the end of the list can
/// be removed, because refunds refer to captures by position.
fn take_unspent(order: &mut Order, most: i64) -> i64 {
    let mut taken = order.payment.deposit().min(most);
    if taken > 0 {
        let balance = order.payment.balance_mut();
        balance.deposit = balance.deposit.saturating_sub(taken);
    }
    while let Some((position, amount)) = last_owed_capture(order)
        && taken < most
    {
        let part = amount.min(most.saturating_sub(taken));
        shrink_last_capture(order, position, part);
        taken = taken.saturating_add(part);
    }
    taken
}

/// Returns the position and the amount of the payment's last capture (money received), if it can be
/// taken out of the order. It must consist of bank transfers and be owed back in full, and all its
/// refunds must still be pending. The capture that paid for a sold or returned order never qualifies.
fn last_owed_capture(order: &Order) -> Option<(u32, i64)> {
    let payment = &order.payment;
    let (position, capture) = (0u32..).zip(&payment.captures).last()?;
    let mut refunds = payment.extra.refunds.iter().filter(|it| it.capture == position);
    let is_owed = payment.is_from_balance(position)
        && capture.refund == RefundState::Pending
        && refunds.all(|it| it.status == RefundStatus::Pending)
        && (position > 0 || !(order.status.is_sold() || order.status == Status::Returned));
    if !is_owed {
        return None;
    }
    Some((position, capture.amount))
}

/// Lowers the last capture and its pending refunds by `part`, and removes whatever reaches 0.
/// `position` is that capture's index. If `position` is 0, the order then counts as never paid,
/// even if some of the capture remains. Also recomputes the status of the payment.
fn shrink_last_capture(order: &mut Order, position: u32, part: i64) {
    let payment = &mut order.payment;
    if let Some(capture) = payment.captures.last_mut() {
        capture.amount = capture.amount.saturating_sub(part);
    }
    let most = payment.amount_of(position);
    refunds::trim(payment, position, most);
    if payment.amount_of(position) == 0 {
        payment.captures.pop();
        payment.extra.surplus.take_if(|it| *it == position);
        payment.balance_mut().captures.retain(|it| *it != position);
    }
    if position == 0 {
        // The first capture may have paid for the order before the order was canceled. That money did
        // not arrive as recorded, so the order now counts as never paid.
        (order.extra.paid_at, payment.extra.difference) = (None, 0);
        payment.extra.refunded_units.clear();
        let has_failed = order.status == Status::PaymentFailed;
        payment.status = if has_failed { PaymentStatus::Failed } else { PaymentStatus::Canceled };
    }
    refunds::update(order);
}

/// Subtracts `amount` of a reversed bank transfer from the money that paid for the order, and returns
/// whether the order stays paid.
///
/// The order stays paid if the remaining money covers the total less what staff had waived. Otherwise the
/// rules for [shortfalls](shortfall) apply. Below feature level 8, a correction waives the difference, and
/// a reversal cancels the payment, or is refused once the order has moved past `Paid`.
///
/// Refuses if the order has received other money, if the rest would not cover what was already paid back,
/// or if the actor's refund limit is exceeded. Below feature level 8, it refuses after any refund.
fn take_from_payment(
    draft: &mut Draft<'_>,
    actor: Actor,
    order: &mut Order,
    amount: i64,
    is_correction: bool,
) -> Result<bool, Refusal> {
    let waived = order.payment.balance_mut().waived;
    let left = order.payment.amount_of(0).saturating_sub(amount);
    let is_covered = order.total.saturating_sub(waived) <= left;
    let keeps_debt = draft.has(Feature::Shortfalls);
    let stays_paid = is_covered
        || if keeps_debt { !shortfall::can_be_unpaid(order) } else { is_correction && left > 0 };
    let is_untouched = (order.status == Status::Paid
        || ((is_correction || keeps_debt) && stays_paid && order.status.is_sold()))
        && order.payment.captures.len() == 1
        && (order.payment.extra.refunds.is_empty()
            || (keeps_debt && stays_paid && shortfall::fits_refunds(&order.payment, left)));
    if !is_untouched || left < 0 || !(stays_paid || order.payment.is_from_balance(0)) {
        return Err(Refusal::NotReversible);
    }
    if !keeps_debt {
        require_within_limit(draft, actor, order, if stays_paid { amount } else { left })?;
    }
    let payment = &mut order.payment;
    if stays_paid {
        // The shop keeps what really arrived.
        payment.captures.iter_mut().for_each(|it| it.amount = left);
        payment.extra.difference = payment.extra.difference.saturating_sub(amount);
        if keeps_debt && !is_covered {
            payment.extra.review = Some(Review::Underpaid);
        } else {
            payment.balance_mut().waived = waived.max(payment.waived());
        }
        shortfall::lower_refunds(order);
    } else {
        // Turn the money that really arrived back into a partial payment (`deposit`).
        payment.captures.clear();
        (payment.status, payment.extra.difference) = (PaymentStatus::Canceled, 0);
        let balance = payment.balance_mut();
        balance.captures.clear();
        (balance.deposit, balance.waived) = (left, 0);
    }
    Ok(stays_paid)
}
