//! The time that buyers get for a bank transfer, and the reminder if they have not paid.
//!
//! From feature level 8 on, an order's deadline moves when its buyer is first asked for a transfer. A time
//! to pay that staff gave a sale comes first if a transfer can arrive in it. If it cannot, staff want quick
//! payments, so the sale offers transfers only if buyers have no other way to pay.

use super::reminder::Reminder;
use super::ways::PaymentWays;
use crate::draft::Draft;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::extension::lazy;
use crate::journal::event::Event;
use crate::kernel::feature::Feature;
use crate::kernel::id::OrderId;
use crate::kernel::value::Millis;
use crate::order::row::Line;
use crate::order::row::{Order, Status};
use crate::sale::row::Sale;
use crate::settings::row::SettingsExtra;
use crate::view::{RowSource, View as _};

/// The time that a bank transfer takes to arrive. Buyers who have more get a payment reminder.
pub const TRANSFER_MS: i64 = 24 * 60 * 60 * 1_000;
/// Returns the shortest time to pay that staff gave to the sales of these order lines.
fn own_time(rows: &dyn RowSource, lines: &[Line]) -> Option<i64> {
    lines.iter().filter_map(|line| rows.get::<Sale>(line.sale()?)?.pay_within_ms).min()
}

/// Returns whether a new order of these lines must be paid through a provider.
pub(crate) fn is_excluded(rows: &dyn RowSource, lines: &[Line]) -> bool {
    rows.get::<PaymentWays>(()).is_some_and(|it| it.has_provider)
        && own_time(rows, lines).is_some_and(|ms| ms < TRANSFER_MS)
}

/// Returns the deadline for a bank transfer of an order of these lines that was placed at `placed`, or
/// `None` if a transfer gets no time of its own.
pub fn deadline(rows: &dyn RowSource, lines: &[Line], placed: Millis) -> Option<Millis> {
    if !rows.level().has(Feature::TransferTime) || own_time(rows, lines) >= Some(TRANSFER_MS) {
        return None;
    }
    Some(placed.plus(rows.get::<SettingsExtra>(()).unwrap_or_default().transfer_ms(rows.level())?))
}

/// Moves an unpaid order's deadline to that for a bank transfer, if that is later. The caller writes the
/// order.
pub(crate) fn give_time(draft: &mut Draft<'_>, order: &mut Order) {
    let later = deadline(draft.base(), &order.lines, order.ticket.now)
        .filter(|it| Some(*it) > order.pay_by);
    if let Some(pay_by) = later {
        *order = lazy::until(order, pay_by, order.extended);
        draft.publish(Event::OrderExtended { order: order.id, pay_by });
    }
}

/// Schedules a payment reminder for each order that the current command changed, if more than a day is
/// left to pay it by bank transfer. The reminder is due halfway to the deadline. Deletes the reminders
/// of orders that no longer await payment.
pub(crate) fn follow(draft: &mut Draft<'_>) {
    // Also include a non-binding order (a reservation) that a bank transfer has paid in part. Its buyer
    // is asked for the rest, even if they have not committed to the purchase.
    let asked = draft.written::<Order>().filter(|(_, order)| {
        order.extra.is_transfer_asked
            || (order.extra.is_reservation && order.payment.extra.balance.is_some())
    });
    let deadline =
        |order: &Order| if order.status == Status::PaymentPending { order.pay_by } else { None };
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

/// Clears the timer of an order's bank transfer reminder, and queues the reminder mail if the order
/// is still unpaid.
pub(crate) fn remind(draft: &mut Draft<'_>, id: OrderId) {
    // Store the reminder's row even if the current command has ended the order, because `follow` deletes
    // the reminders of ended orders afterwards.
    draft.put(Reminder { order: id, due_at: None });
    if let Some(order) = draft.get::<Order>(id).filter(|it| it.status == Status::PaymentPending) {
        notify_of_change(draft, &order, OrderNotice::Reminder);
    }
}
