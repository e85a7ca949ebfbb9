//! A buyer's legal withdrawal from a purchase. The declaration is always recorded. It takes effect at
//! once if that needs no judgement; otherwise the order waits until staff decide.

use std::sync::Arc;

use super::command::{OrderWithdraw, WithdrawalDecide};
use super::lifecycle::{amend, done, load, load_own, transition};
use super::refund::{
    named_units, needless_fee, price_of, require_lines, require_within_limit, units_left,
};
use super::row::{BeforeReturn, EndReason, Line, Order, Status};
use super::statement::{Verdict, WITHDRAWALS_MAX, Withdrawal, WithdrawalEffect};
use super::take_back::take_back;
use super::{period, returns};
use crate::draft::Draft;
use crate::draw::report::places;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field::{self, Errors};
use crate::journal::event::{EventLine, OrderEvent};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::{Millis, SEALED_BYTES_MAX, Sealed};
use crate::kernel::version::Level;
use crate::label::rules as label;
use crate::outcome::{Done, Refusal};
use crate::payment::refunds::{REFUNDS_MAX, refundable};
use crate::permission::{Needs, user};
use crate::rule::{Rule, Touch};

impl Rule for OrderWithdraw {
    const SINCE: Level = Feature::Withdrawals.level();

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.name)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        self.check()?;
        let order = load_own(draft, user(actor)?, self.id)?;
        let units = self.accepted_units(draft, &order)?;
        Ok(done(self.record(draft, order, units, draft.now())))
    }
}

impl OrderWithdraw {
    pub(super) fn check(&self) -> Result<(), Refusal> {
        field::require(self.name.0.len() <= SEALED_BYTES_MAX, "/name", "too_long")?;
        require_lines(&self.lines)
    }

    /// Returns how many units of each order line the buyer's legal withdrawal from the purchase covers.
    /// Refuses if the shop does not offer withdrawal for this order, or the order does not have those
    /// units.
    pub(super) fn accepted_units(
        &self,
        draft: &mut Draft<'_>,
        order: &Order,
    ) -> Result<Vec<u32>, Refusal> {
        if period::is_offered(draft, order) {
            self.units(order)
        } else {
            Err(Refusal::WithdrawalOff)
        }
    }

    /// Records the buyer's legal withdrawal from `units` (one count per line) as made at `at`, and
    /// publishes an event. The withdrawal cancels the order, refunds the units, requests their return,
    /// or leaves the decision to staff. If the order has `WITHDRAWALS_MAX` withdrawals already, it
    /// replaces the last.
    ///
    /// The buyer is mailed an acknowledgement, except for a repeated withdrawal once
    /// `Feature::LegalPeriods` is on. If staff entered the withdrawal, that is noted in the report of
    /// any draw in which the units were won.
    pub(super) fn record(
        &self,
        draft: &mut Draft<'_>,
        order: Order,
        units: Vec<u32>,
        at: Millis,
    ) -> Arc<Order> {
        let lines = order.lines.iter().zip(&units).filter(|(_, units)| **units > 0);
        let lines: Vec<_> = lines.map(|(line, units)| EventLine::of(line, *units)).collect();
        let named: Vec<_> = lines.iter().map(|line| (line.pool, line.quantity)).collect();
        let effect = effect_of(draft, &order, &units, at);
        let before = order.clone();
        if draft.is_staff_act_on(order.customer) {
            let removes = matches!(effect, WithdrawalEffect::Canceled | WithdrawalEffect::Refunded);
            for (line, _) in order.lines.iter().zip(&units).filter(|(_, units)| **units > 0) {
                places::note_withdrawal_by_staff(draft, line, removes);
            }
        }
        // Suppress the usual mails, because the acknowledgement of the withdrawal is the only one that
        // the buyer gets.
        let mut order =
            Arc::unwrap_or_clone(draft.quietly(|draft| apply(draft, order, units, effect)));
        let is_repeat = draft.has(Feature::LegalPeriods)
            && (order.status, &order.lines) == (before.status, &before.lines)
            && order.extra.withdrawals.iter().any(|it| it.units == named);
        let statements = &mut order.extra.withdrawals;
        statements.truncate(WITHDRAWALS_MAX.saturating_sub(1));
        let position = u8::try_from(statements.len()).unwrap_or(u8::MAX);
        statements.push(Withdrawal {
            at,
            name: self.name.clone(),
            units: named,
            effect,
            refund: order
                .payment
                .refunded_or_pending(0)
                .saturating_sub(before.payment.refunded_or_pending(0)),
            verdict: None,
        });
        if !is_repeat {
            notify_of_change(draft, &order, OrderNotice::Withdrawn(position));
        }
        amend(draft, order, OrderEvent::Withdrawn(lines, effect))
    }

