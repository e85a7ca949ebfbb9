//! Checks the published outcome of each draw: it is signed, its totals are consistent, it is the
//! same on all nodes, and it equals a recount at its revision. After the run's sell-out phase it
//! must also be up to date; before that, a node may answer from its cache.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::list::bytes;
use super::record::{Record, Seen};
use super::recount::Recount;
use crate::judge::check::{Evidence, Finding, levels};
use crate::judge::model::draw as model;
use crate::record::draw::{Draw, State};
use crate::record::history::{End, History};
use crate::record::outcome::{FIRST_LEVEL, Fate, Place, Places};
use crate::record::run_event::SOLD_OUT_PHASE;

/// Returns when the sell-out phase ended, and the highest revision in any response up to then.
pub(super) fn sold_out(history: &History) -> Option<(u64, u64)> {
    let ended = history.faults.iter().find(|it| it.f == SOLD_OUT_PHASE)?.t;
    let revisions = history.attempts.iter().filter_map(|it| match it.end {
        End::Ok { at, rev, .. } if at <= ended => Some(rev),
        _ => None,
    });
    Some((ended, revisions.max()?))
}

/// Checks the published outcomes of a sale's draw, and the entries that staff removed from it.
pub(super) fn check(
    (id, sale): (&str, &Record<'_>),
    recount: &Recount<'_>,
    sold_out: Option<(u64, u64)>,
    evidence: &Evidence,
    finding: &mut Finding,
) {
    let Some(draw) = sale.reads.iter().map(|it| &it.value).find(|it| it.state == State::Drawn)
    else {
        return;
    };
    let is_due = is_due(sale, evidence);
    let mut outcomes: BTreeMap<u64, &Value> = BTreeMap::new();
    for Seen { attempt, revision: read_at, value: outcome } in &sale.outcomes {
        finding.count();
        let sold_out = sold_out.filter(|(ended, _)| attempt.called >= *ended);
        // After the sell-out, the outcome must be current. The response's own `X-Revision` is not
        // enough to check that, because a stale cached response has a stale header too.
        let final_at = sold_out.map(|(_, revision)| revision.max(*read_at));
        let node = attempt.node.as_deref().unwrap_or_default();
        let Some(revision) = outcome["revision"].as_u64() else {
            if final_at.is_some() && is_due == Some(true) {
                finding.wrong_at(attempt.called, format!("{id}: {node} has no outcome: {outcome}"));
            }
            continue;
        };
        let mut errors = Vec::new();
        match outcomes.insert(revision, outcome) {
            Some(other) if other == *outcome => {}
            Some(_) => errors.push("differs from another one of that revision".to_owned()),
            None => {
                errors.extend(flaw((id, sale), draw, outcome));
                errors.extend(miscount(outcome, recount, revision));
            }
        }
        if is_due == Some(false) {
            errors.push("is of a list that was frozen before there were outcomes".to_owned());
        }
        if let Some(final_at) = final_at.filter(|_| errors.is_empty())
            && let Some(error) = miscount(outcome, recount, final_at)
        {
            errors.push(format!("is out of date at revision {final_at}: it {error}"));
        }
        for error in errors {
            let what = format!("{id}: the outcome of revision {revision} on {node} {error}");
            finding.wrong_at(attempt.called, what);
        }
    }
    if !outcomes.values().map(|it| it["reached"].as_u64()).is_sorted() {
        finding.wrong(format!("{id}: a later outcome has reached fewer places"));
    }
    for Seen { attempt, value: Places { revision, places }, .. } in &sale.pages {
        finding.count();
        let misfit = outcomes.get(revision).and_then(|outcome| misfit(outcome, places));
        let misfit = misfit.map(|it| format!("do not fit their outcome, which {it}"));
        for error in misfit.into_iter().chain(wrong_place(places, recount, *revision)) {
            let note = format!("{id}: the places of revision {revision} {error}");
            finding.wrong_at(attempt.called, note);
        }
    }
    check_removals(id, sale, finding);
}

/// Whether the draw must publish an outcome, which it must if its list was frozen at feature level
/// `FIRST_LEVEL` or later. `None` if the reads do not show the level at that time.
fn is_due(sale: &Record<'_>, evidence: &Evidence) -> Option<bool> {
    let (before, after): (Vec<_>, Vec<_>) =
        sale.reads.iter().partition(|it| it.value.state == State::Collecting);
    let mut before = before.iter().map(|it| it.attempt).chain(sale.created);
    if before.any(|it| levels::has(evidence, FIRST_LEVEL, it.called)) {
        return Some(true);
    }
    let mut after = after.iter().filter_map(|it| it.attempt.ended);
    after.any(|at| !levels::may_have(evidence, FIRST_LEVEL, at)).then_some(false)
}

/// Returns the first error in an outcome's signature, terms or totals, without recounting.
fn flaw((id, sale): (&str, &Record<'_>), draw: &Draw, outcome: &Value) -> Option<String> {
    let [key, root, signature] =
        [draw.public_key.as_deref(), draw.root.as_deref(), outcome["signature"].as_str()]
            .map(|it| bytes(it.unwrap_or_default()));
    if !model::verifies(&key, &model::signed(&root, outcome), &signature) {
        return Some("has a signature that does not verify".to_owned());
    }
    let asked = &sale.created?.asked;
    let fields = [
        ("/sale_id", &json!(id)),
        ("/state", &json!("serving")),
        ("/terms/opens_at", &asked["opens_at"]),
        ("/terms/per_customer_limit", &asked["limit"]),
        ("/terms/pay_within_seconds", &asked["pay_within_seconds"]),
        ("/changes", &json!([])),
        ("/earlier_draws", &json!([])),
    ];
    let reached = outcome["reached"].as_u64()?;
    let units = |name: &str| i128::from(outcome["units"][name].as_u64().unwrap_or(0));
    let stocked = units("at_freeze") + units("added") - units("withdrawn");
    if stocked != units("to_the_draw") + units("to_others") + units("free") {
        return Some(format!("has units that do not add up: {}", outcome["units"]));
    }
    if reached > draw.entries as u64 {
        return Some(format!("has reached {reached} of {} places", draw.entries));
    }
    difference(outcome, &fields)
}

/// Describes how an outcome differs from the recount after `revision`, if it does.
fn miscount(outcome: &Value, recount: &Recount<'_>, revision: u64) -> Option<String> {
    let mut places = recount.places(revision)?;
    places.truncate(usize::try_from(outcome["reached"].as_u64()?).ok()?);
    let least = recount.reached_min(revision);
    if places.len() < least {
        return Some(format!("has reached {} places, and {least} have had a turn", places.len()));
    }
    let difference = difference(outcome, &[("/units", &recount.units(revision))]);
    difference.or_else(|| misfit(outcome, &places)).map(|it| format!("{it} by a recount"))
}

/// Describes how an outcome's summary fields differ from those computed from `places`, if they do.
fn misfit(outcome: &Value, places: &[Place]) -> Option<String> {
    let count = |fate: Fate| (fate.name(), places.iter().filter(|it| it.1 == fate).count());
    let fields = [
        ("/reached", &json!(places.len())),
        ("/fates", &json!(BTreeMap::from(Fate::ALL.map(count)))),
        ("/places_root", &json!(hex::encode(model::places_root(places)))),
    ];
    difference(outcome, &fields)
}

/// Describes the first of `fields` whose value in the outcome is not the expected one.
fn difference(outcome: &Value, fields: &[(&str, &Value)]) -> Option<String> {
    fields.iter().find_map(|(path, expected)| {
        let shown = outcome.pointer(path).unwrap_or(&Value::Null);
        let name = path.trim_start_matches('/');
        (shown != *expected).then(|| format!("has {name} {shown}, instead of {expected}"))
    })
}

/// The first place that differs from the recount.
fn wrong_place(places: &[Place], recount: &Recount<'_>, revision: u64) -> Option<String> {
    let mut pairs = places.iter().zip(recount.places(revision)?).enumerate();
    let (place, (shown, counted)) = pairs.find(|(_, (shown, counted))| *shown != counted)?;
    let [shown, counted] =
        [*shown, counted].map(|(quantity, fate)| format!("{} with {quantity}", fate.name()));
    Some(format!("have place {place} as {shown}, and a recount as {counted}"))
}

/// Checks that an entry removed by staff is closed, and that its owner cannot enter the draw again.
fn check_removals(id: &str, sale: &Record<'_>, finding: &mut Finding) {
    for Seen { attempt, revision, value } in &sale.removals {
        finding.count();
        let entry = attempt.asked["entry"].as_str().unwrap_or_default();
        if **value != json!({"status": "closed", "reason": "removed_by_shop"}) {
            finding.wrong_at(attempt.called, format!("{id}: {entry} is {value} after its removal"));
        }
        let mut later = sale.receipts.iter().filter(|it| it.revision > *revision);
        if let Some(again) = later.find(|it| it.value.id == entry && it.value.draw.is_some()) {
            let note = format!("{id}: {entry} entered again after its removal");
            finding.wrong_at(again.attempt.called, note);
        }
    }
}
