//! The checkers `availability` and `pages`, which judge service during a fault of distant hosts.

use firstcome_jepsen::record::probe::{PROBE, Probe};
use firstcome_jepsen::record::run_event::RECOVERED;
use firstcome_jepsen::record::visit::{VISIT, Visit};
use serde_json::{Value, json};

use super::fixture::*;
use super::{Case, False, True, Unknown, check_from};

/// Builds a valid run in which the leader, n1, vanishes from 10 s to 25 s. Its successor is known
/// at 11.5 s.
fn failover() -> Run {
    let mut run = Run::correct();
    run.lines.clear();
    for node in ["n1", "n2", "n3"] {
        probe(&mut run, 0, node, true, (1, "n1"));
    }
    fault(&mut run);
    probe(&mut run, 11_500, "n2", true, (2, "n2"));
    probe(&mut run, 11_500, "n3", true, (2, "n2"));
    probe(&mut run, 12_000, "n1", false, (1, "n1"));
    request(&mut run, "order", "n1", (1_000, 1_100), "ok");
    request(&mut run, "order", "n3", (10_100, 11_700), "ok");
    request(&mut run, "order", "n3", (20_000, 20_100), "ok");
    event_at(&mut run, 28_000, RECOVERED, Value::Null);
    run
}

/// Adds a `vanish` fault of n1 from 10 s to 25 s to the run.
fn fault(run: &mut Run) {
    run.metadata.nemesis = "vanish".into();
    event_at(run, 10_000, "vanish", json!({"phase": "begin", "nodes": ["n1"]}));
    event_at(run, 25_000, "vanish", json!({"phase": "end", "nodes": ["n1"]}));
}

/// Relabels the run's `vanish` fault as a fault of `nemesis`.
fn rename(run: &mut Run, nemesis: &str) {
    run.metadata.nemesis = nemesis.into();
    for line in run.lines.iter_mut().filter(|line| line["f"] == "vanish") {
        line["f"] = json!(nemesis);
    }
}

/// Inserts `line` into the run's history at the time `ms`.
fn insert(run: &mut Run, ms: u64, mut line: Value) {
    line["t"] = json!(ms * MS);
    run.lines.push(line);
    run.lines.sort_by_key(|line| line["t"].as_u64());
}

/// Adds a nemesis event named `f` to the history at the time `ms`.
pub(super) fn event_at(run: &mut Run, ms: u64, f: &str, value: Value) {
    let mut line = json!({"p": "nemesis", "type": "info", "f": f});
    line["value"] = value;
    insert(run, ms, line);
}

/// Adds the result of probing `node` to the history at the time `ms`.
fn probe(run: &mut Run, ms: u64, node: &str, ready: bool, (term, leader): (u64, &str)) {
    let leader = Some(leader.into());
    let probe = Probe { node: node.into(), ready, term, leader, voters: Vec::new() };
    event_at(run, ms, PROBE, json!(probe));
}

/// Adds a request of the kind `f` to the history, with its start and end in ms. `end` is its
/// result: `ok`, `fail` or `info`.
fn request(run: &mut Run, f: &str, node: &str, (from, to): (u64, u64), end: &str) {
    let (asked, told) = match f {
        "order" => (buys("usr_a"), ordered("ord_a")),
        _ => (json!({"order": "ord_a"}), json!({"status": "payment_pending"})),
    };
    let line = |kind: &str, value: Value| {
        json!({"p": from, "type": kind, "f": f, "key": format!("k-{from}"), "node": node,
            "pool": "sal_1", "value": value, "rev": from})
    };
    insert(run, from, line("invoke", asked));
    insert(run, to, line(end, told));
}

/// Adds probes that show both surviving nodes as not ready between `from` and `to`, in ms.
fn nobody_is_ready(run: &mut Run, from: u64, to: u64) {
    for node in ["n2", "n3"] {
        probe(run, from, node, false, (2, "n2"));
        probe(run, to, node, true, (2, "n2"));
    }
}

