//! Statistics on how a fault affected buyers. They are reported whatever the verdict.

use std::collections::BTreeSet;
use std::time::Duration;

use super::timeline::{Fault, Request, Timeline};
use crate::judge::check::availability::seconds;

/// Returns report lines on failed purchases, pauses in sales, elections and the course of the
/// fault.
pub(super) fn all(timeline: &Timeline<'_>) -> Vec<String> {
    let mut figures = vec![failures(timeline), pauses(timeline)];
    figures.push(format!("elections: {}", timeline.elections().len()));
    figures.extend(timeline.fault.as_ref().and_then(|fault| course(timeline, fault)));
    figures
}

/// Returns a report line that counts the purchases that failed at a ready node.
fn failures(timeline: &Timeline<'_>) -> String {
    let keys = |counts: &dyn Fn(&Request<'_>) -> bool| {
        let purchases = timeline.purchases.iter().filter(|it| counts(it));
        purchases.map(|it| it.key).collect::<BTreeSet<_>>().len()
    };
    let failed = |it: &Request<'_>| it.at_ready_node && !it.succeeded;
    format!(
        "purchases that failed at a ready node and were retried: {} of {}, {} of them at the faulty one",
        keys(&failed),
        keys(&|_| true),
        keys(&|it| failed(it) && timeline.is_faulty(it.node)),
    )
}

/// Returns a report line with the longest time without a successful purchase, in the cluster and at
/// a healthy node.
fn pauses(timeline: &Timeline<'_>) -> String {
    let nodes: BTreeSet<&str> = timeline.purchases.iter().map(|it| it.node).collect();
    let at = |node: &str| longest_pause(timeline.purchases.iter().filter(|it| it.node == node));
    let healthy = nodes.into_iter().filter(|node| !timeline.is_faulty(node)).map(at).max();
    format!(
        "longest time without a successful purchase: {} in the cluster, {} at a healthy node",
        seconds(longest_pause(timeline.purchases.iter())),
        seconds(healthy.unwrap_or_default()),
    )
}

/// Returns the longest time in which purchases were attempted and none succeeded.
fn longest_pause<'p>(purchases: impl Iterator<Item = &'p Request<'p>>) -> Duration {
    let mut purchases: Vec<_> = purchases.collect();
    purchases.sort_by_key(|it| it.to);
    let mut longest = Duration::ZERO;
    let mut last_success = Duration::ZERO;
    for purchase in &purchases {
        let open = purchases.iter().skip_while(|it| it.to <= last_success);
        let first_try = open.map(|it| it.from).min().unwrap_or(purchase.from);
        longest = longest.max(purchase.to.saturating_sub(first_try.max(last_success)));
        if purchase.succeeded {
            last_success = purchase.to;
        }
    }
    longest
}

/// Returns a report line with the times of what followed a fault, such as a new leader or a change
/// of readiness. Returns `None` unless the fault hit a single node.
fn course(timeline: &Timeline<'_>, fault: &Fault) -> Option<String> {
    let node = fault.node.as_deref()?;
    let mut steps = vec![(fault.to, "nemesis done".to_owned())];
    steps.extend(fault.in_place.map(|at| (at, "started again".to_owned())));
    let known = timeline.probes.iter().filter_map(|(_, it)| timeline.knew_new_leader(&it.node));
    steps.extend(known.min().map(|at| (at, "new leader".to_owned())));
    let mut ready = true;
    for (at, probe) in timeline.probes_of(node).filter(|(at, _)| *at >= fault.from) {
        if std::mem::replace(&mut ready, probe.ready) != probe.ready {
            steps.push((*at, format!("{node} {}", if ready { "ready" } else { "not ready" })));
        }
    }
    steps.sort();
    let step = |(at, what): &(Duration, String)| {
        format!("{what} {}", seconds(at.saturating_sub(fault.from)))
    };
    let steps: Vec<_> = steps.iter().map(step).collect();
    Some(format!("after the fault of {node} began: {}", steps.join(", ")))
}
