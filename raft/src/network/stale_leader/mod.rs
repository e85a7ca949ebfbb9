//! Prevents a deposed leader from sending, under its old term, a snapshot that contains a later leader's
//! entries.
//!
//! openraft's replication task first checks that its node still leads, and then opens the snapshot. If
//! leadership changes between the two steps, the task sends its old vote with a position in the later
//! leader's log. The snapshot header reveals this, because a current leader never has an entry from a
//! later one.
//!
//! The sender checks, and so does the receiver, whose openraft would panic on such a snapshot.

use std::io;

use crate::format::stored;
use crate::network::protocol::SnapshotHeader;

#[cfg(test)]
mod tests;

/// Fails if a snapshot's last entry is from a later leader than the one that sends it.
pub(crate) fn refuse_later_snapshot(head: &SnapshotHeader) -> io::Result<()> {
    let sender = head.vote.into_raft().leader_id;
    if stored::raft_log_id(head.meta.last).is_some_and(|last| last.leader_id > sender) {
        let why = "the snapshot has entries of a later leader than its sender";
        return Err(io::Error::new(io::ErrorKind::InvalidData, why));
    }
    Ok(())
}
