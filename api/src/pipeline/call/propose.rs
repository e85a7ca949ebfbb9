//! Proposes commands to the cluster on behalf of the caller, and turns refusals into error responses.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use firstcome_api_types::operation::INTERVENTIONS;
use firstcome_domain::draw::report::preview::interventions;
use firstcome_domain::receipt::ReceiptKey;
use firstcome_domain::shop::choices;
use firstcome_domain::user::User;
use firstcome_domain::{
    Action, Actor, Command, Done, Outcome, Permission, Refusal, Role, View as _,
};
use firstcome_domain::{Answer, Revision, Stamp, decide};
use firstcome_raft::{Executed, Failure, FailureReason, Reply};
use firstcome_storage::query::ReadView;

use super::Call;
use crate::openapi::spec::KeyRule;
use crate::pipeline::idempotency;
use crate::problem::{Code, Problem};

/// How long to wait for this node to apply a client's command after the cluster has returned its result.
const DECIDED_WAIT: Duration = Duration::from_secs(5);

/// The maximum number of attempts for a change that conflicts with concurrent ones. A request with
/// `If-Match` is not retried.
const ATTEMPTS_MAX: u32 = 5;

impl Call {
    /// Proposes an action to the cluster as the caller, with the request's idempotency key, and
    /// waits for the reply. A refusal is returned as an error.
    pub(crate) fn propose(&self, action: Action) -> impl Future<Output = Result<Reply, Problem>> {
        // Outside `/v1/admin` every caller acts with the customer role, so staff can reach other
        // customers' data only through the admin routes.
        let role =
            if self.route.permission == Permission::Own { Role::Customer } else { Role::Admin };
        let command = self.caller().and_then(|caller| {
            let receipt = self.receipt_key(caller.id.to_string().as_bytes())?;
            Ok(self.command(caller.actor(role), receipt, action))
        });
        async { self.decide(command?).await }
    }

    /// Proposes the action that `make` builds, which contains encrypted personal data. The encryption
    /// key can become outdated through a concurrent request of the same customer or a master key
    /// rotation. In that case, builds and proposes the action once more.
    pub(crate) async fn propose_sealed(
        &self,
        make: impl Fn() -> Result<Action, Problem>,
    ) -> Result<Reply, Problem> {
        match self.propose(make()?).await {
            Err(problem) if problem.code() == Code::NotReady => {
                self.app.keyring.follow()?;
                self.propose(make()?).await
            }
            reply => reply,
        }
    }

    /// Proposes a change that `make` builds from an object's current state. If the object was modified
    /// concurrently, rebuilds the change and retries, unless the client required a version with
    /// `If-Match`.
    pub(crate) async fn propose_change<F>(
        &self,
        if_version: Option<u64>,
        make: impl Fn() -> F,
    ) -> Result<Reply, Problem>
    where
        F: Future<Output = Result<Action, Problem>>,
    {
        for _ in 1..ATTEMPTS_MAX {
            match self.propose(make().await?).await {
                Err(problem) if problem.code() == Code::VersionMismatch && if_version.is_none() => {
                }
                reply => return reply,
            }
        }
        self.propose(make().await?).await
    }

    /// Proposes an action as `actor` and waits for the reply. A refusal is returned as an error.
    /// `principal` identifies the owner of the request's `Idempotency-Key`, if there is one.
    pub(crate) async fn propose_as(
        &self,
        actor: Actor,
        principal: &[u8],
        action: Action,
    ) -> Result<Reply, Problem> {
        let receipt = self.receipt_key(principal)?;
        self.decide(self.command(actor, receipt, action)).await
    }

    /// Proposes an action as an anonymous actor and ignores the idempotency key, so a retry takes
    /// effect again. Waits for the outcome, and returns a refusal as an error.
    pub(crate) async fn propose_every_time(&self, action: Action) -> Result<Reply, Problem> {
        self.decide(self.command(Actor::Anyone, None, action)).await
    }

    /// Proposes one action of a request that consists of several. `part` is that action's own
    /// idempotency key, so a retry gets the result of the first attempt.
    pub(crate) async fn propose_part(
        &self,
        part: [u8; 32],
        action: Action,
    ) -> Result<Reply, Problem> {
        self.propose_part_if(part, action, None).await
    }

