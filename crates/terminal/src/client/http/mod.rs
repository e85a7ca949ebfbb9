//! JSON over HTTP/1.1 to one node.

mod busy;
mod failure;
mod follow;
mod outage;
pub(super) mod proof;
mod renew;

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use firstcome_api_types::code::Code;
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::operation::{Call, Document, JSON, Request, Verb};
use firstcome_api_types::problem::ProblemBody;
use firstcome_domain::Role;
use firstcome_secrets::keys::Keys;
use http::header::RETRY_AFTER;
use http::{HeaderMap, StatusCode};
use http_body_util::{BodyExt as _, Full, LengthLimitError, Limited};
use hyper::body::Incoming;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client as Pool;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use serde::Deserialize as _;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Mutex;
use tokio_rustls::rustls::ClientConfig;

use self::failure::{is_certificate_rejected, unreachable};
use super::intervention::{self, Interventions};
use super::problem::refusal;
use super::tls::ClientTls;
use super::url::node_url;
use crate::credentials::fresh_user;
use crate::duration::format_duration;
use crate::exit::{Exit, ExitError};
use crate::session::StoredSession;

/// The largest response body that the client reads. The API never sends a larger one.
const BODY_BYTES_MAX: usize = 16 << 20;
/// Longest wait for a connection.
const CONNECT_LIMIT: Duration = Duration::from_secs(3);
/// Pause between two attempts of [`Client::retry`].
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// An HTTP client for one node, or for several nodes with failover between them.
pub struct Client {
    pool: Pool<HttpsConnector<HttpConnector>, Full<Bytes>>,
    /// The nodes' URLs, without trailing slashes.
    nodes: Vec<String>,
    /// The index in `nodes` of the node that requests go to.
    current: AtomicUsize,
    token: Option<String>,
    /// The login session. If present, it replaces `token`, which is then used only during outages.
    session: Option<Mutex<StoredSession>>,
    limit: Duration,
    interventions: Interventions,
    retries_when_busy: bool,
}

/// A response.
#[derive(Debug)]
pub struct Response {
    /// The status code.
    pub status: StatusCode,
    /// The headers.
    pub headers: HeaderMap,
    /// The body; null if empty.
    pub body: Value,
    /// The raw body, as it was received.
    bytes: Bytes,
    /// Whether the request was a write.
    is_write: bool,
    /// Whether the request was sent with a session.
    by_session: bool,
}

impl Response {
    /// Reads the body as a type of the API.
    pub fn parse<T: DeserializeOwned>(&self) -> Result<T, ExitError> {
        T::deserialize(&self.body)
            .map_err(|error| lost(self.is_write, &format!("unexpected response ({error})")))
    }

    /// Deserializes the body of a successful response. Returns `None` if the status is not 2xx.
    pub fn parse_success<T: DeserializeOwned>(&self) -> Result<Option<T>, ExitError> {
        self.status.is_success().then(|| self.parse()).transpose()
    }

    /// Returns the response's `ETag`, or fails if it has none.
    pub fn etag(&self) -> Result<String, ExitError> {
        let etag = firstcome_client::etag(&self.headers);
        etag.map(ToOwned::to_owned).ok_or_else(|| lost(self.is_write, "the response has no ETag"))
    }

    /// Returns whether the response is a problem document with this code.
    pub fn has_code(&self, code: Code) -> bool {
        ProblemBody::deserialize(&self.body).is_ok_and(|problem| problem.code == code)
    }

    /// Converts an unsuccessful response to a CLI error, adding any `Retry-After` and hints about
    /// common causes.
    pub fn refusal(&self) -> ExitError {
        let mut stop = refusal(self.status, &self.body, self.is_write);
        if let Some(seconds) = self.headers.get(RETRY_AFTER).and_then(|it| it.to_str().ok()) {
            stop.message.push_str(&format!("\n  Retry-After: {seconds} s"));
        }
        if self.by_session && self.has_code(Code::PermissionDenied) {
            stop.message.push_str(
                "\n  this was asked by your session; --as admin asks with the master key instead",
            );
        }
        if self.has_code(Code::TokenMissing) {
            stop.message.push_str("\n  on the command line, run `firstcome login` first");
        }
        if self.by_session && self.has_code(Code::StaleNode) {
            stop.message.push_str(outage::ADVICE);
        }
        stop
    }
}

