//! `firstcome event tail` while its nodes fail.

use std::process::Output;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::{Value, json};

use crate::stand_in::{StandIn, problem};
use crate::support::process::{code, run, stderr, stdout};

/// With the status 0, the response is not valid HTTP, so the client sees a broken connection.
const BROKEN: (u16, Value) = (0, Value::Null);

/// Starts a mock node that gives these responses in turn, and then repeats the last one.
fn node(responses: Vec<(u16, Value)>) -> StandIn {
    let count = AtomicUsize::new(0);
    StandIn::start(move |_| {
        responses[count.fetch_add(1, Ordering::Relaxed).min(responses.len() - 1)].clone()
    })
}

fn page_with_event(revision: u64) -> (u16, Value) {
    let event = json!({
        "object": "event", "id": "evt_1", "type": "shop.changed", "revision": revision, "offset": 0,
        "at": "2027-01-01T00:00:00.000Z", "actor": "node", "data": {},
    });
    (200, json!({ "object": "list", "data": [event], "next_cursor": format!("after{revision}") }))
}

/// Runs `firstcome event tail` against the mock nodes until it exits.
fn tail(nodes: &[&StandIn], timeout: &str) -> Output {
    let here = tempfile::tempdir().expect("a directory");
    let mut arguments = vec!["event", "tail", "--after", "0", "--token", "t", "--timeout", timeout];
    arguments.extend(nodes.iter().flat_map(|it| ["--url", it.url.as_str()]));
    run(here.path(), &arguments)
}

#[test]
fn the_event_tail_command_resumes_on_another_node_after_errors_and_exits_if_its_cursor_expired() {
    let first = node(vec![page_with_event(7), BROKEN, problem(429, "rate_limited")]);
    let second =
        node(vec![problem(503, "no_quorum"), page_with_event(8), problem(410, "cursor_expired")]);
    let output = tail(&[&first, &second], "60s");
    let printed = stdout(&output);
    let positions: Vec<_> = printed.lines().filter_map(|it| it.split_whitespace().nth(1)).collect();
    assert_eq!(positions, ["7:0", "8:0"], "{}", stderr(&output));
    assert!(stderr(&output).contains("cursor_expired"), "{}", stderr(&output));
    let asked = second.requests();
    assert_eq!(asked.len(), 3, "an expired position is not retried");
    assert!(asked[1].line.contains("cursor=after7"), "{asked:?}");
}

#[test]
fn the_event_tail_command_exits_with_the_last_error_if_an_outage_outlasts_the_timeout() {
    let only = node(vec![page_with_event(7), problem(503, "no_quorum")]);
    let output = tail(&[&only], "5s");
    assert_eq!(code(&output), 1);
    assert!(stderr(&output).contains("no_quorum"), "{}", stderr(&output));
    assert!(only.requests().len() > 2);
}

#[test]
fn the_event_tail_command_exits_without_retrying_if_its_first_request_fails() {
    let only = node(vec![BROKEN]);
    assert_eq!(code(&tail(&[&only], "60s")), 1);
    assert_eq!(only.requests().iter().filter(|it| it.line.contains("/events")).count(), 1);
}
