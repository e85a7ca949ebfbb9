//! The code that all refunds of an order share: selecting the units, pricing them, carrying out the
//! refund, and checking the refund limit of staff.

use std::sync::Arc;

use super::command::RequestedLine;
use super::lifecycle::{release, release_units, transition};
use super::row::{EndReason, Line, Order, Status};
use crate::draft::Draft;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field;
use crate::journal::event::{Event, EventLine, OrderEvent};
use crate::kernel::actor::{Actor, Role};
use crate::kernel::feature::Feature;
use crate::kernel::text::BuyerText;
use crate::kernel::value::LINES_MAX;
use crate::outcome::Refusal;
use crate::payment::facts::RefundReason;
use crate::payment::refunds::{NewRefund, refundable};
use crate::payment::{shortfall, state};
use crate::stock::row::{PoolId, Reason};

pub(super) fn require_lines(lines: &[RequestedLine]) -> Result<(), Refusal> {
    field::require(lines.len() <= LINES_MAX, "/lines", "too_long")?;
    lines.iter().enumerate().try_for_each(|(at, line)| {
        field::check().quantity(format_args!("/lines/{at}/quantity"), line.quantity).refuse()
    })
}

/// Returns the shipping fee to refund if removing these units leaves a paid order with nothing to
/// ship, and otherwise 0.
pub(super) fn needless_fee(order: &Order, units: &[u32]) -> i64 {
    let mut parcel = order.lines.iter().zip(units).filter(|(line, _)| !line.extra.no_shipping);
    let is_emptied =
        order.needs_shipping() && parcel.all(|(line, units)| line.units_left() <= *units);
    if is_emptied && order.status == Status::Paid { order.extra.shipping.amount } else { 0 }
}

/// Returns, for each line, the number of sold units that were not refunded. All are 0 if the order
/// is unpaid, canceled or returned.
pub(super) fn units_left(order: &Order) -> Vec<u32> {
    let left = |line: &Line| if order.status.is_sold() { line.units_left() } else { 0 };
    order.lines.iter().map(left).collect()
}

/// Sums the requested quantities for each line of the order. A request may name a line that was bought
/// in a sale by its product id, if no other line has that product.
pub(super) fn named_units(order: &Order, asked: &[RequestedLine]) -> Result<Vec<u32>, Refusal> {
    let mut units = vec![0_u32; order.lines.len()];
    for (at, RequestedLine { target, quantity }) in asked.iter().enumerate() {
        let sum = position_of(order, *target).and_then(|position| units.get_mut(position));
        let sum = sum.ok_or_else(|| field::invalid(format!("/lines/{at}"), "not_in_order"))?;
        *sum = sum.saturating_add(*quantity);
    }
    Ok(units)
}

/// Returns the index of the order line that was bought from the product or sale `target`. A product id
/// also matches a line bought in a sale of that product, if no other line has that product.
pub(super) fn position_of(order: &Order, target: PoolId) -> Option<usize> {
    let of_product = || {
        let lines = order.lines.iter().enumerate();
        let mut lines = lines.filter(|(_, line)| PoolId::Product(line.product) == target);
        let (position, _) = lines.next()?;
        // A product id identifies a line only if exactly one line has that product.
        if lines.next().is_some() {
            return None;
        }
        Some(position)
    };
    order.lines.iter().position(|line| line.pool == target).or_else(of_product)
}

/// Returns the total price of `units[i]` units of each line `i`, in minor units and without
/// shipping.
pub(super) fn price_of(order: &Order, units: &[u32]) -> i64 {
    let prices = order.lines.iter().zip(units).map(|(line, quantity)| line.price_of(*quantity));
    prices.fold(0, i64::saturating_add)
}

/// Ends a paid order and refunds `amount`. The order becomes `Returned` if it had arrived, and otherwise
/// `Canceled`. Its remaining units return to stock or are scrapped, as `movement` says.
pub(super) fn end(
    draft: &mut Draft<'_>,
    mut order: Order,
    amount: i64,
    movement: Reason,
    note: Option<BuyerText>,
) -> Arc<Order> {
    let has_arrived = matches!(order.status, Status::Delivered | Status::ReturnRequested);
    let (to, reason) = if has_arrived {
        (Status::Returned, RefundReason::Returned)
    } else {
        let is_wanted = order.has_open_cancellation();
        order.reason.get_or_insert(if is_wanted {
            EndReason::ByCustomer
        } else {
            EndReason::ByStaff
        });
        (Status::Canceled, RefundReason::Canceled)
    };
    release_units(draft, &mut order, movement);
    shortfall::set_off(&mut order.payment, i64::MAX);
    order.reason.take_if(|_| has_arrived);
    // Refund only `amount` if it is less than the money that can still be refunded; the shop keeps the
    // rest. Otherwise refund all the remaining money.
    if amount < refundable(&order) {
        state::grant(draft, &mut order, NewRefund { capture: 0, amount, reason, note }, true);
    } else {
        state::refund(draft, &mut order, reason, note);
    }
    transition(draft, order, to)
}

