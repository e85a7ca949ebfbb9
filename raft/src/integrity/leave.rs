//! What a node does once it has failed: it records the damage, tells its peers, and decides between an
//! exit and a repair. The repair runs in a new process, which has none of the old files open.

use std::time::Duration;

use firstcome_storage::Error;
use firstcome_storage::dir::{self, IdentityState, bad_blocks, quarantine};

use super::calls::Call;
use crate::core::health::AwaitedVote;
use crate::core::options::Options;
use crate::core::{Core, clock, files};
use crate::interface::fatal::{DamageKind, exit, storage_exit_code};
use crate::interface::mode::Mode;
use crate::interface::result::StartError;
use crate::membership::{bootstrap, promotion};
use crate::network::memory::Remembered;
use crate::network::protocol::Roster;
use crate::recovery::damage::{DamageRecord, Stage};

/// The least time between two repairs of a node. A disk that fails more often should be replaced.
const REPAIR_PAUSE_MS: i64 = 24 * 3_600_000;
/// The time limit for searching the node's files for unreadable blocks after an I/O error. A failing
/// disk may not respond at all.
const BAD_BLOCK_SEARCH_TIME: Duration = Duration::from_mins(1);

/// Handles the fatal error of a running node. Returns whether the next start will repair it.
pub(crate) async fn after_failure(core: &Core) -> bool {
    let is_due = record_failure(core).await;
    // If an earlier repair was still under way, recreate the marker file that makes this node ask to
    // become a voter again. The new damage may have destroyed that file.
    if is_due
        && core.is_in(Mode::Repairing)
        && let Err(error) = promotion::intend(&core.options, AwaitedVote::Regained)
    {
        tracing::error!(?error, "cannot record that this node is meant to be a voter");
    }
    is_due
}

/// Records the damage behind a running node's fatal error, if there is any. Returns whether the node
/// may repair it.
async fn record_failure(core: &Core) -> bool {
    let Some((exit_code, reason)) = core.fatal.first() else { return false };
    let now_ms = core.clock.now().get();
    if exit_code == exit::REMOVED {
        return after_removal(&core.options, core.roster(), now_ms).await;
    }
    if exit_code == exit::IO && core.options.repair {
        core.quarantine().await;
        return after_io_error(&core.options, core.roster(), now_ms).await;
    }
    let Some(kind) = core.fatal.damage() else { return false };
    let record = record(&core.options, (kind, reason), core.roster(), now_ms);
    if kind != DamageKind::Corrupt {
        // Save the damage record first. Unlike a corrupt file, the other kinds of damage may leave no
        // trace that the next start could detect.
        save(&core.options, &record);
        // Also mark the node as diverged in its identity file. It then stays out even if the
        // damage record could not be saved.
        core.forbid_restart(IdentityState::Diverged);
    }
    core.quarantine().await;
    decide_repair(&core.options, &record).await
}

/// Records the damage that made a start fail, if the node may repair it, and then returns
/// [`StartError::RepairDue`]. Otherwise returns `error` unchanged.
pub(crate) async fn after_failed_start(options: &Options, error: StartError) -> StartError {
    let disk = &*options.disk;
    let path = &options.data_dir;
    let has_wrong_checksum = dir::has_wrong_checksum(disk, path);
    let identity = if has_wrong_checksum { None } else { dir::read_identity(disk, path).ok() };
    let code = match &error {
        StartError::Storage(error) => storage_exit_code(error),
        StartError::Failed { code, .. } => *code,
        StartError::Removed => exit::REMOVED,
        _ => return error,
    };
    let remembered = Remembered::read(disk, path).map(|it| it.roster);
    let mut roster = remembered.clone().unwrap_or_else(|| configured_roster(options));
    let remembered_name = roster.node_id.and_then(|id| Some(&roster.members.get(&id)?.name));
    if identity
        .as_ref()
        .map(|it| &it.name)
        .or(remembered_name)
        .is_some_and(|it| *it != options.name)
    {
        return error;
    }
    if let Some(identity) = &identity {
        roster.cluster = Some((identity.cluster_uuid.clone(), identity.incarnation));
        roster.node_id = Some(identity.node_id);
    }
    // Treat two more errors as damage: an identity mismatch if `node.json` has a wrong checksum, and an
    // empty directory if the node is known to have had data.
    let is_emptied =
        matches!(error, StartError::Storage(Error::Empty { .. })) && remembered.is_some();
    let is_damage =
        code == exit::CORRUPT || (code == exit::IDENTITY && has_wrong_checksum) || is_emptied;
    let is_active = identity.is_none_or(|it| it.state == IdentityState::Active);
    let is_due = if code == exit::REMOVED {
        after_removal(options, roster, now_ms(options)).await
    } else if code == exit::IO && options.repair && is_active {
        after_io_error(options, roster, now_ms(options)).await
    } else if is_damage && is_active {
        let record =
            record(options, (DamageKind::Corrupt, error.to_string()), roster, now_ms(options));
        decide_repair(options, &record).await
    } else {
        false
    };
    if is_due { StartError::RepairDue(error.to_string()) } else { error }
}

