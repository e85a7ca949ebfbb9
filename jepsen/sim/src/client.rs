//! Simulated clients. They run the same workloads as the tests on real processes, and send their
//! requests through each node's real HTTP router.
//!
//! Requests use no sockets. After some latency, a request is passed to the router in the node's own
//! runtime, and is lost if that runtime ends. A closed endpoint acts as a refused connection. A
//! client that times out sometimes disconnects, which cancels the handler as hyper would.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, bail};
use axum::body::Body;
use firstcome_jepsen::drive::workload::{Route, Step, Workload, home};
use firstcome_jepsen::record::http::{Lost, Request, Response};
use firstcome_jepsen::record::invocation::{Invocation, Reply};
use firstcome_jepsen::record::recorder::Recorder;
use http_body_util::BodyExt as _;
use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::oneshot;
use tower::ServiceExt as _;

use crate::cluster::{Endpoint, Endpoints};
use crate::rng::Rng;
use crate::time::VirtualTime;

/// A pause after a refused connection, so that a dead node does not fill the history.
const FAIL_PAUSE: Duration = Duration::from_millis(50);

/// The maximum number of attempts at a request that must get a response.
const SENDS_MAX: usize = 50;
const PAUSE: Duration = Duration::from_millis(200);

/// What all clients share.
pub struct ClientContext {
    /// Virtual time.
    pub time: VirtualTime,
    /// The endpoints of the nodes.
    pub endpoints: Endpoints,
    /// The history.
    pub recorder: Recorder,
    /// The workload that the clients run.
    pub workload: Mutex<Option<Box<dyn Workload>>>,
    /// Set to stop all clients.
    pub over: AtomicBool,
    /// Longest pause between two requests of a client, in ms.
    pub think_ms: u64,
    /// How long a client waits for a response.
    pub deadline: Duration,
}

/// One client.
pub struct Client {
    context: Arc<ClientContext>,
    rng: Rng,
    process: u64,
    home: Option<usize>,
    last: usize,
}

async fn serve(endpoint: Endpoint, request: Request) -> anyhow::Result<Response> {
    let mut builder = http::Request::builder().method(request.method).uri(&request.path);
    if let Some(token) = &request.token {
        builder = builder.header("authorization", format!("Bearer {token}"));
    }
    if let Some(key) = &request.key {
        builder = builder.header("idempotency-key", key);
    }
    for (name, value) in &request.headers {
        builder = builder.header(*name, value);
    }
    let body = match &request.body {
        Some(body) => {
            builder = builder.header("content-type", "application/json");
            Body::from(body.to_string())
        }
        None => Body::empty(),
    };
    let answer = endpoint.router.oneshot(builder.body(body)?).await?;
    let (head, body) = answer.into_parts();
    let body = body.collect().await?.to_bytes();
    let headers: BTreeMap<String, String> = head
        .headers
        .iter()
        .filter_map(|(name, value)| Some((name.to_string(), value.to_str().ok()?.to_owned())))
        .collect();
    let body = serde_json::from_slice(&body).ok();
    Ok(Response { status: head.status.as_u16(), headers, body })
}

impl Client {
    /// Creates a client that uses the node `home` by default, or random nodes if that is `None`.
    pub fn new(context: &Arc<ClientContext>, rng: Rng, home: Option<usize>) -> Self {
        let process = context.recorder.process();
        Self { context: Arc::clone(context), rng, process, home, last: 0 }
    }

    /// Creates the workload's client with this number.
    pub fn numbered(context: &Arc<ClientContext>, seed: u64, number: usize) -> Self {
        let rng = Rng::of(seed, 10_000 + number as u64);
        Self::new(context, rng, home(number, context.endpoints.len()))
    }

    /// Sends a request once to the node `at`, and returns the response or how it was lost.
    pub async fn send(&mut self, at: usize, request: &Request) -> Result<Response, Lost> {
        let ms = |rng: &mut Rng| Duration::from_millis(rng.between(0, 3));
        tokio::time::sleep(ms(&mut self.rng)).await;
        let endpoint = self.context.endpoints.get(at).and_then(|endpoint| endpoint.lock().clone());
        let endpoint = endpoint.ok_or_else(|| Lost::BeforeFirstByte("refused".into()))?;
        let (answer, answered) = oneshot::channel();
        let handle = endpoint.handle.clone();
        let request = request.clone();
        let job = handle.spawn(async move {
            let served = serve(endpoint, request).await;
            drop(answer.send(served));
        });
        let lost = |why: &str| Lost::AfterFirstByte(why.into());
        match tokio::time::timeout(self.context.deadline, answered).await {
            Ok(Ok(served)) => {
                tokio::time::sleep(ms(&mut self.rng)).await;
                served.map_err(|error| Lost::AfterFirstByte(format!("{error:#}")))
            }
            Ok(Err(_)) => Err(lost("the connection was reset")),
            Err(_) => {
                if self.rng.per_mille(500) {
                    job.abort();
                }
                Err(lost("no answer in time"))
            }
        }
    }

