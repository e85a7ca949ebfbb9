//! The seeded bugs of this crate. None of this code runs unless a test arms its bug.
//!
//! Each function is called from the correct code, and does nothing unless its bug is armed.

use std::collections::BTreeMap;

use bytes::Bytes;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::{Command, Millis, Revision, Stamp};
use firstcome_fault::{Bug, armed};
use firstcome_storage::snapshot::SnapshotReader;
use firstcome_storage::state::Applied;
use firstcome_storage::{State, codec};
use futures_util::stream::BoxStream;
use futures_util::{Stream, StreamExt};
use openraft::OptionalSend;

use crate::format::type_config::{AppendRequest, AppendResult, RpcError};
use crate::format::types::Address;
use crate::interface::application::Application;
use crate::interface::result::{Failure, FailureReason, not_executed};

/// Fails with "not executed" if [`Bug::MaybeReportedAsNo`] is armed, although the command may still
/// run.
pub(crate) fn maybe_reported_as_no() -> Result<(), Failure> {
    if armed(Bug::MaybeReportedAsNo) {
        return Err(not_executed(FailureReason::NoQuorum));
    }
    Ok(())
}

/// Returns the encoded command to forward to the leader. If [`Bug::ForwardDropsKey`] is armed, its
/// idempotency key is removed.
pub(crate) fn forwarded(command: Bytes) -> Bytes {
    if !armed(Bug::ForwardDropsKey) {
        return command;
    }
    match codec::decode_command(&command) {
        Ok(decoded) => codec::encode_command(&Command { receipt: None, ..decoded }, Level::FLOOR),
        Err(_) => command,
    }
}

/// Returns `stamp`. If [`Bug::ExpireByLocalTime`] is armed, a command that runs timers gets this
/// node's wall clock time instead.
pub(crate) fn stamped(application: &dyn Application, stamp: Stamp, command: &Command) -> Stamp {
    if armed(Bug::ExpireByLocalTime) && application.is_due_work(command) {
        return Stamp { now: Millis::new(firstcome_fault::wall_ms()), ..stamp };
    }
    stamp
}

/// Returns the log position of a snapshot. If [`Bug::SnapshotMetaAhead`] is armed, wrongly returns the
/// position of the node's current state instead.
pub(crate) fn applied_of(reader: &SnapshotReader, state: &State) -> Applied {
    if armed(Bug::SnapshotMetaAhead) { state.applied() } else { reader.applied().clone() }
}

/// Returns the locally applied revision, so that a read skips the read index, if
/// [`Bug::StaleFollowerRead`] is armed on a follower or [`Bug::LeaseReadAfterPause`] on a leader.
/// Otherwise returns `None`.
pub(crate) fn stale_read(is_leader: bool, state: &State) -> Option<Revision> {
    let unasked = armed(if is_leader { Bug::LeaseReadAfterPause } else { Bug::StaleFollowerRead });
    if !unasked {
        return None;
    }
    Some(state.applied().revision.unwrap_or_default())
}

/// If [`Bug::WipedNodeKeepsId`] is armed, returns the old id under which a wiped node wrongly
/// rejoins: that of the founder called `name`, or else 1. Otherwise returns `None`.
pub(crate) fn former_id(founders: &BTreeMap<u64, Address>, name: &str) -> Option<u64> {
    let own = founders.iter().find(|(_, address)| address.name == name);
    if !armed(Bug::WipedNodeKeepsId) {
        return None;
    }
    Some(own.map_or(1, |(id, _)| *id))
}

/// Fakes an unreachable peer's acknowledgement of the first append, for
/// [`Bug::CommitWithoutQuorum`].
pub(crate) fn as_if_acknowledged<'s>(
    input: impl Stream<Item = AppendRequest> + OptionalSend + 'static,
) -> BoxStream<'s, Result<AppendResult, RpcError>> {
    let heard = input.take(1).map(|request| {
        let last = request.entries.last().map(|entry| entry.log_id);
        Ok(Ok(last.or(request.prev_log_id)))
    });
    heard.boxed()
}
