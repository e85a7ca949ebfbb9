//! Closes an order's payment link in the other shop before the order ends. The order keeps its
//! units for as long as the link may still be paid.

use super::facts::Review;
use super::hold::ANSWER_WAIT_MS;
use super::link::{Ending, PaymentLink};
use super::link_wait;
use crate::draft::Draft;
use crate::draw::report::places;
use crate::extension::lazy;
use crate::order::row::{Order, Status};

/// How much longer an order is held, each time that its timer finds it paid for another total.
const DISPUTE_WAIT_MS: i64 = 24 * 3_600_000;

/// If the order is unpaid and has a payment link that may still be paid, starts to close the link,
/// drops the buyer's request for a new one, records how the order will end, and returns `true`: the
/// order must wait. Only a call-off replaces an ending that was recorded earlier. Otherwise changes
/// nothing and returns `false`: the order can end now. The first ending also moves the order's
/// deadline, as a timeout in case the external shop does not respond.
pub(crate) fn begin(draft: &mut Draft<'_>, order: &mut Order, ending: Ending) -> bool {
    let is_unpaid = order.status == Status::PaymentPending;
    let external = order.payment.extra.external.as_mut();
    let Some(external) =
        external.filter(|it| is_unpaid && it.links.iter().any(PaymentLink::may_be_paid))
    else {
        return false;
    };
    let is_new = external.ending.is_none();
    if is_new || ending == Ending::CalledOff {
        external.ending = Some(ending);
    }
    external.is_asked = false;
    external.close();
    order.payment.extra.review.take_if(|it| *it == Review::AwaitingCapture);
    if is_new {
        // The final read of the link normally ends the order sooner. This timeout applies if the
        // other shop does not respond.
        let wait_ms = ANSWER_WAIT_MS.max(draft.settings().confirm_grace_ms.saturating_mul(2));
        *order = lazy::until(order, draft.now().plus(wait_ms), order.extended);
    }
    true
}

/// Postpones the expiry of a due order whose payment link in the external shop is still being
/// created, was paid for the wrong total, or can still be paid. In the last case, it starts to
/// close the link. Returns `false` if the order must end now.
pub(crate) fn extend(draft: &mut Draft<'_>, order: &Order) -> bool {
    let Some(external) = order.payment.extra.external.as_ref().filter(|it| it.ending.is_none())
    else {
        return false;
    };
    if order.payment.disputed_link().is_some() {
        let end = draft.now().plus(DISPUTE_WAIT_MS);
        lazy::store(draft, lazy::until(order, end, order.extended));
        return true;
    }
    let mut closing = order.clone();
    let end = external.asked_at.filter(|_| external.is_asked).map(|at| at.plus(ANSWER_WAIT_MS));
    let end = end.map(|earliest| link_wait::next_deadline(draft, &mut closing, earliest));
    match end {
        // It is not the buyer's fault that they have no link.
        Some(end) if draft.now() < end => {
            lazy::store(draft, lazy::until(&closing, end, order.extended));
        }
        _ if begin(draft, &mut closing, Ending::Unpaid) => drop(draft.put(closing)),
        Some(_) => {
            places::mark_order_blocked(draft, order);
            return false;
        }
        None => return false,
    }
    true
}
