//! Refunds by staff, whole or in part. Money and goods are separate facts: a refund names an amount,
//! units, both, or neither for all that is left.

use std::sync::Arc;

use super::command::{OrderRefund, RequestedLine};
use super::lifecycle::{done, load, release, release_units, transition};
use super::row::{EndReason, Line, Order, Status};
use crate::draft::Draft;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field;
use crate::journal::event::{Event, EventLine, OrderEvent};
use crate::kernel::actor::{Actor, Permission, Role};
use crate::kernel::feature::Feature;
use crate::kernel::value::{LINES_MAX, Money, NOTE_CHARS_MAX};
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::payment::facts::{RefundReason, Review};
use crate::payment::refunds::{self, NewRefund, REFUNDS_MAX, refundable};
use crate::payment::{review, state};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};
use crate::seeded::orders as seeded;
use crate::stock::row::{PoolId, Reason};

impl Rule for OrderRefund {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::RefundsCreate)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn since(&self) -> Level {
        Level::second_if(is_partial(self) || self.reason.is_some())
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        require_fields(self)?;
        let order = load(draft, self.id)?;
        let is_retry = !order.status.is_sold() && !is_partial(self);
        if is_retry && !refunds::to_retry(&order).is_empty() {
            return review::retry(draft, order, self.reason.as_deref());
        }
        if draft.level() < Level::SECOND {
            return refund_at_level_1(draft, actor, order, self);
        }
        refund(draft, actor, order, self).map(done)
    }
}

const fn is_partial(command: &OrderRefund) -> bool {
    command.amount.is_some() || !command.lines.is_empty()
}

fn require_fields(command: &OrderRefund) -> Result<(), Refusal> {
    field::check().amount(command.amount).refuse()?;
    require_lines(&command.lines)?;
    field::text_if_any("/reason", command.reason.as_ref(), NOTE_CHARS_MAX)
}

pub(super) fn require_lines(lines: &[RequestedLine]) -> Result<(), Refusal> {
    field::require(lines.len() <= LINES_MAX, "/lines", "too_long")?;
    lines.iter().enumerate().try_for_each(|(at, line)| {
        field::check().quantity(format_args!("/lines/{at}/quantity"), line.quantity).refuse()
    })
}

fn refund(
    draft: &mut Draft<'_>,
    actor: Actor,
    mut order: Order,
    command: &OrderRefund,
) -> Result<Arc<Order>, Refusal> {
    let (status, left) = (order.status, refundable(&order));
    // A partial refund of a fully refunded order is refused for its amount, not for the order's
    // status.
    let asks_too_much = is_partial(command) && !order.payment.captures.is_empty();
    if !status.is_sold() && left == 0 && !asks_too_much {
        return Err(Refusal::WrongStatus { status });
    }
    let is_exact_refund = draft.has(Feature::ExactRefunds);
    let (units, amount) = requested(&order, command, is_exact_refund)?;
    let moves_units = units.iter().any(|quantity| *quantity > 0);
    // Refuse `restock` without units, or staff would believe that units are on sale again.
    field::require(moves_units || command.restock != Some(true), "/restock", "no_units")?;
    let provider = order.payment.capture(0).and_then(|capture| capture.provider);
    let is_exact = provider.is_none_or(|it| it.has_precision_for(amount, order.currency));
    field::require(is_exact || amount == left, "/amount", "too_precise")?;
    // A refund of units comes on top of what failed refunds still owe; any other refund covers that
    // shortfall first.
    let owed = if moves_units { order.payment.shortfall(0) } else { 0 };
    require_within_limit(draft, actor, &order, amount.saturating_add(owed).min(left))?;
    let ends = moves_units && status != Status::Confirmed && units == units_left(&order);
    // The limit on the number of refunds never blocks a refund of the whole remainder, or that
    // money would be stuck.
    if amount > 0 && amount < left && order.payment.extra.refunds.len() >= REFUNDS_MAX {
        return Err(Refusal::TooManyRefunds);
    }

    // A parcel that is lost, or goods that the buyer has kept, do not come back.
    let is_back = match status {
        Status::Shipping | Status::Confirmed => false,
        Status::Delivered | Status::ReturnRequested => order.has_arrived() || !is_exact_refund,
        Status::PaymentPending
        | Status::Paid
        | Status::PaymentFailed
        | Status::Expired
        | Status::Canceled
        | Status::Returned => true,
    };
    let restock = command.restock.unwrap_or(is_back);
    // Units that need no shipping, such as tickets, are still with the shop and can be restocked.
    let is_here = |line: &Line| status != Status::Confirmed && order.is_outstanding(line);
    let splits = !restock && command.restock.is_none() && draft.has(Feature::LinesApart);
    let lost =
        order.lines.iter().zip(&units).map(|(line, units)| if is_here(line) { 0 } else { *units });
    let scrapped: Vec<_> = if splits { lost.collect() } else { Vec::new() };
    let movement = match (restock || splits, status) {
        (false, _) => Reason::ReturnScrap,
        (true, Status::Paid) => Reason::Cancel,
        (true, _) => Reason::Restock,
    };
    let note = command.reason.clone();
    if ends {
        release(draft, &mut order, &scrapped, Reason::ReturnScrap);
        return Ok(end(draft, order, amount, movement, note));
    }
    let amount = seeded::partial_amount(amount, left);
    PartialRefund { units, scrapped, amount, movement, reason: RefundReason::Granted, note }
        .apply(draft, &mut order);
    Ok(draft.put(order))
}

