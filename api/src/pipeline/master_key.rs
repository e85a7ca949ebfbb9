//! Decides when a node accepts or requires a token signed with the master key, such as `firstcome token`
//! prints.
//!
//! Without a leader nobody can log in, and a node cannot tell whether a session or an API key was
//! revoked. The master key is the only credential that a node can verify on its own.

use std::time::Duration;

use firstcome_domain::Permission;

use crate::app::App;
use crate::openapi::spec::{MasterKey, Spec};
use crate::problem::{Code, Problem};

/// How long to wait for a leader before assuming an outage. A shorter time without a leader is probably
/// just an election or this node's startup.
const ELECTION_MAX: Duration = Duration::from_secs(2);

/// Checks that a production node may accept a master key token for this route: either the route
/// allows it, or the route is needed during an outage and there is no leader.
pub(super) async fn admit(app: &App, route: &Spec) -> Result<(), Problem> {
    if matches!(route.master_key, MasterKey::Accepted | MasterKey::Required)
        || (route.permission == Permission::ClusterRead && app.node.leader_name().is_none())
    {
        return Ok(());
    }
    if route.master_key == MasterKey::InOutages && !app.node.finds_leader_within(ELECTION_MAX).await
    {
        let operation = route.operation.name;
        tracing::warn!(operation, "there is no leader: the master key stands in for a login");
        return Ok(());
    }
    let detail = "This cluster is in production and takes no tokens of `firstcome token`: log in.";
    Err(Problem::new(Code::TokenInvalid).detail(detail))
}

/// Fails with `permission_denied` if the route requires the master key. Call it for requests that
/// use any other credential.
pub(super) fn require(route: &Spec) -> Result<(), Problem> {
    if route.master_key != MasterKey::Required {
        return Ok(());
    }
    let detail = "This needs the master key, which a login does not replace: run the command on a host \
                  of the shop, or pass --key-file.";
    Err(Problem::new(Code::PermissionDenied).detail(detail))
}
