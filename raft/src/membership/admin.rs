//! Membership changes and leadership transfer, executed by the leader.
//!
//! Every change is conditional on the membership that the leader saw, so two operators cannot
//! overwrite each other's changes. A node id is never reused.

use openraft::async_runtime::WatchReceiver;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::command::AutomaticChange;
use futures_util::future::join_all;
use openraft::ChangeMembers;
use openraft::errors::ChangeMembershipError::UncommittedLeaderLog;
use openraft::errors::ClientWriteError;
use openraft::raft::Precondition;

use crate::core::Core;
use crate::core::options::{Options, Peer};
use crate::format::type_config::TypeConfig;
use crate::format::types::{Address, LogId, StoredMembership};
use crate::interface::plan::{MembershipChange, SYNC_ENTRIES_MAX};
use crate::interface::result::{Executed, Failure, FailureReason, not_executed};
use crate::membership::bootstrap;
use crate::monitor::report::{self, STATUS_MAX};
use crate::network::certificate::require_id;
use crate::network::protocol::{
    AdminRequest, BootstrapReply, BootstrapRequest, PeerError, Request, Response,
};
use crate::network::rpc::CallError;
use crate::store::command;
use crate::write::propose;

/// How long an admin request is retried while the leader is changing.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The message of the only refusal that is temporary: another membership change is under way.
pub(crate) const BUSY: &str = "another change of voters is under way; ask again";

fn rejected(reason: impl Into<String>) -> PeerError {
    PeerError::Rejected(reason.into())
}

/// Sends an admin request to the leader, with retries, and returns the id of the member that it affects.
/// The work continues even if the caller is cancelled, so that a removal of the leader is not left half
/// done: it takes one step on that leader and another on its successor.
pub(crate) async fn send_to_leader(
    core: &Arc<Core>,
    request: AdminRequest,
) -> Result<u64, Failure> {
    let task = Arc::clone(core);
    let asked = core.pool.spawn(async move { retry_until_done(&task, request).await });
    let unknown = Failure { reason: FailureReason::OutcomeUnknown, executed: Executed::Maybe };
    asked.await.unwrap_or(Err(unknown))
}

async fn retry_until_done(core: &Arc<Core>, request: AdminRequest) -> Result<u64, Failure> {
    let deadline = tokio::time::Instant::now() + REQUEST_TIMEOUT;
    loop {
        let Some(leader) = core.leadership.wait_leader(core.options.election_max * 2).await else {
            return Err(not_executed(FailureReason::NoQuorum));
        };
        let result = if leader == core.id() {
            execute(core, request.clone()).await
        } else {
            forward(core, leader, request.clone()).await
        };
        let (reason, executed) = match result {
            Ok(value) => return Ok(value),
            Err(PeerError::NotLeader) if tokio::time::Instant::now() < deadline => {
                tokio::time::sleep(Duration::from_millis(50)).await;
                continue;
            }
            Err(PeerError::Rejected(reason)) => (FailureReason::Rejected(reason), Executed::No),
            Err(PeerError::Overloaded) => (FailureReason::Overloaded, Executed::No),
            Err(PeerError::Unknown) => (FailureReason::OutcomeUnknown, Executed::Maybe),
            Err(PeerError::NotLeader | PeerError::NoQuorum | PeerError::Removed) => {
                (FailureReason::NoQuorum, Executed::No)
            }
        };
        return Err(Failure { reason, executed });
    }
}

async fn forward(core: &Core, leader: u64, request: AdminRequest) -> Result<u64, PeerError> {
    // The leader's address may be unknown, because a new member hears from its leader before it learns
    // that address.
    let Some(address) = core.leadership.address(leader) else { return Err(PeerError::NotLeader) };
    let control = core.pool.control(leader, &address);
    match control.call(Request::Admin(request), REQUEST_TIMEOUT).await {
        Ok(Response::Admin(value)) => Ok(value),
        Ok(Response::Failed(failed)) => Err(failed),
        Ok(_) | Err(CallError::Lost) => Err(PeerError::Unknown),
        Err(CallError::NotSent) => Err(PeerError::NotLeader),
    }
}