/// Returns the units of each line and the amount that the command refunds. Refuses if that is
/// nothing, or more than is left. Refunding all the money of an unshipped order takes back all its
/// units, unless `is_exact` (`Feature::ExactRefunds`) is set and units are named. With `is_exact`,
/// the default amount also includes the shipping fee if nothing is left to ship.
fn requested(
    order: &Order,
    command: &OrderRefund,
    is_exact: bool,
) -> Result<(Vec<u32>, i64), Refusal> {
    let (all, left) = (units_left(order), refundable(order));
    let units = if is_partial(command) { named_units(order, &command.lines)? } else { all.clone() };
    let is_last = units == all;
    let has_units = units.iter().any(|quantity| *quantity > 0);
    // The amount of a failed refund is still owed, so it cannot also cover further units.
    let promised = if has_units && !is_last { order.payment.shortfall(0) } else { 0 };
    let free = left.saturating_sub(promised);
    let amount = command.amount.unwrap_or_else(|| {
        let price = price_of(order, &units);
        let shipping = if is_exact { needless_fee(order, &units) } else { 0 };
        // The last units get all the remaining money. Other units get their price, plus the
        // shipping fee if nothing is left to ship.
        if is_last { left } else { price.saturating_add(shipping).min(free).max(price) }
    });
    let is_nothing = amount == 0 && !has_units;
    if is_nothing || amount > free || units.iter().zip(&all).any(|(asked, left)| asked > left) {
        let left = Money { amount: free, currency: order.currency };
        return Err(Refusal::RefundExceedsPayment { left });
    }
    if order.status == Status::Paid && amount > 0 && amount == free && !(is_exact && has_units) {
        if promised > 0 {
            // Ending the order would refund more than staff asked for.
            return Err(Refusal::PaymentUnderReview { review: Review::RefundFailed });
        }
        // All the money is refunded, so take back all units too: the order must not ship.
        return Ok((all, left));
    }
    Ok((units, amount))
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

/// Sums the requested units for each line. A product id also matches a line from a sale, if that is
/// the product's only line.
pub(super) fn named_units(order: &Order, asked: &[RequestedLine]) -> Result<Vec<u32>, Refusal> {
    let mut units = vec![0_u32; order.lines.len()];
    for (at, RequestedLine { target, quantity }) in asked.iter().enumerate() {
        let sum = position_of(order, *target).and_then(|position| units.get_mut(position));
        let sum = sum.ok_or_else(|| field::invalid(format!("/lines/{at}"), "not_in_order"))?;
        *sum = sum.saturating_add(*quantity);
    }
    Ok(units)
}

/// Returns the index of the order line for `target`. A product also matches a line from a sale, if
/// that is the product's only line.
pub(super) fn position_of(order: &Order, target: PoolId) -> Option<usize> {
    let of_product = || {
        let lines = order.lines.iter().enumerate();
        let mut lines = lines.filter(|(_, line)| PoolId::Product(line.product) == target);
        lines.next().filter(|_| lines.next().is_none()).map(|(position, _)| position)
    };
    order.lines.iter().position(|line| line.pool == target).or_else(of_product)
}

/// Returns the total price of `units[i]` units of each line `i`, in minor units and without
/// shipping.
pub(super) fn price_of(order: &Order, units: &[u32]) -> i64 {
    let prices = order.lines.iter().zip(units).map(|(line, quantity)| line.price_of(*quantity));
    prices.fold(0, i64::saturating_add)
}

/// Cancels an order that has not arrived, or marks one that has as returned, and refunds `amount`.
/// Its remaining units return to stock or are scrapped, as `movement` says.
pub(super) fn end(
    draft: &mut Draft<'_>,
    mut order: Order,
    amount: i64,
    movement: Reason,
    note: Option<String>,
) -> Arc<Order> {
    let has_arrived = matches!(order.status, Status::Delivered | Status::ReturnRequested);
    let (to, reason) = if has_arrived {
        (Status::Returned, RefundReason::Returned)
    } else {
        order.reason.get_or_insert(EndReason::ByStaff);
        (Status::Canceled, RefundReason::Canceled)
    };
    release_units(draft, &mut order, movement);
    order.reason.take_if(|_| has_arrived);
    // Staff may keep a part of the money. Otherwise all that is left is refunded.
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
    /// The refunded units of each line that are scrapped regardless of `movement`. May be empty.
    pub(super) scrapped: Vec<u32>,
    pub(super) amount: i64,
    pub(super) movement: Reason,
    pub(super) reason: RefundReason,
    pub(super) note: Option<String>,
}

impl PartialRefund {
    /// Carries out a refund: releases its units, requests the repayment, and notifies the customer.
    /// The caller writes the order.
    pub(super) fn apply(self, draft: &mut Draft<'_>, order: &mut Order) {
        let Self { units, scrapped, amount, movement, reason, note } = self;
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
        if amount == 0 && !lines.is_empty() && draft.has(Feature::ExactRefunds) {
            notify_of_change(draft, order, OrderNotice::UnitsRemoved);
        }
        if !lines.is_empty() {
            let what = OrderEvent::UnitsRefunded(lines);
            draft.publish(Event::OrderChanged { order: order.id, status: order.status, what });
        }
        if let Some(id) = order.payment.extra.refunds.last().map(|it| it.id).filter(|_| amount > 0)
        {
            if units.iter().any(|it| *it > 0) && draft.has(Feature::ExactTax) {
                order.payment.extra.refunded_units.push((id, gross));
            }
            notify_of_change(draft, order, OrderNotice::Refund(id));
        }
    }
}

/// Refunds and ends a whole order, by the rule of feature level 1. Its units return to stock, or
/// are scrapped if they were delivered and `restock` is false. Refuses unless the order is `Paid`,
/// `Delivered` or `ReturnRequested`, and its total is within the actor's refund limit.
fn refund_at_level_1(
    draft: &mut Draft<'_>,
    actor: Actor,
    order: Order,
    command: &OrderRefund,
) -> Result<Done, Refusal> {
    let movement = match (order.status, command.restock) {
        (Status::Paid, _) => Reason::Cancel,
        (Status::Delivered | Status::ReturnRequested, Some(false)) => Reason::ReturnScrap,
        (Status::Delivered | Status::ReturnRequested, _) => Reason::Restock,
        (status, _) => return Err(Refusal::WrongStatus { status }),
    };
    let total = order.total;
    if let Some(limit) = limit_of(draft, actor).filter(|limit| total > *limit) {
        return Err(Refusal::RefundLimit { limit });
    }
    Ok(done(end(draft, order, total, movement, None)))
}

/// Refuses with `refund_limit_exceeded` if refunding `amount` more would exceed the actor's limit.
/// From feature level 2 on, every staff command that refunds money calls this.
pub(crate) fn require_within_limit(
    draft: &mut Draft<'_>,
    actor: Actor,
    order: &Order,
    amount: i64,
) -> Result<(), Refusal> {
    let waived = order.payment.waived();
    let sum = order.payment.refunded_or_pending(0).saturating_add(waived).saturating_add(amount);
    let counts = amount > 0 && draft.level() >= Level::SECOND;
    let exceeded = limit_of(draft, actor).filter(|limit| counts && sum > *limit);
    exceeded.map_or(Ok(()), |limit| Err(Refusal::RefundLimit { limit }))
}

fn limit_of(draft: &mut Draft<'_>, actor: Actor) -> Option<i64> {
    draft
        .settings()
        .refund_limit
        .filter(|_| !matches!(actor, Actor::User { role: Role::Admin, .. }))
}
