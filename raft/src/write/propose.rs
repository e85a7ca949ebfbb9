//! Proposes commands. A command passes admission control, and is answered from local state if possible.
//! Otherwise the leader appends it to the log, and a follower forwards it to the leader.
//!
//! A failure says whether the command may have run. With `executed: no`, the command was refused before
//! it entered a log, and the client may retry it on any node. With `executed: maybe`, it may be in a
//! log. It is then proposed again only if it has an idempotency key, because the second copy then gets
//! the stored outcome of the first. A command with such a key is also sent to a new leader as soon as
//! there is one.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use bytes::Bytes;
use firstcome_domain::{Actor, Command, Outcome, Refusal, Stamp};
use firstcome_fault::{Bug, armed};
use firstcome_storage::state::{Applied, Decided};
use openraft::errors::ClientWriteError;
use tokio::sync::oneshot;

use crate::core::Core;
use crate::core::in_flight::InFlightGuard;
use crate::format::type_config::{WriteError, WriteResult};
use crate::format::types::Proposal;
use crate::injection::seeded;
use crate::interface::application::EarlyAnswer;
use crate::interface::mode::{Activity, Mode};
use crate::interface::result::{Failure, FailureReason, Reply, not_executed, outcome_unknown};
use crate::network::protocol::{PeerError, Request, Response};
use crate::network::rpc::CallError;
use crate::store::command;

/// How long a caller waits for a leader if this node cannot reach a majority. It is shorter than an
/// election, so that the client gets "no quorum" quickly and can try another node.
const LEADER_WAIT_MAX: Duration = Duration::from_millis(300);

/// The first pause before a command is retried after a "not the leader" error. It doubles up to
/// [`RETRY_PAUSE_MAX`], so that thousands of waiting callers do not take CPU time from the election.
const RETRY_PAUSE: Duration = Duration::from_millis(10);

/// The longest pause before a retry. It limits the extra time that a buyer waits once a new leader is
/// ready.
const RETRY_PAUSE_MAX: Duration = Duration::from_millis(100);

/// How stale this node's state may be when it is used to answer a command without writing a log entry.
const EARLY_AGE_MAX: Duration = Duration::from_millis(200);

/// Has the leader commit and apply a client's command, and returns the outcome. Answers from the
/// local state instead where no log entry is needed. Refuses while the node is stopping or
/// overloaded, or if the command adds rows while most disks are almost full.
pub(crate) async fn propose(core: &Arc<Core>, command: &Command) -> Result<Reply, Failure> {
    match core.obstacles(Activity::Write).next() {
        Some(Mode::Stopping) => return Err(not_executed(FailureReason::Draining)),
        Some(Mode::Stale) if !core.application.is_for_repair(command) => {
            return Ok(early_reply(Outcome::Refused(Refusal::ShopClosed), &core.state.applied()));
        }
        // `Mode::Disputed` is checked later, in `propose_with_retries`, so that the check also covers
        // commands that the node proposes itself.
        _ => {}
    }
    if core.is_below_floor()
        && command.actor != Actor::Node
        && !core.application.is_for_repair(command)
    {
        require_floor(core).await?;
    }
    let Some(_permit) = core.admission.enter() else {
        core.counters.overloaded.inc();
        return Err(not_executed(FailureReason::Overloaded));
    };
    if core.disk_space.is_low_for_majority()
        && core.read(|rows| core.application.adds_rows(command, rows))?
    {
        return Err(not_executed(FailureReason::DiskLow));
    }
    if let Some(reply) = unavailable(core, command).await? {
        return Ok(reply);
    }
    let mut guard = command.receipt.map(|key| core.in_flight.enter(key.scope));
    if !guard.as_ref().is_some_and(InFlightGuard::is_repeat)
        && let Some(reply) = early(core, command, |_| true).await
    {
        return Ok(reply);
    }
    // Mark the idempotency key as proposed before awaiting the result, because the caller may disconnect
    // at any time and retry with the same key.
    if let Some(guard) = &mut guard {
        guard.proposed(core.options.admission_deadline);
    }
    core.counters.proposed.inc();
    let began = Instant::now();
    let decision =
        propose_with_retries(core, command).await.inspect_err(|failure| match failure.reason {
            FailureReason::OutcomeUnknown => drop(core.counters.unknown.inc()),
            FailureReason::NoQuorum => drop(core.counters.no_quorum.inc()),
            _ => {}
        })?;
    core.counters.decisions.observe(began.elapsed());
    // Keep the idempotency key marked as in flight for another `EARLY_AGE_MAX`. After that, any answer
    // from local state is sure to see the command's stored outcome.
    if let Some(guard) = &mut guard {
        guard.decided(EARLY_AGE_MAX);
    }
    let outcome = decision.outcome().map_err(|error| {
        tracing::error!(%error, "the leader's answer cannot be read here");
        outcome_unknown()
    })?;
    Ok(Reply { outcome, decided: decision.decided, replayed: decision.replayed, early: false })
}

