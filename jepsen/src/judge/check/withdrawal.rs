//! Checks that a withdrawal has exactly one effect, despite retries and races: either the order
//! ends and any payment is refunded, or it was shipped and its return is requested.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{Evidence, Finding};
use crate::record::dump::OrderRow;
use crate::record::history::End;
use crate::record::withdrawal::WITHDRAW;

/// What the clients were told about one order.
#[derive(Default)]
struct Told<'a> {
    /// Each different answer to its withdrawal, with its revision.
    answers: BTreeSet<(u64, &'a str)>,
    is_shipped: bool,
}

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("withdrawal");
    let (Some(events), Some(charges)) = (&evidence.effects.events, &evidence.charges) else {
        finding.unknown("the events or the provider's transaction list are missing");
        return finding;
    };
    let mut told = told(evidence);
    let mut statements = BTreeMap::new();
    let mut money = BTreeMap::new();
    for event in events.iter().filter(|it| it.name == "order.withdrawn") {
        statements.entry(&event.order).or_insert_with(Vec::new).push(event.revision);
    }
    for charge in charges {
        let (taken, kept) = money.entry(charge.order()).or_insert((0, 0));
        (*taken, *kept) = (*taken + charge.taken, *kept + charge.kept());
    }
    let mut races =
        BTreeMap::from(["canceled", "refunded", "return_requested"].map(|it| (it, 0_u64)));
    for OrderRow { id, status, .. } in evidence.effects.orders.values() {
        finding.count();
        let Told { answers, is_shipped } = told.remove(id.as_str()).unwrap_or_default();
        let answered: Vec<_> = answers.iter().map(|it| it.0).collect();
        let stored = statements.remove(id).unwrap_or_default();
        if answered != stored {
            finding
                .wrong(format!("{id} has statements at {stored:?}, and the answers {answers:?}"));
        } else if stored.len() > 1 {
            finding.wrong(format!("{id} has {} statements for one key", stored.len()));
        }
        let Some((_, effect)) = answers.first() else { continue };
        let (taken, kept) = money.get(id).copied().unwrap_or_default();
        let race = match (*effect, status.as_str(), is_shipped, taken) {
            ("canceled", "canceled", false, 0) => "canceled",
            ("canceled", "canceled", false, _) if kept == 0 => "canceled while paying",
            ("refunded", "canceled", false, 1..) if kept == 0 => "refunded",
            ("return_requested", "return_requested", true, 1..) if kept == taken => {
                "return_requested"
            }
            _ => {
                finding.wrong(format!(
                    "{id} was answered {effect}, and is {status}; shipped: {is_shipped}; the provider \
                     took {taken} KRW and keeps {kept}"
                ));
                continue;
            }
        };
        *races.entry(race).or_default() += 1;
    }
    for id in told.keys() {
        finding.wrong(format!("{id} was answered for, and no node has it"));
    }
    let note = format!("the races ended like this: {races:?}");
    if races.values().all(|times| *times > 0) {
        finding.note(note);
    } else {
        finding.unknown(note);
    }
    finding
}

/// Collects the responses to withdrawal and shipping requests, by order id. Clients retry both
/// requests until they get a response.
fn told(evidence: &Evidence) -> BTreeMap<&str, Told<'_>> {
    let mut all: BTreeMap<&str, Told<'_>> = BTreeMap::new();
    for attempt in &evidence.history.attempts {
        let (End::Ok { value, rev, .. }, Some(order)) =
            (&attempt.end, attempt.asked["order"].as_str())
        else {
            continue;
        };
        let text = |name: &str| value.get(name).and_then(Value::as_str);
        if let (WITHDRAW, Some(effect)) = (attempt.f.as_str(), text("effect")) {
            all.entry(order).or_default().answers.insert((*rev, effect));
        } else if attempt.f == "ship" && text("refused").is_none() {
            all.entry(order).or_default().is_shipped = true;
        }
    }
    all
}
