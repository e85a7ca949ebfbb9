//! Reads and writes the rows of a draw report within a decision.

use std::sync::Arc;

use super::row::{DrawReport, DrawTerms};
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::id::SaleId;
use crate::sale::row::{Sale, pay_within_ms};

impl DrawTerms {
    /// Returns a sale's current terms: its opening time, price, limit per customer and time to pay.
    pub(super) fn of(draft: &mut Draft<'_>, sale: &Sale) -> Self {
        let Sale { opens_at, price, per_customer_limit, .. } = *sale;
        let shop_ms = draft.settings().pay_within_ms;
        let pay_within_ms = pay_within_ms(Some(sale), shop_ms, draft.level());
        Self { opens_at, price, per_customer_limit, pay_within_ms }
    }
}

impl DrawReport {
    /// Returns the report of a sale's draw, if there is one.
    pub(super) fn of(draft: &mut Draft<'_>, sale: SaleId) -> Option<Self> {
        draft.has(Feature::DrawReports).then(|| draft.get(sale))?.map(Arc::unwrap_or_clone)
    }

    /// Stores the draw report, and sets its `revision` to that of the current log entry.
    pub(super) fn store(self, draft: &mut Draft<'_>) {
        draft.put(Self { revision: draft.stamp().revision, ..self });
    }
}
