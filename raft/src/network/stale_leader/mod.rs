//! A guard against a stale leader that pairs its vote with a later leader's snapshot.
//!
//! openraft checks that a replication task still leads, and then opens the snapshot. A task that
//! stalls in between, while leadership changes, sends its old vote with a position in a later
//! leader's log. The header shows this: a leader that is still current has no entry of a later one.
//!
//! Both ends check, because either may be a node of release 0.1.0, which does not.

use std::io;

use crate::format::stored;
use crate::network::protocol::SnapshotHeader;

#[cfg(test)]
mod tests;

/// Fails if a snapshot's last entry is from a later leader than the one that sends it. The
/// receiver's openraft would panic on such a snapshot.
pub(crate) fn refuse_later_snapshot(head: &SnapshotHeader) -> io::Result<()> {
    let sender = head.vote.into_raft().leader_id;
    if stored::raft_log_id(head.meta.last).is_some_and(|last| last.leader_id > sender) {
        let why = "the snapshot has entries of a later leader than its sender";
        return Err(io::Error::new(io::ErrorKind::InvalidData, why));
    }
    Ok(())
}
