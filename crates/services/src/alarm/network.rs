//! Alarms about the network links between members, and about changes of leader.

use firstcome_domain::Millis;
use firstcome_raft::status::{DATA_DAMAGED, REPAIRING};
use firstcome_raft::{ClusterStatus, LinkState, Member};

/// This many elections within [`ELECTION_WINDOW_MS`] raise an alarm. Leadership transfers do not count.
const ELECTIONS_MAX: usize = 3;
const ELECTION_WINDOW_MS: i64 = 10 * 60_000;

/// Returns an alarm text if no leader is known, or the leader cannot commit.
pub(super) fn no_quorum(cluster: &ClusterStatus, _: Millis) -> Option<String> {
    let Some(leader) = cluster.members.iter().find(|it| Some(&it.name) == cluster.leader.as_ref())
    else {
        return if cluster.leader.is_none() {
            Some(format!("{} knows no leader", cluster.node_name))
        } else {
            None
        };
    };
    if !leader.vitals.as_ref()?.is_stalled {
        return None;
    }
    Some(format!("{} leads, but cannot commit", leader.name))
}

/// Returns an alarm text if the member is down and there is no sign of damaged data, so that it can
/// simply be restarted.
pub(super) fn member_down(cluster: &ClusterStatus, member: &Member) -> Option<String> {
    if damage_warning(cluster, member).is_some() {
        return None;
    }
    silence(cluster, member)
}

/// Returns an alarm text if the member seems to be down, and damaged data is the likely cause.
pub(super) fn member_left(cluster: &ClusterStatus, member: &Member) -> Option<String> {
    Some(format!("{}; {}", silence(cluster, member)?, damage_warning(cluster, member)?))
}

/// Returns an alarm text for a member that does not respond. Returns `None` if it is reachable, or is
/// known to be running and only this node's link to it is blocked.
fn silence(cluster: &ClusterStatus, member: &Member) -> Option<String> {
    let mut failing = failing(cluster, LinkState::Blocked);
    let is_cut = failing.any(|(from, to)| (from.id, to.id) == (cluster.node_id, member.id));
    if member.is_reachable() || is_cut {
        return None;
    }
    let why = member.refusal.as_ref().map(|why| format!("; at the last contact, {why}"));
    Some(format!("no response at {}{}", member.peer, why.unwrap_or_default()))
}

/// Returns a warning if damaged data may be why a member does not respond.
fn damage_warning(cluster: &ClusterStatus, member: &Member) -> Option<&'static str> {
    // If this node has lost its files, the unresponsive member may have lost its files too. Nodes in
    // that state keep running, but do not answer each other.
    let has_lost_files =
        |it: &Member| it.id == cluster.node_id && it.conditions.contains_key(DATA_DAMAGED);
    if cluster.members.iter().any(has_lost_files) {
        Some(
            "it may have lost its files too, so run `firstcome doctor` there before you restart it",
        )
    } else if member.conditions.contains_key(DATA_DAMAGED) {
        Some("it has left because of its data, so follow the alarm data_damaged")
    } else {
        None
    }
}

/// Returns an alarm text if the member is running, but other members cannot connect to it.
pub(super) fn link_blocked(cluster: &ClusterStatus, member: &Member) -> Option<String> {
    let blocked = callers(cluster, member, LinkState::Blocked)
        .map(|from| format!("it runs, but {from} cannot call it at {}", member.peer));
    let refusing = || {
        let from = callers(cluster, member, LinkState::NoNewConnections)?;
        Some(format!("open connections work, but {from} cannot open another to {}", member.peer))
    };
    let why = member.refusal.as_ref().map(|why| format!("; at the last contact, {why}"));
    Some(blocked.or_else(refusing)? + &why.unwrap_or_default())
}

/// Returns an alarm text if a link to the member drops large packets.
pub(super) fn link_mtu(cluster: &ClusterStatus, member: &Member) -> Option<String> {
    let from = callers(cluster, member, LinkState::DropsLargePackets)?;
    Some(format!("small packets from {from} reach it, but large packets do not"))
}

/// Returns an alarm text if the member lags far behind the leader's log, or is not ready while
/// another member is.
pub(super) fn member_behind(cluster: &ClusterStatus, member: &Member) -> Option<String> {
    let leader = cluster.members.iter().find(|it| Some(it.id) == cluster.leader_id);
    let committed = leader.and_then(|it| it.vitals.as_ref()).map_or(0, |it| it.committed);
    let missing = member.vitals.as_ref().map_or(0, |own| committed.saturating_sub(own.applied));
    let lag = member.lag.unwrap_or(0).max(missing);
    // Do not report a node that is being repaired as not ready, because a separate alarm covers repairs.
    if cluster.is_left_out(member) && !member.conditions.contains_key(REPAIRING) {
        return Some(format!("it is not ready, and {lag} entries behind"));
    }
    if !member.is_behind() {
        return None;
    }
    Some(format!("{lag} entries behind"))
}

/// Returns an alarm text if there were too many elections in the last 10 minutes. Leadership transfers
/// do not count, and neither do leader changes that may have been transfers.
pub(super) fn leader_changes(cluster: &ClusterStatus, now: Millis) -> Option<String> {
    let recent = cluster.leader_changes.iter().filter(|it| now < it.at.plus(ELECTION_WINDOW_MS));
    let elections = recent.filter(|it| !it.is_transfer && !it.was_missed).count();
    if elections < ELECTIONS_MAX {
        return None;
    }
    Some(format!("{elections} elections in 10 minutes"))
}