/// Executes a membership change or leadership transfer, and returns the id of the member concerned.
/// Fails unless this node leads and has a quorum.
pub(crate) async fn execute(core: &Arc<Core>, request: AdminRequest) -> Result<u64, PeerError> {
    if !core.leadership.is_leader() {
        return Err(PeerError::NotLeader);
    }
    if !core.leadership.has_quorum() {
        return Err(PeerError::NoQuorum);
    }
    // Run the request in its own task, so that it finishes even if the calling peer disconnects. Most
    // requests have several steps. Stopping midway could leave a member without its identity, or an
    // unfinished leadership transfer that blocks all writes.
    let task = Arc::clone(core);
    let executed = core.pool.spawn(async move {
        match request {
            AdminRequest::Add(address) => add(&task, address.into_raft(), Initiator::Staff).await,
            AdminRequest::Join(address) => add(&task, address.into_raft(), Initiator::Node).await,
            AdminRequest::Change(change) => apply(&task, change).await.map(|()| change.member()),
            AdminRequest::Transfer(to) => transfer_leadership(&task, to).await,
            AdminRequest::Move { id, api, peer } => {
                move_member(&task, id, api, peer, Initiator::Staff).await
            }
            AdminRequest::Announce { id, api, peer } => {
                move_member(&task, id, api, peer, Initiator::Node).await
            }
        }
    });
    executed.await.unwrap_or(Err(PeerError::Unknown))
}

/// Who requested a membership change. A request by staff is already in the audit log, while one that a
/// node made automatically still has to be recorded there.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Initiator {
    Staff,
    Node,
}

/// Records an automatic membership change in the audit log. This happens before the change is made, so
/// that the audit log misses none.
pub(crate) async fn audit(core: &Arc<Core>, change: AutomaticChange) -> Result<(), PeerError> {
    let Some(command) = core.application.audit(change) else { return Ok(()) };
    // Members also change below the floor, where the audit log may lack this kind of entry.
    if command::unavailable(&command, core.state.level()).is_some() {
        return Ok(());
    }
    propose::propose_with_retries(core, &command).await.map(drop).map_err(|_| PeerError::NoQuorum)
}

/// Returns the membership `seen` unchanged, or fails as busy if it is a joint configuration, which means
/// that a change of voters is under way. A second change would be based on voters that the first one is
/// removing, perhaps including the leader.
fn require_uniform_config(seen: Arc<StoredMembership>) -> Result<Arc<StoredMembership>, PeerError> {
    if seen.membership().get_joint_config().len() > 1 {
        return Err(rejected(BUSY));
    }
    Ok(seen)
}

fn is_voter(membership: &StoredMembership, id: u64) -> bool {
    membership.voter_ids().any(|voter| voter == id)
}

async fn change(
    core: &Core,
    seen: &StoredMembership,
    change: ChangeMembers<u64, Address>,
    retain: bool,
) -> Result<(), PeerError> {
    let unchanged: Precondition<TypeConfig> =
        Precondition::LastMembershipLogId { last_membership_log_id: *seen.log_id() };
    // A change of voters has two steps, and openraft takes the second only if the future that started
    // the change has not been dropped. So run the change in its own task, which outlives the caller.
    let raft = core.raft.clone();
    let changing = core
        .pool
        .spawn(async move { raft.change_membership_if(change, retain, [unchanged]).await });
    let Ok(Ok(changed)) = tokio::time::timeout(REQUEST_TIMEOUT, changing).await else {
        return Err(PeerError::Unknown);
    };
    match changed {
        Ok(_) => Ok(()),
        Err(openraft::errors::RaftError::APIError(error)) => match error {
            // A change of voters has two steps. If the membership differs from `seen` by now, the first
            // step succeeded and the second may still happen, so the outcome is unknown.
            // `UncommittedLeaderLog` means that a new leader has yet to commit an entry of its own, and
            // accepts no change until then.
            ClientWriteError::ForwardToLeader(_)
            | ClientWriteError::ChangeMembershipError(UncommittedLeaderLog(_)) => {
                let unchanged = core.membership().log_id() == seen.log_id();
                Err(if unchanged { PeerError::NotLeader } else { PeerError::Unknown })
            }
            // Another change came first. This answer makes the caller ask again, for the new membership.
            ClientWriteError::PreconditionFailed(_) => Err(PeerError::NotLeader),
            ClientWriteError::LogEntryDiscarded(_) => Err(PeerError::Unknown),
            other @ ClientWriteError::ChangeMembershipError(_) => Err(rejected(other.to_string())),
        },
        Err(openraft::errors::RaftError::Fatal(_)) => Err(PeerError::Unknown),
    }
}

