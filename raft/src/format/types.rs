//! openraft's generic types, instantiated for this crate: ids, votes, memberships and payloads.
//!
//! Data that is stored or sent to peers uses this crate's own types instead, so that a new openraft
//! release cannot change its format: see [`crate::format::entry`], [`crate::format::stored`] and
//! [`crate::network::protocol`].

use std::fmt;

use bytes::Bytes;

/// A command that is proposed to Raft, with the leader's timestamp. The command stays as it was encoded
/// by the node that received the request. Cheap to clone.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Proposal {
    /// The leader's timestamp in ms. It is clamped when the entry is applied, so that log time never
    /// goes back.
    pub(crate) now: i64,
    /// The encoded command. See [`crate::store::command`].
    pub(crate) command: Bytes,
}

impl fmt::Debug for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Proposal({} bytes at {})", self.command.len(), self.now)
    }
}

impl fmt::Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// Where a member is reached; part of the replicated membership.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Address {
    pub(crate) name: String,
    pub(crate) api: String,
    pub(crate) peer: String,
}

pub(crate) type LeaderId = openraft::impls::leader_id_adv::LeaderId<u64, u64>;
pub(crate) type LogId = openraft::LogId<LeaderId>;
pub(crate) type Vote = openraft::impls::Vote<LeaderId>;
pub(crate) type Payload = openraft::EntryPayload<Proposal, Membership>;
pub(crate) type Membership = openraft::Membership<u64, Address>;
pub(crate) type StoredMembership = openraft::StoredMembership<LeaderId, Membership>;
pub(crate) type SnapshotMeta = openraft::SnapshotMeta<LeaderId, Membership>;
