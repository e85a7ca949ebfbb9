//! Writes the newest hash of the audit log to the node's ordinary log output, so that it can be kept
//! outside the cluster.
//!
//! The audit entries form a hash chain, so changing an entry breaks the chain. But somebody who can
//! write to every node could rebuild the whole chain. Each node therefore logs the newest hash every
//! hour. If that output is collected elsewhere, `firstcome audit verify --head` can check the chain
//! against a logged hash.

use std::time::Duration;

use firstcome_domain::View as _;
use firstcome_domain::audit::AuditHead;
use firstcome_raft::Node;

const PERIOD: Duration = Duration::from_hours(1);

/// Logs the number and hash of the newest audit log entry every hour. Never returns.
pub(crate) async fn log_audit_head(node: Node) {
    loop {
        if let Ok(Some(head)) = node.read(|rows| rows.get::<AuditHead>(())) {
            let head = format!("{}:{}", head.seq, hex::encode(head.hash));
            tracing::info!(head, "newest entry of the audit log");
        }
        tokio::time::sleep(PERIOD).await;
    }
}
