//! Serves one HTTP/2 connection. Clients choose the protocol in the TLS handshake.
//!
//! HTTP/2 must not give a client more resources than HTTP/1.1 does. So each concurrent request after the
//! first counts as another connection against the connection limits, except for one event stream.
//! Timeouts apply to requests and responses, not to the socket, because a client could keep the socket
//! active with pings while stalling a response through flow control.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::IpAddr;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, ready};
use std::time::{Duration, SystemTime};

use axum::body::{Body, HttpBody};
use bytes::Bytes;
use futures_util::StreamExt as _;
use http::header::{CONNECTION, CONTENT_TYPE, COOKIE, DATE, HOST};
use http::{HeaderMap, HeaderValue, Method, Request, Response};
use http_body_util::{BodyExt as _, Limited};
use hyper::body::{Frame, Incoming, SizeHint};
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

use super::{
    LIFE_TIME, LINGER_TIME, Requests, STALLED_TIME, UNUSED_TIME, WRITE_TIME, linger_bytes,
};
use crate::limit::connections::{Activity, Slot};
use crate::problem::{Code, Problem};
use crate::response::stream::MEDIA;
use crate::server::startup_gate;
use crate::server::startup_gate::StartupGate;

const STREAMS_MAX: u32 = 100;
/// The maximum number of requests that a client may cancel within one [`LOOK_PERIOD`], against the
/// HTTP/2 rapid reset attack (CVE-2023-44487).
const CANCELED_MAX: u32 = 2 * STREAMS_MAX;
const LOOK_PERIOD: Duration = Duration::from_secs(2);
/// The interval between timeout checks of an HTTP/2 connection that is only waiting. Most connections
/// are in that state just before a sale opens.
const REST_PERIOD: Duration = Duration::from_secs(15);
/// How long an evicted connection stays open so that its client can receive GOAWAY.
const EVICTED_TIME: Duration = Duration::from_secs(1);
const HEAD_BYTES_MAX: u32 = 64 * 1024;
/// The maximum number of request headers, the same as hyper's limit for HTTP/1.1.
const HEADERS_MAX: usize = 100;
/// The HTTP/2 flow-control window of one stream: how many bytes of a request body a client may send
/// before the handler reads them. The window of the whole connection is twice as large.
const WINDOW_BYTES: u32 = 64 * 1024;
/// A response goes out in parts of this size, each within [`WRITE_TIME`].
const PART_BYTES: usize = 16 * 1024;

