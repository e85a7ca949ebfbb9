//! Notices that a lone voter was set back, from a backup or a log archive that is ahead of its log.
//!
//! The node then closes: it answers reads and logins, and refuses every other command. That is
//! recorded, because its log would soon grow past them. A restore or `recover` ends it.
//!
//! The copies may be on a network disk that is slow or not mounted yet, and an empty mount point looks
//! like a directory without backups. So the search is repeated for as long as the node runs.

use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use std::{fs, io};

use firstcome_fault::{Bug, armed};
use firstcome_storage::backup::Backup;
use firstcome_storage::log_archive::Archive;
use firstcome_storage::{Error, Identity};

use super::leave;
use crate::core::options::Options;
use crate::core::{Core, files};
use crate::interface::fatal::DamageKind;
use crate::interface::mode::Mode;

/// How long the start waits for the first search.
const SEARCH_TIME: Duration = Duration::from_secs(10);
/// The pause between later searches doubles from the first of these to the second.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(8);

/// A backup, or the end of the log archive.
struct SavedState {
    revision: u64,
    /// The log time at that revision, or a later time, in ms since 1970.
    time_ms: i64,
    /// What it is and where, for the alarm.
    name: String,
}

/// The result of a search for this node's history in `backup.dir` and the log archive.
#[derive(Default)]
struct Search {
    found: Vec<SavedState>,
    /// The directories that could not be read, each with its error.
    failures: Vec<String>,
}

/// Closes the shop if it is out of date. This must run before the node stands for election.
pub(crate) async fn check(core: &Arc<Core>) -> Result<(), Error> {
    if !applies(core).await {
        return Ok(());
    }
    let search = tokio::time::timeout(SEARCH_TIME, search(core)).await;
    let Search { found, failures } = search.unwrap_or_else(|_| Search {
        found: Vec::new(),
        failures: vec![format!("their directory did not respond within {SEARCH_TIME:?}")],
    });
    for failure in failures {
        tracing::warn!(
            "cannot compare this node's data with its backups yet, and will try again: {failure}"
        );
    }
    let start = core.clearance.index_at_start;
    close_if_any(core, found.iter().filter(|saved| saved.revision > start))
}

/// Repeats the search until it closes the shop, or the node is no longer the only voter.
///
/// By then the node has saved later revisions itself, and its log may have grown past those that it
/// lost. Log time tells the two apart: it never goes back, so whatever this process saves after its
/// first command is at least as late as that command.
pub(crate) async fn keep_checking(core: Arc<Core>) {
    let first_command = OnceLock::new();
    let search_repeatedly = async {
        let mut pause = PAUSE_MIN;
        while !core.is_in(Mode::Stale) && applies(&core).await {
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(PAUSE_MAX);
            let Search { found, .. } = search(&core).await;
            // Another voter may have joined meanwhile, and be ahead of this one.
            if !applies(&core).await {
                return;
            }
            let last = core.log.last_index().unwrap_or(0).max(core.applied.get());
            let is_lost = |saved: &&SavedState| match first_command.get() {
                _ if saved.revision > last => true,
                Some(&(revision, time_ms)) => saved.revision >= revision && saved.time_ms < time_ms,
                None => false,
            };
            if let Err(error) = close_if_any(&core, found.iter().filter(is_lost)) {
                core.fatal.set_storage(&error);
            }
        }
    };
    let note_first_command = async {
        _ = first_command.set(wait_for_first_command(&core).await);
        std::future::pending::<()>().await;
    };
    tokio::select! {
        biased;
        () = search_repeatedly => {}
        () = note_first_command => {}
    }
}

/// Waits until this process has applied a command that was made after its start. Returns the applied
/// revision, and the log time in ms.
async fn wait_for_first_command(core: &Core) -> (u64, i64) {
    let started_at = core.clock.now();
    loop {
        let applied = core.state.applied();
        if applied.index() > core.clearance.index_at_start && applied.now >= started_at {
            return (applied.index(), applied.now.get());
        }
        core.applied.reached(applied.index() + 1).await;
    }
}

/// Returns whether this node is the only voter, and has a place to search.
async fn applies(core: &Core) -> bool {
    let Options { backup_dir, archive, .. } = &core.options;
    if (backup_dir.is_empty() && archive.dir.is_empty()) || armed(Bug::LaterBackupIgnored) {
        return false;
    }
    let voters = core
        .raft
        .with_raft_state(|it| it.membership_state.effective().voter_ids().collect::<Vec<_>>());
    voters.await.is_ok_and(|voters| voters == [core.id()])
}

/// Closes the shop and records that, if there is any state that this node has lost.
fn close_if_any<'s>(core: &Core, lost: impl Iterator<Item = &'s SavedState>) -> Result<(), Error> {
    let Some(SavedState { revision, name, .. }) = lost.max_by_key(|it| it.revision) else {
        return Ok(());
    };
    let start = core.clearance.index_at_start;
    let why = format!(
        "the shop is closed, because its data ended at revision {start} when it started, but {name} \
         has revision {revision}"
    );
    core.health.set_stale(why.clone());
    let options = &core.options;
    let record =
        leave::record(options, (DamageKind::Stale, why), core.roster(), leave::now_ms(options));
    record.write(&*options.disk, &options.data_dir)
}

/// Lists the saved states of this node's history. It may wait for a disk without a limit.
async fn search(core: &Arc<Core>) -> Search {
    let core = Arc::clone(core);
    let search = files::spawn_blocking(move || {
        let Options { backup_dir, archive, .. } = &core.options;
        let mut search = Search::default();
        if !backup_dir.is_empty() {
            match backups(backup_dir, &core.identity) {
                Ok(backups) => search.found = backups,
                Err(error) => search.failures.push(format!("{backup_dir}: {error}")),
            }
        }
        if !archive.dir.is_empty() {
            match end_of_archive(&archive.dir, &core.identity) {
                Ok(end) => search.found.extend(end),
                Err(error) => search.failures.push(error.to_string()),
            }
        }
        search
    });
    search.await.unwrap_or_default()
}

/// Lists the backups of this node's history in a directory. It skips files that are not backups.
fn backups(dir: &str, own: &Identity) -> io::Result<Vec<SavedState>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir)? {
        let file = entry?.path();
        if !file.is_file() {
            continue;
        }
        let Ok(backup) = Backup::open(&file, None) else { continue };
        let head = backup.head();
        if head.cluster_uuid == own.cluster_uuid && head.incarnation == own.incarnation {
            let name = format!("the backup {}", file.display());
            found.push(SavedState { revision: head.revision, time_ms: head.log_time_ms, name });
        }
    }
    Ok(found)
}

/// Returns the end of this node's history in the log archive, or `None` if it has none of it.
fn end_of_archive(dir: &str, own: &Identity) -> Result<Option<SavedState>, Error> {
    let archive = Archive::open(Path::new(dir), &own.cluster_uuid, own.incarnation, None)?;
    let Some(archive) = archive else { return Ok(None) };
    let end = archive.last_revision().zip(archive.newest());
    let name = format!("the log archive {dir}");
    Ok(end.map(|(revision, time)| SavedState { revision, time_ms: time.get(), name }))
}
