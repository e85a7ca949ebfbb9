//! Tests how the checker `draw` verifies published draw outcomes, on the recorded run
//! `regressions/valid/draw_outcome`. The sale has two units and four entries, each named after its
//! rank in the draw. Staff remove `wle_1` at revision 15, and cancel the winner `wle_0` at 24. The
//! order of `wle_3` expires at 25, and `wle_2` gets both units and pays at 26. Outcomes are read at
//! 22, 23 and 24, and after the sell-out at 30.

use std::path::Path;

use aws_lc_rs::signature::Ed25519KeyPair;
use firstcome_jepsen::judge::check::{Evidence, Finding, Verdict, coverage, draw};
use firstcome_jepsen::judge::model::draw as model;
use firstcome_jepsen::record::history::End;
use firstcome_jepsen::record::run_event::FINALIZED;
use serde_json::{Value, json};

use super::draw::{answer, attempt, happens};

/// The secret of the shop's key in the history.
const SEED: [u8; 32] = [7; 32];

fn judged(check: fn(&Evidence) -> Finding, change: impl FnOnce(&mut Evidence)) -> Finding {
    let place = Path::new(env!("CARGO_MANIFEST_DIR")).join("regressions/valid/draw_outcome");
    let mut run = Evidence::read(&place).expect("a run");
    change(&mut run);
    check(&Evidence::of(run.metadata, run.history, run.dumps).expect("a run"))
}

#[track_caller]
fn is_false(note: &str, change: impl FnOnce(&mut Evidence)) {
    let finding = judged(draw::check, change);
    assert_eq!(finding.verdict, Verdict::False, "{finding:?}");
    assert!(finding.notes.iter().any(|it| it.contains(note)), "{finding:?}");
}

#[track_caller]
fn is_true(change: impl FnOnce(&mut Evidence)) {
    let finding = judged(draw::check, change);
    assert_eq!(finding.verdict, Verdict::True, "{finding:?}");
}

/// Changes the outcome that was read at a revision, and has the shop sign it.
fn sign(run: &mut Evidence, read_at: u64, change: impl FnOnce(&mut Value)) {
    let root = hex::decode(answer(run, "draw", 22)["root"].as_str().expect("a root")).expect("hex");
    let outcome = answer(run, "outcome", read_at);
    change(outcome);
    let key = Ed25519KeyPair::from_seed_unchecked(&SEED).expect("a key");
    outcome["signature"] = json!(hex::encode(key.sign(&model::signed(&root, outcome))));
}

#[test]
fn a_correct_signed_draw_report_passes_the_check() {
    is_true(|_| {});
    is_true(|run| sign(run, 24, |it| it["later"] = json!({"b": [1, "2"], "a": null})));
}

#[test]
fn a_draw_report_with_a_field_added_or_changed_after_signing_fails_the_check() {
    is_false("signature", |run| answer(run, "outcome", 24)["later"] = json!(1));
    is_false("signature", |run| answer(run, "outcome", 24)["terms"]["price"]["amount"] = json!(1));
    is_false("another key", |run| answer(run, "draw", 22)["public_key"] = json!("00"));
}

#[test]
fn all_nodes_must_return_the_same_draw_report_at_the_same_revision() {
    is_false("on n2 differs", |run| sign(run, 23, |it| it["terms"]["price"]["amount"] = json!(1)));
}

#[test]
fn a_draw_report_whose_totals_do_not_add_up_or_contradict_its_ranking_fails_the_check() {
    let is_false_with = |note, path: &str, value: Value| {
        is_false(note, |run| sign(run, 24, |it| *it.pointer_mut(path).expect("a field") = value));
    };
    is_false_with("do not add up", "/units/free", json!(2));
    is_false_with("5 of 4 places", "/reached", json!(5));
    is_false_with("has fates", "/fates/unpaid", json!(1));
    is_false_with("has places_root", "/places_root", json!("00".repeat(32)));
    is_false_with("has sale_id", "/sale_id", json!("sal_2"));
    is_false_with("has terms/per_customer_limit", "/terms/per_customer_limit", json!(1));
    is_false("do not fit", |run| answer(run, "places", 22)["places"][2][0] = json!(1));
    is_false("do not fit", |run| answer(run, "places", 22)["places"] = json!([]));
}