/// Serves an HTTP/2 connection until it ends, or until the node stops and the last response is sent.
/// Calling `another` reserves one more slot of the node's connection limit for this client, if one is
/// available.
pub(crate) async fn serve<P: Send + Sync + 'static>(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    peer: IpAddr,
    slot: Slot,
    gate: StartupGate,
    mut stopping: watch::Receiver<bool>,
    another: impl Fn() -> Option<P>,
) {
    let peer = Some(peer);
    let idle_timeout = gate.idle_timeout;
    let requests = Requests { gate, scope: slot.scope, peer, phase: Arc::default() };
    let phase = Arc::clone(&requests.phase);
    let eviction = slot.eviction();
    let born = Instant::now();
    let state = Mutex::new(State { slot: Some(slot), ..State::default() });
    let shared = Arc::new(Shared { state, changed: Notify::new() });
    let counted = Arc::clone(&shared);
    let stop = stopping.clone();
    let service = service_fn(move |request| {
        let exchange = Exchange::begin(&counted, &another);
        // Box the handler's future. Otherwise the task of an event stream would hold that future's
        // memory until the stream ends.
        Box::pin(answer(requests.clone(), request, exchange, stop.clone()))
    });
    let connection = hyper::server::conn::http2::Builder::new(TokioExecutor::new())
        .max_concurrent_streams(STREAMS_MAX)
        .max_header_list_size(HEAD_BYTES_MAX)
        .initial_stream_window_size(WINDOW_BYTES)
        .initial_connection_window_size(2 * WINDOW_BYTES)
        .max_send_buf_size(PART_BYTES)
        .serve_connection(TokioIo::new(stream), service);
    let mut connection = pin!(connection);
    let mut look = pin!(tokio::time::sleep(LOOK_PERIOD));
    let mut told_at: Option<Instant> = None;
    loop {
        tokio::select! {
            served = connection.as_mut() => {
                if let Err(error) = served {
                    tracing::debug!(%error, "a connection ended early");
                }
                return;
            }
            _ = stopping.changed(), if told_at.is_none() => shared.state.lock().closes = true,
            () = eviction.notified() => {
                if shared.state.lock().is_stalled() && !phase.is_protected.load(Ordering::Relaxed) {
                    return;
                }
                told_at.get_or_insert_with(Instant::now);
                connection.as_mut().graceful_shutdown();
                let has_ended = tokio::time::timeout(EVICTED_TIME, connection.as_mut()).await.is_ok();
                if has_ended || shared.state.lock().open == 0 {
                    return;
                }
            }
            () = shared.changed.notified() => {}
            () = look.as_mut() => {}
        }
        let mut state = shared.state.lock();
        let is_unread = state.unsent.values().next().is_some_and(|at| at.elapsed() > WRITE_TIME);
        if std::mem::take(&mut state.canceled) > CANCELED_MAX || is_unread {
            return;
        }
        let idle =
            if state.open == 0 { Some(state.ended_at.unwrap_or(born).elapsed()) } else { None };
        if state.is_stalled() && !phase.is_protected.load(Ordering::Relaxed) {
            state.report(Activity::Stalled);
        } else if idle.is_none_or(|idle| idle >= UNUSED_TIME) {
            state.report_idleness();
        }
        let closes = state.closes;
        let begun_at = state.begun_at;
        let is_new = begun_at.unwrap_or(born).elapsed() < LOOK_PERIOD;
        let rests = !is_new && !closes && told_at.is_none() && state.unsent.is_empty();
        state.rests = rests;
        drop(state);
        let rest = REST_PERIOD.min(idle_timeout.saturating_sub(idle.unwrap_or_default()));
        let period = if rests { rest.max(LOOK_PERIOD) } else { LOOK_PERIOD };
        look.as_mut().reset(Instant::now() + period);
        if let Some(told_at) = told_at {
            // GOAWAY is advisory: a client may stay connected, or even send more requests.
            let stays = idle.is_some_and(|idle| idle.min(told_at.elapsed()) > LINGER_TIME);
            if stays || begun_at > Some(told_at + WRITE_TIME) {
                return;
            }
        } else if closes || idle >= Some(idle_timeout) || born.elapsed() > LIFE_TIME {
            told_at = Some(Instant::now());
            connection.as_mut().graceful_shutdown();
        }
    }
}

async fn answer(
    requests: Requests,
    request: Request<Incoming>,
    mut exchange: Exchange,
    mut stopping: watch::Receiver<bool>,
) -> Result<Response<Parts>, Infallible> {
    let mut request = request.map(|body| Lingering(Some(body)));
    as_http1(&mut request);
    let is_head = request.method() == Method::HEAD;
    let response = if matches!(exchange.place, SlotUse::None) {
        let full = Problem::new(Code::Overloaded).detail("Too many requests are open.");
        startup_gate::busy(&full, &request)
    } else if request.headers().len() > HEADERS_MAX {
        startup_gate::refusal(&Problem::new(Code::HeadTooLarge), request.uri().path())
    } else {
        requests.respond(request).await?
    };
    exchange.is_answered = true;
    exchange.shared.state.lock().unanswered -= 1;
    let (mut head, mut body) = response.into_parts();
    if head.headers.remove(CONNECTION).is_some()
        && !std::mem::replace(&mut exchange.shared.state.lock().closes, true)
    {
        exchange.shared.changed.notify_one();
    }
    keep_out_of_header_table(&mut head.headers);
    if is_head {
        body = Body::empty();
    } else if head.headers.get(CONTENT_TYPE).is_some_and(|media| media == MEDIA) {
        exchange.step_aside();
        // An event stream never ends by itself, so end it when the node stops. The client reconnects to
        // another node.
        let stopped = async move { drop(stopping.wait_for(|stop| *stop).await) };
        body = Body::from_stream(body.into_data_stream().take_until(stopped));
    }
    Ok(Response::from_parts(head, Parts { body, rest: Bytes::new(), exchange: Arc::new(exchange) }))
}

/// Keeps a response's headers out of HPACK's dynamic table, by marking them as sensitive. The table
/// would save a few hundred bytes in each response, but takes about 5 KiB of memory for as long as the
/// connection lasts.
fn keep_out_of_header_table(headers: &mut HeaderMap) {
    // Set `Date` here. hyper would add it later, and every new value would take an HPACK table entry.
    if let Ok(date) = HeaderValue::try_from(httpdate::fmt_http_date(SystemTime::now())) {
        headers.entry(DATE).or_insert(date);
    }
    for value in headers.values_mut() {
        value.set_sensitive(true);
    }
}

