//! Checks whether other members of the cluster may be serving clients, in which case clients should use
//! those instead of this node.

use std::collections::BTreeSet;

use futures_util::future::join_all;

use crate::core::Core;

/// Returns whether other members may be serving clients. That is the case if one reports that it is
/// ready, or if the members that this node does not hear from could form a majority among themselves. A
/// member that refuses connections counts as stopped.
pub(crate) async fn others_may_serve(core: &Core) -> bool {
    let seen = core.membership();
    let others = || seen.nodes().filter(|(id, _)| **id != core.id());
    if others().any(|(id, _)| core.links.vitals(*id).is_some_and(|it| it.is_ready)) {
        return true;
    }
    let unheard = others().filter(|(id, _)| !core.links.is_heard(**id));
    let dialed = unheard
        .map(async |(id, node)| if core.pool.refuses(*id, node).await { None } else { Some(*id) });
    let silent: BTreeSet<u64> = join_all(dialed).await.into_iter().flatten().collect();
    let halves = seen.membership().get_joint_config();
    halves.iter().all(|half| half.intersection(&silent).count() * 2 > half.len())
}
