//! The request pipeline: one function that takes every API request through the same steps.
//!
//! The steps are, in order: rate limits, token and permission, load shedding, query, `Idempotency-Key`,
//! `Min-Revision`, concurrency limit, body, feature level and handler. The response headers, metrics
//! and one log line follow. The body is read late, so that an unauthorised client cannot make a node
//! wait for one or buffer it.
//!
//! There are no tower layers: a purchase is the hot path, and each boxed layer costs an allocation.
//! Identity comes from the token and from no other header. The log line has ids, codes and
//! durations, never headers, query strings or bodies.

pub(crate) mod bearer;
pub(crate) mod call;
pub(crate) mod direct;
pub(crate) mod fair_share;
pub(crate) mod host;
pub(crate) mod idempotency;
pub(crate) mod identity;
mod loser;
mod master_key;
mod polling;
pub(crate) mod priority;
mod rate_limits;
pub(crate) mod request_state;
pub(crate) mod seeded;
mod stored_response;

use std::panic::AssertUnwindSafe;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use axum::body::{Body, HttpBody as _};
use axum::response::Response;
use bytes::Bytes;
use firstcome_api_types::operation::{INTERVENTIONS, Verb};
use firstcome_domain::{Permission, Revision};
use firstcome_http::{Accept, AcceptTyped, HTML_POLICY, PeerAddress, Priority};
use firstcome_i18n::Locale;
use firstcome_raft::{Executed, Mode};
use firstcome_secrets::token::access::Bearer;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use http::request::Parts;
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, StatusCode, Uri, header};
use parking_lot::Mutex;

use self::rate_limits::RateLimits;
use crate::app::App;
use crate::caller::Caller;
use crate::limit::budget::{Holder, PURCHASE_WAIT, Permit};
use crate::limit::kind::Budget;
use crate::openapi::spec::{KeyRule, Spec};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::query::Query;
use crate::request::{body, language};
use crate::response::stream;
use crate::response::success::ApiResponse;

const URI_BYTES_MAX: usize = 8 * 1024;
/// The number of header fields that most responses have.
const HEADERS_USUAL: usize = 12;
const REQUEST_ID_BYTES_MAX: usize = 128;
/// How long a request waits for this node to apply the log index in its `Min-Revision` header.
const MIN_REVISION_WAIT: Duration = Duration::from_secs(2);

const IDEMPOTENCY_REPLAYED: HeaderName = HeaderName::from_static("idempotency-replayed");
const MIN_REVISION: HeaderName = HeaderName::from_static("min-revision");
const REQUEST_ID: HeaderName = HeaderName::from_static("request-id");
/// The header that names the trace that a request belongs to (<https://www.w3.org/TR/trace-context/>).
const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");
/// The header that controls nginx's buffering. Unless it is `no`, nginx holds a response back until its
/// buffer is full.
const X_ACCEL_BUFFERING: HeaderName = HeaderName::from_static("x-accel-buffering");
const X_LEADER: HeaderName = HeaderName::from_static("x-leader");
const X_POLL_INTERVAL: HeaderName = HeaderName::from_static("x-poll-interval");
const X_REVISION: HeaderName = HeaderName::from_static("x-revision");
const X_SERVED_BY: HeaderName = HeaderName::from_static("x-served-by");

/// The handler of a route. Its future is boxed so that this file is compiled once, not for each route.
pub(crate) type Handler = fn(Call) -> BoxFuture<'static, Result<ApiResponse, Problem>>;

