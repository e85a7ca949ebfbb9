//! The lease that lets only one attempt to reopen a restored shop run at a time. It is stored in the
//! log.
//!
//! An attempt renews its lease every second. If the renewals stop, the leader aborts the attempt and
//! deletes what it wrote to the backup bucket.

use std::time::Duration;

use firstcome_domain::command::{ReopeningReport, ReopeningStep};
use firstcome_domain::restore::{Reopening, Restored};
use firstcome_domain::{Action, Command, Outcome, View as _};
use firstcome_raft::{Failure, Node};
use tokio::time::sleep;

const RENEWAL_PERIOD: Duration = Duration::from_secs(1);
/// An attempt to reopen the shop counts as abandoned if it has not renewed its lease for this long.
pub(super) const EXPIRY_TIME: Duration = Duration::from_secs(5);
/// How often a new attempt to reopen checks whether the previous attempt has ended.
const WAIT_PERIOD: Duration = Duration::from_millis(100);

/// The lease held by one attempt to reopen the shop after a restore. It keeps other attempts from
/// running at the same time.
pub(super) struct Lease<'a> {
    node: &'a Node,
    attempt: u64,
}

impl<'a> Lease<'a> {
    /// Waits until no other attempt to reopen the shop is running, and then takes the lease for a new
    /// one. Returns `None` if the shop is already open.
    pub(super) async fn take(node: &'a Node) -> Result<Option<Self>, Failure> {
        node.require_floor().await?;
        loop {
            node.linearize().await?;
            if node.read(|rows| rows.get::<Restored>(()))?.is_none() {
                return Ok(None);
            }
            let lease = Self { node, attempt: rand::random() };
            if !is_held(node)? && lease.report(ReopeningStep::Begin).await? {
                return Ok(Some(lease));
            }
            sleep(WAIT_PERIOD).await;
        }
    }

    /// Returns the lease of the attempt to reopen the shop that `row` records, so that the leader can
    /// finish that attempt's remaining work.
    pub(super) const fn of_row(node: &'a Node, row: &Reopening) -> Self {
        Self { node, attempt: row.attempt }
    }

    /// Records a step of this attempt to reopen the shop, and returns whether the cluster accepted it.
    /// Steps are refused once the attempt has lost its lease.
    pub(super) async fn report(&self, step: ReopeningStep) -> Result<bool, Failure> {
        let attempt = self.attempt;
        let command = Command::by_node(Action::ReopeningReport(ReopeningReport { attempt, step }));
        let reply = self.node.propose(command).await?;
        Ok(matches!(reply.outcome, Outcome::Done(_)))
    }

    /// Renews the lease regularly, and returns when it is lost.
    pub(super) async fn renew_until_lost(&self) {
        loop {
            sleep(RENEWAL_PERIOD).await;
            match self.report(ReopeningStep::Renew).await {
                Ok(true) => {}
                Ok(false) => return,
                Err(failure) => tracing::debug!(%failure, "a reopening's lease was not renewed"),
            }
        }
    }
}

/// Returns whether any attempt to reopen the shop holds the lease.
pub(super) fn is_held(node: &Node) -> Result<bool, Failure> {
    node.read(|rows| rows.get::<Reopening>(()).is_some_and(|row| row.stage.is_running()))
}
