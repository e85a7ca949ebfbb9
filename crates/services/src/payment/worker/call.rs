//! Makes one queued call to a payment provider, and records the answer in the replicated log.
//!
//! Before a call that may move money, the leader logs that the call begins. Once that is committed,
//! this node is known to have a quorum, the call is still wanted, and the next leader knows that it
//! may have happened. The next leader repeats the call with the same idempotency key, and the
//! provider replays its first answer.
//!
//! Only the provider's answer ends an attempt; a timeout or a backlog on our side never does.

use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::command::{
    Attempt, EffectReport, PaymentLook, PaymentReport, PaymentSettle, ProviderReport, Settlement,
};
use firstcome_domain::effect::{Effect, PaymentCall, Work};
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::calls::LAST_START_MS;
use firstcome_domain::payment::facts::Charge;
use firstcome_domain::payment::grace::may_wait_for_lookup;
use firstcome_domain::payment::{Call, CallKind, PaymentStatus, Provider, hold, refunds};
use firstcome_domain::user::User;
use firstcome_domain::{Action, Command, Done, Outcome, Revision, View};
use firstcome_fault::{Point, reach};
use firstcome_raft::Node;
use firstcome_secrets::account::UnlockedAccount;
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::seal::DataKey;

use crate::outbound::breaker::{Attempt as Admitted, Verdict, wait_ms};
use crate::payment::external::OtherShop;
use crate::payment::gateway::{
    Buyer, CallError, Created, Failure, Gateway, NOT_EXECUTED, Progress, ProviderRequest,
    RefundResult, Response, TIMED_OUT, has_new_key, is_replayed,
};
use crate::payment::limiter::Permit;
use crate::payment::{sandbox, seeded};

/// The longest wait before a retry, even if the provider asks for a longer one.
const WAIT_MAX_MS: i64 = 60 * 60 * 1_000;
/// The longest wait between two tries of a call that a buyer waits for.
const BUYER_WAIT_MAX_MS: i64 = 5_000;
/// The longest wait before a provider is asked again whether it took the money.
const LOOK_WAIT_MAX_MS: i64 = 60 * 1_000;
/// The wait before a retry after a 429 without `Retry-After`. The rate limiter has already slowed down.
const BUSY_WAIT_MS: i64 = 500;
/// The longest wait before retrying a refund whose failure is not recorded in the replicated log. Such a
/// failure is left unrecorded so that the retry uses the same idempotency key.
const KEEP_KEY_WAIT_MAX: Duration = Duration::from_mins(1);
/// The reason code for retrying a call because the payment or refund is still in progress at the
/// provider.
const OPEN: &str = "open_at_provider";
/// The reason code of a payment attempt that never reached the provider.
pub const NOT_ATTEMPTED: &str = "not_attempted";

/// The error for a provider call that cannot be made yet, because its order or buyer cannot be read.
pub(super) const NOT_READY: CallError = CallError::refused("not_ready");

/// A call to a payment provider that the worker's limits have allowed to start.
pub(super) struct ProviderCall<'r> {
    pub(super) node: &'r Node,
    pub(super) keyring: &'r KeyLoader,
    /// The client for the payment provider, as it was configured when this call was allowed to start.
    /// Later changes to the provider's settings do not affect this call.
    pub(super) gateway: Result<Arc<dyn Gateway>, CallError>,
    pub(super) other_shop: Option<Arc<OtherShop>>,
    pub(super) provider: Provider,
    pub(super) permit: Permit<'r>,
    pub(super) breaker: Option<Admitted<'r>>,
    pub(super) effect: Arc<Effect>,
    pub(super) wanted: PaymentCall,
    pub(super) order: Arc<Order>,
}

/// The next step after a provider call: what to propose to the cluster, or when to retry.
pub(super) enum Next {
    Propose(Box<Action>),
    Settle(Settlement),
    Report(ProviderReport),
    /// The same call is made again later.
    Retry(&'static str),
    /// Nothing is proposed, because the call is no longer needed or this node has lost its quorum.
    Nothing,
}

impl ProviderCall<'_> {
    /// Makes this call to the payment provider, updates the circuit breaker, and records the result
    /// or schedules a retry.
    pub(super) async fn make(mut self) {
        let result = match self.wanted.call {
            Call::Create => self.create().await,
            Call::Confirm { .. } => self.confirm().await,
            Call::Lookup if self.order.payment.status == PaymentStatus::Confirming => {
                self.look_up().await
            }
            Call::Lookup | Call::Poll { .. } => self.check(None).await,
            Call::Check { news, .. } => self.check(Some(news)).await,
            Call::Void => self.void().await,
            Call::Link { link, call } => self.link(link, call).await,
            Call::Refund { capture } => self.refund(capture).await,
        };
        if let Some(breaker) = self.breaker.take() {
            // The sandbox provider's failures are only simulated, so they must not open the circuit
            // breaker.
            let is_played = self.provider == Provider::Sandbox;
            breaker.end(if is_played { Verdict::Works } else { verdict(&result) });
        }
        match result {
            Ok(next) => self.finish(next).await,
            Err(error) => match self.wait_to_keep_key(&error) {
                Some(wait) => {
                    tracing::warn!(payment = %self.order.payment_id(), "a refund has no answer yet: {error}");
                    // Release this call's concurrency permit, so that other calls can run during the
                    // wait.
                    drop(self);
                    tokio::time::sleep(wait).await;
                }
                None => self.fail(&error).await,
            },
        }
    }

