//! Fulfillment: cancelling, refunding, shipping, delivering and returning an order.

use super::command::{
    OrderCancel, OrderConfirm, OrderDeliver, OrderRefund, OrderReturn, OrderShip, ReturnReceive,
};
use super::lifecycle::{accept_return, done, find, load, load_own, release_units, transition};
use super::row::{EndReason, Order, Status};
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission, Role};
use crate::kernel::id::{OrderId, UserId};
use crate::kernel::value::TRACKING_CHARS_MAX;
use crate::outcome::{Done, Refusal};
use crate::payment::facts::RefundReason;
use crate::payment::row::PaymentStatus;
use crate::payment::{refunds, review, state};
use crate::permission::{Needs, may, user};
use crate::rule::{Rule, Touch};
use crate::stock::row::Reason;
use crate::view::View;

impl Rule for OrderCancel {
    fn needs(&self) -> Needs {
        Needs::OwnerOr(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, actor: Actor) -> Result<Done, Refusal> {
        cancel(draft, actor, self)
    }
}

impl Rule for OrderRefund {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::RefundsCreate)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, actor: Actor) -> Result<Done, Refusal> {
        refund(draft, actor, self)
    }
}

impl Rule for OrderShip {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        ship(draft, self)
    }
}

impl Rule for OrderDeliver {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        deliver(draft, self)
    }
}

impl Rule for OrderConfirm {
    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, actor: Actor) -> Result<Done, Refusal> {
        confirm(draft, user(actor)?, self)
    }
}

impl Rule for OrderReturn {
    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, actor: Actor) -> Result<Done, Refusal> {
        request_return(draft, user(actor)?, self)
    }
}

impl Rule for ReturnReceive {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        receive(draft, self)
    }
}

/// Cancels an order, while it is unpaid or not shipped; money that was taken goes back.
fn cancel<V: View>(
    draft: &mut Draft<'_, V>,
    actor: Actor,
    command: &OrderCancel,
) -> Result<Done, Refusal> {
    let (mut order, own) = reachable(draft, actor, command.id)?;
    let status = order.status;
    if status != Status::PaymentPending && status != Status::Paid {
        return Err(Refusal::NotCancelable { status });
    }
    if status == Status::PaymentPending && order.payment.status == PaymentStatus::Confirming {
        return Err(Refusal::PaymentInProgress);
    }
    order.reason = Some(if own { EndReason::ByCustomer } else { EndReason::ByStaff });
    if status == Status::Paid {
        release_units(draft, &order, Reason::Cancel);
        state::refund(draft, &mut order, RefundReason::Canceled);
    } else {
        release_units(draft, &order, Reason::Release);
        state::cancel(draft, &mut order);
    }
    Ok(done(transition(draft, order, Status::Canceled)))
}

/// Gives the money of an order back: one that has not left is canceled, one that has arrived is
/// taken back. For one that has ended, it retries a refund that failed.
fn refund<V: View>(
    draft: &mut Draft<'_, V>,
    actor: Actor,
    command: &OrderRefund,
) -> Result<Done, Refusal> {
    let mut order = load(draft, command.id)?;
    let status = order.status;
    if status.is_terminal() && !refunds::to_retry(&order).is_empty() {
        return review::retry(draft, order);
    }
    if !matches!(status, Status::Paid | Status::Delivered | Status::ReturnRequested) {
        return Err(Refusal::WrongStatus { status });
    }
    let is_limited = !matches!(actor, Actor::User { role: Role::Admin, .. });
    let limit = draft.settings().refund_limit.filter(|_| is_limited);
    if let Some(limit) = limit.filter(|limit| order.total > *limit) {
        return Err(Refusal::RefundLimit { limit });
    }
    if status == Status::Paid {
        order.reason = Some(EndReason::ByStaff);
        release_units(draft, &order, Reason::Cancel);
        state::refund(draft, &mut order, RefundReason::Canceled);
        return Ok(done(transition(draft, order, Status::Canceled)));
    }
    let reason = if command.restock { Reason::Restock } else { Reason::ReturnScrap };
    Ok(done(accept_return(draft, order, reason)))
}

/// Records that the parcel left. The timer marks orders as shipped by itself; the tracking number of
/// such a parcel can be added once.
fn ship<V: View>(draft: &mut Draft<'_, V>, command: &OrderShip) -> Result<Done, Refusal> {
    field::text_if_any("/tracking_no", command.tracking_no.as_ref(), TRACKING_CHARS_MAX)?;
    let mut order = load(draft, command.id)?;
    if order.status != Status::Paid && !(order.lacks_tracking_no() && command.tracking_no.is_some())
    {
        return Err(Refusal::WrongStatus { status: order.status });
    }
    if let (Status::Paid, Some(review)) = (order.status, order.payment.extra.review) {
        return Err(Refusal::PaymentUnderReview { review });
    }
    order.tracking_no.clone_from(&command.tracking_no);
    Ok(done(transition(draft, order, Status::Shipping)))
}

/// Records that the parcel arrived.
fn deliver<V: View>(draft: &mut Draft<'_, V>, command: &OrderDeliver) -> Result<Done, Refusal> {
    let order = in_status(draft, command.id, Status::Shipping)?;
    Ok(done(transition(draft, order, Status::Delivered)))
}

/// The owner keeps it: no return any more.
fn confirm<V: View>(
    draft: &mut Draft<'_, V>,
    customer: UserId,
    command: &OrderConfirm,
) -> Result<Done, Refusal> {
    let order = load_own(draft, customer, command.id)?;
    if order.status != Status::Delivered {
        return Err(Refusal::WrongStatus { status: order.status });
    }
    Ok(done(transition(draft, order, Status::Confirmed)))
}

/// The owner sends it back, while the return window lasts.
fn request_return<V: View>(
    draft: &mut Draft<'_, V>,
    customer: UserId,
    command: &OrderReturn,
) -> Result<Done, Refusal> {
    let order = load_own(draft, customer, command.id)?;
    let in_time = order.due_at.is_none_or(|end| draft.now() < end);
    if order.status != Status::Delivered || !in_time {
        return Err(Refusal::NotReturnable { status: order.status });
    }
    Ok(done(transition(draft, order, Status::ReturnRequested)))
}

/// Records that the parcel came back: units are restocked or scrapped, the money goes back.
fn receive<V: View>(draft: &mut Draft<'_, V>, command: &ReturnReceive) -> Result<Done, Refusal> {
    let order = in_status(draft, command.id, Status::ReturnRequested)?;
    let reason = if command.restock { Reason::Restock } else { Reason::ReturnScrap };
    Ok(done(accept_return(draft, order, reason)))
}

/// An order that the actor may act on, and whether it is their own. Staff reach all.
fn reachable<V: View>(
    draft: &mut Draft<'_, V>,
    actor: Actor,
    id: OrderId,
) -> Result<(Order, bool), Refusal> {
    let order =
        find(draft, id, |owner| user(actor) == Ok(owner) || may(actor, Permission::OrdersAct))?;
    let is_own = user(actor) == Ok(order.customer);
    Ok((order, is_own))
}

fn in_status<V: View>(
    draft: &mut Draft<'_, V>,
    id: OrderId,
    wanted: Status,
) -> Result<Order, Refusal> {
    let order = load(draft, id)?;
    let status = order.status;
    if status == wanted { Ok(order) } else { Err(Refusal::WrongStatus { status }) }
}
