//! The webhook worker: the leader delivers events to webhooks.
//!
//! Each webhook's position in the event stream is stored in a row. The worker sends the events after
//! that position one at a time, in batches (called rounds in the code), and records the new position
//! after each batch. Batches of different webhooks run concurrently, and each holds only a connection
//! and a page of events, so a slow endpoint delays only itself. If the leader dies or steps down before
//! recording a batch, the next leader sends the same events again, with the same ids.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::command::{RoundEnd, WebhookReport};
use firstcome_domain::event::EventPosition;
use firstcome_domain::value::WEBHOOKS_MAX;
use firstcome_domain::webhook::row::DELIVERIES_MAX;
use firstcome_domain::webhook::{Webhook, WebhookProgress};
use firstcome_domain::{Action, Command, Outcome, View, WebhookId};
use firstcome_raft::Node;
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use http::StatusCode;
use tokio::time::Instant;

use super::page::page;
use super::{Attempt, Endpoint, WebhookSender, delivery};
use crate::backup::BucketGate;
use crate::outbound::breaker::wait_ms;

/// How often the leader checks for new events to deliver to webhooks.
const PERIOD: Duration = Duration::from_millis(50);
/// How long a batch of deliveries lasts, counted from its first delivery. Progress is stored once per
/// batch, so each webhook costs at most one log entry per second, and a crash repeats only a second's
/// events.
const ROUND: Duration = Duration::from_secs(1);
/// How long a batch of deliveries lasts if it finds no event to send.
const QUIET_ROUND: Duration = Duration::from_secs(10);
/// The maximum age of a webhook's stored position in the event stream. An older position is advanced
/// even if there was nothing to deliver. Otherwise it could fall behind the oldest retained event, which
/// would look as if events had been missed.
const POSITION_MS_MAX: i64 = 10 * 60 * 1000;
/// The number of consecutive failures to record a batch of deliveries after which the retry backoff
/// stops growing. The wait is then 8 seconds.
const REPORT_FAILURES_MAX: u32 = 3;

/// The worker that delivers events to webhooks. It is active only while this node is the leader.
pub struct WebhookWorker {
    node: Node,
    keyring: KeyLoader,
    keys: Arc<Keys>,
    sender: Arc<WebhookSender>,
    gate: Arc<BucketGate>,
}

impl std::fmt::Debug for WebhookWorker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("WebhookWorker")
    }
}

impl WebhookWorker {
    /// Creates the worker that delivers webhooks.
    pub fn new(node: Node, keys: &Keys, sender: Arc<WebhookSender>) -> Self {
        let keyring = KeyLoader::new(node.clone(), keys);
        Self { node, keys: keyring.keys(), keyring, sender, gate: Arc::default() }
    }

    /// Makes this worker deliver an event only after the event's log entry has been uploaded to the
    /// backup bucket. `gate` tracks the upload.
    #[must_use]
    pub fn behind(self, gate: Arc<BucketGate>) -> Self {
        Self { gate, ..self }
    }

    /// Delivers pending events to all due webhooks concurrently, one batch at a time for each.
    /// Never returns.
    pub async fn run(&self) {
        let mut rounds = FuturesUnordered::new();
        let mut busy = BTreeSet::new();
        loop {
            for (webhook, progress) in self.due() {
                if busy.insert(webhook.id) {
                    rounds.push(async move {
                        self.round(&webhook, &progress).await;
                        webhook.id
                    });
                }
            }
            let pause = self.node.pause(PERIOD, |rows| {
                !View::rows::<Webhook>(rows, WebhookId::new(0), 1).is_empty()
            });
            tokio::pin!(pause);
            loop {
                tokio::select! {
                    () = &mut pause => break,
                    Some(id) = rounds.next(), if !rounds.is_empty() => {
                        busy.remove(&id);
                    }
                }
            }
        }
    }

    /// Returns each enabled webhook whose next attempt is due, with its progress. This includes webhooks
    /// with a delivery in flight or with no pending events. The list is empty on a follower, while this
    /// node lacks the encryption keys, and while the shop is on hold after a restore.
    fn due(&self) -> Vec<(Arc<Webhook>, Arc<WebhookProgress>)> {
        if !self.node.runs_effects() || !matches!(self.keyring.follow(), Ok(true)) {
            return Vec::new();
        }
        let now = self.node.log_time();
        let due = self.node.read(|rows| {
            let webhooks = View::rows::<Webhook>(rows, WebhookId::new(0), WEBHOOKS_MAX);
            let enabled = webhooks.into_iter().filter(|webhook| webhook.disabled.is_none());
            let due = enabled.filter_map(|webhook| {
                let progress = rows.get::<WebhookProgress>(webhook.id)?;
                if progress.next_at <= now { Some((webhook, progress)) } else { None }
            });
            due.collect()
        });
        due.unwrap_or_default()
    }

    /// Returns whether a batch of deliveries may continue: this node still leads a shop that is not
    /// on hold, and the stored webhook and its progress are unchanged, so nobody has edited it or
    /// requested a replay.
    fn is_current(&self, webhook: &Webhook, progress: &WebhookProgress) -> bool {
        let id = webhook.id;
        let rows = self.node.read(|rows| {
            Some((rows.get::<Webhook>(id)?.row, rows.get::<WebhookProgress>(id)?.row))
        });
        self.node.runs_effects()
            && matches!(rows, Ok(Some(rows)) if rows == (webhook.row, progress.row))
    }

