//! Log compaction: moves the snapshot mark, and purges the log behind it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use openraft::async_runtime::WatchReceiver;

use crate::core::Core;
use crate::recovery::log_archive;

/// Compacts the log whenever enough entries or time have passed: moves the snapshot mark and purges
/// older entries, with a margin for slow followers.
pub(crate) async fn run(core: Arc<Core>) {
    let options = &core.options;
    let period = options.snapshot_interval.min(Duration::from_secs(1));
    let mut marked_at = Instant::now();
    loop {
        core.next_period(period).await;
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

/// Asks Raft for a new snapshot mark, and to purge up to the last durable checkpoint once the mark
/// is there. Keeps the retained entries, those that are not archived yet, and those that snapshot
/// receivers still need.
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
