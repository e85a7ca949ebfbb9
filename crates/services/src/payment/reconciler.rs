//! Reconciliation: the leader compares each payment provider's transaction list with the orders, day by
//! day.
//!
//! Payments, refunds and disputes that are missing from an order are added to it in the usual way. Every
//! difference is logged, and listed in that day's report.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use firstcome_api_types::reconciliation::day_text;
use firstcome_domain::command::{PaymentReport, ProviderReport, ReconciliationReport};
use firstcome_domain::id::PaymentId;
use firstcome_domain::order::{Order, RefundState};
use firstcome_domain::outcome::Refusal;
use firstcome_domain::payment::{Call, CallKind, Provider, refunds};
use firstcome_domain::reconciliation::row::{FINDINGS_MAX, ReconciliationsWanted};
use firstcome_domain::reconciliation::{Difference, Finding, Reconciliation, Report};
use firstcome_domain::restore::Restored;
use firstcome_domain::value::Money;
use firstcome_domain::{Action, Command, Millis, Outcome, View};
use firstcome_raft::{Failure as NodeFailure, Node};
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use firstcome_storage::query::{Direction, OrderFilter, ReadView};

use super::Providers;
use super::gateway::{CallError, ChargeRecord, ListedCharge};
use super::placed::visit_orders;
use super::reentered::{Claimant, ReenteredOrders};
use super::unknown::{RESTORED_DAYS_MAX, has_order, placed_at};
use crate::order_archive;

/// How often the leader checks whether any day's payments are due to be compared with the payment
/// providers' records.
const PERIOD: Duration = Duration::from_secs(1);
/// How long the reconciler waits after a payment provider did not respond.
const PAUSE: Duration = Duration::from_mins(1);
/// How long after the end of a day its payments are reconciled automatically. The delay lets them
/// settle.
const SETTLED_MS: i64 = 60 * 60 * 1_000;
/// How many days back the reconciler looks for days whose automatic reconciliation was missed.
const DAYS_BACK: u32 = 7;
/// The limit on the days whose payments one pass reconciles. It applies separately to the days that
/// staff requested and to the days that need a recheck after a restore from backup. The rest wait for a
/// later pass.
const WANTED_MAX: usize = 100;

/// The worker that reconciles orders with the payment providers' transaction lists. It is active only
/// while this node is the leader.
pub struct Reconciler {
    node: Node,
    keyring: KeyLoader,
    providers: Arc<Providers>,
}

impl std::fmt::Debug for Reconciler {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Reconciler")
    }
}

/// The result of comparing one charge at the payment provider with its order.
#[derive(Default)]
struct Comparison {
    difference: Option<Difference>,
    /// The amount of the charge that the payment provider still holds.
    there: Option<Money>,
    /// The action that would update the order to match the payment provider's record.
    record: Option<Action>,
}

