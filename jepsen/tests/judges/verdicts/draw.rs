//! Tests of the checker `draw`, on the recorded run `regressions/valid/draw`. The sale has two
//! units and four entries, each named after its rank in the draw. `wle_0` wins, `wle_1` has left,
//! `wle_2` wants two units and is skipped, and `wle_3` wins. Of the units that are freed later, the
//! first goes to `wle_late` and the second to a direct order.

use std::path::Path;

use firstcome_jepsen::judge::check::{Evidence, Finding, Verdict, coverage, draw, undersell};
use firstcome_jepsen::record::dump::WaitRow;
use firstcome_jepsen::record::history::{Attempt, End, Event};
use firstcome_jepsen::record::run_event::{FINALIZED, SOLD_OUT_PHASE};
use serde_json::{Value, json};

fn judged(check: fn(&Evidence) -> Finding, change: impl FnOnce(&mut Evidence)) -> Finding {
    let place = Path::new(env!("CARGO_MANIFEST_DIR")).join("regressions/valid/draw");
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

/// The request of this kind that was answered at this revision.
pub(super) fn attempt<'a>(run: &'a mut Evidence, f: &str, revision: u64) -> &'a mut Attempt {
    let is_it = |it: &&mut Attempt| matches!(it.end, End::Ok { rev, .. } if rev == revision);
    run.history.attempts.iter_mut().filter(|it| it.f == f).find(is_it).expect("such a request")
}

pub(super) fn answer<'a>(run: &'a mut Evidence, f: &str, revision: u64) -> &'a mut Value {
    let End::Ok { value, .. } = &mut attempt(run, f, revision).end else { unreachable!() };
    value
}

fn line(run: &mut Evidence) -> &mut Vec<WaitRow> {
    &mut run.dumps[0].waiting
}

/// Changes the quantity that a draw entry asks for.
fn wants(run: &mut Evidence, entry: &str, quantity: u64) {
    let joined = line(run).iter().rfind(|it| it.entry == entry && it.name == "waitlist.joined");
    let revision = joined.expect("it joined").revision;
    attempt(run, "enter", revision).asked["qty"] = json!(quantity);
}

#[test]
fn a_fair_draw_passes_the_check() {
    let finding = judged(draw::check, |_| {});
    assert_eq!((finding.verdict, finding.checked), (Verdict::True, 14), "{finding:?}");
}

#[test]
fn all_reads_must_agree_on_the_merkle_root_randomness_and_draw_order() {
    let other = || json!("00".repeat(32));
    is_false("another commitment", |run| answer(run, "draw", 10)["commitment"] = other());
    is_false("another root", |run| answer(run, "draw", 20)["root"] = other());
    is_false("another randomness", |run| answer(run, "draw", 20)["randomness"] = other());
    is_false("another randomness", |run| answer(run, "draw", 30)["randomness"] = other());
    is_false("not what it committed to", |run| answer(run, "draw", 22)["randomness"] = other());
    is_false("another list", |run| answer(run, "leaves", 12)["leaves"][0] = other());
    is_false("is not at place 0", |run| answer(run, "entry", 22)["place"] = json!(0));
}

#[test]
fn a_draw_must_include_exactly_the_buyers_who_entered_before_entries_closed() {
    is_false("not in the list", |run| answer(run, "enter", 11)["draw"]["index"] = json!(4));
    is_false("not its own", |run| answer(run, "enter", 11)["draw"]["salt"] = json!("00"));
    is_false("got no leaf", |run| answer(run, "enter", 11)["draw"] = Value::Null);
    is_false("after the freeze", |run| {
        answer(run, "enter", 14)["created_at"] = json!("2026-01-01T00:01:00.000Z");
    });
    is_false("second chance", |run| {
        attempt(run, "enter", 12).asked["customer"] =
            attempt(run, "enter", 11).asked["customer"].clone();
    });
    is_false("is gone", |run| line(run).retain(|it| it.entry != "wle_late"));
}

#[test]
fn an_unacknowledged_entry_may_appear_in_a_draw_only_if_the_response_to_it_was_lost() {
    let lose = |run: &mut Evidence, called| {
        let attempt = attempt(run, "enter", 14);
        (attempt.called, attempt.end) = (called, End::Info { value: Value::Null });
    };
    assert_eq!(judged(draw::check, |run| lose(run, 0)).verdict, Verdict::True);
    is_false("1 leaves are nobody's", |run| lose(run, u64::MAX));
    is_false("1 leaves are nobody's", |run| attempt(run, "enter", 14).end = End::Fail);
}

#[test]
fn an_order_placed_ahead_of_an_earlier_draw_or_waitlist_entry_fails_the_check() {
    is_false("ord_3 was placed at revision 22, before wle_2", |run| wants(run, "wle_2", 1));
    is_false("ord_late was placed at revision 24, before wle_2", |run| wants(run, "wle_2", 1));
    is_false("ord_direct was placed at revision 26, before wle_2", |run| wants(run, "wle_2", 1));
    is_false("before wle_1", |run| line(run).retain(|it| it.revision != 17));
    is_false("ord_3 was placed at revision 22, before wle_0", |run| {
        wants(run, "wle_2", 3);
        let first = line(run).iter().position(|it| it.revision == 22).expect("a winner");
        line(run).swap(first, first + 1);
    });
    is_false("before the draw", |run| run.dumps[0].orders[0].revision = 20);
    is_false("has 1 units left, and wle_2 waits", |run| {
        run.dumps[0].orders.retain(|it| it.id != "ord_direct");
        wants(run, "wle_2", 1);
    });
}

