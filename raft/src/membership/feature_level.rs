//! Raises a new cluster to its initial feature level (the version of its rules and stored formats): the
//! highest one that all its members support.
//!
//! The level is raised by ordinary log entries, so a node of an earlier release that is added later
//! stops when it reaches them. Each initial member has the target level in its `node.json`, so whichever
//! of them leads after a crash can finish raising it, and accepts no other command until then. A data
//! directory created by an earlier release or by a restore has no target level. Such a cluster is raised
//! only [to the floor](super::floor), and an operator does the rest.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use firstcome_domain::kernel::version::Level;
use futures_util::future::join_all;

use crate::core::Core;
use crate::monitor::report;
use crate::read_index;
use crate::write::propose;

/// The pause between two attempts to raise a new cluster's feature level. It is short, because the
/// cluster accepts no commands until the level is set.
const PERIOD: Duration = Duration::from_millis(10);

/// Waits until a new cluster has its initial feature level, raising the level if this node leads,
/// and then lets the node accept commands. Returns at once if the node's identity names no such
/// level.
pub(crate) async fn run(core: Arc<Core>) {
    let Some(wanted) = core.identity.first_level.map(Level) else { return };
    while !is_settled(&core, wanted).await {
        tokio::time::sleep(PERIOD).await;
    }
    core.awaits_first_level.store(false, Ordering::Release);
}

/// Raises a new cluster's feature level one step towards `wanted`, if this node leads and all
/// members answer. Returns `true` when raising is over: the level is reached, the cluster is in
/// use, or a member's release is too old.
async fn is_settled(core: &Arc<Core>, wanted: Level) -> bool {
    // Do a linearizable read first, because a new leader may not have applied all committed entries
    // yet.
    let leads = core.leadership.is_leader() && read_index::linearize(core).await.is_ok();
    let next = Level(core.state.level().0.saturating_add(1));
    let Ok(raise) = core.read(|rows| core.application.raise_new_cluster(rows, next)) else {
        return false;
    };
    let Some(raise) = raise else { return true };
    if next > wanted {
        return true;
    }
    if !leads {
        return false;
    }
    let members = core.membership();
    let reports = join_all(members.nodes().map(|(id, _)| report::of_member(core, *id))).await;
    if reports.iter().flatten().any(|report| Level(report.level_max) < next) {
        tracing::warn!(
            feature_level = core.state.level().0,
            "a member runs an earlier release, so the cluster starts at its feature level"
        );
        return true;
    }
    // Raise the level only if all members have answered, because a silent one may run an earlier
    // release.
    if reports.iter().all(Option::is_some) {
        propose::propose_first(core, &raise).await;
    }
    core.state.level() >= wanted
}
