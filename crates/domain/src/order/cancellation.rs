//! Canceling an order, and the buyer's request for that when only staff can tell whether its units are
//! still with the shop.

use super::command::{CancellationAsk, CancellationReject, OrderCancel, OrderCancelWithRestock};
use super::lifecycle::{amend, done, load, load_own, reachable, release_units, transition};
use super::refund::require_within_limit;
use super::row::{EndReason, Order, Status};
use super::statement::{CancellationRequest, Verdict};
use super::unpaid_end;
use crate::draft::Draft;
use crate::draw::report::places;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field::{self, Errors};
use crate::journal::event::OrderEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::OrderId;
use crate::kernel::version::Level;
use crate::label::rules as label;
use crate::outcome::{Done, Refusal};
use crate::payment::facts::RefundReason;
use crate::payment::link::Ending;
use crate::payment::refunds::refundable;
use crate::payment::row::PaymentStatus;
use crate::payment::state;
use crate::permission::{Needs, may, user};
use crate::rule::{Rule, Touch};
use crate::stock::row::Reason;

/// Cancels an order that is unpaid or not yet shipped, and refunds what is left of its payment.
impl Rule for OrderCancel {
    fn needs(&self) -> Needs {
        Needs::OwnerOr(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        cancel(draft, actor, self.id, None)
    }
}

impl Rule for OrderCancelWithRestock {
    const SINCE: Level = Feature::ExactRefunds.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        cancel(draft, actor, self.id, Some(self.restock))
    }
}

/// Cancels an order. Unless staff choose with `restock`, the units that never left the shop are restocked.
fn cancel(
    draft: &mut Draft<'_>,
    actor: Actor,
    id: OrderId,
    restock: Option<bool>,
) -> Result<Done, Refusal> {
    let (mut order, is_own) = reachable(draft, actor, id)?;
    let status = order.status;
    require_cancelable(draft, actor, &order)?;
    // If the order is being packed, its parcel may already have left, so only staff may cancel and
    // refund it.
    let is_staff = may(actor, Permission::OrdersAct);
    if !is_staff && draft.has(Feature::ExactPacking) && label::is_packed(draft, &order) {
        return Err(Refusal::NotCancelable { status });
    }
    if !is_staff && order.needs_staff_to_cancel(draft.now()) {
        return ask_staff(draft, actor, order);
    }
    if !is_own {
        require_within_limit(draft, actor, &order, refundable(&order))?;
    }
    if status == Status::PaymentPending {
        let restock = restock.unwrap_or(true);
        let ending =
            if is_own { Ending::ByCustomer { restock } } else { Ending::ByStaff { restock } };
        return Ok(done(unpaid_end::begin(draft, order, ending)));
    }
    let is_wanted = is_own || order.has_open_cancellation();
    order.reason = Some(if is_wanted { EndReason::ByCustomer } else { EndReason::ByStaff });
    let reason = match restock {
        None => Reason::Cancel,
        Some(true) => order.restock_reason(),
        Some(false) => Reason::ReturnScrap,
    };
    release_units(draft, &mut order, reason);
    state::refund(draft, &mut order, RefundReason::Canceled, None);
    Ok(done(transition(draft, order, Status::Canceled)))
}

/// Refuses unless the order's status, its payment and its terms let this actor cancel it.
fn require_cancelable(draft: &Draft<'_>, actor: Actor, order: &Order) -> Result<(), Refusal> {
    let status = order.status;
    let is_bound = status == Status::Paid
        && !may(actor, Permission::OrdersAct)
        && !order.has_right_to_cancel(draft.now())
        && draft.has(Feature::CancellationTerms);
    if is_bound || !order.is_unshipped() {
        return Err(Refusal::NotCancelable { status });
    }
    if status == Status::PaymentPending && order.payment.status == PaymentStatus::Confirming {
        return Err(Refusal::PaymentInProgress);
    }
    Ok(())
}

/// Cancels the buyer's order as [`OrderCancel`] does, unless it is being packed. In that case, asks
/// staff to cancel it, at most once for each order. A single log entry checks and acts, so no packing
/// slip can be printed in between.
impl Rule for CancellationAsk {
    const SINCE: Level = Feature::Packing.level();

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let order = load_own(draft, user(actor)?, self.id)?;
        if !label::is_packed(draft, &order) && !order.needs_staff_to_cancel(draft.now()) {
            return cancel(draft, actor, self.id, None);
        }
        ask_staff(draft, actor, order)
    }
}

/// Records the buyer's request to cancel an order. Refuses if staff have rejected an earlier one.
fn ask_staff(draft: &mut Draft<'_>, actor: Actor, mut order: Order) -> Result<Done, Refusal> {
    if order.has_open_cancellation() {
        return Ok(done(order));
    }
    require_cancelable(draft, actor, &order)?;
    if order.extra.cancellation.is_some() {
        return Err(Refusal::NotCancelable { status: order.status });
    }
    label::keep_mark(draft, &mut order);
    order.extra.cancellation = Some(CancellationRequest { at: draft.now(), verdict: None });
    notify_of_change(draft, &order, OrderNotice::CancellationRequested);
    Ok(done(amend(draft, order, OrderEvent::CancellationRequested)))
}

impl CancellationReject {
    /// Validates the command's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        field::check().buyer_text("/reason", Some(&self.reason))
    }
}

/// Rejects the buyer's request to cancel an order. To grant such a request, staff cancel the order.
impl Rule for CancellationReject {
    const SINCE: Level = Feature::Packing.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        self.check().refuse()?;
        let mut order = load(draft, self.id)?;
        let open = order.extra.cancellation.as_mut().filter(|it| it.verdict.is_none());
        let request = open.ok_or(Refusal::WrongStatus { status: order.status })?;
        let reason = Some(self.reason.clone());
        request.verdict = Some(Verdict { at: draft.now(), is_accepted: false, reason });
        places::note_refusal_to_release(draft, &order);
        notify_of_change(draft, &order, OrderNotice::CancellationRejected);
        Ok(done(amend(draft, order, OrderEvent::CancellationRejected)))
    }
}
