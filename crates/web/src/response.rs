//! HTTP responses for pages, with their cache and security headers.

use std::path::Path;

use axum::body::Body;
use axum::response::Response;
use firstcome_http::{Accept, Content, HTML_POLICY};
use http::{HeaderMap, HeaderValue, StatusCode, header};

use crate::url;
use crate::visit::Visit;

/// Builds the HTTP response for a rendered page or a file such as `robots.txt`, with security
/// headers. With `is_public`, caches may keep a file for five minutes and a page for a second. A
/// page in a language that the visitor chose is never cached.
pub(super) fn html(
    v: &Visit,
    accept: &Accept,
    status: StatusCode,
    page: Content,
    is_public: bool,
) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = status;
    let headers = response.headers_mut();
    let html = "text/html; charset=utf-8";
    let (media, control) = match url::crawler_media(v.path()) {
        Some(media) if is_public => (media, "public, max-age=300"),
        _ if is_public && !v.has_own_language() => (html, "public, max-age=1"),
        _ => (html, "no-store"),
    };
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(media));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(control));
    // The response also varies by cookie, because a cookie holds the language that the visitor chose.
    headers.insert(header::VARY, HeaderValue::from_static("accept-language, cookie"));
    if url::is_preview(v.path()) {
        headers.insert("x-robots-tag", HeaderValue::from_static("noindex"));
    }
    add_security_headers(v, headers);
    let body = accept.grant(&mut response, page);
    *response.body_mut() = Body::from(body);
    response
}

/// Builds a redirect to `to`: a 303, or a 204 with `Location` if the page's script follows the
/// redirect itself.
pub(super) fn redirect(v: &Visit, to: &str) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() =
        if v.redirects_by_script() { StatusCode::NO_CONTENT } else { StatusCode::SEE_OTHER };
    let headers = response.headers_mut();
    let to = HeaderValue::from_str(to).unwrap_or(HeaderValue::from_static("/"));
    headers.insert(header::LOCATION, to);
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    add_security_headers(v, headers);
    response
}

/// Builds a response that the browser saves as a file.
pub(super) fn download(v: &Visit, name: &str, body: Body) -> Response {
    let mut response = Response::new(body);
    let headers = response.headers_mut();
    let media = match Path::new(name).extension().and_then(|it| it.to_str()) {
        Some("json") => "application/json",
        Some("ics") => "text/calendar; charset=utf-8",
        _ => "text/csv; charset=utf-8",
    };
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(media));
    if let Ok(value) = HeaderValue::from_str(&format!("attachment; filename=\"{name}\"")) {
        headers.insert(header::CONTENT_DISPOSITION, value);
    }
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    add_security_headers(v, headers);
    response
}

fn add_security_headers(v: &Visit, headers: &mut HeaderMap) {
    let policy = if url::is_embedded(v.path()) {
        HTML_POLICY.trim_end_matches("; frame-ancestors 'none'")
    } else {
        HTML_POLICY
    };
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(policy));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    // If the URL has an access code, even inside a login's `next` parameter, use `strict-origin` to keep
    // the code out of the `Referer` header and the logs of later requests. `no-referrer` would not do,
    // because browsers would then omit a form's origin.
    let has_code = v.uri().query().is_some_and(|it| it.contains("code=") || it.contains("code%3D"));
    let referrer = if has_code { "strict-origin" } else { "same-origin" };
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static(referrer));
    headers.insert("cross-origin-opener-policy", HeaderValue::from_static("same-origin"));
    v.set_cookies(headers);
}

/// Relaxes a page's security headers so that it can load a payment provider's form and open a
/// bank's pop-up. `policy` becomes the Content Security Policy.
pub(super) fn allow_provider(headers: &mut HeaderMap, policy: &'static str) {
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(policy));
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("strict-origin"));
    headers
        .insert("cross-origin-opener-policy", HeaderValue::from_static("same-origin-allow-popups"));
}
