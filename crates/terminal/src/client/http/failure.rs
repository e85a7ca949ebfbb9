//! Why a node cannot be reached, in words that say what to do.

use std::io;

use http::Uri;
use tokio::time::timeout;
use tokio_rustls::rustls::CertificateError::NotValidForNameContext;
use tokio_rustls::rustls::{self, AlertDescription};

use super::{CONNECT_LIMIT, Client};

impl Client {
    /// Checks whether an `http://` URL points to a port that accepts only TLS, by sending it two `GET`
    /// requests without an access token. If so, returns an error message that tells the user that
    /// nothing was changed and to use `https://`.
    pub(super) async fn wants_tls(&self, node: &str) -> Option<String> {
        let rest = node.strip_prefix("http://")?;
        let uri: Uri = node.parse().ok()?;
        let address = format!("{}:{}", uri.host()?, uri.port_u16().unwrap_or(80));
        let probe = async |scheme: &str| {
            let uri = format!("{scheme}://{address}/livez").parse().ok()?;
            timeout(CONNECT_LIMIT, self.pool.get(uri)).await.ok()
        };
        let has_tls = match probe("https").await? {
            Ok(_) => true,
            Err(error) => tls_error(&error).is_some_and(|error| !is_not_tls(error)),
        };
        (has_tls && probe("http").await?.is_err())
            .then(|| format!("{node} speaks only TLS, so nothing was changed: use https://{rest}"))
    }
}

/// Formats a connection error as a message that tells the user why the node at the URL `node`
/// cannot be reached, and what to do about it.
pub(super) fn unreachable(node: &str, error: &(dyn std::error::Error + 'static)) -> String {
    if let Some(wrong) = tls_error(error) {
        if is_certificate_rejected(error) {
            return format!(
                "{node} wants a valid client certificate ({wrong}): pass --cert FILE and --cert-key FILE"
            );
        }
        if is_not_tls(wrong) {
            return format!("{node} does not speak TLS: use {}", node.replacen("https", "http", 1));
        }
        if let rustls::Error::InvalidCertificate(NotValidForNameContext { expected, .. }) = wrong {
            let host = expected.to_str();
            return format!(
                "the certificate of {node} lacks {host} ({wrong}); use a name that it has or, with \
                 the certificate of `firstcome init`, run `firstcome certs issue --api --host {host}` \
                 and copy its files to the node"
            );
        }
        return format!(
            "no encrypted connection to {node}: {wrong}; if the node has a certificate of your own \
             authority, name that with --ca FILE"
        );
    }
    let causes = std::iter::successors(Some(error), |error| error.source());
    let kind = io_kind(error);
    if kind == Some(io::ErrorKind::ConnectionRefused) {
        return format!(
            "cannot connect to {node}: no node is running there; start one with `firstcome serve`, \
             or choose another with --url\n  if a real shop is down, read `firstcome manual runbook` first"
        );
    }
    let cause = causes.last().map_or_default(ToString::to_string);
    let is_cut =
        matches!(kind, Some(io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset));
    if is_cut && node.starts_with("https://") {
        return format!("{node} ended the TLS handshake ({cause}); if it has no TLS, use http://");
    }
    format!("cannot connect to {node}: {cause}; check the address")
}

/// The kind of the innermost I/O error behind an error.
fn io_kind(error: &(dyn std::error::Error + 'static)) -> Option<io::ErrorKind> {
    let Some(own) = error.downcast_ref::<io::Error>() else { return io_kind(error.source()?) };
    own.get_ref().and_then(|wrapped| io_kind(wrapped)).or(Some(own.kind()))
}

/// Returns whether the server answered with something other than TLS.
const fn is_not_tls(error: &rustls::Error) -> bool {
    matches!(error, rustls::Error::InvalidMessage(_))
}

/// Returns the TLS error in the source chain of `error`, if there is one.
fn tls_error<'e>(error: &'e (dyn std::error::Error + 'static)) -> Option<&'e rustls::Error> {
    if let Some(found) = error.downcast_ref() {
        return Some(found);
    }
    // `io::Error::source` skips the error that it wraps, so use `get_ref` to reach that one.
    match error.downcast_ref().and_then(io::Error::get_ref) {
        Some(wrapped) => tls_error(wrapped),
        None => tls_error(error.source()?),
    }
}

/// Returns whether the error is a TLS alert that the client's certificate is missing or rejected.
/// With TLS 1.3 that alert arrives after the request was sent, but the server has not read the
/// request.
pub(super) fn is_certificate_rejected(error: &(dyn std::error::Error + 'static)) -> bool {
    use AlertDescription::{BadCertificate, CertificateExpired, CertificateRequired, UnknownCA};
    let Some(rustls::Error::AlertReceived(alert)) = tls_error(error) else { return false };
    matches!(alert, BadCertificate | CertificateExpired | CertificateRequired | UnknownCA)
}
