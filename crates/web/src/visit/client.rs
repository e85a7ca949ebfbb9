//! The in-process API client: calls this node as the visitor, and refreshes the session.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use firstcome_api_types::auth::RefreshRequest;
use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::operation::{Call, Document, JSON, Request, Verb};
use firstcome_api_types::session::{LoginBody, TokensBody};
use firstcome_client::{Client, decode, encode};
use firstcome_domain::command::RequestedLine;
use firstcome_domain::{Millis, Revision};
use firstcome_http::{AcceptTyped, BrowserTokens, Click, TypedBody};
use http::{HeaderMap, header};
use http_body_util::BodyExt as _;
use serde::de::DeserializeOwned;

use crate::error::PageError;
use crate::problem::Problem;
use crate::visit::{INTERVENE, Visit, refusal};

/// A response type that an in-process API call can return as a Rust value, without JSON encoding.
pub(crate) trait Object: DeserializeOwned + Send + Sync + 'static {}

impl<T: DeserializeOwned + Send + Sync + 'static> Object for T {}

/// The API client for one visitor's requests.
struct Api<'v> {
    visit: &'v Visit,
    /// Whether calls carry the visitor's access token.
    is_logged_in: bool,
    accept: Option<AcceptTyped>,
}

impl Api<'_> {
    /// Sends an API call, with the visitor's session if `is_logged_in` is set. Returns a successful
    /// response with its body unread; any other status becomes an error.
    async fn open(&self, call: &Call) -> Result<Response, PageError> {
        let v = self.visit;
        if self.is_logged_in {
            v.open_authenticated(call, self.accept).await
        } else {
            v.open(call, None, self.accept).await
        }
    }

    /// Sends an API request and returns the response object. Takes it as a Rust value if the route
    /// offers that, and otherwise decodes the JSON body.
    async fn send_typed<T: Object>(self, request: Request<T>) -> Result<Typed<T>, PageError> {
        let call = request.call;
        let mut response = Self { accept: Some(AcceptTyped), ..self }.open(&call).await?;
        let is_replay = response.headers().contains_key("idempotency-replayed");
        let object = match response.extensions_mut().remove() {
            Some(TypedBody(object)) => {
                object.downcast().map_err(|_| serde::de::Error::custom("not the operation's type"))
            }
            None => decode(collect(response).await?.body()).map(Arc::new),
        };
        let object = object.map_err(|why| Self::unreadable(call.is_write(), why))?;
        Ok(Typed { object, is_replay })
    }
}

impl Client for Api<'_> {
    type Error = PageError;

    async fn exchange(&self, call: Call) -> Result<Response<Bytes>, PageError> {
        collect(self.open(&call).await?).await
    }

    fn unreadable(_: bool, error: serde_json::Error) -> PageError {
        tracing::error!(%error, "a page cannot read what the API answered");
        PageError::Timeout
    }
}

