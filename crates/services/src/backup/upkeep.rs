//! The leader's hourly maintenance of the backup bucket: it looks for gaps in the log, and deletes what
//! has expired. These listings can be long, so they run concurrently with the log uploads, and no
//! external call waits for them.

use std::convert::Infallible;
use std::time::Duration;

use firstcome_domain::Millis;
use firstcome_raft::Node;
use firstcome_storage::log_archive::FileName;
use tokio::time::sleep;

use super::bucket::Listing;
use super::shared::SharedBucket;
use super::shop_files::reach;
use super::{BackupError, Backups, millis};

const PERIOD: Duration = Duration::from_secs(1);
/// The longest time between two maintenance passes over the backup bucket.
const INTERVAL_MAX: Duration = Duration::from_hours(1);
/// The longest time until a failed maintenance pass is retried.
const RETRY_TIME: Duration = Duration::from_mins(1);

/// Checks the bucket's log for gaps and deletes its expired files, first at once and then at regular
/// intervals. Never returns.
pub(super) async fn run(backups: &Backups, node: &Node, bucket: &SharedBucket) -> Infallible {
    let interval = backups.options.log_keep.min(INTERVAL_MAX);
    loop {
        let mut pause = interval;
        if let Err(error) = pass(backups, node, bucket).await {
            tracing::warn!(%error, "cannot check and expire the log in {bucket:?}");
            pause = pause.min(RETRY_TIME);
        }
        let due_at = node.log_time().plus(millis(pause));
        while node.log_time() < due_at {
            sleep(PERIOD).await;
        }
    }
}

async fn pass(backups: &Backups, node: &Node, bucket: &SharedBucket) -> Result<(), BackupError> {
    let own = node.incarnation();
    let files = bucket.files();
    let applied = node.applied().revision.get();
    let saved = files.backups().await?.into_iter().filter(|backup| backup.id.incarnation == own);
    let Some(saved) = saved.map(|backup| backup.revision).max() else {
        backups.want_backup(applied);
        return Ok(());
    };

    let log = files.log_from(own, saved).await?;
    let end = log.iter().map(|file| *file.revisions.end()).max().unwrap_or(saved);
    if reach(&log, saved) < end {
        backups.want_backup(end.min(applied));
    }

    let limit = node.log_time().plus(-millis(backups.options.log_keep));
    expire_log(backups, bucket, (own, saved), limit).await?;
    // Delete the files with which earlier leaders claimed the right to upload the log. Each leader
    // leaves one behind, and they would lengthen the listing of claim files that follows every upload.
    if let Some(writer) = log.iter().filter_map(|file| file.writer).max() {
        for (incarnation, earlier) in bucket.claims().await?.writers {
            if (incarnation, earlier) < (own, writer) {
                bucket.remove_writer(incarnation, earlier).await?;
            }
        }
    }
    Ok(())
}

/// Deletes the bucket's log files that are older than `limit`, including those from before a restore or
/// recovery.
///
/// `own` is this cluster's incarnation, and `saved` is the log index of its newest backup. An expired
/// file with later entries is kept, because a restore from that backup needs it. In that case a new
/// backup is requested.
async fn expire_log(
    backups: &Backups,
    bucket: &SharedBucket,
    (own, saved): (u32, u64),
    limit: Millis,
) -> Result<(), BackupError> {
    let files = bucket.files();
    let is_kept = |file: &FileName| file.time >= limit;
    for incarnation in files.logged_histories().await? {
        for file in files.log_until(incarnation, Listing::All, is_kept).await? {
            if is_kept(&file) {
                break;
            }
            if incarnation == own && *file.revisions.end() > saved {
                backups.want_backup(*file.revisions.end());
                break;
            }
            bucket.bucket.remove(&files.log_name(incarnation, &file)).await?;
        }
    }
    Ok(())
}
