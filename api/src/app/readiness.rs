//! Whether this node is ready for traffic. The same check decides `/readyz` and whether open event
//! streams continue.
//!
//! A stream from a node that cannot serve would show outdated stock indefinitely, because its heartbeats
//! continue. Ending it makes the client reconnect, and a load balancer then picks another node.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use super::App;

/// How long a node may be unready before its event streams are ended. This is longer than a leader
/// election between distant hosts takes.
const GRACE: Duration = Duration::from_secs(5);
/// How often readiness is checked while a stream is open.
const PERIOD: Duration = Duration::from_millis(250);

/// Holds the sender of a channel that all open event streams watch. Dropping the sender ends them all at
/// once. Holds `None` while no stream is open.
#[derive(Default)]
pub(crate) struct StreamSwitch(Mutex<Option<watch::Sender<()>>>);

impl App {
    /// Returns the reasons why this node is not ready for traffic; empty if it is ready.
    pub(crate) fn not_ready(&self) -> Vec<String> {
        let mut failing = self.keyring.not_ready();
        let max = self.options.max_connections;
        if self.options.connections.is_full(max) {
            failing.push(format!("all {max} connections are busy (admission.connections)"));
        }
        failing
    }

    /// Returns a future that resolves when an event stream must end, because this node has been unready
    /// for too long. One task checks that for all streams.
    pub(crate) fn end_of_streams(self: &Arc<Self>) -> impl Future<Output = ()> + use<> {
        let mut switch = self.stream_switch.0.lock();
        let sender = switch.get_or_insert_with(|| {
            tokio::spawn(watch_readiness(Arc::clone(self)));
            watch::Sender::new(())
        });
        let mut ended = sender.subscribe();
        // Nothing is ever sent on this channel, so `changed` returns only when the sender is dropped.
        async move { drop(ended.changed().await) }
    }
}

/// Ends all streams once the node has been unready for `GRACE`. Returns then, or when no stream is left.
async fn watch_readiness(app: Arc<App>) {
    let mut ready_at = Instant::now();
    loop {
        tokio::time::sleep(PERIOD).await;
        if app.not_ready().is_empty() {
            ready_at = Instant::now();
        }
        let mut switch = app.stream_switch.0.lock();
        if ready_at.elapsed() > GRACE || switch.as_ref().is_none_or(watch::Sender::is_closed) {
            *switch = None;
            return;
        }
    }
}
