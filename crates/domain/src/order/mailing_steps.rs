//! What a mailing does to one order when its sale is called off or its shipping day changes. Each
//! step is idempotent.

use super::lifecycle::{amend, release_units, transition};
use super::refund::{self, PartialRefund, needless_fee, price_of, units_left};
use super::row::{EndReason, Line, Order, Status};
use crate::draft::Draft;
use crate::journal::event::OrderEvent;
use crate::payment::facts::RefundReason;
use crate::payment::refunds::refundable;
use crate::payment::state;
use crate::product::row::Product;
use crate::stock::row::{PoolId, Reason};
use crate::view::View;

/// Cancels an unpaid order of a sale that is called off, or refunds the sale's units of a paid one.
/// Returns whether there was anything to undo.
pub(crate) fn call_off<V: View>(
    draft: &mut Draft<'_, V>,
    order: &Order,
    sale: PoolId,
    reason: &str,
) -> bool {
    let of_sale = |line: &Line| if line.is_from(sale) { line.units_left() } else { 0 };
    let units: Vec<u32> = order.lines.iter().map(of_sale).collect();
    if !order.is_unshipped() || units.iter().all(|units| *units == 0) {
        return false;
    }
    let (mut order, note) = (order.clone(), Some(reason.to_owned()));
    for (line, units) in order.lines.iter_mut().zip(&units) {
        line.extra.is_called_off |= *units > 0;
    }
    let (left, movement) = (refundable(&order), Reason::Cancel);
    draft.quietly(|draft| {
        if order.status == Status::PaymentPending {
            // If a provider is capturing the money right now, it is refunded like any late payment.
            order.reason = Some(EndReason::ByStaff);
            release_units(draft, &mut order, Reason::Release);
            state::cancel(draft, &mut order);
            transition(draft, order, Status::Canceled);
        } else if units == units_left(&order) {
            refund::end(draft, order, left, movement, note);
        } else {
            let free = left.saturating_sub(order.payment.shortfall(0));
            let amount =
                price_of(&order, &units).saturating_add(needless_fee(&order, &units)).min(free);
            PartialRefund { units, amount, movement, reason: RefundReason::Granted, note }
                .apply(draft, &mut order);
            draft.put(order);
        }
    });
    true
}

/// Updates the order's line from `pool` to its product's first shipping day, unless the order is
/// shipped. Returns whether the day changed.
pub(crate) fn follow_ships_from<V: View>(
    draft: &mut Draft<'_, V>,
    order: &Order,
    pool: PoolId,
) -> bool {
    let mut order = if order.is_unshipped() { order.clone() } else { return false };
    let Some(line) = order.lines.iter_mut().find(|line| line.pool == pool) else { return false };
    let day = draft.get::<Product>(line.product).and_then(|product| product.extra.ships_from);
    if line.extra.ships_from == day {
        return false;
    }
    line.extra.ordered_ships_from.get_or_insert(line.extra.ships_from);
    line.extra.ships_from = day;
    amend(draft, order, OrderEvent::ShipsFromChanged);
    true
}
