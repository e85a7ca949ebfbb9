//! Notices that the log or a database was deleted, replaced or cut short under the running node.
//!
//! The node then withdraws at once, because nothing that it confirms would survive a restart. But its
//! open files may be the last copy of the shop, so it ends only when a majority works without it.

use std::sync::Arc;
use std::time::Duration;

use firstcome_storage::Error;

use super::calls::Call;
use crate::core::{Core, files};
use crate::interface::fatal::DamageKind;
use crate::interface::status::DATA_DAMAGED;
use crate::network::protocol::RepairStep;

const PERIOD: Duration = Duration::from_secs(1);
/// Long enough for the other nodes to notice that they have lost their files too.
const PEER_PAUSE: Duration = Duration::from_secs(2);

/// Checks the node's open files every second. Once one is lost, withdraws the node from its cluster,
/// and makes it fail as soon as the other nodes have a majority.
pub(crate) async fn run(core: Arc<Core>) {
    let error = loop {
        core.next_period(PERIOD).await;
        let node = Arc::clone(&core);
        if let Ok(Some(error)) = files::spawn_blocking(move || check(&node)).await {
            break error;
        }
    };
    let text = format!(
        "{error}; the node confirms no more writes, and stays up while it may hold the last copy. \
         Run `firstcome backup save` on it before you stop it"
    );
    tracing::error!("{text}");
    core.health.set_condition(DATA_DAMAGED, Some(text.clone()));
    core.withdraw().await;
    let roster = core.roster();
    let mut call = Call { options: &core.options, roster: &roster, damage: None, committed: None };
    loop {
        tokio::time::sleep(PEER_PAUSE).await;
        // A cluster that was restored meanwhile may have less than this node.
        if call.confirmed(RepairStep::Confirm).await.is_some_and(|it| it.cluster == roster.cluster)
        {
            return core.fatal.set_storage(&error);
        }
        call.damage = Some((DamageKind::Corrupt, text.clone()));
    }
}

/// Returns an error if the log or a database is lost. Otherwise rewrites `node.json` if it is damaged.
fn check(core: &Core) -> Option<Error> {
    core.state.lost_file().or_else(|| {
        if let Err(error) = core.dir.lock().as_ref()?.refresh_identity() {
            tracing::debug!(%error, "cannot write node.json again");
        }
        None
    })
}
