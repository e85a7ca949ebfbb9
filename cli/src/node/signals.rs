//! Shutdown triggers for a node: signals, and the exit of the node's parent process.

use std::io::{self, Read as _};

use anyhow::Context as _;
use firstcome_terminal::exit::{Exit, leave};
use tokio::signal::unix::{Signal, SignalKind, signal};

/// SIGTERM and SIGINT.
pub(crate) struct Signals {
    terminate: Signal,
    interrupt: Signal,
}

impl Signals {
    /// Starts listening for SIGTERM and SIGINT.
    pub(crate) fn new() -> anyhow::Result<Self> {
        let listen = |kind| signal(kind).context("cannot listen for signals");
        Ok(Self {
            terminate: listen(SignalKind::terminate())?,
            interrupt: listen(SignalKind::interrupt())?,
        })
    }

    /// Waits for the next SIGTERM or SIGINT.
    pub(crate) async fn next(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }
}

/// Blocks until stdin is closed, then exits the process. The parent process holds stdin open while
/// it lives.
pub(super) fn exit_with_parent() {
    let mut nothing = [0_u8; 64];
    while matches!(io::stdin().read(&mut nothing), Ok(1..)) {}
    leave(Exit::Done);
}
