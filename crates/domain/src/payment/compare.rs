//! Updates an order to match what the seller's external shop reports about the order's payment link (its
//! checkout page in that shop). From feature level 5 on.
//!
//! Each report sets the link's `Phase`, based on the state of the order in both shops. [`mismatch`] then
//! determines from the current state alone, regardless of earlier reports, whether staff must review the
//! order.

use std::sync::Arc;

use super::command::LinkReport;
use super::facts::Review;
use super::link::{
    Ending, ExternalOrderState, LinkAttempt, LinkCall, LinkState, Mismatch, PaymentLink, Phase,
};
use super::paid_elsewhere::pay;
use super::settle::put_if_changed;
use super::transfer;
use super::{closing, grace, link_wait, mismatch};
use crate::draft::Draft;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field;
use crate::kernel::feature::Feature;
use crate::order::lifecycle::transition;
use crate::order::row::{Order, Status};
use crate::order::unpaid_end;
use crate::outcome::Refusal;
use crate::settings::row::SettingsExtra;
use crate::stock::movements::{Cause, free_units_of, pool_of, shift};
use crate::stock::row::Reason;

/// After this many payment links have failed, no new one is created until the buyer asks again.
const UNASKED_LINKS_MAX: usize = 2;

/// Records the external shop's report about a payment link, and accordingly pays, confirms or ends the
/// order, or opens a staff review.
///
/// May also extend the payment deadline for the buyer's payment `attempt`, a bank transfer or the time
/// they waited for the link. May mail the buyer about a transfer or a late payment.
///
/// Refuses an unknown link. Ignores the response to an outdated request, unless `applies_when_stale`
/// accepts it.
pub(super) fn apply(
    draft: &mut Draft<'_>,
    mut order: Order,
    report: &LinkReport,
    attempt: Option<LinkAttempt>,
) -> Result<Arc<Order>, Refusal> {
    let external = order.payment.extra.external.as_ref();
    let link = external.and_then(|it| it.link(report.link));
    let mut link = link.cloned().ok_or_else(|| field::invalid("/link", "invalid"))?;
    let is_current = external.and_then(|it| it.next_call()) == Some((report.link, report.call));
    if !is_current && !applies_when_stale(&link, report) {
        return Ok(put_if_changed(draft, order));
    }
    if let Some(total) = link.url.as_ref().and(link.seen.as_ref()).and_then(|it| it.total) {
        // Remember the total that the external shop showed when the payment link was first given to the
        // buyer. Later reports do not overwrite it.
        let comparison = order.payment.extra.comparison.get_or_insert_default();
        comparison.offered_totals.entry(report.link).or_insert(total);
    }
    link.news.take_if(|news| report.call == LinkCall::Read(*news));
    let seen = merged(link.seen.clone(), &report.seen);
    let before = link.phase;
    let state = seen.state;
    let was_authorized = order.payment.attempt_at(report.link) == Some(LinkAttempt::Authorized);
    order.payment.record_attempt((report.link, report.call), state, attempt);
    link.phase = next_phase(draft, &order, &link, report, seen.total);
    link.seen = Some(seen);
    let phase = link.phase;
    if (before, phase) == (Phase::Opening, Phase::Offered) {
        link.url.clone_from(&report.url);
    }
    link.is_failed |= before == Phase::Opening && matches!(phase, Phase::Closing | Phase::Over);
    store_link(&mut order, report.link, link, before);
    link_wait::end_if_over(draft, &mut order);

    let is_unpaid = order.status == Status::PaymentPending;
    let is_disputed = order.payment.disputed_link() == Some(report.link);
    if is_unpaid && phase.pays() {
        // The buyer paid the right total in time, so mark the order's reserved units as sold.
        return Ok(sell(draft, order));
    }
    if phase == Phase::Flagging && !before.is_flagged() {
        if is_unpaid && before != Phase::Over {
            // The buyer paid in time, but a different total. Staff decide whether to accept it.
            dispute(&mut order, report.link);
        } else if !before.pays() && (order.status.is_sold() || order.paid_at().is_none()) {
            // The money arrived after the payment link was closed or the order had ended, so it does not
            // pay for the order. Tell the buyer.
            notify_of_change(draft, &order, OrderNotice::PaidLate);
        }
    } else if is_unpaid && state == LinkState::Closed && (before == Phase::Offered || is_disputed) {
        end_as_closed_there(draft, &mut order);
    } else if phase == Phase::Offered {
        if was_authorized && state == LinkState::Open {
            report_failed_authorization(draft, &mut order);
        }
        match (state, attempt) {
            (_, Some(LinkAttempt::UnderWay)) => grace::give_at_link(draft, &mut order),
            (_, Some(LinkAttempt::Authorized)) => grace::hold_for_capture(draft, &mut order),
            (LinkState::OnHold, _) => hold_for_transfer(draft, &mut order),
            _ => {}
        }
    }
    order.payment.extra.review = mismatch::review_of(&order);
    let is_shipped = phase == Phase::Paid && state == LinkState::Fulfilled;
    if is_shipped && order.status == Status::Paid && order.payment.extra.review.is_none() {
        return Ok(transition(draft, order, Status::Confirmed));
    }
    Ok(end_or_continue(draft, order))
}