/// Serves one request of a route. `slot` is the index of the route's counters, and `ids` are the
/// ids in its path.
pub(crate) async fn serve(
    app: &Arc<App>,
    route: &'static Spec,
    slot: usize,
    ids: (String, String),
    request: Request<Body>,
    handler: Handler,
) -> Response {
    let (parts, body) = request.into_parts();
    let sent = RequestHead::of(&parts);
    let mut known = ResponseContext::default();
    // Box this large future, because each future that wraps it would otherwise hold a copy.
    let work = Box::pin(async {
        let takes_body = route.operation.verb != Verb::Get;
        let bytes_max = route.body_bytes_max;
        let size = if takes_body { body::size(&body, bytes_max) } else { Ok(0) };
        let admitted = admit(app, route, parts, ids, size, &mut known).await;
        if admitted.is_err() || !takes_body {
            known.leaves_body = !body::discard(body).await;
            if matches!(&admitted, Err(problem) if problem.code() == Code::RateLimited) {
                app.options.shedder.hold_back().await;
            }
            let (call, _place, _room) = admitted?;
            call.require_features().await?;
            return handler(call).await;
        }
        let (mut call, place, _room) = admitted?;
        known.leaves_body = !body.is_end_stream();
        let budget = route.budget.reserved_if(known.is_first);
        let enter = || app.budgets.enter(budget, request_state::holder(call.caller));
        let (read, _place) = body::read_in_place(body, bytes_max, place, enter).await?;
        known.leaves_body = false;
        if route.body().is_none() {
            body::require_none(&call.headers, &read)?;
        }
        call.body = read;
        call.require_features().await?;
        if matches!(route.key, KeyRule::Lenient | KeyRule::Stored) && call.has_malformed_if_match()
        {
            // A request with a malformed `If-Match` cannot be a retry of a successful one, so ignore its
            // idempotency key.
            call.key = None;
        }
        if let Some(key) = call.key.take_if(|_| route.key == KeyRule::Stored) {
            return Box::pin(stored_response::serve(call, key, handler)).await;
        }
        handler(call).await
    });
    let mut time_max = route.time_max;
    if route.budget == Budget::Purchase {
        time_max += PURCHASE_WAIT;
    }
    let guarded = AssertUnwindSafe(tokio::time::timeout(time_max, work)).catch_unwind();
    let result = match guarded.await {
        Ok(Ok(result)) => result,
        Ok(Err(_)) if route.operation.verb == Verb::Get => Err(Problem::new(Code::Overloaded)),
        Ok(Err(_)) => Err(Problem::outcome_unknown()),
        Err(_) => Err(Problem::new(Code::Internal)),
    };
    let took_effect = known.took_effect.load(Ordering::Relaxed);
    let result = result.map_err(|problem| in_doubt(problem, route.operation.verb, took_effect));
    if let Err(problem) = &result {
        known.limits.refund(app, route, known.caller, problem);
    }
    let response = respond(app, slot, &sent, &known, result);
    #[cfg(feature = "otlp")]
    if known.caller.is_some() {
        let status = response.status().as_u16();
        let took = sent.since.elapsed();
        crate::telemetry::otlp::record(route, sent.traceparent.as_ref(), status, took);
    }
    response
}

/// What the response needs to know about the request, even if the request was refused.
#[derive(Default)]
struct ResponseContext<'a> {
    caller: Option<Caller>,
    limits: RateLimits<'a>,
    /// Whether the request has top priority, because it was made to render a page for staff or for a
    /// buyer who has an order.
    is_first: bool,
    /// Whether the request is a poll from a waiting client that is connected directly to this node,
    /// without a proxy.
    is_direct_poll: bool,
    /// Whether part of the request body was left unread.
    leaves_body: bool,
    /// Whether a command of the request has taken effect. It is shared with the handler's `Call`.
    took_effect: Arc<AtomicBool>,
}

/// Keeps the error of a write request from claiming that nothing was executed, if that may be untrue.
/// `took_effect` says whether one of the request's commands is known to have taken effect.
fn in_doubt(problem: Problem, verb: Verb, took_effect: bool) -> Problem {
    if verb == Verb::Get {
        return problem;
    }
    // A bug can strike at any point, so the command may have been committed before it.
    if problem.code() == Code::Internal {
        return problem.executed(Executed::Maybe);
    }
    // A handler often reads the state after its command, to build the response. If the node has stopped
    // or lost its leader by then, the error describes that read, and not the request.
    let is_node_unavailable = matches!(
        problem.code(),
        Code::NodeDraining
            | Code::NoQuorum
            | Code::Overloaded
            | Code::NotReady
            | Code::RevisionNotReached
            | Code::DiskLow
    );
    if took_effect && is_node_unavailable && problem.denies_effect() {
        return Problem::outcome_unknown();
    }
    problem
}

