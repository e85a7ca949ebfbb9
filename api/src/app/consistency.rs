//! Linearizable reads and writes of requests. Those of one page share a read index: see [`ReadScope`].

use std::borrow::Borrow;
use std::time::Duration;

use firstcome_domain::Command;
use firstcome_http::ReadScope;
use firstcome_raft::{Failure, Reply};

use super::App;

/// How long a page waits for its own write to be applied here, before it asks the leader after all.
const OWN_WRITE_WAIT: Duration = Duration::from_secs(1);

impl App {
    /// Makes sure that reads from now on see everything decided before the request or its page began,
    /// and what that has written since.
    pub(crate) async fn linearize(&self) -> Result<(), Failure> {
        if let Some(scope) = ReadScope::current()
            && self.node.is_current_since(scope.since)
            && self.node.wait_applied(scope.written, OWN_WRITE_WAIT).await.is_ok()
        {
            return Ok(());
        }
        self.node.linearize().await.map(drop)
    }

    /// Proposes a command, so that later reads of the same page see it.
    pub(crate) async fn propose(&self, command: impl Borrow<Command>) -> Result<Reply, Failure> {
        let reply = self.node.propose(command).await;
        ReadScope::note_write(reply.as_ref().ok().map(|reply| reply.decided.revision));
        reply
    }
}