/// Mails a buyer whose authorised payment has failed. The order keeps its units and its payment link,
/// so that the buyer can pay again. If staff had dismissed the order's `AwaitingCapture` review, that
/// dismissal is cleared, so that the review can be opened again.
fn report_failed_authorization(draft: &mut Draft<'_>, order: &mut Order) {
    if let Some(comparison) = &mut order.payment.extra.comparison {
        comparison.accepted.retain(|it| it.review != Review::AwaitingCapture);
    }
    notify_of_change(draft, order, OrderNotice::AuthorizationFailed);
}

/// Handles staff closing the review of an order whose state differs between this shop and the seller's
/// external shop. Records the difference as accepted, if that is allowed, and schedules fetching the
/// order's state from the external shop again.
///
/// Accepting a different total marks the order as paid. Accepting a late payment for which the external
/// shop has shipped the goods writes those units off the stock. A difference that cannot be accepted
/// reopens the review, unless the shops agree by then.
pub(super) fn close_review(draft: &mut Draft<'_>, mut order: Order) -> Arc<Order> {
    let found = mismatch::open(&order).filter(|it| mismatch::can_be_accepted(&order, *it));
    if let Some(found) = found {
        let accepted = &mut order.payment.extra.comparison.get_or_insert_default().accepted;
        let is_same = |it: &Mismatch| (it.link, it.review) == (found.link, found.review);
        let is_first = !accepted.iter().any(is_same);
        accepted.retain(|it| !is_same(it));
        accepted.push(found);
        if is_first && found.review == Review::PaidLate {
            write_off(draft, &order);
        }
    }
    let disputed = order.payment.disputed_link().filter(|it| found.map(|it| it.link) == Some(*it));
    if let Some(external) = &mut order.payment.extra.external {
        external.read_again(draft.stamp().revision);
        if let Some(link) = disputed.and_then(|number| external.link_mut(number)) {
            // Staff accept the amount that was paid in the seller's external shop as full payment,
            // although it differs from the order's total.
            link.phase = Phase::Releasing;
            return sell(draft, order);
        }
    }
    draft.put(order)
}

/// Writes the quantities of the order's lines off the available stock, or as much as is available. The
/// seller's external shop has shipped these units although they were not sold here, so they must not be
/// sold again. If a line's sale has closed, the units come from the product's general stock.
fn write_off(draft: &mut Draft<'_>, order: &Order) {
    for line in &order.lines {
        let pool = free_units_of(draft, line.pool);
        let units = pool_of(draft, pool).balances.available.min(line.quantity.into());
        if units > 0 {
            shift(draft, pool, Reason::Scrap, units, Cause::default());
        }
    }
}

/// Checks whether the external shop's response to an outdated request must still be applied. Responses
/// can arrive out of order. A stale one counts only if it reports a newly created payment link or a
/// payment, and no payment is known for that link yet.
fn applies_when_stale(link: &PaymentLink, report: &LinkReport) -> bool {
    let has_taken_money =
        link.phase.pays() || link.phase.is_flagged() || link.phase == Phase::Moved;
    let is_new_link = report.call == LinkCall::Open && link.url.is_none();
    !has_taken_money && (report.seen.state.is_paid() || is_new_link)
}

/// Merges a new report about an order in the seller's external shop with the previous report. Keeps the
/// shop's host name from the first report that had one, and the previous order number if the new report
/// has none. If the order was deleted there, only the state is updated.
fn merged(known: Option<ExternalOrderState>, new: &ExternalOrderState) -> ExternalOrderState {
    let Some(known) = known else { return new.clone() };
    let shop = known.shop.clone().or_else(|| new.shop.clone());
    if new.state == LinkState::Closed && new.number.is_none() {
        return ExternalOrderState { state: new.state, shop, ..known };
    }
    ExternalOrderState { number: new.number.clone().or(known.number), shop, ..new.clone() }
}

