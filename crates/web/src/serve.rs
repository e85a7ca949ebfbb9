//! Handles a page request from start to finish: admission control, the cache lookup, rendering the page,
//! and building the response.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use firstcome_http::{Accept, Content, Priority, ReadScope};
use http::{Method, Request, StatusCode, header};

use crate::error::PageError;
use crate::page::Page;
use crate::store::loser;
use crate::visit::Visit;
use crate::{
    Pages, assets, auth, closed, console, intent, language, layout, other_name, response,
    retry_form, sealed_form, setup, store, url,
};

/// The longest that a page waits for the API.
const API_TIMEOUT: Duration = Duration::from_secs(20);
/// The timeout for slow console requests: uploading and importing a file, or running one step of a batch
/// action.
const IMPORT_TIMEOUT: Duration = Duration::from_mins(5);

pub(super) async fn serve(State(pages): State<Arc<Pages>>, request: Request<Body>) -> Response {
    let accept = Accept::of(request.method(), request.headers());
    if request.uri().path().starts_with("/assets/") {
        return assets::response(request.uri().path(), &accept);
    }
    if let Some(redirect) = other_name::redirect(&*pages.host, &request) {
        return redirect;
    }
    let visit = match Visit::from_request(&pages, request).await {
        Ok(visit) => visit,
        Err(refused) => return refused,
    };
    if visit.method() == Method::POST {
        ReadScope::run(write(&pages, visit, &accept)).await
    } else {
        ReadScope::run(read(&pages, visit, &accept)).await
    }
}

/// Serves a page request. Public pages come from the cache: fresh if possible, or stale instead of
/// an error.
async fn read(pages: &Pages, mut v: Visit, accept: &Accept) -> Response {
    let key = v.cache_key();
    let tokens = v.tokens();
    if let Some(page) = key.as_ref().and_then(|key| pages.cache.get(key)) {
        v.host.admit_cached_page(&tokens).await;
        return response::html(&v, accept, StatusCode::OK, page, true);
    }
    let is_for_all = || url::is_shared(v.path()) && pages.cache.may_fill_under_load();
    v.priority =
        v.host.admit_page(&tokens).await.or_else(|| is_for_all().then_some(Priority::Watcher));
    if v.home() == "/console" {
        v.learn_role().await;
    }
    let page = in_time(&v).await;
    if let Some(key) = key.filter(|_| url::is_shared(v.path())) {
        match &page {
            Ok(Page::Html(_) | Page::Text(_)) => {}
            Err(error) if error.wait().is_some() => {
                if let Some(page) = pages.cache.get_stale(&key) {
                    return response::html(&v, accept, StatusCode::OK, page, true);
                }
            }
            _ => pages.cache.remove(&key),
        }
    }
    if matches!(page, Err(PageError::Busy)) {
        v.host.hold_back().await;
    }
    let page = page.unwrap_or_else(|error| error.page(&v));
    respond(pages, &v, accept, for_console(&v, page).await)
}

/// Serves a form submission. Under load it is queued, but never shed.
async fn write(pages: &Pages, mut v: Visit, accept: &Accept) -> Response {
    let _permit = if store::is_purchase(v.path()) {
        let turn = v.host.admit_purchase(&v.tokens()).await;
        v.priority = Some(turn.priority);
        Some(turn.permit)
    } else {
        v.priority = Some(v.host.admit_form(&v.tokens()).await);
        None
    };
    let key = loser::cache_key(&v);
    if let Some(page) = key.as_ref().and_then(|key| pages.refusals.get(key))
        && loser::refuse(&v).await.is_some()
    {
        return response::html(&v, accept, StatusCode::CONFLICT, page, false);
    }
    let result = submit(&mut v).await;
    let key = key.filter(|_| result.as_ref().is_err_and(loser::is_shared));
    match (result.unwrap_or_else(|error| error.page(&v)), key) {
        (Page::Html(shown), Some(key)) => {
            let page = Content::from(layout::document(&v, &shown)).shared();
            pages.refusals.put(key, page.clone());
            response::html(&v, accept, StatusCode::CONFLICT, page, false)
        }
        (page, _) => respond(pages, &v, accept, for_console(&v, page).await),
    }
}

