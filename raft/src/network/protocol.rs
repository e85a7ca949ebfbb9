//! The messages of the peer protocol: handshake, requests and responses, appends, snapshots.
//!
//! A change here needs a new [`PROTOCOL`] version. Entries, log ids and votes are sent in the format in
//! which they are stored: see [`crate::format::stored`].

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use firstcome_domain::order_archive::FileId;
use firstcome_storage::state::Decided;
use openraft::raft::{AppendError, ConflictHint};
use serde::{Deserialize, Serialize};

use crate::format::entry::Entry;
use crate::format::stored::{Address, LogId, Meta, Vote, log_id, raft_log_id};
use crate::format::type_config;
use crate::interface::fatal::DamageKind;
use crate::interface::plan::MembershipChange;
use crate::interface::status::{DiskReport, NodeReport};
use crate::interface::vitals::Vitals;

/// The version of the peer protocol. The previous release speaks it too.
pub(crate) const PROTOCOL: u16 = 4;

/// The text of [`BootstrapReply::Refused`] that ends a repair for good. After any other refusal, the
/// damaged node retries.
pub(crate) const REMOVED_BY_OPERATOR: &str = "an operator has removed this node";

/// The purpose of a peer connection. Each kind of traffic has its own connection, so that one kind never
/// waits behind another.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum Channel {
    /// The channel for a leader's pipelined append requests.
    Append,
    /// The channel for heartbeats, votes, read indexes, clock comparisons and status requests.
    /// Responses may come in any order.
    Control,
    /// The channel for commands that are forwarded to the leader. Responses may come in any order.
    Forward,
    /// The channel for transferring one snapshot.
    Snapshot,
    /// The channel for first contact with a node, on which no identity is checked yet.
    Bootstrap,
}

/// First frame of every connection, in a [`crate::network::handshake::Handshake`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Hello {
    pub(crate) cluster_uuid: String,
    pub(crate) incarnation: u32,
    pub(crate) from: u64,
    /// The id of the node that the caller intends to reach.
    pub(crate) to: u64,
    pub(crate) channel: Channel,
}

/// The answer to a [`Hello`]. It is also wrapped in a handshake.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum Welcome {
    Yes,
    /// The caller is refused for a wrong cluster, incarnation, node or protocol, and the connection is
    /// closed.
    No(String),
    /// The caller was removed from the cluster, and the connection is closed.
    Removed,
    /// The cluster was recovered without the caller, and the connection is closed.
    Superseded,
    /// Accepts the caller like `Yes`, and says what this node remembers of it. The caller must send its
    /// own [`PeerState`] before anything else.
    Remembers(PeerState),
}

/// The term and the checkpoint revision that a member has made durable. Neither ever goes down, not even
/// after a power cut.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Position {
    pub(crate) term: u64,
    pub(crate) checkpoint: u64,
}

/// What one end of a new connection remembers of the other, to detect lost data. See
/// [`crate::network::memory`].
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct PeerState {
    /// The term and checkpoint revision that the sender has made durable. `None` if the sender is
    /// quarantined, that is, running without Raft because its files are damaged or gone.
    pub(crate) own: Option<Position>,
    /// The highest term and checkpoint revision that the receiver of this message has reported to the
    /// sender.
    pub(crate) reported: Position,
    /// The last log index that the receiver of this message acknowledged while the sender was the
    /// leader, with the Raft vote under which the sender was leading.
    pub(crate) acknowledged: Option<(Vote, u64)>,
    /// The id of the first committed entry of each recent leader.
    pub(crate) leader_starts: Vec<LogId>,
}

/// The header of an append request. The entries follow in their stored form; an append without entries
/// is a heartbeat.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct AppendHeader {
    pub(crate) vote: Vote,
    pub(crate) prev: Option<LogId>,
    pub(crate) commit: Option<LogId>,
}

impl AppendHeader {
    /// Extracts the header of an append request: the vote, the previous log id and the commit
    /// position.
    pub(crate) fn of(append: &type_config::AppendRequest) -> Self {
        Self {
            vote: (&append.vote).into(),
            prev: log_id(append.prev_log_id.as_ref()),
            commit: log_id(append.leader_commit.as_ref()),
        }
    }

    /// Builds openraft's append request from this header and its entries.
    pub(crate) fn into_raft(self, entries: Vec<Entry>) -> type_config::AppendRequest {
        type_config::AppendRequest {
            vote: self.vote.into_raft(),
            prev_log_id: raft_log_id(self.prev),
            leader_commit: raft_log_id(self.commit),
            entries,
        }
    }
}

