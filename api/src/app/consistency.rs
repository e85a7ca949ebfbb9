//! Linearizable reads and writes. All API calls that render one web page share one Raft read index: see
//! [`ReadScope`].

use std::borrow::Borrow;
use std::time::Duration;

use firstcome_domain::Command;
use firstcome_http::ReadScope;
use firstcome_raft::{Failure, Reply};

use super::App;

/// How long a read waits for this node to apply a write that was made for the same web page. After that,
/// it asks the leader for a new read index.
const OWN_WRITE_WAIT: Duration = Duration::from_secs(1);

impl App {
    /// Waits until this node's state includes every write committed before the current request
    /// began, and the request's own writes. All API calls made to render one web page count as one
    /// request. Fails if the cluster cannot confirm that, for example without a quorum.
    pub(crate) async fn linearize(&self) -> Result<(), Failure> {
        if let Some(scope) = ReadScope::current()
            && self.node.is_current_since(scope.since)
            && self.node.wait_applied(scope.written, OWN_WRITE_WAIT).await.is_ok()
        {
            return Ok(());
        }
        self.node.linearize().await.map(drop)
    }

    /// Proposes a command to the cluster and returns the reply. Records the write in the current
    /// read scope, so that later reads for the same web page see it. A command that the rules
    /// refuse still returns `Ok`, with the refusal in the reply.
    pub(crate) async fn propose(&self, command: impl Borrow<Command>) -> Result<Reply, Failure> {
        let reply = self.node.propose(command).await;
        ReadScope::note_write(reply.as_ref().ok().map(|reply| reply.decided.revision));
        reply
    }
}