/// Returns the log id of the current membership if it is a committed joint configuration, and
/// otherwise `None`. In that state a change of voters is half done, and a majority of the old
/// voters is still needed too.
pub(crate) fn committed_joint_config(core: &Core) -> Option<LogId> {
    let metrics = core.leadership.metrics().borrow_watched();
    let seen = &metrics.membership_config;
    let is_decided = seen.log_id() == metrics.committed_membership_config.log_id();
    let is_half = seen.membership().get_joint_config().len() > 1;
    if is_half && is_decided { *seen.log_id() } else { None }
}

/// Completes a change of voters that is stuck in its joint configuration, if this node leads with a
/// quorum. If this node is not among the new voters, transfers leadership instead. Normally the task
/// that began the change also completes it, so this is needed only if that leader went away or the
/// second step was refused.
pub(crate) async fn leave_joint_config(core: &Arc<Core>) {
    if !core.leadership.is_leader() || !core.leadership.has_quorum() {
        return;
    }
    let seen = core.membership();
    let stays =
        seen.membership().get_joint_config().last().is_some_and(|half| half.contains(&core.id()));
    let finished = if stays {
        // The log does not say whether the outgoing voter is being demoted or removed. Keep it as a
        // learner, because a removal can be requested again but cannot be undone.
        change(core, &seen, ChangeMembers::AddVoterIds(BTreeSet::new()), true).await
    } else {
        // A leader that is being removed steps down; the next leader finishes the change.
        transfer_leadership(core, None).await.map(|_| ())
    };
    match finished {
        Ok(()) => tracing::info!(stays, "finished a change of voters that was half done"),
        Err(failed) => tracing::warn!(?failed, "a change of voters is half done"),
    }
}

/// Adds the empty node that waits at `address` as a learner, gives it its identity, and returns its
/// new id. First removes a learner left by an interrupted attempt. A join that the node itself
/// initiated is entered in the audit log.
async fn add(core: &Arc<Core>, address: Address, initiator: Initiator) -> Result<u64, PeerError> {
    if core.health.is_stale() {
        return Err(rejected("the data of this shop is out of date: see the alarm stale_data"));
    }
    if core.options.peer_listen.is_none() {
        return Err(rejected(
            "this node has no peer port, so no other node can join it; start it with a cluster.toml \
             that lists it, and with a master key that all nodes share",
        ));
    }
    let peer =
        Peer { name: address.name.clone(), api: address.api.clone(), peer: address.peer.clone() };
    let silent = |error| rejected(format!("no node answers at {}: {error}", peer.peer));
    // Probe before taking the lock:
    // an unreachable node keeps retrying, and its timeouts must not block other changes.
    if initiator == Initiator::Node {
        bootstrap::contact(&core.options, &peer, &BootstrapRequest::Probe).await.map_err(silent)?;
    }
    let _turn = core.membership_lock.try_lock().map_err(|_| rejected(BUSY))?;
    let mut seen = require_uniform_config(core.membership())?;
    // An existing learner with the joining node's name and address is left over from an interrupted
    // join, provided that the node's data directory is empty.
    let leftover = match seen.nodes().find(|(_, node)| node.name == address.name) {
        Some((id, node)) if is_voter(&seen, *id) || node.peer != address.peer => {
            return Err(rejected(format!(
                "a member named {} exists: id {id}; remove it first, or use another name",
                address.name
            )));
        }
        found => found.map(|(id, _)| *id),
    };
    let probed = bootstrap::contact_certified(&core.options, &peer, &BootstrapRequest::Probe).await;
    let certified = match probed {
        Ok((BootstrapReply::Vacant { name, .. }, certified)) if name == address.name => certified,
        Ok((BootstrapReply::Vacant { name, .. }, _)) => {
            return Err(rejected(format!("the node at {} is named {name}", peer.peer)));
        }
        Ok(_) => {
            let why = "a node is added with an empty directory";
            return Err(rejected(format!("the node at {} holds data; {why}", peer.peer)));
        }
        Err(error) => return Err(silent(error)),
    };
    // Before choosing a new id, wait until the current membership is applied, because the ids of former
    // members are known only from applied entries.
    let seen_index = seen.log_id().as_ref().map_or(0, |id| id.index);
    core.wait_index(seen_index, REQUEST_TIMEOUT).await.map_err(|_| PeerError::NoQuorum)?;
    let largest = seen.nodes().map(|(id, _)| *id).max().unwrap_or(0);
    let known = core.meta().map_err(|_| PeerError::Unknown)?;
    let id = known.node_id_max.max(largest) + 1;
    require_id(certified, id).map_err(rejected)?;
    if initiator == Initiator::Node {
        audit(core, AutomaticChange::Join { id, name: address.name.clone() }).await?;
    }
    if let Some(id) = leftover {
        change(core, &seen, ChangeMembers::RemoveNodes([id].into()), false).await?;
        seen = core.membership();
    }
    // Add the node to the membership before sending it its new id. The log then records every id that a
    // node has received, so none is ever reused.
    change(core, &seen, ChangeMembers::AddNodes(BTreeMap::from([(id, address)])), true).await?;
    let adopt = BootstrapRequest::Adopt {
        cluster_uuid: core.identity.cluster_uuid.clone(),
        incarnation: core.identity.incarnation,
        node_id: id,
        name: peer.name.clone(),
    };
    let problem = match bootstrap::contact(&core.options, &peer, &adopt).await {
        Ok(BootstrapReply::Adopted) => return Ok(id),
        Ok(BootstrapReply::Refused(reason)) => reason,
        Ok(_) => "it answered another question".to_owned(),
        Err(error) => error.to_string(),
    };
    Err(rejected(format!(
        "member {id} was added, but {} did not take its identity: {problem}; remove member {id} \
         and add the node again",
        peer.name
    )))
}

