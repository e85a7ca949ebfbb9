//! What the progress display shows, merged from the reports of several nodes.
//!
//! The display polls the nodes in turn with local reads, which also work during an election. A slow
//! or restarted node can therefore report an older stock than the one that is already on screen.

/// The stock of the sale and the leader, as one node reported them.
#[derive(Default)]
pub(super) struct SaleStatus {
    /// The log entry that last changed the stock.
    pub(super) revision: u64,
    pub(super) sold: u64,
    pub(super) held: u64,
    pub(super) available: u64,
    pub(super) leader: Option<String>,
}

impl SaleStatus {
    /// Updates this status from a node's `report`. The leader is always copied, and the stock figures
    /// only if they are at least as recent as the current ones. Returns whether the stock figures were
    /// copied.
    pub(super) fn update(&mut self, report: Self) -> bool {
        let is_current = report.revision >= self.revision;
        if is_current {
            *self = report;
        } else {
            self.leader = report.leader;
        }
        is_current
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(revision: u64, sold: u64, held: u64) -> SaleStatus {
        SaleStatus { revision, sold, held, available: 100 - sold - held, leader: None }
    }

    #[test]
    fn a_report_from_a_lagging_node_does_not_lower_the_displayed_number_of_units_sold() {
        let mut status = SaleStatus::default();
        let shown = [report(90, 30, 5), report(40, 10, 8), report(95, 33, 2)].map(|report| {
            status.update(report);
            (status.sold, status.held, status.available)
        });
        assert_eq!(shown, [(30, 5, 65), (30, 5, 65), (33, 2, 65)]);
    }

    #[test]
    fn a_report_without_a_leader_clears_the_displayed_leader_even_if_its_node_is_lagging() {
        let mut status = SaleStatus { leader: Some("n1".to_owned()), ..report(90, 30, 5) };
        status.update(report(89, 29, 6));
        assert_eq!(status.leader, None);
    }
}
