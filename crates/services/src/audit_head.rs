//! The newest hash of the audit log, kept outside of the cluster.
//!
//! The entries are a chain of hashes, so a changed entry breaks it. Somebody who can write to every
//! node could make a new chain, though. Each node therefore logs the head every hour: where logs are
//! collected elsewhere, `firstcome audit verify --head` tells whether the chain is still the same.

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
