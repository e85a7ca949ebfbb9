//! Advice for operators about setups that work but are unwise for a real shop, and how to improve them.
//!
//! Unlike an alarm, advice may describe a deliberate choice. So it does not change the exit code of
//! `doctor`. [`checklist`] covers the settings that a shop needs before it starts selling.

pub mod checklist;

use firstcome_domain::order::Status;
use firstcome_raft::status::PROMOTION_BLOCKED;
use firstcome_raft::{ClusterStatus, DiskReport};
use firstcome_storage::query::{Direction, OrderFilter, ReadView};

/// How many of the oldest paid orders are searched for sandbox payments. The oldest are enough, because
/// a shop is tested before it takes real orders.
const SEARCHED_MAX: usize = 1000;

/// Returns a warning if the cluster has fewer than three voters, or an even number. Also says why a
/// node that has joined is not a voter yet.
pub fn on_cluster(cluster: &ClusterStatus) -> Vec<String> {
    let mut advice = Vec::new();
    match cluster.quorum().voters {
        ..3 => advice.push("With fewer than three voters, one failure stops the shop.".to_owned()),
        even if even % 2 == 0 => {
            advice.push(format!("{even} voters tolerate no more failures than {}.", even - 1));
        }
        _ => {}
    }
    for member in &cluster.members {
        if let Some(why) = member.conditions.get(PROMOTION_BLOCKED) {
            advice.push(format!("{} is not a voter yet: {why}.", member.name));
        }
    }
    advice
}

/// Returns advice to turn on `storage.repair` on the members that have it off.
pub fn on_repair(cluster: &ClusterStatus, disks: &[(String, DiskReport)]) -> Option<String> {
    let without = disks.iter().filter(|(_, it)| it.repairs == Some(false));
    let names = without.map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
    let is_useful = cluster.quorum().voters >= 3;
    (is_useful && !names.is_empty()).then(|| {
        format!(
            "Set storage.repair = true on {names}, so that a node with damaged data repairs itself."
        )
    })
}

/// Returns a warning if a production shop has sandbox-paid orders waiting to be shipped.
pub fn on_shop(rows: &ReadView, is_production: bool) -> Vec<String> {
    is_production.then(|| test_orders(rows)).flatten().into_iter().collect()
}

/// Returns a warning about sandbox-paid orders that wait to be shipped, or `None` if it finds none.
fn test_orders(rows: &ReadView) -> Option<String> {
    let paid = OrderFilter { status: Some(Status::Paid), ..OrderFilter::default() };
    let page = rows.orders(paid, Direction::Ascending, None, SEARCHED_MAX);
    let mut tests = page.items.iter().filter(|order| order.is_test());
    let first = tests.next()?;
    let name = first.number().map_or_else(|| first.id.to_string(), |number| number.to_string());
    let others = match (tests.count(), page.next) {
        (0, _) => String::new(),
        (more, None) => format!(", like {more} more"),
        (more, Some(_)) => format!(", like at least {more} more"),
    };
    Some(format!(
        "Order {name} was paid through the sandbox{others}: no money was taken, so do not ship it. \
         `firstcome order list --staff --status paid` marks such orders, and `firstcome order \
         cancel {name} --staff` frees the units."
    ))
}
