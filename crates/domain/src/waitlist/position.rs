//! The position of an entry on its waitlist.
//!
//! A position never grows, because new entries join at the end and existing ones are never reordered.

use super::row::{WaitingByTicket, WaitlistEntry};
use crate::draw::row::Draw;
use crate::kernel::id::WaitlistEntryId;
use crate::kernel::row::REVISIONS;
use crate::kernel::value::Revision;
use crate::stock::row::Pool;
use crate::view::{RowSource, View as _};

/// Returns the number of entries ahead of `entry` on its waitlist, or `most + 1` if there are more
/// than `most`. Returns `None` if the entry has ended.
pub fn position(view: &dyn RowSource, entry: &WaitlistEntry, most: usize) -> Option<u32> {
    if !entry.is_waiting() {
        return None;
    }
    Some(before(view, entry, entry.rank(), most))
}

/// How many entries are ahead on a waitlist with a draw.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Ahead {
    /// An upper bound on the number of entries ahead.
    pub at_most: u32,
    /// Whether `at_most` is the exact number of entries ahead, and not only an upper bound.
    pub is_exact: bool,
}

/// Returns an upper bound on the entries ahead of `entry` on a waitlist with a draw, and whether it
/// is exact. Scans at most `most` entries. `place` is the entry's drawn position. Returns `None` if
/// the entry has ended, or takes part in a draw that has not been held yet.
pub fn ahead_in_draw(
    view: &dyn RowSource,
    draw: &Draw,
    entry: &WaitlistEntry,
    place: Option<u32>,
    most: usize,
) -> Option<Ahead> {
    if !entry.is_waiting() || (entry.lot.is_some() && place.is_none()) {
        return None;
    }
    let rank = place.map_or_else(|| entry.rank(), |place| Revision::new(place.into()));
    let listed = before(view, entry, rank, most);
    let unreached = draw.unreached_total();
    if usize::try_from(listed).is_ok_and(|listed| listed >= most) {
        let others = view.get::<Pool>(entry.pool)?.waiting.saturating_sub(1);
        return Some(Ahead { at_most: place.unwrap_or(others).min(others), is_exact: false });
    }
    let Some(place) = place else {
        return Some(Ahead { at_most: listed.saturating_add(unreached), is_exact: true });
    };
    // This is only an upper bound: some of the entrants who are drawn ahead of this one may have left,
    // which is only discovered when their turn comes.
    let between = place.saturating_sub(draw.cursor).min(unreached.saturating_sub(1));
    let is_exact = between == 0 || unreached == draw.entries.saturating_sub(draw.cursor);
    Some(Ahead { at_most: listed.saturating_add(between), is_exact })
}

/// Returns the number of entries on the waitlist of `entry` that come before the sort key `rank`,
/// or `most + 1` if there are more than `most`.
fn before(view: &dyn RowSource, entry: &WaitlistEntry, rank: Revision, most: usize) -> u32 {
    let first = (entry.pool, REVISIONS.0, WaitlistEntryId::new(0));
    let own = (entry.pool, rank, entry.id);
    // Scan one extra key, because the range ends with the entry's own key, which is not counted.
    let keys = view.scan::<WaitingByTicket>(first, own, most.saturating_add(1));
    u32::try_from(keys.iter().filter(|key| **key != own).count()).unwrap_or(u32::MAX)
}