/// Responds to a request that matches no route with the error `code`. An allowed CORS preflight is
/// answered instead, and an overlong URI gets `uri_too_long`.
pub(crate) async fn unmatched(app: &App, request: Request<Body>, code: Code) -> Response {
    let (parts, body) = request.into_parts();
    let sent = RequestHead::of(&parts);
    let known =
        ResponseContext { leaves_body: !body::discard(body).await, ..ResponseContext::default() };
    if let Some(response) = app.options.cors.preflight(&parts.method, &parts.headers) {
        return response;
    }
    let code = if uri_is_too_long(&sent.uri) { Code::UriTooLong } else { code };
    respond(app, usize::MAX, &sent, &known, Err(Problem::new(code)))
}

fn uri_is_too_long(uri: &Uri) -> bool {
    uri.path_and_query().map_or(0, |all| all.as_str().len()) > URI_BYTES_MAX
}

/// The parts of a request that are needed to build its response.
struct RequestHead {
    since: Instant,
    method: Method,
    uri: Uri,
    request_id: Option<HeaderValue>,
    traceparent: Option<HeaderValue>,
    locale: Locale,
    accept: Accept,
    /// The `Origin` header of a cross-site request.
    origin: Option<HeaderValue>,
}

impl RequestHead {
    fn of(parts: &Parts) -> Self {
        Self {
            since: Instant::now(),
            method: parts.method.clone(),
            uri: parts.uri.clone(),
            request_id: request_id_of(&parts.headers),
            traceparent: traceparent_of(&parts.headers),
            locale: language::negotiate(&parts.headers),
            accept: Accept::of(&parts.method, &parts.headers),
            origin: parts.headers.get(header::ORIGIN).cloned(),
        }
    }
}

fn request_id_of(headers: &HeaderMap) -> Option<HeaderValue> {
    let sent = headers.get(REQUEST_ID)?;
    let bytes = sent.as_bytes();
    let plain = bytes.iter().all(u8::is_ascii_graphic);
    if plain && (1..=REQUEST_ID_BYTES_MAX).contains(&bytes.len()) {
        Some(sent.clone())
    } else {
        None
    }
}

/// Returns the `traceparent` header only if it is well formed, because an arbitrary value could contain
/// personal data.
fn traceparent_of(headers: &HeaderMap) -> Option<HeaderValue> {
    let sent = headers.get(TRACEPARENT)?;
    let mut parts = sent.as_bytes().split(|byte| *byte == b'-');
    let mut has = |length| {
        let is_hex = |part: &[u8]| part.len() == length && part.iter().all(u8::is_ascii_hexdigit);
        parts.next().is_some_and(is_hex)
    };
    if has(2) && has(32) && has(16) && has(2) && parts.next().is_none() {
        Some(sent.clone())
    } else {
        None
    }
}

