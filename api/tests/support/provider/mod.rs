//! Stand-ins for payment providers, on loopback. They follow the providers' own documents, never
//! our adapters, and they fail as a script says.
//!
//! This file is what a test controls: faults, gates, rate limits, the clock and webhooks. `server`
//! carries requests, and `stripe` and `toss` decide what they do.

mod server;
pub(crate) mod stripe;
pub(crate) mod toss;

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::Arc;
use std::time::{Instant, SystemTime};

use http::{HeaderMap, Method};
use parking_lot::Mutex;
use serde_json::Value;
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

use crate::site::{Reply, Site};

/// What a provider is asked to do.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Operation {
    Create,
    /// Take the money.
    Confirm,
    Look,
    Void,
    Refund,
    List,
}

/// What goes wrong with one call.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Fault {
    /// The reply takes this many ms.
    Delay(u64),
    /// The connection breaks before anything happens.
    DropBefore,
    /// It breaks when everything has happened.
    DropAfter,
    /// It breaks, and this many ms later everything happens.
    Late(u64),
    /// A 500 before anything happens. It is replayed.
    FailBefore,
    /// A 500 when everything has happened. It is replayed.
    FailAfter,
    /// 429.
    TooMany,
    /// The reply is cut off.
    Malformed,
    /// The provider takes one unit too much.
    WrongAmount,
    /// The card is declined.
    Decline,
    /// Nothing happens, and the reply has this status and error code. It is replayed, unless the
    /// status is 409, 429 or 503, which come before a request is started.
    Refuse(u16, &'static str),
}

/// A call, as the provider saw it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Seen {
    pub(crate) operation: Operation,
    /// The payment that it is about.
    pub(crate) payment: String,
    pub(crate) key: Option<String>,
}

/// A request, taken apart.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) method: Method,
    pub(crate) path: String,
    pub(crate) query: String,
    headers: HeaderMap,
    pub(crate) body: String,
}

impl Request {
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).map(|value| value.to_str().unwrap())
    }

    /// The parts of the path after `/v1/`.
    pub(crate) fn segments(&self) -> Vec<&str> {
        self.path.trim_start_matches("/v1/").split('/').collect()
    }
}

/// A status and a body.
pub(crate) type Response = (u16, Value);

/// Errors that every provider has, each in its own shape.
#[derive(Clone, Copy)]
pub(crate) enum Error {
    RateLimit,
    Internal,
    /// The first request with this idempotency key is still running.
    KeyInUse,
    Other(u16, &'static str),
}

/// What a provider does, apart from failing.
pub(crate) trait Books: Send + 'static {
    /// What a request is about.
    fn operation(request: &Request) -> Operation;
    /// What tells two requests with the same idempotency key apart.
    fn key_scope(request: &Request) -> String;
    fn error(error: Error) -> Response;
    /// The headers of a webhook with this body, sent now.
    fn webhook_headers(&self, body: &str) -> Vec<(&'static str, String)>;
    /// Sets the time, in seconds since 1970.
    fn set_time(&mut self, now: i64);
    /// Refuses a request before it is executed. Such a response is not replayed.
    fn validate(&self, request: &Request) -> Result<(), Response>;
    /// The response to a request whose idempotency key was used before.
    fn replay(request: &Request, first: &(Request, Response)) -> Response;
    /// Executes a request. `twist` is a fault that changes what happens.
    fn execute(&mut self, request: &Request, twist: Option<Fault>) -> Response;
    /// All events so far, oldest first.
    fn events(&self) -> &[Value];
    /// The provider in our paths.
    const NAME: &'static str;
    /// How long it remembers an idempotency key.
    const KEY_LIFE_SECONDS: i64;
}

/// The `nth` call of a kind about a payment, or about any with an empty name.
type ScriptKey = (String, Operation, usize);

/// A provider that listens on loopback.
pub(crate) struct Provider<B> {
    pub(crate) url: String,
    state: Arc<Mutex<State<B>>>,
    _serving: JoinSet<()>,
    dir: TempDir,
}

struct State<B> {
    books: B,
    clock: Box<dyn Fn() -> i64 + Send>,
    script: BTreeMap<ScriptKey, Fault>,
    /// What happens to every call that the script does not name.
    outage: Option<Fault>,
    counts: BTreeMap<(String, Operation), usize>,
    gates: BTreeMap<Operation, Arc<Semaphore>>,
    /// Requests a second for each kind of call.
    rate: Option<f64>,
    /// The tokens that are left of it, and when they were counted.
    buckets: BTreeMap<Operation, (f64, Instant)>,
    /// The first request with each idempotency key and scope, after the time of its response.
    replays: BTreeMap<(String, String), (i64, (Request, Response))>,
    keys_in_use: BTreeSet<(String, String)>,
    seen: Vec<Seen>,
    exchanges: Vec<(Request, Response)>,
    /// Calls that were received and have not been executed yet.
    running: usize,
    /// How many events were sent as webhooks.
    delivered: usize,
}

impl<B: Books> State<B> {
    fn books(&mut self) -> &mut B {
        self.books.set_time((self.clock)());
        &mut self.books
    }
}

impl<B: Books> Provider<B> {
    pub(crate) async fn start(books: B) -> Self {
        let now = || SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs().cast_signed();
        let state = Arc::new(Mutex::new(State {
            books,
            clock: Box::new(now),
            script: BTreeMap::new(),
            outage: None,
            counts: BTreeMap::new(),
            gates: BTreeMap::new(),
            rate: None,
            buckets: BTreeMap::new(),
            replays: BTreeMap::new(),
            keys_in_use: BTreeSet::new(),
            seen: Vec::new(),
            exchanges: Vec::new(),
            running: 0,
            delivered: 0,
        }));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let mut serving = JoinSet::new();
        serving.spawn(server::serve(listener, Arc::clone(&state)));
        Self { url, state, _serving: serving, dir: tempfile::tempdir().unwrap() }
    }

