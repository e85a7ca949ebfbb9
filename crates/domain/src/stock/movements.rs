//! Moves units between stock states, such as available and sold. This is the only code that changes
//! stock counts, and it records every change in the ledger.

use std::sync::Arc;

use super::day;
use super::row::{Balances, Movement, Pool, PoolId, Reason, UnitState};
use crate::draft::Draft;
use crate::draw::report::units::{self, Party};
use crate::journal::row::LedgerEntry;
use crate::kernel::id::OrderId;
use crate::kernel::value::RowStamp;
use crate::order::row::Line;
use crate::outcome::Refusal;
use crate::sale::row::Sale;

/// The context of a stock movement, in addition to its reason.
#[derive(Clone, Default)]
pub(crate) struct Cause {
    /// The order that caused the stock movement.
    pub(crate) order: Option<OrderId>,
    /// The note that staff wrote about the stock movement.
    pub(crate) note: Option<String>,
    /// Whether the units are a draw winner's, another buyer's or the shop's. The draw's report needs
    /// this.
    pub(crate) party: Party,
}

impl Cause {
    pub(crate) const fn order(id: OrderId) -> Self {
        Self { order: Some(id), note: None, party: Party::Shop }
    }

    /// Creates the cause for a stock movement of this order line's units.
    pub(crate) const fn line(id: OrderId, line: &Line) -> Self {
        Self { order: Some(id), note: None, party: Party::of(line) }
    }

    pub(crate) const fn note(note: Option<String>) -> Self {
        Self { order: None, note, party: Party::Shop }
    }
}

/// Moves `quantity` units of `pool` from one stock state to another, and records that in the ledger.
/// `reason` determines the two states, such as available and held. Units that become available in a
/// closed sale return to the product's general stock at once (invariant S12). The caller must have
/// checked that the source state has enough units.
pub(crate) fn shift(
    draft: &mut Draft<'_>,
    pool: PoolId,
    reason: Reason,
    quantity: u64,
    cause: Cause,
) {
    let (from, to) = reason.states();
    let order = cause.order;
    write(draft, pool, Movement { from, to, quantity, reason }, cause, None);
    if let (UnitState::Available, PoolId::Sale(id)) = (to, pool) {
        let sale =
            draft.get::<Sale>(id).expect("a sale's pool is created with its sale, and stays");
        if sale.closed {
            return_leftover(draft, &sale, order);
        }
    }
}

/// Moves available units from one stock pool to another, as two ledger rows that refer to each other.
pub(crate) fn transfer(
    draft: &mut Draft<'_>,
    (from, to): (PoolId, PoolId),
    reason: Reason,
    quantity: u64,
    cause: Cause,
) {
    let inside = UnitState::Available;
    let outside = UnitState::Outside;
    let leaves = Movement { from: inside, to: outside, quantity, reason };
    let arrives = Movement { from: outside, to: inside, quantity, reason };
    write(draft, from, leaves, cause.clone(), Some(to));
    write(draft, to, arrives, cause, Some(from));
}

fn write(
    draft: &mut Draft<'_>,
    id: PoolId,
    movement: Movement,
    cause: Cause,
    peer: Option<PoolId>,
) {
    let mut pool = *pool_of(draft, id);
    units::count(draft, &pool, movement, cause.party);
    pool.balances = pool.balances.after(movement).expect(
        "S1: rules move only what the source covers, and 10^9 units per command cannot fill u64",
    );
    draft.put(pool);
    let Cause { order, note, .. } = cause;
    // `by_node` is a placeholder here: `record_movement` sets it.
    draft.record_movement(LedgerEntry { pool: id, movement, order, peer, by_node: false, note });
}

/// Returns the stock pool of a product or sale. Panics if it does not exist.
pub(crate) fn pool_of(draft: &mut Draft<'_>, id: PoolId) -> Arc<Pool> {
    draft.get::<Pool>(id).expect("a pool is created with its product or sale, and stays")
}

/// Returns the stock pool in which units released from `pool` end up: the product's general stock if
/// `pool` belongs to a closed sale, and otherwise `pool` itself.
pub(crate) fn free_units_of(draft: &mut Draft<'_>, pool: PoolId) -> PoolId {
    let PoolId::Sale(id) = pool else { return pool };
    draft.get::<Sale>(id).filter(|sale| sale.closed).map_or(pool, |it| PoolId::Product(it.product))
}

/// Creates the empty stock pool of a new product or sale.
pub(crate) fn open_pool(draft: &mut Draft<'_>, id: PoolId) {
    let row = RowStamp::default(); // The draft sets it.
    draft.put(Pool { id, balances: Balances::default(), waiting: 0, row });
}

/// Refuses with `not_enough_units` unless the given stock state, such as available, has at least
/// `quantity` units.
pub(crate) fn require_units(pool: &Pool, state: UnitState, quantity: u64) -> Result<(), Refusal> {
    let available = pool.balances.units(state);
    if available < quantity { Err(Refusal::NotEnoughUnits { available }) } else { Ok(()) }
}

/// Moves all available units of a closed sale back to its product's general stock (invariant S12).
/// `order` is the order that freed them, if any, for the ledger.
pub(crate) fn return_leftover(draft: &mut Draft<'_>, sale: &Sale, order: Option<OrderId>) {
    let general = PoolId::Product(sale.product);
    let allotted = PoolId::Sale(sale.id);
    let available = pool_of(draft, allotted).balances.available;
    if available > 0 {
        let cause = Cause { order, ..Cause::default() };
        transfer(draft, (allotted, general), Reason::Leftover, available, cause);
        // A discarded draft returns only the units that it took from general stock.
        if !sale.extra.is_draft {
            day::note_return(draft, sale);
        }
    }
}
