//! The shop's pages: what a buyer sees who comes with a browser.
//!
//! A page is another client of the REST API. It asks the router of its own node as that buyer, so
//! rules, limits and texts of errors are those of the API, and no page can do what a client cannot.
//! Everything works with links and forms; the script adds countdowns and live stock.
//!
//! Reading order: [`visit`] (who asks, and what the API answers), `look` (what all pages have in
//! common), then the pages: `catalogue`, `purchase`, `checkout`, `account`, and those of staff:
//! `console`.

mod account;
mod assets;
mod catalogue;
mod checkout;
mod console;
mod cookies;
mod look;
mod model;
mod pending;
mod purchase;
mod recent;
mod sealed_form;
mod trouble;
mod visit;
mod words;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use axum::routing::any;
use firstcome_api::{Accept, ApiOptions};
use firstcome_raft::Node;
use firstcome_secrets::keys::Keys;
use http::{Method, Request, StatusCode, header};
use maud::Markup;
use recent::Recent;
use visit::{PageError, Visit};

/// The first parts of the paths of pages: those that both sides need, the shop's, the console's.
const SHARED: &[&str] = &["assets", "login", "logout", "password"];
const STORE: &[&str] = &["sales", "products", "orders", "wishlist", "places", "account", "sign-up"];
const CONSOLE: &[&str] = &["console"];
/// The longest that a page waits for the API.
const TIME_MAX: Duration = Duration::from_secs(20);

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
    /// For [`pending`] forms.
    keys: Arc<Keys>,
    shop_name: String,
    recent: Recent,
}

/// What a page comes to.
pub(crate) enum Page {
    Shown(Shown),
    /// Another page shows what became of a form.
    Moved(String),
}

/// A page to show.
pub(crate) struct Shown {
    pub(crate) status: StatusCode,
    pub(crate) title: String,
    pub(crate) body: Markup,
    /// Without script, the page is loaded again after this many seconds.
    pub(crate) again_seconds: Option<u32>,
    /// The seconds of a `Retry-After` header.
    pub(crate) retry_after: Option<u32>,
    /// The same for everyone: it may be kept for a second.
    pub(crate) is_public: bool,
    /// The content security policy of a page with the form of a payment provider.
    pub(crate) policy: Option<&'static str>,
}

impl Page {
    /// A page for one visitor.
    pub(crate) fn own(title: impl Into<String>, body: Markup) -> Self {
        Self::Shown(Shown::new(title, body))
    }

    /// A page that is the same for everyone.
    pub(crate) fn public(title: impl Into<String>, body: Markup) -> Self {
        Self::Shown(Shown { is_public: true, ..Shown::new(title, body) })
    }
}

impl Shown {
    pub(crate) fn new(title: impl Into<String>, body: Markup) -> Self {
        Self {
            status: StatusCode::OK,
            title: title.into(),
            body,
            again_seconds: None,
            retry_after: None,
            is_public: false,
            policy: None,
        }
    }
}

/// Builds the router of the API and of the pages over one node.
pub fn router(node: Node, keys: &Keys, options: ApiOptions, faces: Faces) -> Router {
    let shop_name = options.mail.shop_name.to_string();
    let (api, keys) = firstcome_api::router_and_keys(node, keys, options);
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
    let pages = Pages { api: api.clone(), keys, shop_name, recent: Recent::default() };
    api.merge(routes.with_state(Arc::new(pages)))
}

async fn serve(State(pages): State<Arc<Pages>>, request: Request<Body>) -> Response {
    let accept = Accept::of(request.method(), request.headers());
    if request.uri().path().starts_with("/assets/") {
        return assets::response(request.uri().path(), &accept);
    }
    let visit = match Visit::begin(&pages, request).await {
        Ok(visit) => visit,
        Err(refused) => return refused,
    };
    if let Some(page) = visit.recent_key().and_then(|key| pages.recent.get(&key)) {
        return look::response(&visit, &accept, StatusCode::OK, page, true);
    }
    let page = tokio::time::timeout(TIME_MAX, page(&visit)).await;
    let page = page.unwrap_or(Err(PageError::Late)).unwrap_or_else(|t| t.page(&visit));
    match page {
        Page::Moved(to) => look::moved(&visit, &to),
        Page::Shown(shown) => {
            let text = look::document(&visit, &shown);
            let keeps = shown.is_public && shown.status == StatusCode::OK;
            if let Some(key) = visit.recent_key().filter(|_| keeps) {
                pages.recent.put(key, text.clone());
            }
            let mut response = look::response(&visit, &accept, shown.status, text, keeps);
            if let Some(seconds) = shown.retry_after {
                response.headers_mut().insert(header::RETRY_AFTER, seconds.into());
            }
            if let Some(policy) = shown.policy {
                look::admit_provider(response.headers_mut(), policy);
            }
            response
        }
    }
}

/// Every page and form.
async fn page(v: &Visit) -> Result<Page, PageError> {
    // One that could be opened has been replaced by its content.
    if v.form().contains_key(sealed_form::FIELD) {
        return Ok(pending::expired(v));
    }
    let path = v.path().trim_matches('/').to_owned();
    let parts: Vec<&str> = path.split('/').collect();
    let is_form = v.method() == Method::POST;
    match (is_form, parts.as_slice()) {
        (false, [""]) => catalogue::home(v).await,
        (false, ["sales", id]) => catalogue::sale(v, id).await,
        (false, ["products", id]) => catalogue::product(v, id).await,

        (false, ["orders"]) => purchase::list(v).await,
        (true, ["orders"]) => purchase::buy(v).await,
        (false, ["orders", id]) => purchase::show(v, id).await,
        (true, ["orders", id, "payments"]) => checkout::choose(v, id).await,
        (false, ["orders", id, "checkout"]) => checkout::show(v, id).await,
        (false, ["orders", id, "confirmations", key]) => Ok(checkout::returned(v, id, key)),
        (true, ["orders", id, "confirmations"]) => checkout::confirm(v, id).await,
        (true, ["orders", id, step @ ("cancellations" | "returns" | "receptions")]) => {
            purchase::step(v, id, step).await
        }
        (true, ["places"]) => purchase::wait_in_line(v).await,
        (true, ["places", id, "removal"]) => purchase::leave_line(v, id).await,
        (false, ["wishlist"]) => purchase::wishlist(v).await,
        (true, ["wishlist"]) => purchase::wish(v).await,
        (true, ["wishlist", "orders"]) => purchase::buy_wishlist(v).await,

        (false, ["account"]) => account::show(v).await,
        (true, ["account", "addresses"]) => account::add_address(v).await,
        (true, ["account", "addresses", id, step @ ("default" | "removal")]) => {
            account::change_address(v, id, step).await
        }
        (false, ["login"]) => Ok(account::login_page(v, None)),
        (true, ["login"]) => account::log_in(v).await,
        (true, ["login", "renewal"]) => account::renew(v).await,
        (true, ["logout"]) => account::log_out(v).await,
        (false, ["sign-up"]) => Ok(account::email_page(v, None)),
        (true, ["sign-up"]) => account::sign_up(v).await,
        (false, ["password"]) => Ok(account::forgotten_page(v, None)),
        (true, ["password"]) => account::forgotten(v).await,
        (false, ["password", token]) => Ok(account::reset_page(v, token, None)),
        (true, ["password", token]) => account::reset(v, token).await,
        (_, ["console", rest @ ..]) => Box::pin(console::page(v, rest, is_form)).await,
        _ => Err(PageError::NoPage),
    }
}