    /// A file that only its owner can read.
    pub(crate) fn secret_file(&self, name: &str, text: &str) -> String {
        let path = self.dir.path().join(name);
        let mut file = std::fs::File::create(&path).unwrap();
        file.set_permissions(std::fs::Permissions::from_mode(0o600)).unwrap();
        writeln!(file, "{text}").unwrap();
        path.to_str().unwrap().to_owned()
    }

    /// Takes the time from the test clock of a shop.
    pub(crate) fn follow_clock(&self, site: &Site) {
        let node = site.node.clone();
        self.state.lock().clock = Box::new(move || node.log_time().get() / 1000);
    }

    /// Stops the clock at this many seconds since 1970.
    pub(crate) fn stop_clock(&self, now: i64) {
        self.state.lock().clock = Box::new(move || now);
    }

    /// Has the `nth` call of a kind fail, from 0.
    pub(crate) fn fails(&self, operation: Operation, nth: usize, fault: Fault) {
        self.fails_for("", operation, nth, fault);
    }

    /// The same for calls about one payment.
    pub(crate) fn fails_for(&self, payment: &str, operation: Operation, nth: usize, fault: Fault) {
        self.state.lock().script.insert((payment.to_owned(), operation, nth), fault);
    }

    /// Has every call fail.
    pub(crate) fn always_fails(&self, fault: Fault) {
        self.state.lock().outage = Some(fault);
    }

    /// From now on, nothing fails.
    pub(crate) fn works(&self) {
        let mut state = self.state.lock();
        state.script.clear();
        state.outage = None;
    }

    /// Makes calls of a kind slow: they wait until they are released, and are executed then, even
    /// if their client has given up.
    pub(crate) fn hold(&self, operation: Operation) {
        self.state.lock().gates.insert(operation, Arc::new(Semaphore::new(0)));
    }

    /// Lets the oldest held call through.
    pub(crate) fn release_one(&self, operation: Operation) {
        self.state.lock().gates[&operation].add_permits(1);
    }

    /// Lets all held calls through, and holds no more.
    pub(crate) fn release(&self, operation: Operation) {
        self.state.lock().gates.remove(&operation).unwrap().close();
    }

    /// Answers 429 above this many requests a second for each kind of call.
    pub(crate) fn limit_rate(&self, rate: u32) {
        self.state.lock().rate = Some(rate.into());
    }

    /// How many calls were received and have not been executed yet.
    pub(crate) fn running(&self) -> usize {
        self.state.lock().running
    }

    /// Looks into the books, or does something behind the shop's back.
    pub(crate) fn books<R>(&self, work: impl FnOnce(&mut B) -> R) -> R {
        work(self.state.lock().books())
    }

    /// All calls so far.
    pub(crate) fn calls(&self) -> Vec<Seen> {
        self.state.lock().seen.clone()
    }

    /// The calls of a kind so far.
    pub(crate) fn seen(&self, operation: Operation) -> Vec<Seen> {
        self.calls().into_iter().filter(|seen| seen.operation == operation).collect()
    }

    /// The requests that were answered, with their responses.
    pub(crate) fn exchanges(&self) -> Vec<(Request, Response)> {
        self.state.lock().exchanges.clone()
    }

    /// Takes the events that were not sent as webhooks yet.
    pub(crate) fn take_events(&self) -> Vec<Value> {
        let mut state = self.state.lock();
        let events = state.books.events()[state.delivered..].to_vec();
        state.delivered += events.len();
        events
    }

    /// Sends one event as a webhook.
    pub(crate) async fn send(&self, site: &Site, event: &Value) -> Reply {
        let body = event.to_string();
        let mut ask = site.post(&format!("/v1/webhooks/{}", B::NAME));
        for (name, value) in self.books(|books| books.webhook_headers(&body)) {
            ask = ask.header(name, &value);
        }
        ask.raw("application/json", body.into_bytes()).send().await
    }

    /// Sends the events that were not sent yet, in order.
    pub(crate) async fn deliver(&self, site: &Site) {
        for event in self.take_events() {
            self.send(site, &event).await.is(200);
        }
    }
}