    async fn create(&self) -> Result<Next, CallError> {
        let (key, buyer) = self.buyer().ok_or(NOT_READY)?;
        let request = self.request();
        Ok(match self.begun(self.gateway()?.create(&request, buyer)).await? {
            Some(Created::Object { reference, client_secret }) => {
                let sealed = key.seal_client_secret(self.order.payment_id(), &client_secret);
                let client_secret = Some(sealed.map_err(|_| NOT_READY)?);
                Next::Settle(Settlement::Created { reference, client_secret })
            }
            Some(Created::Refused(cause)) => Next::Report(ProviderReport::Unpayable(cause)),
            None => Next::Nothing,
        })
    }

    async fn confirm(&self) -> Result<Next, CallError> {
        let unknown = Next::Settle(Settlement::Unknown { attempt: self.order.payment.attempt });
        if !self.may_take_money() {
            // The order's units are no longer reserved, or soon will not be. If an earlier request was
            // started, it may have taken the money, so report the outcome as unknown until a lookup
            // settles it.
            return Ok(if self.wanted.begun_at.is_some() { unknown } else { self.give_up() });
        }
        for _ in 0..sandbox::callbacks(&self.order) {
            let look = PaymentLook { order: self.order.id, reason: None };
            self.propose(Action::PaymentLook(look)).await;
        }
        let request = self.request();
        let progress = self.begun(self.gateway()?.confirm(&request)).await?;
        Ok(progress.map_or(Next::Nothing, |progress| self.outcome(progress).unwrap_or(unknown)))
    }

    /// Asks the provider for the result of a payment attempt whose outcome is unknown. If it took
    /// no money and the order may still be charged, sends the confirmation again.
    async fn look_up(&self) -> Result<Next, CallError> {
        let gateway = self.gateway()?;
        let request = self.request();
        let statement = observed(gateway.inspect(&request)).await?;
        if let Some(charge) = self.unrecorded(&statement.charges) {
            // The provider took the money, but its response did not reach us.
            return Ok(charged(charge.clone()));
        }
        Ok(match statement.attempt {
            // The earlier request took no money, and the order still holds its units, so the
            // confirmation is sent again.
            Progress::Authorized | Progress::Absent if self.may_take_money() => {
                match self.begun(gateway.confirm(&request)).await? {
                    Some(progress) => self.outcome(progress).unwrap_or(Next::Retry(NOT_EXECUTED)),
                    None => Next::Nothing,
                }
            }
            // It is too late to take the money, and no earlier request can still take it.
            Progress::Authorized | Progress::Absent if !statement.is_open && self.is_over() => {
                self.give_up()
            }
            // The provider timed the attempt out because we did not confirm it before the order ended,
            // so this is not a real decline.
            Progress::Declined { code, .. }
                if code == TIMED_OUT && self.order.status != Status::PaymentPending =>
            {
                self.give_up()
            }
            progress => self.outcome(progress).unwrap_or(Next::Retry(OPEN)),
        })
    }

