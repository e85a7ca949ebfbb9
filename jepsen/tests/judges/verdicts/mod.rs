//! Table-driven tests of the checkers. Each case changes one thing in a valid run, and gives the
//! expected verdict and the facts that one of the checker's notes must mention.
//!
//! Facts are ids, nodes, revisions and counts. The wording of a note is not tested.

mod accounts;
mod availability;
mod call_off;
mod closed_shop;
mod coverage;
mod draw;
mod fixture;
mod line;
mod majority;
mod nodes;
mod once;
mod outcome;
mod payments;
mod refunds;
mod restore;
mod sessions;
mod stock;
mod wgl;
mod withdrawal;
mod witness;

use Verdict::{False, True, Unknown};
use firstcome_jepsen::judge::check::{CHECKERS, Checker, RunMetadata, Verdict};
use fixture::{Run, stock as balances};
use serde_json::{Value, json};

/// A change to the run, the expected verdict, and the facts that one note must name. A fact that
/// starts with `!` must not be named. A true finding without facts has no notes at all.
type Case = (fn(&mut Run), Verdict, &'static [&'static str]);

/// Checks every case with this checker.
#[track_caller]
fn check(checker: &str, cases: &[Case]) {
    check_from(Run::correct, checker, cases);
}

/// Applies each case's change to a fresh run from `correct`, and asserts that `checker` gives the
/// expected verdict and notes.
#[track_caller]
fn check_from(correct: fn() -> Run, checker: &str, cases: &[Case]) {
    for (at, (change, verdict, facts)) in cases.iter().enumerate() {
        let mut run = correct();
        change(&mut run);
        let finding = run.finding(checker);
        let place = format!("case {at} of {checker}, {facts:?}: {finding:?}");
        assert_eq!(finding.verdict, *verdict, "{place}");
        if *verdict == True && facts.is_empty() {
            assert!(finding.notes.is_empty(), "{place}");
            continue;
        }
        let names = |note: &String, fact: &&str| match fact.strip_prefix('!') {
            Some(other) => !note.contains(other),
            None => note.contains(*fact),
        };
        let names_all = |note: &String| facts.iter().all(|fact| names(note, fact));
        assert!(finding.notes.iter().any(names_all), "{place}");
    }
}

#[test]
fn a_correct_run_passes_every_applicable_checker() {
    let run = Run::correct();
    let others = [
        &accounts::CHECKERS[..],
        &["payments", "refunds", "call_off", "limit", "line", "draw", "restore", "closed_shop"],
        &["withdrawal", "other_shop", "availability", "pages", "coverage"],
    ]
    .concat();
    let applies = |c: &&Checker| !others.contains(&c.name);
    for checker in CHECKERS.iter().filter(applies) {
        let finding = run.finding(checker.name);
        assert_eq!(finding.verdict, True, "{finding:?}");
        assert!(finding.checked > 0, "{finding:?}");
    }
}

#[test]
fn each_workload_selects_exactly_the_expected_checkers() {
    let asked = |workload: &str| -> Vec<&str> {
        let test = RunMetadata { workload: workload.into(), ..RunMetadata::default() };
        CHECKERS.iter().filter(|c| (c.applies)(&test)).map(|c| c.name).collect()
    };
    let always = ["convergence", "recovery", "contract", "log_scan", "coverage"];
    let trades = ["witness", "wgl", "once"];
    let sells = ["oversell", "undersell", "conservation"];
    for (workload, more) in [
        ("accounts", &[][..]),
        ("payments", &[]),
        ("call_off", &["conservation"]),
        ("withdrawal", &["conservation"]),
        ("other_shop", &["conservation"]),
        ("waitlist", &[]),
        ("variants", &sells),
        ("draw", &sells),
        ("register", &[]),
        ("clicks", &["oversell", "conservation"]),
        ("pages", &["conservation"]),
        ("flash_sale", &sells),
        ("order_set", &["oversell", "undersell", "conservation", "set_full"]),
        ("cold_start", &["oversell", "undersell", "conservation", "set_full"]),
        ("sessions", &["oversell", "undersell", "conservation", "session"]),
    ] {
        let kind: &[&str] = match workload {
            "accounts" => &accounts::CHECKERS,
            "payments" => &["payments", "refunds"],
            "call_off" => &["payments", "call_off"],
            "withdrawal" => &["payments", "withdrawal"],
            "other_shop" => &["other_shop"],
            "waitlist" => &["line"],
            "variants" => &["once", "limit", "line"],
            "draw" => &["once", "draw"],
            "clicks" => &["witness", "once"],
            "pages" => &["pages"],
            _ => &trades,
        };
        let mut expected: Vec<&str> = always.iter().chain(kind).chain(more).copied().collect();
        let mut found = asked(workload);
        expected.sort_unstable();
        found.sort_unstable();
        assert_eq!(found, expected, "{workload}");
    }
    let test =
        RunMetadata { workload: "clicks".into(), network: "wan".into(), ..RunMetadata::default() };
    assert!(CHECKERS.iter().any(|c| c.name == "availability" && (c.applies)(&test)));
    // Holds expire in these workloads, so the linearizability search cannot check them.
    for workload in ["conservation", "deadline"] {
        assert!(!asked(workload).contains(&"wgl"), "{workload}");
    }
}

#[test]
fn a_checker_failure_is_timestamped_with_the_offending_write_not_with_an_earlier_read() {
    let mut run = Run::correct();
    // Put a read of the same revision before the write. The checker must not blame the read.
    run.lines[2]["f"] = json!("stock");
    run.lines[3]["f"] = json!("stock");
    run.lines[3]["value"] = balances(2, [2, 0, 0, 0]);
    run.lines[3]["rev"] = json!(12);
    run.each_dump(|dump| {
        dump.orders[0].customer = "usr_b".into();
        dump.ledger.as_mut().unwrap()[0].quantity = 1;
    });
    let finding = run.finding("conservation");
    assert_eq!(finding.verdict, False);
    let asked = run.lines.iter().find(|line| line["key"] == "k-2").unwrap();
    assert_eq!(json!(finding.first_at), asked["t"], "{finding:?}");
}

#[test]
fn reading_a_history_fails_if_it_contains_an_unknown_operation_type() {
    let mut run = Run::correct();
    run.keyed(90, "time", "", Value::Null, json!({"now": "2026-01-01T00:00:00.000Z"}), 30);
    run.evidence();
    run.keyed(90, "dance", "", Value::Null, Value::Null, 30);
    assert!(run.read().is_err());
}
