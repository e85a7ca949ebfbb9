//! The outbox worker: the leader sends queued mail, the most urgent first, and records each result in
//! the replicated log.
//!
//! The queue is an index in the replicated state. However long it is, the worker keeps in memory only
//! the mails that it is sending or recording.
//!
//! A mail may go out twice if the leader changes or dies between sending it and recording the result.
//! Both copies have the same `Message-ID`. No client request waits for this worker.

mod compose;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::command::{Attempt, EffectReport};
use firstcome_domain::effect::{Effect, Lane, Mail, Notice, Priority, Work};
use firstcome_domain::{Action, Command, EffectId, Outcome, View as _};
use firstcome_raft::{Mode, Node};
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::time::{Instant, sleep};

use self::compose::ComposeError;
use crate::after_restore::may_mail_alarms;
use crate::backup::BucketGate;
use crate::mail::{Capacity, Email, MailError, Mailer};
use crate::mailings::walk_mailings;
use crate::outbound::breaker::wait_ms;
use crate::reminders::walk_reminders;

/// How often the leader checks for new mail to send. It also checks whenever a send ends.
const PERIOD: Duration = Duration::from_millis(250);
/// How often the worker checks for idle SMTP connections to close.
const IDLE_PERIOD: Duration = Duration::from_secs(1);
/// Sending pauses once this many send results are not yet recorded in the log, because the next leader
/// would send those mails again.
const UNSETTLED_MAX: usize = 128;
/// How long a new leader waits before it sends bulk mail. This gives a former leader that is still
/// running time to finish its sends and record their results, so that those mails are not sent twice.
const HANDOVER_TIME: Duration = Duration::from_secs(3);
/// The retry delay after a send attempt that is not counted as a failure of the mail.
const REQUEUE_WAIT: Duration = Duration::from_millis(500);
const REQUEUE_WAIT_MAX: Duration = Duration::from_secs(2);
/// The retry delay of a mail that is held back because the mail server or the shop's account there does
/// not work. The mailer's circuit breaker decides when it is actually tried.
const HELD_WAIT_MS: i64 = 1_000;
/// The longest delay between retries, both for sending an urgent mail and for recording a send result in
/// the log.
const SHORT_WAIT_MAX_MS: i64 = 30_000;
/// The timeout for recording a send result, from proposing it until this node has applied it.
const REPORT_TIME: Duration = Duration::from_mins(1);

/// The worker that sends mail. It is active only while this node is the leader.
pub struct MailWorker {
    node: Node,
    keyring: KeyLoader,
    keys: Arc<Keys>,
    mailer: Arc<Mailer>,
    gate: Arc<BucketGate>,
}

impl std::fmt::Debug for MailWorker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("MailWorker")
    }
}

/// What to do with a mail after an attempt to send it.
enum Next {
    /// Record the attempt in the replicated log.
    Report(Attempt),
    /// The attempt is not counted as a failure: the mail keeps its position in the queue, and is skipped
    /// for this long.
    Requeue(Duration),
}

impl MailWorker {
    /// Creates the worker that sends queued mail.
    pub fn new(node: Node, keys: &Keys, mailer: Arc<Mailer>) -> Self {
        let keyring = KeyLoader::new(node.clone(), keys);
        Self { node, keys: keyring.keys(), keyring, mailer, gate: Arc::default() }
    }

    /// Makes this worker delay each mail about an order or a sale until `gate` reports that the log
    /// entry which caused the mail has been uploaded to the backup bucket.
    #[must_use]
    pub fn behind(self, gate: Arc<BucketGate>) -> Self {
        Self { gate, ..self }
    }

    /// Sends mail and advances mailings and reminders, for as long as the node runs. Never returns.
    pub async fn run(&self) {
        let mailings = walk_mailings(self.node.clone(), || self.mailer.notices_per_day());
        let reminders = walk_reminders(&self.node, &self.mailer);
        tokio::join!(self.send(), self.close_idle(), mailings, reminders);
    }

    /// Periodically closes the SMTP connections that have been idle for `Mailer::IDLE_TIME`, or all
    /// idle ones while `runs_effects` is false, as on a former leader. Never returns.
    async fn close_idle(&self) {
        loop {
            sleep(IDLE_PERIOD).await;
            // If this node may no longer send mail, close its idle connections at once. Otherwise the
            // SMTP server may count them against the connection limit that the next leader needs.
            let time = if self.node.runs_effects() { Mailer::IDLE_TIME } else { Duration::ZERO };
            self.mailer.close_idle(time).await;
        }
    }