/// Admits a request: applies rate limits, authentication and load shedding, and validates its query
/// and headers. Returns the handler's `Call`, its concurrency slot, and the memory reserved for its
/// body. Records the caller and limits in `known` as it goes, so that an error response can use
/// them too.
async fn admit<'a>(
    app: &'a Arc<App>,
    route: &'static Spec,
    parts: Parts,
    (path_id, inner_id): (String, String),
    body_size: Result<usize, Problem>,
    known: &mut ResponseContext<'a>,
) -> Result<(Call, Permit, Permit), Problem> {
    request_state::count_load(app);
    let peer = parts.extensions.get::<PeerAddress>().copied();
    let visit = parts.extensions.get::<Priority>().copied();
    // Apply the per-address rate limit first, so that a flood of requests causes no token verification.
    known.limits.check_client(app, route, (peer, &parts.headers), visit)?;
    if uri_is_too_long(&parts.uri) {
        return Err(Problem::new(Code::UriTooLong));
    }
    // Tokens are verified with the cluster's keys, which another node may have rotated.
    let has_keyring = route.permission == Permission::Open || app.keyring.follow()?;
    let caller = authenticate(app, route, peer, &parts.headers).await;
    known.caller = caller.as_ref().ok().copied().flatten();
    known.limits.check_caller(app, route, known.caller)?;
    // Report an invalid token only now, after the request has been counted against the rate limits.
    let caller = caller?;
    // An API call made to render a page inherits the page's priority. It skips load shedding, which the
    // page has already passed.
    let priority = match visit {
        Some(priority) => priority,
        None => shed(app, route, caller, &parts).await?,
    };
    known.is_first = matches!(priority, Priority::First(_));
    if known.is_first || route.is_protected() || caller.is_some_and(Caller::is_staff) {
        request_state::protect();
    }
    known.is_direct_poll = route.is_polled
        && visit.is_none()
        && caller.is_none()
        && polling::is_direct(app, peer, &parts.headers);
    let body_size = body_size?;
    let holder = request_state::holder(caller);
    let query = Query::parse(parts.uri.query(), route)?;
    let key = idempotency::header(&parts.headers, route.key_rule())?;
    if route.operation.is_staff_write()
        && parts.headers.get(INTERVENTIONS).is_some_and(|value| value != "refuse")
    {
        let pointer = format!("/header/{INTERVENTIONS}");
        return Err(Problem::field(pointer, "invalid", "must be refuse"));
    }
    wait_min_revision(app, route, holder, &parts.headers).await?;
    // A new cluster has no cryptographic keys yet, so the first write request creates its keyring.
    if !has_keyring && route.operation.verb != Verb::Get {
        Box::pin(app.keyring.ensure()).await?;
    }
    // Reserve the body's memory first, so that the request holds no concurrency slot while it waits for
    // memory.
    let room = app.budgets.room(body_size, holder).await?;
    let place = app.budgets.enter(route.budget.reserved_if(known.is_first), holder).await?;
    let call = Call {
        app: Arc::clone(app),
        route,
        caller,
        address: known.limits.address,
        path_id,
        inner_id,
        is_head: parts.method == Method::HEAD,
        newcomer: Mutex::default(),
        headers: parts.headers,
        query,
        body: Bytes::new(),
        key,
        accepts_typed: parts.extensions.get::<AcceptTyped>().is_some(),
        fingerprint: OnceLock::new(),
        took_effect: Arc::clone(&known.took_effect),
    };
    Ok((call, place, room))
}

/// Applies load shedding to an API request that was not made to render a page: delays it if necessary
/// and returns its priority, or fails with `overloaded`. Only anonymous reads are refused. Even among
/// those, polls from visitors waiting for a sale are exempt, and so are reads whose cookies show a
/// higher priority, such as a buyer loading pictures.
async fn shed(
    app: &App,
    route: &Spec,
    caller: Option<Caller>,
    request: &Parts,
) -> Result<Priority, Problem> {
    let shedder = &app.options.shedder;
    if route.budget == Budget::Purchase {
        shedder.queue_purchase().await;
    } else if caller.is_some_and(|it| it.is_staff() || route.budget == Budget::Payment) {
        shedder.note_top_priority();
    } else if caller.is_some() || route.operation.verb != Verb::Get {
        shedder.give_way();
    } else if route.is_polled && request.uri.query() == Some("consistency=local") {
        // Queue polls instead of refusing them: serving one costs no more than a refusal, and the poll
        // interval in the response slows the client down.
        shedder.queue_watcher().await;
    } else if matches!(route.budget, Budget::PublicRead | Budget::Image)
        && shedder.refuses_watcher()
    {
        let tokens = (app.options.browser_tokens)(&request.headers);
        let priority = priority::priority_of(app, &tokens).await;
        if priority == Priority::Watcher {
            shedder.hold_back().await;
            return Err(Problem::new(Code::Overloaded));
        }
        return Ok(priority);
    }
    Ok(Priority::Purchase)
}

