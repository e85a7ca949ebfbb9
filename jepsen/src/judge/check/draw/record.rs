//! What the clients saw of each draw.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize as _;
use serde_json::Value;

use crate::record::draw::{DRAW, Draw, ENTER, ENTRY, LEAVES, Receipt, State};
use crate::record::history::{Attempt, End, History};
use crate::record::outcome::{OUTCOME, PLACES, Places, REMOVE};
use crate::record::timestamp;

/// A response, with its request and revision.
#[derive(Debug)]
pub(super) struct Seen<'a, T> {
    pub(super) attempt: &'a Attempt,
    pub(super) revision: u64,
    pub(super) value: T,
}

/// One sale with a draw.
#[derive(Debug, Default)]
pub(super) struct Record<'a> {
    /// The request that created it.
    pub(super) created: Option<&'a Attempt>,
    pub(super) opens_ms: i64,
    pub(super) reads: Vec<Seen<'a, Draw>>,
    pub(super) lists: Vec<Seen<'a, Vec<String>>>,
    pub(super) receipts: Vec<Seen<'a, Receipt>>,
    /// The list index and drawn place that customers were shown for their own entries.
    pub(super) places: Vec<Seen<'a, (usize, u64)>>,
    /// Requests to enter the draw that got no response on any attempt.
    pub(super) unanswered: Vec<&'a Attempt>,
    /// The responses to reads of the draw's outcome, including refusals.
    pub(super) outcomes: Vec<Seen<'a, &'a Value>>,
    pub(super) pages: Vec<Seen<'a, Places>>,
    /// The acknowledged requests by staff to remove an entry.
    pub(super) removals: Vec<Seen<'a, &'a Value>>,
    /// The entries that staff may have removed, and the orders that they may have canceled.
    pub(super) targets: BTreeSet<&'a str>,
}

impl Record<'_> {
    /// The lowest revision at which a read showed the draw in `state`.
    pub(super) fn first(&self, state: State) -> Option<u64> {
        self.reads.iter().filter(|it| it.value.state == state).map(|it| it.revision).min()
    }
}

/// Every sale with a draw whose creation was acknowledged, by id.
pub(super) fn sales(history: &History) -> BTreeMap<&str, Record<'_>> {
    let mut sales: BTreeMap<&str, Record<'_>> = BTreeMap::new();
    let answered = history.attempts.iter().filter(|it| matches!(it.end, End::Ok { .. }));
    let answered: BTreeSet<_> = answered.map(|it| it.key.as_deref()).collect();
    for attempt in &history.attempts {
        if let Some(sale) = attempt.pool.as_deref().and_then(|id| sales.get_mut(id)) {
            sale.targets.extend(target(attempt));
        }
        match (&attempt.end, attempt.pool.as_deref().and_then(|id| sales.get_mut(id))) {
            (End::Ok { value, rev, .. }, Some(sale)) => _ = take(sale, attempt, *rev, value),
            (End::Info { .. }, Some(sale))
                if attempt.f == ENTER && !answered.contains(&attempt.key.as_deref()) =>
            {
                sale.unanswered.push(attempt);
            }
            (End::Ok { value, .. }, None) => {
                let opens_ms = attempt.asked["opens_at"].as_str().and_then(timestamp::unix_ms);
                if let Some((id, opens_ms)) = value["sale"].as_str().zip(opens_ms) {
                    sales.insert(
                        id,
                        Record { created: Some(attempt), opens_ms, ..Record::default() },
                    );
                }
            }
            _ => {}
        }
    }
    sales
}

/// The entry that a staff request may have removed, or the order that it may have canceled.
fn target(attempt: &Attempt) -> Option<&str> {
    match &attempt.end {
        End::Fail => None,
        End::Ok { value, .. } if value.get("refused").is_some() => None,
        _ if attempt.f == REMOVE => attempt.asked["entry"].as_str(),
        _ => attempt.asked["order"].as_str().filter(|_| attempt.asked["by"] == "staff"),
    }
}

/// Adds a response to the sale's record. Returns `None` if it was ignored, because it is a refusal
/// or says nothing about the draw.
fn take<'a>(
    sale: &mut Record<'a>,
    attempt: &'a Attempt,
    revision: u64,
    value: &'a Value,
) -> Option<()> {
    match attempt.f.as_str() {
        DRAW => sale.reads.push(Seen { attempt, revision, value: Draw::deserialize(value).ok()? }),
        LEAVES => {
            let value = Vec::deserialize(&value["leaves"]).ok()?;
            sale.lists.push(Seen { attempt, revision, value });
        }
        ENTER => {
            let value = Receipt::deserialize(value).ok()?;
            sale.receipts.push(Seen { attempt, revision, value });
        }
        ENTRY => {
            let value = (usize::deserialize(&value["index"]).ok()?, value["place"].as_u64()?);
            sale.places.push(Seen { attempt, revision, value });
        }
        OUTCOME => sale.outcomes.push(Seen { attempt, revision, value }),
        PLACES => {
            sale.pages.push(Seen { attempt, revision, value: Places::deserialize(value).ok()? });
        }
        REMOVE if value.get("refused").is_none() => {
            sale.removals.push(Seen { attempt, revision, value });
        }
        _ => return None,
    }
    Some(())
}
