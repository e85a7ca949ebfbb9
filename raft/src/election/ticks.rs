//! Heartbeat and election timer: keeps openraft's tick off while it has nothing to do.
//!
//! It ticks five times per heartbeat, which is half the CPU time of an idle node. A tick makes a leader
//! send heartbeats when they are due, and any other node stand for election once its vote has not been
//! renewed for an election timeout. Both times are known in advance, so this sleeps until then.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use openraft::{Instant as _, ServerState};

use crate::core::Core;

/// Runs until Raft has stopped.
pub(crate) async fn run(core: Arc<Core>) {
    let mut server = core.leadership.changes();
    loop {
        let state = server.borrow_and_update().state;
        let quiet = match state {
            ServerState::Leader => send_heartbeats(&core).await,
            _ => until_election(&core).await,
        };
        core.raft.runtime_config().tick(quiet.is_none());
        let pause = quiet.unwrap_or(core.options.heartbeat);
        if let Ok(Err(_)) = tokio::time::timeout(pause, server.changed()).await {
            return;
        }
    }
}

/// Returns when the next ones are due.
async fn send_heartbeats(core: &Core) -> Option<Duration> {
    core.raft.trigger().heartbeat().await.ok()?;
    // openraft skips a follower that it sent something within one interval, also the last heartbeat.
    Some(core.options.heartbeat + core.options.heartbeat / 10)
}

/// For how long a tick cannot start an election; `None` if the next one might.
async fn until_election(core: &Core) -> Option<Duration> {
    // A lone voter stands at once.
    core.leadership.leader()?;
    let renewed =
        core.raft.with_raft_state(openraft::RaftState::vote_last_modified).await.ok()??;
    core.options.election_min.checked_sub(renewed.elapsed()).filter(|left| !left.is_zero())
}
