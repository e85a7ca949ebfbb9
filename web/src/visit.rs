//! One visit: who asks for a page, in which language, and what the API answers them.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use firstcome_api::{PeerAddress, prefers_korean, read_body};
use firstcome_api_types::session::{LoginBody, TokensBody};
use firstcome_secrets::keys::Keys;
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode, Uri, header};
use http_body_util::BodyExt as _;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::sync::Semaphore;
use tower::ServiceExt as _;

use crate::cookies::Cookies;
use crate::model::Problem;
use crate::sealed_form::Form;
use crate::{Pages, recent, sealed_form};

/// The longest form of the shop: an address with every field.
const FORM_BYTES_MAX: usize = 16 * 1024;
/// The longest form of the console: 5000 characters of description, at up to 12 bytes each.
const LONG_FORM_BYTES_MAX: usize = 96 * 1024;
/// Forms are read before anybody knows who sends them, so only a few at a time may be long.
static LONG_FORMS: Semaphore = Semaphore::const_new(64);

/// A request for a page.
pub(super) struct Visit {
    api: Router,
    pub(super) keys: Arc<Keys>,
    pub(super) shop_name: String,
    peer: Option<PeerAddress>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    /// What was entered.
    form: Form,
    pub(super) is_korean: bool,
    cookies: Mutex<Cookies>,
}

/// Why there is no page.
pub(super) enum PageError {
    /// There is no such page.
    NoPage,
    /// Only for customers who are logged in.
    LoggedOut,
    /// The API did not answer in time.
    Late,
    Refused(Box<Problem>),
}

/// A request to the API.
#[derive(Default)]
struct Question<'q> {
    method: Method,
    path: &'q str,
    key: Option<&'q str>,
    body: Option<&'q Value>,
    /// For `If-Match`.
    version: Option<&'q str>,
}

impl Visit {
    /// Reads a request. Forms of other sites are refused.
    pub(super) async fn begin(pages: &Pages, request: Request<Body>) -> Result<Self, Response> {
        let (parts, sent) = request.into_parts();
        let is_form = parts.method == Method::POST;
        if !is_form && parts.method != Method::GET && parts.method != Method::HEAD {
            return Err(StatusCode::METHOD_NOT_ALLOWED.into_response());
        }
        if is_form && !comes_from_here(&parts.headers) {
            return Err(StatusCode::FORBIDDEN.into_response());
        }
        let is_console = parts.uri.path().starts_with("/console/");
        let long = is_console.then(|| LONG_FORMS.try_acquire().ok()).flatten();
        let bytes_max = if long.is_some() { LONG_FORM_BYTES_MAX } else { FORM_BYTES_MAX };
        let sent = if is_form { read_body(sent, bytes_max).await } else { Ok("".into()) };
        let sent = sent.map_err(|problem| problem.status().into_response())?;
        let form: Form = form_urlencoded::parse(&sent).into_owned().collect();
        let open = |field: &String| {
            sealed_form::open(&pages.keys, parts.uri.path(), field, sealed_form::now())
        };
        let form = form.get(sealed_form::FIELD).and_then(open).unwrap_or(form);
        Ok(Self {
            api: pages.api.clone(),
            keys: Arc::clone(&pages.keys),
            shop_name: pages.shop_name.clone(),
            peer: parts.extensions.get().copied(),
            method: parts.method,
            uri: parts.uri,
            form,
            is_korean: prefers_korean(&parts.headers),
            cookies: Mutex::new(Cookies::sent(&parts.headers)),
            headers: parts.headers,
        })
    }

    pub(super) const fn method(&self) -> &Method {
        &self.method
    }

    pub(super) fn path(&self) -> &str {
        self.uri.path()
    }

    pub(super) const fn uri(&self) -> &Uri {
        &self.uri
    }