/// Adds the current alarms to a console page if the visitor is an admin. Other pages are returned
/// unchanged.
async fn for_console(v: &Visit, page: Page) -> Page {
    if v.home() == "/console" { Box::pin(console::with_alarms(v, page)).await } else { page }
}

/// Handles a submitted form. If that logs the visitor in, also runs the action that was saved
/// before the login, such as a purchase.
async fn submit(v: &mut Visit) -> Result<Page, PageError> {
    if v.path().starts_with("/console/") {
        v.learn_role().await;
        // Receive uploaded pictures before the page's timeout starts, because files may take longer than
        // that to arrive.
        Box::pin(console::pictures::receive(v)).await?;
    }
    let page = in_time(v).await?;
    if !v.has_logged_in() {
        return Ok(page);
    }
    let Some(click) = intent::take(v) else {
        if !v.next().starts_with("/console") {
            store::cart::count(v).await;
            store::unfinished::recall(v).await;
        }
        return Ok(auth::cookie_check::after_login(v, intent::expired(v).unwrap_or(page)));
    };
    v.resume(click.action, click.form);
    let turn = v.host.admit_purchase(&v.tokens()).await;
    v.priority = Some(turn.priority);
    let page = in_time(v).await;
    drop(turn);
    // Look up the buyer's earlier unpaid orders only after running the purchase that was saved before
    // the login, so that the lookup does not delay it.
    store::unfinished::recall(v).await;
    page
}

async fn in_time(v: &Visit) -> Result<Page, PageError> {
    let is_long = v.path().starts_with("/console/imports/") || v.path() == "/console/batches";
    let limit = if is_long { IMPORT_TIMEOUT } else { API_TIMEOUT };
    tokio::time::timeout(limit, Box::pin(route(v))).await.unwrap_or(Err(PageError::Timeout))
}

pub(super) fn respond(pages: &Pages, visit: &Visit, accept: &Accept, page: Page) -> Response {
    match page {
        Page::Redirect(to) => response::redirect(visit, &to),
        Page::Download { name, body } => response::download(visit, name, body),
        Page::Text(text) => {
            let text = Content::from(text).shared();
            if let Some(key) = visit.cache_key() {
                pages.cache.put(key, text.clone());
            }
            response::html(visit, accept, StatusCode::OK, text, true)
        }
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
async fn route(v: &Visit) -> Result<Page, PageError> {
    // A valid encrypted form has already been replaced by its decrypted fields. So if this field is
    // still present, the form is invalid or expired.
    if v.form().contains_key(sealed_form::FIELD) {
        return Ok(retry_form::expired(v));
    }
    let path = v.path().trim_matches('/').to_owned();
    let parts: Vec<&str> = path.split('/').collect();
    let is_form = v.method() == Method::POST;
    match (is_form, parts.as_slice()) {
        (_, parts) if v.shop.is_closed && closed::hides(parts) => Ok(closed::page(v)),
        (false, ["login"]) => Ok(auth::login_page(v, None)),
        (false, ["login", "code" | "code-session"]) => Ok(auth::code::reopened(v)),
        (false, ["login", "check"]) => Ok(auth::cookie_check::page(v)),
        (true, ["login"]) => auth::log_in(v).await,
        (true, ["login", "code"]) => auth::code::request(v).await,
        (true, ["login", "code-session"]) => auth::code::log_in(v).await,
        (true, ["login", "renewal"]) => auth::renew(v).await,
        (true, ["login", "withdrawal"]) => Ok(intent::withdraw(v)),
        (true, ["language"]) => language::choose(v).await,
        (true, ["logout"]) => auth::log_out(v).await,
        (false, ["setup"]) => setup::show(v).await,
        (true, ["setup"]) => setup::submit(v).await,
        (false, ["sign-up"]) => Ok(auth::email_page(v, None)),
        (true, ["sign-up"]) => auth::sign_up(v).await,
        (false, ["password"]) => Ok(auth::forgot_password_page(v, None)),
        (true, ["password"]) => auth::request_reset(v).await,
        (false, ["password", token]) => auth::reset_page(v, token).await,
        (true, ["password", token]) => auth::reset(v, token).await,
        (false, ["legal", name]) => store::legal::page(v, name),
        (_, ["console", rest @ ..]) => Box::pin(console::page(v, rest, is_form)).await,
        (_, parts) => store::page(v, parts, is_form).await,
    }
}
