//! Raises an older shop to the floor: the feature level of the previous release.
//!
//! The rules replay every level, but the code above them assumes the floor. So below it, a node
//! replays, votes and applies, but is not ready and accepts only logins and repairs
//! ([`Mode::BelowFloor`]). It proposes the raise once a majority answers, and all who answer support
//! the floor. The raise cannot be undone, so a member of an older release that was down stops when it
//! returns. While such a member answers, it gets the lead, because it can still sell.
//!
//! Like every log entry, the raise runs the timers that are due. So it waits until a new leader has
//! compared its data with the bucket, and data that is out of date keeps its level until it is
//! [recovered](crate::recover).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::cluster::floor;
use firstcome_domain::kernel::version::Level;
use futures_util::future::join_all;

use crate::core::Core;
use crate::format::types::StoredMembership;
use crate::interface::mode::{Activity, Mode};
use crate::interface::status::{BELOW_FLOOR, NodeReport};
use crate::membership::admin;
use crate::monitor::report;
use crate::read_index;
use crate::write::propose;

/// The pause between two attempts. It is short, because the shop sells nothing meanwhile.
const PERIOD: Duration = Duration::from_millis(100);

/// The members that have answered, by id.
type Reports = BTreeMap<u64, NodeReport>;

/// Tries to raise the shop until this node has applied the floor.
pub(crate) async fn run(core: Arc<Core>) {
    while core.is_below_floor() {
        if core.is_in(Mode::BelowFloor) {
            try_to_raise(&core).await;
        }
        tokio::time::sleep(PERIOD).await;
    }
    core.health.set_condition(BELOW_FLOOR, None);
}

async fn try_to_raise(core: &Arc<Core>) {
    let members = core.membership();
    let asked =
        members.nodes().map(async |(id, _)| Some((*id, report::of_member(core, *id).await?)));
    let reports: Reports = join_all(asked).await.into_iter().flatten().collect();

    let floor = *core.options.levels.start();
    let older: Vec<u64> =
        reports.iter().filter(|(_, it)| Level(it.level_max) < floor).map(|(id, _)| *id).collect();
    if !older.is_empty() {
        let names = names(&members, &older);
        wait_for(core, &format!("{names} to be upgraded or removed"));
        hand_over(core, &members, &older).await;
        return;
    }
    if !is_majority(&members, &reports) {
        let silent: Vec<u64> = members.voter_ids().filter(|id| !reports.contains_key(id)).collect();
        wait_for(core, &format!("{} to answer", names(&members, &silent)));
        return;
    }
    core.health.set_condition(BELOW_FLOOR, None);

    // A linearizable read shows whether the cluster is really below the floor, or only this node.
    if !is_proposer(core, &reports) || read_index::linearize(core).await.is_err() {
        return;
    }
    if core.obstacles(Activity::RunTimers).any(|mode| mode != Mode::BelowFloor) {
        return;
    }
    let from = core.state.level();
    for raise in floor::raises_from(from) {
        if propose::propose_with_retries(core, &raise).await.is_err() {
            return;
        }
    }
    if from < floor {
        tracing::info!(from = from.0, to = floor.0, "raised the shop's feature level");
    }
}

/// Returns whether it is this node's turn to propose. A leader of this release does it itself, because
/// only the leader knows whether its data is current.
fn is_proposer(core: &Core, reports: &Reports) -> bool {
    let Some(leader) = core.leadership.leader() else { return false };
    let is_earlier = |it: &NodeReport| Level(it.level_max) < *core.options.levels.end();
    leader == core.id() || reports.get(&leader).is_some_and(is_earlier)
}

/// Passes the lead to one of the `older` members, if this node has it.
async fn hand_over(core: &Arc<Core>, members: &StoredMembership, older: &[u64]) {
    let successor = members.voter_ids().find(|id| older.contains(id));
    if core.leadership.is_leader() && successor.is_some() {
        drop(admin::transfer_leadership(core, successor).await);
    }
}

fn is_majority(members: &StoredMembership, reports: &Reports) -> bool {
    let halves = members.membership().get_joint_config();
    halves.iter().all(|half| {
        let answers = half.iter().filter(|id| reports.contains_key(id)).count();
        answers > half.len() / 2
    })
}

fn names(members: &StoredMembership, ids: &[u64]) -> String {
    let nodes = ids.iter().filter_map(|id| members.get_node(id));
    nodes.map(|node| node.name.as_str()).collect::<Vec<_>>().join(" and ")
}

/// Says for whom the raise waits, in `/readyz` and the alarms, and in the log if that is news.
fn wait_for(core: &Core, whom: &str) {
    let why = format!(
        "the shop is at feature level {}, and this release sells only from level {} on: it waits for {whom}",
        core.state.level().0,
        core.options.levels.start().0,
    );
    if core.health.conditions().get(BELOW_FLOOR) != Some(&why) {
        tracing::warn!("{why}");
        core.health.set_condition(BELOW_FLOOR, Some(why));
    }
}