/// Returns the next phase of a payment link, given the local order and the state that the external
/// shop reported. `total` is the link's total in that shop, if known. Money for a wrong or unknown
/// total does not pay an unpaid order.
fn next_phase(
    draft: &mut Draft<'_>,
    order: &Order,
    link: &PaymentLink,
    report: &LinkReport,
    total: Option<i64>,
) -> Phase {
    let number = report.link;
    let state = report.seen.state;
    let is_right = mismatch::has_right_total(order, number, total);
    let is_in_time = order.status == Status::PaymentPending && link.phase != Phase::Over;
    let is_disputed = order.payment.disputed_link() == Some(number);
    let stays_open_for_transfer =
        mismatch::stays_open_for_transfer(order, number, transfer_ms(draft));
    let attempt = order.payment.attempt_at(number);
    let stays_open = attempt.is_some_and(|it| grace::stays_open(order, number, it));
    match (link.phase, state) {
        (Phase::Moved, _) => Phase::Moved,
        // A payment link through which the order was paid stays `Paid` as long as the order counts as
        // sold. If the external shop no longer shows the payment, the order is flagged for review by
        // staff.
        (phase, _) if phase.pays() && order.status.is_sold() => Phase::Paid,
        // We had put the order on hold in the external shop, because its payment could not be accepted
        // here, and that payment has now been refunded. If the order shows as paid there again, it will
        // be put on hold again.
        (Phase::Flagging | Phase::Flagged, LinkState::Closed) => Phase::Over,
        // Staff have corrected the total in the seller's external shop, or the rest of the money has
        // arrived.
        (_, LinkState::Paid | LinkState::Fulfilled | LinkState::OnHold)
            if is_disputed && is_right =>
        {
            Phase::Releasing
        }
        // We had put the order on hold in the external shop, because it was paid late or with a wrong
        // total and must not be shipped. Somebody has lifted that hold, so request it again.
        (Phase::Flagged, LinkState::Paid) if link.state() == Some(LinkState::OnHold) => {
            Phase::Flagging
        }
        (Phase::Flagging | Phase::Flagged, _) => Phase::Flagged,
        (_, LinkState::Paid | LinkState::Fulfilled) if is_in_time && is_right => Phase::Paid,
        // The payment came too late or has the wrong total, so it does not pay for the order here. Put
        // the order on hold in the external shop, so that it is not shipped.
        (_, LinkState::Paid | LinkState::Fulfilled) => Phase::Flagging,
        (Phase::Opening, LinkState::Open | LinkState::OnHold)
            if is_right && report.url.is_some() =>
        {
            Phase::Offered
        }
        (Phase::Offered, LinkState::Open) if is_right => Phase::Offered,
        // Tolerate a different total while the buyer is paying, because a payment gateway may add its
        // fee. The total is compared once the link is paid.
        (Phase::Offered, LinkState::Open) if attempt.is_some() => Phase::Offered,
        (_, LinkState::Open | LinkState::OnHold) if stays_open => Phase::Offered,
        // Keep the payment link open, because the buyer has the bank details and may already have sent
        // the money.
        (Phase::Offered, LinkState::OnHold) => Phase::Offered,
        (_, LinkState::OnHold) if stays_open_for_transfer => Phase::Offered,
        // The link is still payable but should not be, for example because its total was edited. Close it.
        (_, LinkState::Open | LinkState::OnHold) => Phase::Closing,
        // A payment that was in progress when the link closed may still arrive, so record the time. The
        // link's state is read once more after a grace period.
        (Phase::Offered | Phase::Closing, LinkState::Closed) if link.url.is_some() => {
            Phase::Closed(draft.now())
        }
        (Phase::Closed(at), LinkState::Closed) if report.call != LinkCall::LastRead => {
            Phase::Closed(at)
        }
        (_, LinkState::Closed) => Phase::Over,
    }
}

