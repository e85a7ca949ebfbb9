//! The storefront and the console.
//!
//! A page is a client of the REST API: it calls its own node's router as the visitor. So the API's
//! rules and limits apply, and no page can do what another client cannot.
//! Only the shop's public [`profile`] is read from the node itself.
//! Everything works with links and forms; scripts add countdowns and live stock.
//!
//! Start with [`visit`] (the request and the API client) and [`layout`]. The pages are in [`store`],
//! [`console`] and, for both, [`auth`]. Their texts are in `i18n/locales/`.

mod accent;
mod assets;
mod auth;
mod console;
mod cookies;
mod error;
mod error_page;
mod favicon;
mod field_error;
mod form;
mod format;
mod layout;
mod markdown;
mod multipart;
mod page;
mod page_cache;
mod problem;
mod profile;
mod provider_limit;
mod response;
mod retry_form;
mod sealed_form;
mod setup;
mod store;
mod url;
mod visit;
mod words;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use axum::routing::{any, get};
use firstcome_api::{Accept, ApiOptions, Content, Endpoints};
use firstcome_raft::Node;
use firstcome_secrets::keys::Keys;
use http::{HeaderValue, Method, Request, StatusCode, header};
use tower::ServiceExt as _;

pub use crate::console::console_form_fields;
use crate::error::PageError;
use crate::page::Page;
use crate::page_cache::PageCache;
use crate::profile::ProfileSource;
use crate::visit::Visit;

/// The first path segments of shared pages, of the storefront and of the console.
const SHARED: &[&str] = &["assets", "legal", "login", "logout", "password", "setup"];
const STORE: &[&str] = &["sales", "products", "orders", "wishlist", "places", "account", "sign-up"];
const CONSOLE: &[&str] = &["console"];
/// The longest that a page waits for the API.
const API_TIMEOUT: Duration = Duration::from_secs(20);

/// Which pages a node serves.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Faces {
    /// The shop, for buyers.
    pub store: bool,
    /// The console, for staff.
    pub console: bool,
}

/// What all pages of a node share.
struct Pages {
    api: Router,
    /// For [`retry_form`] forms.
    keys: Arc<Keys>,
    profile: ProfileSource,
    cache: PageCache,
}

/// Builds the router of the API and of the pages over one node.
pub fn router(node: Node, keys: &Keys, options: ApiOptions, faces: Faces) -> Endpoints {
    let profile = ProfileSource::new(node.clone(), &options);
    let (mut endpoints, keys) = firstcome_api::endpoints(node, keys, options);
    let api = endpoints.router;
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
            .route(&format!("/{folder}/{{*rest}}"), any(serve));
    }
    if faces.store || faces.console {
        routes = routes.route("/favicon.ico", get(icon));
    }
    let pages = Arc::new(Pages { api: api.clone(), keys, profile, cache: PageCache::default() });
    let merged = api.merge(routes.with_state(Arc::clone(&pages)));
    endpoints.router = if faces.store {
        merged.fallback(move |request: Request<Body>| unknown(Arc::clone(&pages), request))
    } else {
        merged
    };
    endpoints
}

/// An address without a route: a browser gets a page, and a program the API's problem document.
async fn unknown(pages: Arc<Pages>, request: Request<Body>) -> Response {
    let accepted = request.headers().get(header::ACCEPT).and_then(|it| it.to_str().ok());
    let is_browser = accepted.is_some_and(|media| media.contains("text/html"));
    let is_read = matches!(*request.method(), Method::GET | Method::HEAD);
    if !is_browser || !is_read || request.uri().path().split('/').nth(1) == Some("v1") {
        let Ok(response) = pages.api.clone().oneshot(request).await;
        return response;
    }
    let accept = Accept::of(request.method(), request.headers());
    match Visit::from_request(&pages, request).await {
        Ok(visit) => respond(&pages, &visit, &accept, PageError::NotFound.page(&visit)),
        Err(refused) => refused,
    }
}