    fn place(&mut self, at: Route) -> usize {
        let count = self.context.endpoints.len();
        let drawn = self.rng.index(count);
        match at {
            Route::Home => self.home.unwrap_or(drawn),
            Route::Node(place) => place,
            Route::Other if drawn == self.last => (drawn + 1) % count.max(1),
            Route::Other => drawn,
        }
    }

    /// Sends an invocation once, and records it and its result in the history.
    async fn invoke(&mut self, invocation: &Invocation, at: Route) -> Reply {
        self.last = self.place(at);
        let node = format!("n{}", self.last + 1);
        let invoke = self.context.recorder.invoke(self.process, invocation, &node);
        let seen = self.send(self.last, &invocation.request).await;
        let completed = self.context.recorder.complete(invoke, invocation, seen.as_ref());
        if completed.retired {
            self.process = self.context.recorder.process();
        }
        if completed.reply == Reply::Never {
            tokio::time::sleep(FAIL_PAUSE).await;
        }
        completed.reply
    }

    /// Retries an invocation with the same key at other nodes until its outcome is known or the
    /// attempts run out.
    pub async fn until_known(&mut self, invocation: &Invocation) -> Reply {
        let mut reply = self.invoke(invocation, Route::Home).await;
        for _ in 1..SENDS_MAX {
            if reply.is_known() {
                break;
            }
            reply = match (self.invoke(invocation, Route::Other).await, reply) {
                (next, Reply::Unknown) if next == Reply::Never || next.is_early() => Reply::Unknown,
                (next, _) => next,
            };
        }
        reply
    }

    /// Runs the workload's steps for the client `number`, until the workload is done or `over` is
    /// set.
    pub async fn work(mut self, number: usize) {
        while !self.context.over.load(Ordering::Relaxed) {
            let now = Duration::from_nanos(self.context.time.now());
            let step = self.context.workload.lock().as_mut().map(|w| w.next(number, now));
            match step {
                Some(Step::Invoke(invocation, at)) => {
                    let reply = self.invoke(&invocation, at).await;
                    if let Some(workload) = self.context.workload.lock().as_mut() {
                        workload.on_reply(number, &invocation, &reply);
                    }
                    let pause = self.rng.below(self.context.think_ms);
                    tokio::time::sleep(Duration::from_millis(pause)).await;
                }
                Some(Step::Wait(time)) => tokio::time::sleep(time).await,
                Some(Step::Done) | None => return,
            }
        }
    }

    /// Retries a request until it succeeds, and returns the JSON body. It is not recorded in the
    /// history.
    pub async fn retry_until_done(
        &mut self,
        at: usize,
        request: &Request,
    ) -> anyhow::Result<Value> {
        let mut last = String::new();
        for _ in 0..SENDS_MAX {
            match self.send(at, request).await {
                Ok(answer) if (200..300).contains(&answer.status) => {
                    return answer.body.context("not JSON");
                }
                Ok(answer) if answer.status < 429 => {
                    bail!(
                        "{} {}: {} {:?}",
                        request.method,
                        request.path,
                        answer.status,
                        answer.body
                    )
                }
                Ok(answer) => last = format!("{} {:?}", answer.status, answer.body),
                Err(error) => last = format!("{error:?}"),
            }
            tokio::time::sleep(PAUSE).await;
        }
        bail!("{} {} at n{}: {last}", request.method, request.path, at + 1)
    }

    /// Fetches every page of a list with the staff token, and returns all rows.
    pub async fn list(&mut self, at: usize, staff: &str, path: &str) -> anyhow::Result<Vec<Value>> {
        let mut rows = Vec::new();
        let mut cursor = String::new();
        loop {
            let mark = if path.contains('?') { '&' } else { '?' };
            let request = Request::get(format!("{path}{mark}limit=100{cursor}"), staff);
            let page = self.retry_until_done(at, &request).await?;
            let data = page.get("data").and_then(Value::as_array).context("a list without data")?;
            rows.extend(data.iter().cloned());
            match page.get("next_cursor").and_then(Value::as_str) {
                Some(next) => cursor = format!("&cursor={next}"),
                None => return Ok(rows),
            }
        }
    }
}
