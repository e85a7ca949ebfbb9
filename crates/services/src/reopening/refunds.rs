//! Refunds the payments whose orders a restore has lost.
//!
//! Each refund is recorded in the log before the provider is called. A recorded
//! refund cannot be taken back: the next attempt to reopen, or the leader, finishes it, and it stays
//! pending until the provider responds.

use firstcome_api_types::money::MoneyBody;
use firstcome_domain::command::{LostPaymentClose, UnknownPaymentRefund};
use firstcome_domain::payment::Provider;
use firstcome_domain::value::{Language, Sealed};
use firstcome_domain::{Action, Actor, Command, EffectId, Outcome, View};
use firstcome_fault::{Bug, armed};
use firstcome_raft::Failure;
use firstcome_secrets::seal::seal_letter;
use uuid::Uuid;

use super::findings::recorded_refunds;
use super::{Obstacle, Reopener};
use crate::mail::{Letter, Template};
use crate::payment::{GiveBackError, UnknownPayment};

/// The results of refunding payments whose orders were lost in a restore.
#[derive(Default)]
pub(super) struct Refunds {
    /// How many payments were refunded.
    pub(super) refunded: u64,
    /// How many authorisations were canceled.
    pub(super) canceled: u64,
    pub(super) failed: Vec<Obstacle>,
}

impl Reopener<'_> {
    /// Finishes the refunds that an earlier attempt to reopen the shop has recorded in the log.
    pub(super) async fn finish_recorded_refunds(&self) -> Result<Refunds, Failure> {
        let mut refunds = Refunds::default();
        for payment in self.node.read(recorded_refunds)? {
            match self.finish_refund(payment.provider, &payment.provider_ref).await? {
                Ok(()) => refunds.refunded += 1,
                Err(obstacle) => refunds.failed.push(obstacle),
            }
        }
        Ok(refunds)
    }

    /// Refunds a payment or cancels its authorisation, and queues a mail to its buyer. `actor` is the
    /// admin who requested the refund.
    pub(super) async fn give_back(
        &self,
        payment: &UnknownPayment,
        actor: Actor,
        refunds: &mut Refunds,
    ) -> Result<(), Failure> {
        let UnknownPayment { provider, provider_ref, .. } = payment;
        if armed(Bug::RefundBeforeRecord)
            && let Err(error) = self.providers.give_back(*provider, provider_ref).await
        {
            refunds.failed.push(Obstacle::refund_failed(*provider, provider_ref, &error));
            return Ok(());
        }

        let record = UnknownPaymentRefund {
            provider: *provider,
            provider_ref: provider_ref.clone(),
            letter: self.letter(payment)?,
        };
        let command = Command::new(actor, Action::UnknownPaymentRefund(record));
        if let Outcome::Refused(refusal) = self.node.propose(command).await?.outcome {
            refunds.failed.push(Obstacle::refund_failed(*provider, provider_ref, &refusal.code()));
            return Ok(());
        }
        if let Err(obstacle) = self.finish_refund(*provider, provider_ref).await? {
            refunds.failed.push(obstacle);
        } else if payment.is_only_authorized {
            refunds.canceled += 1;
        } else {
            refunds.refunded += 1;
        }
        Ok(())
    }

    /// Asks the payment provider to make a refund that is already recorded in the log. If the provider
    /// responds, records whether the refund succeeded.
    async fn finish_refund(
        &self,
        provider: Provider,
        provider_ref: &str,
    ) -> Result<Result<(), Obstacle>, Failure> {
        let result = self.providers.give_back(provider, provider_ref).await;
        if !matches!(result, Err(GiveBackError::Unanswered(_))) {
            let provider_ref = provider_ref.to_owned();
            let close = LostPaymentClose { provider, provider_ref, is_returned: result.is_ok() };
            self.node.propose(Command::by_node(Action::LostPaymentClose(close))).await?;
        }
        Ok(result.map_err(|error| Obstacle::refund_failed(provider, provider_ref, &error)))
    }

    /// Returns the encrypted mail that tells the buyer about the refund of a lost order's payment, in
    /// the shop's own language. Returns `None` if the buyer's e-mail address is unknown.
    fn letter(&self, payment: &UnknownPayment) -> Result<Option<(EffectId, Sealed)>, Failure> {
        let Some(recipient) = payment.email.clone() else { return Ok(None) };
        let shop = self.node.read(View::shop)?;
        let language = shop.profile.languages.first().and_then(|tag| Language::from_tag(tag));
        let template = Template::OrderLost {
            refunded: MoneyBody::of(payment.kept.amount, payment.kept.currency),
            was_only_authorized: payment.is_only_authorized,
            placed_at: payment.placed_at(),
        };
        let letter =
            Letter { recipient, language: language.unwrap_or(Language::English), template };
        let id = EffectId::new(Uuid::now_v7().as_u128());
        let sealed = serde_json::to_vec(&letter).map(|plain| seal_letter(self.keys, id, &plain));
        let Ok(Ok(sealed)) = sealed else {
            tracing::error!("the mail about {} cannot be sealed", payment.provider_ref);
            return Ok(None);
        };
        Ok(Some((id, sealed)))
    }
}
