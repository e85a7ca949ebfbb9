//! The token in the link that creates the first admin: an expiry time and its MAC.
//!
//! Nothing is stored. The key comes from the master key and the MAC covers the cluster's UUID, so every
//! node of this cluster accepts the token, and no other cluster does. The token works only once, because
//! the domain rules refuse it as soon as an admin exists.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use firstcome_domain::Millis;
use firstcome_raft::Node;
use firstcome_secrets::keys::{Keys, Mac, Version, feed, mac};
pub(crate) use firstcome_services::application::has_admin;
use hmac::Mac as _;

/// The setup token's lifetime. One hour is long enough to start the proxy, and short enough for the
/// token to expire before others read it in the log.
const LIFE_MS: i64 = 60 * 60 * 1000;

/// Creates a one-hour token for setting up the first admin. Returns `None` if there is already an
/// admin.
pub fn setup_token(node: &Node, keys: &Keys) -> Option<String> {
    if node.read(has_admin).ok()? {
        return None;
    }
    mint(keys, node.cluster_uuid(), node.log_time())
}

/// Signs a one-hour setup token for a cluster, without checking whether it has an admin. Returns
/// `None` if there is no signing key.
pub fn mint(keys: &Keys, cluster: &str, now: Millis) -> Option<String> {
    let expiry = now.plus(LIFE_MS).get().to_be_bytes();
    let tag = signed(keys.signer()?, cluster, expiry).finalize().into_bytes();
    Some(URL_SAFE_NO_PAD.encode([expiry.as_slice(), tag.as_slice()].concat()))
}

/// Returns whether a token belongs to this cluster and has not expired.
pub(crate) fn is_valid(keys: &Keys, cluster: &str, token: &str, now: Millis) -> bool {
    let bytes = URL_SAFE_NO_PAD.decode(token).unwrap_or_default();
    let Some((expiry, tag)) = bytes.split_first_chunk() else { return false };
    let mut versions = keys.versions().filter(|version| !keys.is_retired(version.number));
    now.get() < i64::from_be_bytes(*expiry)
        && versions.any(|version| signed(version, cluster, *expiry).verify_slice(tag).is_ok())
}

fn signed(version: &Version, cluster: &str, expiry: [u8; 8]) -> Mac {
    let mut mac = mac(&version.data_key("setup link"));
    feed(&mut mac, cluster.as_bytes());
    feed(&mut mac, &expiry);
    mac
}
