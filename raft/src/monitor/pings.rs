//! Link monitoring: every node pings every other member, and exchanges health reports with it.
//!
//! Pings use the same connections as requests. That keeps them open, so a new leader can be called
//! without connecting first, and it reveals their faults before a buyer's request does. A separate probe
//! opens a new connection and sends a large message, to find the faults that small messages on an open
//! connection cannot.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::core::Core;
use crate::core::links::PingChannel;
use crate::interface::vitals::LinkState;
use crate::network::protocol::{Request, Response};
use crate::network::rpc::RpcClient;

const PING_PERIOD: Duration = Duration::from_millis(500);
const PROBE_PERIOD: Duration = Duration::from_secs(2);

/// Padding for a probe, large enough to fill a packet, even a jumbo frame.
static PADDING: [u8; 9000] = [0; 9000];

/// Runs forever, and keeps one task for each other member that pings and probes the link to it.
/// Forgets the links to former members.
pub(crate) async fn run(core: Arc<Core>) {
    let mut watched = BTreeSet::from([core.id()]);
    let mut tasks = JoinSet::new();
    loop {
        while let Some(Ok(id)) = tasks.try_join_next() {
            watched.remove(&id);
        }
        let seen = core.membership();
        for (&id, _) in seen.nodes().filter(|(id, _)| watched.insert(**id)) {
            let core = Arc::clone(&core);
            tasks.spawn(async move {
                let control = PingChannel::Control;
                let forward = PingChannel::Forward;
                tokio::join!(
                    watch(&core, id, control),
                    watch(&core, id, forward),
                    probe(&core, id)
                );
                id
            });
        }
        core.links.retain(|id| seen.get_node(&id).is_some());
        core.next_period(PING_PERIOD).await;
    }
}

/// Periodically pings a member on one persistent connection, and records the round trip or that the
/// link is blocked. Returns, always with `None`, when the member leaves the cluster.
async fn watch(core: &Core, id: u64, channel: PingChannel) -> Option<()> {
    let patience = core.options.patience();
    let mut failing_since = None;
    loop {
        let address = core.leadership.address(id)?;
        let client = match channel {
            PingChannel::Control => core.pool.control(id, &address),
            PingChannel::Forward => core.pool.forward(id, || Some(address.clone()))?,
        };
        let sent = Instant::now();
        if ping(core, id, &client, &[], patience).await {
            failing_since = None;
            log(&address.name, core.links.record_pong(id, channel, sent.elapsed()));
        } else if failing_since.get_or_insert(sent).elapsed() + PING_PERIOD >= patience {
            // One `PING_PERIOD` is added to the time for which pings have been failing, because the
            // link may have broken that long before the first lost ping.
            log(&address.name, core.links.record_blocked(id, channel));
        }
        core.next_period(PING_PERIOD).await;
    }
}

/// Periodically tests whether new connections and large packets reach a member, and records the
/// result. Records nothing while ordinary pings fail too, because `watch` reports that. Returns
/// when the member leaves the cluster.
async fn probe(core: &Core, id: u64) -> Option<()> {
    let brief = core.options.rpc_timeout;
    let patience = core.options.patience();
    loop {
        core.next_period(PROBE_PERIOD).await;
        let address = core.leadership.address(id)?;
        if core.links.is_blocked(id) {
            continue;
        }
        let mut found = LinkState::Up;
        // Try twice, because a single failure may just be a lost packet.
        for limit in [brief, patience] {
            let fresh = core.pool.unshared(id, &address);
            found = if !ping(core, id, &fresh, &[], patience).await {
                LinkState::NoNewConnections
            } else if !ping(core, id, &fresh, &PADDING, limit).await {
                LinkState::DropsLargePackets
            } else {
                LinkState::Up
            };
            if found == LinkState::Up {
                break;
            }
        }
        // Record a failed probe only if a small ping works. The regular pings already report a blocked link.
        let control = core.pool.control(id, &address);
        if found == LinkState::Up || ping(core, id, &control, &[], brief).await {
            log(&address.name, core.links.record_probe(id, found));
        }
    }
}

/// Pings a member to exchange health reports, and returns whether it responded within `limit`. `padding`
/// enlarges the request. On a response, records the contact and the member's report in `core.links`.
pub(crate) async fn ping(
    core: &Core,
    id: u64,
    client: &RpcClient,
    padding: &'static [u8],
    limit: Duration,
) -> bool {
    let request = Request::Ping { vitals: core.vitals(), padding: Bytes::from_static(padding) };
    let Ok(Response::Pong(vitals)) = client.call(request, limit).await else { return false };
    core.links.record_contact(id, vitals);
    true
}

/// Logs the new state of the link to a peer, if it has changed.
fn log(peer: &str, changed: Option<LinkState>) {
    match changed {
        Some(LinkState::Up) => tracing::info!(peer, "the link to a member works again"),
        Some(state) => tracing::warn!(peer, state = state.word(), "the link to a member fails"),
        None => {}
    }
}
