//! Fetches one round of the randomness beacon from one server (relay). It uses version 1 of drand's HTTP
//! API, which all relays support.

use std::time::Duration;

use http::{Request, StatusCode};
use http_body_util::{BodyExt as _, Full, Limited};
use serde::Deserialize;
use tokio_rustls::TlsConnector;

use super::chain::verify;
use crate::outbound::{ConnectError, Connection, WebUrl};

/// The timeout of the whole exchange. A relay may hold the request until the round is published.
const REQUEST_TIME: Duration = Duration::from_secs(5);
/// The size limit of a relay's response. A beacon round takes about 200 bytes.
const BODY_BYTES_MAX: usize = 4 << 10;

/// Why a server (relay) of the randomness beacon did not deliver a round.
#[derive(Debug, thiserror::Error)]
pub(super) enum RelayError {
    #[error("no response within {REQUEST_TIME:?}")]
    Timeout,
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error("the status is {0}")]
    Status(StatusCode),
    #[error("the response is not a drand round")]
    Malformed,
    #[error("the signature does not verify")]
    Forged,
}

/// A relay's response. Its round number and randomness are ignored: only the signature proves
/// anything.
#[derive(Deserialize)]
struct Round {
    signature: String,
}

/// Fetches a signature from the randomness beacon at `url`, and verifies that it is the beacon's
/// signature for `round`.
pub(super) async fn fetch(
    url: &WebUrl,
    tls: Option<&TlsConnector>,
    public_key: &[u8],
    round: u64,
) -> Result<Vec<u8>, RelayError> {
    let signature = tokio::time::timeout(REQUEST_TIME, exchange(url, tls)).await;
    let signature = signature.map_err(|_| RelayError::Timeout)??;
    if verify(public_key, round, &signature) { Ok(signature) } else { Err(RelayError::Forged) }
}

async fn exchange(url: &WebUrl, tls: Option<&TlsConnector>) -> Result<Vec<u8>, RelayError> {
    // Allow private addresses: only the operator configures relays, and may run one in a private
    // network.
    let mut connection = Connection::open(url, tls, |_| true).await?;
    let response = connection.send(url, Request::new(Full::default())).await?;
    if response.status() != StatusCode::OK {
        return Err(RelayError::Status(response.status()));
    }
    let body = Limited::new(response.into_body(), BODY_BYTES_MAX).collect().await.ok();
    let round = body.and_then(|body| serde_json::from_slice::<Round>(&body.to_bytes()).ok());
    round.and_then(|round| hex::decode(round.signature).ok()).ok_or(RelayError::Malformed)
}
