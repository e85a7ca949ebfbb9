//! Cluster status: collects a report from each member.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::time::Duration;

use firstcome_domain::kernel::version::RELEASE;
use futures_util::future::join_all;
use openraft::Instant as _;
use openraft::async_runtime::WatchReceiver as _;

use crate::core::Core;
use crate::core::files;
use crate::format::types::Address;
use crate::interface::fatal::DamageKind;
use crate::interface::result::{Failure, FailureReason, not_executed};
use crate::interface::status::{
    ClusterStatus, DATA_CONFLICT, DATA_DAMAGED, DiskReport, Member, MemberRole, NodeReport,
};
use crate::interface::vitals::Vitals;
use crate::monitor::pings;
use crate::network::protocol::{Request, Response};

/// The timeout for one status request to a member, not counting the network round trip.
pub(crate) const STATUS_MAX: Duration = Duration::from_millis(500);

/// How long the planning of a membership change waits for members that are about to become ready, and
/// how often it checks on them.
const SETTLE_MAX: Duration = Duration::from_secs(2);
const SETTLE_PERIOD: Duration = Duration::from_millis(50);

/// How long a member may take to read its certificates.
const RELOAD_MAX: Duration = Duration::from_secs(3);

/// Builds this node's status report. Does not wait for its disk.
pub(crate) fn local(core: &Core) -> NodeReport {
    let (term, last, heard) = {
        let metrics = core.leadership.metrics().borrow_watched();
        let heard = metrics.heartbeat.iter().flatten();
        let heard = heard.filter_map(|(id, at)| Some((*id, at.as_ref()?.elapsed())));
        (metrics.current_term, metrics.last_log_index.unwrap_or(0), heard.collect())
    };
    let seen = core.membership();
    let stuck = seen.nodes().filter(|(id, _)| core.transfers.is_stuck(term, **id));
    let sync_time = core.health.sync_time();
    NodeReport {
        release: RELEASE.to_owned(),
        level_max: core.options.levels.end().0,
        applied: core.applied.get(),
        last,
        heard,
        is_drained: core.health.is_drained(),
        is_clock_fit: core.clock.is_fit(),
        clock_offset_ms: core.clock.offset_ms(),
        log_time_ahead_ms: core.clock.log_time_ahead_ms(),
        is_disk_low: core.disk_space.is_low(),
        disk_free_bytes: core.disk_space.free_bytes(),
        is_disk_slow: sync_time > core.options.disk_slow,
        sync_time,
        log_bytes: core.log.file_bytes(),
        state_bytes: core.disk_space.state_bytes(),
        differs_at: core.health.differs_at(),
        is_disputed: core.health.is_disputed(),
        stuck_snapshots: stuck.map(|(_, node)| node.name.clone()).collect(),
        tls: core.options.certificates.as_ref().map_or_default(|store| store.report()),
        archive_error: core.log_archive.problem(),
        order_archive: crate::recovery::order_archive::copies(core),
        notes: core.health.notes.lock().clone(),
    }
}

/// Asks all members for the settings that they should share. Returns the descriptions by member
/// name and then by setting, omitting members that do not respond.
pub(crate) async fn settings(core: &Core) -> BTreeMap<String, BTreeMap<String, String>> {
    let seen = core.membership();
    let asked = seen.nodes().map(async |(id, node)| {
        let settings = if *id == core.id() {
            core.health.settings.lock().clone()
        } else if let Response::Settings(settings) =
            core.call(*id, Request::Settings, status_timeout(core)).await?
        {
            settings
        } else {
            return None;
        };
        Some((node.name.clone(), settings))
    });
    join_all(asked).await.into_iter().flatten().collect()
}

/// Returns a member's report; `None` if it does not answer in time.
pub(crate) async fn of_member(core: &Core, id: u64) -> Option<NodeReport> {
    if id == core.id() {
        return Some(local(core));
    }
    match core.call(id, Request::Status, status_timeout(core)).await? {
        Response::Status(report) => Some(*report),
        _ => None,
    }
}

/// Returns the faults that member `id` has detected in itself, as a map from fault name to description.
/// A member other than this node is queried only if `is_asked`. Without a response, the map holds only
/// the data damage that the member reported when it stopped taking part in Raft.
async fn conditions(core: &Core, id: u64, is_asked: bool) -> BTreeMap<String, String> {
    if id == core.id() {
        return core.health.conditions();
    }
    if is_asked
        && let Some(Response::Conditions(conditions)) =
            core.call(id, Request::Conditions, status_timeout(core)).await
    {
        return conditions;
    }
    let name = |kind| if kind == DamageKind::Conflict { DATA_CONFLICT } else { DATA_DAMAGED };
    core.memory.damage_of(id).map(|(kind, why)| (name(kind).to_owned(), why)).into_iter().collect()
}

