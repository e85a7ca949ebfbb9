//! Delays a container's shutdown while the cluster needs this node's vote for its quorum.
//!
//! A Kubernetes `StatefulSet` that starts its pods in parallel may stop one for a rollout while another
//! is not ready.

use std::time::Duration;

use firstcome_raft::status::{ClusterStatus, DATA_DAMAGED};
use firstcome_raft::{Member, MemberRole, Node};
use tokio::time::{Instant, sleep};

const PERIOD: Duration = Duration::from_millis(250);
/// The longest time to delay this node's shutdown while another node repairs itself or joins. The
/// Compose and Kubernetes files in `deploy/` allow 150 s for stopping a container, and the shutdown
/// itself needs 60 s of that.
const REPAIR_WAIT: Duration = Duration::from_secs(90);
/// The longest time to delay this node's shutdown for a voter that is absent for no known reason. That
/// voter may be restarting, or may have stopped for good.
const ABSENCE_WAIT: Duration = Duration::from_secs(10);

/// Waits until the cluster keeps its quorum without this node, or until waiting longer is unlikely to
/// help.
pub(super) async fn wait_until_spared(node: &Node) {
    let asked_at = Instant::now();
    let mut limit = Duration::ZERO;
    loop {
        // The cluster's status is unavailable during an election, so keep the previous wait limit until
        // there is a leader.
        if node.leader_name().is_some()
            && let Ok(status) = node.cluster(false).await
        {
            if is_spared(&status, node.id()) {
                return;
            }
            // Never shorten the wait. While the members change, one status can lack both the old member
            // and its replacement, or show a node as not ready.
            let was_waiting = !limit.is_zero();
            limit = limit.max(wait_limit(&status));
            if !was_waiting && !limit.is_zero() {
                tracing::warn!("stopping later: the shop has no majority without this node yet");
            }
        }
        if asked_at.elapsed() >= limit {
            return;
        }
        sleep(PERIOD).await;
    }
}

fn is_voter(member: &Member) -> bool {
    member.role == MemberRole::Voter
}

/// Returns whether the cluster keeps its quorum without the member `own`.
fn is_spared(status: &ClusterStatus, own: u64) -> bool {
    let has_vote = status.members.iter().any(|member| member.id == own && is_voter(member));
    !has_vote || status.quorum().can_lose().is_some_and(|count| count > 0)
}

/// Returns the longest time for which a voter that the quorum needs should delay its shutdown.
fn wait_limit(status: &ClusterStatus) -> Duration {
    let quorum = status.quorum();
    // Waiting is pointless if the quorum is already lost, or if this node is the only voter: even after
    // a second voter joined, the quorum would still need this node.
    if quorum.voters < 2 || quorum.can_lose().is_none() {
        return Duration::ZERO;
    }
    let is_on_its_way =
        |member: &Member| !is_voter(member) || member.conditions.contains_key(DATA_DAMAGED);
    if !status.rejoining.is_empty() || status.members.iter().any(is_on_its_way) {
        return REPAIR_WAIT;
    }
    let is_absent = |member: &Member| !member.is_reachable() || member.is_unready();
    if status.members.iter().any(is_absent) { ABSENCE_WAIT } else { Duration::ZERO }
}
