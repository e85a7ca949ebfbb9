//! Writes the row that lists the staff interventions in a draw.

use std::sync::Arc;

use super::act::{Act, ActKind, DrawActs};
use super::row::DrawReport;
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::id::SaleId;
use crate::sale::row::Sale;
use crate::stock::row::{Pool, PoolId};

/// Creates the row that lists staff interventions when a draw's entries are frozen, unless it exists
/// already. If the sale is paused while entrants wait, records that pause as an intervention. Does
/// nothing without `Feature::Acts`.
pub(super) fn begin(draft: &mut Draft<'_>, sale: &Sale) {
    if sale.paused && draft.get::<Pool>(PoolId::Sale(sale.id)).is_some_and(|it| it.waiting > 0) {
        record(draft, sale.id, ActKind::Pause);
    } else if draft.has(Feature::Acts) && draft.get::<DrawActs>(sale.id).is_none() {
        draft.put(DrawActs::new(sale.id));
    }
}

/// Records one staff intervention in a sale's draw, for cases that comparing the written rows would
/// not detect. Also updates the revision of the draw's report, if it has one. Does nothing without
/// `Feature::Acts`.
pub(super) fn record(draft: &mut Draft<'_>, sale: SaleId, kind: ActKind) {
    if draft.has(Feature::Acts) {
        let mut row = draft.get(sale).map_or(DrawActs::new(sale), Arc::unwrap_or_clone);
        row.add(Act { at: draft.now(), kind, count: 1 });
        store(draft, row);
    }
}

/// Writes a draw's list of staff interventions. If the draw has a report yet, also updates the
/// report's revision, because it shows them.
pub(super) fn store(draft: &mut Draft<'_>, row: DrawActs) {
    if let Some(report) = DrawReport::of(draft, row.sale) {
        report.store(draft);
    }
    draft.put(row);
}