/// Changes the API and peer addresses of member `id`, and returns `id`. Fails unless that same member
/// answers at `peer`: if a different member were there, it would vote both as itself and as `id`. A move
/// that the node itself initiated is entered in the audit log.
async fn move_member(
    core: &Arc<Core>,
    id: u64,
    api: String,
    peer: String,
    initiator: Initiator,
) -> Result<u64, PeerError> {
    let seen = require_uniform_config(core.membership())?;
    let Some(name) = seen.get_node(&id).map(|node| node.name.clone()) else {
        return Err(rejected(format!("there is no member {id}")));
    };
    let at = Peer { name: name.clone(), api: api.clone(), peer: peer.clone() };
    match bootstrap::contact_certified(&core.options, &at, &BootstrapRequest::Probe).await {
        Ok((BootstrapReply::Taken { cluster_uuid, node_id, .. }, certified))
            if cluster_uuid == core.identity.cluster_uuid && node_id == id =>
        {
            require_id(certified, id).map_err(rejected)?;
        }
        Ok(_) => return Err(rejected(format!("the node at {peer} is not member {id}"))),
        Err(error) => return Err(rejected(format!("no node answers at {peer}: {error}"))),
    }
    if initiator == Initiator::Node {
        audit(core, AutomaticChange::Move(id)).await?;
    }
    let moved = BTreeMap::from([(id, Address { name, api, peer })]);
    change(core, &seen, ChangeMembers::SetNodes(moved), true).await.map(|()| id)
}

/// How often a node that has moved announces its new address.
const ANNOUNCE_PERIOD: Duration = Duration::from_secs(2);

/// Keeps asking the cluster to record this node's configured addresses, and returns once the
/// membership has them. It asks every member, because the leader may be unable to reach this node
/// at the old address.
pub(crate) async fn announce(core: Arc<Core>) {
    let Options { api, peer, .. } = &core.options;
    let mut refused = None;
    while !peer.is_empty() {
        let seen = core.membership();
        if let Some(known) = seen.get_node(&core.id()) {
            if (&known.api, &known.peer) == (api, peer) {
                return;
            }
            let result = try_each_member(
                &core,
                &seen,
                AdminRequest::Announce { id: core.id(), api: api.clone(), peer: peer.clone() },
            );
            let why = result.await.err();
            if why != refused
                && let Some(PeerError::Rejected(why)) = &why
            {
                tracing::warn!(api, peer, why, "the cluster does not take this node's address");
            }
            refused = why;
        }
        tokio::time::sleep(ANNOUNCE_PERIOD).await;
    }
}

