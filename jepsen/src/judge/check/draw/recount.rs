//! Recomputes the expected outcome of a draw at any revision, from the sale's orders, its waitlist
//! events and the staff requests.
//!
//! This relies on two properties of the `draw` workload: staff neither add nor withdraw units, and
//! no order is canceled by both its buyer and staff.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::record::Record;
use super::turns::Stay;
use crate::judge::check::Evidence;
use crate::record::dump::{EventRow, OrderRow};
use crate::record::outcome::{Fate, Place};

/// The entries and orders of one sale, from which its outcome is recounted.
#[derive(Debug)]
pub(super) struct Recount<'a> {
    sale: &'a Record<'a>,
    /// For each drawn place, its entry's last period in line; `None` if its receipt was lost.
    stays: Vec<Option<&'a Stay<'a>>>,
    orders: BTreeMap<&'a str, Order<'a>>,
}

#[derive(Debug)]
struct Order<'a> {
    row: &'a OrderRow,
    /// Oldest first.
    events: Vec<&'a EventRow>,
    is_scrapped: bool,
    /// Whether the order was created for an entry of the draw.
    is_won: bool,
}

impl<'a> Recount<'a> {
    pub(super) fn new(
        (id, sale): (&str, &'a Record<'a>),
        (stays, places): (&'a [Stay<'a>], &[u64]),
        evidence: &'a Evidence,
    ) -> Self {
        let stay_at = |place: u64| {
            let index = places.iter().position(|it| *it == place)?;
            stays.iter().rfind(|it| it.known.is_some_and(|known| known.1 == Some(index)))
        };
        let stays: Vec<_> = (0..places.len() as u64).map(stay_at).collect();
        let effects = &evidence.effects;
        let rows = effects.orders.values().filter(|row| row.pool == id);
        let order = |row| Order { row, events: Vec::new(), is_scrapped: false, is_won: false };
        let mut orders: BTreeMap<_, _> = rows.map(|row| (row.id.as_str(), order(row))).collect();
        for event in effects.events.iter().flatten() {
            orders.entry(&event.order).and_modify(|it| it.events.push(event));
        }
        let scrapped = effects.ledger.iter().flatten().filter(|row| row.to == "scrapped");
        for order in scrapped.filter_map(|row| row.order.as_deref()) {
            orders.entry(order).and_modify(|it| it.is_scrapped = true);
        }
        for order in stays.iter().flatten().filter_map(|it| it.ended?.1.order.as_deref()) {
            orders.entry(order).and_modify(|it| it.is_won = true);
        }
        Self { sale, stays, orders }
    }

    /// The quantity and fate of every place after `revision`, including places not yet reached;
    /// `None` if a receipt was lost.
    pub(super) fn places(&self, revision: u64) -> Option<Vec<Place>> {
        self.stays.iter().map(|stay| self.place((*stay)?, revision)).collect()
    }

    fn place(&self, stay: &Stay<'_>, revision: u64) -> Option<Place> {
        let asked = u32::try_from(stay.known?.0).ok()?;
        let Some((_, end)) = stay.ended.filter(|(_, end)| end.revision <= revision) else {
            return Some((asked, Fate::Waiting));
        };
        if let Some(order) = &end.order {
            let order = self.orders.get(order.as_str())?;
            return Some((u32::try_from(order.row.quantity).ok()?, self.fate(order, revision)));
        }
        // `Fate::OverLimit` cannot occur here: a customer who orders directly leaves the waitlist,
        // so nobody reaches the per-customer limit while waiting.
        let is_removed =
            end.name == "waitlist.closed" && self.sale.targets.contains(end.entry.as_str());
        Some((asked, if is_removed { Fate::RemovedByShop } else { Fate::Left }))
    }

    fn fate(&self, order: &Order<'_>, revision: u64) -> Fate {
        let is_target = self.sale.targets.contains(order.row.id.as_str());
        let events = order.events.iter().take_while(|it| it.revision <= revision);
        events.fold(Fate::Holding, |fate, event| match event.name.as_str() {
            "order.paid" => Fate::Paid,
            "order.expired" | "order.payment_failed" => Fate::Unpaid,
            "order.canceled" if is_target => Fate::RemovedByShop,
            "order.canceled" => Fate::Left,
            _ => fate,
        })
    }

    /// A lower bound on the number of places that the draw has reached after `revision`: all places
    /// up to and including the last one that got an order.
    pub(super) fn reached_min(&self, revision: u64) -> usize {
        let has_won = |stay: &Stay<'_>| {
            stay.ended.is_some_and(|(_, end)| end.order.is_some() && end.revision <= revision)
        };
        self.stays.iter().rposition(|it| it.is_some_and(has_won)).map_or(0, |place| place + 1)
    }

    /// The `units` of the outcome after a revision.
    pub(super) fn units(&self, revision: u64) -> Value {
        let takes_units = |it: &&Order<'_>| {
            it.row.revision <= revision
                && (it.is_scrapped || matches!(self.fate(it, revision), Fate::Holding | Fate::Paid))
        };
        let [to_the_draw, to_others] = [true, false].map(|is_won| {
            let orders = self.orders.values().filter(takes_units).filter(|it| it.is_won == is_won);
            orders.map(|it| it.row.quantity).sum::<u64>()
        });
        let units = self.sale.created.and_then(|it| it.asked["units"].as_u64()).unwrap_or(0);
        json!({
            "at_freeze": units, "added": 0, "withdrawn": 0, "to_the_draw": to_the_draw,
            "to_others": to_others, "free": units.saturating_sub(to_the_draw + to_others),
            "past_entrants": 0,
        })
    }
}
