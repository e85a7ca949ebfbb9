//! Replies, request failures and startup errors.

use firstcome_domain::{Outcome, Stamp};

/// Whether a failed request may have taken effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Executed {
    /// The request has not taken effect, and never will.
    No,
    /// The request may have taken effect, or may still take effect later.
    Maybe,
}

/// Why a request failed without a result.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FailureReason {
    /// There is no leader, or the leader does not have the support of a majority.
    NoQuorum,
    /// Too many commands are in flight, on this node or on the leader.
    Overloaded,
    /// The disks of a majority are almost full, and the command would add rows.
    DiskLow,
    /// The state hashes of the voters differ, and none has a majority.
    HashMismatch,
    /// The shop's feature level is too old for this release. The text says for whom the raise waits.
    BelowFloor(String),
    /// The command ran into a bug in the business logic, and was skipped.
    RuleFailed,
    /// This node is shutting down or draining.
    Draining,
    /// This node did not apply the requested revision (log index) in time.
    RevisionNotReached,
    /// No answer in time; the outcome is unknown.
    OutcomeUnknown,
    /// A membership or leadership request that cannot be carried out, with the reason.
    Rejected(String),
}

/// A request that failed without a result: why, and whether it may still have taken effect.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{reason:?} (executed: {executed:?})")]
pub struct Failure {
    /// The reason for the failure.
    pub reason: FailureReason,
    /// Whether the request may have taken effect despite the failure.
    pub executed: Executed,
}

/// Builds the failure for a request that certainly was not executed.
pub(crate) fn not_executed(reason: FailureReason) -> Failure {
    Failure { reason, executed: Executed::No }
}

/// Builds the failure for a request that may or may not have been executed.
pub(crate) fn outcome_unknown() -> Failure {
    Failure { reason: FailureReason::OutcomeUnknown, executed: Executed::Maybe }
}

/// The outcome of a command, with the log position at which it was decided.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reply {
    /// The command's result: a success or a refusal.
    pub outcome: Outcome,
    /// The log index and time of the entry that executed the command. For a replayed outcome, that is
    /// the entry of the first execution. If the command was refused without a log entry, they are the
    /// index and time of the state that was read.
    pub decided: Stamp,
    /// Whether the outcome was replayed from an earlier request with the same idempotency key.
    pub replayed: bool,
    /// Whether the command was rejected early, based on the state already applied, without being written
    /// to the log.
    pub early: bool,
}

/// Why a node did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The data directory cannot be used.
    #[error(transparent)]
    Storage(#[from] firstcome_storage::Error),
    /// The peer port cannot be bound (exit code 75).
    #[error("cannot listen on {address} for peers")]
    Listen {
        /// The address that could not be bound.
        address: String,
        /// The underlying I/O error.
        #[source]
        source: std::io::Error,
    },
    /// Bootstrap found nodes that already hold data (exit code 76).
    #[error("cannot bootstrap: {0}")]
    Bootstrap(String),
    /// The cluster refuses this node (exit code 76).
    #[error("cannot join through {0}")]
    Join(String),
    /// This node's master key differs from that of its peers (exit code 78).
    #[error(
        "all nodes of a cluster need the same master key; {0}; copy the key file of one node to all \
         others"
    )]
    Key(String),
    /// A certificate of this node or of a peer is not accepted (exit code 78).
    #[error("{0}")]
    Certificate(String),
    /// The settings contradict each other (exit code 78).
    #[error("invalid settings: {0}")]
    Settings(String),
    /// The node was removed from its cluster (exit code 77).
    #[error("this node was removed from the cluster")]
    Removed,
    /// Raft hit a disk failure or damaged data while reading the node's files.
    #[error("{reason}")]
    Failed {
        /// The process exit code for this failure.
        code: i32,
        /// What failed.
        reason: String,
    },
    /// The data is damaged, and the next start will repair it. The process should be restarted (exit
    /// code 75).
    #[error("{0}")]
    RepairDue(String),
    /// openraft refused to start (exit code 70).
    #[error("raft cannot start: {0}")]
    Raft(String),
}