/// Sends an admin request to each member in turn, for when the leader is unknown. Returns the first
/// success or rejection, or else `NotLeader`.
async fn try_each_member(
    core: &Arc<Core>,
    seen: &StoredMembership,
    request: AdminRequest,
) -> Result<u64, PeerError> {
    for (id, _) in seen.nodes() {
        let result = if *id == core.id() {
            execute(core, request.clone()).await
        } else {
            forward(core, *id, request.clone()).await
        };
        if matches!(result, Ok(_) | Err(PeerError::Rejected(_))) {
            return result;
        }
    }
    Err(PeerError::NotLeader)
}

/// Returns the last log index that a member has acknowledged to this leader, or `None` if it has
/// acknowledged none or this node does not lead.
pub(crate) fn matched(core: &Core, id: u64) -> Option<u64> {
    let metrics = core.leadership.metrics().borrow_watched();
    let replication = metrics.replication.as_ref()?;
    replication.get(&id)?.as_ref().map(|log_id| log_id.index)
}

/// Promotes, demotes, removes, replaces, drains or undrains a member, unless `ClusterStatus::plan`
/// refuses that. If this leader would lose its own vote, it transfers leadership and returns
/// `NotLeader`, so that the caller retries on the successor.
async fn apply(core: &Arc<Core>, wanted: MembershipChange) -> Result<(), PeerError> {
    let _turn = core.membership_lock.try_lock().map_err(|_| rejected(BUSY))?;
    let seen = require_uniform_config(core.membership())?;
    let status = report::settled(core).await.map_err(|_| PeerError::NoQuorum)?;
    status.plan(wanted).map_err(PeerError::Rejected)?;
    let (gone, new) = match wanted {
        MembershipChange::Drain(id) => return drain(core, id, true).await,
        MembershipChange::Undrain(id) => return drain(core, id, false).await,
        MembershipChange::Promote(id) => (None, Some(id)),
        MembershipChange::Demote(id) | MembershipChange::Remove(id) => (Some(id), None),
        MembershipChange::Replace { old, new } => (Some(old), Some(new)),
    };
    if gone == Some(core.id()) {
        if let Some(new) = new
            && seen.voter_ids().count() == 1
        {
            // This node is the only voter, so its replacement must become a voter before leadership can
            // be transferred to the replacement.
            if let Some(why) = why_ineligible(core, new).await {
                return Err(rejected(why));
            }
            change(core, &seen, ChangeMembers::AddVoterIds([new].into()), true).await?;
            transfer_leadership(core, None).await.map_err(|_| PeerError::Unknown)?;
        } else {
            transfer_leadership(core, None).await?;
        }
        return Err(PeerError::NotLeader);
    }
    let retain = matches!(wanted, MembershipChange::Promote(_) | MembershipChange::Demote(_));
    let voters: BTreeSet<u64> =
        seen.voter_ids().filter(|id| Some(*id) != gone).chain(new).collect();
    let step = match gone {
        _ if !seen.voter_ids().eq(voters.iter().copied()) => {
            ChangeMembers::ReplaceAllVoters(voters)
        }
        Some(learner) if !retain => ChangeMembers::RemoveNodes([learner].into()),
        _ => return Ok(()),
    };
    change(core, &seen, step, retain).await
}

/// Marks member `id` as drained, so that clients avoid it, or clears that mark. To drain itself,
/// this leader first transfers leadership.
async fn drain(core: &Arc<Core>, id: u64, is_drained: bool) -> Result<(), PeerError> {
    if id == core.id() {
        if is_drained {
            transfer_leadership(core, None).await?;
        }
        core.health.set_drained(is_drained);
        return Ok(());
    }
    let answer = core.call(id, Request::Drain(is_drained), core.options.rpc_timeout).await;
    if answer == Some(Response::Admin(id)) { Ok(()) } else { Err(PeerError::Unknown) }
}