#[test]
fn sold_out_with_units_left_is_an_undersell_unless_they_are_set_aside_for_a_draw_entrant() {
    let refuse = |run: &mut Evidence| {
        let End::Ok { rev, .. } = &mut attempt(run, "order", 21).end else { unreachable!() };
        *rev = 26;
    };
    assert_eq!(judged(undersell::check, |_| {}).verdict, Verdict::Unknown, "it has no sell-out");
    assert_eq!(judged(undersell::check, refuse).verdict, Verdict::False);
    let kept = judged(undersell::check, |run| {
        refuse(run);
        wants(run, "wle_2", 1);
    });
    assert_eq!(kept.verdict, Verdict::Unknown, "{kept:?}");
}

pub(super) fn happens(run: &mut Evidence, f: &str, at_ms: u64, value: Value) {
    let event = Event { t: at_ms * 1_000_000, f: f.into(), value, ..Event::default() };
    run.history.faults.push(event);
}

/// Adds an upgrade from feature level 2 to 3 at `at_ms`. For comparison, the last read before the
/// draw is at 21 ms.
fn finalize(run: &mut Evidence, at_ms: u64) {
    run.metadata.feature_level = 2;
    attempt(run, "sale", 10).asked["pay_within_seconds"] = json!(60);
    happens(run, FINALIZED, at_ms, json!({"from": 2, "to": 3, "began": at_ms * 1_000_000}));
}

#[test]
fn from_feature_level_3_later_orders_must_not_overtake_an_entrant_waiting_for_more_stock() {
    is_false("ord_late was placed at revision 24, before wle_2", |run| finalize(run, 20));
    is_false("ord_direct was placed at revision 26, before wle_2", |run| finalize(run, 20));
    assert_eq!(judged(draw::check, |run| finalize(run, 30)).verdict, Verdict::True);
    let too_late = judged(draw::check, |run| {
        finalize(run, 20);
        let placed = ["ord_late", "ord_direct"].map(|order| {
            json!({"revision": 24, "type": "order.created", "order": order, "at": "2026-01-01T00:02:00.000Z"})
        });
        let events = run.dumps[0].events.as_mut().expect("events");
        events.extend(placed.map(|it| serde_json::from_value(it).expect("an event")));
    });
    assert_eq!(too_late.verdict, Verdict::True, "{too_late:?}");
}

#[test]
fn from_feature_level_3_units_set_aside_for_a_waiting_entrant_do_not_count_as_undersold() {
    let verdicts = |finalized_ms: Option<u64>, is_waiting: bool| {
        [draw::check, undersell::check].map(|check| {
            let finding = judged(check, |run| {
                if let Some(at_ms) = finalized_ms {
                    finalize(run, at_ms);
                }
                happens(run, SOLD_OUT_PHASE, 50, Value::Null);
                // One unit comes back, and neither `wle_late` nor a direct order gets it.
                let dump = &mut run.dumps[0];
                dump.orders.truncate(2);
                dump.orders[1].status = "paid".into();
                dump.events.as_mut().expect("events").truncate(1);
                dump.ledger.as_mut().expect("a ledger").truncate(4);
                dump.waiting.pop();
                let balances = dump.pools.get_mut("sal_1").expect("a sale");
                (balances.available, balances.held, balances.sold) = (1, 0, 1);
                let left = WaitRow {
                    revision: 23,
                    name: "waitlist.left".into(),
                    ..dump.waiting[0].clone()
                };
                dump.waiting.extend((!is_waiting).then_some(left));
            });
            finding.verdict
        })
    };
    assert_eq!(verdicts(Some(20), true), [Verdict::True; 2]);
    assert_eq!(verdicts(Some(20), false), [Verdict::False; 2]);
    assert_eq!(verdicts(None, true), [Verdict::False; 2]);
}

#[test]
fn an_upgrade_run_must_include_a_draw_that_stays_open_to_entrants_throughout_the_upgrade() {
    let is_missing = |began_ms: u64, finalized_ms: u64| {
        let finding = judged(coverage::check, |run| {
            (run.metadata.nemesis, run.metadata.seconds) = ("upgrade".into(), 0);
            happens(run, "upgrade", began_ms, Value::Null);
            finalize(run, finalized_ms);
            answer(run, "draw", 20)["state"] = json!("collecting");
        });
        finding.notes.iter().any(|it| it.contains("collected through the upgrade: 0"))
    };
    assert!(!is_missing(7, 20));
    assert!(is_missing(5, 20), "nobody had entered");
    assert!(is_missing(7, 22), "it was drawn too early");
}