/// Rewrites an HTTP/2 request to the HTTP/1 form that routes expect: moves the URI's authority to
/// the `Host` header. A different existing `Host` is kept too, so that the request is later refused
/// for having two.
fn as_http1<B>(request: &mut Request<B>) {
    // Browsers send each cookie as a header of its own (RFC 9113, 8.2.3).
    let cookies: Vec<_> =
        request.headers().get_all(COOKIE).iter().map(HeaderValue::as_bytes).collect();
    if cookies.len() > 1
        && let Ok(joined) = HeaderValue::from_bytes(&cookies.join(b"; ".as_slice()))
    {
        request.headers_mut().insert(COOKIE, joined);
    }
    let host = request.uri().authority().and_then(|it| HeaderValue::from_str(it.as_str()).ok());
    if let Some(host) = host.filter(|host| request.headers().get(HOST) != Some(host)) {
        request.headers_mut().append(HOST, host);
    }
    if let Some(path) = request.uri().path_and_query().cloned() {
        *request.uri_mut() = path.into();
    }
}

/// The state that a connection shares with its requests.
struct Shared {
    state: Mutex<State>,
    changed: Notify,
}

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
struct State {
    /// The connection's own slot in the node's connection limit.
    slot: Option<Slot>,
    requests: u64,
    /// The number of requests whose responses have not been fully sent.
    open: usize,
    /// The number of requests whose handlers are still running.
    unanswered: usize,
    is_own_place_taken: bool,
    /// Whether the connection has an open event stream that is exempt from the node's connection limit.
    has_free_stream: bool,
    begun_at: Option<Instant>,
    ended_at: Option<Instant>,
    /// Requests canceled since the last check.
    canceled: u32,
    /// When each unsent part of a response body began to wait for the client, oldest first.
    unsent: BTreeMap<u64, Instant>,
    /// When the client last accepted a part of a response body.
    sent_at: Option<Instant>,
    /// Whether the connection is only waiting, in which case its timeouts are checked less often: after
    /// [`REST_PERIOD`].
    rests: bool,
    /// Whether the connection should be closed.
    closes: bool,
}

impl State {
    fn report_idleness(&mut self) {
        self.report(if self.open == 0 { Activity::Idle(self.requests) } else { Activity::Busy });
    }

    /// Updates the activity of the connection's slot, which decides whether it can be evicted.
    fn report(&mut self, activity: Activity) {
        if let Some(slot) = &mut self.slot {
            slot.set(activity);
        }
    }

    /// Returns whether every request has been answered, but a response has waited to be sent for
    /// longer than `STALLED_TIME`, and nothing was sent during that time.
    fn is_stalled(&self) -> bool {
        let is_long_ago = |at: &Instant| at.elapsed() > STALLED_TIME;
        self.unanswered == 0
            && self.unsent.values().next().is_some_and(is_long_ago)
            && self.sent_at.as_ref().is_none_or(is_long_ago)
    }
}

/// Which connection slot a request uses.
enum SlotUse {
    Own,
    /// The request is an event stream that does not count against the connection limit. It has released
    /// the connection's own slot, so that the next request can use that slot.
    Free,
    Another {
        _held: Box<dyn Send + Sync>,
    },
    None,
}

/// Tracks one request until the last part of its response has been sent.
struct Exchange {
    shared: Arc<Shared>,
    place: SlotUse,
    is_answered: bool,
}

impl Exchange {
    fn begin<P: Send + Sync + 'static>(
        shared: &Arc<Shared>,
        another: impl Fn() -> Option<P>,
    ) -> Self {
        let mut state = shared.state.lock();
        state.open += 1;
        state.unanswered += 1;
        state.requests += 1;
        state.report_idleness();
        state.begun_at = Some(Instant::now());
        if std::mem::take(&mut state.rests) {
            shared.changed.notify_one();
        }
        let place = if std::mem::replace(&mut state.is_own_place_taken, true) {
            another().map_or(SlotUse::None, |held| SlotUse::Another { _held: Box::new(held) })
        } else {
            SlotUse::Own
        };
        Self { shared: Arc::clone(shared), place, is_answered: false }
    }

    /// Stops counting this event stream against the node's connection limit, so that the page that
    /// listens to it can still send a purchase when the node is full. Does nothing unless the stream
    /// occupies the connection's own slot. Only one stream per connection is exempted in this way.
    fn step_aside(&mut self) {
        let mut state = self.shared.state.lock();
        if matches!(self.place, SlotUse::Own) && !state.has_free_stream {
            state.has_free_stream = true;
            state.is_own_place_taken = false;
            self.place = SlotUse::Free;
        }
    }
}