    /// Fetches the provider's full record of the payment, and returns the result to record in the log.
    /// If the payment is under way, or is authorized and awaits capture, that fact is recorded
    /// immediately. `news` is set if something, such as a webhook, requested this check. In that case
    /// the start of the check is committed to the log before the provider is called.
    async fn check(&self, news: Option<Revision>) -> Result<Next, CallError> {
        let request = self.request();
        let inspected = self.gateway()?.inspect(&request);
        // Commit the start of the check to the log first, so that this one check covers all webhooks
        // that arrived before it.
        let statement = if news.is_some() {
            self.begun(inspected).await
        } else {
            observed(inspected).await.map(Some)
        };
        if statement.is_err() && may_wait_for_lookup(&self.order) {
            self.propose(self.report(ProviderReport::Unanswered)).await;
        }
        let Some(statement) = statement? else { return Ok(Next::Nothing) };
        let method = self.order.payment.method.as_ref().filter(|method| method.two_phase);
        let progress = match (&statement.attempt, method.and_then(|it| it.reference.clone())) {
            (Progress::Authorized, Some(reference)) => {
                Some(ProviderReport::Authorized { reference })
            }
            _ if statement.is_under_way => Some(ProviderReport::UnderWay),
            _ => None,
        };
        if let Some(progress) = progress
            && self.propose(self.report(progress)).await.is_none()
        {
            return Ok(Next::Nothing);
        }
        for (charge, cases) in statement.disputed {
            let report = self.report(ProviderReport::Disputes { charge, cases });
            if self.propose(report).await.is_none() {
                return Ok(Next::Nothing);
            }
        }
        let charges = statement.charges;
        let is_open = statement.is_open;
        Ok(Next::Report(ProviderReport::Checked { news, charges, is_open }))
    }

    async fn void(&self) -> Result<Next, CallError> {
        let request = self.request();
        let voided = self.begun(self.gateway()?.void(&request)).await?;
        let Some(charge) = voided else { return Ok(Next::Nothing) };
        // If the provider captured the money before the authorisation could be released, record the
        // capture.
        let charge = self.unrecorded(charge.as_slice()).cloned();
        Ok(charge.map_or(Next::Settle(Settlement::Voided), charged))
    }

    async fn refund(&self, position: u32) -> Result<Next, CallError> {
        let capture = self.order.payment.capture(position);
        let Some((capture, refund)) = capture.zip(refunds::unsent(&self.order, position)) else {
            return Ok(Next::Retry(OPEN));
        };
        let request = self.request();
        let name = &capture.provider_ref;
        let refunded = self.begun(self.gateway()?.refund(&request, name, &refund)).await?;
        let Some(refunded) = refunded else { return Ok(Next::Nothing) };
        Ok(match refunded {
            RefundResult::Charge(charge) => charged(charge),
            RefundResult::Refused(code) => {
                let explanation = self.permit.explanation();
                tracing::error!(payment = %self.order.payment_id(), code, explanation, "a refund was refused");
                Next::Report(ProviderReport::RefundRefused { refund: refund.id, code })
            }
        })
    }

    /// Returns whether there is still time to ask the provider to take the money. The order's units must
    /// stay reserved until the provider has answered.
    fn may_take_money(&self) -> bool {
        let start_by = hold::answer_by(&self.order).map(|end| end.plus(-LAST_START_MS));
        let is_held = self.order.status == Status::PaymentPending;
        seeded::ignores_fence() || (is_held && Some(self.node.log_time()) <= start_by)
    }

    /// Returns whether the response timeout has passed since the call began, so that any request to
    /// take the money has finished or timed out. Also true if the call never began.
    fn is_over(&self) -> bool {
        let answer_ms =
            i64::try_from(self.permit.response_timeout().as_millis()).unwrap_or(i64::MAX);
        self.wanted.begun_at.is_none_or(|at| at.plus(answer_ms) <= self.node.log_time())
    }

    /// Returns the next step for a payment attempt that took no money. The attempt is closed if the
    /// order no longer awaits payment. Otherwise it is retried, because the payment deadline may still
    /// be extended, by staff or after an outage.
    fn give_up(&self) -> Next {
        let attempt = self.order.payment.attempt;
        if self.order.status == Status::PaymentPending {
            Next::Retry(NOT_ATTEMPTED)
        } else {
            Next::Report(ProviderReport::NotAttempted { attempt })
        }
    }

    /// Returns what to record if the provider has captured or declined the payment; `None` while
    /// the attempt is undecided.
    fn outcome(&self, progress: Progress) -> Option<Next> {
        let attempt = self.order.payment.attempt;
        match progress {
            Progress::Captured(charge) => Some(charged(charge)),
            Progress::Declined { code, is_final } => {
                Some(Next::Settle(Settlement::Declined { attempt, code, is_final }))
            }
            Progress::Authorized | Progress::Processing | Progress::Absent => None,
        }
    }

