//! The client of a drand beacon, which publishes signed random values on a fixed schedule. Nobody knows
//! a value before it is published.
//!
//! The values are fetched from servers called relays, which are not trusted. All relays are polled
//! concurrently and independently, and the first signature that is valid for the beacon key stored with
//! the sale is used. So a relay that lies or hangs causes no delay as long as another one works.

mod chain;
mod options;
mod relay;

use std::collections::BTreeMap;
use std::future::pending;
use std::sync::{Arc, LazyLock, Weak};
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use tokio::sync::OnceCell;
use tokio::time::Instant;
use tokio_rustls::TlsConnector;

pub use self::chain::{quicknet, verify};
pub use self::options::{BeaconOptions, ChainHash, ChainKey, Relays};
use self::relay::RelayError;
use crate::outbound::{self, WebUrl};

/// How long failures to fetch a beacon round are not logged, because a new round takes a moment to reach
/// the relays.
const GRACE: Duration = Duration::from_secs(3);
/// The shortest time between two log lines about one relay and round.
const LOG_PERIOD: Duration = Duration::from_mins(1);
/// The shortest pause after a failed request to a relay. The pause is a tenth of the time waited so far,
/// between this and `PAUSE_MAX`.
const PAUSE_MIN: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// The download of one round of the randomness beacon, shared by all sales that are waiting for that
/// round.
type Fetch = OnceCell<Vec<u8>>;
/// Identifies a beacon round by the beacon's public key and the round's number.
type RoundKey = (Vec<u8>, u64);

/// A client that fetches the random values (rounds) of a drand randomness beacon.
pub struct Beacon {
    options: BeaconOptions,
    /// The TLS connector for requests to the randomness beacon. It is loaded lazily, because most shops
    /// never need it.
    tls: LazyLock<Option<TlsConnector>>,
    fetches: Mutex<BTreeMap<RoundKey, Weak<Fetch>>>,
}

impl std::fmt::Debug for Beacon {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Beacon")
    }
}

impl Beacon {
    /// Creates a client for the randomness beacon's servers (relays) in `options`. No server is
    /// contacted until a beacon round is requested.
    pub fn new(options: BeaconOptions) -> Self {
        Self { options, tls: LazyLock::new(outbound::tls), fetches: Mutex::default() }
    }

    /// Creates a client that has no servers to ask, and so never gets a value from the randomness
    /// beacon.
    pub fn without_relays() -> Self {
        Self::new(BeaconOptions { relays: Relays(Vec::new()), ..BeaconOptions::default() })
    }

    /// Fetches and verifies the signature of a beacon round, retrying until a relay has it.
    /// Concurrent callers share one fetch. Cancel safe.
    pub async fn signature(&self, public_key: &[u8], round: u64) -> Vec<u8> {
        let fetch = self.shared_fetch(public_key, round);
        fetch.get_or_init(|| self.race(public_key, round)).await.clone()
    }

    fn shared_fetch(&self, public_key: &[u8], round: u64) -> Arc<Fetch> {
        let mut fetches = self.fetches.lock();
        fetches.retain(|_, fetch| fetch.strong_count() > 0);
        let known = fetches.entry((public_key.to_vec(), round)).or_default();
        let fetch = known.upgrade().unwrap_or_default();
        *known = Arc::downgrade(&fetch);
        fetch
    }

    async fn race(&self, public_key: &[u8], round: u64) -> Vec<u8> {
        if public_key != self.options.public_key.0 {
            let public_key = hex::encode(public_key);
            tracing::warn!(round, public_key, "a draw names another chain than beacon.public_key");
        }
        let relays = self.options.relays.0.iter();
        let mut polls: FuturesUnordered<_> =
            relays.map(|relay| self.poll(relay, public_key, round)).collect();
        if let Some(signature) = polls.next().await {
            return signature;
        }
        tracing::warn!(round, "a draw waits for the beacon, but beacon.relays is empty");
        pending().await
    }

    /// Polls one relay with growing pauses until it delivers a valid signature for the beacon's
    /// `round`, and returns that signature. Never gives up.
    async fn poll(&self, relay: &WebUrl, public_key: &[u8], round: u64) -> Vec<u8> {
        let url = relay.with_path(&format!("/{}/public/{round}", self.options.chain_hash));
        let tls = if url.is_encrypted { self.tls.as_ref() } else { None };
        let began = Instant::now();
        let mut logged: Option<Instant> = None;
        loop {
            let error = match relay::fetch(&url, tls, public_key, round).await {
                Ok(signature) => return signature,
                Err(error) => error,
            };
            let is_notable = matches!(error, RelayError::Forged) || began.elapsed() >= GRACE;
            if is_notable && logged.is_none_or(|at| at.elapsed() >= LOG_PERIOD) {
                logged = Some(Instant::now());
                tracing::warn!(%relay, round, %error, "a relay did not deliver the round");
            }
            tokio::time::sleep((began.elapsed() / 10).clamp(PAUSE_MIN, PAUSE_MAX)).await;
        }
    }
}
