//! Checks that nobody is served out of turn: draw entries by place, then late entries by ticket,
//! then direct orders. An entry may be skipped only if it wants more units than are free, or while
//! its owner has an unpaid order. From feature level 3 on, free units are held back for a draw
//! entry that wants more.

use std::collections::{BTreeMap, BTreeSet};

use super::record::Record;
use crate::judge::check::effects::UnitsTaken;
use crate::judge::check::holds::{Holds, OwnHolds};
use crate::judge::check::{Evidence, Finding, levels};
use crate::record::draw::State;
use crate::record::dump::{OrderRow, WaitRow};
use crate::record::timestamp;

/// One period that an entry spent in line. An entry that leaves and enters again has two.
#[derive(Debug)]
pub(super) struct Stay<'a> {
    pub(super) joined: &'a WaitRow,
    /// The event that ended the stay, with its position among the line's events.
    pub(super) ended: Option<(usize, &'a WaitRow)>,
    /// The entry's quantity and, unless it joined after the opening, its list index; `None` if the
    /// response was lost.
    pub(super) known: Option<(u64, Option<usize>)>,
    holds: OwnHolds<'a>,
}

impl Stay<'_> {
    /// Whether the entry may have been in line, wanting at most `units`, when `revision` began.
    pub(super) fn may_claim(&self, units: u64, revision: u64) -> bool {
        self.joined.revision < revision
            && self.ended.is_none_or(|(_, end)| end.revision >= revision)
            && self.known.is_none_or(|(quantity, _)| quantity <= units)
    }

    /// Whether the entry was certainly in line, wanting at most `units`, after `revision`.
    fn claims_after(&self, units: u64, revision: u64) -> bool {
        self.known.is_some() && self.may_claim(units, revision.saturating_add(1))
    }

    /// Whether the entry's owner had an unpaid order at `revision`, other than `order` and the
    /// entry's own order.
    fn is_passed_over(&self, revision: u64, order: Option<&str>) -> bool {
        self.holds.cover(revision, [order, self.ended.and_then(|(_, end)| end.order.as_deref())])
    }

    fn is_late(&self) -> bool {
        matches!(self.known, Some((_, None)))
    }

    /// The entry's sort key: lower ranks are served first.
    fn rank(&self, places: &[u64]) -> Option<(bool, u64)> {
        let Some(index) = self.known?.1 else { return Some((true, self.joined.revision)) };
        Some((false, *places.get(index)?))
    }
}

/// Rebuilds a sale's line from the events of the node with the highest revision.
pub(super) fn stays<'a>(
    id: &str,
    sale: &Record<'a>,
    evidence: &'a Evidence,
    holds: &Holds<'a>,
) -> Vec<Stay<'a>> {
    let dump = evidence.dumps.iter().max_by_key(|dump| (dump.revision, dump.waiting.len()));
    let rows = dump.into_iter().flat_map(|dump| &dump.waiting).filter(|row| row.pool == id);
    let mut stays: Vec<Stay<'a>> = Vec::new();
    for (at, row) in rows.enumerate() {
        if row.name == "waitlist.joined" {
            let receipt = sale.receipts.iter().find(|it| it.revision == row.revision);
            let customer = receipt.and_then(|it| it.attempt.asked["customer"].as_str());
            let known = receipt.and_then(|it| {
                let index = it.value.draw.as_ref().map(|lot| lot.index);
                Some((it.attempt.asked["qty"].as_u64()?, index))
            });
            stays.push(Stay {
                joined: row,
                ended: None,
                known,
                holds: holds.own(&row.pool, customer),
            });
        } else if let Some(stay) = stays.iter_mut().rfind(|it| it.joined.entry == row.entry) {
            stay.ended = Some((at, row));
        }
    }
    stays
}

