//! HTTP requests to external servers, one connection at a time, and only to allowed addresses.
//!
//! The host name is resolved here, so that the address that was checked is the one that is connected to.
//! Redirects are not followed, because they could lead anywhere.

mod address;
pub mod breaker;
pub(crate) mod check;
pub(crate) mod unverified;

use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::{self, HeaderMap, HeaderValue};
use http::{Request, Response, Uri};
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

pub use self::address::is_public;

const USER_AGENT: &str = concat!("firstcome/", env!("CARGO_PKG_VERSION"));
/// The size limit of a response's status line and headers.
const HEAD_BYTES_MAX: usize = 16 << 10;

/// A parsed `http` or `https` URL.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WebUrl {
    text: String,
    /// The host name or IP address. An IPv6 address has no brackets here.
    host: String,
    port: u16,
    /// Host and port, as the `Host` header carries them.
    authority: String,
    /// The URL's path, including its query.
    path: String,
    /// Whether the URL's scheme is `https`.
    pub is_encrypted: bool,
}

impl WebUrl {
    /// Parses a URL; `None` unless it is `http(s)://HOST[:PORT]/PATH` without a password.
    pub fn parse(text: &str) -> Option<Self> {
        let uri: Uri = text.parse().ok()?;
        let is_encrypted = match uri.scheme_str()? {
            "https" => true,
            "http" => false,
            _ => return None,
        };
        let authority = uri.authority().filter(|authority| !authority.as_str().contains('@'))?;
        let host = authority.host();
        let host = host.strip_prefix('[').and_then(|h| h.strip_suffix(']')).unwrap_or(host);
        let after_host = authority.as_str().get(authority.host().len()..)?;
        let port = match after_host.strip_prefix(':') {
            Some(port) => port.parse().ok().filter(|port| *port > 0)?,
            None if is_encrypted => 443,
            None => 80,
        };
        if host.is_empty() {
            return None;
        }
        Some(Self {
            text: text.to_owned(),
            host: host.to_owned(),
            port,
            authority: authority.as_str().to_owned(),
            path: uri.path_and_query().map_or("/", |path| path.as_str()).to_owned(),
            is_encrypted,
        })
    }

    /// Builds the URL `https://HOST` without validating `host`.
    pub fn https(host: &str) -> Self {
        Self {
            text: format!("https://{host}"),
            host: host.to_owned(),
            port: 443,
            authority: host.to_owned(),
            path: "/".to_owned(),
            is_encrypted: true,
        }
    }

    /// Returns whether the URL is just `SCHEME://HOST[:PORT]`, with no path or query.
    pub(crate) fn is_root(&self) -> bool {
        self.text.ends_with(&self.authority)
    }

    pub(crate) fn host(&self) -> &str {
        &self.host
    }

    /// Returns the port, which may be the scheme's default.
    pub(crate) const fn port(&self) -> u16 {
        self.port
    }

    /// Returns the URL's path, including its query.
    pub(crate) fn path(&self) -> &str {
        &self.path
    }

    /// Returns whether both URLs have the same scheme, host and port.
    pub(crate) fn has_server_of(&self, other: &Self) -> bool {
        (self.is_encrypted, self.port) == (other.is_encrypted, other.port)
            && self.host.eq_ignore_ascii_case(&other.host)
    }

    /// Returns a copy of the URL with another path.
    pub(crate) fn with_path(&self, path: &str) -> Self {
        Self { path: path.to_owned(), ..self.clone() }
    }

    /// Returns the host as an IP address, or `None` if it is a DNS name.
    pub fn address(&self) -> Option<IpAddr> {
        self.host.parse().ok()
    }
}

impl fmt::Display for WebUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Why connecting to an external server failed.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// The host name has no address.
    #[error("cannot resolve the name: {0}")]
    Resolve(std::io::Error),
    /// The address is outside the allowed networks.
    #[error("{0} is an address that is not allowed")]
    NotAllowed(SocketAddr),
    /// The TCP connection failed.
    #[error("cannot connect: {0}")]
    Connect(std::io::Error),
    /// The TLS handshake failed.
    #[error("no encrypted connection: {0}")]
    Tls(std::io::Error),
    /// The HTTP exchange failed.
    #[error("the connection broke: {0}")]
    Broken(#[from] hyper::Error),
}

/// Builds a TLS connector that trusts the given certificate authorities. Returns `None` if there are
/// none.
pub(crate) fn tls_trusting(
    authorities: impl IntoIterator<Item = CertificateDer<'static>>,
) -> Option<TlsConnector> {
    let mut roots = RootCertStore::empty();
    if roots.add_parsable_certificates(authorities).0 == 0 {
        return None;
    }
    let config = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .ok()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    Some(TlsConnector::from(Arc::new(config)))
}

/// Builds a TLS connector that trusts the system's root certificates; `None` if there are none.
pub fn tls() -> Option<TlsConnector> {
    tls_trusting(rustls_native_certs::load_native_certs().certs)
}

