//! Notices that a lone voter was set back, from a backup that is ahead of its log.
//!
//! The node then starts closed: it answers reads and logins, and refuses every other command. That is
//! recorded, because its log would soon grow past the backup. A restore or `recover` ends it.

use std::path::PathBuf;
use std::time::Duration;

use firstcome_fault::{Bug, armed};
use firstcome_storage::backup::Backup;
use firstcome_storage::{Error, Identity};

use super::leave;
use crate::core::{Core, files};
use crate::interface::fatal::DamageKind;

/// The backups may be on a network disk that is gone.
const SEARCH_TIME: Duration = Duration::from_secs(10);

/// Closes the shop if it is out of date. This must run before the node stands for election.
pub(crate) async fn check(core: &Core) -> Result<(), Error> {
    let (options, identity) = (&core.options, core.identity.clone());
    let dir = options.backup_dir.clone();
    if dir.is_empty() || armed(Bug::LaterBackupIgnored) {
        return Ok(());
    }
    let voters = core
        .raft
        .with_raft_state(|it| it.membership_state.effective().voter_ids().collect::<Vec<_>>());
    if !voters.await.is_ok_and(|voters| voters == [core.id()]) {
        return Ok(());
    }
    let search = files::spawn_blocking(move || newest_backup(&dir, &identity));
    let Ok(Ok(Some((revision, file)))) = tokio::time::timeout(SEARCH_TIME, search).await else {
        return Ok(());
    };
    let last = core.log.last_index().unwrap_or(0).max(core.applied.get());
    if revision > last {
        let why = format!(
            "the shop is closed, because its data ends at revision {last}, but the backup {} has \
             revision {revision}",
            file.display()
        );
        let record = leave::record(
            options,
            (DamageKind::Stale, why.clone()),
            core.roster(),
            leave::now_ms(options),
        );
        record.write(&*options.disk, &options.data_dir)?;
        core.health.set_stale(why);
    }
    Ok(())
}

/// Returns the highest revision among the backups of this node's history, and its file.
fn newest_backup(dir: &str, own: &Identity) -> Option<(u64, PathBuf)> {
    let files = std::fs::read_dir(dir).ok()?.flatten().map(|entry| entry.path());
    let revisions = files.filter(|file| file.is_file()).filter_map(|file| {
        let head = Backup::open(&file, None).ok()?.head().clone();
        let is_own = head.cluster_uuid == own.cluster_uuid && head.incarnation == own.incarnation;
        is_own.then_some((head.revision, file))
    });
    revisions.max()
}