/// Waits until the shop is raised to the floor, which normally takes a moment after the start. Fails if
/// that takes longer.
pub(crate) async fn require_floor(core: &Core) -> Result<(), Failure> {
    if tokio::time::timeout(core.options.admission_deadline, core.floor_reached()).await.is_ok() {
        Ok(())
    } else if core.is_in(Mode::BelowFloor) {
        Err(not_executed(FailureReason::BelowFloor(core.describe(Mode::BelowFloor))))
    } else {
        Err(not_executed(FailureReason::NoQuorum))
    }
}

/// A predicate that selects which outcomes a caller accepts as an early answer, one given from local
/// state without a log entry.
pub(crate) type Wanted = fn(&Outcome) -> bool;

/// Answers a command from this node's state, as [`propose`] would, but never writes to the log. Returns
/// `None` if the command needs a log entry, or `is_wanted` rejects the outcome.
pub(crate) async fn only_early(
    core: &Arc<Core>,
    command: &Command,
    is_wanted: Wanted,
) -> Option<Reply> {
    let guard = command.receipt.map(|key| core.in_flight.enter(key.scope));
    if core.is_in(Mode::Stopping) || guard.as_ref().is_some_and(InFlightGuard::is_repeat) {
        return None;
    }
    early(core, command, is_wanted).await
}

