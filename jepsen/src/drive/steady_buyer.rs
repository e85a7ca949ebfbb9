//! A buyer who keeps buying at one node throughout a run, whatever the workload does.

use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::Duration;

use serde_json::json;

use crate::drive::client_loop::LiveRun;
use crate::drive::http_client::HttpClient;
use crate::record::purchase::{self, PURCHASE, Purchase};

/// The pause after a purchase.
const PAUSE: Duration = Duration::from_millis(200);
/// The pause before a failed purchase is sent again.
const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// The timeout of one attempt. A node gives up after 3 s.
const DEADLINE: Duration = Duration::from_secs(4);

/// A customer who is pinned to one node.
#[derive(Clone, Debug)]
pub struct SteadyBuyer {
    /// The node's name.
    pub node: String,
    /// The node's REST address.
    pub api: SocketAddr,
    /// The customer's token.
    pub token: String,
    /// The id of the product.
    pub product: String,
}

impl SteadyBuyer {
    /// Buys one unit after another until the clients are done, and records each purchase. A failed
    /// purchase is sent again with the same key.
    pub fn run(&self, live: &LiveRun) {
        let mut client = HttpClient::new(DEADLINE);
        let mut bought = 0;
        let mut last_failure = None;
        while !live.done.load(Ordering::Relaxed) {
            let request = purchase::buy(&self.token, &self.product, bought);
            let failure = match client.send(self.api, &request) {
                Ok(response) if response.is_success() => {
                    let node = self.node.clone();
                    let purchase = Purchase { node, last_failure: last_failure.take() };
                    live.record_event(PURCHASE, json!(purchase));
                    bought += 1;
                    thread::sleep(PAUSE);
                    continue;
                }
                Ok(response) => {
                    format!("{} {}", response.status, response.body.unwrap_or_default()["code"])
                }
                Err(lost) => format!("{lost:?}"),
            };
            last_failure = Some(failure);
            thread::sleep(RETRY_PAUSE);
        }
    }
}
