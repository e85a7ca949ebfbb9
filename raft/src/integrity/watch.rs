//! Notices that the log or a database was deleted, replaced or cut short under the running node.
//!
//! The node is then quarantined at once, because nothing that it confirms would survive a restart. But its
//! open files may be the last copy of the shop, so it ends only when a majority works without it.

use std::sync::Arc;
use std::time::Duration;

use firstcome_storage::Error;

use super::calls::{Call, Unconfirmed};
use crate::core::{Core, files};
use crate::interface::fatal::DamageKind;
use crate::interface::status::DATA_DAMAGED;
use crate::network::protocol::RepairStep;

const PERIOD: Duration = Duration::from_secs(1);
/// How long a node that lost its files waits before it asks its peers for a majority. It gives them time
/// to notice if they have lost their files too.
const PEER_PAUSE: Duration = Duration::from_secs(2);

/// Checks the node's open files every second. Once one is lost, quarantines the node,
/// and makes it fail as soon as the other nodes have a majority.
pub(crate) async fn run(core: Arc<Core>) {
    let error = wait_for_loss(&core).await;
    let text = format!(
        "{error}; the node confirms no more writes, and stays up while it may hold the last copy. \
         Run `firstcome backup save` on it before you stop it"
    );
    tracing::error!("{text}");
    core.health.set_condition(DATA_DAMAGED, Some(text.clone()));
    core.quarantine().await;
    let roster = core.roster();
    let mut call = Call { options: &core.options, roster: &roster, damage: None, committed: None };
    loop {
        tokio::time::sleep(PEER_PAUSE).await;
        // Check that it is still the same cluster:
        // one that was restored meanwhile may have less data than this node.
        let is_spared = match call.confirmed(RepairStep::Confirm).await {
            Ok(confirmed) => confirmed.cluster == roster.cluster,
            Err(Unconfirmed::Removed) => true,
            Err(Unconfirmed::Later(_)) => false,
        };
        if is_spared {
            return core.fatal.set_storage(&error);
        }
        call.damage = Some((DamageKind::Corrupt, text.clone()));
    }
}

/// Returns once the log or a database is lost. Until then, rewrites `node.json` whenever it is damaged.
async fn wait_for_loss(core: &Arc<Core>) -> Error {
    let mut has_warned = false;
    loop {
        core.next_period(PERIOD).await;
        let node = Arc::clone(core);
        let check = move || match node.state.lost_file() {
            Some(lost) => Err(lost),
            None => Ok(node.dir.lock().as_ref().and_then(|dir| dir.refresh_identity().err())),
        };
        match files::spawn_blocking(check).await {
            Ok(Err(lost)) => return lost,
            Ok(Ok(Some(error))) if !has_warned => {
                tracing::warn!(%error, "node.json is damaged, and cannot be written again");
                has_warned = true;
            }
            Ok(Ok(None)) => has_warned = false,
            Ok(Ok(Some(_))) | Err(_) => {}
        }
    }
}
