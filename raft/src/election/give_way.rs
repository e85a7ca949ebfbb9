//! Makes a leader step down when the other voters would make more progress without it.
//!
//! Raft replaces a leader only when its heartbeats stop. But heartbeats are small, and use connections
//! that the leader opens, so they survive many faults that keep the cluster from serving requests. This
//! module therefore checks whether the cluster makes progress, whatever the fault: see
//! docs/internals/adr/0027-health-is-progress.md.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use firstcome_fault::{Bug, armed};
use openraft::async_runtime::WatchReceiver as _;
use tokio::time::Instant;

use super::situation::{Fault, Situation};
use crate::core::Core;
use crate::membership::admin;
use crate::monitor::progress::PERIOD;
use crate::network::protocol::{Request, TransferRequest};

/// The longest time for which a leader that has stepped down stays out of elections. Without this pause
/// it could win again at once, because its log may be the longest.
const HOLD_OFF: Duration = Duration::from_secs(10);

/// How often a former leader checks during `HOLD_OFF` whether the others can elect a leader without it.
const HOLD_OFF_PERIOD: Duration = Duration::from_millis(50);

/// How many consecutive checks must find a fault in the leader's network links before it steps down. A
/// link's recovery is noticed before this many checks have run, so a fault that is already over does not
/// trigger a step-down.
const LINK_CHECKS: u32 = 3;

/// The most round trips that a new leader needs for its first commit: two dials and two appends.
const FIRST_COMMIT_ROUND_TRIPS: u32 = 8;

/// Periodically checks this node while it leads, and transfers leadership if another voter would do
/// better: because this node is cut off or stalled, or reaches fewer of the healthy voters.
pub(crate) async fn run(core: Arc<Core>) {
    let mut cut_off_checks = 0;
    let mut stranding_checks = 0;
    loop {
        core.next_period(PERIOD).await;
        if !core.leadership.is_leader() {
            cut_off_checks = 0;
            stranding_checks = 0;
            continue;
        }
        let situation = situation(&core);
        let better = situation.better_connected();
        cut_off_checks = if core.leadership.is_connected() { 0 } else { cut_off_checks + 1 };
        stranding_checks = if better.is_some() { stranding_checks + 1 } else { 0 };

        if let Some((fault, successor)) = situation.verdict(cut_off_checks >= LINK_CHECKS) {
            step_down(&core, fault, successor).await;
            cut_off_checks = 0;
        } else if stranding_checks >= LINK_CHECKS {
            // Another voter is better connected, but this leader can still commit. So use an ordinary
            // leadership transfer, after which this node may stand for election again at once.
            if let Ok(successor) = admin::transfer_leadership(&core, better).await {
                tracing::warn!(
                    successor,
                    "handed leadership to a node that reaches more voters: `firstcome manual \
                     runbook/network`"
                );
            }
            stranding_checks = 0;
        }
    }
}

/// Hands leadership to `successor`, and stays out of elections for `HOLD_OFF`, or until it is clear
/// that the others cannot do without this node.
async fn step_down(core: &Core, fault: Fault, successor: u64) {
    tracing::warn!(?fault, successor, "giving up leadership: `firstcome manual runbook/network`");
    core.leadership.set_given_way(true);
    core.update_candidacy();
    hand_over(core, fault, successor).await;

    let end = Instant::now() + HOLD_OFF;
    while Instant::now() < end {
        // If the others cannot elect a leader without this node, stand for election again. That cannot
        // unseat a healthy new leader, because its followers would refuse to vote.
        if is_needed(core) && !armed(Bug::GivesWayToNobody) {
            tracing::warn!(
                "the others cannot lead without this node, so it stands for election again"
            );
            break;
        }
        tokio::time::sleep(HOLD_OFF_PERIOD).await;
    }
    core.leadership.set_given_way(false);
    core.update_candidacy();
}

/// Returns whether there is no other leader, and no other voter could become one.
fn is_needed(core: &Core) -> bool {
    let leader = core.leadership.leader_within(core.options.election_min);
    leader.is_none_or(|id| id == core.id()) && situation(core).successor().is_none()
}

/// Gathers what this node knows about the voters. It uses the stored reports, and sends nothing.
fn situation(core: &Core) -> Situation {
    let seen = core.membership();
    let mut vitals = BTreeMap::from([(core.id(), core.vitals())]);
    for id in seen.voter_ids().filter(|id| core.links.is_heard(*id)) {
        let Some(mut told) = core.links.vitals(id) else { continue };
        // A follower's reported last log index arrives only with pings, so on a busy leader it always
        // lags behind the commit index, and no follower would qualify as a successor. Use the index that
        // the follower has acknowledged through replication if that is higher.
        told.last = told.last.max(admin::matched(core, id).unwrap_or_default());
        vitals.insert(id, told);
    }
    let patience = core.options.patience();
    let distance = core.links.longest_round_trip() * FIRST_COMMIT_ROUND_TRIPS;
    Situation {
        id: core.id(),
        halves: seen.membership().get_joint_config().clone(),
        topology: core.links.topology(core.id()),
        vitals,
        is_commit_stalled: core.commit_stall() >= patience + distance,
        // Wait twice the usual stall time (`patience`) before treating applying as stalled, because one
        // large log entry may be slow to apply on every node.
        is_apply_stalled: core.apply_stall() >= patience * 2,
    }
}

/// Starts a leadership transfer to `successor`, and waits `election_min` for it to catch up, unless the
/// fault is `NotReplicating`. Then asks it to take over even if it still lacks uncommitted entries. Does
/// not check that it has taken over.
async fn hand_over(core: &Core, fault: Fault, successor: u64) {
    let vote = core.leadership.metrics().borrow_watched().vote;
    // Starting the leadership transfer stops writes and heartbeats. The successor takes over once it
    // has the whole log.
    drop(admin::begin_transfer(core, successor).await);
    if fault != Fault::NotReplicating {
        tokio::time::sleep(core.options.election_min).await;
    }
    // Ask the successor to take over without the whole log, which it may never get. It needs only the
    // committed entries, and the voters enforce that in the election. If it has taken over already, it
    // ignores this request.
    let request = TransferRequest { from: (&vote).into(), to: successor, last: None };
    core.call(successor, Request::Transfer(request), core.options.rpc_timeout).await;
}
