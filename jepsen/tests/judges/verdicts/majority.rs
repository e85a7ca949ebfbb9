//! The checker `availability` in runs with steady buyers: a healthy majority keeps selling.

use firstcome_jepsen::record::probe::{PROBE, Probe};
use firstcome_jepsen::record::purchase::PURCHASE;
use firstcome_jepsen::record::run_event::RECOVERED;
use serde_json::json;

use super::availability::event_at;
use super::fixture::*;
use super::{Case, False, True, Unknown, check_from};

const NODES: [&str; 3] = ["n1", "n2", "n3"];

/// Builds a run of 40 s without faults, in which each node sells once a second.
fn steady() -> Run {
    let mut run = Run::correct();
    run.lines.clear();
    run.metadata.steady_product = Some("prd_1".into());
    for node in NODES {
        probe(&mut run, 0, node, &NODES);
        for second in 1..40 {
            event_at(&mut run, second * 1000, PURCHASE, json!({"node": node}));
        }
    }
    event_at(&mut run, 40_000, RECOVERED, json!({}));
    run
}

/// Adds a probe at which a node lists these voters. With none, it does not answer.
fn probe(run: &mut Run, second: u64, node: &str, voters: &[&str]) {
    let voters = voters.iter().map(|it| (*it).to_owned()).collect();
    let probe = Probe { node: node.into(), voters, ..Probe::default() };
    event_at(run, second * 1000, PROBE, json!(probe));
}

/// Removes the purchases at `nodes` strictly between second `from` and second `to`.
fn stall(run: &mut Run, nodes: &[&str], from: u64, to: u64) {
    run.lines.retain(|line| {
        let second = line["t"].as_u64().unwrap() / MS / 1000;
        let is_of_nodes = nodes.iter().any(|node| line["value"]["node"] == *node);
        !(line["f"] == PURCHASE && is_of_nodes && from < second && second < to)
    });
}

/// Adds a fault of `nodes` from second `from` to second `to`. `from` is also the fault's number.
fn fault(run: &mut Run, kind: &str, nodes: &[&str], from: u64, to: u64) {
    for (second, phase) in [(from, "begin"), (to, "end")] {
        event_at(run, second * 1000, kind, json!({"phase": phase, "number": from, "nodes": nodes}));
    }
}

/// Adds a fault of n3 from 10 s to second `lasts_until`. No node sells between 10 s and second
/// `until`.
fn stalls_after(run: &mut Run, kind: &str, lasts_until: u64, until: u64) {
    fault(run, kind, &["n3"], 10, lasts_until);
    stall(run, &NODES, 10, until);
}

/// Stops n3 for almost the whole run, and kills n2 from 10 s to 14 s. n2 has reopened its data
/// directory at second `opens`, and sales resume at second `sells`.
fn restart_beside_a_dead_node(run: &mut Run, opens: u64, sells: u64) {
    fault(run, "stop", &["n3"], 2, 39);
    stall(run, &["n3"], 2, 40);
    fault(run, "kill", &["n2"], 10, 14);
    probe(run, 10, "n2", &[]);
    probe(run, opens, "n2", &NODES);
    stall(run, &NODES, 10, sells);
}

/// Cuts these links from 10 s to 30 s, in which `stalled` sell nothing.
fn partition(run: &mut Run, links: &[&str], stalled: &[&str]) {
    fault(run, "partition", &NODES, 10, 30);
    event_at(run, 10_001, "partition_begun", json!({"number": 10, "done": {"cut": links}}));
    stall(run, stalled, 10, 30);
}

/// Makes two spares voters from 10 s on, and kills n3, so that no purchase succeeds any more.
fn two_of_five(run: &mut Run) {
    for node in NODES {
        probe(run, 10, node, &["n1", "n2", "n3", "n4", "n5"]);
    }
    stalls_after(run, "kill", 40, 40);
}

const CASES: &[Case] = &[
    (|_| (), True, &["1.0 s"]),
    (|run| stall(run, &["n2"], 10, 15), True, &["5.0 s"]),
    (|run| stall(run, &["n2"], 10, 16), False, &["n2", "10.0 s", "16.0 s"]),
    (|run| stall(run, &["n2"], 30, 99), False, &["n2", "30.0 s", "40.0 s"]),
    // A crash is detected at once. A pause is only detected by a timeout, unless it ends earlier.
    (|run| stalls_after(run, "kill", 30, 15), True, &["5.0 s"]),
    (|run| stalls_after(run, "kill", 30, 16), False, &["n1", "16.0 s"]),
    (|run| stalls_after(run, "pause", 30, 20), True, &["10.0 s"]),
    (|run| stalls_after(run, "pause", 30, 21), False, &["n1", "21.0 s"]),
    (|run| stalls_after(run, "pause", 12, 17), True, &["7.0 s"]),
    (|run| stalls_after(run, "pause", 12, 18), False, &["n1", "18.0 s"]),
    // The time counts from when the last node of the majority has opened its data.
    (|run| restart_beside_a_dead_node(run, 15, 16), True, &["back: 1", "2.0 s"]),
    (|run| restart_beside_a_dead_node(run, 15, 24), False, &["n1", "15.0 s", "24.0 s"]),
    (|run| restart_beside_a_dead_node(run, 22, 24), True, &["back: 1", "10.0 s"]),
    // Nothing is promised to a node that is cut off, but a node that reaches one other must sell.
    (|run| partition(run, &["n1->n2", "n1->n3"], &["n1"]), True, &["1.0 s"]),
    (|run| partition(run, &["n1->n2", "n1->n3"], &["n2"]), False, &["n2"]),
    (|run| partition(run, &["n1->n2"], &["n1"]), False, &["n1"]),
    (|run| partition(run, &["n1->n2", "n1->n3", "n3->n2"], &NODES), True, &["1.0 s"]),
    (two_of_five, True, &["1.0 s"]),
    (|run| run.remove_lines(PROBE), Unknown, &["no healthy majority"]),
];

#[test]
fn a_node_in_a_healthy_majority_that_accepts_no_order_for_too_long_fails_the_check() {
    check_from(steady, "availability", CASES);
}
