//! Tests of the checkers for the nodes' data, logs and responses, and for cluster recovery.

use firstcome_jepsen::record::node_log::Line;
use firstcome_jepsen::record::run_event::{
    NODE_EXITED, NOT_RECOVERED, RECOVERED, STILL_OPEN, UNEXPECTED,
};
use serde_json::json;

use super::fixture::*;
use super::{Case, False, True, Unknown, check};

const CONVERGENCE: &[Case] = &[
    (|run| run.dumps[1].hash = Some("cd".into()), False, &["40", "n1", "ab", "n2", "cd"]),
    (|run| run.dumps[1].hash = None, Unknown, &["2 of 3"]),
    (|run| run.dumps[1].revision = 41, Unknown, &["3 of 3"]),
    (|run| run.dumps[2].orders[0].status = "canceled".into(), False, &["n1", "n3", "orders"]),
    (|run| run.dumps[2].orders.reverse(), True, &[]),
    (|run| run.dumps[2].pools.clear(), False, &["n1", "n3", "stock"]),
    (|run| run.inspected[0].wrong = Some("S1".into()), False, &["n1", "S1"]),
    (
        |run| {
            run.inspected[0].revision = None;
            run.inspected[0].unread = Some("no file".into());
        },
        Unknown,
        &["n1", "no file"],
    ),
    (|run| run.inspected[0].stored = Some("cd".into()), False, &["n1", "cd", "ab"]),
    (
        |run| {
            run.inspected[0].stored = Some("cd".into());
            run.inspected[0].recomputed = Some("cd".into());
        },
        False,
        &["n3", "ab", "n1", "cd"],
    ),
    (|run| drop(run.inspected.pop()), Unknown, &["2 of 3"]),
    (
        |run| {
            run.inspected.clear();
            run.metadata.binary.clear();
        },
        True,
        &[],
    ),
    (
        |run| {
            run.inspected[0].wrong = Some("S1".into());
            run.record_event("disk", json!({"mode": "flip", "node": "n1"}));
        },
        True,
        &["n1"],
    ),
    (
        |run| {
            run.inspected[0].wrong = Some("S1".into());
            run.record_event("disk", json!({"mode": "flip", "node": "n2"}));
        },
        False,
        &["n1", "S1"],
    ),
];

const RECOVERY: &[Case] = &[
    (|run| run.remove_lines(RECOVERED), Unknown, &[]),
    (|run| run.record_event(NOT_RECOVERED, json!("n2")), False, &["n2"]),
    (|run| run.record_event(UNEXPECTED, json!("n2")), False, &["n2"]),
    (|run| run.record_event(NODE_EXITED, json!({"code": 1})), False, &["code"]),
    (|run| run.record_event(NODE_EXITED, json!({"code": 1, "explained": false})), False, &["code"]),
    (|run| run.record_event(NODE_EXITED, json!({"code": 1, "explained": true})), True, &[]),
    (|run| run.record_event(STILL_OPEN, "after 60s"), Unknown, &["60s"]),
];

const CONTRACT: &[Case] = &[
    (
        |run| {
            run.last_answer_is(json!({"breach": "500 without a body"}));
        },
        False,
        &["500 without a body"],
    ),
    (|run| run.last_answer_is(json!({"error": "reset"})), True, &[]),
];

const LOG_SCAN: &[Case] = &[
    (|run| run.logs.logs = 0, Unknown, &[]),
    (
        |run| {
            run.logs.logs = 0;
            run.metadata.binary.clear();
        },
        True,
        &[],
    ),
    (
        |run| run.logs.alarms.push(alarm("n1", "is damaged", None)),
        False,
        &["n1", "7", "is damaged"],
    ),
    (
        |run| {
            run.logs.alarms.push(alarm("n1", "is damaged", None));
            run.record_event("disk", json!({"mode": "flip", "node": "n1"}));
        },
        True,
        &["1"],
    ),
    (
        |run| {
            run.logs.alarms.push(alarm("n1", "a Panic", None));
            run.record_event("disk", json!({"mode": "flip", "node": "n1"}));
        },
        False,
        &["n1", "7", "a Panic"],
    ),
    (
        |run| {
            run.logs.alarms.push(alarm("n1", "a Panic", None));
            run.record_event("failpoint", json!({"mode": "panic", "nodes": ["n2", "n1"]}));
        },
        True,
        &["1"],
    ),
    (
        |run| {
            run.logs.alarms.push(alarm("n1", "a Panic", None));
            run.record_event("failpoint", json!({"mode": "panic", "nodes": ["n2", "n3"]}));
        },
        False,
        &["n1", "7", "a Panic"],
    ),
    // An injected fault excuses the log lines that it causes. Damage may be logged from 5 s before
    // the fault until 5 s after it, but no earlier or later.
    (|run| panics(run, "bug: failpoint log.append"), True, &["1"]),
    (|run| panics(run, "bug: index out of bounds"), False, &["bug: index out of bounds"]),
    (|run| damaged_before(run, 5_000), True, &["1"]),
    (|run| damaged_before(run, 5_001), False, &["n1", "7", "is damaged"]),
    (|run| damaged_at(run, 4_999), False, &["n1", "7", "is damaged"]),
    (|run| damaged_at(run, 12_000), True, &["1"]),
    (|run| damaged_at(run, 25_000), True, &["1"]),
    (|run| damaged_at(run, 25_001), False, &["n1", "7", "is damaged"]),
];

fn alarm(node: &str, text: &str, at_ms: Option<u64>) -> Line {
    Line { node: node.into(), number: 7, at_ms, text: text.into() }
}

/// Adds a failpoint fault that makes n1 panic, and the line `said` to the log of n1.
fn panics(run: &mut Run, said: &str) {
    run.record_event("failpoint", json!({"mode": "panic", "node": "n1"}));
    run.logs.alarms.push(alarm("n1", said, None));
}

/// Adds a bit-flip fault at 10 s, on a node that logged damage `ms` milliseconds before that.
fn damaged_before(run: &mut Run, ms: u64) {
    run.record_event("disk", json!({"mode": "flip", "node": "n1"}));
    run.last()["t"] = json!(10_000 * MS);
    let at = run.metadata.started_unix_ms + 10_000 - ms;
    run.logs.alarms.push(alarm("n1", "is damaged", Some(at)));
}

/// Adds a bit-flip fault from 10 s to 20 s, on a node that logged damage `ms` into the run.
fn damaged_at(run: &mut Run, ms: u64) {
    for (phase, at) in [("begin", 10_000), ("end", 20_000)] {
        run.record_event(
            "disk",
            json!({"mode": "flip", "node": "n1", "number": 3, "phase": phase}),
        );
        run.last()["t"] = json!(at * MS);
    }
    let at = run.metadata.started_unix_ms + ms;
    run.logs.alarms.push(alarm("n1", "is damaged", Some(at)));
}

#[test]
fn nodes_at_the_same_revision_must_have_the_same_state() {
    check("convergence", CONVERGENCE);
}

#[test]
fn a_cluster_that_does_not_recover_after_its_faults_are_healed_fails_the_check() {
    check("recovery", RECOVERY);
}

#[test]
fn a_response_that_violates_the_api_contract_fails_the_check() {
    check("contract", CONTRACT);
}

#[test]
fn a_node_log_line_about_damaged_data_fails_the_check_unless_an_injected_fault_explains_it() {
    check("log_scan", LOG_SCAN);
}