/// A connection to the server of a URL. It ends when this is dropped.
pub struct Connection {
    sender: SendRequest<Full<Bytes>>,
    _driver: JoinSet<Result<(), hyper::Error>>,
}

impl Connection {
    /// Connects to the URL's host, at an IP address that `allowed` accepts.
    pub async fn open(
        url: &WebUrl,
        tls: Option<&TlsConnector>,
        allowed: impl Fn(IpAddr) -> bool,
    ) -> Result<Self, ConnectError> {
        Self::open_at(&resolve(url, allowed).await?, url, tls).await
    }

    /// Connects to the URL's host, at any IP address. For HTTPS, verifies the certificate against
    /// `name`, or against the URL's host if `name` is `None`. An HTTPS connection fails if `tls` is
    /// `None`.
    pub async fn open_as(
        url: &WebUrl,
        name: Option<&str>,
        tls: Option<&TlsConnector>,
    ) -> Result<Self, ConnectError> {
        let host = name.unwrap_or(&url.host).to_owned();
        Self::open_at(&resolve(url, |_| true).await?, &WebUrl { host, ..url.clone() }, tls).await
    }

    /// Connects to one of `addresses`. For HTTPS, the certificate is verified against the URL's
    /// host. An HTTPS connection fails if `tls` is `None`.
    pub(crate) async fn open_at(
        addresses: &[SocketAddr],
        url: &WebUrl,
        tls: Option<&TlsConnector>,
    ) -> Result<Self, ConnectError> {
        let stream = TcpStream::connect(addresses).await.map_err(ConnectError::Connect)?;
        // Disable Nagle's algorithm, so that a small request is sent at once. An error is ignored,
        // because it only delays the request.
        drop(stream.set_nodelay(true));
        if !url.is_encrypted {
            return Self::over(stream).await;
        }
        let no_authorities = || std::io::Error::other("no certificate authorities are known");
        let tls = tls.ok_or_else(|| ConnectError::Tls(no_authorities()))?;
        let name = ServerName::try_from(url.host.clone());
        let name = name.map_err(|error| ConnectError::Tls(std::io::Error::other(error)))?;
        Self::over(tls.connect(name, stream).await.map_err(ConnectError::Tls)?).await
    }

    async fn over(
        stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    ) -> Result<Self, ConnectError> {
        let mut builder = http1::Builder::new();
        builder.max_buf_size(HEAD_BYTES_MAX);
        let (sender, connection) = builder.handshake(TokioIo::new(stream)).await?;
        let mut driver = JoinSet::new();
        driver.spawn(connection);
        Ok(Self { sender, _driver: driver })
    }

    /// Sends `request` to the path of `url`, and waits for the response's status and headers.
    pub async fn send(
        &mut self,
        url: &WebUrl,
        mut request: Request<Full<Bytes>>,
    ) -> Result<Response<Incoming>, ConnectError> {
        let invalid = |_| ConnectError::Connect(std::io::Error::other("the URL is not usable"));
        *request.uri_mut() = url.path.parse().map_err(invalid)?;
        let host = HeaderValue::try_from(&url.authority);
        let host = host.map_err(|error| ConnectError::Connect(std::io::Error::other(error)))?;
        request.headers_mut().insert(header::HOST, host);
        request.headers_mut().insert(header::USER_AGENT, HeaderValue::from_static(USER_AGENT));
        self.sender.ready().await?;
        Ok(self.sender.send_request(request).await?)
    }
}

/// Returns the delay in a `Retry-After` header, or `None` if the header is missing or not a number
/// of seconds.
pub fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    headers.get(header::RETRY_AFTER)?.to_str().ok()?.parse().ok().map(Duration::from_secs)
}

async fn resolve(
    url: &WebUrl,
    allowed: impl Fn(IpAddr) -> bool,
) -> Result<Vec<SocketAddr>, ConnectError> {
    let found = tokio::net::lookup_host((url.host.as_str(), url.port)).await;
    let found = found.map_err(ConnectError::Resolve)?;
    let (allowed, refused): (Vec<_>, Vec<_>) = found.partition(|found| allowed(found.ip()));
    match (allowed.is_empty(), refused.first()) {
        (true, Some(refused)) => Err(ConnectError::NotAllowed(*refused)),
        _ => Ok(allowed),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_parsed_into_host_port_and_path() {
        let url = WebUrl::parse("https://id.example.com/keys?v=1").unwrap();
        assert_eq!((url.host.as_str(), url.port), ("id.example.com", 443));
        assert_eq!((url.authority.as_str(), url.path.as_str()), ("id.example.com", "/keys?v=1"));
        let url = WebUrl::parse("https://[fd00::1]:8443").unwrap();
        assert_eq!((url.host.as_str(), url.port, url.path.as_str()), ("fd00::1", 8443, "/"));
        let url = WebUrl::parse("http://id.example.com").unwrap();
        assert_eq!((url.port, url.path.as_str(), url.is_encrypted), (80, "/", false));
    }
}
