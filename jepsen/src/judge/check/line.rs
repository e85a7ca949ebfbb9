//! Waitlist fairness: units that come back go to waiting customers in the order in which they
//! joined, before anybody else. An entry may be skipped only if it wants more units than there are, or
//! while its owner has an unpaid order of the sale.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::holds::{Holds, OwnHolds};
use super::{Evidence, Finding};
use crate::record::dump::WaitRow;
use crate::record::history::{Attempt, End};
use crate::record::waitlist;

/// A waitlist entry, with the revisions at which it joined and left the line.
#[derive(Debug)]
struct WaitlistEntry<'a> {
    entry: &'a str,
    pool: &'a str,
    joined: u64,
    /// The units wanted; `u64::MAX` if the response to the join request was lost.
    quantity: u64,
    /// `None` if it still waits.
    ended: Option<u64>,
    /// The order that it became.
    order: Option<&'a str>,
    holds: OwnHolds<'a>,
}

impl WaitlistEntry<'_> {
    /// Whether this entry was eligible for `units` free units of `pool` at `revision`. `order` is
    /// the order that got them instead, if any.
    fn wants(&self, pool: &str, units: u64, revision: u64, order: Option<&str>) -> bool {
        let is_over = self.ended.is_some_and(|ended| ended <= revision);
        self.pool == pool
            && self.joined < revision
            && !is_over
            && self.quantity <= units
            && !self.holds.cover(revision, [self.order, order])
    }
}

/// Returns the entry id, quantity and request of an acknowledged waitlist join.
fn joined(attempt: &Attempt) -> Option<(&str, u64, &Attempt)> {
    let End::Ok { value, .. } = &attempt.end else { return None };
    let quantity = attempt.asked.get("qty").and_then(Value::as_u64)?;
    Some((value.get("entry")?.as_str()?, quantity, attempt))
}

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("line");
    let rows: BTreeSet<&WaitRow> = evidence.dumps.iter().flat_map(|dump| &dump.waiting).collect();
    let joins = evidence.history.attempts.iter().filter(|attempt| attempt.f == waitlist::JOIN);
    let joins: Vec<(&str, u64, &Attempt)> = joins.filter_map(joined).collect();
    let all_holds = Holds::of(evidence);
    let mut places: BTreeMap<&str, WaitlistEntry<'_>> = BTreeMap::new();
    for row in &rows {
        let entry = row.entry.as_str();
        let pool = row.pool.as_str();
        let joined = row.revision;
        if row.name == "waitlist.joined" {
            let join = joins.iter().find(|(known, ..)| *known == entry);
            let quantity = join.map_or(u64::MAX, |(_, quantity, _)| *quantity);
            let holds =
                all_holds.own(pool, join.and_then(|(.., it)| it.asked["customer"].as_str()));
            let ended = None;
            let order = None;
            places.insert(
                entry,
                WaitlistEntry { entry, pool, joined, quantity, ended, order, holds },
            );
        } else if let Some(place) = places.get_mut(entry) {
            (place.ended, place.order) = (Some(row.revision), row.order.as_deref());
        }
    }
    let promoted = || rows.iter().filter(|row| row.name == "waitlist.promoted");
    for row in promoted() {
        finding.count();
        let Some(served) = places.get(row.entry.as_str()).filter(|it| it.quantity < u64::MAX)
        else {
            continue;
        };
        let is_ahead = |it: &&WaitlistEntry<'_>| {
            it.joined < served.joined
                && it.wants(&row.pool, served.quantity, row.revision, served.order)
        };
        if let Some(ahead) = places.values().find(is_ahead) {
            finding.wrong(format!(
                "{} was served at {}, before {}, who had joined at {}",
                row.entry, row.revision, ahead.entry, ahead.joined
            ));
        }
    }
    let from_line: BTreeSet<&str> = promoted().filter_map(|row| row.order.as_deref()).collect();
    for order in evidence.effects.orders.values() {
        let pool = order.pool.as_str();
        let units = order.quantity;
        let waits =
            places.values().find(|it| it.wants(pool, units, order.revision, Some(&order.id)));
        if let (Some(waits), false) = (waits, from_line.contains(order.id.as_str())) {
            finding.wrong(format!("{} was placed although {} waited", order.id, waits.entry));
        }
    }
    for dump in &evidence.dumps {
        for (pool, balances) in &dump.pools {
            let left = balances.available;
            if let Some(waits) = places.values().find(|it| it.wants(pool, left, u64::MAX, None)) {
                finding.wrong(format!("{pool} has {left} units left, and {} waits", waits.entry));
            }
        }
    }
    for (entry, _, attempt) in joins {
        if !places.contains_key(entry) {
            finding.wrong_at(attempt.called, format!("the place {entry} is gone"));
        }
    }
    if finding.checked == 0 {
        finding.unknown("nobody in line was served");
    }
    finding
}
