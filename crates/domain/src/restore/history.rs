//! Finds out which log entries a restore has lost.
//!
//! After a restore or a recovery, the log continues at an index (revision) far above any that the old
//! cluster reached, and the first command leaves an entry in the audit log. Every release has behaved
//! that way, so this module works at every feature level, and for restores that an earlier release made.

use std::sync::Arc;

use crate::audit::row::{AuditEntry, Restores};
use crate::journal::row::Journal;
use crate::kernel::value::{Millis, Revision, Stamp};
use crate::view::{RowSource, View as _};

/// Returns the first restore or recovery after the log index `revision`, as the index at which the log
/// continued and the time that the data was restored to.
pub fn restore_after(view: &dyn RowSource, revision: Revision) -> Option<Stamp> {
    entry_after(view, revision).map(|entry| entry.stamp)
}

/// Returns the time that the data was restored to, if a restore from backup has discarded the log entry
/// `revision`, and otherwise `None`.
///
/// A log entry is known to have survived if the event journal or the audit log has a record of it, or of
/// a later entry from before the restore. The last few entries before a backup may have no such record.
/// They count as lost, which at worst makes a client reload the state unnecessarily.
pub fn lost_by_restore(view: &dyn RowSource, revision: Revision) -> Option<Millis> {
    let restore = entry_after(view, revision)?;
    let traces = [
        view.rows::<Journal>(revision, 1).first().map(|row| row.stamp.revision),
        view.get::<AuditEntry>(restore.seq.saturating_sub(1)).map(|entry| entry.stamp.revision),
        Some(view.retention().events),
    ];
    let has_survived = revision.get() == 0
        || traces.into_iter().flatten().any(|it| (revision..restore.stamp.revision).contains(&it));
    if has_survived {
        return None;
    }
    Some(restore.stamp.now)
}

/// Returns the audit entry of the first restore or recovery after `revision`, if any.
fn entry_after(view: &dyn RowSource, revision: Revision) -> Option<Arc<AuditEntry>> {
    let first = (revision, u64::MAX);
    let last = (Revision::new(u64::MAX), u64::MAX);
    view.get(view.scan::<Restores>(first, last, 1).first()?.1)
}