/// `/favicon.ico`, for clients that read no page first: the logo, or else the generated icon.
async fn icon(State(pages): State<Arc<Pages>>, mut request: Request<Body>) -> Response {
    let shop = pages.profile.current();
    let mut response = match shop.details.logo_url.as_ref().and_then(|path| path.parse().ok()) {
        Some(logo) => {
            *request.uri_mut() = logo;
            let Ok(response) = pages.api.clone().oneshot(request).await;
            response
        }
        None => assets::response(&assets::icon_path(shop.accent), &Accept::default()),
    };
    if response.status().as_u16() < 400 {
        let control = HeaderValue::from_static("public, max-age=3600");
        response.headers_mut().insert(header::CACHE_CONTROL, control);
    }
    response
}

async fn serve(State(pages): State<Arc<Pages>>, request: Request<Body>) -> Response {
    let accept = Accept::of(request.method(), request.headers());
    if request.uri().path().starts_with("/assets/") {
        return assets::response(request.uri().path(), &accept);
    }
    let mut visit = match Visit::from_request(&pages, request).await {
        Ok(visit) => visit,
        Err(refused) => return refused,
    };
    if let Some(page) = visit.cache_key().and_then(|key| pages.cache.get(&key)) {
        return response::html(&visit, &accept, StatusCode::OK, page, true);
    }
    let is_console_form = visit.method() == Method::POST && visit.path().starts_with("/console/");
    // Files may take longer to arrive than a page may take.
    let received = if is_console_form {
        Box::pin(console::pictures::receive(&mut visit)).await
    } else {
        Ok(())
    };
    let page = match received {
        Ok(()) => tokio::time::timeout(API_TIMEOUT, page(&visit)).await,
        Err(error) => Ok(Err(error)),
    };
    let page = page.unwrap_or(Err(PageError::Timeout)).unwrap_or_else(|error| error.page(&visit));
    respond(&pages, &visit, &accept, page)
}

fn respond(pages: &Pages, visit: &Visit, accept: &Accept, page: Page) -> Response {
    match page {
        Page::Redirect(to) => response::redirect(visit, &to),
        Page::Download { name, body } => response::download(visit, name, body),
        Page::Html(shown) => {
            let text = Content::from(layout::document(visit, &shown)).shared();
            let keeps = shown.is_public && shown.status == StatusCode::OK;
            if let Some(key) = visit.cache_key().filter(|_| keeps) {
                pages.cache.put(key, text.clone());
            }
            let mut response = response::html(visit, accept, shown.status, text, keeps);
            if let Some(seconds) = shown.retry_after {
                response.headers_mut().insert(header::RETRY_AFTER, seconds.into());
            }
            if let Some(policy) = shown.policy {
                response::allow_provider(response.headers_mut(), policy);
            }
            response
        }
    }
}

/// Routes a request to its page or form.
async fn page(v: &Visit) -> Result<Page, PageError> {
    // One that could be opened has been replaced by its content.
    if v.form().contains_key(sealed_form::FIELD) {
        return Ok(retry_form::expired(v));
    }
    let path = v.path().trim_matches('/').to_owned();
    let parts: Vec<&str> = path.split('/').collect();
    let is_form = v.method() == Method::POST;
    match (is_form, parts.as_slice()) {
        (false, ["login"]) => Ok(auth::login_page(v, None)),
        (true, ["login"]) => auth::log_in(v).await,
        (true, ["login", "renewal"]) => auth::renew(v).await,
        (true, ["logout"]) => auth::log_out(v).await,
        (false, ["setup"]) => setup::show(v).await,
        (true, ["setup"]) => setup::submit(v).await,
        (false, ["sign-up"]) => Ok(auth::email_page(v, None)),
        (true, ["sign-up"]) => auth::sign_up(v).await,
        (false, ["password"]) => Ok(auth::forgot_password_page(v, None)),
        (true, ["password"]) => auth::request_reset(v).await,
        (false, ["password", token]) => Ok(auth::reset_page(v, token, None)),
        (true, ["password", token]) => auth::reset(v, token).await,
        (false, ["legal", name]) => store::legal::page(v, name),
        (_, ["console", rest @ ..]) => Box::pin(console::page(v, rest, is_form)).await,
        (_, parts) => store::page(v, parts, is_form).await,
    }
}