impl Client {
    /// Returns a client of the node at `url`, with an access token if given. `limit` is the request
    /// timeout.
    pub fn new(url: &str, token: Option<String>, limit: Duration) -> anyhow::Result<Self> {
        Self::trusting(&ClientTls::default(), &[url.to_owned()], token, limit)
    }

    /// Creates a client that fails over between `urls`, with the certificates of `tls` and `limit`
    /// as its request timeout.
    pub(super) fn trusting(
        tls: &ClientTls,
        urls: &[String],
        token: Option<String>,
        limit: Duration,
    ) -> anyhow::Result<Self> {
        let nodes = urls.iter().map(|url| node_url(url)).collect::<Result<Vec<_>, _>>()?;
        let is_encrypted = nodes.iter().any(|node| node.starts_with("https://"));
        let connector = connector(tls.config(is_encrypted)?);
        let pool = Pool::builder(TokioExecutor::new()).build(connector);
        Ok(Self {
            pool,
            nodes,
            current: AtomicUsize::new(0),
            token,
            session: None,
            limit,
            interventions: Interventions::Allow,
            retries_when_busy: false,
        })
    }

    /// Returns whether the client authenticates with a stored login session.
    pub const fn has_session(&self) -> bool {
        self.session.is_some()
    }

    /// Makes the client authenticate with a stored login session, starting at the node with index
    /// `place`.
    pub(super) fn with_session(self, place: usize, stored: StoredSession) -> Self {
        Self { session: Some(Mutex::new(stored)), current: AtomicUsize::new(place), ..self }
    }

    /// Sets the fallback token, signed with the master key, for when a node without a leader cannot
    /// check the session.
    pub(super) fn with_outage_token(self, token: Option<String>) -> Self {
        Self { token, ..self }
    }

    /// Sets whether staff commands that could change who wins a lottery draw are allowed, refused, or
    /// need confirmation.
    pub(super) fn with_interventions(self, interventions: Interventions) -> Self {
        Self { interventions, ..self }
    }

    /// Returns the id of the logged-in user; `None` without a session.
    pub fn user_id(&mut self) -> Option<String> {
        Some(self.session.as_mut()?.get_mut().session.user_id.clone())
    }

    /// Removes the client's login session from the session file. The session is not ended on the
    /// server. Does nothing if the client has no session.
    pub fn forget_session(self) -> anyhow::Result<()> {
        let stored = self.session.map(Mutex::into_inner);
        stored.map_or(Ok(()), |stored| stored.file.remove(&stored.url))
    }

    /// Returns this client with its response timeout raised to at least `limit`.
    #[must_use]
    pub fn with_min_timeout(self, limit: Duration) -> Self {
        Self { limit: self.limit.max(limit), ..self }
    }

    /// Returns whether a request may go to more than one node.
    pub const fn has_failover(&self) -> bool {
        self.nodes.len() > 1
    }

    /// Returns the URL of the first node, without a slash at its end.
    pub fn base(&self) -> &str {
        self.nodes.first().map_or("", String::as_str)
    }

    /// Returns the URLs of the failover nodes: all but the first.
    pub fn other_urls(&self) -> &[String] {
        self.nodes.get(1..).unwrap_or_default()
    }

    /// Creates a client for the node at `address` (`host:port`), with a 24-hour token that `keys`
    /// signs for a fresh user id in `role`. It uses HTTPS if `tls` is given. `limit` is the request
    /// timeout.
    pub fn as_new_user(
        address: &str,
        tls: Option<&ClientTls>,
        keys: &Keys,
        role: Role,
        limit: Duration,
    ) -> anyhow::Result<Self> {
        let token = keys.mint(fresh_user(), role, 24 * 3600);
        match tls {
            Some(tls) => Self::trusting(tls, &[format!("https://{address}")], Some(token), limit),
            None => Self::new(&format!("http://{address}"), Some(token), limit),
        }
    }

