//! Cancels, voids or refunds a payment: in full when its order ends, or in part while the order
//! stays open.

use super::events::{publish, publish_refund};
use super::level1;
use crate::draft::Draft;
use crate::journal::event::PaymentEvent;
use crate::kernel::feature::Feature;
use crate::kernel::text::BuyerText;
use crate::order::row::{EndReason, Order};
use crate::outcome::Refusal;
use crate::payment::facts::{RefundReason, Review};
use crate::payment::refunds::{self, NewRefund, adopt, derive_states, request};
use crate::payment::row::{Payment, PaymentStatus};

/// The most characters in a provider's id for a payment or a capture.
pub(crate) const PROVIDER_REF_CHARS_MAX: usize = 200;

/// Cancels the payment of an order that ended before money moved. An attempt in progress is left as
/// it is until the provider reports.
pub(crate) fn cancel(draft: &mut Draft<'_>, order: &mut Order) {
    if order.payment.status == PaymentStatus::Pending {
        order.payment.status = PaymentStatus::Canceled;
        release(&mut order.payment);
        publish(draft, order, PaymentEvent::Canceled, order.total, None);
    }
}

/// Schedules a void, to release any authorisation that the provider holds.
pub(crate) fn release(payment: &mut Payment) {
    let is_wanted = payment.to_void.is_none();
    let method = payment.method.as_ref();
    let method = method.filter(|method| method.two_phase && method.reference.is_some());
    if let Some(method) = method
        && is_wanted
    {
        payment.to_void = Some(Box::new(method.clone()));
    }
}

/// Discards the payment method because the order's total has changed. The buyer must select a method
/// again, and any payment that was created at the provider for the old total is voided. Refuses while
/// the provider is still creating or voiding a payment.
pub(crate) fn discard_method(payment: &mut Payment) -> Result<(), Refusal> {
    let method = payment.method.as_ref().filter(|method| method.two_phase);
    if method.is_some_and(|method| method.reference.is_none() || payment.to_void.is_some()) {
        return Err(Refusal::PaymentInProgress);
    }
    release(payment);
    payment.method = None;
    payment.extra.refusals.clear();
    Ok(())
}

/// Refunds what is left of the payment of a paid order that has ended.
pub(crate) fn refund(
    draft: &mut Draft<'_>,
    order: &mut Order,
    reason: RefundReason,
    note: Option<BuyerText>,
) {
    if !draft.has(Feature::ProviderReports) {
        return level1::refund(draft, order);
    }
    adopt(order);
    super::shortfall::set_off(&mut order.payment, i64::MAX);
    let amount = order.payment.uncovered(0);
    order.payment.extra.granted = 0;
    request(draft, &mut order.payment, NewRefund { capture: 0, amount, reason, note });
    derive_states(&mut order.payment, false);
    if order.payment.captures.is_empty() {
        // No money was received because the order was free, so there is nothing to refund.
        order.payment.status = PaymentStatus::Canceled;
    }
    refunds::end_failure_review(order);
    if order.reason == Some(EndReason::ByStaff) {
        // By ending the order, staff have dealt with any open review, so close it. Only the review of a
        // failed refund stays open.
        order.payment.extra.review.take_if(|review| *review != Review::RefundFailed);
    }
    if amount > 0 {
        publish_refund(draft, order, PaymentEvent::RefundRequested, amount, None);
    }
}

/// Requests the partial refund `new` of an order's payment, and publishes its event.
///
/// The shop may still owe the buyer money from earlier refunds that failed. A refund for specific units
/// (`is_for_units`) is added to that debt. Any other refund is treated as a retry of the failed ones, so
/// it pays off that debt first.
pub(crate) fn grant(draft: &mut Draft<'_>, order: &mut Order, new: NewRefund, is_for_units: bool) {
    let amount = new.amount;
    if amount == 0 {
        return;
    }
    adopt(order);
    let payment = &mut order.payment;
    let shortfall = payment.shortfall(0);
    // `shortfall` is the money still owed because earlier refunds failed. A refund for specific units is
    // added to that debt. Any other refund is treated as a retry, and pays off that debt first.
    let more = if is_for_units { shortfall.saturating_add(amount) } else { shortfall.max(amount) };
    let kept = payment.uncovered(0).saturating_sub(more).max(0);
    payment.extra.granted = payment.amount_of(0).saturating_sub(kept);
    request(draft, payment, new);
    refunds::update(order);
    refunds::end_failure_review(order);
    publish_refund(draft, order, PaymentEvent::RefundRequested, amount, None);
}