    /// Delivers a webhook's pending events in order, until one fails, the batch's time is up, or
    /// the webhook changes. Then stores the attempts and the new position in the cluster. Returns
    /// early if there is nothing to deliver or store.
    async fn round(&self, webhook: &Webhook, progress: &WebhookProgress) {
        let mut report = WebhookReport {
            id: webhook.id,
            if_version: progress.row.version,
            after: progress.after,
            missed_until: None,
            deliveries: Vec::new(),
            end: RoundEnd::Fine,
        };
        let Some(endpoint) = Endpoint::of(&self.keys, webhook, self.node.log_time()) else {
            tracing::error!(webhook = %webhook.id, "the secret of a webhook cannot be opened: replace it");
            report.end = RoundEnd::Failed { wait_ms: wait_ms(progress.failures) };
            return self.report(report).await;
        };
        let mut connection = None;
        let mut ends_at = Instant::now() + QUIET_ROUND;
        'round: loop {
            let told_until =
                report.missed_until.max(progress.missed.map(|it| it.until)).unwrap_or_default();
            let Ok(page) =
                self.node.read(|rows| page(&self.keys, rows, webhook, report.after, told_until))
            else {
                return;
            };
            for item in page.items {
                if !self.gate.pass(&self.node, item.place.revision.min(page.applied)).await
                    || !self.is_current(webhook, progress)
                {
                    break 'round;
                }
                let at = self.node.log_time();
                let attempt = self.sender.send(&mut connection, &endpoint, &item.message).await;
                let is_first = report.deliveries.is_empty();
                report.end = end_of(&attempt, if is_first { progress.failures } else { 0 });
                if report.deliveries.len() == DELIVERIES_MAX {
                    report.deliveries.remove(0);
                }
                report.deliveries.push(delivery(item.message.id, item.place, at, &attempt));
                if let Some(code) = attempt.code {
                    let status = attempt.status.map_or(0, |status| status.as_u16());
                    tracing::warn!(webhook = %webhook.id, event = %item.message.id, code, status, "an event was not delivered");
                    break 'round;
                }
                report.after = item.then;
                report.missed_until = item.missed_until.max(report.missed_until);
                if is_first {
                    ends_at = ends_at.min(Instant::now() + ROUND);
                }
                if Instant::now() >= ends_at {
                    break 'round;
                }
            }
            report.after = report.after.max(page.then);
            if report.after == progress.after && report.deliveries.is_empty() {
                let age = self.node.log_time().get().saturating_sub(progress.row.updated.now.get());
                if age < POSITION_MS_MAX || page.applied <= progress.after.revision {
                    return;
                }
                report.after = EventPosition::end_of(page.applied);
                break;
            }
            if Instant::now() >= ends_at || !self.is_current(webhook, progress) {
                break;
            }
            if page.is_last {
                tokio::time::sleep(PERIOD).await;
            } else {
                // Yield, so that skipping many events that this webhook does not subscribe to cannot
                // delay other webhooks.
                tokio::task::yield_now().await;
            }
        }
        self.report(report).await;
    }

    /// Records the results of a batch of deliveries in the log, retrying while this node is the leader.
    /// Retrying just this write, and not the batch, avoids resending events while the cluster cannot
    /// accept writes.
    async fn report(&self, report: WebhookReport) {
        let mut failures = 0;
        while self.node.is_leader() {
            let action = Action::WebhookReport(report.clone());
            match self.node.propose(Command::by_node(action)).await {
                Ok(reply) => {
                    if let Outcome::Refused(refusal) = &reply.outcome {
                        let code = refusal.code();
                        tracing::error!(webhook = %report.id, code, "a report was refused");
                    }
                    return;
                }
                Err(failure) => {
                    tracing::warn!(webhook = %report.id, %failure, "deliveries were not reported");
                }
            }
            let wait = wait_ms(failures).unsigned_abs();
            tokio::time::sleep(Duration::from_millis(wait)).await;
            failures = REPORT_FAILURES_MAX.min(failures + 1);
        }
    }
}

/// Classifies a delivery attempt as successful, gone (410), or failed. After a failure, the wait before
/// the retry grows with `failures`, and respects `Retry-After` up to a limit.
fn end_of(attempt: &Attempt, failures: u32) -> RoundEnd {
    match attempt.code {
        None => RoundEnd::Fine,
        Some(_) if attempt.status == Some(StatusCode::GONE) => RoundEnd::Gone,
        Some(_) => {
            let asked = attempt.retry_after.map_or(0, |wait| wait.as_millis());
            let asked = i64::try_from(asked).unwrap_or(i64::MAX).min(RETRY_AFTER_MS_MAX);
            RoundEnd::Failed { wait_ms: wait_ms(failures).max(asked) }
        }
    }
}

/// The longest `Retry-After` that is honoured.
const RETRY_AFTER_MS_MAX: i64 = 60 * 60 * 1000;
