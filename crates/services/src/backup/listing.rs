//! Lists the backup bucket's files for a node's incarnation of the cluster, and checks whether they show
//! that the node's data is out of date.

use std::time::Duration;

use firstcome_raft::{Activity, Node};
use firstcome_storage::log_archive::{FileName, Writer};
use tokio::time::{Instant, sleep};

use super::BackupError;
use super::changes::has_change;
use super::claims::{ClaimState, Claims};
use super::shared::SharedBucket;
use super::shop_files::ListedBackup;

/// How many of the bucket's newest log files are tried at most, to find one that can be compared with
/// the node's log.
const COMPARED_FILES_MAX: usize = 4;
/// The listing of the bucket's log files stops once it is this many log entries ahead of the node's own
/// log.
const FAR_AHEAD: u64 = 1_000;
/// How long a backup waits for the leader to upload the log up to the backup's revision, and how often
/// it checks.
const LOG_WAIT_TIME: Duration = Duration::from_secs(12);
const LOG_WAIT_PERIOD: Duration = Duration::from_millis(500);

/// Why a node's data is not the current state of the shop.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Conflict {
    /// Another incarnation of the cluster, which a restore or recovery started, has taken over the
    /// bucket.
    Superseded,
    /// The bucket has changes from the node's own incarnation that the node lacks. Holds a description
    /// of the difference.
    Diverged(String),
}

/// A listing of the backup bucket: the claim files, which say who may write to it, and the newest backup
/// and last log files of the node's incarnation. Each restore or recovery of the cluster starts a new
/// incarnation.
pub(super) struct BucketListing {
    pub(super) claims: Claims,
    /// The node's incarnation, a number that changes with each restore or recovery of the cluster.
    incarnation: u32,
    /// Whether the bucket has backups from a cluster that was restored or recovered after this node's.
    /// This is used only if the bucket has no claim file yet that says which cluster is the current one.
    has_later_backups: bool,
    /// The backup with the highest revision among those of this node's cluster incarnation. Each restore
    /// or recovery starts a new incarnation.
    pub(super) backup: Option<ListedBackup>,
    log: Vec<FileName>,
}

impl BucketListing {
    /// Lists the bucket's claim files, backups and log files concurrently. The search for the end of the
    /// log begins at the revision `near`.
    pub(super) async fn take(
        bucket: &SharedBucket,
        node: &Node,
        near: u64,
    ) -> Result<Self, BackupError> {
        let incarnation = node.incarnation();
        let files = bucket.files();
        let limit = node.applied().revision.get() + FAR_AHEAD;
        let backups = async { Ok(files.backups().await?) };
        let log = async { Ok(files.log_between(incarnation, near, limit).await?) };
        let (claims, mut backups, log) = tokio::try_join!(bucket.claims(), backups, log)?;

        let has_later_backups = backups.iter().any(|backup| backup.id.incarnation > incarnation);
        backups.retain(|backup| backup.id.incarnation == incarnation);
        let backup = backups.into_iter().max_by_key(|backup| backup.revision);
        Ok(Self { claims, incarnation, has_later_backups, backup, log })
    }

    /// Lists the bucket's files, starting the search for the end of its log at the node's last applied
    /// revision.
    pub(super) async fn of(bucket: &SharedBucket, node: &Node) -> Result<Self, BackupError> {
        Self::take(bucket, node, node.applied().revision.get()).await
    }

    /// Returns the highest log index that the listed log files or the listed backup contain.
    pub(super) fn end(&self) -> Option<u64> {
        let ends = self.log.iter().map(|file| *file.revisions.end());
        ends.chain(self.backup.iter().map(|backup| backup.revision)).max()
    }

    /// Returns a revision near the end of the bucket's log. A later listing that starts there finds the
    /// end with a single request.
    pub(super) fn near_end(&self) -> Option<u64> {
        self.log.last().map(|file| *file.revisions.start()).or_else(|| self.end())
    }

    pub(super) fn claim_state(&self) -> ClaimState {
        if self.claims.histories.is_empty() && self.has_later_backups {
            return ClaimState::Superseded;
        }
        self.claims.state_of(self.incarnation)
    }