const AVAILABILITY: &[Case] = &[
    (|_| (), True, &["1.6 s in the cluster"]),
    (|run| request(run, "order", "n2", (11_500, 11_600), "ok"), True, &["1.5 s in the cluster"]),
    (|_| (), True, &["elections: 1"]),
    (|_| (), True, &["new leader 1.5 s", "n1 not ready 2.0 s"]),
    // Purchases and reads at a ready node: before, in and after the grace period.
    (|run| request(run, "order", "n2", (5_000, 5_100), "fail"), False, &["n2", "5.0 s"]),
    (|run| request(run, "order", "n2", (9_900, 10_100), "info"), True, &["1 of 4"]),
    (|run| request(run, "order", "n2", (17_999, 18_100), "fail"), True, &["1 of 4"]),
    (|run| request(run, "order", "n2", (18_000, 18_100), "fail"), False, &["n2", "18.0 s"]),
    (|run| request(run, "order", "n2", (26_000, 26_100), "info"), False, &["n2", "26.0 s"]),
    (|run| request(run, "look", "n2", (19_000, 19_100), "fail"), False, &["reads", "n2"]),
    (|run| request(run, "order", "n2", (19_000, 24_000), "ok"), True, &["0 of 4"]),
    (|run| request(run, "order", "n2", (19_000, 24_001), "ok"), False, &["n2", "19.0 s"]),
    // Nothing is promised at a node that is not ready, or after the clients are done.
    (|run| request(run, "order", "n1", (19_000, 22_000), "info"), True, &["0 of 4"]),
    (|run| request(run, "order", "n2", (29_000, 29_100), "fail"), True, &["0 of 3"]),
    // A purchase in flight during the failover must be passed on to the new leader, unless it was
    // sent to the faulty node.
    (|run| request(run, "order", "n2", (10_000, 13_000), "info"), True, &["1 of 4"]),
    (|run| request(run, "order", "n2", (11_000, 14_000), "info"), False, &["new leader", "n2"]),
    (|run| request(run, "order", "n1", (11_000, 14_000), "info"), True, &["1 of them"]),
    (|run| nobody_is_ready(run, 13_000, 17_000), True, &["elections: 1"]),
    (|run| nobody_is_ready(run, 13_000, 19_000), False, &["no node", "13.0 s", "19.0 s"]),
    (|run| nobody_is_ready(run, 22_000, 22_500), False, &["no node", "22.0 s"]),
    (|run| probe(run, 17_000, "n2", true, (3, "n3")), True, &["elections: 2"]),
    (|run| probe(run, 26_000, "n1", true, (3, "n1")), False, &["term 3", "26.0 s"]),
    (|run| probe(run, 26_000, "n1", true, (2, "n2")), True, &["n1 ready 16.0 s"]),
    (|run| rename(run, "closed_port"), True, &["elections: 1"]),
    (|run| rename(run, "blip"), False, &["term 2"]),
    (|run| rename(run, "distance"), False, &["term 2"]),
    (|run| rename(run, "slow_node"), False, &["term 2"]),
    (|run| run.lines.retain(|line| line["p"] != 20_000), Unknown, &["no purchase"]),
    (|run| run.remove_lines(PROBE), Unknown, &["no purchase"]),
];

#[test]
fn a_failed_request_to_a_ready_node_is_a_violation_except_during_or_just_after_a_fault() {
    check_from(failover, "availability", AVAILABILITY);
}

/// Builds a valid run in which one winner pays before the host of n1 vanishes, and one after.
fn drop_with_a_fault() -> Run {
    let mut run = Run::correct();
    run.lines.clear();
    fault(&mut run);
    run.each_dump(|dump| {
        for row in &mut dump.orders {
            (row.status, row.captured) = ("paid".into(), 1000);
        }
    });
    for (ms, order) in [(5_000, "ord_a"), (15_000, "ord_b")] {
        visit(&mut run, ms, "n2", |it| (it.order, it.paid) = (Some(order.into()), true));
    }
    run
}

/// Adds a buyer's visit to the history at the time `ms`. `change` fills in what the buyer saw.
fn visit(run: &mut Run, ms: u64, node: &str, change: impl FnOnce(&mut Visit)) {
    let mut visit =
        Visit { customer: "usr_x".into(), node: node.into(), came: ms * MS, ..Visit::default() };
    change(&mut visit);
    event_at(run, ms, VISIT, json!(visit));
}

const PAGES: &[Case] = &[
    (|_| (), True, &["2 winners", "2 paid", "0 error pages"]),
    (|run| visit(run, 11_000, "n3", |it| it.errors.push("503".into())), False, &["n3", "503"]),
    (|run| visit(run, 11_000, "n1", |it| it.errors.push("503".into())), True, &["0 error pages"]),
    (|run| visit(run, 11_000, "n3", |it| it.repeated_clicks = 2), True, &["2 clicks"]),
    (|run| visit(run, 11_000, "n3", |it| it.order = Some("ord_x".into())), False, &["ord_x"]),
    (|run| run.each_dump(|dump| dump.orders[1].captured = 0), False, &["ord_b"]),
    (|run| run.each_dump(|dump| dump.orders[1].status = "expired".into()), False, &["ord_b"]),
    (|run| run.lines.retain(|line| line["value"]["order"] != "ord_a"), Unknown, &["missed"]),
    (|run| run.lines.retain(|line| line["value"]["order"] != "ord_b"), Unknown, &["missed"]),
    (|run| run.dumps.clear(), Unknown, &["sold out"]),
];

#[test]
fn an_error_page_for_a_winning_buyer_fails_the_check_unless_the_node_has_a_fault() {
    check_from(drop_with_a_fault, "pages", PAGES);
}
