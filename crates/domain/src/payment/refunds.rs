//! The list of a payment's refunds, from feature level 2 on. The status of the payment, and the refund
//! state of each capture (a sum of money received), are derived from this list.
//!
//! Invariant: a capture's refunds, not counting failed ones, add up to no more than its amount. Level 1
//! has no list, and stores only each capture's refund state; [`listed`] presents those states as a list
//! too.

use super::events::publish_refund;
use super::facts::{Charge, ChargeRefund, RefundEntry, RefundReason, RefundStatus, Review};
pub use super::refund_list::listed;
pub(crate) use super::refund_list::reason_for;
use super::row::{Call, Capture, Payment, PaymentStatus, RefundState};
use crate::draft::Draft;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::journal::event::PaymentEvent;
use crate::kernel::feature::Feature;
use crate::kernel::id::RefundId;
use crate::kernel::text::BuyerText;
use crate::order::row::Order;

/// The most refunds that the shop can request for one order.
pub const REFUNDS_MAX: usize = 20;
/// The most refunds that a provider may report for one charge, and that one order records.
pub const REPORTED_MAX: usize = 100;

/// Returns the amount that is confirmed as refunded.
pub fn refunded(order: &Order) -> i64 {
    let refunds = listed(order);
    let refunds = refunds.iter().filter(|refund| refund.status == RefundStatus::Succeeded);
    refunds.map(|refund| refund.amount).fold(0, i64::saturating_add)
}

/// Returns a refund of the capture at position `capture` that has not been sent to the payment provider
/// yet, if there is one.
pub fn unsent(order: &Order, capture: u32) -> Option<RefundEntry> {
    listed(order).iter().find(|refund| refund.capture == capture && refund.is_unsent()).cloned()
}

/// Returns the refund that the payment's next provider call will send, or `None` if that call is not a
/// refund.
pub fn next_to_send(order: &Order) -> Option<RefundId> {
    let Some(Call::Refund { capture }) = order.payment.next_call() else { return None };
    unsent(order, capture).map(|refund| refund.id)
}

/// Adds any refunds from feature level 1 to the order's stored refund list. That level recorded a refund
/// only as a state of its capture. Call this before changing the list.
pub(crate) fn adopt(order: &mut Order) {
    order.payment.extra.refunds = listed(order).into_owned();
}

/// Returns how much of the money that paid for the order can still be refunded.
pub fn refundable(order: &Order) -> i64 {
    let is_payment = reason_for(order, 0) != RefundReason::Unwanted || order.status.is_sold();
    if is_payment && !order.payment.is_unlisted(0) { order.payment.uncovered(0) } else { 0 }
}

/// A refund to be made.
pub(crate) struct NewRefund {
    pub(crate) capture: u32,
    pub(crate) amount: i64,
    pub(crate) reason: RefundReason,
    pub(crate) note: Option<BuyerText>,
}

/// Requests a refund, unless its amount is 0. The caller must ensure that enough of the captured money
/// is left to refund.
pub(crate) fn request(draft: &mut Draft<'_>, payment: &mut Payment, new: NewRefund) {
    let NewRefund { capture, amount, reason, note } = new;
    if amount > 0 {
        payment.extra.refunds.push(RefundEntry {
            id: RefundId::new(draft.new_id()),
            capture,
            amount,
            status: RefundStatus::Pending,
            reason,
            note,
            provider_ref: None,
            failure_code: None,
            created_at: draft.now(),
        });
    }
}

/// Requests a new refund for the part of a capture that is still owed because refunds failed, and
/// returns that amount.
pub(super) fn request_shortfall(
    draft: &mut Draft<'_>,
    order: &mut Order,
    capture: u32,
    note: Option<&BuyerText>,
) -> i64 {
    let amount = order.payment.shortfall(capture);
    let reason = reason_for(order, capture);
    request(draft, &mut order.payment, NewRefund { capture, amount, reason, note: note.cloned() });
    amount
}

/// Returns the positions of the captures with money that is still owed because a refund failed.
pub(crate) fn to_retry(order: &Order) -> Vec<u32> {
    let payment = &order.payment;
    let positions = (0u32..).zip(&payment.captures).map(|(position, _)| position);
    positions.filter(|it| !payment.is_unlisted(*it) && payment.shortfall(*it) > 0).collect()
}

/// Records that everything owed on these captures was refunded, and returns the newly confirmed
/// amount.
pub(crate) fn confirm(draft: &mut Draft<'_>, order: &mut Order, captures: &[u32]) -> i64 {
    adopt(order);
    let before = refunded(order);
    for capture in captures {
        request_shortfall(draft, order, *capture, None);
    }
    for refund in &mut order.payment.extra.refunds {
        if captures.contains(&refund.capture) {
            refund.status = refund.status.max(RefundStatus::Succeeded);
        }
    }
    update(order);
    refunded(order).saturating_sub(before)
}