async fn authenticate(
    app: &App,
    route: &Spec,
    peer: Option<PeerAddress>,
    headers: &HeaderMap,
) -> Result<Option<Caller>, Problem> {
    if route.permission.ignores_tokens() {
        return Ok(None);
    }
    let Some(bearer) = bearer(app, headers)? else {
        let public = route.permission.is_public();
        return if public { Ok(None) } else { Err(Problem::new(Code::TokenMissing)) };
    };
    if !matches!(bearer, Bearer::Tool { .. }) {
        master_key::require(route)?;
    } else if app.options.production {
        master_key::admit(app, route).await?;
    }
    let from = || app.options.limits.client(peer?, headers);
    identity::permitted(route, identity::caller(app, bearer, from).await?).map(Some)
}

/// Returns the verified token of a request, if it has one.
pub(crate) fn bearer(app: &App, headers: &HeaderMap) -> Result<Option<Bearer>, Problem> {
    let Some(text) = bearer::sent(headers)? else { return Ok(None) };
    Ok(Some(bearer::verify(&app.keys, &app.options.issuers, text)?))
}

async fn wait_min_revision(
    app: &App,
    route: &Spec,
    holder: Holder,
    headers: &HeaderMap,
) -> Result<(), Problem> {
    if route.permission == Permission::Open {
        return Ok(());
    }
    let Some(wanted) = headers.get(MIN_REVISION) else { return Ok(()) };
    let wanted: Option<u64> = wanted.to_str().ok().and_then(|text| text.trim().parse().ok());
    let wanted = wanted.ok_or_else(|| {
        Problem::field(
            "/header/Min-Revision",
            "invalid",
            "must be the X-Revision of an earlier response",
        )
    })?;
    let wanted = Revision::new(wanted);
    if app.node.applied().revision >= wanted {
        return Ok(());
    }
    let _place = app.budgets.wait(holder)?;
    Ok(app.node.wait_applied(wanted, MIN_REVISION_WAIT).await?)
}

fn respond(
    app: &App,
    slot: usize,
    sent: &RequestHead,
    known: &ResponseContext<'_>,
    result: Result<ApiResponse, Problem>,
) -> Response {
    let responded = result.and_then(|answer| success(app, sent, known, answer));
    let (mut response, code) = match responded {
        Ok(response) => (response, None),
        Err(problem) => {
            let id = request_id(sent, problem.request_seed());
            (failure(app, sent, &problem, id), Some(problem.code()))
        }
    };
    let headers = response.headers_mut();
    if let Some(limit) = &known.limits.tightest {
        limit.show(headers);
    }
    if known.caller.is_some_and(|caller| caller.may(Permission::ClusterRead)) {
        headers.insert(X_SERVED_BY, app.served_by.clone());
        let leader = app.node.leader_name().and_then(|name| HeaderValue::try_from(name).ok());
        if let Some(leader) = leader {
            headers.insert(X_LEADER, leader);
        }
    }
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, const { HeaderValue::from_static("nosniff") });
    headers.insert(header::REFERRER_POLICY, const { HeaderValue::from_static("no-referrer") });
    if !headers.contains_key(header::CONTENT_SECURITY_POLICY) {
        let policy =
            const { HeaderValue::from_static("default-src 'none'; frame-ancestors 'none'") };
        headers.insert(header::CONTENT_SECURITY_POLICY, policy);
    }
    // Private responses and errors must never be cached.
    let is_public = known.caller.is_none() && code.is_none();
    if !headers.contains_key(header::CACHE_CONTROL) || !is_public {
        headers.insert(header::CACHE_CONTROL, const { HeaderValue::from_static("no-store") });
    }
    // Close the connection if the request body was left unread, or an operator has drained this node. In
    // the second case, the client reconnects and its load balancer picks another node.
    if known.leaves_body || app.node.is_in(Mode::Drained) {
        headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    app.options.cors.allow(sent.origin.as_ref(), &mut response);
    let took = sent.since.elapsed();
    app.metrics.count(slot, response.status().as_u16(), code, took);
    log(app, slot, sent, &response, code, took);
    response
}

/// Returns whether a slow request may be logged now, and records the time if so. Allows one log line per
/// second, because thousands of requests can be slow at once.
fn may_log_slow(app: &App) -> bool {
    let mut last = app.slow_logged_at.lock();
    let may = last.is_none_or(|at| at.elapsed() >= Duration::from_secs(1));
    if may {
        *last = Some(Instant::now());
    }
    may
}

