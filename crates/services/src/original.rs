//! Clone detection: a one-node cluster may have been started from a copy of a running machine. Before
//! its node becomes the leader, it checks whether the original is still running at the shop's public DNS
//! name.
//!
//! A firewall may hide the original's peer port from a clone, but not the port that buyers use. So the
//! node asks each IP address of that name to prove that it serves this shop, with the same incarnation
//! (which changes with each restore or recovery). The asking node does not serve yet, so any valid proof
//! comes from another process. A missing response proves nothing.

use std::net::SocketAddr;
use std::time::Duration;

use firstcome_api_types::health::ServingProofBody;
use firstcome_api_types::op;
use firstcome_domain::View;
use firstcome_raft::{Activity, Mode, Node};
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::LoadedKeyring;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::time::timeout;
use uuid::Uuid;

use crate::names::{Site, addresses_of, get_at};
use crate::outbound::WebUrl;

/// The longest time by which a node's start may be delayed by checking whether it is a clone of a shop
/// that is still running elsewhere.
const SEARCH_TIME: Duration = Duration::from_secs(1);

/// Returns a keyed hash of `nonce`, which proves to a possible clone that this node is serving the shop.
/// Returns `None` if this node is not serving, or its data is out of date.
pub fn serving_proof(node: &Node, ring: &LoadedKeyring, nonce: &str) -> Option<String> {
    if !node.may(Activity::Serve) || node.is_in(Mode::Stale) {
        return None;
    }
    Some(proof_of(node, ring, nonce))
}

fn proof_of(node: &Node, ring: &LoadedKeyring, nonce: &str) -> String {
    let history = node.incarnation().to_be_bytes();
    hex::encode(ring.own.fairness.digest("serving", &[&history, nonce.as_bytes()]))
}

/// Checks whether this node is a clone of a shop that is still running on another machine. Stops the
/// node if so, and otherwise lets it become the leader.
pub(crate) async fn look_for_original(node: &Node, keyring: &KeyLoader, site: &Site) {
    if let Ok(Some(place)) = timeout(SEARCH_TIME, search(node, keyring, site)).await {
        node.stop_as_clone(format!(
            "this shop already runs at {place}, so this machine is a copy, and serves nobody"
        ));
    }
    node.end_original_search();
}

/// Returns the name and the address at which another process serves this shop, if there is one.
async fn search(node: &Node, keyring: &KeyLoader, site: &Site) -> Option<String> {
    // Look for another running instance of the shop only if this node is alone in its cluster and
    // suspected of being a clone. Any other node, such as a newly created one, may already be serving as
    // leader, and would mistake its own response for that of another instance.
    if !node.is_alone().await || !node.is_in(Mode::Cloned) {
        return None;
    }
    keyring.follow().ok()?;
    let ring = keyring.keys().ring()?;
    let shop_url =
        node.read(|rows| site.stored_url(rows).or_else(|| View::shop(rows).profile.url.clone()));
    let shop_url = shop_url.ok()??;
    let nonce = Uuid::new_v4().simple().to_string();
    let path = op::prove_serving::OPERATION.path;
    let url = format!("{}{path}?nonce={nonce}", shop_url.trim_end_matches('/'));
    let parsed = WebUrl::parse(&url)?;
    let expected = proof_of(node, &ring, &nonce);

    let ask = async |ip| {
        let response = get_at(&url, SocketAddr::new(ip, parsed.port())).await?;
        let body: ServingProofBody = serde_json::from_str(response.body()).ok()?;
        if body.proof? == expected { Some(format!("{} ({ip})", parsed.host())) } else { None }
    };
    let addresses = addresses_of(parsed.host(), &[]).await;
    let mut answers: FuturesUnordered<_> = addresses.into_iter().map(ask).collect();
    while let Some(answer) = answers.next().await {
        if answer.is_some() {
            return answer;
        }
    }
    None
}
