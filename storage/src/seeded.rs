//! Deliberate bugs in this crate, which builds with fault injection can switch on to check that the
//! tests catch them.

use std::path::Path;

use firstcome_domain::journal::row::ReceiptsByScope;
use firstcome_domain::kernel::row::{Index as _, TableId};
use firstcome_domain::value::Millis;
use firstcome_fault::{Bug, armed};
use redb::{Database, WriteTransaction};

use crate::db::stored::begin_durable;
use crate::error::Error;

/// The extra entries that [`Bug::PurgeTooFar`] removes.
const PURGED_TOO_FAR: u64 = 20;

/// Runs `step` unless `bug` is armed.
pub(crate) fn unless<E>(bug: Bug, step: impl FnOnce() -> Result<(), E>) -> Result<(), E> {
    if armed(bug) { Ok(()) } else { step() }
}

/// Returns the id of the index of idempotency keys if [`Bug::ReceiptNotInSnapshot`] is switched on, and
/// otherwise `None`. The caller leaves that index empty when it installs a snapshot.
pub(crate) fn index_lost_with_snapshot() -> Option<TableId> {
    if !armed(Bug::ReceiptNotInSnapshot) {
        return None;
    }
    Some(ReceiptsByScope::TABLE)
}

/// Returns the entry's time `now`, or the wall clock if that is later and
/// [`Bug::ApplyReadsWallClock`] is armed.
pub(crate) fn log_time(now: Millis) -> Millis {
    if armed(Bug::ApplyReadsWallClock) {
        return now.max(Millis::new(firstcome_fault::wall_ms()));
    }
    now
}

/// Returns the index to truncate the log from: `first`, or one past any entry if
/// [`Bug::TruncateSkipped`] is armed.
pub(crate) fn first_truncated(first: u64) -> u64 {
    if armed(Bug::TruncateSkipped) { u64::MAX } else { first }
}

/// Returns the index to purge the log up to: `last`, or a later one if [`Bug::PurgeTooFar`] is
/// armed.
pub(crate) fn purged_upto(last: u64) -> u64 {
    if armed(Bug::PurgeTooFar) { last + PURGED_TOO_FAR } else { last }
}

/// Returns whether to sync a write to the log: always, unless it has `appends` and
/// [`Bug::AckBeforeFsync`] is armed, or has `votes` and [`Bug::VoteNotSynced`] is armed.
pub(crate) fn log_syncs(appends: bool, votes: bool) -> bool {
    !(appends && armed(Bug::AckBeforeFsync) || votes && armed(Bug::VoteNotSynced))
}

/// Returns the transaction in which a checkpoint writes its log position. That is `txn`, unless
/// [`Bug::AppliedIndexInSecondTransaction`] is armed, which commits it and begins another.
pub(crate) fn before_position(
    txn: WriteTransaction,
    db: &Database,
    path: &Path,
) -> Result<WriteTransaction, Error> {
    if !armed(Bug::AppliedIndexInSecondTransaction) {
        return Ok(txn);
    }
    txn.commit().map_err(|error| crate::db::file::redb_error(path, error))?;
    begin_durable(db, path)
}