    /// Proposes one action of a request that consists of several, at most once per idempotency key
    /// `part`, like [`Self::propose_part`]. The action is refused if the version of the order that it
    /// changes differs from `if_version`.
    pub(crate) async fn propose_part_if(
        &self,
        part: [u8; 32],
        action: Action,
        if_version: Option<u64>,
    ) -> Result<Reply, Problem> {
        let caller = self.caller()?;
        let scope = idempotency::scope(caller.id.to_string().as_bytes(), self.route, &part);
        let receipt = ReceiptKey { scope, fingerprint: part };
        let mut command = self.command(caller.actor(Role::Admin), Some(receipt), action);
        command.if_version = if_version;
        self.decide(command).await
    }

    /// Simulates a staff action on this node's state, without proposing it. Returns the ways in which it
    /// could change who wins a sale's random draw, or fails with the error that the action would get.
    pub(crate) fn preview(&self, action: Action) -> Result<BTreeSet<&'static str>, Problem> {
        let command = Command::new(self.caller()?.actor(Role::Admin), action);
        let read = self.read_applied(|view| {
            let stamp = self.next_stamp(view);
            if let Answer::Decided(Outcome::Refused(refusal)) = decide(view, &command, stamp).answer
            {
                return Err(Problem::refused(&refusal, stamp, true));
            }
            Ok(interventions(view, &command, stamp).into_iter().map(|(_, cause)| cause).collect())
        });
        read?.value
    }

    /// Returns the log index and time that a command would get if it were the next entry in the log.
    fn next_stamp(&self, view: &ReadView) -> Stamp {
        let next = view.applied().revision.unwrap_or_default().get().saturating_add(1);
        Stamp { revision: Revision::new(next), now: self.now() }
    }

    /// Builds a command, and attaches a new customer's encryption key and their id at an external
    /// identity provider if this request has yet to store them. The command is boxed because it is
    /// large, and each future that it passes through would hold a copy.
    fn command(&self, actor: Actor, receipt: Option<ReceiptKey>, action: Action) -> Box<Command> {
        let newcomer = self.newcomer.lock().take();
        Box::new(Command { actor, receipt, newcomer, if_version: None, action })
    }

    /// Proposes the command and waits for its result, after encrypting any free text about a buyer in
    /// it. A refusal is returned as an error.
    async fn decide(&self, command: Box<Command>) -> Result<Reply, Problem> {
        if self.app.options.production && choices::may_publish(&command.action) {
            Box::pin(self.require_choices(&command.action)).await?;
        }
        let reply = if command.action.buyer_text().is_some() {
            Box::pin(self.decide_with_text(&command)).await?
        } else {
            self.decide_as_is(command).await?
        };
        self.await_key_of_texts(&reply).await?;
        Ok(reply)
    }

    async fn decide_with_text(&self, command: &Command) -> Result<Reply, Problem> {
        match self.decide_as_is(self.with_sealed_text(command).await?).await {
            // Another request created the buyer's encryption key first, so encrypt the command's
            // free text again and retry.
            Err(problem) if problem.code() == Code::NotReady => {
                self.decide_as_is(self.with_sealed_text(command).await?).await
            }
            reply => reply,
        }
    }

    /// Proposes the command and waits for its result. A refusal is returned as an error. First checks
    /// the request's preconditions: the order version in `If-Match`, and the `X-Draw-Interventions`
    /// header, which asks to refuse a staff write that could change who wins a sale's random draw. If
    /// the command's data was encrypted with an outdated key, catches up with the cluster and fails with
    /// `not_ready`, so that the client retries.
    async fn decide_as_is(&self, mut command: Box<Command>) -> Result<Reply, Problem> {
        if command.actor != Actor::Node && self.names_order_version() {
            self.require_order_version(&mut command)?;
        }
        // Skip the check for staff interference in a sale's random draw if the command creates a
        // product. That cannot change who wins, and an import creates thousands of products.
        if self.route.operation.is_staff_write()
            && self.headers.contains_key(INTERVENTIONS)
            && !matches!(command.action, Action::ProductCreate(_))
        {
            Box::pin(self.refuse_intervention(&command)).await?;
        }
        let receipt = command.receipt;
        // A chunk of a picture and the audit entry of a cluster change only prepare the request's effect.
        let only_prepares =
            matches!(command.action, Action::ImageChunkPut(_) | Action::ClusterChange(_));
        let reply = if self.route.key == KeyRule::Lenient && receipt.is_some() {
            Box::pin(self.propose_for_version(command)).await?
        } else {
            self.app.propose(command).await?
        };
        let Outcome::Refused(refusal) = &reply.outcome else {
            if !only_prepares {
                self.took_effect.store(true, Ordering::Relaxed);
            }
            return Ok(reply);
        };
        let is_retired = *refusal == Refusal::KeyVersionRetired;
        let is_retired = is_retired && self.route.permission != Permission::KeysRotate;
        if is_retired || *refusal == Refusal::DataKeyDiffers {
            // This node encrypted the command's data with an outdated key, so the command had no effect.
            // Catch up with the cluster, so that a retry uses the current key.
            self.app.node.linearize().await?;
            return Err(Problem::new(Code::NotReady));
        }
        let problem = Problem::refused(refusal, reply.decided, reply.early);
        let seed = receipt.and_then(|key| key.scope.0.first_chunk().copied());
        Err(problem.replay(reply.replayed).seeded(seed.map(u128::from_be_bytes)))
    }

    /// Proposes a command that has an idempotency key. If the reply only replays a stored 412 (version
    /// mismatch), proposes the command again under a key that also covers the `If-Match` version.
    /// Clients often retry after a 412 with a new `ETag` but the same key, and would otherwise get the
    /// same 412 again.
    async fn propose_for_version(&self, mut command: Box<Command>) -> Result<Reply, Problem> {
        let reply = self.app.propose(command.clone()).await?;
        let was_stale = reply.replayed
            && matches!(reply.outcome, Outcome::Refused(Refusal::VersionMismatch { .. }));
        if !was_stale {
            return Ok(reply);
        }
        let Some(receipt) = command.receipt.as_mut() else {
            return Ok(reply);
        };
        let version = self.if_match_sent()?.unwrap_or(u64::MAX);
        receipt.scope = idempotency::scope(&receipt.scope.0, self.route, &version.to_be_bytes());
        Ok(self.app.propose(command).await?)
    }

    /// Simulates a staff command on the current state, and fails with `draw_intervention` if it could
    /// change who wins a sale's random draw. The state may change before the command is applied, so this
    /// check is only advisory. The draw's own report records the staff actions that actually interfered.
    async fn refuse_intervention(&self, command: &Command) -> Result<(), Problem> {
        let read = self.read_current(|view| interventions(view, command, self.next_stamp(view)));
        let found = read.await?.value;
        let Some((sale, _)) = found.first() else { return Ok(()) };
        let causes: BTreeSet<_> = found.iter().map(|it| it.1).collect();
        let problem = Problem::new(Code::DrawIntervention).member("sale_id", sale.to_string());
        Err(problem.member("causes", Vec::from_iter(causes)))
    }

    /// Waits until this node has applied the write that `reply` answers. Fails with
    /// `outcome_unknown` on a timeout.
    pub(crate) async fn await_applied(&self, reply: &Reply) -> Result<(), Problem> {
        let applied = self.app.node.wait_applied(reply.decided.revision, DECIDED_WAIT).await;
        // The cluster has already processed the command, so the client must not assume that it had no
        // effect.
        let unknown = Failure { reason: FailureReason::OutcomeUnknown, executed: Executed::Maybe };
        Ok(applied.map_err(|_| unknown)?)
    }

    /// Waits until this node has applied the command that `reply` answers, then reads the user whose id
    /// is in the reply. Replies hold only user ids because they are stored for retries, where personal
    /// data could outlive the user's erasure.
    pub(crate) async fn decided_user(&self, reply: &Reply) -> Result<Arc<User>, Problem> {
        let Outcome::Done(Done::User(id)) = reply.outcome else { return Err(unexpected(reply)) };
        self.await_applied(reply).await?;
        let user = self.app.node.read(|rows| rows.get::<User>(id))?;
        user.ok_or_else(|| unexpected(reply))
    }
}

/// Returns an internal error for a reply whose outcome does not match the proposed command, which
/// is a bug. Logs the kind of an unexpected success.
pub(crate) fn unexpected(reply: &Reply) -> Problem {
    // Log only the kind of result, because the result itself holds stored records, which may contain
    // personal data.
    let kind = match &reply.outcome {
        Outcome::Done(done) => std::mem::discriminant(done),
        Outcome::Refused(_) => return Problem::new(Code::Internal),
    };
    tracing::error!(outcome = ?kind, "outcome does not fit its command");
    Problem::new(Code::Internal)
}
