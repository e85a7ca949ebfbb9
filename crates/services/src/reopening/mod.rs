//! Reopens a shop after a restore or a recovery.
//!
//! The order of the steps matters. The shop uploads a backup and claims the bucket, which closes an old
//! host at its next round. It then looks at the old history once more, and only after that does it move
//! money or sell. Each step can be repeated, so an interrupted reopening is simply run again.
//!
//! - `findings`: what is shown, and what keeps the shop closed

mod findings;

use std::io;
use std::time::Duration;

use firstcome_api_types::money::MoneyBody;
use firstcome_domain::command::{
    ProductSetStatus, RestorePointSet, SaleResume, UnknownPaymentRefund,
};
use firstcome_domain::payment::Provider;
use firstcome_domain::product::Product;
use firstcome_domain::restore::RestorePoint;
use firstcome_domain::value::{Language, Sealed};
use firstcome_domain::{
    Action, Actor, Command, EffectId, Feature, Outcome, ProductId, SaleId, View,
};
use firstcome_raft::{Failure, Node};
use firstcome_secrets::keys::Keys;
use firstcome_secrets::seal::seal_letter;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

pub use self::findings::{DoubtfulDraw, Findings, Obstacle};
use crate::backup::{Backups, Look, NewBackup, SharedBucket};
use crate::mail::{Letter, Template};
use crate::payment::{Providers, Reconciler, UnknownPayment};

/// How often the rows are read while the leader reconciles.
const PERIOD: Duration = Duration::from_millis(100);

const NO_BUCKET: &str = "no bucket shows what came after that time, and an old host that returns will \
                         not close: see \"A shop without a bucket\" in `firstcome manual runbook/reopen`";

/// What the operator has decided.
#[derive(Default, Debug)]
pub struct Choices {
    /// Whether to go on in spite of obstacles.
    pub is_forced: bool,
    /// Whether to refund the payments that have no order.
    pub refunds_unknown: bool,
    /// Whether to resume the sales and offer the products that the restore stopped.
    pub resumes: bool,
    /// The doubtful draws that may be drawn. The sales of the others stay paused.
    pub draws: Vec<SaleId>,
}

/// What was done to prepare the opening.
#[derive(Default, Debug)]
pub struct Prepared {
    /// The sales that were resumed.
    pub resumed: Vec<SaleId>,
    /// The sales that stay paused, with their draws held.
    pub held: Vec<SaleId>,
    /// The products and variants that are on offer again.
    pub offered: Vec<ProductId>,
    /// How many payments were refunded.
    pub refunded: u64,
    /// What the operator should know.
    pub warnings: Vec<String>,
}

/// Why the shop stays closed.
#[derive(Debug)]
pub enum ReopenError {
    /// These obstacles need force.
    Obstacles(Vec<Obstacle>),
    /// The node cannot read or decide.
    Node(Failure),
}

impl From<Failure> for ReopenError {
    fn from(failure: Failure) -> Self {
        Self::Node(failure)
    }
}

/// One request to inspect or reopen the shop. Any node can serve it.
#[derive(Clone, Copy)]
pub struct Reopening<'a> {
    /// The node that serves it.
    pub node: &'a Node,
    /// Its keys, with the keyring loaded.
    pub keys: &'a Keys,
    /// Its payment providers.
    pub providers: &'a Providers,
    /// Its backups.
    pub backups: &'a Backups,
}

