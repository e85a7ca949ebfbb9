//! Refuses an operation that needs features above the cluster's feature level.

use firstcome_api_types::operation::Verb;
use firstcome_domain::Refusal;

use super::Call;
use crate::problem::Problem;

impl Call {
    /// Fails with `feature_unavailable` if the operation, or a query parameter that the request sends,
    /// needs a higher feature level than the cluster has. Before refusing, waits until this node is up
    /// to date and checks again, except for a read that accepts stale data.
    pub(crate) async fn require_features(&self) -> Result<(), Problem> {
        let operation = self.route.operation;
        let node = &self.app.node;
        let is_used = |name: &str| self.query.get(name).is_some();
        let missing = || operation.missing_feature(node.level(), is_used);
        // The feature level only rises, so a stale local read can wrongly refuse but never wrongly
        // allow. Catch up with the cluster only if a feature seems to be missing.
        if operation.features.is_empty() || missing().is_none() {
            return Ok(());
        }
        if operation.verb == Verb::Get {
            Box::pin(self.ensure_consistency()).await?;
        } else {
            Box::pin(self.app.linearize()).await?;
        }
        let Some(feature) = missing() else { return Ok(()) };
        let refusal = Refusal::FeatureUnavailable { level: feature.level().0 };
        Err(Problem::refused(&refusal, node.applied(), true))
    }
}
