//! Extends the payment deadline of an order that waits for its payment provider, from feature level 2
//! on.
//!
//! A buyer who confirmed the payment in time keeps the units until the provider has answered, for
//! [`ANSWER_WAIT_MS`] at most. If a buyer may have authorised the payment but never came back, the
//! payment is looked up one last time. Both cases extend `pay_by` in short steps, so that it never has
//! to be shortened again.

use super::row::PaymentStatus;
use crate::draft::Draft;
use crate::extension::lazy;
use crate::kernel::feature::Feature;
use crate::kernel::value::Millis;
use crate::order::row::Order;

/// The longest that an order keeps its units while it waits for the provider's answer: 15 minutes.
/// Stripe's default rate limit serves over 20 000 buyers in that time.
pub const ANSWER_WAIT_MS: i64 = 15 * 60 * 1_000;
/// The step by which `pay_by` is extended.
const STEP_MS: i64 = 60 * 1_000;

/// Returns until when an order holds its units while it awaits the provider's answer: its payment
/// deadline or `ANSWER_WAIT_MS` after confirmation, whichever is later.
pub fn answer_by(order: &Order) -> Option<Millis> {
    order.pay_by.max(order.extra.confirmed_at.map(|at| at.plus(ANSWER_WAIT_MS)))
}

/// Briefly postpones the expiry of an unpaid order that has reached its deadline, and returns whether it
/// did. This happens while a payment attempt awaits the provider's answer. It also happens once for a
/// payment that was created at the provider before the buyer's confirmation (`two_phase`), to ask for
/// its status one last time.
pub(crate) fn extend(draft: &mut Draft<'_>, order: &Order) -> bool {
    let step = draft.now().plus(STEP_MS);
    if order.payment.status == PaymentStatus::Confirming {
        let end = answer_by(order).filter(|end| draft.now() < *end);
        let Some(end) = end else { return false };
        lazy::store(draft, lazy::until(order, end.min(step), order.extended));
        return true;
    }
    let method = order.payment.method.as_ref();
    let method = method.filter(|method| method.two_phase && method.reference.is_some());
    let Some(method) = method else { return false };
    if order.extra.final_lookup_until.is_some() || !draft.has(Feature::ProviderReports) {
        return false;
    }
    let mut order = Order { pay_by: Some(step), due_at: Some(step), ..order.clone() };
    order.extra.final_lookup_until = Some(step);
    order.payment.check(method.provider, draft.stamp().revision);
    lazy::store(draft, order);
    true
}
