//! The port for browsers, which is open only while this node can sell.
//!
//! Browsers never read `/readyz`. They move to another address of the shop's name only if a
//! connection is refused.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use firstcome_api::{ApiOptions, StartupGate};
use firstcome_raft::Node;
use tokio::task::JoinSet;

use super::listen::{Server, listen};

pub(super) const SETTING: &str = "node.listen.https";

const PERIOD: Duration = Duration::from_millis(50);
/// How often a node that cannot sell calls its peers, and tries a port that was taken.
const SLOW_PERIOD: Duration = Duration::from_millis(500);

pub(super) struct Browsers {
    pub(super) address: SocketAddr,
    /// `node.step_aside_after`
    pub(super) patience: Duration,
    pub(super) gate: StartupGate,
    pub(super) options: ApiOptions,
    pub(super) node: Node,
}

impl Browsers {
    /// Opens and closes the port until the returned server is drained.
    pub(super) fn start(self) -> Server {
        Server::spawn(|shutdown| async move {
            let (mut open, mut draining) = (None, JoinSet::new());
            tokio::select! {
                () = shutdown => {}
                () = self.follow(&mut open, &mut draining) => {}
            }
            if let Some(server) = open {
                server.finish().await;
            }
            draining.join_all().await;
            Ok(())
        })
    }

    async fn follow(&self, open: &mut Option<Server>, draining: &mut JoinSet<()>) {
        let (mut sold_at, mut has_failed) = (Instant::now(), false);
        loop {
            let mut pause = PERIOD;
            let why_closed = if self.node.is_drained() {
                Some("the node is drained")
            } else if self.options.certificates.browser_acceptor().is_none() {
                Some("there is no certificate")
            } else if self.node.can_sell() {
                sold_at = Instant::now();
                None
            } else if sold_at.elapsed() < self.patience {
                open.is_none().then_some("the node is starting")
            } else {
                pause = SLOW_PERIOD;
                // If nobody sells, the outage page is better than a browser's error.
                self.node.others_may_serve().await.then_some("it cannot sell, and others may")
            };
            if let Some(why) = why_closed {
                if let Some(server) = open.take() {
                    tracing::warn!("this node steps aside, and refuses browsers: {why}");
                    draining.spawn(server.finish());
                }
            } else if open.is_none() {
                *open = self.open(has_failed);
                has_failed = open.is_none();
                pause = if has_failed { SLOW_PERIOD } else { pause };
            }
            while draining.try_join_next().is_some() {}
            tokio::time::sleep(pause).await;
        }
    }

    fn open(&self, has_failed: bool) -> Option<Server> {
        let listener = match listen(SETTING, self.address) {
            Ok(listener) => listener,
            Err(_) if has_failed => return None,
            Err(error) => {
                tracing::error!("this node cannot serve browsers: {error:#}");
                return None;
            }
        };
        tracing::info!(address = %self.address, "serving browsers");
        let (gate, options) = (self.gate.clone(), self.options.clone());
        Some(Server::spawn(|shutdown| {
            firstcome_api::serve_https(listener, gate, options, shutdown)
        }))
    }
}