/// Whether an entry of the draw may have been in line when this revision began.
pub(super) fn may_wait(stays: &[Stay<'_>], revision: u64) -> bool {
    stays.iter().any(|it| !it.is_late() && it.may_claim(u64::MAX, revision))
}

/// Checks that a sale's units went to its entries in the right order, and that no eligible entry
/// was left waiting at the end.
pub(super) fn check(
    (id, sale): (&str, &Record<'_>),
    (stays, places): (&[Stay<'_>], &[u64]),
    units: &UnitsTaken,
    evidence: &Evidence,
    finding: &mut Finding,
) {
    for receipt in &sale.receipts {
        let entry = &receipt.value.id;
        if !stays.iter().any(|it| it.joined.revision == receipt.revision) {
            finding.wrong_at(receipt.attempt.called, format!("{id}: the entry {entry} is gone"));
        }
    }
    let free = |revision| {
        let (units, taken) = units.before(revision);
        units.saturating_sub(taken)
    };
    let orders: Vec<&OrderRow> =
        evidence.effects.orders.values().filter(|it| it.pool == id).collect();
    let undrawn = sale.reads.iter().filter(|it| it.value.state != State::Drawn);
    let undrawn = undrawn.map(|it| it.revision).max().unwrap_or(0);
    let promoted = stays.iter().filter_map(|it| Some((it.ended?.1.order.as_deref()?, it)));
    let promoted: BTreeMap<&str, &Stay<'_>> = promoted.collect();
    for order in &orders {
        finding.count();
        let name = &order.id;
        let revision = order.revision;
        if revision <= undrawn {
            finding
                .wrong(format!("{id}: {name} was placed at revision {revision}, before the draw"));
        }
        let ready = || stays.iter().filter(|it| !it.is_passed_over(revision, Some(name)));
        let served = promoted.get(name.as_str());
        let passed = if let Some(served) = served {
            // Compute a lower bound on the units that were free when this entry was served. Units
            // released in the same revision may have been released after that, so they count only
            // if the order could not have been filled without them.
            let later = stays.iter().filter(|it| it.ended >= served.ended);
            let later: BTreeSet<_> = later.filter_map(|it| it.ended?.1.order.as_ref()).collect();
            let together = || orders.iter().filter(|it| it.revision == revision);
            let wanted: u64 =
                together().filter(|it| later.contains(&it.id)).map(|it| it.quantity).sum();
            let spent = together().map(|it| it.quantity).sum::<u64>() - wanted;
            let unreleased = free(revision).checked_sub(spent).filter(|it| *it >= order.quantity);
            let units = unreleased.unwrap_or_else(|| free(revision + 1) + wanted);
            ready().find(|it| is_ahead(it, served, places) && it.may_claim(units, revision))
        } else {
            ready().find(|it| it.claims_after(free(revision + 1) + order.quantity, revision))
        };
        let larger = || {
            let is_outsider = served.is_none_or(|it| it.is_late());
            let larger = ready().find(|it| !it.is_late() && it.claims_after(u64::MAX, revision));
            larger.filter(|_| is_outsider && is_placed_while_units_wait(order, sale, evidence))
        };
        if let Some(entry) = passed.or_else(larger).map(|it| &it.joined.entry) {
            finding
                .wrong(format!("{id}: {name} was placed at revision {revision}, before {entry}"));
        }
    }
    let left = free(u64::MAX);
    let units_wait =
        levels::may_have(evidence, levels::UNITS_WAIT, u64::MAX) && may_wait(stays, u64::MAX);
    let is_excused =
        |it: &Stay<'_>| (units_wait && it.is_late()) || it.is_passed_over(u64::MAX, None);
    if let Some(stay) = stays.iter().find(|it| it.claims_after(left, u64::MAX) && !is_excused(it)) {
        finding.wrong(format!("{id} has {left} units left, and {} waits", stay.joined.entry));
    }
}

/// Whether the order was placed while free units had to be held back for entries that want more
/// than are free. That is certain if the draw ran at feature level `UNITS_WAIT` or later, and less
/// than one payment window had passed since the sale opened, so the hold-back cannot have timed
/// out.
fn is_placed_while_units_wait(order: &OrderRow, sale: &Record<'_>, evidence: &Evidence) -> bool {
    let undrawn = sale.reads.iter().filter(|it| it.value.state != State::Drawn);
    let mut before = undrawn.map(|it| it.attempt).chain(sale.created);
    let span = sale.created.and_then(|it| it.asked["pay_within_seconds"].as_i64()).unwrap_or(0);
    let placed = evidence.effects.events.iter().flatten().find(|it| it.order == order.id);
    let placed_ms = placed.and_then(|it| timestamp::unix_ms(it.at.as_deref()?));
    before.any(|it| levels::has(evidence, levels::UNITS_WAIT, it.called))
        && placed_ms.unwrap_or(sale.opens_ms) < sale.opens_ms + span * 1_000
}

/// Whether `stay` ranks before `served`, and was still in line when `served` got its order.
fn is_ahead(stay: &Stay<'_>, served: &Stay<'_>, places: &[u64]) -> bool {
    let ranks = stay.rank(places).zip(served.rank(places));
    ranks.is_some_and(|(own, other)| own < other)
        && (stay.ended.is_none() || stay.ended > served.ended)
}
