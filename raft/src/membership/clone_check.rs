//! Clone detection: keeps the copy of a one-node cluster from selling the same stock again.
//!
//! A cloned machine has the data and the keys of the original, and as its cluster's only member it
//! needs nobody's vote. So a lone member calls the peer address that the cluster has recorded for it,
//! before it leads and every few seconds afterwards. Each call carries a new random nonce, by which a
//! node recognises its own call. If another process answers as the same member, which takes the master
//! key, this node is the copy. It then stops leading until it is restarted.
//!
//! Silence or any other reply means nothing, because many hosts cannot reach their own public address.

use std::sync::Arc;
use std::time::Duration;

use crate::core::Core;
use crate::interface::status::CLONED;
use crate::membership::bootstrap;
use crate::network::protocol::{BootstrapReply, BootstrapRequest};
use crate::network::tls::PeerKeys;

/// How often a lone member calls its own address.
const PERIOD: Duration = Duration::from_secs(3);
/// How often a node that has just started looks whether Raft has loaded the list of members.
const START_PERIOD: Duration = Duration::from_millis(5);
/// How long [`cluster_at`] waits for each step of its call.
const CALL_TIME: Duration = Duration::from_secs(3);

/// Periodically checks whether this node is a clone of a running host, and if so bars it from
/// leading and returns. A node with data starts out barred, until the first check passes.
pub(crate) async fn run(core: Arc<Core>) {
    while core.membership().nodes().next().is_none() && bootstrap::is_initialized(&core.log) {
        tokio::time::sleep(START_PERIOD).await;
    }
    loop {
        let original = original(&core).await;
        if core.leadership.is_suspended() != original.is_some() {
            core.leadership.set_suspended(original.is_some());
            core.update_candidacy();
        }
        if let Some(address) = original {
            let why = format!(
                "the same member runs in another process at {address}, so this machine is a copy, and \
                 serves nobody"
            );
            tracing::error!(
                "{why}. To add it to the shop, move its data and settings away, and run `firstcome \
                 join`: `firstcome manual runbook/cloned-host`"
            );
            return core.health.set_condition(CLONED, Some(why));
        }
        core.next_period(PERIOD).await;
    }
}

/// Probes this node's recorded peer address, if it is the only member. Returns that address if
/// another process answers there with the same identity, which means that this node is a clone.
async fn original(core: &Core) -> Option<String> {
    let seen = core.membership();
    let address = &seen.get_node(&core.id()).filter(|_| seen.nodes().count() == 1)?.peer;
    // A snapshot of a running machine copies its memory too, so a nonce is never used twice.
    let nonce = uuid::Uuid::new_v4().as_u64_pair().1;
    core.health.set_probe_nonce(nonce);
    let (keys, limit) = (&core.options.peer_keys, core.options.connect_timeout);
    let call = bootstrap::call(address, (keys, nonce), limit, &BootstrapRequest::Probe);
    let (BootstrapReply::Taken { cluster_uuid, node_id, .. }, _) = call.await.ok()? else {
        return None;
    };
    (cluster_uuid == core.identity.cluster_uuid && node_id == core.id()).then(|| address.clone())
}

/// Asks the node at a peer address for its cluster's UUID. Returns `None` if nothing answers in
/// time, or the node has none of these keys or belongs to no cluster yet.
pub async fn cluster_at(address: &str, keys: &PeerKeys) -> Option<String> {
    match bootstrap::call(address, (keys, 0), CALL_TIME, &BootstrapRequest::Probe).await {
        Ok((BootstrapReply::Taken { cluster_uuid, .. }, _)) => Some(cluster_uuid),
        Ok(_) | Err(_) => None,
    }
}
