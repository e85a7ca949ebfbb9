//! The notes that nodes exchange about the backup bucket: that it has responded, and when an external
//! call went ahead without waiting for it. A node publishes these along with its settings, and forgets
//! them when it stops.

use std::time::Duration;

use firstcome_api_types::rfc3339;
use firstcome_raft::{Mode, Node};
use tokio::time::sleep;

use super::gate::BucketGate;

/// The name of the note which says that the backup bucket has responded, so that automatic refunds may
/// go out.
const ANSWERED: &str = "bucket_has_answered";
/// The name of the note that holds the time of a node's latest external call that did not wait for the
/// bucket.
const UNPROTECTED_AT: &str = "bucket_bypassed_at";
const PERIOD: Duration = Duration::from_secs(1);

/// Lets all refunds go out, on this node and then on its peers, until the whole shop is stopped.
///
/// Automatic refunds are held until the backup bucket has responded. These hosts may have been given up
/// as lost and the shop restored elsewhere, and an order that has expired here may have been shipped
/// there.
pub fn release_refunds(node: &Node) {
    node.set_unconfirmed(false);
    node.describe_setting(ANSWERED, Some("yes".to_owned()));
}

/// Publishes this node's notes about the bucket, and releases its held refunds once any peer reports
/// that the bucket has responded. That carries the release across rolling restarts. Never returns.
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

/// Returns advice that says when a call last went ahead without the bucket, if any member has made one.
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