/// Asks all members about the checksum scrubs and repairs of their files. Omits those that do not
/// respond.
pub(crate) async fn disks(core: &Core) -> Vec<(String, DiskReport)> {
    let seen = core.membership();
    let asked = seen.nodes().map(async |(id, node)| {
        if *id == core.id() {
            return Some((node.name.clone(), *core.health.disk.lock()));
        }
        match core.call(*id, Request::Disk, status_timeout(core)).await? {
            Response::Disk(report) => Some((node.name.clone(), report)),
            _ => None,
        }
    });
    join_all(asked).await.into_iter().flatten().collect()
}

/// Returns the timeout for a status request: a fixed time plus the longest round trip to a member
/// that answers.
fn status_timeout(core: &Core) -> Duration {
    STATUS_MAX + core.links.longest_round_trip()
}

/// Returns a member's latest health report, or `None` if it sent none or has fallen silent. If
/// `is_asked`, first pings it for a new one. This node's own report is always current.
async fn vitals(core: &Core, id: u64, address: &Address, is_asked: bool) -> Option<Vitals> {
    if id == core.id() {
        return Some(core.vitals());
    }
    if is_asked {
        pings::ping(core, id, &core.pool.control(id, address), &[], status_timeout(core)).await;
    }
    core.links.vitals(id)
}

/// Reloads this node's certificates, and returns its report.
pub(crate) async fn reloaded(core: &Core) -> NodeReport {
    if let Some(store) = core.options.certificates.clone() {
        drop(files::spawn_blocking(move || store.reload()).await);
    }
    local(core)
}

/// Makes every member reload its TLS certificates, and returns the cluster status. A member that
/// does not confirm the reload is listed without a report.
pub(crate) async fn reload_all(core: &Core) -> ClusterStatus {
    // Reload on this node first, because it may need its new certificates to reach the others.
    reloaded(core).await;
    let mut status = poll_members(core, true).await;
    let others = status.members.iter_mut().filter(|member| member.id != core.id());
    join_all(others.map(|member| async move {
        let answer = core.call(member.id, Request::ReloadCertificates, RELOAD_MAX).await;
        if let Some(Response::Status(report)) = answer {
            member.report = Some(*report);
        }
    }))
    .await;
    ClusterStatus { is_local: false, ..status }
}

/// Returns the cluster's status as this node sees it. Unless `is_local` is set, asks every member for
/// its report, and fails if no leader is known.
pub(crate) async fn status(core: &Core, is_local: bool) -> Result<ClusterStatus, Failure> {
    if core.leadership.leader().is_none() && !is_local {
        return Err(not_executed(FailureReason::NoQuorum));
    }
    Ok(poll_members(core, is_local).await)
}

/// Returns the cluster status for planning a membership change. Polls for up to `SETTLE_MAX` while
/// a member is unready, and then returns the status even if it still is.
pub(crate) async fn settled(core: &Core) -> Result<ClusterStatus, Failure> {
    let end = tokio::time::Instant::now() + SETTLE_MAX;
    loop {
        let status = status(core, false).await?;
        if !status.members.iter().any(Member::is_unready) || tokio::time::Instant::now() >= end {
            return Ok(status);
        }
        tokio::time::sleep(SETTLE_PERIOD).await;
    }
}

