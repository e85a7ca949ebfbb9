//! The leader asks payment providers what the rows say they must be asked, and proposes what they
//! said.
//!
//! Before a call that may move money it proposes that the call begins. That was decided, so a
//! majority follows this node, the call is still wanted, and the next leader knows that it may have
//! happened. That one repeats the call with the same key, and the provider gives its first answer.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::command::{Attempt, EffectReport, PaymentLook, PaymentSettle, Settlement};
use firstcome_domain::effect::{Effect, Lane, PaymentCall, Work};
use firstcome_domain::order::Order;
use firstcome_domain::payment::{Call, PaymentStatus, Provider};
use firstcome_domain::user::User;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Action, Actor, Command, Done, Millis, Outcome, View as _};
use firstcome_fault::{Point, reach};
use firstcome_raft::Node;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;

use super::http::ANSWER_TIME;
use super::{CallError, Failure, Observed, Providers, Question, sandbox};
use crate::after_restore::runs_effects;
use crate::breaker::{Attempt as Admitted, Verdict, wait_ms};
use crate::keyring::Keyring;
use crate::keys::Keys;
use crate::seal::DataKey;
use crate::seeded;

/// How often the leader looks for calls that are due.
const PERIOD: Duration = Duration::from_millis(20);
/// Calls that are made at the same time.
const AT_ONCE: usize = 32;
/// "No money was taken" counts only when a second look, this much later, says so too.
const SECOND_LOOK_MS: i64 = 5_000;
/// The longest wait, whatever a provider asks for.
const BUSY_MAX_MS: i64 = 60 * 60 * 1_000;
/// The longest wait before a provider is asked again what became of a payment: somebody wants to know,
/// and looks that found no money count as attempts too.
const LOOK_MAX_MS: i64 = 60 * 1_000;
/// The code of a first look that found no money.
const NOT_EXECUTED: &str = "not_executed";

/// Asks payment providers while its node leads.
pub struct PaymentRunner {
    node: Node,
    keyring: Keyring,
    providers: Arc<Providers>,
}

impl std::fmt::Debug for PaymentRunner {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("PaymentRunner")
    }
}

impl PaymentRunner {
    /// The runner of a node that can ask these providers.
    pub fn new(node: Node, keys: &Keys, providers: Arc<Providers>) -> Self {
        let keyring = Keyring::new(node.clone(), keys);
        Self { node, keyring, providers }
    }

    /// Asks for as long as the node runs. Never returns.
    pub async fn run(&self) {
        let mut calls = FuturesUnordered::new();
        let mut busy = BTreeSet::new();
        loop {
            for effect in self.due() {
                if busy.len() < AT_ONCE && busy.insert(effect.id) {
                    calls.push(async move {
                        self.handle(&effect).await;
                        effect.id
                    });
                }
            }
            // A slow answer holds up nobody else.
            let pause = self.node.pause(PERIOD, |rows| rows.has_effects(Lane::Payment));
            tokio::pin!(pause);
            loop {
                tokio::select! {
                    () = &mut pause => break,
                    Some(id) = calls.next(), if !calls.is_empty() => {
                        busy.remove(&id);
                    }
                }
            }
        }
    }

    /// Calls that are due, those that are being made included.
    fn due(&self) -> Vec<Arc<Effect>> {
        if !runs_effects(&self.node) {
            return Vec::new();
        }
        let now = self.node.log_time();
        let due = self.node.read(|rows| rows.due_effects(Lane::Payment, now, 2 * AT_ONCE));
        due.unwrap_or_default()
    }

    async fn handle(&self, effect: &Effect) {
        let Work::Payment(wanted) = effect.work else { return };
        let id = wanted.payment.order();
        let Ok(Some(order)) = self.node.read(|rows| rows.get::<Order>(id)) else { return };
        // The row may be newer than the effect.
        if order.payment.next_call() != Some(wanted.call) {
            return;
        }
        let Some(provider) = provider_of(wanted.call, &order) else { return };
        let now = self.node.log_time();
        if let Some(settlement) = too_late(wanted, now) {
            return self.settle(&order, settlement).await;
        }
        // Nothing is tried while it is open, so there is nothing to report.
        let Ok(admitted) = Admitted::begin(self.providers.breaker(provider)) else { return };
        let needs_leave = wanted.call != Call::Lookup && !seeded::asks_without_leave();
        if needs_leave && !self.begin(effect).await {
            return;
        }
        for _ in 0..sandbox::callbacks(wanted.call, &order) {
            self.propose(Action::PaymentLook(PaymentLook { order: id, reason: None })).await;
        }
        reach(Point::PaymentCallBefore);
        let question =
            Question { call: wanted.call, order: &order, attempts: effect.attempts, now };
        let asked = self.providers.ask(provider, &question);
        let answer = tokio::time::timeout(ANSWER_TIME, asked).await;
        let answer = answer.unwrap_or(Err(CallError { code: "timeout", kind: Failure::Unknown }));
        reach(Point::PaymentCallAfter);
        // The sandbox plays its failures: they say nothing about the next payment.
        let is_played = provider == Provider::Sandbox;
        admitted.end(if is_played { Verdict::Works } else { verdict(&answer) });
        match answer {
            Ok(Observed::Fact(settlement)) => self.settle(&order, settlement).await,
            Ok(Observed::Created { reference, client_secret }) => {
                let Some(sealed) = self.sealed(&order, &client_secret) else {
                    // This node does not know the customer's key yet.
                    let error = CallError { code: "not_ready", kind: Failure::NotSent };
                    return self.failed(effect, wanted.call, &order, &error).await;
                };
                let client_secret = Some(sealed);
                self.settle(&order, Settlement::Created { reference, client_secret }).await;
            }
            Ok(Observed::NotExecuted) => self.not_executed(effect, wanted, &order, now).await,
            Err(error) => self.failed(effect, wanted.call, &order, &error).await,
        }
    }

