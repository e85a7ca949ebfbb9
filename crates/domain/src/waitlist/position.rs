//! The position of an entry in its queue.
//!
//! A position never grows: a newcomer gets a later ticket, and nobody moves.

use super::row::{WaitingByTicket, WaitlistEntry};
use crate::draw::row::Draw;
use crate::kernel::id::WaitlistEntryId;
use crate::kernel::row::REVISIONS;
use crate::kernel::value::Revision;
use crate::stock::row::Pool;
use crate::view::View;

/// The entries of the same line with an earlier ticket, counted up to `most`; `None` if the entry has
/// ended.
pub fn position(view: &impl View, entry: &WaitlistEntry, most: usize) -> Option<u32> {
    entry.is_waiting().then(|| before(view, entry, entry.rank(), most))
}

/// How many are ahead in a line with a draw.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Ahead {
    /// No more than these.
    pub at_most: u32,
    /// Whether it is just these.
    pub is_exact: bool,
}

/// The same in a line with a draw, looking at `most` entries; `place` is the entry's own, once it is
/// drawn. `None` if the entry has ended, or has a lot and no place yet.
pub fn ahead_in_draw(
    view: &impl View,
    draw: &Draw,
    entry: &WaitlistEntry,
    place: Option<u32>,
    most: usize,
) -> Option<Ahead> {
    if !entry.is_waiting() || (entry.lot.is_some() && place.is_none()) {
        return None;
    }
    let rank = place.map_or_else(|| entry.rank(), |place| Revision::new(place.into()));
    let (listed, unreached) = (before(view, entry, rank, most), draw.unreached_total());
    if usize::try_from(listed).is_ok_and(|listed| listed >= most) {
        let others = view.get::<Pool>(entry.pool)?.waiting.saturating_sub(1);
        return Some(Ahead { at_most: place.unwrap_or(others).min(others), is_exact: false });
    }
    let Some(place) = place else {
        return Some(Ahead { at_most: listed.saturating_add(unreached), is_exact: true });
    };
    // Which of the places in between were given up shows only when the cursor gets there.
    let between = place.saturating_sub(draw.cursor).min(unreached.saturating_sub(1));
    let is_exact = between == 0 || unreached == draw.entries.saturating_sub(draw.cursor);
    Some(Ahead { at_most: listed.saturating_add(between), is_exact })
}

/// The entries of the line that are listed before this rank, counted up to `most`.
fn before(view: &impl View, entry: &WaitlistEntry, rank: Revision, most: usize) -> u32 {
    let first = (entry.pool, REVISIONS.0, WaitlistEntryId::new(0));
    let own = (entry.pool, rank, entry.id);
    // With the entry itself, which comes last.
    let keys = view.scan::<WaitingByTicket>(first, own, most.saturating_add(1));
    u32::try_from(keys.iter().filter(|key| **key != own).count()).unwrap_or(u32::MAX)
}
