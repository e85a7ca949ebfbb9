//! The outbox: the leader sends mail and reports the results.
//!
//! A mail may go out twice: when the leader changes, or dies, between sending and reporting. Both
//! copies have the same `Message-ID`. No request waits for any of this.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use firstcome_domain::command::{Attempt, EffectReport};
use firstcome_domain::effect::{Effect, Lane, Mail, Notice, Work};
use firstcome_domain::order::{Order, Status};
use firstcome_domain::user::User;
use firstcome_domain::{Action, Actor, Command, EffectId, OrderId, Outcome, UserId, View as _};
use firstcome_raft::Node;
use futures_util::StreamExt as _;
use parking_lot::Mutex;

use crate::account::Opened;
use crate::after_restore::runs_effects;
use crate::breaker::wait_ms;
use crate::keyring::Keyring;
use crate::keys::Keys;
use crate::mail::{Letter, Mailer, OrderNews, Template};
use crate::rfc3339;
use crate::seal::open_letter;

/// How often the leader looks for mail to send.
const PERIOD: Duration = Duration::from_millis(250);
/// Mails taken per round.
const BATCH: usize = 64;
/// Mails that are sent at the same time.
const AT_ONCE: usize = 4;

/// Sends mail while its node leads.
pub struct Outbox {
    node: Node,
    keyring: Keyring,
    keys: Arc<Keys>,
    mailer: Arc<Mailer>,
    unreported: Mutex<Unreported>,
}

/// Results that the cluster has not recorded yet. Only the report is repeated, not the attempt:
/// otherwise a mail would go out again and again while the cluster takes no writes.
#[derive(Default)]
struct Unreported(BTreeMap<EffectId, Tried>);

/// An attempt whose report failed.
struct Tried {
    report: EffectReport,
    /// Reports that failed.
    failures: u32,
    /// When it is reported again.
    again_at: Instant,
}

impl std::fmt::Debug for Outbox {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Outbox")
    }
}

/// Why a mail could not be made.
enum Unmade {
    /// It never can be.
    Failed(&'static str),
    /// This node lacks a version of the master key, which the next leader may have.
    KeyMissing,
    /// This node cannot read its rows now.
    Unread,
}

impl Unreported {
    /// Forgets what is no longer to be reported, as another node did or the effect is gone.
    fn keep(&mut self, due: &[Arc<Effect>]) {
        let is_open = |tried: &Tried| {
            due.iter().any(|it| (it.id, it.attempts) == (tried.report.id, tried.report.attempts))
        };
        self.0.retain(|_, tried| is_open(tried));
    }

    /// The report of an effect that was tried, and when to repeat it.
    fn of(&self, effect: EffectId) -> Option<(EffectReport, Instant)> {
        self.0.get(&effect).map(|tried| (tried.report.clone(), tried.again_at))
    }

    /// Takes note of a report that failed.
    fn failed(&mut self, report: EffectReport, now: Instant) {
        let failures = self.0.get(&report.id).map_or(0, |tried| tried.failures);
        let wait = Duration::from_millis(wait_ms(failures).unsigned_abs());
        let failures = failures.saturating_add(1);
        self.0.insert(report.id, Tried { report, failures, again_at: now + wait });
    }
}

impl Outbox {
    /// The outbox of a node with these keys.
    pub fn new(node: Node, keys: &Keys, mailer: Arc<Mailer>) -> Self {
        let keyring = Keyring::new(node.clone(), keys);
        Self { node, keys: keyring.keys(), keyring, mailer, unreported: Mutex::default() }
    }

    /// Sends mail for as long as the node runs. Never returns.
    pub async fn run(&self) {
        loop {
            if runs_effects(&self.node) && matches!(self.keyring.follow(), Ok(true)) {
                self.send_due().await;
            }
            self.node.pause(PERIOD, |rows| rows.has_effects(Lane::Mail)).await;
        }
    }

    async fn send_due(&self) {
        let now = self.node.log_time();
        let Ok(due) = self.node.read(|rows| rows.due_effects(Lane::Mail, now, BATCH)) else {
            return;
        };
        self.unreported.lock().keep(&due);
        let due = futures_util::stream::iter(due);
        due.for_each_concurrent(AT_ONCE, async |effect| self.handle(&effect).await).await;
    }

    /// Tries one effect, and reports the attempt.
    async fn handle(&self, effect: &Effect) {
        let tried = self.unreported.lock().of(effect.id);
        let report = match tried {
            Some((_, again_at)) if Instant::now() < again_at => return,
            Some((report, _)) => report,
            None => {
                let Some(attempt) = self.attempt(effect).await else { return };
                EffectReport { id: effect.id, attempts: effect.attempts, attempt }
            }
        };
        let action = Action::EffectReport(report.clone());
        let command = Command { actor: Actor::Node, receipt: None, newcomer: None, action };
        let why = match self.node.propose(command).await {
            Ok(reply) => match &reply.outcome {
                Outcome::Done(_) => return,
                Outcome::Refused(refusal) => refusal.code().to_owned(),
            },
            Err(failure) => failure.to_string(),
        };
        tracing::warn!(effect = %effect.id, why, "an attempt was not reported");
        self.unreported.lock().failed(report, Instant::now());
    }

