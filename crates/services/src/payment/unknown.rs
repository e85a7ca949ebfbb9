//! Payments that a provider holds, and whose orders a restore has lost.

use firstcome_domain::order::Order;
use firstcome_domain::order_archive::ArchivedOrder;
use firstcome_domain::payment::{CallKind, Provider};
use firstcome_domain::reconciliation::Reconciliation;
use firstcome_domain::value::Money;
use firstcome_domain::{Millis, OrderId, View as _};
use firstcome_raft::Node;

use super::Providers;
use super::gateway::{CallError, ChargeList};
use super::reconciler::RESTORED_DAYS_MAX;

/// The provider's clock may be this far behind the shop's.
const CLOCK_SLACK_MS: i64 = 10 * 60_000;

/// Money of a buyer that no order accounts for.
#[derive(Clone, PartialEq, Eq)]
pub struct UnknownPayment {
    /// Who holds it.
    pub provider: Provider,
    /// The order that was lost.
    pub order: OrderId,
    /// The provider's id for it.
    pub provider_ref: String,
    /// What has not been refunded.
    pub kept: Money,
    /// The buyer's e-mail address, if the provider has it.
    pub email: Option<String>,
}

impl Providers {
    /// Asks a provider for this shop's payments since the day of `since`, and returns all that have no
    /// order. The error is a code that says why the provider could not be asked.
    pub(crate) async fn unknown_payments(
        &self,
        node: &Node,
        provider: Provider,
        since: Millis,
    ) -> Result<Vec<UnknownPayment>, &'static str> {
        let code = |error: CallError| error.code;
        let link = self.link(provider);
        let (gateway, permit) =
            (link.gateway().map_err(code)?, link.limiter.permit(CallKind::Check));
        let today = Reconciliation::day_of(node.log_time().plus(CLOCK_SLACK_MS));
        let first = Reconciliation::day_of(since.plus(-CLOCK_SLACK_MS));
        let mut listed = ChargeList::new();
        for day in first.max(today.saturating_sub(RESTORED_DAYS_MAX))..=today {
            let period = Reconciliation::start_of(day)..Reconciliation::start_of(day + 1);
            listed.extend(gateway.list(&permit, period).await.map_err(code)?);
        }
        let mut unknown = Vec::new();
        for (provider_ref, charge) in listed {
            let id = charge.payment.order();
            let has_order = node.read(|rows| {
                rows.get::<Order>(id).is_some() || rows.get::<ArchivedOrder>(id).is_some()
            });
            let is_foreign = charge.shop.is_some_and(|it| it != node.cluster_uuid());
            if is_foreign || has_order.map_err(|_| "not_ready")? {
                continue;
            }
            // A list may lack refunds of later days.
            let record = gateway.charge_record(&permit, &provider_ref).await.map_err(code)?;
            let kept = record.map(|it| Money { amount: it.charge.kept(), currency: it.currency });
            if let Some(kept) = kept.filter(|it| it.amount > 0) {
                let email = charge.email;
                unknown.push(UnknownPayment { provider, order: id, provider_ref, kept, email });
            }
        }
        Ok(unknown)
    }

    /// Refunds a payment that has no order. The error is a code that says why that failed.
    pub(crate) async fn refund_unknown(&self, payment: &UnknownPayment) -> Result<(), String> {
        let link = self.link(payment.provider);
        let permit = link.limiter.permit(CallKind::Refund);
        let refund = async { link.gateway()?.refund_rest(&permit, &payment.provider_ref).await };
        refund.await.map_err(|error| error.code.to_owned())?
    }
}
