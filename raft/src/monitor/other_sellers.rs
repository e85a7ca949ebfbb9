//! Checks whether other members may be serving clients, so that clients are better off there.

use std::collections::BTreeSet;

use futures_util::future::join_all;

use crate::core::Core;

/// Returns whether other members may be selling: one says that it is ready, or those that are
/// silent could be a majority among themselves. A member that refuses connections is not running.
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
