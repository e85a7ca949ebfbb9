//! Checks whether the shop can keep selling while this host's node restarts.

use firstcome_api_types::cluster::MemberBody;
use firstcome_api_types::host::InstallationBody;
use firstcome_api_types::op;
use firstcome_api_types::words::MemberRole;
use firstcome_services::names::is_ready_at;
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};

/// The fewest voters that keep a majority while one of them is down.
const VOTERS_TO_SPARE_ONE: usize = 3;

/// What a restart of this node does to the shop.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Effect {
    /// The restart does not interrupt the shop, because the other hosts keep selling.
    Unnoticed,
    /// The shop cannot sell while this node restarts, because it has too few other hosts.
    Outage,
}

/// Determines whether restarting this node interrupts the shop. It does if the node is a Raft voter in a
/// cluster of fewer than three voters. For a voter in a larger cluster, fails if too few other voters
/// are ready to keep a quorum.
///
/// Another voter counts as ready if this node can reach it, unless its HTTPS port refuses the connection
/// or returns an error. That port is tested only if the shop has an ACME certificate.
pub(super) async fn check(client: &Client, shop: &InstallationBody) -> anyhow::Result<Effect> {
    let voters: Vec<&MemberBody> =
        shop.members.iter().filter(|it| it.role == MemberRole::Voter).collect();
    if voters.iter().all(|it| it.name != shop.node) {
        return Ok(Effect::Unnoticed);
    }
    if voters.len() < VOTERS_TO_SPARE_ONE {
        return Ok(Effect::Outage);
    }
    let polled = client.get(op::get_certificates()).await?.members;
    // Test the other nodes' HTTPS ports only if the shop has a certificate: without one, no node opens
    // that port.
    let name = shop.acme.as_ref().filter(|it| it.expires_at.is_some()).map(|it| &it.name);
    let mut missing = Vec::new();
    for other in voters.iter().filter(|it| it.name != shop.node) {
        if !polled.iter().any(|it| it.id == other.id && it.reachable) {
            missing.push(format!("{} does not answer", other.name));
        } else if let Some((name, address)) = name.zip(other.api.parse().ok())
            && is_ready_at(name, address).await == Some(false)
        {
            missing.push(format!("{} is drained or not ready", other.name));
        }
    }
    if voters.len() - missing.len() - 1 > voters.len() / 2 {
        return Ok(Effect::Unnoticed);
    }
    Err(cannot_spare(&shop.node, &missing.join(", and ")).into())
}

/// Asks the cluster to take this host's node, `own`, out of service, and fails if it refuses. The leader
/// checks the quorum once more, in case another host is being upgraded too.
pub(super) async fn drain(client: &Client, own: &MemberBody) -> anyhow::Result<()> {
    let response = client.send(op::drain_member(&own.id.to_string())).await?;
    if response.status.is_success() {
        Ok(())
    } else {
        Err(cannot_spare(&own.name, &response.refusal().message).into())
    }
}

/// Returns the error for a node that cannot be restarted now without an outage.
fn cannot_spare(node: &str, why: &str) -> ExitError {
    let message = format!(
        "the shop cannot spare {node} now, so nothing was changed: {why}. Run this command again when all other hosts are ready"
    );
    ExitError::new(Exit::Refused, message)
}