/// Why a day's payments could not be reconciled yet.
#[derive(Debug, thiserror::Error)]
enum ReconcileError {
    #[error("the payment provider did not answer: {0}")]
    Provider(CallError),
    #[error("this node could not read or decide: {0}")]
    Node(#[from] NodeFailure),
    #[error(transparent)]
    Archive(#[from] order_archive::ReadError),
    #[error("{0} was refused: {1:?}")]
    Refused(&'static str, Refusal),
}

impl From<CallError> for ReconcileError {
    fn from(error: CallError) -> Self {
        Self::Provider(error)
    }
}

impl Reconciler {
    /// Creates the worker that reconciles orders with the payment providers' records.
    pub fn new(node: Node, keys: &Keys, providers: Arc<Providers>) -> Self {
        Self { keyring: KeyLoader::new(node.clone(), keys), node, providers }
    }

    /// Reconciles each due day's payments with Toss and Stripe. Never returns.
    pub async fn run(&self) {
        tokio::join!(self.follow(Provider::Toss), self.follow(Provider::Stripe));
    }

    async fn follow(&self, provider: Provider) {
        loop {
            let mut pause = PERIOD;
            for day in self.due(provider).unwrap_or_default() {
                if !self.node.is_leader() {
                    break;
                }
                if let Err(stopped) = self.reconcile(provider, day).await {
                    let provider = provider.as_str();
                    tracing::warn!(provider, day = %day_text(day), "no reconciliation: {stopped}");
                    pause = PAUSE;
                }
            }
            tokio::time::sleep(pause).await;
        }
    }

    /// Returns the days whose payments still have to be reconciled with `provider` after a restore from
    /// backup. The days run from the restore point to `now`, and both their number and their age are
    /// capped. The list is empty unless the shop is still paused after a restore.
    pub fn owed_after_restore(rows: &ReadView, provider: Provider, now: Millis) -> Vec<u32> {
        let Some(restored) = rows.get::<Restored>(()) else { return Vec::new() };
        let is_owed = |day: &u32| {
            let row = rows.get::<Reconciliation>((*day, provider.number()));
            let report = row.as_ref().and_then(|row| row.report.as_ref());
            report.is_none_or(|report| report.begun_at < restored.row.updated.now)
        };
        let today = Reconciliation::day_of(now);
        let first =
            Reconciliation::day_of(restored.to).max(today.saturating_sub(RESTORED_DAYS_MAX));
        (first..=today).filter(is_owed).take(WANTED_MAX).collect()
    }

    /// Returns the days whose payments must be reconciled with `provider`: those that staff requested,
    /// those that must be rechecked after a restore from backup, and then recent past days without a
    /// final report, newest first. The list is empty on a follower, or if the provider is not
    /// configured.
    fn due(&self, provider: Provider) -> Result<Vec<u32>, NodeFailure> {
        if !self.node.is_leader() || !self.providers.offers(provider) {
            return Ok(Vec::new());
        }
        let now = self.node.log_time();
        let number = provider.number();
        self.node.read(|rows| {
            let wanted =
                rows.scan::<ReconciliationsWanted>((number, 0), (number, u32::MAX), WANTED_MAX);
            let mut days: Vec<u32> = wanted.into_iter().map(|(_, day)| day).collect();
            let mut owed = Self::owed_after_restore(rows, provider, now);
            owed.retain(|day| !days.contains(day));
            days.extend(owed);
            let first = rows.orders(OrderFilter::default(), Direction::Ascending, None, 1).items;
            let first = first.first().map(|order| Reconciliation::day_of(order.ticket.now));
            // Days before the shop's first order need no reconciliation. But once orders have been
            // archived, the oldest remaining order is not the first one, so use no lower bound.
            let Some(first) = rows.last_archive_file().map(|_| 0).or(first) else { return days };
            let today = Reconciliation::day_of(now.plus(-SETTLED_MS));
            let over = today.saturating_sub(DAYS_BACK).max(first)..today;
            let is_missing = |day: &u32| {
                let settled_at = Reconciliation::start_of(day + 1).plus(SETTLED_MS);
                let row = rows.get::<Reconciliation>((*day, number));
                let report = row.as_ref().and_then(|row| row.report.as_ref());
                report.is_none_or(|report| report.begun_at < settled_at) && !days.contains(day)
            };
            let missing: Vec<u32> = over.rev().filter(is_missing).collect();
            days.extend(missing);
            days
        })
    }

    /// Compares one day's charges at the provider with the shop's orders. Records the payment
    /// changes that the shop had missed, and stores the report of differences.
    async fn reconcile(&self, provider: Provider, day: u32) -> Result<(), ReconcileError> {
        let begun_at = self.node.log_time();
        let period = Reconciliation::start_of(day)..Reconciliation::start_of(day + 1);
        let link = self.providers.link(provider);
        let listing =
            link.gateway()?.list(&link.limiter.permit(CallKind::Check), period.clone()).await?;
        // The payments to compare, keyed by the provider's reference.
        let mut names: BTreeMap<String, PaymentId> =
            listing.iter().map(|(name, listed)| (name.clone(), listed.payment)).collect();
        names.extend(self.captures(provider, period).await?);
        let compared = u64::try_from(names.len()).unwrap_or(u64::MAX);
        let mut findings = Vec::new();
        let mut unheard = Vec::new();
        let reentered = self.reentered_orders(&names).await?;
        for (provider_ref, payment) in names {
            let claimants = reentered.claimants(&provider_ref);
            if !claimants.is_empty() && !has_order(&self.node, payment.order())? {
                findings
                    .extend(self.compare_with_transfers(provider, provider_ref, &claimants).await?);
                continue;
            }
            let listed = listing.get(&provider_ref);
            let Comparison { difference, there, record } =
                self.compare(provider, payment, &provider_ref, listed).await?;
            unheard.extend(record);
            if let Some(difference) = difference {
                findings.push(Finding { difference, provider_ref, payment, there });
            }
        }
        let more = u64::try_from(findings.len().saturating_sub(FINDINGS_MAX)).unwrap_or(u64::MAX);
        findings.truncate(FINDINGS_MAX);
        // Update the orders only after the whole day is compared. If they were updated earlier and the
        // comparison then failed, its retry would no longer find those differences, and would leave them
        // out of the report.
        for action in unheard {
            self.propose(action).await?;
        }
        let report = Report { begun_at, compared, findings, more };
        let keep = ReconciliationReport { day, provider, report: report.clone() };
        self.propose(Action::ReconciliationReport(keep)).await?;
        // Log the differences only at the end, because a day whose comparison fails halfway is compared
        // again.
        log(provider, day, &report);
        Ok(())
    }

    /// Compares the provider's charge with the id `name` against `claimants`: the orders for which staff
    /// recorded that charge as a bank transfer, with `name` in the transfer's reference. Returns the
    /// difference, or `None` if the amounts agree.
    async fn compare_with_transfers(
        &self,
        provider: Provider,
        name: String,
        claimants: &[&Claimant],
    ) -> Result<Option<Finding>, ReconcileError> {
        let Some(first) = claimants.first() else { return Ok(None) };
        let there = self.charge_record(provider, &name).await?.map(|it| it.after_chargeback());
        let kept = there.map_or(0, |money| money.amount);
        let held: i64 = claimants.iter().map(|it| it.held).sum();
        let difference = if kept == held {
            return Ok(None);
        } else if kept == 0 {
            Difference::RefundedThere
        } else if held == 0 {
            Difference::RefundMissingThere
        } else {
            Difference::AmountDiffers
        };
        Ok(Some(Finding { difference, provider_ref: name, payment: first.id.payment(), there }))
    }

    /// Loads the orders that staff may have re-entered to replace orders lost in a restore from backup.
    /// Loads nothing if each of `payments` still has its original order.
    async fn reentered_orders(
        &self,
        payments: &BTreeMap<String, PaymentId>,
    ) -> Result<ReenteredOrders, ReconcileError> {
        let mut lost = Vec::new();
        for payment in payments.values() {
            if !has_order(&self.node, payment.order())? {
                lost.extend(placed_at(payment.order()));
            }
        }
        match lost.into_iter().min() {
            Some(oldest) => {
                Ok(ReenteredOrders::read(&self.node, &self.keyring.keys(), oldest).await?)
            }
            None => Ok(ReenteredOrders::default()),
        }
    }

    /// Returns the provider's id and our payment id for each payment that `provider` captured for an
    /// order placed in `period`. The provider's own transaction list is not enough, because it may show
    /// such a payment on the next day, or not at all.
    async fn captures(
        &self,
        provider: Provider,
        period: Range<Millis>,
    ) -> Result<Vec<(String, PaymentId)>, ReconcileError> {
        let mut found = Vec::new();
        visit_orders(&self.node, period, |order| {
            let captures = order.payment.captures.iter();
            let of_provider = captures.filter(|it| it.provider == Some(provider));
            found.extend(of_provider.map(|it| (it.provider_ref.clone(), order.payment_id())));
        })
        .await?;
        Ok(found)
    }

    /// Compares one charge at the provider with the order that `payment` belongs to. `name` is the
    /// provider's id for the charge, and `listed` is its entry in the provider's transaction list. The
    /// charge is fetched unless that entry already agrees with the order.
    ///
    /// Returns any difference, the provider's amount and an action that would update the order. The
    /// action is not proposed here.
    async fn compare(
        &self,
        provider: Provider,
        payment: PaymentId,
        name: &str,
        listed: Option<&ListedCharge>,
    ) -> Result<Comparison, ReconcileError> {
        let mut order = self.order(payment).await?;
        if let Some(ListedCharge { kept: kept @ Some(_), claims, .. }) = listed {
            let has_news = |order: &Order| claims.iter().any(|it| it.is_new(order, provider, name));
            let order = order.as_deref();
            if difference(order, name, *kept).is_none() && !order.is_some_and(has_news) {
                return Ok(Comparison::default());
            }
        }
        // The provider's transaction list may be older than the order's latest change, so fetch the
        // charge. Repeat if the order changed during the request, so that both describe the same moment.
        let charge_record = loop {
            let charge_record = self.charge_record(provider, name).await?;
            self.node.linearize().await?;
            let then = std::mem::replace(&mut order, self.order(payment).await?);
            if then == order {
                break charge_record;
            }
        };
        let there = charge_record
            .as_ref()
            .map(|it| Money { amount: it.charge.kept(), currency: it.currency });
        let mut difference = difference(order.as_deref(), name, there);
        let (Some(order), Some(ChargeRecord { charge, currency, cases })) = (order, charge_record)
        else {
            return Ok(Comparison { difference, there, record: None });
        };
        if difference == Some(Difference::CaptureMissingHere)
            && self.has_other_name(provider, &order).await?
        {
            difference = None;
        }
        let is_missing = difference == Some(Difference::CaptureMissingHere);
        let is_known = order.payment.position_of(name).is_some() && currency == order.currency;
        let report = if cases.is_empty() {
            ProviderReport::Charges(vec![charge])
        } else {
            ProviderReport::Disputes { charge, cases }
        };
        let report = PaymentReport { order: order.id, provider, report };
        let record =
            if is_missing || is_known { Some(Action::PaymentReport(report)) } else { None };
        Ok(Comparison { difference, there, record })
    }

    async fn charge_record(
        &self,
        provider: Provider,
        name: &str,
    ) -> Result<Option<ChargeRecord>, CallError> {
        let link = self.providers.link(provider);
        link.gateway()?.charge_record(&link.limiter.permit(CallKind::Check), name).await
    }

    /// Returns whether the order records an unrefunded payment under an id that the provider does not
    /// know. Staff may have mistyped that id, so a charge that seems to be missing from the order may
    /// really be this payment.
    async fn has_other_name(
        &self,
        provider: Provider,
        order: &Order,
    ) -> Result<bool, ReconcileError> {
        for capture in &order.payment.captures {
            let is_kept = capture.provider == Some(provider) && capture.refund == RefundState::None;
            if is_kept && self.charge_record(provider, &capture.provider_ref).await?.is_none() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn order(&self, payment: PaymentId) -> Result<Option<Arc<Order>>, ReconcileError> {
        if let Some(order) = self.node.read(|rows| rows.get::<Order>(payment.order()))? {
            return Ok(Some(order));
        }
        Ok(order_archive::read_order(&self.node, payment.order()).await?.map(|(order, _)| order))
    }

    async fn propose(&self, action: Action) -> Result<(), ReconcileError> {
        let name = action.name();
        match self.node.propose(Command::by_node(action)).await?.outcome {
            // An archived order can no longer be updated with the missing payment. That is not an error:
            // the difference stays in the report, so that staff can refund the money.
            Outcome::Done(_) | Outcome::Refused(Refusal::Archived) => Ok(()),
            Outcome::Refused(refusal) => Err(ReconcileError::Refused(name, refusal)),
        }
    }
}

fn log(provider: Provider, day: u32, report: &Report) {
    let provider = provider.as_str();
    let day = day_text(day);
    for Finding { difference, provider_ref, payment, .. } in &report.findings {
        let difference = difference.as_str();
        tracing::error!(provider, day, %payment, provider_ref, "the payment provider's books differ: {difference}");
    }
    if report.more > 0 {
        tracing::error!(provider, day, "{} more differences are not listed", report.more);
    }
}

/// Compares an order with `kept`, the amount of the charge `name` that the provider still holds after
/// refunds. Returns `None` if they agree, or if a pending call to the provider may explain the
/// difference.
fn difference(order: Option<&Order>, name: &str, kept: Option<Money>) -> Option<Difference> {
    let Some(order) = order else {
        return kept.filter(|kept| kept.amount > 0).map(|_| Difference::UnknownOrder);
    };
    let is_asking = |call| matches!(call, Call::Confirm { .. } | Call::Lookup);
    if order.payment.next_call().is_some_and(is_asking) {
        return None;
    }
    let position = order.payment.position_of(name);
    let capture = position.and_then(|position| Some((position, order.payment.capture(position)?)));
    match (capture, kept) {
        (None, None) => None,
        (None, Some(kept)) if kept.amount <= 0 => None,
        (None, Some(kept)) if kept.currency != order.currency => Some(Difference::AmountDiffers),
        (None, Some(_)) => Some(Difference::CaptureMissingHere),
        (Some(_), None) => Some(Difference::CaptureMissingThere),
        (Some((position, capture)), Some(kept)) => match capture.refund {
            RefundState::Done if kept.amount > 0 => Some(Difference::RefundMissingThere),
            RefundState::Done | RefundState::Pending => None,
            RefundState::None if refunds::unsent(order, position).is_some() => None,
            RefundState::None if kept.amount <= 0 => Some(Difference::RefundedThere),
            RefundState::None => {
                let ours =
                    capture.amount.saturating_sub(order.payment.refunded_or_pending(position));
                if kept.currency == order.currency && (ours..=capture.amount).contains(&kept.amount)
                {
                    if kept.amount > ours { Some(Difference::RefundMissingThere) } else { None }
                } else {
                    Some(Difference::AmountDiffers)
                }
            }
        },
    }
}
