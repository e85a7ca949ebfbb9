//! Bank transfers: reminding of one, and recording one that is late or for another amount.

use super::checkout::require_address;
use super::command::TransferRecord;
use super::refunds::REFUNDS_MAX;
use super::reminder::Reminder;
use super::settle::{OUTSIDE, capture};
use crate::draft::Draft;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field::{self, Errors};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::OrderId;
use crate::kernel::value::{Money, NOTE_CHARS_MAX};
use crate::kernel::version::Level;
use crate::order::lifecycle::load;
use crate::order::refund::require_within_limit;
use crate::order::row::{Order, Status};
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};
use crate::view::View;

/// A transfer takes a working day. With less time to pay, staff are warned; with more, buyers get a
/// reminder.
pub const TRANSFER_MS: i64 = 24 * 60 * 60 * 1_000;
/// How long ago money may have come: as far as revenue by day looks back.
const AGE_MAX_MS: i64 = 366 * TRANSFER_MS;
/// How far the clock of the sender may be ahead.
const SKEW_MAX_MS: i64 = 60 * 1_000;

impl TransferRecord {
    /// Its invalid fields.
    pub fn check(&self) -> Errors {
        field::check()
            .line("/reference", self.reference.as_deref(), NOTE_CHARS_MAX)
            .amount(self.amount)
    }

    /// What the money is called. Two payments of an order never share a name.
    fn name(&self, order: &Order) -> Result<String, Refusal> {
        let is_new = |name: &str| order.payment.position_of(name).is_none();
        match &self.reference {
            Some(name) => field::require(is_new(name), "/reference", "already_recorded")
                .map(|()| name.clone()),
            None if is_new(OUTSIDE) => Ok(OUTSIDE.to_owned()),
            None => Ok(format!("{OUTSIDE} {}", order.payment.captures.len().saturating_add(1))),
        }
    }
}

impl Rule for TransferRecord {
    const SINCE: Level = Feature::Transfers.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.order)]
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, actor: Actor) -> Result<Done, Refusal> {
        self.check().refuse()?;
        let now = draft.now();
        if let Some(at) = self.received_at {
            field::require(at <= now.plus(SKEW_MAX_MS), "/received_at", "in_the_future")?;
            field::require(now <= at.plus(AGE_MAX_MS), "/received_at", "too_long_ago")?;
        }
        let mut order = load(draft, self.order)?;
        let (status, total) = (order.status, order.total);
        let pays = status == Status::PaymentPending;
        // Nobody was asked for money for a free order.
        if !pays && (!self.late || total == 0) {
            return Err(Refusal::OrderNotPayable { status });
        }
        require_address(&order)?;
        let amount = self.amount.unwrap_or(total);
        if amount != total && !self.accept_difference {
            return Err(Refusal::AmountDiffers {
                total: Money { amount: total, currency: order.currency },
            });
        }
        if order.payment.extra.refunds.len() >= REFUNDS_MAX {
            return Err(Refusal::TooManyRefunds);
        }
        let name = self.name(&order)?;
        if pays {
            require_within_limit(draft, actor, &order, total.saturating_sub(amount))?;
            order.payment.extra.difference = amount.saturating_sub(total);
        }
        let position = u32::try_from(order.payment.captures.len()).unwrap_or(u32::MAX);
        if let Some(at) = self.received_at.map(|at| at.min(now)) {
            order.payment.extra.received.push((position, at));
            order.extra.paid_at = if pays { Some(at) } else { order.paid_at() };
        }
        let done = capture(draft, order, None, &name, amount);
        if let (Done::Order(order), false) = (&done, pays) {
            notify_of_change(draft, order, OrderNotice::LateTransfer(position));
        }
        Ok(done)
    }
}

/// Gives each order that waits over a day for a transfer a reminder, halfway to its deadline, and
/// drops the reminders of orders that wait no longer.
pub(crate) fn follow<V: View>(draft: &mut Draft<'_, V>) {
    let asked = draft.written::<Order>().filter(|(_, order)| order.extra.is_transfer_asked);
    let deadline = |order: &Order| order.pay_by.filter(|_| order.status == Status::PaymentPending);
    let changed =
        asked.filter(|(before, now)| before.and_then(deadline).or(deadline(now)).is_some());
    let changed: Vec<_> = changed.map(|(_, now)| (now.id, deadline(now))).collect();
    for (order, pay_by) in changed {
        let left_ms = pay_by.map(|end| end.get().saturating_sub(draft.now().get()));
        match (draft.get::<Reminder>(order), left_ms) {
            (Some(_), None) => draft.delete::<Reminder>(order),
            (None, Some(left_ms)) if left_ms > TRANSFER_MS => {
                draft
                    .put(Reminder { order, due_at: Some(draft.now().plus(left_ms.div_euclid(2))) });
            }
            (Some(_) | None, _) => {}
        }
    }
}

/// Sends a reminder that is due.
pub(crate) fn remind<V: View>(draft: &mut Draft<'_, V>, id: OrderId) {
    // If the order has ended in this decision, `follow` drops the row.
    draft.put(Reminder { order: id, due_at: None });
    if let Some(order) = draft.get::<Order>(id).filter(|it| it.status == Status::PaymentPending) {
        notify_of_change(draft, &order, OrderNotice::Reminder);
    }
}