fn log(
    app: &App,
    slot: usize,
    sent: &RequestHead,
    response: &Response,
    code: Option<Code>,
    took: Duration,
) {
    let status = response.status().as_u16();
    let is_slow = took > app.options.slow_request;
    if status != 500 && !is_slow && !tracing::enabled!(tracing::Level::DEBUG) {
        return;
    }
    let code = code.map_or("", Code::as_str);
    let request_id = response.headers().get(REQUEST_ID).and_then(|id| id.to_str().ok());
    let request_id = request_id.unwrap_or_default();
    let traceparent = sent.traceparent.as_ref().and_then(|sent| sent.to_str().ok());
    let node = app.node.name();
    let method = sent.method.as_str();
    let us = took.as_micros();
    if is_slow && may_log_slow(app) {
        let route = app.specs.get(slot).map(|spec| spec.operation.path);
        tracing::warn!(request_id, traceparent, method, route, status, code, us, "slow request");
    }
    if status == 500 {
        tracing::error!(
            node,
            request_id,
            traceparent,
            method,
            path = sent.uri.path(),
            status,
            code,
            us,
            "answered"
        );
    } else {
        tracing::debug!(
            node,
            request_id,
            traceparent,
            method,
            path = sent.uri.path(),
            status,
            code,
            us,
            "answered"
        );
    }
}

/// Returns the request id that the client sent, or else `seed` in hex, or else a random id. All retries
/// with one idempotency key have the same `seed`, and so get the same id.
fn request_id(sent: &RequestHead, seed: Option<u128>) -> HeaderValue {
    if let Some(id) = &sent.request_id {
        return id.clone();
    }
    let bits = seed.unwrap_or_else(rand::random::<u128>);
    let mut digits = [0; 32];
    let written = uuid::Uuid::from_u128(bits).simple().encode_lower(&mut digits);
    HeaderValue::from_str(written).unwrap_or(HeaderValue::from_static("none"))
}

fn success(
    app: &App,
    sent: &RequestHead,
    known: &ResponseContext<'_>,
    answer: ApiResponse,
) -> Result<Response, Problem> {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = answer.status;
    let headers = response.headers_mut();
    headers.reserve(HEADERS_USUAL);
    headers.insert(REQUEST_ID, request_id(sent, None));
    let revision = answer.revision.unwrap_or_else(|| app.node.applied().revision);
    headers.insert(X_REVISION, HeaderValue::from(revision.get()));
    if answer.replayed {
        headers.insert(IDEMPOTENCY_REPLAYED, HeaderValue::from_static("true"));
    }
    if let Some(typed) = answer.typed {
        response.extensions_mut().insert(typed);
        return Ok(response);
    }
    if answer.status != StatusCode::NO_CONTENT {
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(answer.media));
    }
    if answer.media.starts_with("text/html") {
        let policy = HeaderValue::from_static(HTML_POLICY);
        headers.insert(header::CONTENT_SECURITY_POLICY, policy);
    }
    if answer.media == stream::MEDIA {
        headers.insert(X_ACCEL_BUFFERING, HeaderValue::from_static("no"));
    }
    if let Some(tag) = answer.tag() {
        headers.insert(header::ETAG, tag);
    }
    if let Some(location) = answer.location.and_then(|at| HeaderValue::try_from(at).ok()) {
        headers.insert(header::LOCATION, location);
    }
    if answer.is_cacheable {
        let control = const { HeaderValue::from_static("public, max-age=1") };
        headers.insert(header::CACHE_CONTROL, control);
        // Shared caches must vary by these headers. Staff (`Authorization`) see more than the public,
        // and a client that sends `Min-Revision` after a write must not get an older copy.
        firstcome_http::vary_by(headers, "authorization, min-revision");
    }
    let for_good = answer.immutable_tag.as_ref().map(|_| "public, max-age=31536000, immutable");
    if let Some(control) = answer.cache_control.or(for_good) {
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(control));
    }
    if let Some((opens_at, crowd)) = answer.polled {
        let mut seconds = polling::interval_seconds(app, Some(opens_at), crowd);
        if known.is_direct_poll
            && let Some(longer) = polling::without_connection(app, opens_at, crowd)
        {
            seconds = seconds.max(longer);
            headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        headers.insert(X_POLL_INTERVAL, seconds.into());
    }
    *response.body_mut() = if let Some(stream) = answer.stream {
        if sent.accept.is_unmodified(&mut response) {
            return Ok(response);
        }
        if let Some(bytes) = answer.stream_bytes {
            response.headers_mut().insert(header::CONTENT_LENGTH, HeaderValue::from(bytes));
        }
        stream
    } else {
        // Reserve memory only for responses to reads, because the response to a write must be sent
        // however large it is. Static files need no reservation.
        let is_read = sent.method == Method::GET || sent.method == Method::HEAD;
        let takes_memory = is_read && !answer.body.is_static();
        let body = sent.accept.grant(&mut response, answer.body);
        let holder = request_state::holder(known.caller);
        Body::from(if takes_memory { app.budgets.unsent(body, holder)? } else { body })
    };
    Ok(response)
}

