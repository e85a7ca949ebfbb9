//! The unencrypted port for browsers: it answers ACME challenges, and redirects everything else.

use std::sync::Arc;

use axum::Router;
use axum::response::{IntoResponse as _, Response};
use firstcome_services::names::Site;
use http::header::{CACHE_CONTROL, CONNECTION, LOCATION};
use http::uri::PathAndQuery;
use http::{StatusCode, Uri};

use super::challenge;

/// Builds the router that answers ACME challenges and redirects everything else to the shop. It
/// ignores the `Host` header, so it cannot redirect anywhere else. Every response closes its
/// connection.
pub(super) fn router(site: Arc<Site>) -> Router {
    Router::new().fallback(async move |uri: Uri| {
        let response = challenge::respond(uri.path(), &site);
        (
            [(CONNECTION, "close")],
            response.unwrap_or_else(|| redirect(&uri, &site.url().unwrap_or_default())),
        )
    })
}

/// Returns a 308 redirect to the same path and query under the URL `shop`. Forbids caching it,
/// because the shop's address can change.
fn redirect(uri: &Uri, shop: &str) -> Response {
    let rest = uri.path_and_query().map(PathAndQuery::as_str).filter(|it| it.starts_with('/'));
    let location = format!("{shop}{}", rest.unwrap_or("/"));
    (StatusCode::PERMANENT_REDIRECT, [(LOCATION, location.as_str()), (CACHE_CONTROL, "no-store")])
        .into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_path_is_redirected_to_the_https_url_of_the_shop() {
        for (uri, path) in [
            ("/sales/1?size=42", "/sales/1?size=42"),
            ("http://other.example/a", "/a"),
            ("//other.example", "//other.example"),
            ("*", "/"),
        ] {
            let moved = redirect(&uri.parse().unwrap(), "https://shop.example");
            assert_eq!(moved.status(), 308);
            assert_eq!(moved.headers()["location"], format!("https://shop.example{path}").as_str());
        }
    }
}
