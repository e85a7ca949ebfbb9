//! Responses to ACME challenges. Both the HTTP and the HTTPS port serve them, because a CDN may redirect
//! the certificate authority from HTTP to HTTPS.

use axum::response::{IntoResponse as _, Response};
use firstcome_services::names::{CHALLENGE_PATH, Site};
use http::StatusCode;
use http::header::CACHE_CONTROL;

/// The longest challenge token that is answered. Real tokens need only 128 bits.
const TOKEN_CHARS_MAX: usize = 256;

/// Answers an ACME HTTP-01 challenge. Returns `None` if `path` is not a challenge path. Responds
/// with 404 if the shop does not order its own certificates.
pub(super) fn respond(path: &str, site: &Site) -> Option<Response> {
    let token = path.strip_prefix(CHALLENGE_PATH)?;
    let token = if site.orders_certificates() { Some(token) } else { None };
    Some(answer(token, site.thumbprint()))
}

/// Responds to an ACME challenge with `token.thumbprint`, where `thumbprint` identifies the ACME
/// account's key. Returns 404 for a missing or malformed token, and 503 while the thumbprint is not
/// known yet.
fn answer(token: Option<&str>, thumbprint: Option<String>) -> Response {
    // The token comes back in the response, so it must be base64url and nothing else (RFC 8555, 8.3).
    let is_token = |token: &&str| {
        (1..=TOKEN_CHARS_MAX).contains(&token.len())
            && token.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    let (status, text) = match (token.filter(is_token), thumbprint) {
        (Some(token), Some(thumbprint)) => (StatusCode::OK, format!("{token}.{thumbprint}")),
        (Some(_), None) => (StatusCode::SERVICE_UNAVAILABLE, "The node is starting.\n".to_owned()),
        (None, _) => (StatusCode::NOT_FOUND, "There is no such challenge.\n".to_owned()),
    };
    (status, [(CACHE_CONTROL, "no-store")], text).into_response()
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt as _;

    use super::*;

    #[tokio::test]
    async fn an_acme_challenge_is_answered_only_for_a_well_formed_token() {
        let echoed = answer(Some("a-B_9"), Some("THUMB".into()));
        assert!(echoed.headers()["content-type"].to_str().unwrap().starts_with("text/plain"));
        assert_eq!(echoed.collect().await.unwrap().to_bytes(), "a-B_9.THUMB");
        for token in ["", "a.b", "a/b", "%3Cscript%3E", "a=", &"a".repeat(257)] {
            assert_eq!(answer(Some(token), Some("T".into())).status(), 404, "{token}");
        }
        assert_eq!(answer(Some("a"), None).status(), 503);
        assert_eq!(
            respond("/.well-known/acme-challenge/a", &Site::default()).unwrap().status(),
            404
        );
    }
}