fn failure(app: &App, sent: &RequestHead, problem: &Problem, request_id: HeaderValue) -> Response {
    let id = request_id.to_str().unwrap_or_default();
    let document = problem.to_json(sent.uri.path(), id, sent.locale);
    let mut response = Response::new(Body::from(document));
    *response.status_mut() = problem.status();
    let headers = response.headers_mut();
    headers.reserve(HEADERS_USUAL);
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
    headers.insert(header::CONTENT_LANGUAGE, HeaderValue::from_static(sent.locale.base().tag()));
    if problem.status() == StatusCode::UNAUTHORIZED {
        let challenge = match problem.code() {
            Code::TokenMissing => "Bearer realm=\"firstcome\"",
            _ => "Bearer realm=\"firstcome\", error=\"invalid_token\"",
        };
        headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static(challenge));
    }
    if let Some(seconds) = problem.retry_after_seconds() {
        headers.insert(header::RETRY_AFTER, HeaderValue::from(seconds));
    }
    if problem.replayed() {
        headers.insert(IDEMPOTENCY_REPLAYED, HeaderValue::from_static("true"));
    }
    headers.insert(REQUEST_ID, request_id);
    let revision = problem.revision().unwrap_or_else(|| app.node.applied().revision);
    headers.insert(X_REVISION, HeaderValue::from(revision.get()));
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Story: a write that failed after its command was decided claimed that it had not run.
    #[test]
    fn an_internal_error_during_a_write_tells_the_client_that_it_may_have_been_applied() {
        let executed = |code, verb| {
            let problem = in_doubt(Problem::new(code), verb, false);
            let document: serde_json::Value =
                serde_json::from_slice(&problem.to_json("/", "r-1", Locale::ENGLISH)).unwrap();
            document["executed"].as_str().map(str::to_owned)
        };
        for verb in [Verb::Post, Verb::Put, Verb::Patch, Verb::Delete] {
            assert_eq!(executed(Code::Internal, verb).as_deref(), Some("maybe"));
            assert_eq!(executed(Code::SoldOut, verb).as_deref(), Some("no"));
        }
        assert_eq!(executed(Code::Internal, Verb::Get).as_deref(), Some("no"));
    }

    /// Story: a follower's disk failed just after the leader had recorded a payment. The follower could
    /// not read the order for its response, and answered `node_draining` with `executed: no`.
    #[test]
    fn a_node_that_fails_after_a_write_took_effect_reports_an_unknown_outcome() {
        let reported = |code, verb, took_effect| {
            let problem = in_doubt(Problem::new(code), verb, took_effect);
            (problem.code(), problem.denies_effect())
        };
        for code in [Code::NodeDraining, Code::NoQuorum, Code::Overloaded, Code::NotReady] {
            assert_eq!(reported(code, Verb::Post, true), (Code::OutcomeUnknown, false));
            assert_eq!(reported(code, Verb::Post, false), (code, true));
            assert_eq!(reported(code, Verb::Get, true), (code, true));
        }
        assert_eq!(reported(Code::SoldOut, Verb::Post, true), (Code::SoldOut, true));
    }
}
