//! A new backup of a node that has yet to be written to a backup destination.

use std::{io, iter};

use firstcome_raft::{Activity, Node};

use super::name::BackupId;
use super::{BackupError, Chunks};

/// A backup that is yet to be written.
pub(crate) struct NewBackup {
    pub(super) id: BackupId,
    pub(super) revision: u64,
    pub(super) chunks: Chunks,
}

impl NewBackup {
    /// Opens a new backup of the node for reading. If the node cannot serve requests, the backup's id
    /// has the time of the node's last applied log entry instead of the current time.
    pub(crate) async fn of(node: &Node) -> Result<Self, BackupError> {
        let mut backup = node.backup().await?;
        let revision = backup.revision();
        let next = move || backup.next_part().map_err(io::Error::other).transpose();
        // A node that is cut off from the cluster may lack the latest sales. So its backup is named with
        // the time of its last applied log entry, and is not mistaken for the newest.
        let time = if node.may(Activity::Serve) { node.log_time() } else { node.applied().now };
        let id = BackupId { incarnation: node.incarnation(), time };
        Ok(Self { id, revision, chunks: Box::new(iter::from_fn(next)) })
    }
}
