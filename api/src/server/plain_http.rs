//! The unencrypted port for browsers: it answers ACME challenges, and redirects everything else.

use std::sync::Arc;

use axum::Router;
use axum::response::{IntoResponse as _, Response};
use firstcome_services::acme::CHALLENGE_PATH;
use firstcome_services::certificate::Certificates;
use http::header::{CACHE_CONTROL, CONNECTION, LOCATION};
use http::uri::PathAndQuery;
use http::{StatusCode, Uri};

/// Far more than the 128 bits that a token needs.
const TOKEN_CHARS_MAX: usize = 256;

/// `shop` is the shop's URL without a slash at the end. The `Host` of a request is never used, so
/// this cannot redirect anywhere else.
pub(super) fn router(shop: String, certificates: Arc<Certificates>) -> Router {
    Router::new().fallback(async move |uri: Uri| {
        ([(CONNECTION, "close")], respond(&uri, &shop, certificates.thumbprint()))
    })
}

fn respond(uri: &Uri, shop: &str, thumbprint: Option<String>) -> Response {
    let Some(token) = uri.path().strip_prefix(CHALLENGE_PATH) else {
        let rest = uri.path_and_query().map(PathAndQuery::as_str).filter(|it| it.starts_with('/'));
        let location = format!("{shop}{}", rest.unwrap_or("/"));
        return (StatusCode::PERMANENT_REDIRECT, [(LOCATION, location)]).into_response();
    };
    // The token comes back in the response, so it must be base64url and nothing else (RFC 8555, 8.3).
    let is_token = (1..=TOKEN_CHARS_MAX).contains(&token.len())
        && token.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    match thumbprint.filter(|_| is_token) {
        Some(thumbprint) => {
            ([(CACHE_CONTROL, "no-store")], format!("{token}.{thumbprint}")).into_response()
        }
        None => (StatusCode::NOT_FOUND, "There is no such challenge.\n").into_response(),
    }
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt as _;

    use super::*;

    #[tokio::test]
    async fn only_a_token_is_echoed_and_all_other_paths_lead_to_the_shop() {
        let ask = |uri: &str, thumbprint: Option<&str>| {
            respond(&uri.parse().unwrap(), "https://shop.example", thumbprint.map(str::to_owned))
        };
        let answer = ask("/.well-known/acme-challenge/a-B_9", Some("THUMB"));
        assert!(answer.headers()["content-type"].to_str().unwrap().starts_with("text/plain"));
        assert_eq!(answer.collect().await.unwrap().to_bytes(), "a-B_9.THUMB");
        for token in ["", "a.b", "a/b", "%3Cscript%3E", "a=", &"a".repeat(257)] {
            assert_eq!(
                ask(&format!("{CHALLENGE_PATH}{token}"), Some("T")).status(),
                404,
                "{token}"
            );
        }
        assert_eq!(ask("/.well-known/acme-challenge/a", None).status(), 404);
        for (uri, path) in [
            ("/sales/1?size=42", "/sales/1?size=42"),
            ("http://other.example/a", "/a"),
            ("//other.example", "//other.example"),
            ("*", "/"),
        ] {
            let moved = ask(uri, None);
            assert_eq!(moved.status(), 308);
            assert_eq!(moved.headers()["location"], format!("https://shop.example{path}").as_str());
        }
    }
}