    async fn send(&self) {
        // A mail stays in `taken` from the start of its send attempt until the result is visible in the
        // replicated state.
        let mut taken = BTreeSet::new();
        let mut sending = FuturesUnordered::new();
        let mut settling = FuturesUnordered::new();
        let mut bulk_from = Instant::now();
        let mut gate = self.gate.subscribe();
        loop {
            let has_mail = || self.node.read(|rows| rows.has_effects(Lane::Mail)).unwrap_or(false);
            if !self.node.is_leader() && has_mail() {
                bulk_from = Instant::now() + HANDOVER_TIME;
            }
            // Send nothing while this node's data is out of date, because it could not record that a
            // mail was sent.
            let may_send = self.node.is_leader()
                && !self.node.is_in(Mode::Stale)
                && may_mail_alarms(&self.node);
            if may_send
                && settling.len() < UNSETTLED_MAX
                && matches!(self.keyring.follow(), Ok(true))
            {
                for effect in self.due(&taken, sending.len(), bulk_from <= Instant::now()) {
                    taken.insert(effect.id);
                    sending.push(async move { (self.attempt(&effect).await, effect) });
                }
            }
            tokio::select! {
                biased;
                Some(id) = settling.next() => drop(taken.remove(&id)),
                Some((next, effect)) = sending.next() => settling.push(self.settle(effect, next)),
                _ = gate.changed() => {}
                () = self.node.pause(PERIOD, |rows| rows.has_effects(Lane::Mail)) => {}
            }
        }
    }

    /// Selects the due mails to send next, by priority, up to the mailer's capacity minus the
    /// `in_flight` sends. Skips the mails in `taken`, and those that must wait until their log entry is
    /// backed up.
    ///
    /// Bulk mails are selected only if `may_send_bulk` is set. They count against the bulk rate limit,
    /// unless the mailer is only testing whether the server works again. While the shop is paused after
    /// a restore from backup, only alarm mails are selected.
    fn due(
        &self,
        taken: &BTreeSet<EffectId>,
        in_flight: usize,
        may_send_bulk: bool,
    ) -> Vec<Arc<Effect>> {
        use Priority::{Alarm, Bulk, Normal, Urgent};
        // Choose the order in which the mail queues are served. Each tuple holds a queue's priority,
        // whether it is the queue of held-back mails, and the most sends that may be in flight while it
        // is served.
        let capacity = self.mailer.capacity();
        let one = in_flight + 1;
        let queues = match capacity {
            Capacity::Held => return Vec::new(),
            // The circuit breaker allows one trial mail. Prefer a mail that has not been refused yet,
            // because it shows best whether the server refuses all mail.
            Capacity::Probe => [
                (Urgent, false, one),
                (Normal, false, one),
                (Bulk, false, one),
                (Urgent, true, one),
                (Normal, true, one),
                (Bulk, true, one),
            ],
            // The trial mail after a rate limit or quota is an urgent or normal one if possible, even
            // one that was held back. Bulk mail comes last.
            Capacity::ProbeOfLimit => [
                (Urgent, false, one),
                (Normal, false, one),
                (Urgent, true, one),
                (Normal, true, one),
                (Bulk, false, one),
                (Bulk, true, one),
            ],
            Capacity::Connections(all) => {
                // Keep one connection free for urgent mail such as sign-in codes, so that slow sends of
                // other mail cannot block it.
                let most = if all > 2 { all - 1 } else { all };
                [
                    (Urgent, true, all),
                    (Urgent, false, all),
                    (Normal, true, most),
                    (Normal, false, most),
                    (Bulk, true, most),
                    (Bulk, false, most),
                ]
            }
        };
        // Alarm mail goes first. While the shop is on hold after a restore, nothing else goes at all.
        let (_, _, all) = queues[0];
        let others = if self.node.runs_effects() { &queues } else { &[][..] };
        let alarms = [(Alarm, false, all)];
        let held_alarms = [(Alarm, true, all)];
        // If the circuit breaker allows only one trial mail, put previously refused alarm mails at the
        // end. The server may be refusing only mail to an admin.
        let queues = match capacity {
            Capacity::Connections(_) => [&alarms, &held_alarms, others].concat(),
            _ => [&alarms, others, &held_alarms].concat(),
        };
        let now = self.node.log_time();
        let due = self.node.read(|rows| {
            let mut due = Vec::new();
            for (priority, is_held, limit) in queues {
                let room = limit.saturating_sub(in_flight + due.len());
                if room > 0 && (priority != Bulk || may_send_bulk) {
                    let ids = rows.due_mails(priority, is_held, now, taken.len() + room);
                    let free = ids.into_iter().filter(|id| !taken.contains(id));
                    let free = free.filter_map(|id| rows.get::<Effect>(id));
                    let is_allowed = |effect: &Arc<Effect>| {
                        !is_about_trade(effect)
                            || self.gate.allows(rows, effect.row.created.revision)
                    };
                    let mut ready: Vec<_> = free.filter(is_allowed).take(room).collect();
                    if priority == Bulk && matches!(capacity, Capacity::Connections(_)) {
                        ready.truncate(self.mailer.room_for_bulk(ready.len()));
                    }
                    for effect in ready.iter().filter(|effect| is_about_trade(effect)) {
                        self.gate.enter(rows, effect.row.created.revision, now);
                    }
                    due.extend(ready);
                }
            }
            due
        });
        due.unwrap_or_default()
    }

