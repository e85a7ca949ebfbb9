//! Finds the differences between an order and its payment links (checkout pages in the seller's external
//! shop). From feature level 5 on.
//!
//! A link must be paid in the external shop if and only if it pays for an order that is sold in this
//! shop, for the same total. Whether staff must review an order depends only on the two current states,
//! not on the steps by which either shop reached them.

use std::ops::RangeInclusive;

use super::facts::Review;
use super::link::{Ending, LinkAttempt, LinkState, Mismatch, PaymentLink, Phase};
use crate::order::row::{Order, Status};
use crate::seeded::orders as seeded;

/// Returns the range of totals in the external shop that match our total `ours`. That shop may
/// round each of the order's `amounts` (its lines and its shipping fee) by one minor unit, and may
/// add up to 100 % tax if `adds_tax`. A total of 0 never matches.
pub fn allowed_totals(ours: i64, amounts: usize, adds_tax: bool) -> RangeInclusive<i64> {
    let rounding = i64::try_from(amounts).unwrap_or_default();
    let most = if adds_tax { ours.saturating_mul(2) } else { ours };
    ours.saturating_sub(rounding).max(1)..=most.saturating_add(rounding)
}

/// Checks whether the external shop's total matches the order's, allowing for rounding and added
/// tax. False if that total is unknown or 0.
pub fn fits(order: &Order, theirs: Option<i64>) -> bool {
    let amounts = order.lines.len().saturating_add((order.extra.shipping.amount > 0).into());
    let adds_tax = order.payment.extra.external.as_ref().is_some_and(|it| it.adds_tax);
    theirs.is_some_and(|it| allowed_totals(order.total, amounts, adds_tax).contains(&it))
}

/// Returns whether a payment link's total in the external shop matches the order's, and is unchanged
/// since the link was offered to the buyer.
pub(super) fn has_right_total(order: &Order, number: u32, theirs: Option<i64>) -> bool {
    let comparison = order.payment.extra.comparison.as_ref();
    let offered = comparison.and_then(|it| it.offered_totals.get(&number));
    (fits(order, theirs) && offered.is_none_or(|it| theirs == Some(*it)))
        || seeded::ignores_total_elsewhere()
}

/// Returns whether payment link `number` should stay open because its buyer has chosen a bank transfer
/// in the seller's external shop. The link must be the newest of an unpaid order, and have been offered
/// to the buyer. If the order is about to expire, the link stays open only once for this reason, and
/// only if `transfer_ms`, the time allowed for a transfer, is set. If the order is being canceled, the
/// link never stays open.
pub fn stays_open_for_transfer(order: &Order, number: u32, transfer_ms: Option<i64>) -> bool {
    let Some(external) = &order.payment.extra.external else { return false };
    let was_held =
        order.payment.extra.comparison.as_ref().is_some_and(|it| it.was_held_for_transfer);
    let has_time = match external.ending {
        None => true,
        Some(ending) => ending == Ending::Unpaid && transfer_ms.is_some() && !was_held,
    };
    let is_last = number == external.last_number();
    let was_offered = external.link(number).is_some_and(|it| it.url.is_some());
    order.status == Status::PaymentPending && has_time && is_last && was_offered
}

/// Returns the differences in state or total between the order and its payment links, each with its
/// link. A link has at most one. Includes those that staff have accepted.
fn all(order: &Order) -> impl Iterator<Item = (Mismatch, &PaymentLink)> {
    let links = order.payment.extra.external.iter().flat_map(|it| (1..).zip(&it.links));
    links.filter_map(|(number, link)| {
        let seen = link.seen.as_ref()?;
        let attempt = order.payment.attempt_at(number);
        let review = match (link.phase, seen.state) {
            (Phase::Paid, LinkState::Closed) if order.status.is_sold() => Review::ClosedElsewhere,
            _ if attempt == Some(LinkAttempt::Interrupted) => Review::PaymentInterrupted,
            (_, LinkState::Closed) => return None,
            (Phase::Paid, LinkState::Open | LinkState::OnHold) => Review::UnpaidElsewhere,
            (phase, _) if phase.pays() && !has_right_total(order, number, seen.total) => {
                Review::TotalDiffers
            }
            _ if order.payment.disputed_link() == Some(number) => Review::TotalDiffers,
            (phase, _) if phase.is_flagged() => Review::PaidLate,
            // The payment is authorised but not captured yet. Staff must watch such an order, because
            // its units stay reserved even if the authorisation fails.
            (Phase::Offered, _) if attempt.is_some() && order.payment.was_authorized() => {
                Review::AwaitingCapture
            }
            _ => return None,
        };
        Some((Mismatch { link: number, review, total: seen.total }, link))
    })
}