/// A follower's reply to an append request.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum AppendReply {
    /// The follower's log matches the leader's up to this log id, and is durable that far.
    Matches(Option<LogId>),
    /// The follower's log does not match the leader's at the entry that precedes the appended ones.
    Conflict(LogId),
    /// This node has seen a higher vote, so another node may be the leader.
    HigherVote(Vote),
    /// This node has stopped.
    Stopped,
    /// Like `Conflict`, but with some log ids from this node's log, which save the leader many round
    /// trips in finding where the logs match.
    ConflictWithHint(LogId, Vec<LogId>),
}

impl From<type_config::AppendResult> for AppendReply {
    fn from(result: type_config::AppendResult) -> Self {
        match result {
            Ok(id) => Self::Matches(log_id(id.as_ref())),
            Err(AppendError::Conflict { log_id, hint: None }) => Self::Conflict((&log_id).into()),
            Err(AppendError::Conflict { log_id, hint: Some(hint) }) => {
                let ids = hint.log_ids.iter().map(LogId::from).collect();
                Self::ConflictWithHint((&log_id).into(), ids)
            }
            Err(AppendError::HigherVote(vote)) => Self::HigherVote((&vote).into()),
        }
    }
}

impl AppendReply {
    /// Converts the reply to openraft's append result; `None` if it says that the peer has stopped.
    pub(crate) fn into_raft(self) -> Option<type_config::AppendResult> {
        match self {
            Self::Matches(id) => Some(Ok(raft_log_id(id))),
            Self::Conflict(id) => {
                Some(Err(AppendError::Conflict { log_id: id.into_raft(), hint: None }))
            }
            Self::HigherVote(vote) => Some(Err(AppendError::HigherVote(vote.into_raft()))),
            Self::ConflictWithHint(id, ids) => {
                let hint = ConflictHint::new(ids.into_iter().map(LogId::into_raft).collect());
                Some(Err(AppendError::Conflict { log_id: id.into_raft(), hint: Some(hint) }))
            }
            Self::Stopped => None,
        }
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct VoteRequest {
    pub(crate) vote: Vote,
    pub(crate) last: Option<LogId>,
    pub(crate) transfer: bool,
    pub(crate) pre: bool,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct VoteReply {
    pub(crate) vote: Vote,
    pub(crate) granted: bool,
    pub(crate) last: Option<LogId>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct TransferRequest {
    pub(crate) from: Vote,
    pub(crate) to: u64,
    pub(crate) last: Option<LogId>,
}

/// The head of a snapshot stream; chunks follow.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct SnapshotHeader {
    pub(crate) vote: Vote,
    pub(crate) meta: Meta,
}

/// A request to a peer, sent over the control connection or the one for forwarded commands.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    Vote(VoteRequest),
    Transfer(TransferRequest),
    ReadIndex,
    Clock,
    Status,
    Hash {
        revision: u64,
    },
    Admin(AdminRequest),
    /// Marks the receiving node as drained, or clears that mark.
    Drain(bool),
    /// Asks the receiving node to reload its certificates. The node answers with its status report.
    ReloadCertificates,
    /// Asks the receiver to store a file of archived orders. This request, `FetchFile` and `CheckFiles`
    /// are explained in [`crate::recovery::order_archive`].
    StoreFile(FileId, Bytes),
    FetchFile(FileId),
    CheckFiles(Vec<FileId>),
    /// An append request without entries, sent over the control connection. That connection is always
    /// open, so followers hear from a new leader half a round trip after its election, however long it
    /// takes to open a new connection.
    Heartbeat(AppendHeader),
    /// Exchanges health reports. The padding tests whether large packets get through.
    Ping {
        vitals: Vitals,
        padding: Bytes,
    },
    /// Asks for the node's values of the settings that all members should share. See
    /// [`crate::Node::describe_setting`].
    Settings,
    /// Asks for the faults that the node has found in itself. See [`crate::Member::conditions`].
    Conditions,
    /// Reports the Raft term and the checkpoint revision that the sender has saved to disk.
    Position(Position),
    /// Asks for the node's report on its scrubs and repairs. See [`crate::Node::poll_disks`].
    Disk,
    /// A command, as encoded by the node that took the request. Sent as raw bytes: see
    /// [`crate::network::frame`].
    #[serde(skip)]
    Propose(Bytes),
}

/// Membership and leadership requests, carried to the leader.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum AdminRequest {
    Add(Address),
    Change(MembershipChange),
    Transfer(Option<u64>),
    Move {
        id: u64,
        api: String,
        peer: String,
    },
    /// A joining node's own request to be added as a learner. Otherwise the same as `Add`.
    Join(Address),
    /// A member's own request to change its addresses. Otherwise the same as `Move`.
    Announce {
        id: u64,
        api: String,
        peer: String,
    },
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum Response {
    Vote(VoteReply),
    /// The reason why a leadership transfer was refused, or `None` if it was accepted.
    Transfer(Option<String>),
    ReadIndex(u64),
    Clock {
        now: i64,
        is_disk_low: bool,
    },
    Status(Box<NodeReport>),
    Hash(Option<u128>),
    Admin(u64),
    Failed(PeerError),
    FileStored(bool),
    File(Option<Bytes>),
    FilesIntact(Vec<bool>),
    Heartbeat(AppendReply),
    Pong(Vitals),
    Settings(BTreeMap<String, String>),
    Conditions(BTreeMap<String, String>),
    Noted,
    Disk(DiskReport),
    /// The result of a forwarded command. It is encoded field by field: see [`crate::network::frame`].
    #[serde(skip)]
    Decided(Decided),
}

/// Why a peer did not execute a request.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum PeerError {
    /// The request was not executed, because the peer is not the leader.
    NotLeader,
    /// The request was not executed, because the peer does not have the support of a majority.
    NoQuorum,
    /// The request was not executed, because the peer has too many commands in flight.
    Overloaded,
    /// The request was not executed, because it cannot be carried out for the given reason.
    Rejected(String),
    /// The request was not executed, because the calling node was removed from the cluster.
    Removed,
    /// The outcome is unknown: the request may have been executed, or still may be.
    Unknown,
}

/// A request between nodes that may not be members of the same cluster: to form a cluster, join one, or
/// repair a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum BootstrapRequest {
    /// Asks for the node's identity, and whether it holds data.
    Probe,
    /// Assigns an identity to a node that has no data: its cluster, member id and name.
    Adopt { cluster_uuid: String, incarnation: u32, node_id: u64, name: String },
    /// Asks the receiver to have its leader add the sender to the cluster. The answer is `Adopted`,
    /// `Refused` or `Later`.
    Join { cluster_name: String, address: Address },
    /// Reports that the sender's data is damaged, and requests a step of its repair. The answer is
    /// `Roster`, `Refused` or `Later`.
    Repair(RepairRequest),
    /// Tells the receiver that a shop is running without it, and gives the sender's peer address. It is
    /// answered like `Probe`.
    Announce { peer: String },
}

