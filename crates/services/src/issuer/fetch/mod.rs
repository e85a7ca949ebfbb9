//! A minimal HTTPS client that fetches only JSON Web Key Sets. It sends one `GET` per connection, and
//! follows no redirects.

use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use http::header::{self, HeaderValue};
use http::{Request, StatusCode};
use http_body_util::{BodyExt as _, Full, LengthLimitError, Limited};
use hyper::body::Incoming;
use tokio_rustls::TlsConnector;
#[cfg(test)]
use tokio_rustls::rustls::pki_types::CertificateDer;

use super::IssuerError;
use super::key_set::JWKS_BYTES_MAX;
use super::options::JwksUrl;
use crate::outbound::{self, ConnectError, Connection, is_public};

/// The timeout of the whole exchange, from name resolution to the last byte.
const FETCH_TIME: Duration = Duration::from_secs(10);

/// Why a key set could not be fetched.
#[derive(Debug, thiserror::Error)]
pub(super) enum FetchError {
    #[error("no answer within {FETCH_TIME:?}")]
    Timeout,
    #[error(
        "{0} is in a private network; if that is meant, set jwks_private = true for this issuer"
    )]
    Private(SocketAddr),
    #[error(transparent)]
    Connect(ConnectError),
    #[error("the status is {0}, not 200; redirects are not followed")]
    Status(StatusCode),
    #[error("the answer is larger than {} KiB", JWKS_BYTES_MAX >> 10)]
    TooLarge,
    #[error("the answer is incomplete")]
    Incomplete,
}

impl From<ConnectError> for FetchError {
    fn from(error: ConnectError) -> Self {
        match error {
            ConnectError::NotAllowed(address) => Self::Private(address),
            error => Self::Connect(error),
        }
    }
}

/// Fetches key sets.
#[derive(Clone)]
pub(super) struct HttpsClient {
    tls: TlsConnector,
}

impl HttpsClient {
    /// A client that trusts the authorities of the operating system.
    pub(super) fn new() -> Result<Self, IssuerError> {
        outbound::tls().map(|tls| Self { tls }).ok_or(IssuerError::NoAuthorities)
    }

    /// Creates a client that trusts the given certificate authorities.
    #[cfg(test)]
    pub(super) fn trusting(
        authorities: impl IntoIterator<Item = CertificateDer<'static>>,
    ) -> Result<Self, IssuerError> {
        let tls = outbound::tls_trusting(authorities);
        tls.map(|tls| Self { tls }).ok_or(IssuerError::NoAuthorities)
    }

    /// Downloads the key set at `url` within a timeout. Private IP addresses are refused unless
    /// `private` is true.
    pub(super) async fn get(&self, url: &JwksUrl, private: bool) -> Result<Bytes, FetchError> {
        let fetched = tokio::time::timeout(FETCH_TIME, self.exchange(url, private)).await;
        fetched.map_err(|_| FetchError::Timeout)?
    }

    async fn exchange(&self, url: &JwksUrl, private: bool) -> Result<Bytes, FetchError> {
        let allowed = |address| private || is_public(address);
        let mut connection = Connection::open(&url.0, Some(&self.tls), allowed).await?;
        let mut request = Request::new(Full::default());
        let accepted = HeaderValue::from_static("application/jwk-set+json, application/json");
        request.headers_mut().insert(header::ACCEPT, accepted);
        let response = connection.send(&url.0, request).await?;
        if response.status() != StatusCode::OK {
            return Err(FetchError::Status(response.status()));
        }
        whole(response.into_body()).await
    }
}

async fn whole(body: Incoming) -> Result<Bytes, FetchError> {
    let collected = Limited::new(body, JWKS_BYTES_MAX).collect().await;
    collected.map(http_body_util::Collected::to_bytes).map_err(|error| {
        if error.is::<LengthLimitError>() { FetchError::TooLarge } else { FetchError::Incomplete }
    })
}

#[cfg(test)]
mod tests;
