//! The storefront and the console.
//!
//! A page is a client of the REST API: it calls its own node as the visitor. So the API's rules and
//! limits apply, and a page can do no more than any other client. The one exception is confirming a
//! payment when the buyer returns from the payment provider in a different browser. The few other things
//! that a page needs from the node, such as the shop's public [`profile`], come from its [`Host`].
//! Everything works with links and forms; scripts add countdowns and live stock.
//!
//! Start with [`mod@serve`], [`visit`] (the request and the API client) and [`layout`]. The pages are in [`store`],
//! [`console`] and, for both, [`auth`]. Their texts are in `crates/i18n/locales/`.

mod accent;
mod assets;
mod auth;
mod bundle;
mod closed;
mod console;
mod cookies;
mod error;
mod error_page;
mod favicon;
mod field_error;
mod form;
mod format;
mod intent;
mod language;
mod layout;
mod markdown;
mod markup;
mod multipart;
mod order_lines;
mod other_name;
mod outcome;
mod page;
mod page_cache;
mod picture;
mod problem;
mod profile;
mod provider_limit;
mod response;
mod retry_form;
mod sealed_form;
mod serve;
mod setup;
mod store;
mod url;
mod visit;
mod words;

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::response::{Redirect, Response};
use axum::routing::{any, get};
use firstcome_http::{Accept, Host};
use http::{HeaderValue, Method, Request, Uri, header};

pub use crate::console::console_form_fields;
pub use crate::cookies::browser_tokens;
use crate::error::PageError;
use crate::page_cache::PageCache;
use crate::profile::ProfileSource;
use crate::serve::{respond, serve};
use crate::visit::Visit;

/// The first path segments of all pages, in three lists: `SHARED` for pages that both the storefront and
/// the console use, then the storefront's, then the console's.
const SHARED: &[&str] = &["assets", "legal", "login", "logout", "password", "setup"];
const STORE: &[&str] = &[
    "sales",
    "products",
    "orders",
    "cart",
    "wishlist",
    "places",
    "account",
    "sign-up",
    "withdrawal",
    "language",
    "robots.txt",
    "sitemap.xml",
];
const CONSOLE: &[&str] = &["console"];

/// Returns the first segment of every path that pages are served under, such as `sales` or
/// `console`.
pub fn folders() -> impl Iterator<Item = &'static str> {
    [SHARED, STORE, CONSOLE].into_iter().flatten().copied()
}

/// Which sets of pages a node serves: the storefront, the console, both or neither.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Faces {
    /// The shop, for buyers.
    pub store: bool,
    /// The console, for staff.
    pub console: bool,
}

/// What all pages of a node share.
struct Pages {
    host: Arc<dyn Host>,
    profile: ProfileSource,
    cache: PageCache,
    /// The cache of the "sold out" pages that answer failed purchases. It is separate from `cache`, so
    /// that purchase attempts cannot evict ordinary pages.
    refusals: PageCache,
}

/// Adds the web pages' routes to a node's API router. `faces` says whether the storefront and the
/// console are enabled.
pub fn router(api: Router, host: Arc<dyn Host>, faces: Faces) -> Router {
    let profile = ProfileSource::new(Arc::clone(&host));
    let parts =
        [(faces.store || faces.console, SHARED), (faces.store, STORE), (faces.console, CONSOLE)];
    let folders = parts.into_iter().filter(|(is_on, _)| *is_on).flat_map(|(_, folders)| folders);
    let mut routes = Router::new();
    if faces.store {
        routes = routes.route("/", any(serve));
    }
    for folder in folders {
        routes = routes
            .route(&format!("/{folder}"), any(serve))
            .route(&format!("/{folder}/"), get(without_slash))
            .route(&format!("/{folder}/{{*rest}}"), any(serve));
    }
    if faces.store || faces.console {
        routes = routes.route("/favicon.ico", get(icon));
    }
    let (cache, refusals) = Default::default();
    let pages = Arc::new(Pages { host, profile, cache, refusals });
    let merged = api.merge(routes.with_state(Arc::clone(&pages)));
    if faces.store {
        merged.fallback(move |request: Request<Body>| unknown(Arc::clone(&pages), request))
    } else {
        merged
    }
}

/// Redirects a URL such as `/console/` to the same one without its trailing slash.
async fn without_slash(uri: Uri) -> Redirect {
    let query = uri.query().map_or_default(|query| format!("?{query}"));
    Redirect::permanent(&format!("{}{query}", uri.path().trim_end_matches('/')))
}

/// Responds to a URL without a route: with a page for a browser, and otherwise with the API's
/// problem document.
async fn unknown(pages: Arc<Pages>, request: Request<Body>) -> Response {
    let accepted = request.headers().get(header::ACCEPT).and_then(|it| it.to_str().ok());
    let is_browser = accepted.is_some_and(|media| media.contains("text/html"));
    let is_read = matches!(*request.method(), Method::GET | Method::HEAD);
    if !is_browser || !is_read || request.uri().path().split('/').nth(1) == Some("v1") {
        return pages.host.call(request).await;
    }
    if let Some(redirect) = other_name::redirect(&*pages.host, &request) {
        return redirect;
    }
    let accept = Accept::of(request.method(), request.headers());
    match Visit::from_request(&pages, request).await {
        Ok(visit) => respond(&pages, &visit, &accept, PageError::NotFound.page(&visit)),
        Err(refused) => refused,
    }
}

/// Serves `/favicon.ico`, for clients that request it directly instead of following a page's icon link.
/// Responds with the shop's logo, or else the generated icon.
async fn icon(State(pages): State<Arc<Pages>>, mut request: Request<Body>) -> Response {
    let shop = pages.profile.current();
    let mut response = match shop.details.logo_url.as_ref().and_then(|path| path.parse().ok()) {
        Some(logo) => {
            *request.uri_mut() = logo;
            pages.host.call(request).await
        }
        None => assets::response(&assets::icon_path(shop.accent), &Accept::default()),
    };
    if response.status().as_u16() < 400 {
        let control = HeaderValue::from_static("public, max-age=3600");
        response.headers_mut().insert(header::CACHE_CONTROL, control);
    }
    response
}
