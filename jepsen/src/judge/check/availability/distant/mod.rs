//! Availability on distant hosts, where a run has one fault and the workload `clicks`.
//!
//! - A purchase at a node that says it is ready succeeds within [`BOUND`], at the first attempt. So
//!   does the read of its order.
//! - Some node is ready.
//! - There is no election.
//!
//! A fault suspends all three rules for its [grace period](grace), in which buyers retry with their
//! keys. Even then, a purchase must not keep waiting for the old leader once its node knows the new
//! one.

mod figures;
mod timeline;

use std::time::Duration;

use self::timeline::{Request, Timeline};
use super::{BOUND, nanoseconds, seconds};
use crate::judge::check::{Evidence, Finding};

/// Once a node knows the new leader, purchases there that were waiting for the old leader may still
/// fail for this long.
const FOLLOW: Duration = Duration::from_millis(1_500);

/// Returns the grace period: how long the cluster may take to recover from this nemesis's fault.
fn grace(nemesis: &str) -> Duration {
    Duration::from_secs(match nemesis {
        "distance" | "blip" => 0,
        // Enough for the probe to see that the node was killed. Its restart gets no grace period.
        "slow_node" => 1,
        // The leader must notice and step down, and the others must elect a new one.
        _ => 8,
    })
}

/// Judges the run.
pub(super) fn check(evidence: &Evidence, finding: &mut Finding) {
    let timeline = Timeline::of(evidence, grace(&evidence.metadata.nemesis));
    for figure in figures::all(&timeline) {
        finding.note(figure);
    }
    ready_nodes_serve(&timeline, finding);
    purchases_follow_the_leader(&timeline, finding);
    some_node_is_ready(&timeline, finding);
    no_needless_election(&timeline, finding);
}

/// Checks that requests to ready nodes succeeded within `BOUND`, except in the grace period. The
/// verdict is unknown if no such purchase was made during the fault.
fn ready_nodes_serve(timeline: &Timeline<'_>, finding: &mut Finding) {
    let is_promised = |it: &&Request<'_>| it.at_ready_node && !timeline.is_in_grace(it.from, it.to);
    let has_failed = |it: &&Request<'_>| !it.succeeded || it.to.saturating_sub(it.from) > BOUND;
    for (name, requests) in [("purchases", &timeline.purchases), ("reads", &timeline.reads)] {
        let promised = || requests.iter().filter(is_promised);
        finding.checked += promised().count() as u64;
        let what = format!("{name} at a node that said it was ready failed or took over {BOUND:?}");
        report(&promised().filter(has_failed).collect::<Vec<_>>(), &what, finding);
    }
    let is_under_fault =
        |at| timeline.fault.as_ref().is_some_and(|fault| (fault.from..fault.to).contains(&at));
    if !timeline.purchases.iter().filter(is_promised).any(|it| is_under_fault(it.from)) {
        finding
            .unknown("no purchase went to a ready node during the fault, after its grace period");
    }
}

/// Reports in-flight purchases that failed more than `FOLLOW` after their healthy node had learned
/// of the new leader.
fn purchases_follow_the_leader(timeline: &Timeline<'_>, finding: &mut Finding) {
    let is_stuck = |it: &&Request<'_>| {
        if it.succeeded || timeline.is_faulty(it.node) {
            return false;
        }
        let known = timeline.knew_new_leader(it.node);
        known.is_some_and(|known| it.from < known && it.to > known + FOLLOW)
    };
    let what =
        format!("purchases in flight failed over {FOLLOW:?} after their node knew the new leader");
    report(&timeline.purchases.iter().filter(is_stuck).collect::<Vec<_>>(), &what, finding);
}

/// Adds one violation to `finding` that counts the `wrong` requests and names the first, if there
/// are any.
fn report(wrong: &[&Request<'_>], what: &str, finding: &mut Finding) {
    let Some(Request { node, from, .. }) = wrong.first() else { return };
    let count = wrong.len();
    let at = seconds(*from);
    let note = format!("{count} {what}; the first went to {node} at {at}");
    finding.wrong_at(nanoseconds(*from), note);
}

/// Reports a violation if no node was ready at some time outside the grace period.
fn some_node_is_ready(timeline: &Timeline<'_>, finding: &mut Finding) {
    let mut outages = timeline.outages().into_iter();
    let is_excused = |from, to| timeline.is_in_grace(from, from) && timeline.is_in_grace(to, to);
    if let Some((from, to)) = outages.find(|(from, to)| !is_excused(*from, *to)) {
        let note = format!("no node was ready from {} to {}", seconds(from), seconds(to));
        finding.wrong_at(nanoseconds(from), note);
    }
}

/// Reports a violation if there was an election outside the grace period.
fn no_needless_election(timeline: &Timeline<'_>, finding: &mut Finding) {
    let mut needless = timeline.elections();
    needless.retain(|(at, _)| !timeline.is_in_grace(*at, *at));
    if let Some((at, term)) = needless.first() {
        let count = needless.len();
        let when = seconds(*at);
        let note = format!("{count} needless elections; the first is of term {term}, at {when}");
        finding.wrong_at(nanoseconds(*at), note);
    }
}