    /// Returns a charge with unrefunded money that the order has not recorded yet.
    fn unrecorded<'c>(&self, charges: &'c [Charge]) -> Option<&'c Charge> {
        let is_new =
            |charge: &&Charge| self.order.payment.position_of(&charge.provider_ref).is_none();
        charges.iter().filter(is_new).find(|charge| charge.kept() > 0)
    }

    async fn finish(&self, next: Next) {
        let action = match next {
            Next::Settle(settlement) => {
                Action::PaymentSettle(PaymentSettle { order: self.order.id, settlement })
            }
            Next::Report(report) => self.report(report),
            Next::Propose(action) => *action,
            Next::Retry(code) => return self.retry(code, None).await,
            Next::Nothing => return,
        };
        // Record the result. If the order still needs the same call afterwards, schedule a retry instead
        // of repeating the call at once.
        match self.propose(action).await {
            Some(Outcome::Done(Done::Order(order))) if self.is_wanted_by(&order) => {
                self.retry(OPEN, None).await;
            }
            Some(Outcome::Refused(refusal)) => {
                tracing::error!(payment = %self.order.payment_id(), ?refusal, "a provider's answer cannot be recorded");
                self.retry("reply_unusable", None).await;
            }
            _ => {}
        }
    }

    /// Returns how long to wait before retrying a failed refund without recording the failure, or `None`
    /// if the failure can be recorded normally. The idempotency key depends on the last recorded
    /// failure. If recording would change the key while the old request may still be running, the
    /// provider could make a partial refund twice.
    fn wait_to_keep_key(&self, error: &CallError) -> Option<Duration> {
        let is_refund = self.wanted.call.kind() == CallKind::Refund;
        let wait = match error.kind {
            Failure::Busy(Some(asked)) => asked,
            _ => Duration::from_millis(wait_ms(self.effect.attempts).unsigned_abs()),
        };
        if is_refund && has_new_key(&self.effect) && !is_replayed(error.code) {
            Some(wait.min(KEEP_KEY_WAIT_MAX))
        } else {
            None
        }
    }

    async fn fail(&self, error: &CallError) {
        let call = self.wanted.call;
        if !matches!(error.kind, Failure::Busy(_)) {
            let explanation = self.permit.explanation();
            tracing::warn!(payment = %self.order.payment_id(), call = call.as_str(), explanation, "a payment provider did not answer: {error}");
        }
        match (call, error.kind) {
            (Call::Confirm { attempt }, Failure::Unknown | Failure::Refused) => {
                self.finish(Next::Settle(Settlement::Unknown { attempt })).await;
            }
            (_, Failure::Busy(wait)) => {
                let wait_ms = wait.map(|wait| i64::try_from(wait.as_millis()).unwrap_or(i64::MAX));
                self.retry(error.code, Some(wait_ms.unwrap_or(BUSY_WAIT_MS))).await;
            }
            _ => self.retry(error.code, None).await,
        }
    }

    /// Schedules a retry, after the wait that the provider asked for or else a growing backoff.
    async fn retry(&self, code: &str, asked_ms: Option<i64>) {
        let attempts = self.effect.attempts;
        let backoff_ms = match self.wanted.call.kind() {
            CallKind::Confirm | CallKind::Create => wait_ms(attempts).min(BUYER_WAIT_MAX_MS),
            CallKind::Lookup => wait_ms(attempts).min(LOOK_WAIT_MAX_MS),
            // Cap the backoff for closing a payment link in the external shop, because the order's units
            // stay reserved until the link is closed.
            CallKind::Void if self.provider == Provider::External => {
                wait_ms(attempts).min(LOOK_WAIT_MAX_MS)
            }
            _ if code == OPEN => wait_ms(attempts.saturating_add(3)),
            CallKind::Refund | CallKind::Void | CallKind::Check => wait_ms(attempts),
        };
        let wait_ms = asked_ms.unwrap_or(backoff_ms).min(WAIT_MAX_MS);
        self.repeat_after(wait_ms, code).await;
    }

    /// Records this attempt with the reason `code`, and schedules the same provider call again in
    /// `wait_ms`.
    pub(super) async fn repeat_after(&self, wait_ms: i64, code: &str) {
        let call = self.wanted.call;
        let code = code.to_owned();
        self.report_attempt(Attempt::RetryCall { call, wait_ms, code }).await;
    }

    /// Records in the log that this provider call is starting, and then runs `call`. Returns `None`
    /// without running it if the log entry was not accepted, this node is no longer the leader, the shop
    /// is on hold after a restore, or the order now needs a different refund.
    pub(super) async fn begun<T>(&self, call: Response<'_, T>) -> Result<Option<T>, CallError> {
        if !seeded::calls_before_logging() {
            let begun = self.report_attempt(Attempt::Begun).await;
            let is_begun = matches!(begun, Some(Outcome::Done(Done::Accepted)));
            if !is_begun || !self.node.runs_effects() || self.is_another_refund_next() {
                return Ok(None);
            }
        }
        observed(call).await.map(Some)
    }

    /// Records an attempt at this provider call in the replicated log. Returns `None` if the proposal
    /// fails, or if the order no longer needs this call.
    async fn report_attempt(&self, attempt: Attempt) -> Option<Outcome> {
        let id = self.effect.id;
        let attempts = self.effect.attempts;
        let effect = self.node.read(|rows| rows.get::<Effect>(id)).ok()??;
        let is_same = matches!(effect.work, Work::Payment(now) if now.call == self.wanted.call);
        if !is_same || self.is_another_refund_next() {
            return None;
        }
        self.propose(Action::EffectReport(EffectReport { id, attempts, attempt })).await
    }

    /// Returns whether this provider call is still the next one that `order` needs, and the order's
    /// next refund is unchanged since the call was prepared.
    fn is_wanted_by(&self, order: &Order) -> bool {
        order.payment.next_call() == Some(self.wanted.call)
            && refunds::next_to_send(order) == refunds::next_to_send(&self.order)
    }

    /// Returns whether this call is for a refund that is no longer the next one that the order needs.
    /// All refunds of one captured payment have the same [`Call`] value, so this has to read the current
    /// order to tell them apart.
    fn is_another_refund_next(&self) -> bool {
        let order = || self.node.read(|rows| rows.get::<Order>(self.order.id)).ok().flatten();
        self.wanted.call.kind() == CallKind::Refund
            && !order().is_some_and(|order| self.is_wanted_by(&order))
    }

    fn report(&self, report: ProviderReport) -> Action {
        Action::PaymentReport(PaymentReport {
            order: self.order.id,
            provider: self.provider,
            report,
        })
    }

    /// Proposes `action` to the cluster, and returns its outcome. If the proposal fails, logs a
    /// warning and returns `None`; the provider call then stays due, and the worker repeats it
    /// later.
    async fn propose(&self, action: Action) -> Option<Outcome> {
        let name = action.name();
        let reply = self.node.propose(Command::by_node(action)).await;
        let reply = reply.inspect_err(|failure| tracing::warn!(%failure, "{name} was not decided"));
        reply.ok().map(|reply| reply.outcome)
    }

    fn gateway(&self) -> Result<&dyn Gateway, CallError> {
        self.gateway.as_deref().map_err(Clone::clone)
    }

    fn request(&self) -> ProviderRequest<'_> {
        let order = &self.order;
        let effect = &self.effect;
        let permit = &self.permit;
        let may_take_money = Box::new(|| self.may_take_money());
        let now = self.node.log_time();
        let shop = self.node.cluster_uuid();
        ProviderRequest { order, effect, permit, now, shop, may_take_money }
    }

    /// Returns the buyer's encryption key and their decrypted details, or `None` if these cannot be
    /// read. The key is used to encrypt the data that the buyer's browser needs in order to pay.
    pub(super) fn buyer(&self) -> Option<(DataKey, Buyer)> {
        self.keyring.follow().ok()?;
        let keys = self.keyring.keys();
        let user = self.node.read(|rows| rows.get::<User>(self.order.customer)).ok()??;
        let key = DataKey::of(&keys, Some(&user)).ok()??;
        let email =
            UnlockedAccount::of(&keys, &user).ok()?.map(|it| it.email()).transpose().ok()?;
        let address = match &self.order.address {
            Some(sealed) => Some(key.open_address(sealed)?),
            None => None,
        };
        let language = user.account.as_ref().map(|it| it.language.tag().to_owned());
        Some((key, Buyer { email: email.map(|it| it.as_str().to_owned()), address, language }))
    }
}

/// Returns the step that records the current state of a charge.
fn charged(charge: Charge) -> Next {
    Next::Report(ProviderReport::Charges(vec![charge]))
}

/// Awaits a provider call between two failpoints, at which tests may stop the node.
async fn observed<T>(call: Response<'_, T>) -> Result<T, CallError> {
    reach(Point::PaymentCallBefore);
    let answer = call.await;
    reach(Point::PaymentCallAfter);
    answer
}

/// Maps a call's result to a verdict on the provider's health, for the circuit breaker. A decline
/// or refusal counts as working. A rate limit or `Next::Nothing` counts as unknown.
const fn verdict(result: &Result<Next, CallError>) -> Verdict {
    match result {
        Ok(Next::Nothing) | Err(CallError { kind: Failure::Busy(_), .. }) => Verdict::Unknown,
        Ok(_) | Err(CallError { kind: Failure::Refused, .. }) => Verdict::Works,
        Err(CallError { kind: Failure::Misconfigured, .. }) => Verdict::Misconfigured,
        Err(CallError { kind: Failure::NotSent | Failure::Unknown, .. }) => Verdict::Failed,
    }
}
