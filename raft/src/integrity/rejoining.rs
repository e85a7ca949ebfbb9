//! Keeps track of nodes in the middle of their repair, when they are not members.
//!
//! The membership says nothing of such a node, so the cluster would look complete without it. Each peer
//! remembers its calls for the alarm and for `cluster remove`, until it is back or an operator gives it
//! up. That begins with its first call, because it may crash as soon as it has been removed.

use std::sync::Arc;
use std::time::Duration;

use crate::core::{Core, files};
use crate::interface::plan::MembershipChange;
use crate::interface::status::Rejoining;
use crate::membership::admin;
use crate::network::protocol::{AdminRequest, RepairRequest};

const PERIOD: Duration = Duration::from_secs(1);

/// Records that a damaged node is rejoining, unless it was never a member or an operator has removed it.
/// `member_id` is its id if it is still a member.
pub(super) async fn record(core: &Arc<Core>, request: &RepairRequest, member_id: Option<u64>) {
    let Some(old_id) = member_id.or(old_id(core, request)) else { return };
    let Some((_, reason)) = request.damage.clone() else { return };
    if member_id.is_none() && is_given_up(core, &request.name, old_id).await == Some(true) {
        return;
    }
    let name = request.name.clone();
    let peer = request.peer.clone();
    core.memory.record_rejoining(Rejoining { old_id, name, peer, reason });
}

/// Returns the member id that the caller had, or `None` if that id is from another cluster or
/// incarnation, and so means nothing here.
pub(super) fn old_id(core: &Core, request: &RepairRequest) -> Option<u64> {
    if request.cluster == core.roster().cluster { request.node_id } else { None }
}

/// Returns whether an operator has removed the node that had this member id before its repair, or `None`
/// if the rows cannot be read.
pub(super) async fn is_given_up(core: &Arc<Core>, name: &str, old_id: u64) -> Option<bool> {
    let core = Arc::clone(core);
    let name = name.to_owned();
    let search = files::spawn_blocking(move || {
        core.read(|rows| core.application.is_removed_by_operator(rows, &name, old_id))
    });
    search.await.ok()?.ok()
}

/// Periodically forgets the nodes that no longer need a repair, were replaced, or were removed by an
/// operator.
pub(crate) async fn forget_finished(core: Arc<Core>) {
    loop {
        core.next_period(PERIOD).await;
        for Rejoining { old_id, name, peer, .. } in core.memory.rejoining() {
            let seen = core.membership();
            let member = seen.nodes().find(|(_, it)| it.name == name || it.peer == peer);
            let is_finished = match member {
                Some((&id, _)) => id != old_id || core.memory.damage_of(id).is_none(),
                None => is_given_up(&core, &name, old_id).await == Some(true),
            };
            if is_finished {
                core.memory.forget_rejoining(&name);
            }
        }
    }
}

/// While this node's repair is unfinished, asks the leader to remove the node again if an operator has
/// removed its old member id. The operator may have done so just before the node rejoined, too late for
/// its peers to refuse it.
pub(crate) async fn leave_if_given_up(core: Arc<Core>, old_id: u64) {
    while core.health.repair.lock().is_some() {
        if is_given_up(&core, &core.options.name, old_id).await == Some(true) {
            tracing::warn!("repair: leaving again, because an operator has removed this node");
            let removal = AdminRequest::Change(MembershipChange::Remove(core.id()));
            drop(admin::send_to_leader(&core, removal).await);
        }
        core.next_period(PERIOD).await;
    }
}