    /// Sends a request, and returns the response whatever its status. Gives a JSON `POST` an
    /// idempotency key, tries other nodes if one cannot be reached, and renews an expired login.
    /// Some requests fall back to the master key if the login cannot be renewed or checked.
    ///
    /// The node may refuse a request because it could change who wins a lottery draw. With
    /// `Interventions::Ask`, the request is then sent again with that change allowed. On a terminal and
    /// without `--json`, the user must confirm that first.
    ///
    /// Fails if no response arrives. The exit code is 1 if nothing was changed, and 2 if the request may
    /// have been executed.
    pub async fn send(&self, request: impl Into<Call>) -> anyhow::Result<Response> {
        let mut request = keyed(request);
        request.refuses_interventions =
            self.interventions != Interventions::Allow && request.operation.is_staff_write();
        let response = self.send_renewing(&request).await?;
        if self.interventions != Interventions::Ask || !response.has_code(Code::DrawIntervention) {
            return Ok(response);
        }
        intervention::confirm(&response.parse()?)?;
        self.send_renewing(&Call { refuses_interventions: false, ..request }).await
    }

    /// Sends a request. On a 401 with a login session, renews the session's tokens and resends it.
    /// If renewal fails, or an outage keeps the node from checking the session, it may fall back to
    /// a token signed with the master key.
    async fn send_renewing(&self, request: &Call) -> anyhow::Result<Response> {
        let Some(session) = &self.session else {
            return self.send_as(request, self.token.as_deref(), None).await;
        };
        let mut stored = session.lock().await;
        let mut response = self.send_in(request, &stored).await?;
        // Try twice, because a token that another process has saved may have expired as well.
        for _ in 0..2 {
            // Do not renew and resend after a wrong password: the token is not at fault, and each failed
            // attempt is counted.
            if response.status != StatusCode::UNAUTHORIZED || response.has_code(Code::LoginRefused)
            {
                break;
            }
            if let Err(error) = self.renew(&mut stored).await {
                let token =
                    self.token_of_root(request, "your login cannot be renewed").ok_or(error)?;
                return self.send_as(request, Some(token), Some(&stored)).await;
            }
            response = self.send_in(request, &stored).await?;
        }
        // The login may be refused for three reasons: the token is invalid, the session is newer than
        // the node's restored data, or its user has lost their role.
        let is_login_refused = response.has_code(Code::RevisionNotReached)
            || [StatusCode::UNAUTHORIZED, StatusCode::FORBIDDEN].contains(&response.status);
        if is_login_refused
            && !request.is_write()
            && let Some(token) = self.token_of_root(request, "the node does not accept your login")
        {
            return self.send_as(request, Some(token), Some(&stored)).await;
        }
        match self.outage_token(request, &response) {
            Some(token) => self.send_as(request, Some(token), Some(&stored)).await,
            None => Ok(Response { by_session: true, ..response }),
        }
    }

    /// Sends a request once, with the access token of a session.
    async fn send_in(&self, request: &Call, stored: &StoredSession) -> anyhow::Result<Response> {
        self.send_as(request, Some(&stored.session.access_token), Some(stored)).await
    }

    /// Sends a request with `token` and reads the whole response within the timeout, without renewing
    /// the token. If the token belongs to a login session, pass that session as `of`: the request then
    /// goes only to nodes of that session's cluster.
    async fn send_as(
        &self,
        request: &Call,
        token: Option<&str>,
        of: Option<&StoredSession>,
    ) -> anyhow::Result<Response> {
        let is_write = request.is_write();
        let work = async {
            let (head, body) = self.send_with_busy_retries(request, token, of).await?.into_parts();
            let bytes = collect(body, is_write).await?;
            let text = |_| Value::String(String::from_utf8_lossy(&bytes).into_owned());
            let body = firstcome_client::decode(&bytes).unwrap_or_else(text);
            Ok(Response {
                bytes,
                status: head.status,
                headers: head.headers,
                body,
                is_write,
                by_session: false,
            })
        };
        let timed = tokio::time::timeout(self.limit, work).await;
        timed.unwrap_or_else(|_| Err(self.late(is_write).into()))
    }

    /// Builds the error for a request that timed out. With `is_write`, it warns that the request
    /// may have been executed.
    fn late(&self, is_write: bool) -> ExitError {
        let limit = format_duration(self.limit);
        lost(is_write, &format!("no response in time (the limit is {limit}; --timeout raises it)"))
    }

