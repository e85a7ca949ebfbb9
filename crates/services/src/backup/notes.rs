//! Status values (notes) that nodes exchange about the backup bucket: whether the bucket has responded,
//! and when a call to an external service last went out without waiting for the log upload. A node
//! publishes them together with its settings, and keeps them only in memory.

use std::time::Duration;

use firstcome_api_types::rfc3339;
use firstcome_raft::{Mode, Node};
use tokio::time::sleep;

use super::gate::BucketGate;

/// The name of the note which says that the backup bucket has responded, so that automatic refunds may
/// go out.
const ANSWERED: &str = "bucket_has_answered";
/// The name of the status value in which a node tells its peers when it last called an external service
/// without waiting for the log upload to the backup bucket.
const UNPROTECTED_AT: &str = "bucket_bypassed_at";
const PERIOD: Duration = Duration::from_secs(1);

/// Allows automatic refunds on this node, and tells its peers to do the same. This lasts until all nodes
/// are stopped.
///
/// After a start, automatic refunds wait until the backup bucket has responded, because the shop may
/// have been restored on other hosts while these were thought lost. An order that has expired here may
/// have been shipped there, and must then not be refunded.
pub fn release_refunds(node: &Node) {
    node.set_unconfirmed(false);
    node.describe_setting(ANSWERED, Some("yes".to_owned()));
}

/// Publishes this node's status values about the backup bucket to its peers. Also allows automatic
/// refunds on this node once any peer reports that the bucket has responded, so that a rolling restart
/// does not block refunds again. Never returns.
pub(super) async fn exchange(node: &Node, gate: &BucketGate) {
    loop {
        publish(node, gate);
        if node.is_in(Mode::Unconfirmed) {
            let members = node.poll_settings().await;
            if members.values().any(|notes| notes.contains_key(ANSWERED)) {
                release_refunds(node);
            }
        }
        sleep(PERIOD).await;
    }
}

fn publish(node: &Node, gate: &BucketGate) {
    if let Some(at) = gate.unprotected_calls().last_at {
        node.describe_setting(UNPROTECTED_AT, Some(rfc3339::format(at)));
    }
}

/// Returns a warning with the last time at which any member called an external service without waiting
/// for the log upload to the backup bucket. Returns `None` if no member has done so.
pub(super) async fn advice_on_unprotected_calls(node: &Node, gate: &BucketGate) -> Option<String> {
    publish(node, gate);
    let members = node.poll_settings().await;
    let times = members.iter().filter_map(|(name, notes)| Some((notes.get(UNPROTECTED_AT)?, name)));
    let (at, name) = times.max()?;
    Some(format!(
        "A payment, mail or webhook last went ahead without the bucket at {at}, on {name}, because the \
         bucket was slow or failing. Losing all hosts at such a time can lose paid orders."
    ))
}
