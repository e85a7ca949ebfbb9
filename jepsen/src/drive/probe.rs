//! Polls a node for its readiness and its leader, and records each change.

use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::Duration;

use serde_json::json;

use crate::drive::client_loop::LiveRun;
use crate::drive::cluster::watch;
use crate::drive::http_client::HttpClient;
use crate::record::http::Request;
use crate::record::probe::{PROBE, Probe};

/// The pause between two probes.
const EVERY: Duration = Duration::from_millis(100);
/// A node that takes longer to respond is not ready.
const DEADLINE: Duration = Duration::from_secs(2);

/// Polls a node's readiness, term, leader and voters until the clients are done, and records each
/// change in the history.
pub fn watch(live: &LiveRun, node: &str, api: SocketAddr) {
    let mut client = HttpClient::new(DEADLINE);
    let mut recorded = None;
    let mut probe = Probe { node: node.to_owned(), ..Probe::default() };
    while !live.done.load(Ordering::Relaxed) {
        let response = client.send(api, &Request::get("/readyz", ""));
        probe.ready = response.as_ref().is_ok_and(|response| response.status == 200);
        probe.voters.clear();
        if response.is_ok()
            && let Some(status) = watch::status(api, &live.staff)
        {
            probe.term = status.term;
            probe.leader = status.leader;
            probe.voters = status.voters;
        }
        if recorded.as_ref() != Some(&probe) {
            live.record_event(PROBE, json!(probe));
            recorded = Some(probe.clone());
        }
        thread::sleep(EVERY);
    }
}