/// After an I/O error, checks whether one of the node's files has a bad disk block, which no restart
/// would fix. If so, and the node may repair itself, writes a damage record and returns `true`. Returns
/// `false` after any other I/O error, such as a full disk.
async fn after_io_error(options: &Options, roster: Roster, now_ms: i64) -> bool {
    let disk = options.disk.clone();
    let path = options.data_dir.clone();
    let search = files::spawn_blocking(move || bad_blocks::find(&*disk, &path));
    let Ok(Ok(Some(Error::Io { path, source }))) =
        tokio::time::timeout(BAD_BLOCK_SEARCH_TIME, search).await
    else {
        return false;
    };
    let reason = format!("the disk cannot read {}: {source}", path.display());
    let record = record(options, (DamageKind::Corrupt, reason), roster, now_ms);
    may_repair(options, &record).await && save(options, &record)
}

/// Handles the discovery that this node's member id was removed from the cluster. Records a repair and
/// returns `true` if the node should restart and rejoin instead of exiting. That is the case if a repair
/// is already under way, or if its disk was rolled back to a time before its last repair.
async fn after_removal(options: &Options, roster: Roster, now_ms: i64) -> bool {
    if !options.repair {
        return false;
    }
    // The node was removed while it was rejoining, so restart the repair. This normally happens because
    // the cluster removes a learner whose join was interrupted. An operator may have removed the node on
    // purpose, though, so the repair checks with the peers before it moves any file again.
    if let Ok(Some(record)) = DamageRecord::read(&*options.disk, &options.data_dir)
        && record.stage == Stage::Joining
    {
        let at_ms = now_ms.max(record.at_ms + 1);
        return save(options, &DamageRecord { stage: Stage::Moving, at_ms, ..record });
    }
    let known = Call { options, roster: &roster, damage: None, committed: None }.report().await;
    let Some(later) = known.into_iter().find(|it| it.node_id > roster.node_id) else {
        return false;
    };
    let reason = "its disk was set back to a time before it last joined the cluster";
    let record = record(options, (DamageKind::Forgotten, reason.to_owned()), later, now_ms);
    may_repair(options, &record).await && save(options, &record)
}

/// Writes the damage record, and returns whether the next start will repair the node. The record is
/// written even if no repair is allowed, because it keeps `recover` from counting this node as a healthy
/// survivor. It is skipped only if no repair is allowed and the data directory has no readable node
/// identity.
async fn decide_repair(options: &Options, record: &DamageRecord) -> bool {
    let repairs = may_repair(options, record).await;
    let has_identity = dir::read_identity(&*options.disk, &options.data_dir).is_ok();
    let is_recorded = (repairs || has_identity) && save(options, record);
    repairs && is_recorded
}

/// Returns whether the node may repair this damage. If not, logs the reason and reports it to the peers.
pub(super) async fn may_repair(options: &Options, record: &DamageRecord) -> bool {
    let Some(why_not) = why_not_repairable(options, record).await else { return true };
    let page = if record.kind == DamageKind::Conflict {
        "`firstcome manual runbook/damaged-data#a-node-has-orders-that-the-others-have-lost`"
    } else {
        "`firstcome manual runbook/damaged-data`"
    };
    tracing::warn!("this node does not repair itself, because {why_not}: see {page}");
    let text = format!("{}; it does not repair itself, because {why_not}", record.reason);
    report(options, record, text).await;
    false
}

/// Returns the reason why this node must not repair itself, or `None` if it may.
pub(crate) async fn why_not_repairable(
    options: &Options,
    record: &DamageRecord,
) -> Option<&'static str> {
    let can_be_spared = |roster: &Roster| roster.voters.len() >= 3 || roster.is_learner();
    let is_recent = |at: &i64| now_ms(options).max(record.at_ms) - at < REPAIR_PAUSE_MS;
    if record.kind == DamageKind::Conflict {
        Some("it may hold the only copy of those changes")
    } else if options.peer_keys.has_certificate() {
        Some("a new member would need a new certificate file")
    } else if !options.repair {
        Some("storage.repair is off")
    } else if quarantine::times(&*options.disk, &options.data_dir).iter().any(is_recent) {
        Some("it has done so already within a day")
    } else if can_be_spared(&record.roster)
        || report(options, record, record.reason.clone()).await.iter().any(can_be_spared)
    {
        None
    } else {
        Some("there are fewer than three voters")
    }
}

/// Reports this node's damage to its peers, with `text` as the message for their alarm. Returns the
/// member list of each peer that responds.
pub(crate) async fn report(options: &Options, record: &DamageRecord, text: String) -> Vec<Roster> {
    let damage = Some((record.kind, text));
    Call { options, roster: &record.roster, damage, committed: None }.report().await
}

pub(crate) fn now_ms(options: &Options) -> i64 {
    clock::wall_ms().saturating_add(options.clock_offset_ms)
}

pub(crate) fn record(
    options: &Options,
    (kind, reason): (DamageKind, String),
    roster: Roster,
    at_ms: i64,
) -> DamageRecord {
    DamageRecord { name: options.name.clone(), kind, reason, at_ms, roster, stage: Stage::Found }
}

/// Writes the damage record to the data directory, and returns whether that succeeded.
fn save(options: &Options, record: &DamageRecord) -> bool {
    let saved = record.write(&*options.disk, &options.data_dir);
    saved.inspect_err(|error| tracing::error!(?error, "cannot record the damage")).is_ok()
}

/// Builds a member list from the nodes in the settings, all as voters. It is used by a node that
/// remembers no members.
fn configured_roster(options: &Options) -> Roster {
    let members = bootstrap::initial_members(options);
    Roster {
        voters: members.keys().copied().collect(),
        members: members.iter().map(|(id, address)| (*id, address.into())).collect(),
        ..Roster::default()
    }
}