/// A refund that neither cancels nor returns its order.
pub(super) struct PartialRefund {
    /// The units refunded from each line.
    pub(super) units: Vec<u32>,
    /// For each order line, how many of the refunded units are scrapped, even if `movement` says to
    /// restock. May be empty.
    pub(super) scrapped: Vec<u32>,
    pub(super) amount: i64,
    pub(super) movement: Reason,
    pub(super) reason: RefundReason,
    pub(super) note: Option<BuyerText>,
}

impl PartialRefund {
    /// Carries out a refund: releases its units, requests the repayment, and notifies the customer.
    /// The caller writes the order.
    pub(super) fn apply(self, draft: &mut Draft<'_>, order: &mut Order) {
        let Self { units, scrapped, mut amount, movement, reason, note } = self;
        let is_set_off = order.payment.underpaid() > 0;
        if is_set_off {
            // The amount was cut to what has arrived, but the debt falls by the whole price.
            let left = refundable(order);
            let worth = if amount == left { price_of(order, &units).max(left) } else { amount };
            amount = shortfall::set_off(&mut order.payment, worth).min(left);
        }
        let lines = order.lines.iter().zip(&units).filter(|(_, quantity)| **quantity > 0);
        let lines: Vec<_> = lines.map(|(line, quantity)| EventLine::of(line, *quantity)).collect();
        let gross = order.gross_of(units.iter().copied(), needless_fee(order, &units) > 0);
        let scrapped_of = |at: usize| scrapped.get(at).copied().unwrap_or(0);
        let others =
            units.iter().enumerate().map(|(at, units)| units.saturating_sub(scrapped_of(at)));
        release(draft, order, &scrapped, Reason::ReturnScrap);
        release(draft, order, &others.collect::<Vec<_>>(), movement);
        state::grant(
            draft,
            order,
            NewRefund { capture: 0, amount, reason, note },
            !lines.is_empty(),
        );
        if amount == 0 && (is_set_off || !lines.is_empty()) && draft.has(Feature::ExactRefunds) {
            notify_of_change(draft, order, OrderNotice::UnitsRemoved);
        }
        if !lines.is_empty() {
            let what = OrderEvent::UnitsRefunded(lines);
            draft.publish(Event::OrderChanged { order: order.id, status: order.status, what });
        }
        if let Some(id) = order.payment.extra.refunds.last().map(|it| it.id)
            && amount > 0
        {
            if units.iter().any(|it| *it > 0) && draft.has(Feature::ExactTax) {
                order.payment.extra.refunded_units.push((id, gross));
            }
            notify_of_change(draft, order, OrderNotice::Refund(id));
        }
    }
}

/// Refuses with `refund_limit_exceeded` if refunding `amount` more would exceed the actor's limit.
/// From feature level 2 on, every staff command that refunds money calls this.
pub(crate) fn require_within_limit(
    draft: &mut Draft<'_>,
    actor: Actor,
    order: &Order,
    amount: i64,
) -> Result<(), Refusal> {
    let waived = order.payment.waived().saturating_sub(order.payment.underpaid());
    let sum = order.payment.refunded_or_pending(0).saturating_add(waived).saturating_add(amount);
    let counts = amount > 0 && draft.has(Feature::PartialRefunds);
    if counts
        && let Some(limit) = limit_of(draft, actor)
        && sum > limit
    {
        return Err(Refusal::RefundLimit { limit });
    }
    Ok(())
}

/// Returns the most that this actor may refund for one order, or `None` if there is no limit.
pub(super) fn limit_of(draft: &mut Draft<'_>, actor: Actor) -> Option<i64> {
    if matches!(actor, Actor::User { role: Role::Admin, .. }) {
        return None;
    }
    draft.settings().refund_limit
}