/// Marks the unsent refund `id` as failed with the provider's error `code`, and publishes that. If
/// money is left unrefunded, this opens a staff review and may notify the buyer.
pub(crate) fn refuse(draft: &mut Draft<'_>, order: &mut Order, id: RefundId, code: &str) {
    adopt(order);
    let before = order.payment.extra.refunds.clone();
    let mut refunds = order.payment.extra.refunds.iter_mut();
    if let Some(refund) = refunds.find(|refund| refund.id == id && refund.is_unsent()) {
        (refund.status, refund.failure_code) = (RefundStatus::Failed, Some(code.into()));
    }
    announce(draft, order, &before);
}

/// Updates the order's refunds of a capture from the provider's report `charge`, adding any that
/// were made directly at the provider. Publishes the changes, and may open a staff review. Refunds
/// of feature level 1 must be [adopted](adopt) first.
pub(crate) fn merge(draft: &mut Draft<'_>, order: &mut Order, capture: u32, charge: &Charge) {
    let before = order.payment.extra.refunds.clone();
    let is_kept = order.payment.capture(capture).is_some_and(|it| it.refund == RefundState::None);
    // Sort the provider's refunds for matching with our stored entries: those that carry our id come
    // first. Within each group, failed refunds come last, so that they are not matched to an entry that
    // belongs to a different refund.
    let mut reported: Vec<&ChargeRefund> = charge.refunds.iter().collect();
    reported.sort_by_key(|refund| (refund.id.is_none(), refund.status == RefundStatus::Failed));
    for theirs in reported {
        let refunds = &mut order.payment.extra.refunds;
        let is_full = refunds.len() >= REPORTED_MAX;
        let found = position_of(refunds, capture, theirs, is_kept);
        match found.and_then(|found| refunds.get_mut(found)) {
            Some(ours) => {
                let was_named = ours.provider_ref.replace(theirs.provider_ref.clone()).is_some();
                ours.amount =
                    if was_named { ours.amount.max(theirs.amount) } else { theirs.amount };
                let is_still_pending =
                    theirs.status == RefundStatus::Pending && ours.status == theirs.status;
                if theirs.status > ours.status
                    || (is_still_pending && draft.has(Feature::Transfers))
                {
                    ours.status = theirs.status;
                    ours.failure_code.clone_from(&theirs.failure_code);
                }
            }
            None if is_full => {}
            // Somebody made this refund directly at the provider, so record it as reported.
            None => refunds.push(RefundEntry {
                id: RefundId::new(draft.new_id()),
                capture,
                amount: theirs.amount,
                status: theirs.status,
                reason: RefundReason::AtProvider,
                note: None,
                provider_ref: Some(theirs.provider_ref.clone()),
                failure_code: theirs.failure_code.clone(),
                created_at: draft.now(),
            }),
        }
    }
    let payment = &mut order.payment;
    let most = payment.amount_of(capture);
    trim(payment, capture, most);
    if payment.extra.granted > 0 {
        // `granted` is the total that a partially refunded order must pay back, and refunds made
        // directly at the provider count towards it. So such a refund replaces one that this shop
        // requested and that has already failed. If this shop's refund is still pending, the buyer is
        // owed both, even if it fails later.
        payment.extra.granted = payment.extra.granted.max(payment.refunded_or_pending(0));
    }
    announce(draft, order, &before);
}

/// Returns the index in `refunds` of our entry for the provider's refund `theirs`, if any.
///
/// Matches by id first. Otherwise matches by amount, among the entries that have no provider id. That
/// covers refunds recorded by staff or at feature level 1, and refunds that somebody made at the
/// provider before we sent ours. If the shop keeps part of the money (`is_kept`), an entry that we have
/// not sent yet never matches by amount, because two different partial refunds may have the same amount.
fn position_of(
    refunds: &[RefundEntry],
    capture: u32,
    theirs: &ChargeRefund,
    is_kept: bool,
) -> Option<usize> {
    let find = |is_it: &dyn Fn(&RefundEntry) -> bool| {
        refunds.iter().position(|ours| ours.capture == capture && is_it(ours))
    };
    let is_unnamed =
        |ours: &RefundEntry| ours.provider_ref.is_none() && ours.status != RefundStatus::Failed;
    let is_alike = |ours: &RefundEntry| {
        let is_still_due = ours.is_unsent() && (is_kept || theirs.status == RefundStatus::Failed);
        ours.amount == theirs.amount && !is_still_due
    };
    find(&|ours| ours.provider_ref.as_ref() == Some(&theirs.provider_ref))
        .or_else(|| find(&|ours| is_unnamed(ours) && Some(ours.id) == theirs.id))
        .or_else(|| find(&|ours| is_unnamed(ours) && is_alike(ours)))
}

