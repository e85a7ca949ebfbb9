//! Which revisions a restore has lost.
//!
//! A restore or a recovery continues at a revision far above any that the old cluster reached, and its
//! first command leaves an entry in the audit log. Every release has done that, so this works at every
//! feature level, and for restores that an earlier release made.

use std::sync::Arc;

use crate::audit::row::{AuditEntry, Restores};
use crate::journal::row::Journal;
use crate::kernel::value::{Millis, Revision, Stamp};
use crate::view::{RowSource, View as _};

/// Returns the first restore or recovery after a revision: the revision at which the shop
/// continued, and the log time that it went back to.
pub fn restore_after(view: &dyn RowSource, revision: Revision) -> Option<Stamp> {
    entry_after(view, revision).map(|entry| entry.stamp)
}

/// Returns the log time that the shop went back to if a restore from backup has discarded `revision`,
/// and otherwise `None`.
///
/// A revision is known to have survived if the journal or the audit log has an entry from it, or from a
/// later revision before the restore. The last few revisions before a backup may have no such entry.
/// They count as lost, which only makes a reader reload the state unnecessarily.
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
