//! Divergence detection: compares the state hashes of the members, on request and every few seconds.
//!
//! Hashes differ only after a bug or undetected damage. A node whose hash differs from the one that a
//! majority of the voters share stops, so that no client reads its data. If the hashes differ and none
//! has a majority, there is no telling which is right, so every node refuses writes until one hash has a
//! majority.

use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::Revision;
use firstcome_storage::dir::IdentityState;
use futures_util::future::join_all;

use crate::core::Core;
use crate::interface::fatal::exit;
use crate::interface::status::NodeHash;
use crate::monitor::report::STATUS_MAX;
use crate::network::protocol::{Request, Response};

/// The maximum time that a request for the state hash waits for the requested revision to be applied.
const WAIT_MAX: Duration = Duration::from_secs(2);

/// How often a node compares its state hash with the voters' state hashes.
const PERIOD: Duration = Duration::from_secs(5);

/// Waits briefly for `revision` to be applied, and returns this node's state hash right after it.
/// Returns `None` if it is not reached in time, or the hash is no longer remembered.
pub(crate) async fn local(core: &Core, revision: u64) -> Option<u128> {
    core.wait_requested_index(revision, WAIT_MAX).await.ok()?;
    core.state.hash_at(Revision::new(revision)).map(|hash| hash.0)
}

async fn of_member(core: &Core, id: u64, revision: u64) -> Option<u128> {
    if id == core.id() {
        return local(core, revision).await;
    }
    match core.call(id, Request::Hash { revision }, WAIT_MAX + STATUS_MAX).await? {
        Response::Hash(hash) => hash,
        _ => None,
    }
}

/// Asks every member for its state hash right after `revision`. A member that cannot tell is listed
/// without a hash.
pub(crate) async fn of_all_members(core: &Core, revision: u64) -> Vec<NodeHash> {
    let seen = core.membership();
    join_all(seen.nodes().map(|(id, node)| async move {
        let hash = of_member(core, *id, revision).await;
        NodeHash { name: node.name.clone(), hash: hash.map(|hash| format!("{hash:032x}")) }
    }))
    .await
}

/// Periodically compares this node's state hash with those of the voters. Stops this node for good
/// if a majority has another hash.
pub(crate) async fn run(core: Arc<Core>) {
    loop {
        tokio::time::sleep(PERIOD).await;
        compare(&core).await;
    }
}

/// Compares this node's state hash with those of the voters. If a majority has another hash, stops
/// this node and forbids its restart. If hashes differ without a majority, marks the state as
/// disputed.
pub(crate) async fn compare(core: &Core) {
    let revision = core.applied.get();
    let Some(own) = local(core, revision).await else { return };
    let seen = core.membership();
    let voters = join_all(seen.voter_ids().map(|id| of_member(core, id, revision))).await;
    let differs = voters.iter().flatten().any(|hash| *hash != own);
    match majority(&voters) {
        Some(hash) if hash != own => {
            let why = format!(
                "the state hash of this node differs from that of the majority at revision {revision}"
            );
            // Record that the node must not start again, because some process supervisors would restart
            // it regardless of its exit code.
            core.forbid_restart(IdentityState::Diverged);
            return core.fatal.set(exit::CORRUPT, why);
        }
        Some(_) => core.health.set_disputed(false),
        None if differs => core.health.set_disputed(true),
        // No hash has a majority, but only because some voters did not respond. That shows neither
        // agreement nor divergence, so leave the `disputed` flag as it is.
        None => {}
    }
    if differs || voters.iter().all(Option::is_some) {
        let differs_at = if differs { Some(revision) } else { None };
        core.health.set_differs_at(differs_at);
    }
}

/// Returns the state hash that a majority of the voters share, if any. In `voters`, `None` stands for a
/// voter that did not answer.
fn majority(voters: &[Option<u128>]) -> Option<u128> {
    let count = |hash: &u128| voters.iter().flatten().filter(|other| *other == hash).count();
    voters.iter().flatten().copied().find(|hash| count(hash) * 2 > voters.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_state_hash_is_the_majority_hash_only_if_more_than_half_of_all_voters_report_it() {
        assert_eq!(majority(&[Some(1), Some(2), Some(2)]), Some(2));
        assert_eq!(majority(&[Some(1), Some(2), Some(3)]), None);
        assert_eq!(majority(&[Some(1), Some(2)]), None);
        assert_eq!(majority(&[Some(1), Some(2), Some(2), None, None]), None);
    }
}
