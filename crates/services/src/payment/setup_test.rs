//! Tests the connection to a payment provider by making the calls that a real sale would make, and tells
//! the admin which settings to change.

use std::time::Duration;

use firstcome_domain::payment::incident::IncidentReport;
use firstcome_domain::payment::{CallKind, Provider};
use firstcome_domain::{Action, Command, Millis, View as _};
use firstcome_raft::Node;
use firstcome_storage::query::ReadView;
use tokio::time::Instant;

use super::Providers;
use super::connection::Account;
use super::external::driver::{CheckoutReport, SampleSale};
use super::gateway::CallError;
use super::incidents::{WEBHOOK, current};
use super::remedy::{failure, quoting};
use crate::outbound::check::TestFailure;

/// How long a connection test waits for the webhook event about its test payment. Stripe usually sends
/// one within three seconds.
const WEBHOOK_WAIT: Duration = Duration::from_secs(8);
const WEBHOOK_POLL: Duration = Duration::from_millis(50);

const NO_WEBHOOK_SECRET: &str = "Stripe's webhook has no signing secret here, so the payment of a buyer who closes \
    the tab is found only at their deadline: create the webhook (/manual/sell/payments#stripe), and run \
    `firstcome connection set stripe` with its secret.";
const NO_WEBHOOK: &str = "Stripe's webhook did not arrive after the last test payment: check its URL, its events \
    and its signing secret (/manual/sell/payments#stripe), and run `firstcome connection test stripe`.";

impl Providers {
    /// Tests whether buyers could pay for a sale in the connected external shop, and reports each
    /// problem. If `sale.makes_order` is set, this may create a test order there and remove or
    /// close it again. Fails if no shop is connected, or it gives no usable answer.
    pub async fn test_checkout(&self, sale: &SampleSale) -> Result<CheckoutReport, TestFailure> {
        let link = self.link(Provider::External);
        let detail = "No other shop is set: run `firstcome connection set external`.".to_owned();
        let shop = link
            .account()
            .and_then(|it| it.other_shop)
            .ok_or(TestFailure { code: "not_configured", detail })?;
        let permit = link.limiter.permit(CallKind::Lookup);
        shop.test_sale(&permit, sale).await.map_err(|CallError { code, .. }| {
            let otherwise = || format!("The other shop gave no usable answer ({code})");
            let detail = quoting(shop.remedy(code).unwrap_or_else(otherwise), &permit);
            TestFailure { code, detail: detail + "." }
        })
    }

    /// Looks up `payment` with an account's keys, or a dummy id if that is `None`. Returns whether the
    /// provider has the payment. For an external shop, only the connection is tested, and success
    /// gives `true`.
    pub(crate) async fn test_lookup(
        &self,
        (provider, account): (Provider, &Account),
        payment: Option<&str>,
    ) -> Result<bool, TestFailure> {
        let permit = self.link(provider).limiter.permit(CallKind::Lookup);
        account.gateway.has_payment(&permit, payment).await.map_err(|error| {
            match account.other_shop.as_ref().and_then(|it| it.remedy(error.code)) {
                Some(remedy) => TestFailure { code: error.code, detail: quoting(remedy, &permit) },
                None => failure(provider, &permit, &error),
            }
        })
    }

    /// Makes a test payment with an account's keys, if the provider supports test payments. Fails if the
    /// test shows that buyers could not pay, and otherwise returns warnings about lesser problems.
    pub(crate) async fn test_payment(
        &self,
        node: &Node,
        (provider, account): (Provider, &Account),
    ) -> Result<Vec<String>, TestFailure> {
        let permit = self.link(provider).limiter.permit(CallKind::Lookup);
        let currency = node.read(|rows| rows.shop().profile.currency).ok().flatten();
        let mut warnings = account.gateway.test_payment(&permit, currency).await?;
        if account.gateway.lacks_webhook_secret() {
            warnings.push(NO_WEBHOOK_SECRET.to_owned());
        }
        Ok(warnings)
    }

    /// Returns whether webhook delivery can be tested for the provider's current account.
    pub(crate) fn can_test_webhook(&self, provider: Provider) -> bool {
        provider == Provider::Stripe
            && self.gateway(provider).is_some_and(|it| !it.lacks_webhook_secret())
    }

    /// Makes a test payment with the provider's current account, and waits for the webhook event about
    /// it. If no event arrives in time, adds a warning to the result. The shop's diagnosis then repeats
    /// that warning until an event arrives.
    pub(crate) async fn test_payment_and_webhook(
        &self,
        node: &Node,
        (provider, account): (Provider, &Account),
    ) -> Result<Vec<String>, TestFailure> {
        let code = Some("awaited".to_owned());
        let report =
            Action::IncidentReport(IncidentReport { provider, subject: WEBHOOK.into(), code });
        let mut awaited = None;
        if self.can_test_webhook(provider) {
            awaited =
                node.propose(Command::by_node(report)).await.ok().map(|it| it.decided.revision);
        }
        let mut warnings = self.test_payment(node, (provider, account)).await?;
        let Some(awaited) = awaited else { return Ok(warnings) };
        let has_arrived =
            |rows: &ReadView| rows.applied().revision >= Some(awaited) && !awaits_webhook(rows);
        let deadline = Instant::now() + WEBHOOK_WAIT;
        while !node.read(has_arrived).unwrap_or(false) {
            if Instant::now() >= deadline {
                warnings.push(NO_WEBHOOK.to_owned());
                break;
            }
            tokio::time::sleep(WEBHOOK_POLL).await;
        }
        Ok(warnings)
    }

    /// Returns advice about payment settings that are fine under normal load, but could make buyers lose
    /// their reserved units under heavy load.
    pub fn advice(&self, rows: &ReadView) -> Vec<String> {
        let webhook = self.gateway(Provider::Stripe).and_then(|stripe| {
            if stripe.lacks_webhook_secret() {
                Some(NO_WEBHOOK_SECRET)
            } else if awaits_webhook(rows) {
                Some(NO_WEBHOOK)
            } else {
                None
            }
        });
        webhook.into_iter().map(str::to_owned).collect()
    }
}

/// Returns whether no webhook event has arrived since the last test payment.
fn awaits_webhook(rows: &ReadView) -> bool {
    current(rows, Millis::MAX).iter().any(|(_, it)| it.subject == WEBHOOK)
}
