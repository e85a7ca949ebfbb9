//! Call-off coverage: did a call-off span many log entries, and did it continue under a new leader?

use std::collections::BTreeSet;

use serde::Deserialize as _;

use super::{Evidence, Finding, floor};
use crate::judge::check::call_off::{called_off, people};
use crate::record::call_off::Progress;

/// Orders or mails that the product handles in one log entry.
const STEP: u64 = 64;

/// Judges the largest call-off of a run, and the kills.
pub(super) fn check(evidence: &Evidence, finding: &mut Finding) {
    if evidence.metadata.workload != "call_off" {
        return;
    }
    let sales = called_off(evidence);
    let sale = sales.iter().max_by_key(|sale| people(evidence, sale)[0].len()).unwrap_or(&"");
    let orders = || evidence.effects.orders.values().filter(|it| it.pool == *sale);
    let rows = evidence.dumps.iter().flat_map(|dump| &dump.waiting).filter(|it| it.pool == *sale);
    let places: BTreeSet<_> = rows.map(|it| &it.entry).collect();
    let paid = orders().filter(|it| it.captured > 0).count();
    let places = places.len();
    let unpaid = orders().count() - paid;
    let all = people(evidence, sale)[0].len();
    floor("paid orders that were called off", paid as u64, STEP + 1, finding);
    floor("unpaid orders that were called off", unpaid as u64, STEP + 1, finding);
    floor("places that were called off", places as u64, STEP / 2, finding);
    floor("people of a sale that was called off", all as u64, 4 * STEP + 1, finding);
    finding.note(format!(
        "{} sales were called off; the largest had {paid} paid orders, {unpaid} unpaid ones, {places} \
         places and {all} people",
        sales.len()
    ));
    if evidence.metadata.nemesis == "kill" {
        let kills = evidence.history.faults.iter().filter(|it| it.value["took_effect"] == true);
        let left =
            kills.filter_map(|it| Progress::deserialize(&it.value["seen"]["left_to_do"]).ok());
        let left: Vec<Progress> = left.collect();
        let in_mails = left.iter().filter(|it| it.queued > 0).count();
        floor("leaders killed between two mails", in_mails as u64, 1, finding);
        for Progress { orders_left, queued, .. } in left {
            finding.note(format!(
                "a new leader found {orders_left} orders left, {queued} mails queued"
            ));
        }
    }
}