    /// Sends a request to the node that answered last, and tries the others in turn if it cannot be
    /// reached. Remembers the node that answers. If `of` holds the login session that the token belongs
    /// to, nodes outside that session's cluster are skipped.
    async fn send_with_failover(
        &self,
        request: &Call,
        token: Option<&str>,
        of: Option<&StoredSession>,
    ) -> anyhow::Result<http::Response<Incoming>> {
        let mut failures = Vec::new();
        let first = self.current.load(Ordering::Relaxed);
        for (place, node) in
            self.nodes.iter().enumerate().cycle().skip(first).take(self.nodes.len())
        {
            if let Some(stored) = of
                && let Err(why) = self.require_member(node, stored).await
            {
                failures.push(why);
                continue;
            }
            match self.pool.request(encode(node, request, token)?).await {
                Ok(response) => {
                    self.current.store(place, Ordering::Relaxed);
                    return Ok(response);
                }
                Err(error) if error.is_connect() || is_certificate_rejected(&error) => {
                    failures.push(unreachable(node, &error));
                }
                Err(error) => {
                    if let Some(why) = self.wants_tls(node).await {
                        failures.push(why);
                        continue;
                    }
                    let cause = anyhow::Error::new(error);
                    let why = format!("no response from {node} ({})", cause.root_cause());
                    return Err(lost(request.is_write(), &why).into());
                }
            }
        }
        Err(ExitError::new(Exit::Unavailable, failures.join("\n")).into())
    }

    /// Sends a request and returns a successful response; any other becomes an error.
    pub async fn send_ok(&self, request: impl Into<Call>) -> anyhow::Result<Response> {
        let response = self.send(request).await?;
        if response.status.is_success() { Ok(response) } else { Err(response.refusal().into()) }
    }

    /// Reads a resource; any response but a success becomes an error.
    pub async fn get<T: DeserializeOwned>(&self, request: Request<T>) -> anyhow::Result<T> {
        firstcome_client::Client::send(self, request).await
    }

    /// Reads all pages of a list.
    pub async fn all<T: DeserializeOwned>(
        &self,
        list: impl Fn() -> Request<List<T>>,
    ) -> anyhow::Result<Vec<T>> {
        let mut items = Vec::new();
        let mut cursor = None;
        loop {
            let page = self.get(list().page(100, cursor)).await?;
            items.extend(page.data);
            let Some(next) = page.next_cursor else { return Ok(items) };
            cursor = Some(next);
        }
    }

    /// Streams the body of a response to `take`, chunk by chunk, after renewing an expired login.
    /// Fails if the status is not a success, or the body is cut off. The timeout applies to each
    /// chunk, not to the whole download. Returns the revision at which the node read the data, if
    /// the response states it.
    pub async fn download(
        &self,
        request: Request<Document>,
        mut take: impl FnMut(&[u8]) -> io::Result<()>,
    ) -> anyhow::Result<Option<u64>> {
        let request = request.call;
        let stored;
        let (token, of) = match &self.session {
            None => (self.token.as_deref(), None),
            Some(session) => {
                // Send a small request first, which renews the session if its token has expired. It is a
                // local read, so it needs no leader.
                let checked = self.send(op::get_time().local()).await?;
                stored = session.lock().await;
                if checked.status.is_success() {
                    (Some(stored.session.access_token.as_str()), Some(&*stored))
                } else {
                    let token = self.outage_token(&request, &checked);
                    (Some(token.ok_or_else(|| checked.refusal())?), Some(&*stored))
                }
            }
        };
        let late = |_| self.late(false);
        let response =
            tokio::time::timeout(self.limit, self.send_with_busy_retries(&request, token, of));
        let response = response.await.map_err(late)??;
        let status = response.status();
        let revision =
            response.headers().get("x-revision").and_then(|it| it.to_str().ok()?.parse().ok());
        let mut body = response.into_body();
        if !status.is_success() {
            let body = collect(body, false).await?;
            return Err(
                refusal(status, &serde_json::from_slice(&body).unwrap_or_default(), false).into()
            );
        }
        while let Some(part) = tokio::time::timeout(self.limit, body.frame()).await.map_err(late)? {
            let part =
                part.map_err(|error| lost(false, &format!("the file is cut off: {error}")))?;
            take(part.data_ref().map_or(&[], Bytes::as_ref))?;
        }
        Ok(revision)
    }

