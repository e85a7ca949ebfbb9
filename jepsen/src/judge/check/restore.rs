//! Checks clusters restored from a backup or from one surviving disk. Each must have every order
//! and stock movement that was acknowledged up to the revision reported for that copy, and no order
//! from a later revision.

use super::{Evidence, Finding};
use crate::record::copy::{DataCopy, Restored};
use crate::record::dump::LedgerRow;
use crate::record::history::End;

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("restore");
    for (number, copy) in evidence.copies.iter().enumerate() {
        let name = format!("copy {number} at revision {}", copy.revision);
        if copy.revision < copy.applied {
            finding.wrong_at(copy.at, format!("{name}: its node had applied {}", copy.applied));
        }
        match &copy.restored {
            Some(restored) => compare(evidence, &name, copy, restored, &mut finding),
            None => finding.unknown(format!("{name} was not restored")),
        }
    }
    if finding.checked == 0 {
        finding.unknown("no acknowledged order was restored");
    }
    finding
}

fn compare(
    evidence: &Evidence,
    name: &str,
    copy: &DataCopy,
    restored: &Restored,
    finding: &mut Finding,
) {
    // A surviving disk's log may end in uncommitted entries, whose revisions the original cluster
    // later reused. So compare ledgers only up to `confirmed`, the last revision known to be
    // committed.
    let mut confirmed = copy.applied;
    for attempt in &evidence.history.attempts {
        let End::Ok { at, value, rev, .. } = &attempt.end else { continue };
        if *at > copy.at || *rev > copy.revision {
            continue;
        }
        confirmed = confirmed.max(*rev);
        if let Some(order) = value["order"].as_str() {
            finding.count();
            if !restored.orders.contains_key(order) {
                finding.wrong_at(attempt.called, format!("{name} lacks {order} of revision {rev}"));
            }
        }
    }
    for (order, rev) in restored.orders.iter().filter(|(_, rev)| **rev > copy.revision) {
        finding.wrong_at(copy.at, format!("{name} has {order} of revision {rev}"));
    }
    // The original cluster's ledger is the reference; the `conservation` checker verifies it.
    let Some(ledger) = evidence.dumps.iter().find_map(|dump| dump.ledger.as_ref()) else {
        return finding.unknown("no node showed its ledger");
    };
    let known = evidence.metadata.baseline + 1..=confirmed;
    let rows = |ledger: &[LedgerRow]| {
        let mut rows = ledger.to_vec();
        rows.retain(|row| known.contains(&row.revision));
        rows.sort_by_key(|row| (row.revision, row.offset));
        rows
    };
    if rows(ledger) != rows(&restored.ledger) {
        finding.wrong_at(copy.at, format!("{name} has another ledger up to revision {confirmed}"));
    }
}