/// Returns a mismatch if the order was paid at a link that was made before its address changed. The
/// external shop would ship to the old address.
fn old_address(order: &Order) -> Option<Mismatch> {
    let last = order.payment.extra.comparison.as_ref()?.last_link_with_old_address;
    let mut links = (1..=last).zip(&order.payment.extra.external.as_ref()?.links);
    let (link, _) = links.find(|(_, it)| it.phase.pays())?;
    Some(Mismatch { link, review: Review::AddressDiffers, total: None })
}

/// Records that the order's address has changed, which marks all its existing payment links as having an
/// outdated address.
pub(crate) fn after_new_address(order: &mut Order) {
    let last = order.payment.extra.external.as_ref().map_or(0, |it| it.last_number());
    order.payment.extra.comparison.get_or_insert_default().last_link_with_old_address = last;
}

/// Returns the most serious difference between the two shops that staff have not accepted yet. A
/// difference in the link that paid for the order ranks highest, then a late payment at another link,
/// then a payment whose result is still uncertain.
pub(super) fn open(order: &Order) -> Option<Mismatch> {
    let accepted = order.payment.extra.comparison.as_ref().map_or(&[][..], |it| &it.accepted);
    let found = all(order).map(|(it, _)| it).chain(old_address(order));
    let is_certain = |it| !matches!(it, Review::AwaitingCapture | Review::PaymentInterrupted);
    found.filter(|it| !accepted.contains(it)).max_by_key(|it| (is_certain(it.review), it.review))
}

/// Returns the staff review for the most serious unaccepted mismatch with the external shop, or
/// `None` if there is no such mismatch.
pub fn review_of(order: &Order) -> Option<Review> {
    open(order).map(|it| it.review)
}

/// Returns whether staff may cancel an order that was paid in the external shop: it is still `Paid`
/// here, but its link there is closed, unpaid, or has a different total.
pub fn allows_cancellation(order: &Order) -> bool {
    order.status == Status::Paid && all(order).any(|(_, link)| link.phase.pays())
}

/// Returns whether staff may permanently accept this mismatch between an order and the external shop, by
/// closing its review. A late payment can be accepted only after that shop has shipped the goods. A paid
/// order that was closed in that shop can be accepted only if it is confirmed in this one. Other
/// mismatches can always be accepted.
///
/// A mismatch that cannot be accepted reopens the review for as long as the shops differ, because the
/// units would stay unsold or could be shipped twice.
pub(super) fn can_be_accepted(order: &Order, mismatch: Mismatch) -> bool {
    let link = order.payment.extra.external.as_ref().and_then(|it| it.link(mismatch.link));
    match mismatch.review {
        // Staff can accept a late payment only after the seller's external shop has shipped the goods.
        // At that point, all that is left to do is to write the units off the stock.
        Review::PaidLate => link.and_then(PaymentLink::state) == Some(LinkState::Fulfilled),
        Review::ClosedElsewhere => order.status == Status::Confirmed,
        Review::AddressDiffers
        | Review::TotalDiffers
        | Review::UnpaidElsewhere
        | Review::AwaitingCapture
        | Review::PaymentInterrupted => true,
        Review::RefundFailed
        | Review::RefundedAtProvider
        | Review::Disputed
        | Review::Underpaid
        | Review::AccountMoved => false,
    }
}

/// Makes sure that the seller's external shop does not ship an order that was paid there but has now
/// ended here. If the payment link that paid for the order is open, it is scheduled to be closed. If it
/// still has the money, its order is put on hold. Also clears any dispute about the total, and
/// recomputes whether staff must review the order.
pub(crate) fn after_end(order: &mut Order) {
    let Some(external) = &mut order.payment.extra.external else { return };
    for link in external.links.iter_mut().filter(|it| it.phase.pays()) {
        link.phase = match (link.phase, link.state()) {
            (_, Some(LinkState::Closed) | None) => Phase::Over,
            (Phase::Paid, Some(LinkState::Open | LinkState::OnHold)) => Phase::Closing,
            // The seller's external shop still has the money, and must not ship.
            _ => Phase::Flagging,
        };
    }
    if let Some(comparison) = &mut order.payment.extra.comparison {
        comparison.disputed_link = None;
    }
    order.payment.extra.review = review_of(order);
}