    /// Sends a write, and returns its parsed response. Retries 5xx responses with the same
    /// idempotency key until the client's timeout, because a new cluster may still be electing its
    /// leader. Any other failure is returned at once.
    pub async fn retry<T: DeserializeOwned>(&self, request: Request<T>) -> anyhow::Result<T> {
        let request = keyed(request);
        let deadline = Instant::now() + self.limit;
        loop {
            let response = self.send(request.clone()).await?;
            if response.status.is_success() {
                return Ok(response.parse()?);
            }
            if !response.status.is_server_error() || Instant::now() > deadline {
                return Err(response.refusal().into());
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Sends a read request, and returns the `ETag` of its response.
    pub async fn etag(&self, read: impl Into<Call>) -> anyhow::Result<String> {
        Ok(self.send_ok(read).await?.etag()?)
    }
}

impl firstcome_client::Client for Client {
    type Error = anyhow::Error;

    async fn exchange(&self, call: Call) -> anyhow::Result<http::Response<Bytes>> {
        let Response { bytes, headers, .. } = self.send_ok(call).await?;
        let mut response = http::Response::new(bytes);
        *response.headers_mut() = headers;
        Ok(response)
    }

    fn unreadable(is_write: bool, error: serde_json::Error) -> anyhow::Error {
        lost(is_write, &format!("unexpected response ({error})")).into()
    }
}

/// Gives a JSON `POST` a new idempotency key, unless the user supplied one. File uploads need none,
/// because their content identifies them.
fn keyed(request: impl Into<Call>) -> Call {
    let mut call: Call = request.into();
    if call.operation.verb == Verb::Post && call.media() == JSON {
        let key = call.key.map(|key| key.trim().to_owned());
        call.key = Some(key.unwrap_or_else(|| uuid::Uuid::now_v7().to_string()));
    }
    call
}

/// Reads a whole response body, up to `BODY_BYTES_MAX`. With `is_write`, an error warns that the
/// request may have been executed.
async fn collect(body: Incoming, is_write: bool) -> Result<Bytes, ExitError> {
    match Limited::new(body, BODY_BYTES_MAX).collect().await {
        Ok(body) => Ok(body.to_bytes()),
        Err(error) if error.is::<LengthLimitError>() => {
            Err(lost(is_write, &format!("the response has more than {} MiB", BODY_BYTES_MAX >> 20)))
        }
        Err(error) => Err(lost(is_write, &error.to_string())),
    }
}

fn encode(
    node: &str,
    request: &Call,
    token: Option<&str>,
) -> anyhow::Result<http::Request<Full<Bytes>>> {
    for (name, value) in [("idempotency-key", &request.key), ("if-match", &request.version)] {
        if let Some(value) = value.as_ref().filter(|value| value.contains(char::is_control)) {
            let message = format!("the {name} {value:?} has a line end or a control character");
            return Err(ExitError::new(Exit::Usage, message).into());
        }
    }
    let encoded = firstcome_client::encode(request, node, token).map_err(|error| {
        let uri = format!("{node}{}", request.target());
        ExitError::new(Exit::Usage, format!("invalid request to {uri:.200}: {error}"))
    })?;
    Ok(encoded.map(Full::new))
}

/// Builds the HTTP/1 connector for `http` and `https` URLs, with a connect timeout.
fn connector(config: ClientConfig) -> HttpsConnector<HttpConnector> {
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    // Time out when connecting to a machine that is down, so that the next node is tried.
    tcp.set_connect_timeout(Some(CONNECT_LIMIT));
    let builder = HttpsConnectorBuilder::new().with_tls_config(config).https_or_http();
    builder.enable_http1().wrap_connector(tcp)
}

/// Builds the error for a response that never arrived, or cannot be read. With `is_write` it says
/// that the request may have been executed, and otherwise that nothing was changed.
fn lost(is_write: bool, why: &str) -> ExitError {
    if is_write {
        let message = format!("{why}: the request may have been executed; check, then retry");
        ExitError::new(Exit::Unknown, message)
    } else {
        ExitError::new(Exit::Refused, format!("{why}: nothing was changed"))
    }
}