    /// The start page of the shop or of the console, whichever this page is part of.
    pub(super) fn home(&self) -> &'static str {
        if self.path().starts_with("/console") { "/console" } else { "/" }
    }

    /// Under which the page is kept, if it is the same for everyone. Links from elsewhere have
    /// parameters that mean nothing here.
    pub(super) fn recent_key(&self) -> Option<recent::Key> {
        let known = ["q", "cursor"].map(|name| self.parameter(name));
        (self.method != Method::POST).then(|| (self.path().to_owned(), known, self.is_korean))
    }

    /// A text in the visitor's language.
    pub(super) const fn say<'t>(&self, english: &'t str, korean: &'t str) -> &'t str {
        if self.is_korean { korean } else { english }
    }

    /// What was entered in a field; empty if there is no such field.
    pub(super) fn entered(&self, field: &str) -> &str {
        self.form.get(field).map_or("", |text| text.trim())
    }

    /// The form as it was sent.
    pub(super) const fn form(&self) -> &Form {
        &self.form
    }

    /// A parameter of the address.
    pub(super) fn parameter(&self, name: &str) -> Option<String> {
        let query = self.uri.query().unwrap_or_default();
        let mut pairs = form_urlencoded::parse(query.as_bytes());
        pairs.find(|(key, value)| key == name && !value.is_empty()).map(|(_, v)| v.into_owned())
    }

    /// The page of a list that is asked for, as a parameter of the API.
    pub(super) fn cursor(&self) -> String {
        self.parameters(&["cursor"])
    }

    /// Those of these parameters that the address has, each after an `&`.
    pub(super) fn parameters(&self, names: &[&str]) -> String {
        let pair = |name: &&str| {
            let value = self.parameter(name)?;
            let escaped: String = form_urlencoded::byte_serialize(value.as_bytes()).collect();
            Some(format!("&{name}={escaped}"))
        };
        names.iter().filter_map(pair).collect()
    }

    /// Where to go on after a step in between, such as a login: a page of this site.
    pub(super) fn next(&self) -> String {
        let next = self.form.get("next").cloned().or_else(|| self.parameter("next"));
        next.filter(|next| is_here(next)).unwrap_or_else(|| self.home().to_owned())
    }

    /// Reads what everyone may see.
    pub(super) async fn public<T: DeserializeOwned>(&self, path: &str) -> Result<T, PageError> {
        parsed(&self.ask(&Question { path, ..Question::default() }, None).await?)
    }

    /// The same without asking the leader, unless it is too new to have reached this node.
    pub(super) async fn nearby<T: DeserializeOwned>(&self, path: &str) -> Result<T, PageError> {
        match self.public(&format!("{path}?consistency=local")).await {
            Err(PageError::Refused(problem)) if problem.status == 404 => self.public(path).await,
            answer => answer,
        }
    }

    /// Reads something public that is not JSON.
    pub(super) async fn public_bytes(&self, path: &str) -> Result<Bytes, PageError> {
        Ok(self.ask(&Question { path, ..Question::default() }, None).await?.into_body())
    }

    /// Reads something of the customer's.
    pub(super) async fn own<T: DeserializeOwned>(&self, path: &str) -> Result<T, PageError> {
        parsed(&self.ask_as_customer(&Question { path, ..Question::default() }).await?)
    }

    /// Reads something with its `ETag`, to edit it.
    pub(super) async fn versioned(&self, path: &str) -> Result<(Value, String), PageError> {
        let path = &format!("{path}?consistency=linearizable");
        let response = self.ask_as_customer(&Question { path, ..Question::default() }).await?;
        let tag = response.headers().get(header::ETAG).and_then(|tag| tag.to_str().ok());
        Ok((parsed(&response)?, tag.unwrap_or_default().to_owned()))
    }

    /// Changes something, unless it was changed since that version.
    pub(super) async fn patch(
        &self,
        path: &str,
        version: &str,
        body: &Value,
    ) -> Result<(), PageError> {
        let (key, version) = (Some(self.entered("key")), Some(version));
        let question = Question { method: Method::PATCH, path, key, body: Some(body), version };
        self.ask_as_customer(&question).await.map(drop)
    }

    /// Has something done for the customer.
    pub(super) async fn act<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        key: Option<&str>,
        body: &Value,
    ) -> Result<T, PageError> {
        let body = Some(body).filter(|body| !body.is_null());
        parsed(&self.ask_as_customer(&Question { method, path, key, body, version: None }).await?)
    }

    /// Has something done for somebody who is not logged in.
    pub(super) async fn act_as_stranger<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &Value,
    ) -> Result<T, PageError> {
        self.act_once_as_stranger(path, None, body).await
    }

    /// The same with an idempotency key.
    pub(super) async fn act_once_as_stranger<T: DeserializeOwned>(
        &self,
        path: &str,
        key: Option<&str>,
        body: &Value,
    ) -> Result<T, PageError> {
        let question =
            Question { method: Method::POST, path, key, body: Some(body), version: None };
        parsed(&self.ask(&question, None).await?)
    }

    /// What the last login left in this browser.
    pub(super) fn device_token(&self) -> Option<String> {
        self.cookies.lock().device.clone()
    }

    /// Logs the browser in.
    pub(super) fn log_in(&self, login: &LoginBody) {
        let mut cookies = self.cookies.lock();
        cookies.keep(&login.tokens);
        cookies.keep_device(&login.device_token);
    }

    /// Ends the session, here and in the browser.
    pub(super) async fn log_out(&self) {
        if self.cookies.lock().refresh.is_some() {
            let ended: Result<(), _> =
                self.act(Method::POST, "/v1/auth/logout", None, &Value::Null).await;
            if ended.is_err() {
                tracing::debug!("a browser was logged out, but its session goes on until it ends");
            }
        }
        self.cookies.lock().clear();
    }

    /// The `Set-Cookie` headers of the response.
    pub(super) fn set_cookies(&self, headers: &mut HeaderMap) {
        for cookie in self.cookies.lock().changes() {
            headers.append(header::SET_COOKIE, cookie.clone());
        }
    }

    /// Asks as the customer. If the access token has ended, the session gets a new one.
    async fn ask_as_customer(&self, question: &Question<'_>) -> Result<Response<Bytes>, PageError> {
        let kept = self.cookies.lock().access.clone();
        if let Some(token) = kept {
            match self.ask(question, Some(&token)).await {
                // A wrong password in a form says nothing about the session, and must count only once.
                Err(PageError::Refused(problem))
                    if problem.status == 401 && problem.code != "login_refused" => {}
                answer => return answer,
            }
        }
        let token = self.renew().await?;
        self.ask(question, Some(&token)).await
    }

    /// Gives the session new tokens.
    pub(super) async fn renew(&self) -> Result<String, PageError> {
        let token = self.cookies.lock().refresh.clone().ok_or(PageError::LoggedOut)?;
        let body = json!({ "refresh_token": token });
        match self.act_as_stranger::<TokensBody>("/v1/auth/refresh", &body).await {
            Ok(tokens) => {
                self.cookies.lock().keep(&tokens);
                Ok(tokens.access_token)
            }
            Err(PageError::Refused(problem)) if problem.status == 401 => {
                self.cookies.lock().clear();
                Err(PageError::LoggedOut)
            }
            Err(trouble) => Err(trouble),
        }
    }

    async fn ask(
        &self,
        question: &Question<'_>,
        token: Option<&str>,
    ) -> Result<Response<Bytes>, PageError> {
        let mut request = Request::builder().method(&question.method).uri(question.path);
        let language = if self.is_korean { "ko" } else { "en" };
        request = request.header(header::ACCEPT_LANGUAGE, language);
        // Whom the limits count is decided as if the browser had asked.
        for value in self.headers.get_all("x-forwarded-for") {
            request = request.header("x-forwarded-for", value);
        }
        if let Some(token) = token {
            request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
        }
        if let Some(key) = question.key {
            request = request.header("idempotency-key", key);
        }
        if let Some(version) = question.version {
            request = request.header(header::IF_MATCH, version);
        }
        let body = question.body.map_or_else(Body::empty, |body| Body::from(body.to_string()));
        if question.body.is_some() {
            request = request.header(header::CONTENT_TYPE, "application/json");
        }
        let mut request = request.body(body).map_err(|_| PageError::NoPage)?;
        if let Some(peer) = self.peer {
            request.extensions_mut().insert(peer);
        }
        let Ok(response) = self.api.clone().oneshot(request).await;
        let (head, body) = response.into_parts();
        let body = body.collect().await.map_err(|_| PageError::Late)?.to_bytes();
        let response = Response::from_parts(head, body);
        if response.status().is_success() {
            Ok(response)
        } else {
            let mut problem: Box<Problem> = parsed(&response)?;
            let wait = response.headers().get(header::RETRY_AFTER);
            problem.retry_after = wait.and_then(|seconds| seconds.to_str().ok()?.parse().ok());
            Err(PageError::Refused(problem))
        }
    }
}

