//! The health report that members exchange with every ping: their log progress and link states.

use std::collections::BTreeMap;
use std::time::Duration;

use firstcome_domain::Millis;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

/// A member's health report: its progress in the Raft log, and the state of its network links. It is
/// part of the peer protocol, and small enough to get through a network that drops large packets.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Vitals {
    /// Whether the member can reach a leader that is committing entries, and has caught up with that
    /// leader.
    pub is_ready: bool,
    /// Whether the member may stand for election as leader.
    pub may_lead: bool,
    /// Whether the member is the leader, and has log entries that it cannot commit.
    pub is_stalled: bool,
    /// The index of the last entry in the member's log.
    pub last: u64,
    /// The last log index that the member knows to be committed.
    pub committed: u64,
    /// The last log index that the member has applied.
    pub applied: u64,
    /// The state of this member's link to each other member, by id.
    pub links: BTreeMap<u64, Link>,
}

/// One direction of the network link between two members, as seen by the member that sends the requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Link {
    /// Which traffic gets through the link.
    pub state: LinkState,
    /// The shortest round-trip time among the latest pings.
    pub round_trip: Option<Duration>,
    /// Whether the member at the other end has been heard from continuously for a while, whichever side
    /// opened the connection. If so, a blocked link is a fault of the network, not of that member.
    pub is_heard: bool,
}

/// Which traffic gets through a link.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub enum LinkState {
    /// All traffic gets through, as far as is known.
    #[default]
    Up,
    /// Open connections work, but new ones fail.
    NoNewConnections,
    /// Small messages arrive, but large ones do not.
    DropsLargePackets,
    /// Calls get no response.
    Blocked,
}

impl LinkState {
    /// Returns the link state's name as it appears in API responses.
    pub fn word(self) -> &'static str {
        self.into()
    }
}

/// A change of leader. The re-election of the same node in a later term counts too.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LeaderChange {
    /// When this node learned of the leader change.
    pub at: Millis,
    /// The new leader's name.
    pub leader: String,
    /// The new leader's Raft term.
    pub term: u64,
    /// Whether the previous leader transferred leadership, as opposed to failing or becoming
    /// unreachable.
    pub is_transfer: bool,
    /// Whether this node was out of contact when the leader changed. If so, `is_transfer` may be `false`
    /// although leadership was transferred.
    pub was_missed: bool,
}