    /// Says that a call begins; `false` if it is not wanted any more, or nobody follows this node.
    async fn begin(&self, effect: &Effect) -> bool {
        let begun = self.report(effect, Attempt::Begun).await;
        matches!(begun, Some(Outcome::Done(Done::Accepted))) && self.node.leads()
    }

    /// What only the buyer may see, under their own key.
    fn sealed(&self, order: &Order, secret: &str) -> Option<Sealed> {
        self.keyring.follow().ok()?;
        let user = self.node.read(|rows| rows.get::<User>(order.customer)).ok()?;
        let key = DataKey::of(&self.keyring.keys(), user.as_deref()).ok()??;
        key.seal_client_secret(order.payment_id(), secret).ok()
    }

    /// The provider knows of no money. It may only not know yet.
    async fn not_executed(&self, effect: &Effect, wanted: PaymentCall, order: &Order, now: Millis) {
        let payment = &order.payment;
        if payment.status != PaymentStatus::Confirming {
            return self.settle(order, Settlement::NoNews).await;
        }
        let call_max_ms = i64::try_from(ANSWER_TIME.as_millis()).unwrap_or(i64::MAX);
        let is_second = effect.last_code.as_deref() == Some(NOT_EXECUTED);
        let begun_at = wanted.begun_at.unwrap_or(effect.row.created.now);
        if is_second && begun_at.plus(call_max_ms) <= now {
            let (attempt, code) = (payment.attempt, NOT_EXECUTED.to_owned());
            let declined = Settlement::Declined { attempt, code, is_final: false };
            return self.settle(order, declined).await;
        }
        let code = NOT_EXECUTED.to_owned();
        self.report(effect, Attempt::Retry { wait_ms: SECOND_LOOK_MS, code }).await;
    }

    async fn failed(&self, effect: &Effect, call: Call, order: &Order, error: &CallError) {
        tracing::warn!(payment = %order.payment_id(), call = call.as_str(), "a payment provider did not answer: {error}");
        if let (Call::Confirm { attempt }, Failure::Unknown | Failure::Refused) = (call, error.kind)
        {
            return self.settle(order, Settlement::Unknown { attempt }).await;
        }
        let code = error.code.to_owned();
        let wait_ms = match error.kind {
            // It is tried again once a day, until the provider or staff say that it is done.
            Failure::Refused if matches!(call, Call::Refund { .. }) => {
                self.report(effect, Attempt::Failed { code }).await;
                return;
            }
            Failure::Busy(Some(wait)) => i64::try_from(wait.as_millis()).unwrap_or(i64::MAX),
            _ if call == Call::Lookup => wait_ms(effect.attempts).min(LOOK_MAX_MS),
            Failure::Busy(None)
            | Failure::NotSent
            | Failure::Unknown
            | Failure::Refused
            | Failure::Misconfigured => wait_ms(effect.attempts),
        };
        let wait_ms = wait_ms.min(BUSY_MAX_MS);
        self.report(effect, Attempt::Retry { wait_ms, code }).await;
    }

    async fn settle(&self, order: &Order, settlement: Settlement) {
        let order = order.id;
        self.propose(Action::PaymentSettle(PaymentSettle { order, settlement })).await;
    }

    async fn report(&self, effect: &Effect, attempt: Attempt) -> Option<Outcome> {
        let report = EffectReport { id: effect.id, attempts: effect.attempts, attempt };
        self.propose(Action::EffectReport(report)).await
    }

    /// Proposes what a provider said. What does not get through is asked again.
    async fn propose(&self, action: Action) -> Option<Outcome> {
        let name = action.name();
        let command = Command { actor: Actor::Node, receipt: None, newcomer: None, action };
        let reply = self.node.propose(command).await;
        reply
            .inspect_err(|failure| tracing::warn!(%failure, "{name} was not decided"))
            .ok()
            .map(|reply| reply.outcome)
    }
}

/// Whom a call is for.
fn provider_of(call: Call, order: &Order) -> Option<Provider> {
    let payment = &order.payment;
    match call {
        Call::Refund { capture } => payment
            .captures
            .get(usize::try_from(capture).ok()?)
            .and_then(|capture| capture.provider),
        Call::Void => payment.to_void.as_ref().map(|method| method.provider),
        Call::Create | Call::Confirm { .. } | Call::Lookup => {
            payment.method.as_ref().map(|method| method.provider)
        }
    }
}

/// Money is not asked for when the hold could end before the provider answers. A call that had begun
/// by then may have gone through.
fn too_late(wanted: PaymentCall, now: Millis) -> Option<Settlement> {
    let Call::Confirm { attempt } = wanted.call else { return None };
    wanted.not_after.filter(|end| *end < now)?;
    if wanted.begun_at.is_some() {
        return Some(Settlement::Unknown { attempt });
    }
    Some(Settlement::Declined { attempt, code: "not_attempted".to_owned(), is_final: false })
}

/// What an answer says about the provider. A decline is an answer like any other.
const fn verdict(answer: &Result<Observed, CallError>) -> Verdict {
    match answer {
        Ok(_) | Err(CallError { kind: Failure::Refused, .. }) => Verdict::Works,
        Err(CallError { kind: Failure::Busy(_), .. }) => Verdict::Unknown,
        Err(CallError { kind: Failure::Misconfigured, .. }) => Verdict::Misconfigured,
        Err(CallError { kind: Failure::NotSent | Failure::Unknown, .. }) => Verdict::Failed,
    }
}

#[cfg(test)]
mod tests;