/// Reduces the refunds of a capture, unsent ones first, until they add up to no more than `most`.
/// Removes any refund that reaches 0. Failed refunds are neither counted nor reduced.
pub(super) fn trim(payment: &mut Payment, capture: u32, most: i64) {
    let mut excess = payment.refunded_or_pending(capture).saturating_sub(most).max(0);
    let mut refunds: Vec<&mut RefundEntry> = payment.extra.refunds.iter_mut().rev().collect();
    refunds.retain(|refund| refund.capture == capture && refund.status != RefundStatus::Failed);
    refunds.sort_by_key(|refund| (refund.provider_ref.is_some(), refund.status));
    for refund in refunds {
        let cut = excess.min(refund.amount);
        refund.amount = refund.amount.saturating_sub(cut);
        excess = excess.saturating_sub(cut);
    }
    payment.extra.refunds.retain(|refund| refund.amount > 0);
}

/// Updates the payment's status after its refunds changed from `before`, and publishes an event for
/// each change. Opens a staff review if a refund failed or was made directly at the provider, and
/// may notify the buyer of a failure.
fn announce(draft: &mut Draft<'_>, order: &mut Order, before: &[RefundEntry]) {
    update(order);
    for refund in order.payment.extra.refunds.clone() {
        // Publish a refund's event again if its amount has grown.
        let was = before.iter().find(|it| it.id == refund.id && it.amount >= refund.amount);
        let was = was.map(|was| was.status);
        if was == Some(refund.status) {
            continue;
        }
        let is_kept = refund.capture == 0 && order.status.is_sold();
        let (what, review) = match refund.status {
            RefundStatus::Failed => {
                let is_short = order.payment.uncovered(refund.capture) > 0;
                if is_short
                    && was_announced_to_buyer(&refund, before)
                    && draft.has(Feature::Transfers)
                {
                    notify_of_change(draft, order, OrderNotice::RefundFailed(refund.id));
                }
                let review = if is_short { Some(Review::RefundFailed) } else { None };
                (PaymentEvent::RefundFailed, review)
            }
            status @ (RefundStatus::Pending | RefundStatus::Succeeded) => {
                let is_done = status == RefundStatus::Succeeded;
                let what =
                    if is_done { PaymentEvent::Refunded } else { PaymentEvent::RefundRequested };
                let review =
                    if is_kept && was.is_none() { Some(Review::RefundedAtProvider) } else { None };
                if review.is_none() && was.is_none() {
                    end_failure_review(order);
                }
                (what, review)
            }
        };
        order.payment.extra.review = order.payment.extra.review.max(review);
        publish_refund(draft, order, what, refund.amount, refund.failure_code.as_deref());
    }
}

/// Checks whether the buyer had been told about the refund `failed`. Buyers are not told about refunds
/// made directly at the provider, or about retries. A refund counts as a retry if `before`, the earlier
/// list of refunds, has a failed one for the same capture and amount.
fn was_announced_to_buyer(failed: &RefundEntry, before: &[RefundEntry]) -> bool {
    let is_retried = |it: &RefundEntry| {
        it.status == RefundStatus::Failed
            && (it.capture, it.amount) == (failed.capture, failed.amount)
    };
    failed.reason != RefundReason::AtProvider && !before.iter().any(is_retried)
}

/// Closes the staff review of a failed refund once other refunds cover the money that was owed.
pub(crate) fn end_failure_review(order: &mut Order) {
    if to_retry(order).is_empty() {
        order.payment.extra.review.take_if(|review| *review == Review::RefundFailed);
    }
}

pub(super) fn update(order: &mut Order) {
    let payment = &mut order.payment;
    let is_sold = order.status.is_sold();
    if !is_sold && payment.extra.granted >= payment.amount_of(0) {
        // The whole capture is refunded, so this is no longer a partial refund.
        payment.extra.granted = 0;
    }
    derive_states(payment, is_sold);
}

/// Derives the status of the payment, and the refund state of each capture (a sum of money received),
/// from the list of refunds.
///
/// The shop keeps the first capture if the order counts as sold or staff granted only a partial refund,
/// and the capture's refunds add up to less than its amount. All other money must be refunded.
pub(crate) fn derive_states(payment: &mut Payment, is_sold: bool) {
    let is_kept = is_sold || payment.extra.granted > 0;
    let state_of = |position: u32, capture: &Capture| {
        if payment.succeeded(position) >= capture.amount {
            RefundState::Done
        } else if position == 0 && is_kept && payment.refunded_or_pending(position) < capture.amount
        {
            RefundState::None
        } else {
            RefundState::Pending
        }
    };
    let states: Vec<RefundState> =
        (0u32..).zip(&payment.captures).map(|(position, it)| state_of(position, it)).collect();
    payment.status = match states.first() {
        None => return,
        Some(RefundState::None) => PaymentStatus::Paid,
        Some(_) if states.iter().all(|state| *state == RefundState::Done) => {
            PaymentStatus::Refunded
        }
        Some(_) => PaymentStatus::RefundPending,
    };
    for (capture, state) in payment.captures.iter_mut().zip(states) {
        capture.refund = state;
    }
}