#[test]
fn a_draw_report_that_differs_from_a_recount_at_its_revision_fails_the_check() {
    is_false("place 0 as removed_by_shop with 1, and a recount as left", |run| {
        attempt(run, "cancel", 24).asked = json!({"order": "ord_0"});
    });
    is_false("place 1 as removed_by_shop with 1, and a recount as left", |run| {
        attempt(run, "remove", 15).end = End::Fail;
    });
    is_false("has units", |run| sign(run, 24, |it| it["revision"] = json!(25)));
    is_false("has units", |run| sign(run, 24, |it| it["units"]["past_entrants"] = json!(1)));
    is_false("4 have had a turn", |run| sign(run, 24, |it| it["reached"] = json!(3)));
    is_false("reached fewer", |run| sign(run, 24, |it| it["reached"] = json!(3)));
}

#[test]
fn a_draw_report_that_lists_a_staff_action_whose_response_was_lost_passes_the_check() {
    is_true(|run| {
        attempt(run, "cancel", 24).end = End::Info { value: Value::Null };
        attempt(run, "remove", 15).end = End::Info { value: Value::Null };
    });
}

#[test]
fn an_outdated_draw_report_passes_the_check_only_before_the_sale_sells_out() {
    let repeat = |run: &mut Evidence, read_at| {
        *answer(run, "outcome", read_at) = answer(run, "outcome", 22).clone();
    };
    is_true(|run| repeat(run, 24));
    is_false("out of date at revision 30", |run| repeat(run, 30));
    is_false("out of date at revision 30", |run| {
        repeat(run, 30);
        let End::Ok { rev, .. } = &mut attempt(run, "outcome", 30).end else { unreachable!() };
        *rev = 22;
    });
}

#[test]
fn a_draw_report_is_required_only_for_a_draw_whose_entries_closed_at_feature_level_3_or_later() {
    let lose = |run: &mut Evidence| *answer(run, "outcome", 30) = json!({"refused": "not_found"});
    let finalize = |run: &mut Evidence, at_ms: u64| {
        run.metadata.feature_level = 2;
        happens(run, FINALIZED, at_ms, json!({"from": 2, "to": 3, "began": at_ms * 1_000_000}));
    };
    is_false("n1 has no outcome", lose);
    // The sale is created at 1 ms, and is seen frozen at 16 ms.
    is_false("before there were outcomes", |run| finalize(run, 17));
    is_true(|run| finalize(run, 10));
    is_true(|run| {
        finalize(run, 10);
        lose(run);
    });
}

#[test]
fn the_check_fails_if_an_entrant_removed_from_a_draw_is_still_waiting_or_enters_again() {
    is_false("after its removal", |run| answer(run, "remove", 15)["status"] = json!("waiting"));
    is_false("wle_1 entered again", |run| {
        *answer(run, "enter", 16) = answer(run, "enter", 13).clone();
    });
}

#[test]
fn the_coverage_check_requires_a_draw_report_that_shows_a_winner_removed_by_staff() {
    let lacks = |what: &str, change: fn(&mut Evidence)| {
        judged(coverage::check, change).notes.iter().any(|it| it.contains(&format!("{what}: 0")))
    };
    let removed = "removed winners in an outcome";
    assert!(!lacks(removed, |_| {}));
    assert!(lacks(removed, |run| attempt(run, "cancel", 24).end = End::Fail));
    assert!(lacks(removed, |run| run.history.attempts.retain(|it| it.f != "outcome")));
    assert!(!lacks(removed, |run| {
        run.history.attempts.retain(|it| it.f != "outcome");
        run.metadata.feature_level = 2;
    }));
    assert!(!lacks("read at the end", |_| {}));
    assert!(lacks("read at the end", |run| attempt(run, "places", 30).end = End::Fail));
}
