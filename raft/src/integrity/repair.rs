//! Repair: a damaged node has its member id removed, moves its files aside, and joins again.
//!
//! This one way covers every file and every kind of damage. Single blocks cannot be fetched from a
//! peer, because the files of two nodes are not the same bytes. And a node that may have forgotten a
//! vote must never vote under that id again. No file is touched before a majority without this node
//! has committed its removal, which proves that the others have every confirmed entry.

use std::time::Duration;

use firstcome_storage::dir::{self, quarantine};
use firstcome_storage::inspect::LogFiles;
use firstcome_storage::{Error, codec};

use super::calls::{self, Call};
use super::leave;
use crate::core::options::{JoinOptions, Options};
use crate::core::{Core, files};
use crate::format::stored::LogId;
use crate::interface::fatal::{DamageKind, exit};
use crate::interface::result::StartError;
use crate::network::protocol::{RepairStep, Roster};
use crate::recovery::damage::{DamageRecord, Stage};

const RETRY_PAUSE: Duration = Duration::from_millis(250);
const CATCH_UP_PAUSE: Duration = Duration::from_millis(50);

/// Continues a recorded repair before the node opens its files, and changes `options` so that it
/// joins. Waits for as long as there is no majority. Returns the record that still applies, if any.
pub(crate) async fn resume(options: &mut Options) -> Result<Option<DamageRecord>, StartError> {
    let (disk, path) = (options.disk.clone(), options.data_dir.clone());
    let Some(mut record) = DamageRecord::read(&*disk, &path)? else { return Ok(None) };
    if record.name != options.name {
        let detail = format!("it belongs to node {}, not {}", record.name, options.name);
        return Err(Error::Foreign { path, detail }.into());
    }
    if record.kind == DamageKind::Stale {
        return Ok(Some(record));
    }
    let _lock = dir::take_lock(&*disk, &path)?;
    if record.stage == Stage::Found {
        if !leave::may_repair(options, &record).await {
            if record.kind != DamageKind::Corrupt || dir::read_identity(&*disk, &path).is_err() {
                return Err(StartError::Failed { code: exit::CORRUPT, reason: record.reason });
            }
            // The operator may have put the file right. If not, this start finds the damage again.
            DamageRecord::remove(&*disk, &path)?;
            return Ok(None);
        }
        record.roster = wait_for(RepairStep::Confirm, options, &record).await?;
        record.roster.node_id.ok_or(StartError::Removed)?;
        (record.stage, record.at_ms) = (Stage::Leaving, record.at_ms.max(leave::now_ms(options)));
        record.write(&*disk, &path)?;
    }
    if record.stage == Stage::Leaving {
        wait_for(RepairStep::Remove, options, &record).await?;
        record.stage = Stage::Moving;
        record.write(&*disk, &path)?;
    }
    if record.stage == Stage::Moving {
        let folder = quarantine::folder(&path, record.at_ms);
        tracing::warn!(folder = %folder.display(), "repair: moving the old files aside");
        quarantine::move_files(&*disk, &path, record.at_ms)
            .map_err(|source| Error::Io { path: folder, source })?;
        record.stage = Stage::Joining;
        record.write(&*disk, &path)?;
    }
    // A learner may have been on its way to becoming a voter.
    let as_learner =
        record.roster.is_learner() && options.join.as_ref().is_none_or(|it| it.as_learner);
    options.join =
        Some(JoinOptions { peers: calls::addresses(options, &record.roster), as_learner });
    options.bootstrap = false;
    Ok(Some(record))
}

/// If the node is being repaired, waits until it has applied the log up to its own joining, or has
/// failed. Buyers still reach its address, and must not be answered from an empty shop.
pub(crate) async fn catch_up(core: &Core) {
    let is_repairing = core.health.repair.lock().is_some();
    let has_joined = || {
        core.meta().is_ok_and(|it| it.stored_membership().nodes().any(|(id, _)| *id == core.id()))
    };
    while is_repairing && !has_joined() && core.fatal.first().is_none() {
        core.options.starting.waits_for("it is copying the shop's data for its repair".to_owned());
        tokio::time::sleep(CATCH_UP_PAUSE).await;
    }
}

/// Asks the peers for a step of the repair until a majority has confirmed it, and returns the members
/// that they report. Fails if the cluster was restored or recovered without this node.
async fn wait_for(
    step: RepairStep,
    options: &Options,
    record: &DamageRecord,
) -> Result<Roster, StartError> {
    let text = format!(
        "{}; it repairs itself once the other nodes have a majority with all confirmed changes",
        record.reason
    );
    tracing::warn!(?step, "repair: {text}");
    options.starting.waits_for(format!("its data is damaged: {text}"));
    let (damage, committed) = (Some((record.kind, text)), committed_mark(options).await);
    let call = Call { options, roster: &record.roster, damage, committed };
    loop {
        // Every peer must hear what this node remembers of it, before any of them confirms a step.
        call.report().await;
        match call.confirmed(step).await {
            Some(roster)
                if record.roster.cluster.is_none() || roster.cluster == record.roster.cluster =>
            {
                return Ok(roster);
            }
            Some(_) => {
                let reason = "the cluster was recovered without this node: move its data directory \
                              away, and let it join";
                return Err(StartError::Failed { code: exit::IDENTITY, reason: reason.to_owned() });
            }
            None => tokio::time::sleep(RETRY_PAUSE).await,
        }
    }
}

/// Returns the last committed entry according to the node's own log, or `None` if that cannot be read.
async fn committed_mark(options: &Options) -> Option<LogId> {
    let (disk, path) = (options.disk.clone(), options.data_dir.clone());
    let read = move || codec::decode(LogFiles::open(&*disk, &path).ok()?.committed()?).ok();
    files::spawn_blocking(read).await.ok()?
}