impl Drop for Exchange {
    fn drop(&mut self) {
        let mut state = self.shared.state.lock();
        state.open -= 1;
        state.unanswered -= usize::from(!self.is_answered);
        state.report_idleness();
        state.ended_at = Some(Instant::now());
        state.is_own_place_taken &= !matches!(self.place, SlotUse::Own);
        state.has_free_stream &= !matches!(self.place, SlotUse::Free);
        state.canceled += u32::from(!self.is_answered);
        if state.canceled > CANCELED_MAX {
            self.shared.changed.notify_one();
        }
    }
}

/// A request body that, when dropped, keeps reading and discarding its remaining bytes for a while.
/// Otherwise the HTTP/2 stream would be reset, and some clients, such as curl 7, would then discard the
/// error response.
struct Lingering(Option<Incoming>);

impl HttpBody for Lingering {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        self.0.as_mut().map_or(Poll::Ready(None), |body| Pin::new(body).poll_frame(cx))
    }

    fn is_end_stream(&self) -> bool {
        self.0.as_ref().is_none_or(Incoming::is_end_stream)
    }

    fn size_hint(&self) -> SizeHint {
        self.0.as_ref().map_or_default(Incoming::size_hint)
    }
}

impl Drop for Lingering {
    fn drop(&mut self) {
        let Some(rest) = self.0.take().filter(|body| !body.is_end_stream()) else { return };
        // Skip draining the request body if there is no async runtime, as happens while the process
        // exits.
        let Ok(runtime) = tokio::runtime::Handle::try_current() else { return };
        runtime.spawn(async move {
            let bytes_max = linger_bytes(&rest);
            let mut rest = Limited::new(rest, bytes_max);
            let reading = async { while rest.frame().await.is_some_and(|frame| frame.is_ok()) {} };
            drop(tokio::time::timeout(LINGER_TIME, reading).await);
        });
    }
}

/// A response body that is sent in parts of at most `PART_BYTES`.
struct Parts {
    body: Body,
    rest: Bytes,
    exchange: Arc<Exchange>,
}

impl HttpBody for Parts {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        while self.rest.is_empty() {
            match ready!(Pin::new(&mut self.body).poll_frame(cx)) {
                Some(Ok(frame)) => self.rest = frame.into_data().unwrap_or_default(),
                end => return Poll::Ready(end),
            }
        }
        let length = self.rest.len().min(PART_BYTES);
        let part = Part::new(self.rest.split_to(length), &self.exchange);
        Poll::Ready(Some(Ok(Frame::data(Bytes::from_owner(part)))))
    }

    fn is_end_stream(&self) -> bool {
        self.rest.is_empty() && self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let exact = self.body.size_hint().exact().map(|size| size + self.rest.len() as u64);
        exact.map_or_default(SizeHint::with_exact)
    }
}

/// One part of a response body that is waiting to be sent to the client. hyper drops it once it is sent.
struct Part {
    bytes: Bytes,
    number: u64,
    exchange: Arc<Exchange>,
}

impl Part {
    fn new(bytes: Bytes, exchange: &Arc<Exchange>) -> Self {
        let unsent = &mut exchange.shared.state.lock().unsent;
        let number = unsent.last_key_value().map_or(0, |(last, _)| last + 1);
        unsent.insert(number, Instant::now());
        Self { bytes, number, exchange: Arc::clone(exchange) }
    }
}

impl AsRef<[u8]> for Part {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for Part {
    fn drop(&mut self) {
        let mut state = self.exchange.shared.state.lock();
        state.unsent.remove(&self.number);
        if state.unsent.is_empty() {
            // Replace the empty map to free its memory. An emptied `BTreeMap` keeps one node allocated,
            // which would add up over the connections of all waiting browsers.
            state.unsent = BTreeMap::new();
        }
        state.sent_at = Some(Instant::now());
    }
}