    /// What an attempt came to; `None` if there was none.
    async fn attempt(&self, effect: &Effect) -> Option<Attempt> {
        let failed = |code: &str| Some(Attempt::Failed { code: code.to_owned() });
        let retry = |code: &str| {
            Some(Attempt::Retry { wait_ms: wait_ms(effect.attempts), code: code.to_owned() })
        };
        if effect.give_up_at <= self.node.log_time() {
            return failed("expired");
        }
        let letter = match self.letter(effect) {
            Ok(letter) => letter,
            Err(Unmade::Failed(code)) => return failed(code),
            Err(Unmade::KeyMissing) => return retry("key_missing"),
            Err(Unmade::Unread) => return None,
        };
        let Err(error) = self.mailer.send(&effect.id.to_string(), &letter).await else {
            return Some(Attempt::Done);
        };
        // The breaker let nothing through, so nothing was tried.
        if error.retry_in.is_some() {
            return None;
        }
        let code = error.code;
        tracing::warn!(effect = %effect.id, attempts = effect.attempts, "a mail was not sent: {error}");
        if error.permanent { failed(code) } else { retry(code) }
    }

    fn letter(&self, effect: &Effect) -> Result<Letter, Unmade> {
        let Work::Mail(mail) = &effect.work else { return Err(Unmade::Failed("not_mail")) };
        match mail {
            Mail::Letter { sealed, .. } => {
                let plain = open_letter(&self.keys, effect.id, sealed).ok_or(Unmade::KeyMissing)?;
                serde_json::from_slice(&plain).map_err(|_| Unmade::Failed("unreadable"))
            }
            Mail::Notice { user, notice } => self.notice(*user, *notice),
        }
    }

    /// A mail to the address that a user has now.
    fn notice(&self, id: UserId, notice: Notice) -> Result<Letter, Unmade> {
        let user = self.node.read(|rows| rows.get::<User>(id)).map_err(|_| Unmade::Unread)?;
        let user = user.ok_or(Unmade::Failed("no_account"))?;
        let opened = Opened::of(&self.keys, &user).map_err(|_| Unmade::KeyMissing)?;
        let opened = opened.ok_or(Unmade::Failed("no_account"))?;
        let recipient = opened.email().map_err(|_| Unmade::KeyMissing)?.as_str().to_owned();
        let template = match notice {
            Notice::AlreadyRegistered => Template::AlreadyRegistered,
            Notice::PasswordChanged => Template::PasswordChanged,
            Notice::SessionReuse => Template::SessionReuse,
            Notice::Order { order, status } => {
                let order = self.node.read(|rows| rows.get::<Order>(order));
                let order = order.map_err(|_| Unmade::Unread)?.ok_or(Unmade::Failed("no_order"))?;
                Template::Order {
                    order: order.id.to_string(),
                    news: OrderNews::of(status).ok_or(Unmade::Failed("no_news"))?,
                    tracking_no: order.tracking_no.clone(),
                }
            }
            Notice::Promoted { order } => self.promoted(order)?,
        };
        Ok(Letter { recipient, language: opened.account.language, template })
    }

    /// What waits for payment. Once it does not, there is nothing to tell any more.
    fn promoted(&self, id: OrderId) -> Result<Template, Unmade> {
        let order = self.node.read(|rows| rows.get::<Order>(id)).map_err(|_| Unmade::Unread)?;
        let waits = |order: &Arc<Order>| order.status == Status::PaymentPending;
        let order = order.filter(waits).ok_or(Unmade::Failed("order_over"))?;
        let (line, pay_by) =
            order.lines.first().zip(order.pay_by).ok_or(Unmade::Failed("no_line"))?;
        Ok(Template::Promoted {
            item: line.name.clone(),
            quantity: line.quantity,
            order: id.to_string(),
            pay_by: rfc3339::for_people(pay_by),
        })
    }
}

#[cfg(test)]
mod tests {
    use firstcome_domain::Millis;
    use firstcome_domain::value::RowStamp;

    use super::*;

    /// A mail that the server had accepted went out again four times a second when its report
    /// failed.
    #[test]
    fn what_was_tried_is_reported_again_and_not_tried_again() {
        let (mut unreported, now) = (Unreported::default(), Instant::now());
        let effect = |attempts| {
            let notice = Notice::PasswordChanged;
            let work = Work::Mail(Mail::Notice { user: UserId::new(1), notice });
            Arc::new(Effect {
                id: EffectId::new(7),
                work,
                attempts,
                next_at: Millis::new(0),
                give_up_at: Millis::new(1),
                last_code: None,
                failed: false,
                row: RowStamp::default(),
            })
        };
        let id = EffectId::new(7);
        assert_eq!(unreported.of(id), None, "it is to be tried");
        let report = EffectReport { id, attempts: 2, attempt: Attempt::Done };
        unreported.failed(report.clone(), now);
        unreported.keep(&[effect(2)]);
        let (kept, again_at) = unreported.of(id).unwrap();
        assert_eq!(kept, report);
        assert!(again_at > now && again_at <= now + Duration::from_secs(1));
        unreported.failed(report, now);
        let (_, again_at) = unreported.of(id).unwrap();
        assert!(again_at > now + Duration::from_secs(1), "waits double");
        unreported.keep(&[effect(3)]);
        assert_eq!(unreported.of(id), None, "it was reported, and is tried anew");
    }
}