/// A request from a damaged node that has stopped taking part in Raft. That node may no longer know its
/// cluster or its member id.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct RepairRequest {
    pub(crate) name: String,
    pub(crate) peer: String,
    pub(crate) cluster: Option<(String, u32)>,
    pub(crate) node_id: Option<u64>,
    /// The kind of damage, and the text for the alarm that the receiver raises about it.
    pub(crate) damage: Option<(DamageKind, String)>,
    pub(crate) step: RepairStep,
    /// The highest term and checkpoint revision that each member had reported to the damaged node.
    pub(crate) reported: BTreeMap<u64, Position>,
    /// The last log entry that the damaged node still knows to be committed.
    pub(crate) committed: Option<LogId>,
}

/// What the receiver of a [`RepairRequest`] must do before it answers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum RepairStep {
    /// The damaged node only reports its damage. The receiver answers from its local state, without
    /// confirmation by a majority.
    Report,
    /// The receiver must have its answer confirmed by a majority that does not include the damaged
    /// node.
    Confirm,
    /// The receiver has the damaged node removed from the cluster if it is still a member. As with
    /// `Confirm`, a majority of the other nodes must confirm the answer.
    Remove,
}

/// A cluster's members, along with the member id of one particular node. It is also stored as JSON.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Roster {
    /// The cluster's UUID and incarnation, if known.
    pub(crate) cluster: Option<(String, u32)>,
    /// The member id of the node in question; `None` if it is unknown, or the node is not a member.
    pub(crate) node_id: Option<u64>,
    pub(crate) members: BTreeMap<u64, Address>,
    pub(crate) voters: BTreeSet<u64>,
}

impl Roster {
    pub(crate) fn is_learner(&self) -> bool {
        self.node_id.is_some_and(|id| self.members.contains_key(&id) && !self.voters.contains(&id))
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum BootstrapReply {
    /// The node's data directory is empty. `bootstrap` says whether it is waiting to form a new cluster.
    Vacant {
        name: String,
        bootstrap: bool,
    },
    /// The node already has an identity in a cluster. `initialized` says whether the node also has a
    /// Raft log.
    Taken {
        name: String,
        cluster_uuid: String,
        node_id: u64,
        initialized: bool,
    },
    Adopted,
    Refused(String),
    /// The caller should retry later, because the receiver has no leader, or the leader is busy with
    /// another change.
    Later,
    /// The cluster's members, along with the member id of the node that asks for a repair.
    Roster(Roster),
}
