//! What a healthy node does for a damaged one: it raises the alarm, and has the member removed.

use std::sync::Arc;

use firstcome_domain::audit::command::AutomaticChange;

use crate::core::{Core, files};
use crate::interface::fatal::DamageKind;
use crate::interface::plan::MembershipChange;
use crate::membership::admin;
use crate::monitor::report;
use crate::network::protocol::{
    AdminRequest, BootstrapReply, Recollection, RepairRequest, RepairStep, Roster,
};
use crate::read_index;

/// Answers a damaged node. `certified` is the member id in its certificate, if it has one.
pub(crate) async fn reply(
    core: &Arc<Core>,
    request: &RepairRequest,
    certified: Option<u64>,
) -> BootstrapReply {
    let standing = standing(core.roster(), request);
    if request.cluster.as_ref().is_some_and(|(uuid, _)| *uuid != core.identity.cluster_uuid) {
        return BootstrapReply::Refused(format!("this is cluster {}", core.identity.cluster_uuid));
    }
    if certified.is_some() && (certified != standing.node_id || request.step == RepairStep::Remove)
    {
        return BootstrapReply::Refused("its certificate does not allow that".to_owned());
    }
    if let Some(id) = standing.node_id
        && !hear_member(core, id, request)
    {
        return BootstrapReply::Later;
    }
    let answer = match request.step {
        RepairStep::Report => Some(standing),
        RepairStep::Confirm => confirm(core, request).await,
        RepairStep::Remove => remove(core, request).await,
    };
    answer.map_or(BootstrapReply::Later, BootstrapReply::Standing)
}

/// Records the damage of member `id` for the alarm, and compares what it remembers with this node's
/// data. Returns `false` if this node is out of date, or if the member has entries that it has lost.
fn hear_member(core: &Core, id: u64, request: &RepairRequest) -> bool {
    let reported = request.reported.get(&core.id()).copied().unwrap_or_default();
    let is_current = core.memory.compare(id, &Recollection { reported, ..Recollection::default() });
    let conflict = request.committed.filter(|it| core.applied.history.contradicts(it.into_raft()));
    match (request.damage.clone(), conflict) {
        (Some((DamageKind::Corrupt | DamageKind::Forgotten, _)) | None, Some(last)) => {
            let why = format!(
                "its data is damaged, but it is not repaired, because it has confirmed changes up to \
                 revision {} and the other nodes have lost some of them",
                last.index()
            );
            core.memory.record_damage(id, (DamageKind::Conflict, why));
        }
        (Some(damage), _) => core.memory.record_damage(id, damage),
        (None, None) => {}
    }
    is_current.is_ok() && conflict.is_none()
}

/// Returns `roster` with the caller's member id, or with none if the caller is not a member. It is
/// also found by its name and address, because it may have lost its id or remember an earlier one.
fn standing(roster: Roster, caller: &RepairRequest) -> Roster {
    let shares_history = caller.cluster.is_none() || caller.cluster == roster.cluster;
    let mut named =
        roster.members.iter().filter(|(_, it)| shares_history && it.name == caller.name);
    let found = named.find(|(id, it)| Some(**id) == caller.node_id || it.peer == caller.peer);
    Roster { node_id: found.map(|(id, _)| *id), ..roster }
}

/// Returns the committed members and the caller's id among them, or `None` unless a healthy majority
/// works without the caller.
async fn confirm(core: &Arc<Core>, request: &RepairRequest) -> Option<Roster> {
    let state = core.state.clone();
    let has_files = files::spawn_blocking(move || state.lost_file().is_none()).await.ok()?;
    read_index::linearize(core).await.ok()?;
    let standing = standing(core.roster_of(&core.meta().ok()?.stored_membership()), request);
    // If that member answers, the caller is only a copy of it.
    if let Some(id) = standing.node_id
        && report::of_member(core, id).await.is_some()
    {
        return None;
    }
    (has_files && !core.health.is_disputed()).then_some(standing)
}

/// Asks the leader to remove the caller's member id. Returns the remaining members once that is
/// committed, or `None` if the caller must ask again.
async fn remove(core: &Arc<Core>, request: &RepairRequest) -> Option<Roster> {
    if let Some(id) = confirm(core, request).await?.node_id {
        let removal = MembershipChange::Remove(id);
        // The caller asks again and again, so a refusal must come before the entry in the audit log.
        report::settled(core).await.ok()?.plan(removal).ok()?;
        // A request that was delayed must not remove the member that the caller has become since.
        request.node_id.filter(|old| *old == id)?;
        admin::audit(core, AutomaticChange::RemoveDamaged(id)).await.ok()?;
        admin::send_to_leader(core, AdminRequest::Change(removal)).await.ok()?;
        tracing::warn!(id, name = request.name, "removed a damaged member, which will join again");
    }
    confirm(core, request).await.filter(|it| it.node_id.is_none())
}
