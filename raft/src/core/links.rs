//! The network links between members: this node's own measurements, and those that the other members
//! report. [`crate::monitor::pings`] keeps them up to date.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::interface::vitals::{Link, LinkState, Vitals};

/// The number of recent pings whose minimum is taken as the round-trip time. A single ping may include
/// time spent connecting or queuing.
const ROUND_TRIPS_KEPT: usize = 4;

/// One of the two persistent connections to a peer. Each is pinged separately, because one may work
/// while the other fails.
#[derive(Clone, Copy)]
pub(crate) enum PingChannel {
    Control,
    Forward,
}

#[derive(Default)]
struct Peer {
    /// Whether each connection is blocked, indexed by [`PingChannel`].
    is_blocked: [bool; 2],
    /// The link state found by the last probe, which tests new connections and large packets.
    probed: LinkState,
    round_trips: VecDeque<Duration>,
    /// The start of the current period of unbroken contact with the peer, and the time of the latest
    /// contact.
    heard: Option<(Instant, Instant)>,
    vitals: Option<Vitals>,
}

impl Peer {
    /// Returns `Blocked` if either connection to the peer is blocked, and otherwise the result of
    /// the last probe.
    fn state(&self) -> LinkState {
        if self.is_blocked.contains(&true) { LinkState::Blocked } else { self.probed }
    }
}

/// The state of this node's network link to each other member, and that member's latest health report.
pub(crate) struct Links {
    /// How long a peer may go unheard before it counts as silent. This is shorter than the time that
    /// pings must fail before a link counts as blocked, so that a dead peer is seen as silent before it
    /// is seen as a network fault.
    silence_max: Duration,
    peers: Mutex<BTreeMap<u64, Peer>>,
}

impl Links {
    /// Creates an empty table of links. `patience` is how long a link may fail before that counts as a
    /// fault. A peer counts as silent after three quarters of that time.
    pub(crate) fn new(patience: Duration) -> Self {
        Self { silence_max: patience * 3 / 4, peers: Mutex::default() }
    }

    /// Forgets the links to nodes that are not members.
    pub(crate) fn retain(&self, is_member: impl Fn(u64) -> bool) {
        self.peers.lock().retain(|id, _| is_member(*id));
    }

    /// Records that a member was just heard from, and stores the health report (`vitals`) that it
    /// sent.
    pub(crate) fn record_contact(&self, id: u64, vitals: Vitals) {
        let now = Instant::now();
        let mut peers = self.peers.lock();
        let peer = peers.entry(id).or_default();
        let unbroken = peer.heard.filter(|(_, last)| now - *last < self.silence_max);
        peer.heard = Some((unbroken.map_or(now, |(first, _)| first), now));
        peer.vitals = Some(vitals);
    }

    /// Records an answered ping: marks this channel to the member as unblocked, and stores the
    /// round trip `took`. Returns the link's new state if it changed.
    pub(crate) fn record_pong(
        &self,
        id: u64,
        channel: PingChannel,
        took: Duration,
    ) -> Option<LinkState> {
        self.change(id, |peer| {
            peer.is_blocked[channel as usize] = false;
            peer.round_trips.truncate(ROUND_TRIPS_KEPT - 1);
            peer.round_trips.push_front(took);
        })
    }

    /// Marks a channel to a member as blocked, after its pings have failed for too long, and
    /// forgets the last probe's result. Returns the link's new state if it changed.
    pub(crate) fn record_blocked(&self, id: u64, channel: PingChannel) -> Option<LinkState> {
        self.change(id, |peer| {
            peer.is_blocked[channel as usize] = true;
            peer.probed = LinkState::Up;
        })
    }

    /// Stores the state that a probe found for the link to a member, unless the link is blocked.
    /// Returns the link's new state if it changed.
    pub(crate) fn record_probe(&self, id: u64, found: LinkState) -> Option<LinkState> {
        self.change(id, |peer| {
            if peer.state() != LinkState::Blocked {
                peer.probed = found;
            }
        })
    }

    /// Applies `change` to a peer's record. Returns the new state of the link if it changed. An
    /// unknown peer gets a new record first.
    fn change(&self, id: u64, change: impl FnOnce(&mut Peer)) -> Option<LinkState> {
        let mut peers = self.peers.lock();
        let peer = peers.entry(id).or_default();
        let before = peer.state();
        change(peer);
        Some(peer.state()).filter(|after| *after != before)
    }

    /// Returns the state and the shortest recent round trip of this node's network link to each other
    /// member, by member id. Omits members for which neither an answered ping nor a fault has been
    /// recorded.
    ///
    /// The `is_heard` field of each link is stricter than [`Self::is_heard`]: the member must have been
    /// heard from recently, and also without a break for at least `silence_max`.
    pub(crate) fn own(&self) -> BTreeMap<u64, Link> {
        let link = |peer: &Peer| Link {
            state: peer.state(),
            round_trip: peer.round_trips.iter().min().copied(),
            is_heard: peer.heard.is_some_and(|(first, last)| {
                last.elapsed() < self.silence_max && last - first >= self.silence_max
            }),
        };
        let peers = self.peers.lock();
        let measured = |peer: &Peer| !peer.round_trips.is_empty() || peer.state() != LinkState::Up;
        peers.iter().filter(|(_, it)| measured(it)).map(|(id, peer)| (*id, link(peer))).collect()
    }

    /// Returns a member's latest health report, or `None` if it sent none or has fallen silent.
    pub(crate) fn vitals(&self, id: u64) -> Option<Vitals> {
        self.read_if_recent(id, |peer| peer.vitals.clone())?
    }

