//! The position of an entry in its queue.
//!
//! A position never grows: whoever joins gets a later ticket, and nobody moves.

use super::row::{WaitingByTicket, WaitlistEntry};
use crate::kernel::id::WaitlistEntryId;
use crate::kernel::row::REVISIONS;
use crate::view::View;

/// The entries of the same line with an earlier ticket, counted up to `most`; `None` if the entry no
/// longer waits.
pub fn position(view: &impl View, entry: &WaitlistEntry, most: usize) -> Option<u32> {
    let first = (entry.pool, REVISIONS.0, WaitlistEntryId::new(0));
    let own = (entry.pool, entry.row.created.revision, entry.id);
    // With the entry itself, which comes last.
    let keys = || view.scan::<WaitingByTicket>(first, own, most.saturating_add(1));
    let before = |keys: Vec<_>| keys.iter().filter(|key| **key != own).count();
    entry.is_waiting().then(|| u32::try_from(before(keys())).unwrap_or(u32::MAX))
}
