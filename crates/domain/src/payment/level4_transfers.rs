//! How feature level 4 records a bank transfer, without adding up partial payments. This rule must never
//! change.

use super::captures::OUTSIDE;
use super::command::TransferRecord;
use super::refunds::REFUNDS_MAX;
use super::settle::capture;
use crate::draft::Draft;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field;
use crate::kernel::actor::Actor;
use crate::kernel::text::BuyerText;
use crate::order::refund::require_within_limit;
use crate::order::row::{Order, Status};
use crate::outcome::{Done, Refusal};

/// Records a bank transfer as one capture (money received). It pays for the order if that is unpaid.
/// Otherwise it must be refunded, and the buyer is mailed. Refuses if the order has too many refunds,
/// the bank reference is already recorded, or the amount falls short of an unpaid order's total by more
/// than the actor's refund limit.
pub(super) fn record(
    command: &TransferRecord,
    draft: &mut Draft<'_>,
    actor: Actor,
    mut order: Order,
    amount: i64,
) -> Result<Done, Refusal> {
    if order.payment.extra.refunds.len() >= REFUNDS_MAX {
        return Err(Refusal::TooManyRefunds);
    }
    let name = name(command, &order)?;
    let pays = order.status == Status::PaymentPending;
    if pays {
        // Staff accept this amount as full payment. If it is less than the total, the missing part
        // counts towards their refund limit.
        require_within_limit(draft, actor, &order, order.total.saturating_sub(amount))?;
        order.payment.extra.difference = amount.saturating_sub(order.total);
    }
    let position = u32::try_from(order.payment.captures.len()).unwrap_or(u32::MAX);
    if let Some(at) = command.received_at.map(|at| at.min(draft.now())) {
        order.payment.extra.received.push((position, at));
        order.extra.paid_at = if pays { Some(at) } else { order.paid_at() };
    }
    let done = capture(draft, order, None, &name, amount);
    if let (Done::Order(order), false) = (&done, pays) {
        notify_of_change(draft, order, OrderNotice::LateTransfer(position));
    }
    Ok(done)
}

/// Returns a unique name for the capture: the bank reference, or else a
/// generated name. Refuses a reference that the order already has.
fn name(command: &TransferRecord, order: &Order) -> Result<String, Refusal> {
    let is_new = |name: &str| order.payment.position_of(name).is_none();
    match command.reference.as_ref().map(BuyerText::to_stored) {
        Some(name) => {
            field::require(is_new(&name), "/reference", "already_recorded").map(|()| name)
        }
        None if is_new(OUTSIDE) => Ok(OUTSIDE.to_owned()),
        None => Ok(format!("{OUTSIDE} {}", order.payment.captures.len().saturating_add(1))),
    }
}