/// Returns why the member `id` cannot take over leadership, or `None` if it can.
async fn why_ineligible(core: &Core, id: u64) -> Option<String> {
    let Some(report) = report::of_member(core, id).await else {
        return Some(format!("member {id} does not answer within {} ms", STATUS_MAX.as_millis()));
    };
    let seen = core.membership();
    let topology = core.links.topology(core.id());
    if !topology.has_majority(id, seen.membership().get_joint_config()) {
        Some(format!("member {id} lacks sound links to a majority; `firstcome doctor` says which"))
    } else if report.is_drained {
        Some(format!("member {id} is drained"))
    } else if report.is_disk_low {
        let free_mib = report.disk_free_bytes >> 20;
        Some(format!("member {id} has {free_mib} MiB free on its disk, less than disk.low"))
    } else if !report.is_clock_fit {
        Some(format!(
            "the clock of member {id} differs from the others by {} ms, and {} ms are allowed",
            report.clock_offset_ms.abs(),
            core.options.clock_max.as_millis()
        ))
    } else {
        None
    }
}

/// Transfers leadership to the voter `to`, or for `None` to the eligible voter with the longest
/// log. Waits until it has taken over, and returns its id.
pub(crate) async fn transfer_leadership(
    core: &Arc<Core>,
    to: Option<u64>,
) -> Result<u64, PeerError> {
    let seen = core.membership();
    if to == Some(core.id()) {
        return Ok(core.id());
    }
    if let Some(id) = to
        && !is_voter(&seen, id)
    {
        return Err(rejected(format!("member {id} is not a voter")));
    }
    let others = seen.voter_ids().filter(|id| to.map_or(*id != core.id(), |to| to == *id));
    let asked =
        join_all(others.map(|id| async move { (id, why_ineligible(core, id).await) })).await;
    let mut fit: Vec<u64> =
        asked.iter().filter(|(_, why)| why.is_none()).map(|(id, _)| *id).collect();
    if to.is_none() {
        // Skip members that are far behind: they cannot take over, and writes stall while they try.
        let last = core.leadership.metrics().borrow_watched().last_log_index.unwrap_or(0);
        fit.retain(|id| last.saturating_sub(matched(core, *id).unwrap_or(0)) <= SYNC_ENTRIES_MAX);
    }
    let Some(target) = fit.into_iter().max_by_key(|id| matched(core, *id)) else {
        let why: Vec<String> = asked.into_iter().filter_map(|(_, why)| why).collect();
        let why =
            if why.is_empty() { "no other voter is in sync".to_owned() } else { why.join("; ") };
        return Err(rejected(why));
    };
    begin_transfer(core, target).await?;
    let mut metrics = core.leadership.metrics().clone();
    let moved = async {
        loop {
            if metrics.borrow_and_update().current_leader == Some(target) {
                return true;
            }
            if metrics.changed().await.is_err() {
                return false;
            }
        }
    };
    match tokio::time::timeout(core.options.election_max * 3, moved).await {
        Ok(true) => Ok(target),
        Ok(false) => Err(PeerError::Unknown),
        Err(_) => Err(rejected(format!("member {target} did not take over in time"))),
    }
}

/// Asks `target` to take over as leader, without waiting for the result, and records the transfer for
/// the history of leader changes. If `target` does not take over within an election timeout, an
/// ordinary election follows.
pub(crate) async fn begin_transfer(core: &Core, target: u64) -> Result<(), PeerError> {
    let term = core.leadership.metrics().borrow_watched().current_term;
    core.leadership.record_transfer(term);
    core.raft.trigger().transfer_leader(target).await.map_err(|_| PeerError::Unknown)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Story: the leader was one of three voters and was being removed. Asked for another change
    /// meanwhile, it made the third the only voter and ceased to be one itself (found by
    /// simulation, seed 1627).
    #[test]
    fn a_membership_change_is_rejected_during_joint_consensus() {
        let members = |halves: &[&[u64]]| {
            let halves = halves.iter().map(|half| half.iter().copied().collect()).collect();
            let nodes = BTreeMap::from([1, 2, 3].map(|id| (id, Address::default())));
            let membership =
                crate::format::types::Membership::new::<BTreeMap<u64, Address>>(halves, nodes);
            require_uniform_config(Arc::new(StoredMembership::new(None, membership.unwrap())))
        };
        assert!(members(&[&[1, 2, 3]]).is_ok());
        let refused = members(&[&[1, 2, 3], &[1, 3]]).unwrap_err();
        assert_eq!(refused, rejected("another change of voters is under way; ask again"));
    }
}
