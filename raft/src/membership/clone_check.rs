//! Clone detection: keeps the copy of a one-node cluster from selling the same stock again.
//!
//! A cloned machine has the data and the keys of the original, and as its cluster's only member it needs
//! nobody's vote. So a lone member calls the peer address that the cluster has recorded for it, before
//! it leads and every few seconds afterwards. Each call carries a new random nonce, by which a node
//! recognises its own call. If another process answers as the same member, which it can do only with the
//! master key, this node is the copy. It then stops leading until it is restarted.
//!
//! Silence or any other reply proves nothing, because many hosts cannot reach their own public address.
//! The application can also look for the original elsewhere, such as at the shop's domain name and in
//! its backup bucket.

use std::sync::Arc;
use std::time::Duration;

use crate::core::Core;
use crate::interface::status::CLONED;
use crate::membership::bootstrap;
use crate::network::protocol::{BootstrapReply, BootstrapRequest};
use crate::network::tls::PeerKeys;

/// How often a cluster's only member probes its own address, to detect whether it is a clone.
const PERIOD: Duration = Duration::from_secs(3);
/// How often a node that has just started checks whether Raft has loaded the list of members.
const START_PERIOD: Duration = Duration::from_millis(5);
/// The longest wait for the application to search for a running host that this node was cloned from. The
/// search normally ends within a second.
const SEARCH_TIME: Duration = Duration::from_secs(2);
/// The timeout for each step of the request with which [`cluster_at`] asks a node for its cluster's
/// UUID.
const CALL_TIME: Duration = Duration::from_secs(3);

/// Periodically checks whether this node is a copy of a node that is still running on another host. If
/// so, bars it from becoming leader, and returns. A node that starts with existing data is barred until
/// the first check passes. The node looks for the original by probing its own peer address; without
/// `has_peer_port` it cannot, and relies only on the application's separate search.
pub(crate) async fn run(core: Arc<Core>, has_peer_port: bool) {
    let probe = || async { if has_peer_port { original(&core).await } else { None } };
    let is_alone = is_alone(&core).await;
    let search_of_application = async {
        if is_alone && core.options.awaits_original_search {
            let ended = core.clearance.original_search.notified();
            drop(tokio::time::timeout(SEARCH_TIME, ended).await);
        }
    };
    let (mut found, ()) = tokio::join!(probe(), search_of_application);
    if found.is_none() && core.leadership.is_suspended() {
        core.leadership.set_suspended(false);
        // The application runs its own clone check, which may have found a clone just as this node was
        // allowed to lead again. In that case, bar the node from leading once more.
        if core.health.conditions().contains_key(CLONED) {
            core.leadership.set_suspended(true);
        }
        core.update_candidacy();
    }
    loop {
        if let Some(address) = found {
            let why = format!(
                "the same member runs in another process at {address}, so this machine is a copy, and \
                 serves nobody"
            );
            return stop(&core, why);
        }
        core.next_period(PERIOD).await;
        found = probe().await;
    }
}

/// Bars this node from leading until it restarts, because it is a clone of another host. `why` becomes
/// the text of the alarm.
pub(crate) fn stop(core: &Core, why: String) {
    tracing::error!(
        "{why}. To add it to the shop, move its data and settings away, and run `firstcome join`: \
         `firstcome manual runbook/cloned-host`"
    );
    core.health.set_condition(CLONED, Some(why));
    core.leadership.set_suspended(true);
    core.update_candidacy();
}

/// Waits until Raft has loaded the list of members, and returns whether this node is the only one.
pub(crate) async fn is_alone(core: &Core) -> bool {
    while core.membership().nodes().next().is_none() && bootstrap::is_initialized(&core.log) {
        tokio::time::sleep(START_PERIOD).await;
    }
    core.membership().nodes().count() == 1
}

/// Probes this node's recorded peer address, if it is the only member. Returns that address if
/// another process answers there with the same identity, which means that this node is a clone.
async fn original(core: &Core) -> Option<String> {
    let seen = core.membership();
    if seen.nodes().count() != 1 {
        return None;
    }
    let address = &seen.get_node(&core.id())?.peer;
    // The node recognizes a probe that it sent to itself by the nonce. Use a new one for each probe,
    // because a clone made from a snapshot of a running machine has a copy of the original's memory,
    // including any earlier nonce.
    let nonce = uuid::Uuid::new_v4().as_u64_pair().1;
    core.health.set_probe_nonce(nonce);
    let keys = &core.options.peer_keys;
    let limit = core.options.connect_timeout;
    let call = bootstrap::call(address, (keys, nonce), limit, &BootstrapRequest::Probe);
    let (BootstrapReply::Taken { cluster_uuid, node_id, .. }, _) = call.await.ok()? else {
        return None;
    };
    if cluster_uuid == core.identity.cluster_uuid && node_id == core.id() {
        Some(address.clone())
    } else {
        None
    }
}

/// Returns the reason to refuse a bootstrap request with this nonce, or `None` if it may be answered.
/// A cluster's only member sends a nonce to find out whether it is a clone, and stops if it is answered.
pub(crate) fn why_probe_is_refused(core: &Core, nonce: u64) -> Option<&'static str> {
    // All other bootstrap requests send 0.
    if nonce == 0 {
        return None;
    }
    if core.health.is_own_probe(nonce) {
        return Some("the caller is this process");
    }
    // An outdated node sells nothing, and the caller may be the machine that the shop has moved to.
    if core.health.is_stale() {
        return Some("this node's data is out of date");
    }
    None
}

/// Asks the node at a peer address for its cluster's UUID. Returns `None` if nothing answers in
/// time, or the node has none of these keys or belongs to no cluster yet.
pub async fn cluster_at(address: &str, keys: &PeerKeys) -> Option<String> {
    match bootstrap::call(address, (keys, 0), CALL_TIME, &BootstrapRequest::Probe).await {
        Ok((BootstrapReply::Taken { cluster_uuid, .. }, _)) => Some(cluster_uuid),
        Ok(_) | Err(_) => None,
    }
}