    /// Returns how many units of each line the withdrawal covers: all of them if it names no lines
    /// or the order is unpaid. Refuses if the order has no units left, or fewer than are named.
    fn units(&self, order: &Order) -> Result<Vec<u32>, Refusal> {
        let all: Vec<_> = order.lines.iter().map(|line| order.units_of(line)).collect();
        if all.iter().all(|units| *units == 0) {
            return Err(Refusal::NothingToWithdraw);
        }
        let named = named_units(order, &self.lines)?;
        let fits = named.iter().zip(&all).all(|(named, left)| named <= left);
        field::require(fits, "/lines", "more_than_ordered")?;
        Ok(if self.lines.is_empty() || order.status == Status::PaymentPending {
            all
        } else {
            named
        })
    }
}

/// Checks whether the predicate `holds` is true for every line whose count in `units` is above 0.
fn all_selected_lines(order: &Order, units: &[u32], holds: impl Fn(&Line, u32) -> bool) -> bool {
    order.lines.iter().zip(units).all(|(line, units)| *units == 0 || holds(line, *units))
}

/// Decides whether a withdrawal made at `at` cancels the order, refunds `units`, requests their return,
/// or is left to staff.
///
/// An unpaid order is canceled, and a return that is already requested for the units goes ahead.
/// Otherwise, staff decide if the withdrawal is late or includes a final sale. Units that have left the
/// shop must be returned. If none have left, they are refunded at once. Staff decide instead if the order
/// is being packed or has too many refunds, or if the rules for [handovers](super::handover) say so.
fn effect_of(draft: &mut Draft<'_>, order: &Order, units: &[u32], at: Millis) -> WithdrawalEffect {
    let is_returning = order.status == Status::ReturnRequested;
    let BeforeReturn { status: stage, entered_at, due_at: mut end, .. } = order.stage();
    if stage == Status::Delivered && draft.has(Feature::LegalPeriods) {
        end = Some(period::end(draft, order, entered_at, end));
    }
    let is_in_time = matches!(stage, Status::Paid | Status::Shipping)
        || (stage == Status::Delivered && end.is_none_or(|end| at < end));

    if order.status == Status::PaymentPending {
        WithdrawalEffect::Canceled
    } else if is_returning
        && all_selected_lines(order, units, |line, units| units <= line.returning_units())
    {
        WithdrawalEffect::ReturnRequested
    } else if !is_in_time || !all_selected_lines(order, units, |line, _| !line.extra.is_final_sale)
    {
        // The withdrawal is late or includes a non-returnable item, so the buyer may have no right to
        // withdraw.
        WithdrawalEffect::WithStaff
    } else if !all_selected_lines(order, units, |line, _| {
        order.is_outstanding(line) || (line.extra.is_handed_over && stage == Status::Paid)
    }) {
        WithdrawalEffect::ReturnRequested
    } else if label::protects(draft, order, units)
        || !all_selected_lines(order, units, |line, _| !order.needs_staff_for(line, at))
        || order.payment.extra.refunds.len() >= REFUNDS_MAX
    {
        WithdrawalEffect::WithStaff
    } else {
        // The units are still with the shop and nobody is packing them, so refund them at once.
        WithdrawalEffect::Refunded
    }
}

/// Returns the refund for withdrawing from `units`: their price plus any shipping fee that is no
/// longer needed, capped at the money that can still be refunded. If no units would be left,
/// returns all of that money.
fn refund_for(order: &Order, units: &[u32]) -> i64 {
    let price = price_of(order, units).saturating_add(needless_fee(order, units));
    let left = refundable(order);
    if units == units_left(order) { left } else { price.min(left) }
}

