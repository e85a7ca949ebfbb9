//! Full and partial refunds by staff. Money and goods are handled separately: a refund names an amount,
//! units or both. If it names neither, it covers all that is left.

use std::sync::Arc;

use super::command::OrderRefund;
use super::level1;
use super::lifecycle::{done, load, release};
use super::refund::{
    PartialRefund, end, named_units, needless_fee, price_of, require_lines, require_within_limit,
    units_left,
};
use super::row::{Line, Order, Status};
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::Money;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::payment::facts::{RefundReason, Review};
use crate::payment::refunds::{self, REFUNDS_MAX, refundable};
use crate::payment::review;
use crate::permission::Needs;
use crate::rule::{Rule, Touch};
use crate::seeded::orders as seeded;
use crate::stock::row::Reason;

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
        let mut order = load(draft, self.id)?;
        let is_money_only = self.lines.is_empty() && self.restock != Some(true);
        let knows_level_5 = draft.has(Feature::Level5Remainders);
        let mut surplus = order.payment.open_surplus();
        if knows_level_5 && surplus.is_none() {
            surplus = order.payment.unmarked_surplus();
        }
        if let Some(amount) =
            self.amount.filter(|_| is_money_only && draft.has(Feature::Shortfalls))
        {
            return refund_money(draft, actor, order, self, amount).map(done);
        }
        if is_money_only && self.amount.is_some() && self.amount == surplus {
            // Clients written for release 0.4.0 explicitly request the refund of an overpayment. That
            // money is already owed to the buyer, so add no second refund.
            order.payment.extra.surplus = None;
            order.payment.extra.is_surplus_known = knows_level_5;
            return Ok(done(draft.put(order)));
        }
        let is_retry = !order.status.is_sold() && !is_partial(self);
        if is_retry && !refunds::to_retry(&order).is_empty() {
            return review::retry(draft, order, self.reason.as_ref());
        }
        if !draft.has(Feature::PartialRefunds) {
            return level1::refund(draft, actor, order, self);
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
    field::check().buyer_text("/reason", command.reason.as_ref()).refuse()
}

/// Refunds `amount` without units. It counts first against the buyer's surplus, which is owed anyway.
fn refund_money(
    draft: &mut Draft<'_>,
    actor: Actor,
    mut order: Order,
    command: &OrderRefund,
    amount: i64,
) -> Result<Arc<Order>, Refusal> {
    let claimed = order.payment.unclaimed_surplus().min(amount);
    order.payment.extra.claimed_surplus =
        order.payment.extra.claimed_surplus.saturating_add(claimed);
    if claimed == amount {
        return Ok(draft.put(order));
    }
    let rest = OrderRefund { amount: Some(amount.saturating_sub(claimed)), ..command.clone() };
    refund(draft, actor, order, &rest)
}

fn refund(
    draft: &mut Draft<'_>,
    actor: Actor,
    mut order: Order,
    command: &OrderRefund,
) -> Result<Arc<Order>, Refusal> {
    let status = order.status;
    let left = refundable(&order);
    // If staff request a partial refund of an order that is already fully refunded, skip the status
    // check, so that the error says that the amount is too high.
    let asks_too_much = is_partial(command) && !order.payment.captures.is_empty();
    if !status.is_sold() && left == 0 && !asks_too_much {
        return Err(Refusal::WrongStatus { status });
    }
    let is_exact_refund = draft.has(Feature::ExactRefunds);
    let (units, amount) = requested(&order, command, is_exact_refund)?;
    let moves_units = units.iter().any(|quantity| *quantity > 0);
    // Refuse `restock` if the refund takes back no units. Accepting it would let staff believe that
    // units are on sale again.
    field::require(moves_units || command.restock != Some(true), "/restock", "no_units")?;
    let provider = order.payment.capture(0).and_then(|capture| capture.provider);
    let is_exact = provider.is_none_or(|it| it.has_precision_for(amount, order.currency));
    field::require(is_exact || amount == left, "/amount", "too_precise")?;
    // Work out how much counts towards the staff member's refund limit. If the refund takes back units,
    // any money still owed from failed refunds counts too, because it is paid in addition. A refund
    // without units pays off that owed money first, so only its own amount counts.
    let owed = if moves_units { order.payment.shortfall(0) } else { 0 };
    require_within_limit(draft, actor, &order, amount.saturating_add(owed).min(left))?;
    let ends = moves_units && status != Status::Confirmed && units == units_left(&order);
    // Always allow refunding all the remaining money, even if the order has the maximum number of
    // refunds. Otherwise that money could never be paid back.
    if amount > 0 && amount < left && order.payment.extra.refunds.len() >= REFUNDS_MAX {
        return Err(Refusal::TooManyRefunds);
    }

    // Below feature level 8, the order's status decides whether its units count as back with the shop.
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
    let restock = command.restock.unwrap_or(is_back && !draft.has(Feature::AskedRestocks));
    // Unless staff choose, restock the units that never left the shop, and scrap the others.
    let is_here = |line: &Line| status != Status::Confirmed && order.is_outstanding(line);
    let splits = !restock && command.restock.is_none() && draft.has(Feature::LinesApart);
    let lost =
        order.lines.iter().zip(&units).map(|(line, units)| if is_here(line) { 0 } else { *units });
    let scrapped: Vec<_> = if splits { lost.collect() } else { Vec::new() };
    let movement = if restock || splits { order.restock_reason() } else { Reason::ReturnScrap };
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

/// Returns how many units of each order line the command takes back, and the amount that it refunds.
/// Refuses if both are zero, or either is more than is left.
///
/// Refunding all the money of an unshipped order also takes back all its units. `is_exact`
/// (`Feature::ExactRefunds`) changes two things: if the command names units, only those are taken back,
/// and the default amount includes the shipping fee if nothing is left to ship.
fn requested(
    order: &Order,
    command: &OrderRefund,
    is_exact: bool,
) -> Result<(Vec<u32>, i64), Refusal> {
    let all = units_left(order);
    let left = refundable(order);
    let units = if is_partial(command) { named_units(order, &command.lines)? } else { all.clone() };
    let is_last = units == all;
    let has_units = units.iter().any(|quantity| *quantity > 0);
    // Money from a failed refund is still owed to the buyer, so it is not available for refunding
    // further units.
    let promised = if has_units && !is_last { order.payment.shortfall(0) } else { 0 };
    let free = left.saturating_sub(promised);
    let amount = command.amount.unwrap_or_else(|| {
        let price = price_of(order, &units);
        let shipping = if is_exact { needless_fee(order, &units) } else { 0 };
        // If these are the order's last units, refund all the remaining money. Otherwise refund their
        // price, plus the shipping fee if nothing is left to ship.
        if is_last { left } else { price.saturating_add(shipping).min(free).max(price) }
    });
    let is_nothing = amount == 0 && !has_units;
    if is_nothing || amount > free || units.iter().zip(&all).any(|(asked, left)| asked > left) {
        let left = Money { amount: free, currency: order.currency };
        return Err(Refusal::RefundExceedsPayment { left });
    }
    if order.status == Status::Paid && amount > 0 && amount == free && !(is_exact && has_units) {
        if promised > 0 {
            // Refunding all the available money would end the order, and that would also pay out the
            // money still owed from a failed refund. This is more than staff asked for, so refuse.
            return Err(Refusal::PaymentUnderReview { review: Review::RefundFailed });
        }
        // All the money is refunded, so take back all units too: the order must not ship.
        return Ok((all, left));
    }
    Ok((units, amount))
}