/// Submits a command to the leader, and returns its result. Retries until the deadline, unless a retry
/// could run the command twice. While the voters' state hashes differ and none has a majority, accepts
/// only commands that repair the cluster.
pub(crate) async fn propose_with_retries(
    core: &Arc<Core>,
    command: &Command,
) -> Result<Decided, Failure> {
    if core.is_in(Mode::Disputed) && !core.application.is_for_repair(command) {
        return Err(not_executed(FailureReason::HashMismatch));
    }
    let keyed = command::is_keyed(command);
    let bytes = command::encode(command, core.state.level(), &core.counters);
    let began = Instant::now();
    let deadline = began + core.options.admission_deadline;
    let mut may_have_run = false;
    let mut pause = RETRY_PAUSE;
    loop {
        let left = deadline.saturating_duration_since(Instant::now());
        let failed = match attempt(core, bytes.clone(), keyed, left).await {
            Ok(decision) if decision.is_skipped() => {
                return Err(if may_have_run {
                    outcome_unknown()
                } else {
                    not_executed(FailureReason::RuleFailed)
                });
            }
            Ok(decision) => return Ok(decision),
            Err(failed) => failed,
        };
        let reason = match failed {
            PeerError::Unknown => {
                seeded::maybe_reported_as_no()?;
                may_have_run = true;
                if !keyed && !armed(Bug::BlindRetryWithoutKey) {
                    return Err(outcome_unknown());
                }
                FailureReason::OutcomeUnknown
            }
            PeerError::NotLeader | PeerError::NoQuorum => FailureReason::NoQuorum,
            PeerError::Overloaded => FailureReason::Overloaded,
            PeerError::Rejected(ref reason) => FailureReason::Rejected(reason.clone()),
            PeerError::Removed => FailureReason::Draining,
        };
        // Expect a leader soon if this node reaches a majority, or has only just begun to wait. An
        // election may be under way, or its winner may not have heard from a majority yet.
        let expects_leader = core.leadership.is_connected() || began.elapsed() < LEADER_WAIT_MAX;
        let again = matches!(failed, PeerError::NotLeader | PeerError::Unknown)
            || (failed == PeerError::NoQuorum && expects_leader);
        let left = deadline.saturating_duration_since(Instant::now());
        if !again || left <= pause {
            return Err(if may_have_run { outcome_unknown() } else { not_executed(reason) });
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(RETRY_PAUSE_MAX);
    }
}

/// Makes one attempt, lasting at most `left`, to have the current leader commit and apply a command.
/// Fails with `NoQuorum` if no leader is known after a short wait.
///
/// If the leader changes, a command with an idempotency key (`is_keyed`) fails with `Unknown`: it may
/// have run, but can be retried. A command without a key cannot be retried once sent. So if the leader
/// has not been heard from recently, such a command is not sent, and fails with `NotLeader`.
async fn attempt(
    core: &Arc<Core>,
    command: Bytes,
    is_keyed: bool,
    left: Duration,
) -> Result<Decided, PeerError> {
    let began = Instant::now();
    let Some(leader) = core.leadership.wait_leader(LEADER_WAIT_MAX.min(left)).await else {
        return Err(PeerError::NoQuorum);
    };
    let sending = send(core, leader, command, left.saturating_sub(began.elapsed()));
    if is_keyed {
        return tokio::select! {
            biased;
            result = sending => result,
            () = core.leadership.replaced(leader) => Err(PeerError::Unknown),
        };
    }
    // A command without an idempotency key can be sent only once, so do not send it to a leader that has
    // not been heard from recently.
    if leader != core.id() && core.leadership.leader_within(core.options.election_min).is_none() {
        return Err(PeerError::NotLeader);
    }
    sending.await
}

/// Appends a command to the log if this node is `leader`, and otherwise forwards it there. Waits at
/// most `left` for the result.
async fn send(
    core: &Arc<Core>,
    leader: u64,
    command: Bytes,
    left: Duration,
) -> Result<Decided, PeerError> {
    if leader == core.id() {
        let (tx, rx) = oneshot::channel();
        append(core, command, move |result| drop(tx.send(result))).await;
        return match tokio::time::timeout(left, rx).await {
            Ok(Ok(result)) => result,
            Ok(Err(_)) | Err(_) => Err(PeerError::Unknown),
        };
    }
    let Some(forward) = core.pool.forward(leader, || core.leadership.address(leader)) else {
        return Err(PeerError::NotLeader);
    };
    core.counters.forwarded.inc();
    let limit = left.min(core.options.forward_timeout);
    match forward.call(Request::Propose(seeded::forwarded(command)), limit).await {
        Ok(Response::Decided(decision)) => Ok(decision),
        Ok(Response::Failed(failed)) => Err(failed),
        Ok(_) | Err(CallError::Lost) => Err(PeerError::Unknown),
        Err(CallError::NotSent) => Err(PeerError::NotLeader),
    }
}

/// Queues a command that another node forwarded for this leader's log, and calls `answer` once with
/// the result. Refuses it if this node is stopping or overloaded, or does not know its format.
pub(crate) async fn accept_forwarded(
    core: &Arc<Core>,
    command: Bytes,
    answer: impl FnOnce(Result<Decided, PeerError>) + Send + 'static,
) {
    if core.is_in(Mode::Stopping) {
        return answer(Err(PeerError::NotLeader));
    }
    if !command::has_known_header(&command) {
        tracing::warn!(
            "refused a forwarded command of an unknown format: the peer may run another release"
        );
        return answer(Err(PeerError::NotLeader));
    }
    let Some(permit) = core.admission.enter() else {
        core.counters.overloaded.inc();
        return answer(Err(PeerError::Overloaded));
    };
    append(core, command, move |result| {
        drop(permit);
        answer(result);
    })
    .await;
}

/// Proposes a command on the leader while all other commands are still held back, as they are after an
/// outage or in a new cluster. Returns whether the command was committed and applied in time.
pub(crate) async fn propose_first(core: &Arc<Core>, command: &Command) -> bool {
    let bytes = command::encode(command, core.state.level(), &core.counters);
    let (tx, rx) = oneshot::channel();
    append_now(core, bytes, move |result| drop(tx.send(result))).await;
    matches!(tokio::time::timeout(core.options.admission_deadline, rx).await, Ok(Ok(Ok(_))))
}

/// Queues a command for this node's log, and calls `answer` with the result. Refuses while a new
/// cluster's feature level is being raised, or while the application has yet to be told about a quorum
/// outage.
async fn append(
    core: &Arc<Core>,
    command: Bytes,
    answer: impl FnOnce(Result<Decided, PeerError>) + Send + 'static,
) {
    if core.awaits_first_level.load(Ordering::Acquire) {
        // The new cluster is still raising its feature level. Answer `NotLeader`, which callers retry
        // until their deadline.
        return answer(Err(PeerError::NotLeader));
    }
    if core.leadership.is_leader() && core.outage.is_unreported() {
        return answer(Err(PeerError::NoQuorum));
    }
    append_now(core, command, answer).await;
}

/// Timestamps a command and queues it for this node's log, without waiting for it to commit. `answer` is
/// called with the result. If openraft stops, `answer` is dropped and the result is unknown.
async fn append_now(
    core: &Arc<Core>,
    command: Bytes,
    answer: impl FnOnce(Result<Decided, PeerError>) + Send + 'static,
) {
    if !core.leadership.is_leader() || !core.clock.is_fit() {
        return answer(Err(PeerError::NotLeader));
    }
    if !core.leadership.has_quorum() || core.is_stuck(core.commit_stall()) {
        return answer(Err(PeerError::NoQuorum));
    }
    // This node's clock may be behind the previous entry's timestamp. That is safe: when the entry is
    // applied, its timestamp is clamped so that time in the log never goes back.
    let proposal = Proposal { now: core.clock.now().get(), command };
    core.counters.stages.proposed();
    drop(core.proposals.send((proposal, Box::new(|result| answer(decided(result))))).await);
}

fn decided(result: WriteResult) -> Result<Decided, PeerError> {
    match result {
        Ok(written) => match written.data {
            Some(decided) => Ok(decided),
            None => Err(PeerError::Unknown),
        },
        Err(error) => Err(match error {
            ClientWriteError::ForwardToLeader(_) => PeerError::NotLeader,
            ClientWriteError::LogEntryDiscarded(_) => PeerError::Unknown,
            other => rejected(&other),
        }),
    }
}

fn rejected(error: &WriteError) -> PeerError {
    PeerError::Rejected(error.to_string())
}

/// Returns a refusal if the command needs a higher feature level than the cluster has, and otherwise
/// `None`. Such a command must not enter the log, where it would stop nodes that run earlier releases.
/// Confirms the level with a linearizable read before refusing, in case it was just raised.
async fn unavailable(core: &Arc<Core>, command: &Command) -> Result<Option<Reply>, Failure> {
    let refusal = || command::unavailable(command, core.state.level());
    if refusal().is_none() {
        return Ok(None);
    }
    crate::read_index::linearize(core).await?;
    Ok(refusal().map(|refusal| early_reply(Outcome::Refused(refusal), &core.state.applied())))
}

/// Answers a command from the local state, without a log entry. Returns `None` if the application
/// cannot, or `is_wanted` rejects the outcome. Does a linearizable read first if the answer needs
/// one, or the state may be older than [`EARLY_AGE_MAX`].
async fn early(core: &Arc<Core>, command: &Command, is_wanted: Wanted) -> Option<Reply> {
    // The `skip_failed_commands` option skips commands whose business logic panics, but that works only
    // when a log entry is applied. So with this option, every command must go through the log.
    if core.options.skip_failed_commands {
        return None;
    }
    let answer = || {
        core.read(|rows| {
            let clock = if core.clock.is_fit() { Some(core.clock.now()) } else { None };
            let answer = core.application.answer_early(command, rows, clock)?;
            let (EarlyAnswer::FromCurrent(outcome) | EarlyAnswer::FromRecent(outcome)) = &answer;
            if is_wanted(outcome) { Some((answer, rows.applied())) } else { None }
        })
        .ok()
        .flatten()
    };
    // Get the time at which the local state was last known to be current. Do so before reading the
    // state, so that what is read is at least that fresh.
    let known_at = core.read_queue.fresh_since();
    let mut found = answer()?;
    let is_fresh =
        armed(Bug::EarlyRefusalTooOld) || known_at.is_some_and(|at| at.elapsed() < EARLY_AGE_MAX);
    if !is_fresh || matches!(found.0, EarlyAnswer::FromCurrent(_)) {
        // Do a linearizable read, and answer again. The read starts after the command arrived, so the
        // new answer is current enough, however long a busy node takes to compute it.
        crate::read_index::linearize(core).await.ok()?;
        found = answer()?;
    }
    let (EarlyAnswer::FromCurrent(outcome) | EarlyAnswer::FromRecent(outcome), applied) = found;
    core.counters.early.inc();
    Some(early_reply(outcome, &applied))
}

/// Builds the reply for an outcome that was decided from local rows, without a log entry.
fn early_reply(outcome: Outcome, rows: &Applied) -> Reply {
    let decided = Stamp { revision: rows.revision.unwrap_or_default(), now: rows.now };
    Reply { outcome, decided, replayed: false, early: true }
}