impl Reopening<'_> {
    /// Asks the providers and the bucket, and changes nothing. Waits up to `patience` for the leader's
    /// reconciliation. Returns `None` if the shop is not on hold after a restore.
    pub async fn inspect(&self, patience: Duration) -> Result<Option<Findings>, Failure> {
        let node = self.node;
        node.linearize().await?;
        let deadline = Instant::now() + patience;
        while !self.unreconciled()?.is_empty() && Instant::now() < deadline {
            sleep(PERIOD).await;
        }
        let Some(mut found) = node.read(|rows| Findings::of_rows(rows, node.log_time()))? else {
            return Ok(None);
        };
        found.unchecked = self.unreconciled()?;
        for provider in self.card_providers() {
            match self.providers.unknown_payments(node, provider, found.restored_to).await {
                Ok(payments) => found.add_unknown(payments),
                Err(code) => found.unchecked.push(Obstacle::provider_failed(provider, code)),
            }
        }
        match self.bucket() {
            Some(bucket) => {
                let failure = self.look(&bucket, &mut found).await.err();
                found.warnings.extend(failure.map(|error| unanswered(&bucket, &error)));
            }
            None if found.point.is_rehearsal => {}
            None => found.warnings.push(NO_BUCKET.to_owned()),
        }
        node.read(|rows| found.find_draws(rows))?;
        node.read(|rows| found.find_refunds(rows))?;
        Ok(Some(found))
    }

    /// Does everything but release the hold, which is left to the caller. `actor` is the admin who asked.
    pub async fn prepare(
        &self,
        mut found: Findings,
        choices: &Choices,
        actor: Actor,
    ) -> Result<Prepared, ReopenError> {
        let mut done = Prepared::default();
        self.claim_unless_blocked(&mut found, choices).await?;
        self.node.read(|rows| found.find_draws(rows))?;
        if self.node.level().has(Feature::Reopening) {
            let mut point = found.point.clone();
            let kept = found.unknown_payments.iter().filter(|_| !choices.refunds_unknown);
            point.accepted.splice(..0, kept.map(|it| it.order));
            point.accepted.truncate(RestorePoint::ACCEPTED_MAX);
            self.node
                .propose(Command::by_node(Action::RestorePointSet(RestorePointSet(point))))
                .await?;
        }
        if choices.refunds_unknown {
            let failed = self.refund(&found.unknown_payments, actor, &mut done).await?;
            if !failed.is_empty() && !choices.is_forced {
                return Err(ReopenError::Obstacles(failed));
            }
            done.warnings.extend(failed.into_iter().map(|it| it.detail));
        }
        if choices.resumes {
            self.resume(&found, choices, actor, &mut done).await?;
        }
        done.warnings.append(&mut found.warnings);
        Ok(done)
    }

    /// Fails if an obstacle remains, before or after the bucket is claimed. It then gives the bucket
    /// back to the earlier history, so that the next restore finds what this one lacks.
    async fn claim_unless_blocked(
        &self,
        found: &mut Findings,
        choices: &Choices,
    ) -> Result<(), ReopenError> {
        let bucket = self.bucket().filter(|_| found.later.is_some());
        let mut obstacles = self.remaining(found, choices);
        if let Some(bucket) = bucket.as_ref().filter(|_| obstacles.is_empty()) {
            if let Err(error) = self.claim(bucket, found, choices).await {
                found.warnings.push(unanswered(bucket, &error));
            }
            obstacles = self.remaining(found, choices);
        }
        if obstacles.is_empty() {
            return Ok(());
        }
        if let Some(bucket) = bucket
            && let Err(error) = self.give_back(&bucket, found).await
        {
            tracing::warn!(%error, "the bucket may still name this history as the current one");
        }
        Err(ReopenError::Obstacles(obstacles))
    }

    /// Returns the obstacles that the operator's choices do not remove.
    fn remaining(&self, found: &Findings, choices: &Choices) -> Vec<Obstacle> {
        let mut all = found.obstacles();
        all.retain(|it| !(choices.refunds_unknown && it.code == Obstacle::UNKNOWN_PAYMENTS));
        let declined =
            found.draws.iter().find(|it| choices.resumes && !choices.draws.contains(&it.sale.id));
        if let Some(draw) = declined.filter(|_| !self.node.level().has(Feature::Reopening)) {
            let detail = format!(
                "the draw of {} cannot be held back before `firstcome upgrade finalize`",
                draw.sale.id
            );
            all.push(Obstacle { code: "draw_not_held", detail });
        }
        if choices.is_forced { Vec::new() } else { all }
    }

    /// Uploads a backup, writes the next claim, and looks at the old history once more.
    async fn claim(
        &self,
        bucket: &SharedBucket,
        found: &mut Findings,
        choices: &Choices,
    ) -> io::Result<()> {
        let (node, ring) = (self.node, bucket.ring()?);
        let (files, keys) = (bucket.files(node), &ring.own.fairness);
        bucket.put(node, NewBackup::of(node).await?).await?;
        // The upload takes time. A claim would close a shop that was reopened elsewhere meanwhile.
        self.look(bucket, found).await?;
        if !self.remaining(found, choices).is_empty() {
            return Ok(());
        }
        let claims = files.claims(Some(keys)).await?;
        if claims.last().is_none_or(|it| it.incarnation != node.incarnation()) {
            files.claim(&claims, node.incarnation(), keys).await?;
        }
        self.look(bucket, found).await
    }

    /// If the greatest claim is this history's, writes another for the history before it.
    async fn give_back(&self, bucket: &SharedBucket, found: &Findings) -> io::Result<()> {
        let (files, ring) = (bucket.files(self.node), bucket.ring()?);
        let claims = files.claims(Some(&ring.own.fairness)).await?;
        let is_claimed = claims.last().is_some_and(|it| it.incarnation == self.node.incarnation());
        match self.look_at(bucket, found).predecessor(&claims).filter(|_| is_claimed) {
            Some(earlier) => files.claim(&claims, earlier, &ring.own.fairness).await,
            None => Ok(()),
        }
    }

    /// Records in `found` what the bucket has beyond the restored point.
    async fn look(&self, bucket: &SharedBucket, found: &mut Findings) -> io::Result<()> {
        let claims = bucket.files(self.node).claims(Some(&bucket.ring()?.own.fairness)).await?;
        let later = self.look_at(bucket, found).later_changes(&claims).await?;
        found.set_later(later);
        Ok(())
    }

    const fn look_at<'b>(&'b self, bucket: &'b SharedBucket, found: &'b Findings) -> Look<'b> {
        Look { node: self.node, bucket, restored_to: found.restored_to, point: &found.point }
    }

    /// Refunds payments and queues the mails to their buyers. Returns the refunds that failed.
    async fn refund(
        &self,
        payments: &[UnknownPayment],
        actor: Actor,
        done: &mut Prepared,
    ) -> Result<Vec<Obstacle>, Failure> {
        let mut failed = Vec::new();
        for payment in payments {
            let (provider, provider_ref) = (payment.provider, payment.provider_ref.clone());
            if let Err(code) = self.providers.refund_unknown(payment).await {
                let detail =
                    format!("{} did not refund {provider_ref} ({code})", provider.as_str());
                failed.push(Obstacle { code: "refund_failed", detail });
                continue;
            }
            done.refunded += 1;
            let record =
                UnknownPaymentRefund { provider, provider_ref, letter: self.letter(payment) };
            self.node.propose(Command::new(actor, Action::UnknownPaymentRefund(record))).await?;
        }
        Ok(failed)
    }

    /// Returns the sealed mail that tells the buyer of a refund, in the shop's own language. Returns
    /// `None` if their address is unknown.
    fn letter(&self, payment: &UnknownPayment) -> Option<(EffectId, Sealed)> {
        let shop = self.node.read(View::shop).ok()?;
        let language = shop.profile.languages.first().and_then(|tag| Language::from_tag(tag));
        let refunded = MoneyBody::of(payment.kept.amount, payment.kept.currency);
        let letter = Letter {
            recipient: payment.email.clone()?,
            language: language.unwrap_or(Language::English),
            template: Template::OrderLost { refunded },
        };
        let id = EffectId::new(Uuid::now_v7().as_u128());
        Some((id, seal_letter(self.keys, id, &serde_json::to_vec(&letter).ok()?).ok()?))
    }

    /// Offers the products and resumes the sales that the restore stopped. Nothing is sold yet.
    async fn resume(
        &self,
        found: &Findings,
        choices: &Choices,
        actor: Actor,
        done: &mut Prepared,
    ) -> Result<(), Failure> {
        let node = self.node;
        for id in found.products.iter().map(|it| it.id) {
            // Offering a parent changes the versions of its variants.
            node.linearize().await?;
            let if_version =
                node.read(|rows| rows.get::<Product>(id))?.map_or(0, |it| it.row.version);
            let offer = ProductSetStatus { id, if_version, discontinued: false };
            match node.propose(Command::new(actor, Action::ProductSetStatus(offer))).await?.outcome
            {
                Outcome::Done(_) => done.offered.push(id),
                Outcome::Refused(why) => {
                    done.warnings.push(format!("{id} stays withdrawn ({})", why.code()));
                }
            }
        }
        for id in found.sales.iter().map(|it| it.id) {
            if found.draws.iter().any(|it| it.sale.id == id) && !choices.draws.contains(&id) {
                done.held.push(id);
                continue;
            }
            let resume = Action::SaleResume(SaleResume { id, if_version: None });
            match node.propose(Command::new(actor, resume)).await?.outcome {
                Outcome::Done(_) => done.resumed.push(id),
                Outcome::Refused(why) => {
                    done.warnings.push(format!("{id} stays paused ({})", why.code()));
                }
            }
        }
        Ok(())
    }

    /// Returns an obstacle for each provider that has a day left to reconcile.
    fn unreconciled(&self) -> Result<Vec<Obstacle>, Failure> {
        let now = self.node.log_time();
        self.node.read(|rows| {
            let first_owed = |provider| {
                let day = *Reconciler::owed_after_restore(rows, provider, now).first()?;
                Some(Obstacle::not_reconciled(provider, day))
            };
            self.card_providers().filter_map(first_owed).collect()
        })
    }

    /// Returns the configured providers that can list their payments.
    fn card_providers(&self) -> impl Iterator<Item = Provider> + use<> {
        [Provider::Toss, Provider::Stripe]
            .map(|it| self.providers.offers(it).then_some(it))
            .into_iter()
            .flatten()
    }

    /// Returns the bucket that the old hosts have used, if there is one.
    fn bucket(&self) -> Option<SharedBucket> {
        let shared =
            self.backups.shared().filter(|_| self.node.level().has(Feature::BucketHistory));
        shared.map(|it| it.as_restored(self.node).impatient())
    }
}

/// Returns the warning for a bucket that could not be searched or claimed.
fn unanswered(bucket: &SharedBucket, error: &io::Error) -> String {
    format!(
        "the bucket {bucket:?} fails ({error}), so it may have later orders, also those of payments \
         that seem to have none. Until it works again and \
         gets this shop's claim, an old host that returns will not close. If it is gone for good, connect \
         another with `firstcome connection set backup`"
    )
}
