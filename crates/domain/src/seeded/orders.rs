//! Deliberate bugs in orders and their payments, which tests can switch on.

use firstcome_fault::{Bug, armed};

use crate::draft::Draft;
use crate::journal::event::Event;
use crate::kernel::value::{Currency, Millis};
use crate::order::command::OrderCreate;
use crate::order::row::{EndReason, Line, Order, Source, Status};
use crate::stock::movements::{Cause, pool_of, shift};
use crate::stock::row::{Reason, Usage};

/// Returns whether the order expired unpaid and the deliberate bug [`Bug::ExpiryLosesUnit`] is
/// armed, which leaves its units held.
pub(crate) fn loses_units(order: &Order) -> bool {
    order.reason == Some(EndReason::Unpaid) && armed(Bug::ExpiryLosesUnit)
}

/// Returns whether the deliberate bug [`Bug::CancelAndExpireBothRelease`] is armed, which lets a
/// canceled order expire as well.
pub(crate) fn expires_when_canceled() -> bool {
    armed(Bug::CancelAndExpireBothRelease)
}

/// Sets a canceled order's timer to its payment deadline if the deliberate bug
/// [`Bug::CancelAndExpireBothRelease`] is armed. Otherwise does nothing.
pub(crate) fn keep_timer(order: &mut Order) {
    if order.status == Status::Canceled && armed(Bug::CancelAndExpireBothRelease) {
        order.due_at = order.pay_by;
    }
}

/// Returns whether `status` is `Expired` and the deliberate bug [`Bug::LateCaptureRevivesOrder`] is
/// armed, which lets such an order still be paid.
pub(crate) fn may_go_on(status: Status) -> bool {
    status == Status::Expired && armed(Bug::LateCaptureRevivesOrder)
}

/// If [`Bug::LateCaptureRevivesOrder`] is armed, holds an expired order's units again, provided
/// that all are available. Returns whether it did.
pub(crate) fn revive(draft: &mut Draft<'_>, order: &Order) -> bool {
    let mut covered =
        |line: &Line| pool_of(draft, line.pool).balances.available >= u64::from(line.quantity);
    if !may_go_on(order.status) || !order.lines.iter().all(&mut covered) {
        return false;
    }
    for line in &order.lines {
        let quantity = u64::from(line.quantity);
        shift(draft, line.pool, Reason::Hold, quantity, Cause::order(order.id));
        if let Some(sale) = line.whole_sale()
            && let Some(usage) = draft.get::<Usage>((sale, order.customer))
        {
            draft.put(Usage { used: usage.used.saturating_add(quantity), ..*usage });
        }
    }
    true
}

/// Returns whether the deliberate bug [`Bug::RefundForgotten`] is armed, which skips the refund of
/// money that arrives for an ended order.
pub(crate) fn forgets_refund() -> bool {
    armed(Bug::RefundForgotten)
}

/// Returns the refund amount `asked`, or all that is `left` if that is more and
/// [`Bug::PartialRefundSendsRest`] is armed.
pub(crate) fn partial_amount(asked: i64, left: i64) -> i64 {
    if asked < left && armed(Bug::PartialRefundSendsRest) { left } else { asked }
}

/// Returns whether `quantity` refunded units should wrongly stay counted as sold. That is so if the
/// deliberate bug [`Bug::RefundedUnitsStaySold`] is armed, and the refund covers only part of the units
/// left in the order line.
pub(crate) fn leaves_sold(line: &Line, quantity: u64) -> bool {
    quantity < u64::from(line.units_left()) && armed(Bug::RefundedUnitsStaySold)
}

/// Returns whether the deliberate bug [`Bug::SettleTwice`] is armed, which records an already known
/// capture again.
pub(crate) fn settles_twice() -> bool {
    armed(Bug::SettleTwice)
}

/// If [`Bug::FenceIgnored`] is armed, returns a copy of an ended order to be treated as payable.
/// Otherwise returns `None`.
pub(crate) fn behind_the_fence(order: &Order) -> Option<Order> {
    if !armed(Bug::FenceIgnored) {
        return None;
    }
    Some(Order { pay_by: None, ..order.clone() })
}

/// Publishes `OrderCreated` for an order that may yet be refused, if the deliberate bug
/// [`Bug::EventBeforeOrder`] is armed. Otherwise does nothing.
pub(crate) fn announce(draft: &mut Draft<'_>, command: &OrderCreate) {
    if let (true, Some(currency)) = (armed(Bug::EventBeforeOrder), Currency::new("KRW")) {
        let order = command.id;
        let pay_by = draft.now();
        let source = Source::Direct;
        let lines = Vec::new();
        draft.publish(Event::OrderCreated { order, lines, total: 0, currency, pay_by, source });
    }
}

/// Returns when a status's timer starts: at `entered_at`, or at the order's creation if
/// [`Bug::TimerFromCreation`] is armed.
pub(crate) fn timer_start(entered_at: Millis, order: &Order) -> Millis {
    if armed(Bug::TimerFromCreation) { order.ticket.now } else { entered_at }
}

/// Returns whether the deliberate bug [`Bug::CallOffSkipsShippedOrders`] is armed. Canceling a sale then
/// checks each order's status instead of its lines, and so skips partly shipped orders.
pub(crate) fn skips_shipped_orders() -> bool {
    armed(Bug::CallOffSkipsShippedOrders)
}

/// Returns whether the seeded bug [`Bug::OtherTotalPays`] is armed, which accepts any total from
/// the external shop.
pub(crate) fn ignores_total_elsewhere() -> bool {
    armed(Bug::OtherTotalPays)
}
