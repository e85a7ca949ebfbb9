//! Turns that end unpaid.
//!
//! Two accounts could keep passing a unit to each other, each turn with a mail and a 24-hour hold. So an
//! account's turns in a line become short and silent after it has let some lapse. From level 7 on.

use super::row::UnpaidTurns;
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::id::UserId;
use crate::stock::row::PoolId;

/// How many of an account's turns may end unpaid before its turns become short and silent.
const UNPAID_MAX: u8 = 3;

fn count(draft: &mut Draft<'_>, pool: PoolId, customer: UserId) -> u8 {
    if !draft.has(Feature::UnpaidTurns) {
        return 0;
    }
    draft.get::<UnpaidTurns>((pool, customer)).map_or(0, |row| row.count)
}

/// Returns whether the customer's turns in this line are short and silent.
pub(crate) fn are_used_up(draft: &mut Draft<'_>, pool: PoolId, customer: UserId) -> bool {
    count(draft, pool, customer) >= UNPAID_MAX
}

/// Counts a turn that has ended unpaid.
pub(crate) fn note_unpaid(draft: &mut Draft<'_>, pool: PoolId, customer: UserId) {
    let count = count(draft, pool, customer);
    if count < UNPAID_MAX && draft.has(Feature::UnpaidTurns) {
        draft.put(UnpaidTurns { pool, customer, count: count.saturating_add(1) });
    }
}