    /// Returns the greatest fencing token that a leader has used for uploading this cluster
    /// incarnation's log. Looks at both the claim files and the uploaded log files.
    pub(super) fn writer(&self) -> Option<Writer> {
        self.claims.writer_of(self.incarnation).max(self.last_uploader())
    }

    /// Returns whether the leader with the greatest fencing token has claimed it but uploaded nothing
    /// yet, and so may still withdraw its claim.
    pub(super) fn is_writer_undecided(&self) -> bool {
        self.writer() > self.last_uploader()
    }

    fn last_uploader(&self) -> Option<Writer> {
        self.log.iter().filter_map(|file| file.writer).max()
    }

    /// Returns why the node's data is out of date, if it is. Fails if the bucket is ahead of the node
    /// and there is no quorum to catch up with.
    pub(super) async fn conflict(&self, node: &Node) -> Result<Option<Conflict>, BackupError> {
        if self.claim_state() == ClaimState::Superseded {
            return Ok(Some(Conflict::Superseded));
        }
        let Some(end) = self.end() else { return Ok(None) };
        if end > node.applied().revision.get() {
            // Catch up with the cluster after listing the bucket, so that the node has applied
            // everything that its own leaders uploaded.
            let applied = node.linearize().await?.get();
            if end > applied {
                return Ok(Some(Conflict::Diverged(format!(
                    "its data ends at revision {applied}, but its bucket has revision {end}"
                ))));
            }
        }
        // Compare the entries too: the node's log may be as long as the bucket's, but have diverged from it.
        for file in self.log.iter().rev().take(COMPARED_FILES_MAX) {
            match node.differs_from_log_file(file.clone()).await? {
                None => {}
                Some(false) => break,
                Some(true) => {
                    let last = file.revisions.end();
                    return Ok(Some(Conflict::Diverged(format!(
                        "its bucket has other changes than its data at revision {last}"
                    ))));
                }
            }
        }
        Ok(None)
    }
}

impl SharedBucket {
    /// Returns the conflict between this bucket and the data of `node` that would force the shop to
    /// close, if there is one.
    pub(crate) async fn conflict(&self, node: &Node) -> Result<Option<Conflict>, BackupError> {
        BucketListing::of(self, node).await?.conflict(node).await
    }

    /// Returns whether a scheduled backup of the state at `revision` should be uploaded. Fails if the
    /// bucket has a later state of the shop, which the leader may not have noticed yet.
    ///
    /// A backup must be consistent with the log in the bucket, and one from a cloned host might not be.
    /// So if `awaits_log` is set, this first waits for the leader to upload the log up to `revision`.
    /// Returns `false` if nothing has changed since the end of the bucket's log: the leader then uploads
    /// nothing, and no backup is needed either.
    pub(super) async fn takes_backup(
        &self,
        node: &Node,
        revision: u64,
        awaits_log: bool,
    ) -> Result<bool, BackupError> {
        let deadline = Instant::now() + LOG_WAIT_TIME;
        loop {
            let listing = BucketListing::of(self, node).await?;
            if listing.claim_state() == ClaimState::Superseded {
                return Err(BackupError::Outdated);
            }
            // Allow the backup without comparing this node's log with the bucket's. A node without a
            // leader cannot make that comparison, but it may hold the last copy of the data.
            if !node.may(Activity::Serve) {
                return Ok(true);
            }
            if listing.conflict(node).await?.is_some() {
                return Err(BackupError::Outdated);
            }
            let Some(end) = listing.end() else { return Ok(true) };
            if !awaits_log || listing.backup.is_none() || end >= revision {
                return Ok(true);
            }
            if !has_change(node, end, revision).await? {
                return Ok(false);
            }
            // After `LOG_WAIT_TIME`, stop waiting for the leader's log upload and make the backup
            // anyway, because the leader may be unable to upload.
            if Instant::now() >= deadline {
                return Ok(true);
            }
            sleep(LOG_WAIT_PERIOD).await;
        }
    }
}
