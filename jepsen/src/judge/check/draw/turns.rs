//! Nobody is served out of turn: by place, then those who came later by ticket, then direct orders.
//! Only an entry that wants more than is free may be passed over.

use std::collections::{BTreeMap, BTreeSet};

use super::record::Record;
use crate::judge::check::effects::UnitsTaken;
use crate::judge::check::{Evidence, Finding};
use crate::record::draw::State;
use crate::record::dump::{OrderRow, WaitRow};

/// A time in line. An entry that leaves and enters again has two.
#[derive(Debug)]
pub(super) struct Stay<'a> {
    joined: &'a WaitRow,
    /// Its end, and where that is among the events of the line.
    ended: Option<(usize, &'a WaitRow)>,
    /// Its quantity, and its index unless it came late; `None` if the answer was lost.
    known: Option<(u64, Option<usize>)>,
}

impl Stay<'_> {
    /// Whether it may have waited for these units when this revision began.
    pub(super) fn may_claim(&self, units: u64, revision: u64) -> bool {
        self.joined.revision < revision
            && self.ended.is_none_or(|(_, end)| end.revision >= revision)
            && self.known.is_none_or(|(quantity, _)| quantity <= units)
    }

    /// Whether it surely waited for these units when this revision was over.
    fn claims_after(&self, units: u64, revision: u64) -> bool {
        self.known.is_some() && self.may_claim(units, revision.saturating_add(1))
    }

    /// Lower is served first.
    fn rank(&self, places: &[u64]) -> Option<(bool, u64)> {
        let Some(index) = self.known?.1 else { return Some((true, self.joined.revision)) };
        Some((false, *places.get(index)?))
    }
}

/// The line of a sale, by the events of the most advanced node.
pub(super) fn stays<'a>(id: &str, sale: &Record<'_>, evidence: &'a Evidence) -> Vec<Stay<'a>> {
    let dump = evidence.dumps.iter().max_by_key(|dump| (dump.revision, dump.waiting.len()));
    let rows = dump.into_iter().flat_map(|dump| &dump.waiting).filter(|row| row.pool == id);
    let mut stays: Vec<Stay<'a>> = Vec::new();
    for (at, row) in rows.enumerate() {
        if row.name == "waitlist.joined" {
            let known =
                sale.receipts.iter().find(|it| it.revision == row.revision).and_then(|it| {
                    let index = it.value.draw.as_ref().map(|lot| lot.index);
                    Some((it.attempt.asked["qty"].as_u64()?, index))
                });
            stays.push(Stay { joined: row, ended: None, known });
        } else if let Some(stay) = stays.iter_mut().rfind(|it| it.joined.entry == row.entry) {
            stay.ended = Some((at, row));
        }
    }
    stays
}

/// Judges who got the units of a sale.
pub(super) fn check(
    (id, sale): (&str, &Record<'_>),
    places: &[u64],
    units: &UnitsTaken,
    evidence: &Evidence,
    finding: &mut Finding,
) {
    let stays = stays(id, sale, evidence);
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
        let (name, revision) = (&order.id, order.revision);
        if revision <= undrawn {
            finding
                .wrong(format!("{id}: {name} was placed at revision {revision}, before the draw"));
        }
        let passed = if let Some(served) = promoted.get(name.as_str()) {
            // At least these were free: what the revision released may have come later.
            let later = stays.iter().filter(|it| it.ended >= served.ended);
            let later: BTreeSet<_> = later.filter_map(|it| it.ended?.1.order.as_ref()).collect();
            let together = || orders.iter().filter(|it| it.revision == revision);
            let wanted: u64 =
                together().filter(|it| later.contains(&it.id)).map(|it| it.quantity).sum();
            let spent = together().map(|it| it.quantity).sum::<u64>() - wanted;
            let unreleased = free(revision).checked_sub(spent).filter(|it| *it >= order.quantity);
            let units = unreleased.unwrap_or_else(|| free(revision + 1) + wanted);
            stays.iter().find(|it| is_ahead(it, served, places) && it.may_claim(units, revision))
        } else {
            stays.iter().find(|it| it.claims_after(free(revision + 1) + order.quantity, revision))
        };
        if let Some(entry) = passed.map(|it| &it.joined.entry) {
            finding
                .wrong(format!("{id}: {name} was placed at revision {revision}, before {entry}"));
        }
    }
    let left = free(u64::MAX);
    if let Some(stay) = stays.iter().find(|it| it.claims_after(left, u64::MAX)) {
        finding.wrong(format!("{id} has {left} units left, and {} waits", stay.joined.entry));
    }
}

/// Whether an entry has the better rank, and was still in line when the other was served.
fn is_ahead(stay: &Stay<'_>, served: &Stay<'_>, places: &[u64]) -> bool {
    let ranks = stay.rank(places).zip(served.rank(places));
    ranks.is_some_and(|(own, other)| own < other)
        && (stay.ended.is_none() || stay.ended > served.ended)
}
