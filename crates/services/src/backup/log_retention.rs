//! Deletes the log in the bucket when it is older than `backup.archive_keep`.

use std::io;
use std::time::Duration;

use firstcome_domain::Millis;
use firstcome_raft::Node;
use tokio::time::sleep;

use super::bucket::Listing;
use super::shared::SharedBucket;
use super::{Backups, millis};

const PERIOD: Duration = Duration::from_secs(1);
/// The longest time between two passes.
const INTERVAL_MAX: Duration = Duration::from_hours(1);

/// Deletes expired files regularly, once this node has compared itself with the bucket. Never returns.
pub(super) async fn run(backups: &Backups, node: &Node, bucket: &SharedBucket) {
    let keep = backups.options.log_keep;
    let mut due_at = Millis::default();
    loop {
        sleep(PERIOD).await;
        let now = node.log_time();
        if now < due_at || !backups.gate.has_covered() {
            continue;
        }
        due_at = now.plus(millis(keep.min(INTERVAL_MAX)));
        if let Err(error) = prune(backups, node, bucket, now.plus(-millis(keep))).await {
            tracing::warn!(%error, "cannot remove the old log from {:?}", bucket.bucket);
        }
    }
}

/// Deletes the files of all histories from before `limit`. The newest backup needs the files after it,
/// so those stay, and another backup is asked for.
async fn prune(
    backups: &Backups,
    node: &Node,
    bucket: &SharedBucket,
    limit: Millis,
) -> io::Result<()> {
    let (files, own) = (bucket.files(node), node.incarnation());
    let saved = files.backups().await?.into_iter().filter(|it| it.id.incarnation == own);
    let Some(saved) = saved.map(|it| it.revision).max() else { return Ok(()) };
    for incarnation in files.logged_histories().await? {
        loop {
            let page = files.log(incarnation, Listing::FirstPage).await?;
            let mut removed = 0;
            for file in page.iter().take_while(|it| it.time < limit) {
                if incarnation == own && *file.revisions.end() > saved {
                    backups.want_backup(*file.revisions.end());
                    break;
                }
                bucket.bucket.remove(&files.log_name(incarnation, file)).await?;
                removed += 1;
            }
            if removed == 0 || removed < page.len() {
                break;
            }
        }
    }
    Ok(())
}