impl Visit {
    const fn api(&self, is_logged_in: bool) -> Api<'_> {
        Api { visit: self, is_logged_in, accept: None }
    }

    /// Sends a request as the logged-in user.
    pub(crate) async fn send<T: DeserializeOwned>(
        &self,
        request: Request<T>,
    ) -> Result<T, PageError> {
        self.api(true).send(request).await
    }

    /// Sends an API request as the visitor, with the submitted form's idempotency key.
    pub(crate) async fn submit<T: DeserializeOwned>(
        &self,
        request: Request<T>,
    ) -> Result<T, PageError> {
        self.send(request.key(self.form_value("key"))).await
    }

    /// Sends an API request as the logged-in user. Unlike [`Self::send`], skips JSON encoding if
    /// the route can return its response as a Rust value.
    pub(crate) async fn send_typed<T: Object>(
        &self,
        request: Request<T>,
    ) -> Result<Typed<T>, PageError> {
        self.api(true).send_typed(request).await
    }

    /// Waits briefly until this node has applied the log up to the index `seen`, and up to the index in
    /// the browser's cookie. If it gets there in time, [`Self::read_own`] may read from this node's
    /// local data.
    pub(crate) async fn catch_up(&self, seen: u64) {
        let seen = Revision::new(self.cookies.lock().seen.max(seen));
        self.is_caught_up.store(self.host.catch_up(seen).await, Ordering::Relaxed);
    }

    /// Sends an API read as the logged-in user. If [`Self::catch_up`] has succeeded, reads locally
    /// first, and repeats the read with normal consistency only on 404.
    pub(crate) async fn read_own<T: Object>(
        &self,
        request: Request<T>,
    ) -> Result<Arc<T>, PageError> {
        if self.is_caught_up.load(Ordering::Relaxed) {
            match self.send_typed(request.clone().local()).await {
                Err(PageError::Refused(problem)) if problem.status == 404 => {}
                answer => return Ok(answer?.object),
            }
        }
        Ok(self.send_typed(request).await?.object)
    }

    /// Returns when the browser's access token expires, or `None` without a usable token.
    pub(crate) fn login_ends_at(&self) -> Option<Millis> {
        self.host.token_ends_at(self.cookies.lock().access.as_ref()?)
    }

    /// Adds the idempotency key from the visitor's submitted form, if there is one, to an API request.
    pub(crate) fn keyed<T>(&self, request: Request<T>) -> Request<T> {
        request.key_if_any(self.optional_form_value("key"))
    }

    /// Sends a request without a token.
    pub(crate) async fn send_public<T: DeserializeOwned>(
        &self,
        request: Request<T>,
    ) -> Result<T, PageError> {
        self.api(false).send(request).await
    }

    /// Sends a request with the given access token instead of the visitor's own.
    pub(crate) async fn send_as<T: DeserializeOwned>(
        &self,
        token: &str,
        request: Request<T>,
    ) -> Result<T, PageError> {
        let response = collect(self.open(&request.call, Some(token), None).await?).await?;
        decode(response.body()).map_err(|why| Api::unreadable(request.call.is_write(), why))
    }

    /// Reads a public object from this node's local data. On 404, repeats the read with normal
    /// consistency, because the object may be too new to have been replicated to this node.
    pub(crate) async fn get_local<T: Object>(
        &self,
        request: Request<T>,
    ) -> Result<Arc<T>, PageError> {
        match self.api(false).send_typed(request.clone().local()).await {
            Err(PageError::Refused(problem)) if problem.status == 404 => {
                Ok(self.api(false).send_typed(request).await?.object)
            }
            answer => Ok(answer?.object),
        }
    }

    /// Reads an object linearizably as the logged-in user, and returns it with its `ETag`.
    pub(crate) async fn get_with_etag<T: DeserializeOwned>(
        &self,
        request: Request<T>,
    ) -> Result<(T, String), PageError> {
        self.api(true).send_tagged(request.linearizable()).await
    }

    /// Sends an API request without a token, and returns the raw response body.
    pub(crate) async fn get_bytes(&self, request: Request<Document>) -> Result<Bytes, PageError> {
        Ok(self.api(false).exchange(request.call).await?.into_body())
    }

    /// Sends an API request as the logged-in user, and returns the response body as a stream.
    pub(crate) async fn get_stream<T>(&self, request: Request<T>) -> Result<Body, PageError> {
        Ok(self.api(true).open(&request.call).await?.into_body())
    }

    /// Checks whether the requested item (`line`) is sold out, so that the visitor's order can be
    /// refused without a full API call. `key` is the order's idempotency key. `false` does not promise
    /// that units are left.
    pub(crate) async fn is_sold_out(&self, key: &str, line: RequestedLine) -> bool {
        let token = &self.cookies.lock().access.clone().unwrap_or_default();
        let click = Click { token, key, line, peer: self.peer, headers: &self.headers };
        self.host.is_sold_out(click).await
    }

    /// Returns the device token from this browser's last login.
    pub(crate) fn device_token(&self) -> Option<String> {
        self.cookies.lock().device.clone()
    }

    /// Stores a login's session and device tokens in cookies, and marks this request as a new
    /// login.
    pub(crate) fn log_in(&self, login: &LoginBody) {
        let mut cookies = self.cookies.lock();
        cookies.keep(&login.tokens);
        cookies.keep_device(&login.device_token);
        cookies.is_new_login = true;
    }

    /// Whether this request has logged the browser in.
    pub(crate) fn has_logged_in(&self) -> bool {
        self.cookies.lock().is_new_login
    }

    /// Returns the browser's session tokens, not yet verified.
    pub(crate) fn tokens(&self) -> BrowserTokens {
        let cookies = self.cookies.lock();
        BrowserTokens { access: cookies.access.clone(), refresh: cookies.refresh.clone() }
    }

    /// Closes the session through the API and clears its cookies. If the API call fails and the session
    /// may still be open, returns the error and keeps the cookies, because their tokens are needed to
    /// try again.
    pub(crate) async fn log_out(&self) -> Result<(), PageError> {
        match self.send(op::log_out()).await {
            Ok(()) | Err(PageError::Unauthenticated) => {}
            Err(error) => return Err(error),
        }
        self.forget_session();
        self.cookies.lock().clear_intent();
        Ok(())
    }

    /// Clears the session's cookies, without calling the API.
    pub(crate) fn forget_session(&self) {
        self.cookies.lock().clear();
    }

    /// Appends a `Set-Cookie` header for each cookie that this request has changed.
    pub(crate) fn set_cookies(&self, headers: &mut HeaderMap) {
        for cookie in self.cookies.lock().changes() {
            headers.append(header::SET_COOKIE, cookie.clone());
        }
    }

    /// Sends an API call with the visitor's access token. If the token is missing or rejected,
    /// refreshes the session and sends the call with the new token.
    async fn open_authenticated(
        &self,
        call: &Call,
        accept: Option<AcceptTyped>,
    ) -> Result<Response, PageError> {
        let kept = self.cookies.lock().access.clone();
        if let Some(token) = kept {
            match self.open(call, Some(&token), accept).await {
                // Renew the session after a 401, unless the cause is a wrong password: a retry would
                // count as a second failed attempt.
                Err(PageError::Refused(problem))
                    if problem.status == 401 && problem.code != Code::LoginRefused => {}
                answer => return answer,
            }
        }
        let token = self.refresh_session().await?;
        self.open(call, Some(&token), accept).await
    }

    /// Exchanges the refresh token for new tokens, stores them in cookies and returns the access
    /// token. If the API rejects the token, clears the session and fails with `Unauthenticated`.
    pub(crate) async fn refresh_session(&self) -> Result<String, PageError> {
        let token = self.cookies.lock().refresh.clone().ok_or(PageError::Unauthenticated)?;
        let body = RefreshRequest { refresh_token: token };
        match self.open(&op::refresh_session(&body).call, None, None).await {
            Ok(response) => {
                let tokens: TokensBody = decode(collect(response).await?.body())
                    .map_err(|why| Api::unreadable(true, why))?;
                self.cookies.lock().keep(&tokens);
                Ok(tokens.access_token)
            }
            Err(PageError::Refused(problem)) if problem.status == 401 => {
                self.forget_session();
                Err(PageError::Unauthenticated)
            }
            Err(error) => Err(error),
        }
    }

    /// Sends a call to this node's API, and returns a successful response with its body unread. An error
    /// response becomes a `PageError`, reworded for the visitor. For a response about a waitlist entry
    /// or an order, remembers its log index (`x-revision`), so that later local reads can wait until the
    /// node has applied it.
    async fn open(
        &self,
        call: &Call,
        token: Option<&str>,
        accept: Option<AcceptTyped>,
    ) -> Result<Response, PageError> {
        let priority = self.priority.ok_or(PageError::Busy)?;
        let asks_first = self.home() == "/console"
            && call.operation.verb != Verb::Get
            && self.query_param(INTERVENE).is_none();
        let asking = asks_first.then(|| Call { refuses_interventions: true, ..call.clone() });
        let call = asking.as_ref().unwrap_or(call);
        let mut request = encode(call, "", token).map_err(|_| PageError::NotFound)?.map(Body::from);
        let headers = request.headers_mut();
        headers.extend(self.locale.tag().parse().map(|tag| (header::ACCEPT_LANGUAGE, tag)));
        // Forward the client's address and cookies, so that rate limits apply as if the browser had
        // called the API. The API does not accept cookies as credentials.
        // The metrics are for the console's own use, and are refused to browsers.
        let is_for_browser = call.operation.path != op::metrics::OPERATION.path;
        let forwarded = [header::HeaderName::from_static("x-forwarded-for"), header::COOKIE];
        for name in forwarded.into_iter().filter(|_| is_for_browser) {
            for value in self.headers.get_all(&name) {
                headers.append(&name, value.clone());
            }
        }
        request.extensions_mut().insert(priority);
        if let Some(peer) = self.peer.filter(|_| is_for_browser) {
            request.extensions_mut().insert(peer);
        }
        if let Some(accept) = accept {
            request.extensions_mut().insert(accept);
        }
        let response = self.host.call(request).await;
        if response.status().is_success() {
            if token.is_some() && shows_entry(call) {
                let revision = response.headers().get("x-revision");
                let revision = revision.and_then(|it| it.to_str().ok()?.parse().ok());
                let mut cookies = self.cookies.lock();
                cookies.reached = cookies.reached.max(revision);
            }
            Ok(response)
        } else {
            let wait = response.headers().get(header::RETRY_AFTER);
            let retry_after = wait.and_then(|seconds| seconds.to_str().ok()?.parse().ok());
            let response = collect(response).await?;
            let body = decode(response.body()).map_err(|why| Api::unreadable(false, why))?;
            let mut problem = Problem { body, retry_after };
            if problem.code == Code::DrawIntervention {
                return Err(PageError::Intervention(Box::new(problem)));
            }
            refusal::reword(self, &mut problem, response.body());
            // Reword field errors only for JSON requests. The errors of an uploaded file refer to its
            // lines, and the import page explains them.
            if call.media() == JSON {
                refusal::reword_fields(self, &mut problem);
            }
            Err(PageError::Refused(Box::new(problem)))
        }
    }
}

/// Returns whether a call reads or changes a waitlist entry, or reads an order. Orders count because a
/// waitlist entry turns into an order when the buyer's turn comes.
fn shows_entry(call: &Call) -> bool {
    let operation = call.operation;
    operation.path.contains("/waitlist-entries") || operation.name == op::get_order::OPERATION.name
}

async fn collect(response: Response) -> Result<Response<Bytes>, PageError> {
    let (head, body) = response.into_parts();
    let body = body.collect().await.map_err(|_| PageError::Timeout)?.to_bytes();
    Ok(Response::from_parts(head, body))
}

/// The response to a request that was sent with [`Visit::send_typed`].
pub(crate) struct Typed<T> {
    pub(crate) object: Arc<T>,
    /// Whether this is the stored response to an earlier request with the same idempotency key.
    pub(crate) is_replay: bool,
}
