//! Keeps track of nodes in the middle of their repair, when they are not members.
//!
//! The membership says nothing of such a node, so the cluster would look complete without it. The node
//! keeps calling, and each peer remembers that for the alarm and for `cluster remove`. It is remembered
//! only in memory, until the node is back or an operator gives it up.

use std::sync::Arc;
use std::time::Duration;

use crate::core::{Core, files};
use crate::interface::status::Rejoining;
use crate::network::protocol::RepairRequest;

const PERIOD: Duration = Duration::from_secs(1);

/// Records the call of a damaged node that is not a member, if it has been one in this history.
pub(super) fn record(core: &Core, request: &RepairRequest) {
    let Some(old_id) = old_id(core, request) else { return };
    let reason = request.damage.clone().map(|(_, reason)| reason).unwrap_or_default();
    let node = Rejoining { old_id, name: request.name.clone(), peer: request.peer.clone(), reason };
    core.health.rejoining.lock().insert(node.name.clone(), node);
}

/// Returns the member id that the caller had. An id of another history says nothing about this one.
pub(super) fn old_id(core: &Core, request: &RepairRequest) -> Option<u64> {
    request.node_id.filter(|_| request.cluster == core.roster().cluster)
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

/// Periodically forgets the nodes that have joined again, were replaced at their address, or were given up.
pub(crate) async fn forget_finished(core: Arc<Core>) {
    loop {
        core.next_period(PERIOD).await;
        let all = core.health.rejoining.lock().clone();
        for Rejoining { old_id, name, peer, .. } in all.into_values() {
            let is_back =
                core.membership().nodes().any(|(_, it)| it.name == name || it.peer == peer);
            if is_back || is_given_up(&core, &name, old_id).await == Some(true) {
                core.health.rejoining.lock().remove(&name);
            }
        }
    }
}