    /// Checks whether this node's pings to a member have been failing.
    pub(crate) fn is_blocked(&self, id: u64) -> bool {
        self.peers.lock().get(&id).is_some_and(|peer| peer.state() == LinkState::Blocked)
    }

    /// Returns whether a member was heard from lately.
    pub(crate) fn is_heard(&self, id: u64) -> bool {
        self.read_if_recent(id, |_| ()).is_some()
    }

    /// Applies `read` to a peer's record if the peer was heard from recently. Returns `None`
    /// otherwise.
    fn read_if_recent<T>(&self, id: u64, read: impl FnOnce(&Peer) -> T) -> Option<T> {
        let peers = self.peers.lock();
        let peer = peers.get(&id)?;
        if peer.heard.is_some_and(|(_, last)| last.elapsed() < self.silence_max) {
            Some(read(peer))
        } else {
            None
        }
    }

    /// Returns the round trip to the most distant member whose link is not blocked, or zero if none
    /// has been measured.
    pub(crate) fn longest_round_trip(&self) -> Duration {
        let links = self.own().into_values().filter(|link| link.state != LinkState::Blocked);
        links.filter_map(|link| link.round_trip).max().unwrap_or_default()
    }

    /// Returns the state of all known links between members, from the measurements of this node
    /// (`own`) and the reports of its peers. Ignores the reports of peers that have fallen silent.
    pub(crate) fn topology(&self, own: u64) -> Topology {
        let mut views = vec![(own, self.own())];
        let ids: Vec<u64> = self.peers.lock().keys().copied().collect();
        views.extend(ids.into_iter().filter_map(|id| Some((id, self.vitals(id)?.links))));
        let links = views.into_iter().flat_map(|(from, links)| {
            links.into_iter().map(move |(to, link)| ((from, to), link.state))
        });
        Topology(links.collect())
    }
}

/// The state of each network link between members, keyed by caller and callee. An unreported link counts
/// as up.
pub(crate) struct Topology(pub(crate) BTreeMap<(u64, u64), LinkState>);

impl Topology {
    /// Returns the state of the link from one member to another. An unreported link counts as up.
    pub(crate) fn state(&self, from: u64, to: u64) -> LinkState {
        self.0.get(&(from, to)).copied().unwrap_or_default()
    }

    /// Returns whether the links between two members work in both directions.
    pub(crate) fn is_sound(&self, one: u64, other: u64) -> bool {
        [self.state(one, other), self.state(other, one)] == [LinkState::Up; 2]
    }

    /// Returns whether member `id` is at least as well connected as member `other`. That is the case if
    /// each of the `voters` that has a working two-way link to `other` also has one to `id`.
    pub(crate) fn reaches_as_far(&self, id: u64, other: u64, voters: &[u64]) -> bool {
        voters.iter().all(|voter| self.is_sound(id, *voter) || !self.is_sound(other, *voter))
    }

    /// Returns whether member `id` has working two-way links to a majority of each voter set in
    /// `halves`. During a membership change (joint consensus), `halves` has both the old and the new
    /// voters. A member counts as linked to itself.
    pub(crate) fn has_majority(&self, id: u64, halves: &[BTreeSet<u64>]) -> bool {
        let linked =
            |half: &BTreeSet<u64>| half.iter().filter(|it| self.is_sound(id, **it)).count();
        halves.iter().all(|half| linked(half) * 2 > half.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATIENCE: Duration = Duration::from_secs(2);

    #[test]
    fn a_node_has_a_majority_only_if_its_links_to_the_voters_work_in_both_directions() {
        let voters = [BTreeSet::from([1, 2, 3])];
        let blocked = |links: &[(u64, u64)]| {
            Topology(links.iter().map(|link| (*link, LinkState::Blocked)).collect())
        };
        let closed_port = blocked(&[(2, 1), (3, 1)]);
        assert!(!closed_port.has_majority(1, &voters));
        assert!(closed_port.has_majority(2, &voters));
        let third_is_down = blocked(&[(1, 3), (2, 3)]);
        assert!(third_is_down.has_majority(1, &voters));
        assert!(!third_is_down.has_majority(3, &voters));
        let changing = [BTreeSet::from([1, 2, 3]), BTreeSet::from([1, 3])];
        assert!(!third_is_down.has_majority(1, &changing));

        assert!(third_is_down.reaches_as_far(1, 2, &[1, 2, 3]));
        let bridged_by_2 = blocked(&[(1, 3)]);
        assert!(bridged_by_2.reaches_as_far(2, 1, &[1, 2, 3]));
        assert!(!bridged_by_2.reaches_as_far(1, 2, &[1, 2, 3]));
    }

    /// Otherwise each restart and each crash would look like a fault of the network for a moment.
    #[tokio::test(start_paused = true)]
    async fn a_peer_counts_as_reachable_only_after_sustained_contact_and_until_it_goes_silent() {
        let links = Links::new(PATIENCE);
        assert_eq!(links.record_blocked(2, PingChannel::Forward), Some(LinkState::Blocked));
        assert_eq!(links.record_pong(2, PingChannel::Control, Duration::ZERO), None);
        let mut heard = Vec::new();
        for _ in 0..4 {
            links.record_contact(2, Vitals::default());
            heard.push(links.own()[&2].is_heard);
            tokio::time::advance(PATIENCE / 4).await;
        }
        assert_eq!(heard, [false, false, false, true]);
        tokio::time::advance(PATIENCE / 2).await;
        assert!(!links.own()[&2].is_heard && links.vitals(2).is_none());
    }
}