/// Refuses a withdrawal that staff record, if its immediate refund would exceed their refund limit.
pub(super) fn require_refund_within_limit(
    draft: &mut Draft<'_>,
    actor: Actor,
    order: &Order,
    units: &[u32],
    at: Millis,
) -> Result<(), Refusal> {
    let refunds = effect_of(draft, order, units, at) == WithdrawalEffect::Refunded;
    require_within_limit(draft, actor, order, if refunds { refund_for(order, units) } else { 0 })
}

/// Carries out the `effect` of a withdrawal on `units` (one count per line), and stores the order.
/// That cancels the order, refunds the units, requests their return, or marks them for a decision
/// by staff.
fn apply(
    draft: &mut Draft<'_>,
    mut order: Order,
    units: Vec<u32>,
    effect: WithdrawalEffect,
) -> Arc<Order> {
    match effect {
        WithdrawalEffect::Canceled | WithdrawalEffect::Refunded => {
            take_back(draft, order, units, EndReason::ByCustomer, None)
        }
        WithdrawalEffect::ReturnRequested => returns::include(draft, order, &units),
        WithdrawalEffect::WithStaff => {
            label::keep_mark(draft, &mut order);
            for (line, units) in order.lines.iter_mut().zip(units) {
                // Take the maximum, not the sum. While staff have yet to decide on a withdrawal, the
                // buyer may declare another one for the same units.
                line.extra.withdrawn_quantity = line.extra.withdrawn_quantity.max(units);
            }
            draft.put(order)
        }
    }
}

impl WithdrawalDecide {
    /// Validates the command's fields, and returns all errors.
    pub fn check(&self) -> Errors {
        field::check()
            .require(self.accept || self.reason.is_some(), "/reason", "required")
            .buyer_text("/reason", self.reason.as_ref())
            .require(self.accept || !self.shipped, "/shipped", "only_with_accept")
    }
}

/// Accepts or rejects all undecided withdrawals of an order.
impl Rule for WithdrawalDecide {
    const SINCE: Level = Feature::Withdrawals.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        self.check().refuse()?;
        let mut order = load(draft, self.id)?;
        if !order.has_open_withdrawal() {
            return Err(Refusal::WrongStatus { status: order.status });
        }
        let units: Vec<_> = order.lines.iter().map(|line| line.extra.withdrawn_quantity).collect();
        let has_left = self.shipped && order.status == Status::Paid && order.needs_shipping();
        let refunds = all_selected_lines(&order, &units, |line, _| {
            // An order whose parcel is still to be sent cannot await a return. So staff accept the
            // withdrawal from an item that they have handed over when they get it back.
            let is_brought = line.extra.is_handed_over && order.status == Status::Paid && !has_left;
            is_brought || (order.is_outstanding(line) && (line.extra.no_shipping || !has_left))
        });
        if self.accept && refunds {
            require_within_limit(draft, actor, &order, refund_for(&order, &units))?;
        }
        order.lines.iter_mut().for_each(|line| line.extra.withdrawn_quantity = 0);
        let verdict =
            Verdict { at: draft.now(), is_accepted: self.accept, reason: self.reason.clone() };
        let statements = order.extra.withdrawals.iter_mut();
        for statement in statements.filter(|it| it.effect == WithdrawalEffect::WithStaff) {
            statement.verdict.get_or_insert_with(|| verdict.clone());
        }
        if has_left {
            order = Arc::unwrap_or_clone(
                draft.quietly(|draft| transition(draft, order, Status::Shipping)),
            );
        }
        let order = if !self.accept {
            if label::is_packed(draft, &order) {
                places::note_refusal_to_release(draft, &order);
            }
            notify_of_change(draft, &order, OrderNotice::WithdrawalRejected(draft.now()));
            order
        } else if refunds {
            // The units never left the shop, so they are refunded now.
            Arc::unwrap_or_clone(take_back(
                draft,
                order,
                units,
                EndReason::ByCustomer,
                verdict.reason,
            ))
        } else {
            // The units have left the shop, so the refund waits until the return is accepted.
            Arc::unwrap_or_clone(returns::include(draft, order, &units))
        };
        Ok(done(amend(draft, order, OrderEvent::WithdrawalDecided(self.accept))))
    }
}
