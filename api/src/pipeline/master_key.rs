//! Decides when a production node accepts a token from `firstcome token`.
//!
//! Without a leader nobody can log in, and a node cannot tell whether a session or an API key was
//! revoked. The master key is the one credential that it can check alone.

use std::time::Duration;

use firstcome_domain::Permission;

use crate::app::App;
use crate::openapi::spec::{FACTOR_RESET, SETUP, Spec};
use crate::problem::{Code, Problem};

/// If a leader appears within this time, it was an election or this node's startup, not an outage.
const ELECTION_MAX: Duration = Duration::from_secs(2);

/// Accepts the token to create the first admin, to reset an admin's lost second factor, and for the
/// tools needed in an outage.
pub(super) async fn admit(app: &App, route: &Spec) -> Result<(), Problem> {
    if matches!(route.operation.name, SETUP | FACTOR_RESET)
        || (route.permission == Permission::ClusterRead && app.node.leader_name().is_none())
    {
        return Ok(());
    }
    if route.is_for_outages && !app.node.finds_leader_within(ELECTION_MAX).await {
        let operation = route.operation.name;
        tracing::warn!(operation, "there is no leader: the master key stands in for a login");
        return Ok(());
    }
    let detail = "This cluster is in production and takes no tokens of `firstcome token`: log in.";
    Err(Problem::new(Code::TokenInvalid).detail(detail))
}