    async fn attempt(&self, effect: &Effect) -> Next {
        let email = match self.compose(effect) {
            Ok(email) => Email { is_bulk: effect.priority() == Some(Priority::Bulk), ..email },
            Err(ComposeError::Obsolete) => {
                tracing::debug!(effect = %effect.id, "a mail is dropped: it is out of date");
                return Next::Report(Attempt::Done);
            }
            Err(ComposeError::Failed(code)) => return failed(code),
            Err(ComposeError::KeyMissing) => return retry("key_missing", backoff_ms(effect)),
            Err(ComposeError::ReadFailed) => return Next::Requeue(REQUEUE_WAIT),
        };
        match self.mailer.send(&effect.id.to_string(), &email).await {
            Ok(()) => Next::Report(Attempt::Sent(self.node.log_time())),
            Err(error) => self.after_error(effect, &error),
        }
    }

    fn after_error(&self, effect: &Effect, error: &MailError) -> Next {
        // Requeue the mail without recording a failure if the mail itself was not the cause, for example
        // if the server is down. Such failures are recorded in the log only once the circuit breaker has
        // stopped all mail.
        if error.retry_in.is_some() || error.is_hold() && !self.is_held() {
            tracing::debug!(effect = %effect.id, "a mail is put back: {error}");
            return Next::Requeue(
                error.retry_in.unwrap_or_default().clamp(REQUEUE_WAIT, REQUEUE_WAIT_MAX),
            );
        }
        tracing::warn!(effect = %effect.id, attempts = effect.attempts, "a mail was not sent: {error}");
        if error.permanent {
            failed(error.code)
        } else if error.may_have_arrived() {
            retry(error.code, wait_ms(effect.attempts))
        } else if !error.is_hold() {
            retry(error.code, backoff_ms(effect))
        } else {
            retry(error.code, HELD_WAIT_MS)
        }
    }

    fn is_held(&self) -> bool {
        !matches!(self.mailer.capacity(), Capacity::Connections(_))
    }

    /// Finishes a send attempt as `next` says: waits before a retry, or records the result in the
    /// cluster. Returns the mail's id once the worker may pick it up again.
    async fn settle(&self, effect: Arc<Effect>, next: Next) -> EffectId {
        match next {
            Next::Requeue(wait) => sleep(wait).await,
            Next::Report(attempt) => {
                self.record(EffectReport { id: effect.id, attempts: effect.attempts, attempt })
                    .await;
            }
        }
        effect.id
    }

    /// Records the result of a send attempt in the cluster, retrying until it is stored or another
    /// leader has recorded the attempt. Only the write is retried, so that the mail is not sent again
    /// while the cluster accepts no writes.
    async fn record(&self, report: EffectReport) {
        let id = report.id;
        let attempts = report.attempts;
        let action = Action::EffectReport(report);
        let command = Command::by_node(action);
        let mut failures = 0;
        while let Err(why) = self.propose(&command).await {
            tracing::warn!(effect = %id, why, "an attempt was not reported");
            let wait = wait_ms(failures).min(SHORT_WAIT_MAX_MS);
            sleep(Duration::from_millis(wait.unsigned_abs())).await;
            failures = failures.saturating_add(1);
            let row = self.node.read(|rows| rows.get::<Effect>(id)).ok().flatten();
            if row.is_none_or(|row| row.attempts != attempts) {
                return;
            }
        }
    }

    async fn propose(&self, command: &Command) -> Result<(), String> {
        let reply = self.node.propose(command).await.map_err(|failure| failure.to_string())?;
        if let Outcome::Refused(refusal) = &reply.outcome {
            return Err(refusal.code().to_owned());
        }
        let applied = self.node.wait_applied(reply.decided.revision, REPORT_TIME).await;
        applied.map_err(|failure| failure.to_string())
    }
}

/// Returns whether a mail tells a buyer about an order, a waitlist entry or a sale. Such a mail must
/// wait until the facts that it reports are backed up, so that a restore cannot lose them.
const fn is_about_trade(effect: &Effect) -> bool {
    let Work::Mail(Mail::Notice { notice, .. }) = &effect.work else { return false };
    matches!(
        notice,
        Notice::Promoted { .. }
            | Notice::Order { .. }
            | Notice::OrderChanged { .. }
            | Notice::Mailing(_)
            | Notice::PlaceEnded(_)
            | Notice::Reminder { .. }
            | Notice::NextDrop { .. }
    )
}

fn failed(code: &str) -> Next {
    Next::Report(Attempt::Failed { code: code.to_owned() })
}

fn retry(code: &str, wait_ms: i64) -> Next {
    Next::Report(Attempt::Retry { wait_ms, code: code.to_owned() })
}

/// Returns the milliseconds to wait before retrying a mail that failed for a reason specific to it.
/// The wait grows with its attempts, and has a lower cap for urgent mail.
fn backoff_ms(effect: &Effect) -> i64 {
    let wait = wait_ms(effect.attempts);
    if effect.priority() == Some(Priority::Urgent) { wait.min(SHORT_WAIT_MAX_MS) } else { wait }
}
