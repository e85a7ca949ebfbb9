//! The HTTP routes below `/manual`. They need no login, and work while the cluster has no leader.
//!
//! Each file is rendered and compressed once, when it is first requested, and all clients share those
//! bytes. The server applies its per-client request limits before routing, so they cover these routes
//! too.

use std::collections::HashMap;
use std::sync::{LazyLock, OnceLock};

use axum::Router;
use axum::body::Body;
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::get;
use firstcome_http::{Accept, Content};
use http::{HeaderMap, Method, StatusCode, Uri, header};
use xxhash_rust::xxh3::xxh3_64;

use crate::file::File;
use crate::layout::{STYLESHEET_URL, document};
use crate::markdown::render;

const HTML: &str = "text/html; charset=utf-8";
const PNG: &str = "image/png";
/// The content security policy of the manual. No script may run, but inline styles are allowed because
/// the diagrams need them.
const POLICY: &str = "default-src 'none'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; \
                      frame-ancestors 'none'";

static BY_URL: LazyLock<HashMap<String, (&File, OnceLock<Resource>)>> = LazyLock::new(|| {
    File::all().iter().map(|file| (file.url(), (file, OnceLock::new()))).collect()
});

static STYLESHEET: LazyLock<Resource> = LazyLock::new(|| {
    Resource::new("text/css; charset=utf-8", include_str!("../assets/manual.css"))
});

static NOT_FOUND: LazyLock<Resource> = LazyLock::new(|| {
    let body = "<h1>Page not found</h1>\
                <p>The manual has no such page. <a href=\"/manual\">See all pages</a>.</p>";
    Resource::new(HTML, document("", "Page not found", body))
});

/// Returns the routes of the manual, to be merged into a node's router.
pub fn router() -> Router {
    let paths = ["/manual", "/manual/", "/manual/{*name}"];
    paths.into_iter().fold(Router::new(), |router, path| router.route(path, get(serve)))
}

async fn serve(uri: Uri, mut headers: HeaderMap) -> Response {
    if uri.path() == STYLESHEET_URL {
        STYLESHEET.to_response(headers)
    } else if let Some((file, resource)) = BY_URL.get(uri.path()) {
        resource.get_or_init(|| Resource::of(file)).to_response(headers)
    } else if let Some(file) = File::find(uri.path()) {
        Redirect::temporary(&file.url()).into_response()
    } else if is_folder(uri.path()) {
        Redirect::temporary("/manual").into_response()
    } else {
        headers.remove(header::IF_NONE_MATCH);
        (StatusCode::NOT_FOUND, NOT_FOUND.to_response(headers)).into_response()
    }
}

/// Returns whether a URL path, such as `/manual/sell`, is a folder that contains files of the manual.
fn is_folder(path: &str) -> bool {
    let folder = format!("{}/", path.trim_end_matches('/'));
    BY_URL.keys().any(|url| url.starts_with(&folder))
}

/// A file of the manual, ready to be sent in an HTTP response.
struct Resource {
    media_type: &'static str,
    content: Content,
    etag: String,
}

impl Resource {
    fn new(media_type: &'static str, content: impl Into<Content>) -> Self {
        let content = content.into().into_static();
        Self { media_type, etag: format!("W/\"{:016x}\"", xxh3_64(content.plain())), content }
    }

    /// Builds the resource to serve for `file`. A Markdown page is rendered as HTML, and any other file
    /// is served unchanged.
    fn of(file: &File) -> Self {
        if let Some((title, text)) = file.title().zip(file.markdown()) {
            return Self::new(HTML, document(file.name(), title, &render(file, text)));
        }
        let media_type = match file.path.rsplit('.').next() {
            Some("png") => PNG,
            Some("svg") => "image/svg+xml",
            _ => "text/plain; charset=utf-8",
        };
        Self::new(media_type, file.bytes)
    }

    /// Builds the response to a request with these headers, which may ask for compression or a 304.
    /// A PNG is never compressed. The response may be cached for five minutes, and tells crawlers
    /// not to index it.
    fn to_response(&self, mut request: HeaderMap) -> Response {
        if self.media_type == PNG {
            request.remove(header::ACCEPT_ENCODING);
        }
        let mut response = [
            ("content-type", self.media_type),
            ("etag", &self.etag),
            // Keep the cache lifetime short, so that readers see the new manual soon after an upgrade.
            ("cache-control", "public, max-age=300"),
            ("content-security-policy", POLICY),
            ("referrer-policy", "no-referrer"),
            ("x-content-type-options", "nosniff"),
            // Tell crawlers not to index the manual. `robots.txt` must not disallow it, or they would
            // never see this header.
            ("x-robots-tag", "noindex, nofollow"),
        ]
        .into_response();
        let body = Accept::of(&Method::GET, &request).grant(&mut response, self.content.clone());
        *response.body_mut() = Body::from(body);
        response
    }
}