/// Returns the cluster as this node sees it, with or without a leader. With `is_local`, no other
/// member is queried.
pub(crate) async fn poll_members(core: &Core, is_local: bool) -> ClusterStatus {
    let seen = core.membership();
    let leader_id = core.leadership.leader();
    let revision = core.applied.get();
    let term = core.leadership.metrics().borrow_watched().current_term;
    let reports = join_all(seen.nodes().map(|(id, _)| async move {
        if is_local && *id != core.id() { None } else { of_member(core, *id).await }
    }));
    let vitals = join_all(seen.nodes().map(|(id, node)| vitals(core, *id, node, !is_local)));
    let conditions = join_all(seen.nodes().map(|(id, _)| conditions(core, *id, !is_local)));
    let (reports, vitals, conditions) = tokio::join!(reports, vitals, conditions);
    let head = reports.iter().flatten().map(|report| report.last).max().unwrap_or(0);
    let voters: BTreeSet<u64> = seen.voter_ids().collect();
    let members: Vec<Member> = seen
        .nodes()
        .zip(reports.iter().zip(vitals).zip(conditions))
        .map(|((id, node), ((report, vitals), conditions))| Member {
            id: *id,
            name: node.name.clone(),
            api: node.api.clone(),
            peer: node.peer.clone(),
            role: if voters.contains(id) { MemberRole::Voter } else { MemberRole::Learner },
            lag: report.as_ref().map(|report| head.saturating_sub(report.applied)),
            last_contact: reports.iter().flatten().filter_map(|by| by.heard.get(id)).min().copied(),
            report: report.clone(),
            vitals,
            refusal: core.pool.incompatible_peers().why(*id),
            conditions,
        })
        .collect();
    let ready =
        members.iter().filter(|m| m.is_reachable() && !m.is_unready()).map(|m| m.id).collect();
    let halves = seen.membership().get_joint_config();
    let rejoining = core.memory.rejoining().into_iter();
    let rejoining = rejoining.filter(|it| seen.nodes().all(|(_, node)| node.name != it.name));
    ClusterStatus {
        cluster_uuid: core.identity.cluster_uuid.clone(),
        cluster_name: core.options.cluster_name.clone(),
        node_id: core.id(),
        node_name: core.identity.name.clone(),
        leader: leader_id.and_then(|id| Some(seen.get_node(&id)?.name.clone())),
        leader_id,
        term,
        revision,
        level: core.state.level().0,
        is_local,
        restored_to: core.read(|rows| core.application.restored_to(rows)).ok().flatten(),
        ignored_ahead_ms: ignored_ahead_ms(core),
        warnings: warnings(core),
        can_lose: if leader_id.is_some() { can_lose(halves, &ready) } else { 0 },
        members,
        rejoining: rejoining.collect(),
        leader_changes: core.leadership.history(),
    }
}

fn ignored_ahead_ms(core: &Core) -> i64 {
    if core.options.follows_test_clock {
        return 0;
    }
    core.read(|rows| core.application.ahead_ms(rows)).unwrap_or(0)
}

/// Returns what needs an operator's attention although this node works; empty if there is nothing.
pub(crate) fn warnings(core: &Core) -> Vec<String> {
    let mut warnings: Vec<String> = core.options.starting.checking().into_iter().collect();
    let ahead_ms = core.clock.log_time_ahead_ms();
    if ahead_ms > 0 {
        warnings.push(format!(
            "log time is {} s ahead of the clocks, and stands still until they have caught up: \
             sales open and end that much early",
            (ahead_ms + 999) / 1000
        ));
    }
    if core.disk_space.is_low() {
        let free_mib = core.disk_space.free_bytes() >> 20;
        warnings.push(format!("the disk of this node is almost full: {free_mib} MiB are free"));
    }
    if core.disk_space.is_low_for_majority() {
        let why = "the disks of a majority are almost full, so nothing new is taken";
        warnings.push(why.to_owned());
    }
    warnings
}

/// Returns how many voters may fail without the cluster losing its quorum. While the set of voters is
/// being changed, `halves` holds both the old and the new set, and a quorum needs a majority of each.
fn can_lose(halves: &[BTreeSet<u64>], reachable: &BTreeSet<u64>) -> u64 {
    let spare = |half: &BTreeSet<u64>| {
        half.intersection(reachable).count().saturating_sub(half.len() / 2 + 1) as u64
    };
    halves.iter().map(spare).min().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(halves: &[&[u64]], reachable: &[u64], expected: u64) {
        let halves: Vec<BTreeSet<u64>> =
            halves.iter().map(|half| half.iter().copied().collect()).collect();
        assert_eq!(can_lose(&halves, &reachable.iter().copied().collect()), expected);
    }

    #[test]
    fn fault_tolerance_is_the_number_of_voters_that_can_fail_and_leave_a_majority() {
        check(&[&[1, 2, 3]], &[1, 2, 3], 1);
        check(&[&[1, 2, 3]], &[1, 2], 0);
        check(&[&[1, 2, 3, 4, 5]], &[1, 2, 3, 4, 5, 6], 2);
        check(&[&[1, 2]], &[1, 2], 0);
        check(&[&[1]], &[1], 0);
        check(&[&[1, 2, 3]], &[1], 0);
        check(&[], &[1], 0);
    }

    /// Story: while a third voter joined, a quorum needed both of the old two, and the status said
    /// that one may be lost (found by simulation, seed 1425).
    #[test]
    fn fault_tolerance_during_joint_consensus_considers_both_configurations() {
        check(&[&[1, 4], &[1, 4, 5]], &[1, 4, 5], 0);
        check(&[&[1, 2, 3], &[1, 2, 3, 4, 5]], &[1, 2, 3, 4, 5], 1);
    }
}
