//! Notices that a lone voter was set back, from a backup or a log archive that is ahead of its log.
//!
//! The node then starts closed: it answers reads and logins, and refuses every other command. That is
//! recorded, because its log would soon grow past them. A restore or `recover` ends it.

use std::path::Path;
use std::time::Duration;

use firstcome_fault::{Bug, armed};
use firstcome_storage::backup::Backup;
use firstcome_storage::log_archive::Archive;
use firstcome_storage::{Error, Identity};

use super::leave;
use crate::core::{Core, files};
use crate::interface::fatal::DamageKind;

/// The backups may be on a network disk that is gone.
const SEARCH_TIME: Duration = Duration::from_secs(10);

/// Closes the shop if it is out of date. This must run before the node stands for election.
pub(crate) async fn check(core: &Core) -> Result<(), Error> {
    let (options, identity) = (&core.options, core.identity.clone());
    let (backups, archive) = (options.backup_dir.clone(), options.archive.dir.clone());
    if (backups.is_empty() && archive.is_empty()) || armed(Bug::LaterBackupIgnored) {
        return Ok(());
    }
    let voters = core
        .raft
        .with_raft_state(|it| it.membership_state.effective().voter_ids().collect::<Vec<_>>());
    if !voters.await.is_ok_and(|voters| voters == [core.id()]) {
        return Ok(());
    }
    let search = files::spawn_blocking(move || {
        newest_backup(&backups, &identity).max(end_of_archive(&archive, &identity))
    });
    let Ok(Ok(Some((revision, copy)))) = tokio::time::timeout(SEARCH_TIME, search).await else {
        return Ok(());
    };
    let last = core.log.last_index().unwrap_or(0).max(core.applied.get());
    if revision > last {
        let why = format!(
            "the shop is closed, because its data ends at revision {last}, but {copy} has \
             revision {revision}"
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

/// Returns the highest revision among the backups of this node's history, and names that backup.
fn newest_backup(dir: &str, own: &Identity) -> Option<(u64, String)> {
    let files = std::fs::read_dir(dir).ok()?.flatten().map(|entry| entry.path());
    let revisions = files.filter(|file| file.is_file()).filter_map(|file| {
        let head = Backup::open(&file, None).ok()?.head().clone();
        let is_own = head.cluster_uuid == own.cluster_uuid && head.incarnation == own.incarnation;
        is_own.then(|| (head.revision, format!("the backup {}", file.display())))
    });
    revisions.max()
}

/// Returns the last revision of this node's history in the log archive, and names that archive.
fn end_of_archive(dir: &str, own: &Identity) -> Option<(u64, String)> {
    let archive =
        Archive::open(Path::new(dir), &own.cluster_uuid, own.incarnation, None).ok()??;
    Some((archive.last_revision()?, format!("the log archive {dir}")))
}