/// Stores the updated payment link `number` in the order; `before` is its previous phase. Clears the
/// buyer's request for a link once one is offered, and stops creating links automatically after repeated
/// failures.
fn store_link(order: &mut Order, number: u32, link: PaymentLink, before: Phase) {
    let extra = &mut order.payment.extra;
    let Some(external) = &mut extra.external else { return };
    let has_just_failed = before == Phase::Opening && link.is_failed;
    external.is_asked &= link.phase != Phase::Offered;
    if let Some(place) = external.link_mut(number) {
        *place = link;
    }
    if has_just_failed
        && external.links.iter().filter(|it| it.is_failed).count() >= UNASKED_LINKS_MAX
    {
        extra.comparison.get_or_insert_default().awaits_click = true;
    }
}

/// Marks the order as paid through its payment link, forgets any earlier mismatch of that link's total,
/// and recomputes whether staff must review the order. Sells the reserved units, starts to close the
/// order's other links, and may confirm the order if the external shop has shipped it already.
fn sell(draft: &mut Draft<'_>, mut order: Order) -> Arc<Order> {
    if let Some(comparison) = &mut order.payment.extra.comparison {
        comparison.disputed_link = None;
    }
    order.payment.extra.review = mismatch::review_of(&order);
    pay(draft, order)
}

/// Records that payment link `number` was paid in time, but for a total that differs from the order's.
/// The order then keeps its reserved units until staff decide, unless it was canceled in this shop. Also
/// drops the buyer's request for a new link.
fn dispute(order: &mut Order, number: u32) {
    order.payment.extra.comparison.get_or_insert_default().disputed_link = Some(number);
    if let Some(external) = &mut order.payment.extra.external {
        external.ending.take_if(|it| matches!(it, Ending::Unpaid | Ending::ClosedElsewhere));
        external.is_asked = false;
    }
}

/// Schedules the cancellation of an order whose payment link was closed in the external shop, and
/// forgets any mismatch between their totals. The order ends once none of its links can be paid any
/// more. If the order was already scheduled to end, the earlier reason is kept.
fn end_as_closed_there(draft: &mut Draft<'_>, order: &mut Order) {
    if let Some(comparison) = &mut order.payment.extra.comparison {
        comparison.disputed_link = None;
    }
    if !closing::begin(draft, order, Ending::ClosedElsewhere)
        && let Some(external) = &mut order.payment.extra.external
    {
        external.ending.get_or_insert(Ending::ClosedElsewhere);
    }
}

/// Keeps an order's units for a bank transfer that its buyer chose in the external shop: cancels any
/// pending end of the order, extends the payment deadline, and notifies the buyer. An order that was not
/// about to end and has enough time keeps its deadline, and no mail is sent. Acts once per order, and
/// only if a time for such transfers is configured.
fn hold_for_transfer(draft: &mut Draft<'_>, order: &mut Order) {
    let Some(hold_ms) = transfer_ms(draft) else { return };
    let extra = &mut order.payment.extra;
    if std::mem::replace(&mut extra.comparison.get_or_insert_default().was_held_for_transfer, true)
    {
        return;
    }
    let was_ending = extra.external.as_mut().and_then(|it| it.ending.take()).is_some();
    let pay_by = if draft.has(Feature::TransferTime) {
        let own = transfer::deadline(draft.base(), &order.lines, order.ticket.now);
        own.max(order.pay_by).unwrap_or(draft.now())
    } else {
        draft.now().plus(hold_ms)
    };
    if was_ending || order.pay_by < Some(pay_by) {
        grace::hold_until(draft, order, pay_by);
        // Tell the buyer the new deadline, because the mail with the bank details, which the seller's
        // external shop sends, states none.
        notify_of_change(draft, order, OrderNotice::Extended);
    }
}

/// Ends the order if it was only waiting for its payment links to close. Otherwise stores it, and
/// starts a new payment link if the buyer has requested one and the order may have another. After
/// repeated failures, no link is started until the buyer asks again.
fn end_or_continue(draft: &mut Draft<'_>, mut order: Order) -> Arc<Order> {
    let extra = &mut order.payment.extra;
    let awaits_click = extra.comparison.as_ref().is_some_and(|it| it.awaits_click);
    if let Some(external) = &mut extra.external {
        if let Some(ending) = external.ending
            && !external.links.iter().any(PaymentLink::may_be_paid)
        {
            return unpaid_end::end(draft, order, ending);
        }
        if !awaits_click {
            external.open_next();
        }
    }
    put_if_changed(draft, order)
}

/// Returns how long units are held for a bank transfer chosen in the external shop, or `None` if
/// that is not configured.
fn transfer_ms(draft: &mut Draft<'_>) -> Option<i64> {
    draft.get::<SettingsExtra>(())?.transfer_ms(draft.level())
}