fn parsed<T: DeserializeOwned>(response: &Response<Bytes>) -> Result<T, PageError> {
    let body: &[u8] = if response.body().is_empty() { b"null" } else { response.body() };
    serde_json::from_slice(body).map_err(|error| {
        let expected = std::any::type_name::<T>();
        tracing::error!(%error, expected, "a page cannot read what the API answered");
        PageError::Late
    })
}

/// Whether the browser says that a form was on a page of this site. Only a browser has cookies that
/// somebody else could use, and every browser sends one of these headers with a form.
fn comes_from_here(headers: &HeaderMap) -> bool {
    let text = |name| headers.get(name).and_then(|value: &HeaderValue| value.to_str().ok());
    if let Some(site) = text("sec-fetch-site") {
        return site == "same-origin";
    }
    let Some(origin) = headers.get(header::ORIGIN) else { return true };
    let origin = origin.to_str().ok().and_then(|text| text.split_once("://"));
    origin.is_some_and(|(_, from)| text("host") == Some(from))
}

/// Whether it is a path of this site, and not `//another.example`.
fn is_here(next: &str) -> bool {
    next.starts_with('/')
        && !next.starts_with("//")
        && !next.contains(|c: char| c == '\\' || c.is_control())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_of_another_site_is_told_apart() {
        for (headers, ours) in [
            (&[("sec-fetch-site", "same-origin"), ("host", "shop.example")][..], true),
            (&[("sec-fetch-site", "same-site"), ("host", "shop.example")], false),
            (&[("sec-fetch-site", "cross-site"), ("origin", "https://shop.example")], false),
            (&[("origin", "https://shop.example"), ("host", "shop.example")], true),
            (&[("origin", "https://shop.example.evil"), ("host", "shop.example")], false),
            (&[("origin", "null"), ("host", "shop.example")], false),
            (&[("host", "shop.example")], true),
        ] {
            let pairs = headers.iter().map(|(name, value)| {
                (http::HeaderName::from_static(name), HeaderValue::from_static(value))
            });
            assert_eq!(comes_from_here(&pairs.collect()), ours, "{headers:?}");
        }
    }

    #[test]
    fn no_link_leads_on_to_another_site() {
        for (next, ours) in [
            ("/sales/sal_1?x=1", true),
            ("//evil.example", false),
            ("/\\evil.example", false),
            // Browsers drop the tab.
            ("/\t/evil.example", false),
            ("https://evil.example", false),
            ("", false),
        ] {
            assert_eq!(is_here(next), ours, "{next}");
        }
    }
}
