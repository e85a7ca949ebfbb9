//! What only the node knows about the shop's setup: whether it is in production, and has providers.

use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::shop::choices::{self, Choice};
use firstcome_domain::{Action, View as _};
use firstcome_services::payment::ways;
use firstcome_storage::query::ReadView;

use super::Call;
use crate::problem::{Code, Problem};

impl Call {
    /// Refuses to publish what needs a tax rate or a shipping rule that the shop has not
    /// chosen.
    pub(super) async fn require_choices(&self, action: &Action) -> Result<(), Problem> {
        let find = |rows: &ReadView| {
            choices::missing(rows, action).filter(|_| rows.level().has(Feature::ShopDefaults))
        };
        match self.read_current(find).await?.value {
            None => Ok(()),
            Some(Choice::Tax) => Err(Problem::new(Code::TaxNotChosen)),
            Some(Choice::Shipping) => Err(Problem::new(Code::ShippingNotChosen)),
        }
    }

    /// Tells the rules whether buyers have a provider. If that fails, the leader does it a moment later.
    pub(crate) async fn report_providers(&self) {
        let options = &self.app.options;
        let has_provider = options.payments.serves_buyers(options.production);
        if let Err(error) = ways::report(&self.app.node, has_provider).await {
            tracing::debug!(%error, "the leader will report the ways to pay");
        }
    }
}
