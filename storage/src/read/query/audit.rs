//! The audit log.

use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::audit::{AuditEntry, AuditHead};

use super::page::{Page, PageBuilder};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// Returns a page of the audit log, ordered by sequence number.
    pub fn audit(
        &self,
        direction: Direction,
        after: Option<u64>,
        limit: usize,
    ) -> Page<Arc<AuditEntry>, u64> {
        let mut builder = PageBuilder::new(limit);
        let newest = self.get::<AuditHead>(()).map_or(0, |head| head.seq);
        let mut next = match (direction, after) {
            (Direction::Ascending, after) => after.unwrap_or_default().checked_add(1),
            (Direction::Descending, None) => Some(newest),
            (Direction::Descending, Some(after)) => {
                after.min(newest.saturating_add(1)).checked_sub(1)
            }
        };
        while let Some(seq) = next.filter(|seq| (1..=newest).contains(seq)) {
            if !builder.push(seq, self.get::<AuditEntry>(seq)) {
                break;
            }
            next = match direction {
                Direction::Ascending => seq.checked_add(1),
                Direction::Descending => seq.checked_sub(1),
            };
        }
        builder.finish()
    }
}