/// Returns the `(from, to)` members of each link that is in `state` although its target is running. A
/// member counts as running if any other member hears from it.
fn failing(cluster: &ClusterStatus, state: LinkState) -> impl Iterator<Item = (&Member, &Member)> {
    let runs = |id| cluster.links().any(|(_, to, link)| to.id == id && link.is_heard);
    let failing = cluster.links().filter(move |(_, to, link)| link.state == state && runs(to.id));
    failing.map(|(from, to, _)| (from, to))
}

/// Returns the names of the members whose links to `member` are in this state, joined with "and".
/// Returns `None` if there are none, or if no member hears from `member`.
fn callers(cluster: &ClusterStatus, member: &Member, state: LinkState) -> Option<String> {
    let to_member = failing(cluster, state).filter(|(_, to)| to.id == member.id);
    let names: Vec<&str> = to_member.map(|(from, _)| &*from.name).collect();
    if names.is_empty() {
        return None;
    }
    Some(names.join(" and "))
}

#[cfg(test)]
mod tests {
    use firstcome_raft::{LeaderChange, Link, NodeReport, Vitals};

    use super::*;
    use crate::alarm::run_checks;

    const NOW: Millis = Millis::new(1_800_000_000_000);

    /// Returns three healthy members, as n1 sees them. n2 leads.
    fn cluster() -> ClusterStatus {
        let link = Link { is_heard: true, ..Link::default() };
        let member = |id| Member {
            id,
            name: format!("n{id}"),
            peer: format!("host{id}:7410"),
            report: Some(NodeReport::default()),
            vitals: Some(Vitals {
                is_ready: true,
                links: (1..=3).filter(|to| *to != id).map(|to| (to, link)).collect(),
                ..Vitals::default()
            }),
            ..Member::default()
        };
        ClusterStatus {
            node_id: 1,
            leader: Some("n2".to_owned()),
            leader_id: Some(2),
            members: (1..=3).map(member).collect(),
            ..ClusterStatus::default()
        }
    }

    fn vitals(cluster: &mut ClusterStatus, id: usize) -> &mut Vitals {
        cluster.members[id - 1].vitals.as_mut().unwrap()
    }

    /// Applies `change` to a healthy cluster, and returns the alarms that result.
    fn alarms(change: impl FnOnce(&mut ClusterStatus)) -> Vec<String> {
        let mut cluster = cluster();
        change(&mut cluster);
        let alarms = run_checks(&cluster, NOW, |_| None).into_iter().map(|it| it.to_alarm());
        alarms
            .map(|it| format!("{} {}: {}", it.name, it.node.unwrap_or_default(), it.detail))
            .collect()
    }

    #[test]
    fn an_unreachable_member_is_reported_as_down_only_if_no_node_receives_its_messages() {
        let unreachable = |is_heard| {
            alarms(|cluster| {
                cluster.members[2].report = None;
                for from in [1, 2] {
                    let link = Link { state: LinkState::Blocked, round_trip: None, is_heard };
                    vitals(cluster, from).links.insert(3, link);
                }
            })
        };
        assert_eq!(unreachable(false), ["member_down n3: no response at host3:7410"]);
        let blocked = "link_blocked n3: it runs, but n1 and n2 cannot call it at host3:7410";
        assert_eq!(unreachable(true), [blocked]);
    }

    #[test]
    fn a_link_that_drops_large_packets_raises_an_mtu_alarm_naming_sender_and_receiver() {
        let lost = alarms(|cluster| {
            vitals(cluster, 2).links.get_mut(&3).unwrap().state = LinkState::DropsLargePackets;
        });
        assert_eq!(lost, ["link_mtu n3: small packets from n2 reach it, but large packets do not"]);
    }

    #[test]
    fn a_stalled_leader_or_a_lagging_member_raises_an_alarm() {
        assert!(alarms(|_| ()).is_empty());
        let stalled = alarms(|cluster| vitals(cluster, 2).is_stalled = true);
        assert_eq!(stalled, ["no_quorum : n2 leads, but cannot commit"]);
        let catching_up = alarms(|cluster| {
            vitals(cluster, 2).committed = 6000;
            vitals(cluster, 3).is_ready = false;
        });
        assert_eq!(catching_up, ["member_behind n3: it is not ready, and 6000 entries behind"]);
    }

    #[test]
    fn the_leader_changes_alarm_counts_only_elections_of_the_last_ten_minutes() {
        let with_first = |ago_ms: i64, is_transfer| {
            let election = LeaderChange {
                at: NOW,
                leader: String::new(),
                term: 0,
                is_transfer: false,
                was_missed: false,
            };
            let first = LeaderChange { at: NOW.plus(-ago_ms), is_transfer, ..election.clone() };
            let missed = LeaderChange { was_missed: true, ..election.clone() };
            let changes = [first, missed, election.clone(), election];
            alarms(|cluster| cluster.leader_changes = changes.into())
        };
        assert_eq!(with_first(599_999, false), ["leader_changes : 3 elections in 10 minutes"]);
        assert!(with_first(600_000, false).is_empty() && with_first(0, true).is_empty());
    }
}
