//! Tells the rules whether buyers can pay through a provider, which only the nodes know.

use std::sync::Arc;

use firstcome_domain::command::ProvidersReport;
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::payment::ways::PaymentWays;
use firstcome_domain::{Action, View as _};
use firstcome_raft::Node;

use super::Providers;
use crate::leader_job::{JobError, LeaderJob, Progress, propose};

pub(crate) struct ReportProviders {
    pub(crate) providers: Arc<Providers>,
    pub(crate) is_production: bool,
}

impl LeaderJob for ReportProviders {
    const NAME: &'static str = "ways to pay";

    async fn step(&mut self, node: &Node) -> Result<Progress, JobError> {
        report(node, self.providers.serves_buyers(self.is_production)).await?;
        Ok(Progress::Idle)
    }
}

/// Stores whether buyers have a provider, if that has changed and the shop also takes transfers.
pub async fn report(node: &Node, has_provider: bool) -> Result<(), JobError> {
    let is_due = node.read(|rows| {
        rows.level().has(Feature::TransferTime)
            && rows.shop().profile.payment_instructions.is_some()
            && rows.get::<PaymentWays>(()).is_some_and(|it| it.has_provider) != has_provider
    })?;
    if is_due {
        propose(node, Action::ProvidersReport(ProvidersReport { has_provider })).await?;
    }
    Ok(())
}
