//! Reopens a shop after a restore or a recovery.
//!
//! An attempt has these stages, and their order matters:
//!
//! 1. Inspect: ask the payment providers and the backup bucket what the restore has lost.
//! 2. Fence: upload a backup and write a claim file that makes this cluster the bucket's owner. A host of
//!    the old cluster closes when it sees that file at its next log upload. Then search the old
//!    cluster's files once more.
//! 3. Refund the payments that have no order.
//! 4. Resume sales and products. The caller then ends the hold that keeps the shop closed.
//!
//! An attempt that does not open the shop deletes its claim file. Each stage can be repeated, so an
//! interrupted reopening is simply run again.
//!
//! - `findings`: what the operator is shown, and what keeps the shop closed
//! - `search`: the lost changes that the bucket holds
//! - `honoured`: the payments whose orders staff have entered again
//! - `lease`: lets only one attempt run at a time; `leftovers`: the work that the leader finishes
//! - `refunds`, `resume`: the last two stages

mod findings;
mod honoured;
mod lease;
mod leftovers;
mod refunds;
mod resume;
mod search;

use std::time::Duration;

use firstcome_domain::command::{ReopeningStep, RestorePointSet};
use firstcome_domain::connection::{Connection, Service};
use firstcome_domain::payment::Provider;
use firstcome_domain::restore::lost_time::was_bucket_removed;
use firstcome_domain::restore::{Reopening, RestorePoint, Restored};
use firstcome_domain::{Action, Actor, Command, ProductId, SaleId, View as _};
use firstcome_fault::{Bug, armed};
use firstcome_raft::status::SECOND_SHOP;
use firstcome_raft::{Failure, Node};
use firstcome_secrets::keys::Keys;
use tokio::time::{Instant, sleep};

pub use self::findings::{BucketState, DoubtfulDraw, Findings, Obstacle};
use self::lease::Lease;
pub(crate) use self::leftovers::{ORDERS_LOST, finish_reopenings, lost_orders_alarm};
pub use self::search::LaterChanges;
use self::search::LostChangeSearch;
use crate::backup::{BackupError, Backups, NewBackup, SharedBucket};
use crate::payment::reentered::ReenteredOrders;
use crate::payment::{Providers, Reconciler, UnknownPayment};

/// How often a reopening polls the replicated state while it waits for the leader to finish its part.
const PERIOD: Duration = Duration::from_millis(100);
/// How long [`Reopener::plan`] waits for the leader to clean up after an abandoned attempt to reopen the
/// shop.
const CLEANUP_TIME: Duration = Duration::from_secs(8);

/// The operator's choices for reopening a restored shop.
#[derive(Default, Debug)]
pub struct Choices {
    /// Whether to reopen the shop despite the problems that would otherwise keep it closed.
    pub is_forced: bool,
    /// Whether to refund the payments for which the restored data has no order.
    pub refunds_unknown: bool,
    /// If set, only the payments with these provider references are refunded.
    pub provider_refs: Option<Vec<String>>,
    /// The sales whose lottery draw the operator allows to run, although it may already have run in the
    /// period that the restore lost. Any other sale whose draw may already have run stays paused.
    pub draws: Vec<SaleId>,
}

impl Choices {
    fn gives_back(&self, payment: &UnknownPayment) -> bool {
        let is_named = |all: &Vec<String>| all.contains(&payment.provider_ref);
        self.refunds_unknown && self.provider_refs.as_ref().is_none_or(is_named)
    }
}

/// What was done to prepare a restored shop for reopening.
#[derive(Default, Debug)]
pub struct Prepared {
    /// Whether the shop was already open, so that nothing was done.
    pub was_open: bool,
    /// The sales that were resumed.
    pub resumed: Vec<SaleId>,
    /// The sales that stay paused because their lottery draw may already have run in the period that the
    /// restore lost, and the operator has not allowed it to run again.
    pub held: Vec<SaleId>,
    /// The products and variants that were put back on sale.
    pub offered: Vec<ProductId>,
    /// How many payments were refunded.
    pub refunded: u64,
    /// How many authorisations were canceled.
    pub canceled: u64,
    /// The warnings for the operator.
    pub warnings: Vec<String>,
}

