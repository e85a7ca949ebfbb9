//! Helpers for requests that propose a series of commands, such as imports and batch actions.
//!
//! Each command has its own idempotency key, so it can safely be proposed again after a change of
//! leader.

use std::time::{Duration, Instant};

use backon::{ConstantBuilder, Retryable as _};
use firstcome_domain::Action;
use firstcome_raft::Reply;
use sha2::{Digest as _, Sha256};

use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};

/// How long a command is retried while the cluster is unavailable, such as during a leader election.
const PATIENCE: Duration = Duration::from_secs(20);
const PAUSE: Duration = Duration::from_millis(100);

/// The outcome of one command in a request that proposes several.
pub(crate) enum Decided {
    Done(Reply),
    /// The command was refused. The rest of the series can continue.
    Refused(Problem),
}

/// Proposes one command of a multi-command request under the idempotency key `key`, so that it takes
/// effect at most once. Returns `Decided::Refused` if only this command was rejected and the caller can
/// go on with the next, and `Err` if the caller should stop.
pub(crate) async fn decide(
    call: &Call,
    key: [u8; 32],
    action: &Action,
    if_version: Option<u64>,
) -> Result<Decided, Problem> {
    match with_retries(|| call.propose_part_if(key, action.clone(), if_version)).await {
        Ok(reply) => Ok(Decided::Done(reply)),
        Err(problem) if is_about_the_command(&problem) => Ok(Decided::Refused(problem)),
        Err(problem) => Err(problem),
    }
}

fn is_about_the_command(problem: &Problem) -> bool {
    matches!(problem.status().as_u16(), 404 | 409 | 412 | 422)
        || problem.code() == Code::RefundLimitExceeded
}

/// Runs `attempt`, and retries it for up to 20 seconds while it fails with `no_quorum`,
/// `overloaded` or `outcome_unknown`. Returns the last result.
pub(crate) async fn with_retries<T, F>(attempt: impl Fn() -> F) -> Result<T, Problem>
where
    F: Future<Output = Result<T, Problem>>,
{
    let deadline = Instant::now() + PATIENCE;
    let can_wait = |problem: &Problem| {
        matches!(problem.code(), Code::NoQuorum | Code::Overloaded | Code::OutcomeUnknown)
            && Instant::now() < deadline
    };
    attempt.retry(ConstantBuilder::new().with_delay(PAUSE).without_max_times()).when(can_wait).await
}

/// Returns the SHA-256 hash of the length-prefixed `parts`. The ids of imported products depend on
/// it, so it must not change.
pub(crate) fn key_of(parts: &[impl AsRef<str>]) -> [u8; 32] {
    let mut hash = Sha256::new();
    for part in parts.iter().map(AsRef::as_ref) {
        hash.update(u64::try_from(part.len()).unwrap_or(u64::MAX).to_be_bytes());
        hash.update(part);
    }
    hash.finalize().into()
}

/// Returns a random idempotency key, for a command that should run again if the request is repeated.
pub(crate) fn fresh_key() -> [u8; 32] {
    rand::random()
}
