//! Counts how often a customer gets an order from a waitlist and leaves it unpaid. From feature level 7
//! on.
//!
//! Otherwise, two accounts could take turns at getting a unit from the waitlist and not paying, each
//! time causing a mail and blocking the unit for 24 hours. Once an account has left several such orders
//! unpaid, its later orders from that waitlist get a short deadline and no mail.

use super::row::UnpaidTurns;
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::id::UserId;
use crate::stock::row::PoolId;

/// Once this many of an account's orders from a waitlist have ended unpaid, its later ones get a short
/// deadline and no mail.
const UNPAID_MAX: u8 = 3;

fn count(draft: &mut Draft<'_>, pool: PoolId, customer: UserId) -> u8 {
    if !draft.has(Feature::UnpaidTurns) {
        return 0;
    }
    draft.get::<UnpaidTurns>((pool, customer)).map_or(0, |row| row.count)
}

/// Returns whether the customer has left so many orders from this waitlist unpaid that further ones get
/// a short deadline and no mail.
pub(crate) fn are_used_up(draft: &mut Draft<'_>, pool: PoolId, customer: UserId) -> bool {
    count(draft, pool, customer) >= UNPAID_MAX
}

/// Counts an order that the customer got from the waitlist of a product or sale, and left unpaid.
pub(crate) fn note_unpaid(draft: &mut Draft<'_>, pool: PoolId, customer: UserId) {
    let count = count(draft, pool, customer);
    if count < UNPAID_MAX && draft.has(Feature::UnpaidTurns) {
        draft.put(UnpaidTurns { pool, customer, count: count.saturating_add(1) });
    }
}