impl Prepared {
    fn of_open_shop() -> Self {
        Self { was_open: true, ..Self::default() }
    }
}

/// Why the shop stays closed.
#[derive(Debug)]
pub enum ReopenError {
    /// The listed obstacles keep the shop closed. They can be overridden only by forcing the shop to
    /// reopen.
    Obstacles(Vec<Obstacle>),
    /// The attempt to reopen the shop has lost its lease, for example because its node stalled for a
    /// long time.
    Interrupted,
    /// The node cannot read its state or commit a command.
    Node(Failure),
}

impl From<Failure> for ReopenError {
    fn from(failure: Failure) -> Self {
        Self::Node(failure)
    }
}

/// Inspects and reopens the shop after a restore. It can run on any node.
#[derive(Clone, Copy)]
pub struct Reopener<'a> {
    /// The node that serves the request.
    pub node: &'a Node,
    /// The node's keys, with the keyring loaded.
    pub keys: &'a Keys,
    /// The node's payment providers.
    pub providers: &'a Providers,
    /// The node's backup service.
    pub backups: &'a Backups,
}

impl Reopener<'_> {
    /// Runs the checks for reopening a restored shop as a dry run, and returns their findings. Waits up
    /// to `patience` for the leader to reconcile the orders with the payment providers. Returns `None`
    /// if the shop is not on hold after a restore.
    pub async fn plan(&self, patience: Duration) -> Result<Option<Findings>, Failure> {
        self.node.linearize().await?;
        // If the findings show obstacles, the operator may immediately start another restore. An earlier
        // attempt to reopen may have left a claim file, which names the backup bucket's owner. So first
        // wait until the leader has deleted that file.
        let deadline = Instant::now() + CLEANUP_TIME;
        while self.has_unfinished_attempt()? && Instant::now() < deadline {
            sleep(PERIOD).await;
        }
        self.inspect(patience).await
    }

    /// Does every step of reopening a restored shop except the last: the caller must then end the hold
    /// that keeps the shop closed. `actor` is the admin who asked. Waits for any attempt that is already
    /// running, and does nothing if the shop is open.
    pub async fn prepare(
        &self,
        choices: &Choices,
        actor: Actor,
        patience: Duration,
    ) -> Result<Prepared, ReopenError> {
        let Some(lease) = Lease::take(self.node).await? else {
            return Ok(Prepared::of_open_shop());
        };
        let result = tokio::select! {
            result = self.attempt(&lease, choices, actor, patience) => result,
            () = lease.renew_until_lost() => Err(ReopenError::Interrupted),
        };
        if result.is_err()
            && let Err(error) = self.abort(&lease).await
        {
            tracing::warn!(%error, "the bucket may still name this history as the current one");
        }
        result
    }

    async fn attempt(
        &self,
        lease: &Lease<'_>,
        choices: &Choices,
        actor: Actor,
        patience: Duration,
    ) -> Result<Prepared, ReopenError> {
        let Some(mut found) = self.inspect(patience).await? else {
            return Ok(Prepared::of_open_shop());
        };
        require_no_obstacle(&found, choices)?;

        self.fence(&mut found, choices).await?;
        require_no_obstacle(&found, choices)?;
        let is_compared = matches!(found.bucket, BucketState::Read(_));
        if is_compared && !lease.report(ReopeningStep::Compare).await? {
            return Err(ReopenError::Interrupted);
        }
        self.record_point(&found, choices).await?;

        let mut refunds = self.finish_recorded_refunds().await?;
        for payment in found.unknown_payments.iter().chain(&found.authorized_payments) {
            if choices.gives_back(payment) {
                self.give_back(payment, actor, &mut refunds).await?;
            }
        }
        if !refunds.failed.is_empty() && !choices.is_forced {
            return Err(ReopenError::Obstacles(refunds.failed));
        }

        let mut done = Prepared {
            refunded: refunds.refunded,
            canceled: refunds.canceled,
            warnings: refunds.failed.into_iter().map(|failed| failed.detail).collect(),
            ..Prepared::default()
        };
        self.resume(&found, choices, actor, &mut done).await?;
        done.warnings.extend(found.warnings());
        Ok(done)
    }

    /// Checks the restored data against the payment providers and the backup bucket, and returns the
    /// findings.
    async fn inspect(&self, patience: Duration) -> Result<Option<Findings>, Failure> {
        let node = self.node;
        let deadline = Instant::now() + patience;
        while !self.unreconciled()?.is_empty() && Instant::now() < deadline {
            sleep(PERIOD).await;
        }
        let Some(mut found) = node.read(|rows| Findings::of_rows(rows, node.log_time()))? else {
            return Ok(None);
        };
        found.unchecked = self.unreconciled()?;
        self.find_unknown_payments(&mut found).await;
        if let Some(why) = node.condition(SECOND_SHOP) {
            found.unchecked.push(Obstacle::second_shop(&why));
        }

        // Search the backup bucket only after querying the payment providers. An order is uploaded to
        // the bucket before its payment is taken, so the search then finds the order for every payment
        // that the providers have listed.
        if let Some(bucket) = self.old_bucket() {
            if let Err(error) = self.search(&bucket, &mut found).await {
                found.bucket = BucketState::failing(&bucket, &error);
            }
        } else if !self.backups.is_bucket_configured()
            && node.read(|rows| rows.get::<Connection>(Service::Backup.number()))?.is_some()
        {
            found.bucket = BucketState::unusable();
        }
        if node.read(|rows| was_bucket_removed(rows))? {
            found.bucket = BucketState::removed();
        }
        node.read(|rows| found.find_draws(rows))?;
        node.read(|rows| found.find_refunds(rows))?;
        Ok(Some(found))
    }

    /// Records in `found` the providers' payments that have no order, and an obstacle for each check
    /// that fails.
    async fn find_unknown_payments(&self, found: &mut Findings) {
        let mut payments = Vec::new();
        for provider in self.card_providers() {
            match self.providers.unknown_payments(self.node, provider, found.restored_to).await {
                Ok(listed) => payments.extend(listed),
                Err(code) => found.unchecked.push(Obstacle::provider_failed(provider, code)),
            }
        }
        // Find the lost orders that staff have entered again. Each is newer than its original, so it is
        // enough to read the orders placed since the oldest lost one.
        let oldest = payments.iter().filter_map(UnknownPayment::placed_at).min();
        let since = oldest.map_or(found.restored_to, |oldest| oldest.min(found.restored_to));
        match ReenteredOrders::read(self.node, self.keys, since).await {
            Ok(orders) => found.add_unknown(&payments, &orders),
            Err(error) => found.unchecked.push(Obstacle::orders_unread(&error)),
        }
    }

    /// Marks the restored shop as the owner of the backup bucket, so that any host of the old cluster
    /// stops selling once it sees the mark. Does nothing if the bucket could not be read. If this step
    /// fails, `found` reports the bucket as unreadable.
    async fn fence(&self, found: &mut Findings, choices: &Choices) -> Result<(), Failure> {
        let Some(bucket) = self.old_bucket() else { return Ok(()) };
        if !matches!(found.bucket, BucketState::Read(_)) {
            return Ok(());
        }
        if let Err(error) = self.claim(&bucket, found, choices).await {
            found.bucket = BucketState::failing(&bucket, &error);
        }
        // Searching the bucket may have shown that the restore lost a longer period, so look again for
        // draws that were due in that period.
        self.node.read(|rows| found.find_draws(rows))
    }

    /// Uploads a backup, writes the claim that marks this cluster as the bucket's current owner, and
    /// searches the bucket for lost changes once more.
    async fn claim(
        &self,
        bucket: &SharedBucket,
        found: &mut Findings,
        choices: &Choices,
    ) -> Result<(), BackupError> {
        let node = self.node;
        bucket.put(node, NewBackup::of(node).await?).await?;

        // Search the bucket again, because uploading the backup took time. If the shop was reopened
        // elsewhere meanwhile, claiming the bucket now would force that shop to close.
        self.search(bucket, found).await?;
        if require_no_obstacle(found, choices).is_err() {
            return Ok(());
        }
        let claims = bucket.claims().await?;
        if claims.current() != Some(node.incarnation()) {
            bucket.claim_history(node, &claims).await?;
        }
        self.search(bucket, found).await
    }

    /// Records in `found` the changes from after the restore point that the backup bucket holds.
    async fn search(&self, bucket: &SharedBucket, found: &mut Findings) -> Result<(), BackupError> {
        let Findings { restored_to, point, .. } = &*found;
        let search = LostChangeSearch { node: self.node, bucket, restored_to: *restored_to, point };
        let later = search.run().await?;
        found.set_later(later);
        Ok(())
    }

    /// Stores two things with the restore point: the end of the period whose changes were lost, and the
    /// payments that have no order but that the operator chose not to refund.
    async fn record_point(&self, found: &Findings, choices: &Choices) -> Result<(), Failure> {
        let mut point = found.point.clone();
        let kept = found.unknown_payments.iter().filter(|payment| !choices.gives_back(payment));
        point.accepted.splice(..0, kept.map(|payment| payment.order));
        point.accepted.truncate(RestorePoint::ACCEPTED_MAX);
        self.node
            .propose(Command::by_node(Action::RestorePointSet(RestorePointSet(point))))
            .await?;
        Ok(())
    }

    /// Aborts an attempt to reopen the shop, and deletes what it wrote to the backup bucket. If this
    /// fails, the leader finishes the cleanup.
    async fn abort(&self, lease: &Lease<'_>) -> Result<(), BackupError> {
        lease.report(ReopeningStep::Abort).await?;
        self.node.linearize().await?;
        // If another attempt to reopen has taken over the lease, skip the cleanup. The file in the
        // backup bucket that names this cluster as its owner now belongs to that attempt.
        if lease::is_held(self.node)? {
            return Ok(());
        }
        self.clean_up_bucket().await?;
        lease.report(ReopeningStep::Finish).await?;
        Ok(())
    }

    /// Deletes the files that attempts to reopen the shop have written to the backup bucket, unless the
    /// shop has reopened.
    async fn clean_up_bucket(&self) -> Result<(), BackupError> {
        let Some(bucket) = self.old_bucket() else { return Ok(()) };
        let is_on_hold = self.node.read(|rows| rows.get::<Restored>(()))?.is_some();
        if !is_on_hold || armed(Bug::ClaimNotRetracted) {
            return Ok(());
        }
        bucket.retract_history_claim(self.node).await
    }

    fn has_unfinished_attempt(&self) -> Result<bool, Failure> {
        self.node
            .read(|rows| rows.get::<Restored>(()).is_some() && rows.get::<Reopening>(()).is_some())
    }

    /// Returns an obstacle to reopening for each payment provider that still has a day to reconcile.
    fn unreconciled(&self) -> Result<Vec<Obstacle>, Failure> {
        let now = self.node.log_time();
        self.node.read(|rows| {
            let first_owed = |provider| {
                let day = *Reconciler::owed_after_restore(rows, provider, now).first()?;
                Some(Obstacle::not_reconciled(provider, day))
            };
            self.card_providers().into_iter().filter_map(first_owed).collect()
        })
    }

    /// Returns the configured providers that can list their payments.
    fn card_providers(&self) -> Vec<Provider> {
        let mut providers = vec![Provider::Toss, Provider::Stripe];
        providers.retain(|provider| self.providers.offers(*provider));
        providers
    }

    /// Returns the backup bucket that the shop used before the restore, if there is one.
    fn old_bucket(&self) -> Option<SharedBucket> {
        let present = self.backups.shared()?;
        Some(present.left().unwrap_or(&present).with_short_retries())
    }
}

/// Fails with the obstacles to reopening the shop that remain given the operator's choices.
fn require_no_obstacle(found: &Findings, choices: &Choices) -> Result<(), ReopenError> {
    if choices.is_forced {
        return Ok(());
    }
    let mut obstacles = found.obstacles_after(|payment| choices.gives_back(payment));
    if choices.refunds_unknown
        && matches!(found.bucket, BucketState::Unread(_))
        && !armed(Bug::UnreadBucketIsEmpty)
    {
        obstacles.push(Obstacle::bucket_unread());
    }
    if obstacles.is_empty() { Ok(()) } else { Err(ReopenError::Obstacles(obstacles)) }
}
