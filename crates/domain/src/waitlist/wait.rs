//! Holds back a sale's available units when they are too few for the quantity that any entrant of its
//! draw has asked for.
//!
//! Customers who joined the waitlist later, or who order directly, cannot take those units. The same
//! units are held back only once, for as long as the sale gives buyers to pay.

use super::heads;
use super::row::UnitsWait;
use crate::draft::Draft;
use crate::draw::row::Draw;
use crate::kernel::feature::Feature;
use crate::kernel::value::Millis;
use crate::order::row::Order;
use crate::sale::row::{Sale, pay_within_ms};
use crate::stock::row::{Pool, PoolId, UnitState};
use crate::view::View as _;

/// Returns the time until which a draw's free units are held back, or `None` if they are not.
pub(crate) fn until(draft: &mut Draft<'_>, draw: &Draw) -> Option<Millis> {
    if !draft.has(Feature::WaitingUnits) {
        return None;
    }
    let wait = draft.get::<UnitsWait>(draw.sale)?;
    if draft.now() < wait.until && has_entries(draft, draw) { Some(wait.until) } else { None }
}

/// Holds back a sale's available units when they are too few for any entrant of its draw, so that later
/// buyers cannot take them. The period is as long as the sale gives buyers to pay, and units that were
/// held back before do not start a new one. Returns when the current period ends, or `None` if none is
/// running.
pub(crate) fn begin(draft: &mut Draft<'_>, sale: &Sale, draw: &Draw) -> Option<Millis> {
    if !draft.has(Feature::WaitingUnits) || !has_entries(draft, draw) {
        return None;
    }
    if draft.get::<UnitsWait>(sale.id).is_none_or(|last| are_new(draft, *last)) {
        let span_ms = pay_within_ms(Some(sale), draft.settings().pay_within_ms, draft.level());
        draft.put(UnitsWait { sale: sale.id, until: draft.now().plus(span_ms) });
    }
    until(draft, draw)
}

/// Returns whether any entrant of the draw is still waiting and could be served, given enough
/// units.
fn has_entries(draft: &Draft<'_>, draw: &Draw) -> bool {
    let mut heads = heads::each(draft, PoolId::Sale(draw.sale), u8::MAX);
    !draw.unreached.is_empty() || heads.any(|head| draw.has_passed(head.rank))
}

/// Returns whether the current command has freed units that should start a new period in which units are
/// held back for the draw's entrants. That requires that the sale had no units available before. Units
/// freed by an order placed after the previous period (`last`) do not count, because they were held back
/// once already.
fn are_new(draft: &mut Draft<'_>, last: UnitsWait) -> bool {
    let pool = PoolId::Sale(last.sale);
    let freed = draft.movements().iter();
    let freed = freed.filter(|it| it.pool == pool && it.movement.to == UnitState::Available);
    let orders: Vec<_> = freed.map(|it| it.order).collect();
    let mut orders = orders.into_iter().map(|id| id.and_then(|id| draft.get::<Order>(id)));
    orders.any(|order| order.is_none_or(|order| order.ticket.now < last.until))
        && draft.base().get::<Pool>(pool).is_some_and(|pool| pool.balances.available == 0)
}
