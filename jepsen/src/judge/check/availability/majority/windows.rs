//! Finds the windows of a run: the intervals in which a majority of the nodes was healthy and
//! connected.
//!
//! A group of nodes has a window while no fault hits it, each of its nodes has opened its data and
//! ports, and each of them lists the group as a majority of the voters. Readiness and leadership
//! play no part, because they are what is being judged.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::faults::Fault;
use crate::record::probe::Probe;

/// A time in which the same nodes were a healthy majority.
pub(super) struct Window<'p> {
    pub(super) nodes: Vec<&'p str>,
    pub(super) from: Duration,
    pub(super) to: Duration,
}

/// Returns the windows of every group of nodes until `end`. Those of different groups may overlap.
pub(super) fn all<'p>(
    probes: &'p [(Duration, Probe)],
    faults: &[Fault],
    end: Duration,
) -> Vec<Window<'p>> {
    let mut changes: BTreeSet<Duration> = probes.iter().map(|(at, _)| *at).collect();
    changes.extend(faults.iter().flat_map(|fault| [fault.from, fault.to]));

    let names: BTreeSet<&str> = probes.iter().map(|(_, probe)| probe.node.as_str()).collect();
    let mut windows = Vec::new();
    for nodes in groups(&names) {
        let mut latest = BTreeMap::new();
        let mut unread = probes.iter().peekable();
        let mut open_since = None;
        for &at in changes.range(..end) {
            while let Some((_, probe)) = unread.next_if(|(seen_at, _)| *seen_at <= at) {
                latest.insert(probe.node.as_str(), probe);
            }
            let is_hit = faults.iter().any(|fault| fault.hits(&nodes, at));
            if !is_hit && is_running_majority(&nodes, &latest) {
                open_since.get_or_insert(at);
            } else if let Some(from) = open_since.take() {
                windows.push(Window { nodes: nodes.clone(), from, to: at });
            }
        }
        if let Some(from) = open_since {
            windows.push(Window { nodes, from, to: end });
        }
    }
    windows.sort_by_key(|window| window.from);
    windows
}

/// Returns every non-empty subset of the nodes.
fn groups<'p>(nodes: &BTreeSet<&'p str>) -> Vec<Vec<&'p str>> {
    let mut groups: Vec<Vec<&str>> = Vec::new();
    for &node in nodes {
        for mut group in groups.clone() {
            group.push(node);
            groups.push(group);
        }
        groups.push(vec![node]);
    }
    groups
}

/// Returns whether each node of a group answered its `latest` probe, and listed the group as a
/// majority of the voters.
fn is_running_majority(group: &[&str], latest: &BTreeMap<&str, &Probe>) -> bool {
    let agrees = |probe: &&Probe| {
        let is_voter = |node: &&str| probe.voters.iter().any(|voter| voter == node);
        group.iter().all(is_voter) && group.len() * 2 > probe.voters.len()
    };
    group.iter().all(|node| latest.get(node).is_some_and(agrees))
}
