//! Checks that purchases keep succeeding while a majority of the nodes is healthy and connected.
//! Each node has a steady buyer, who buys there throughout the run.
//!
//! At a node of that majority, at most [`BOUND`] may pass without a successful purchase. A fault on
//! another node may hit the leader, so it restarts that timer. The limit is then [`SILENCE_BOUND`]
//! if the nodes may need a timeout to detect the fault.

mod faults;
mod windows;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use self::faults::Fault;
use self::windows::Window;
use super::{BOUND, end_of_load, nanoseconds, probes, seconds, time};
use crate::judge::check::Finding;
use crate::record::history::History;
use crate::record::purchase::PURCHASE;

/// The time limit after a fault that only a timeout detects. The product promises 8 s; the rest is
/// for a busy machine.
const SILENCE_BOUND: Duration = Duration::from_secs(10);

/// The times of the successful purchases at each node, in order.
struct Purchases<'h>(BTreeMap<&'h str, Vec<Duration>>);

impl<'h> Purchases<'h> {
    fn of(history: &'h History) -> Self {
        let mut by_node: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for event in history.faults.iter().filter(|it| it.f == PURCHASE) {
            let node = event.value["node"].as_str().unwrap_or_default();
            by_node.entry(node).or_default().push(time(event));
        }
        Self(by_node)
    }

    /// Returns when the first purchase after the time `after` succeeded at a node, if one did.
    fn next(&self, node: &str, after: Duration) -> Option<Duration> {
        let times = self.0.get(node)?;
        times.get(times.partition_point(|at| *at <= after)).copied()
    }
}

/// A time within a window in which no purchase succeeded at one of its nodes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Wait<'p> {
    from: Duration,
    to: Duration,
    node: &'p str,
}

impl Wait<'_> {
    const fn length(&self) -> Duration {
        self.to.saturating_sub(self.from)
    }

    /// Returns the time by which this wait had to end. `faults` must be in the order of their start.
    fn deadline(&self, faults: &[Fault]) -> Duration {
        let mut deadline = self.from + BOUND;
        for fault in faults {
            if fault.from > deadline {
                break;
            }
            let limit = if fault.is_crash { BOUND } else { SILENCE_BOUND };
            let overcome_by = fault.from.max(self.from) + limit;
            // A healed fault no longer needs to be detected, so allow at most `BOUND` after its
            // end.
            deadline = deadline.max(overcome_by.min(fault.to + BOUND));
        }
        deadline
    }
}

/// Judges the run.
pub(super) fn check(history: &History, finding: &mut Finding) {
    let end = end_of_load(history);
    let probes = probes(history);
    let faults = Fault::all(history, end);
    let windows = windows::all(&probes, &faults, end);
    let purchases = Purchases::of(history);

    let waits: BTreeSet<Wait<'_>> = windows.iter().flat_map(|it| waits(it, &purchases)).collect();
    finding.checked = waits.len() as u64;
    let late: Vec<_> = waits.iter().filter(|wait| wait.to > wait.deadline(&faults)).collect();
    if let Some(first) = late.first() {
        let note = format!(
            "{} sold nothing from {} to {}, although it was part of a healthy majority; waits \
             that were too long: {}",
            first.node,
            seconds(first.from),
            seconds(first.to),
            late.len()
        );
        finding.wrong_at(nanoseconds(first.from), note);
    }

    let Some(longest) = waits.iter().map(Wait::length).max() else {
        // Every run begins with a healthy cluster, so the probes must have failed.
        return finding.unknown("no healthy majority was seen");
    };
    finding
        .note(format!("longest wait for a purchase at a healthy majority: {}", seconds(longest)));
    let restarts = times_to_sell_again(&faults, &windows, &purchases, end);
    if let Some(slowest) = restarts.iter().max() {
        finding.note(format!(
            "restarts that brought a majority back: {}; each of its nodes sold at most {} later",
            restarts.len(),
            seconds(*slowest)
        ));
    }
}

/// Cuts a window into waits: for each of its nodes, from one purchase to the next.
fn waits<'p>(window: &Window<'p>, purchases: &Purchases<'_>) -> Vec<Wait<'p>> {
    let mut waits = Vec::new();
    for &node in &window.nodes {
        let mut from = window.from;
        while from < window.to {
            let to = purchases.next(node, from).unwrap_or(window.to).min(window.to);
            waits.push(Wait { from, to, node });
            from = to;
        }
    }
    waits
}

/// Returns one recovery time for each restart that restored a healthy majority: the time from the
/// restart until a purchase had succeeded at every node of that majority.
fn times_to_sell_again(
    faults: &[Fault],
    windows: &[Window<'_>],
    purchases: &Purchases<'_>,
    end: Duration,
) -> Vec<Duration> {
    let mut times = Vec::new();
    for restarted in faults.iter().filter(|fault| fault.is_crash).map(|fault| fault.to) {
        let Some(next) = windows.iter().find(|window| window.to > restarted) else { continue };
        let needed_more = faults.iter().any(|it| restarted < it.to && it.to <= next.from);
        if next.from < restarted || needed_more {
            continue;
        }
        let sold = next.nodes.iter().map(|node| purchases.next(node, restarted).unwrap_or(end));
        times.extend(sold.max().map(|at| at.saturating_sub(restarted)));
    }
    times
}
