//! Log compaction: periodically advances Raft's snapshot position, and purges the log behind it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use openraft::async_runtime::WatchReceiver;

use crate::core::Core;
use crate::interface::fatal::DamageKind;
use crate::interface::status::COMMAND_SKIPPED;
use crate::recovery::log_archive;

/// Compacts the log whenever enough entries or time have passed: advances Raft's snapshot position and
/// purges older entries, with a margin for slow followers.
pub(crate) async fn run(core: Arc<Core>) {
    let options = &core.options;
    let period = options.snapshot_interval.min(Duration::from_secs(1));
    let mut marked_at = Instant::now();
    // With `skip_failed_commands`, a command that panics while it is applied is skipped, and its entry
    // is then purged from the log. The previous process may have died between the two steps, so also
    // purge everything that was applied before this start.
    let skipped_before = if options.skip_failed_commands { Some(core.applied.get()) } else { None };
    loop {
        core.next_period(period).await;
        if purge_damage(&core).await.and(purge_skipped(&core, skipped_before).await).is_err() {
            return;
        }
        let applied = core.applied.get();
        let marked = core.leadership.metrics().borrow_watched().snapshot.map_or(0, |id| id.index);
        let new = applied.saturating_sub(marked);
        let by_time = new > 0 && marked_at.elapsed() >= options.snapshot_interval;
        if new < options.snapshot_entries && !by_time {
            continue;
        }
        marked_at = Instant::now();
        if mark_and_purge(&core).await.is_err() {
            return;
        }
    }
}

/// Purges the log up to the end of its damaged files, but only entries that a verified checkpoint
/// covers. Stops the node if a damaged entry has not been applied yet.
async fn purge_damage(core: &Arc<Core>) -> Result<(), ()> {
    let Some(upto) = core.log.end_of_damage() else { return Ok(()) };
    if let Some(index) = core.log.last_unreadable()
        && core.wait_index(index, core.options.patience()).await.is_err()
    {
        let why = format!("the log is damaged at entry {index}, which is not applied yet");
        core.fatal.set_damage(DamageKind::Corrupt, why);
        return Err(());
    }
    if core.options.starting.checking().is_some() {
        return Ok(());
    }
    if !core.options.archive.dir.is_empty() {
        log_archive::flush(core).await;
    }
    core.log.restate();
    core.raft.trigger().snapshot().await.map_err(drop)?;
    core.raft.trigger().purge_log(upto).await.map_err(drop)
}

/// Reports a command that was skipped because applying it panicked, and purges the log up to that entry.
/// Otherwise a node running a release with the bug fixed could replay the command later, and end up with
/// different data than the others.
async fn purge_skipped(core: &Core, before_start: Option<u64>) -> Result<(), ()> {
    let skipped = core.applied.history.last_skipped();
    let why = skipped
        .map(|index| format!("a bug in the rules made it skip the command at revision {index}"));
    core.health.set_condition(COMMAND_SKIPPED, why);
    let upto = log_archive::purgeable(core, skipped.max(before_start).unwrap_or(0));
    if upto <= core.log.purged().map_or(0, |mark| mark.index) {
        return Ok(());
    }
    core.raft.trigger().snapshot().await.map_err(drop)?;
    core.raft.trigger().purge_log(upto).await.map_err(drop)
}

/// Asks Raft for a new snapshot, and then to purge the log up to the last durable checkpoint. Keeps the
/// last `retain_entries` entries before that checkpoint, those not yet copied to the log archive, and
/// those that a member still needs after the snapshot that it is being sent.
pub(crate) async fn mark_and_purge(core: &Core) -> Result<(), ()> {
    core.raft.trigger().snapshot().await.map_err(drop)?;
    let saved = core.state.checkpointed().revision.map_or(0, firstcome_domain::Revision::get);
    let upto = log_archive::purgeable(core, saved.saturating_sub(core.options.retain_entries));
    let upto = {
        let metrics = core.leadership.metrics().borrow_watched();
        let matched = |id| {
            let log_id = metrics.replication.as_ref()?.get(&id)?;
            Some(log_id.map_or(0, |log_id| log_id.index))
        };
        core.transfers.purgeable(upto, core.options.chunk_timeout, matched)
    };
    if upto > 0 {
        core.raft.trigger().purge_log(upto).await.map_err(drop)?;
    }
    Ok(())
}
