//! The changes that a background job (a `Mailing`) makes to each affected order when staff cancel a
//! sale, change its shipping date or pick-up instructions, or retry its failed refunds. Each change is
//! idempotent.

use super::lifecycle::amend;
use super::row::{EndReason, Line, Order};
use super::take_back::take_back;
use crate::draft::Draft;
use crate::journal::event::OrderEvent;
use crate::kernel::feature::Feature;
use crate::label::packing::is_due;
use crate::label::rules::{is_packed, keep_mark};
use crate::payment::review;
use crate::product::row::Product;
use crate::sale::row::Sale;
use crate::seeded::orders as seeded;
use crate::stock::day;
use crate::stock::row::PoolId;
use crate::view::View as _;

/// Applies the cancellation of a sale to one order. An unpaid order is canceled. In a paid order, the
/// sale's units that have not left the shop are refunded. Lines that were already shipped or handed over
/// are only marked, so that their buyer is mailed about the cancellation too. Returns whether there was
/// anything to do.
pub(crate) fn call_off(draft: &mut Draft<'_>, order: &Order, sale: PoolId, reason: &str) -> bool {
    if !order.is_unshipped() && (!draft.has(Feature::LinesApart) || seeded::skips_shipped_orders())
    {
        return false;
    }
    let mut changed = order.clone();
    let mut units = Vec::new();
    for line in &mut changed.lines {
        let is_due = line.is_from(sale) && order.units_of(line) > 0;
        let is_taken = is_due && order.is_outstanding(line);
        units.push(if is_taken { line.units_left() } else { 0 });
        line.extra.is_called_off |= is_taken;
        line.extra.outlasts_call_off |= is_due && !is_taken;
    }
    // Nothing is refunded for an item that was handed over, so staff must decide about it.
    let mut marked = changed.lines.iter().zip(&order.lines);
    let has_left = marked.any(|(now, before)| now.extra.is_handed_over && now != before);
    changed.extra.is_listed_by_call_off |= has_left;
    if units.iter().any(|units| *units > 0) {
        // The reason for canceling the sale contains no data about a buyer, so it is stored unencrypted.
        let note = Some(reason.into());
        draft.quietly(|draft| take_back(draft, changed, units, EndReason::ByStaff, note));
    } else if changed == *order {
        return false;
    } else {
        changed.extra.is_listed_by_call_off =
            has_left || order.is_handed_over() || (order.is_external() && order.is_unshipped());
        draft.put(changed);
    }
    true
}

/// Requests an order's failed refunds again, publishes the events, and closes its `RefundFailed`
/// review if nothing is left to retry. Returns whether it requested any refund. Does nothing if the
/// order would then have more than `REFUNDS_MAX` refunds.
pub(crate) fn retry_refunds(draft: &mut Draft<'_>, order: &Order) -> bool {
    order.payment.has_refund_to_retry() && review::retry(draft, order.clone(), None).is_ok()
}

/// Copies the current earliest shipping date of the product or sale `pool` into the order's lines for it,
/// unless the goods have already left the shop. Returns whether the date changed.
pub(crate) fn follow_ships_from(draft: &mut Draft<'_>, order: &Order, pool: PoolId) -> bool {
    let waits = |line: &Line| line.is_under(pool) && order.is_outstanding(line);
    let is_open =
        order.is_unshipped() || (draft.has(Feature::LinesApart) && order.lines.iter().any(waits));
    let mut order = if is_open { order.clone() } else { return false };
    let is_watched = draft.has(Feature::OrderDesk) && is_packed(draft, &order);
    if is_watched {
        keep_mark(draft, &mut order);
    }
    let mut is_changed = false;
    for line in order.lines.iter_mut().filter(|it| it.is_under(pool) && !it.extra.is_handed_over) {
        let day = day::of_line(draft, line);
        if line.extra.ships_from != day {
            line.extra.ordered_ships_from.get_or_insert(line.extra.ships_from);
            line.extra.ships_from = day;
            is_changed = true;
        }
    }
    if !is_changed {
        return false;
    }
    // Flag the order for staff if it is already being packed and the new shipping date is later than
    // today, because the parcel may already be on its way to the courier.
    order.extra.is_postponed_while_packed =
        is_watched && !is_due(draft.base(), &order, draft.now());
    amend(draft, order, OrderEvent::ShipsFromChanged);
    true
}

/// Copies the current pick-up instructions of the sale `pool` into the order's lines that have yet to be
/// collected. Returns whether any changed.
pub(crate) fn follow_pick_up(draft: &mut Draft<'_>, order: &Order, pool: PoolId) -> bool {
    let PoolId::Sale(id) = pool else { return false };
    let own = draft.get::<Sale>(id).and_then(|sale| sale.extra.pickup_instructions.clone());
    let instructions = own.or_else(|| draft.base().shop().profile.pickup_instructions.clone());
    let mut changed = order.clone();
    for line in &mut changed.lines {
        if line.is_under(pool) && line.extra.no_shipping && order.is_outstanding(line) {
            line.extra.pickup_instructions.clone_from(&instructions);
        }
    }
    let is_changed = changed != *order;
    if is_changed {
        draft.put(changed);
    }
    is_changed
}

/// Updates the cancellation deadline in an unshipped order's line for the product or sale `pool`. The
/// deadline is extended to the product's current `cancel_until` if that is later, and removed if the
/// product has none. Returns whether it changed.
pub(crate) fn follow_cancel_until(draft: &mut Draft<'_>, order: &Order, pool: PoolId) -> bool {
    let mut order = if order.is_unshipped() { order.clone() } else { return false };
    let Some(line) = order.lines.iter_mut().find(|line| line.pool == pool) else { return false };
    let until = draft.get::<Product>(line.product).and_then(|product| product.extra.cancel_until);
    let is_later = line.extra.cancel_until.is_some_and(|own| until.is_none_or(|it| own < it));
    if is_later {
        line.extra.cancel_until = until;
        draft.put(order);
    }
    is_later
}
