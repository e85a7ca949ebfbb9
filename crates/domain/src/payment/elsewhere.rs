//! Refuses order commands that only the external shop, where the checkout takes place, can carry out.

use super::facts::Review;
use super::mismatch;
use crate::command::Action;
use crate::draft::Draft;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::order::row::{Order, Status};
use crate::outcome::Refusal;
use crate::permission::{may, user};
use crate::rule::Touch;

/// Refuses with `HandledElsewhere` a user's command that only the external shop can carry out. For an
/// order whose checkout is in that shop, this applies to any command that moves money, and to most
/// changes once the order is paid.
pub(crate) fn refuse(
    draft: &mut Draft<'_>,
    actor: Actor,
    action: &Action,
    touches: &[Touch],
) -> Result<(), Refusal> {
    let Some(Touch::Order(id)) = touches.first() else {
        return Ok(());
    };
    if actor == Actor::Node {
        return Ok(());
    }
    let Some(order) = draft.get::<Order>(*id) else { return Ok(()) };
    let Some(external) = &order.payment.extra.external else { return Ok(()) };
    let is_staff = may(actor, Permission::OrdersAct) || may(actor, Permission::OrdersRead);
    if !is_staff && user(actor) != Ok(order.customer) {
        return Ok(());
    }
    let is_about_money = matches!(
        action,
        Action::PaymentBegin(_)
            | Action::PaymentSettle(_)
            | Action::TransferRecord(_)
            | Action::TransferAdd(_)
            | Action::StatementRecord(_)
            | Action::TransferReverse(_)
            | Action::TransferWaive(_)
            | Action::WithdrawalRecord(_)
            | Action::PaymentResolve(_)
            | Action::OrderRefund(_)
    );
    let is_closed = if draft.has(Feature::ComparedStates) {
        mismatch::allows_cancellation(&order)
    } else {
        order.status == Status::Paid && order.payment.extra.review == Some(Review::ClosedElsewhere)
    };
    let is_allowed = matches!(
        action,
        Action::PaymentSelect(_)
            | Action::PaymentLook(_)
            | Action::PaymentReview(_)
            | Action::OrderReveal(_)
            | Action::OrdersAcknowledge(_)
            | Action::OrdersExport(_)
            | Action::OrdersPack(_)
            | Action::StaffNoteSet(_)
    ) || (is_closed
        && may(actor, Permission::OrdersAct)
        && matches!(action, Action::OrderCancel(_) | Action::OrderCancelWithRestock(_)));
    if is_about_money || (order.status.is_sold() && !is_allowed) {
        return Err(Refusal::HandledElsewhere {
            number: external.main().and_then(|it| it.number.clone()),
        });
    }
    Ok(())
}
