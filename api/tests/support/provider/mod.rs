//! Runs a stand-in from `firstcome_stand_ins` on loopback, under the control of a test.
//!
//! This file has the controls: faults, gates, rate limits, the clock and webhooks. `faults` applies
//! them to each request.

mod faults;

use std::collections::BTreeMap;
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::Arc;
use std::time::Instant;

use firstcome_services::payment::PaymentOptions;
use firstcome_stand_ins::{Account, Response, serve};
pub(crate) use firstcome_stand_ins::{Books, Operation, Request, stripe, toss};
use parking_lot::Mutex;
use serde_json::Value;
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

use self::stripe::Stripe;
use self::toss::Toss;
use crate::site::{Reply, Site};

/// What goes wrong with one call.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Fault {
    /// The reply takes this many ms.
    Delay(u64),
    /// The connection breaks before the request is executed.
    DropBefore,
    /// The connection breaks after the request is executed.
    DropAfter,
    /// The connection breaks, and the request is executed this many ms later.
    Late(u64),
    /// A 500 without executing the request. A retry with the same key gets the 500 again.
    FailBefore,
    /// A 500 after executing the request. A retry with the same key gets the 500 again.
    FailAfter,
    /// A 429 response.
    TooMany,
    /// The reply is cut off.
    Malformed,
    /// The provider captures one unit of currency more than requested.
    WrongAmount,
    /// The card is declined.
    Decline,
    /// Refuses the request with this status and error code, without executing it. A retry with the
    /// same key gets the same response, except for 409, 429 and 503, which providers do not store.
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

/// A payment id (empty for any payment), an operation, and the call's index from 0.
type ScriptKey = (String, Operation, usize);

/// A provider that listens on loopback.
pub(crate) struct Provider<B> {
    pub(crate) url: String,
    state: Arc<Mutex<State<B>>>,
    _serving: JoinSet<()>,
    dir: TempDir,
}

struct State<B> {
    account: Account<B>,
    script: BTreeMap<ScriptKey, Fault>,
    /// The fault for every call that has no scripted fault.
    outage: Option<Fault>,
    counts: BTreeMap<(String, Operation), usize>,
    gates: BTreeMap<Operation, Arc<Semaphore>>,
    /// Requests a second for each kind of call.
    rate: Option<f64>,
    /// The rate limiter's remaining tokens for each operation, and when they were last updated.
    buckets: BTreeMap<Operation, (f64, Instant)>,
    seen: Vec<Seen>,
    exchanges: Vec<(Request, Response)>,
    /// Calls that were received and have not been executed yet.
    running: usize,
    /// How many events were sent as webhooks.
    delivered: usize,
}

impl Provider<Stripe> {
    pub(crate) async fn stripe() -> Self {
        let mut books = Stripe::default();
        // With short pages, a few payments are enough to test pagination.
        books.page_size_max = 2;
        Self::start(books).await
    }

    /// Settings of a shop that takes payments with this provider.
    pub(crate) fn options(&self) -> PaymentOptions {
        let mut options = PaymentOptions::default();
        let secrets = format!("whsec_next\n{}", stripe::WEBHOOK_SECRET);
        options.stripe.secret_file = self.secret_file("stripe.key", stripe::SECRET_KEY);
        stripe::CLIENT_KEY.clone_into(&mut options.stripe.client_key);
        options.stripe.webhook_secret_file = self.secret_file("webhook.key", &secrets);
        options.stripe.url = self.url.parse().unwrap();
        options
    }

    /// Authorizes a payment, as Stripe.js does once the buyer has entered a card.
    pub(crate) fn authorize(&self, client_secret: &str) {
        assert!(self.books(|books| books.authorize(stripe::intent_of(client_secret))));
    }
}

impl Provider<Toss> {
    pub(crate) async fn toss() -> Self {
        Self::start(Toss::default()).await
    }

    /// Settings of a shop that takes payments with this provider.
    pub(crate) fn options(&self) -> PaymentOptions {
        let mut options = PaymentOptions::default();
        options.toss.secret_file = self.secret_file("toss.key", toss::SECRET_KEY);
        toss::CLIENT_KEY.clone_into(&mut options.toss.client_key);
        options.toss.url = self.url.parse().unwrap();
        options
    }

    /// Starts a payment, as Toss's form does once the buyer has entered a card. Returns its key.
    pub(crate) fn authenticate(&self, order_id: &str, amount: i64) -> String {
        self.books(|books| books.authenticate(order_id, amount)).expect("a valid order id")
    }
}

impl<B: Books> Provider<B> {
    pub(crate) async fn start(books: B) -> Self {
        let state = Arc::new(Mutex::new(State {
            account: Account::new(books),
            script: BTreeMap::new(),
            outage: None,
            counts: BTreeMap::new(),
            gates: BTreeMap::new(),
            rate: None,
            buckets: BTreeMap::new(),
            seen: Vec::new(),
            exchanges: Vec::new(),
            running: 0,
            delivered: 0,
        }));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let mut serving = JoinSet::new();
        let shared = Arc::clone(&state);
        serving
            .spawn(serve(listener, move |request| faults::respond(Arc::clone(&shared), request)));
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
        self.state.lock().account.set_clock(move || node.log_time().get() / 1000);
    }

    /// Stops the clock at this many seconds since 1970.
    pub(crate) fn stop_clock(&self, now: i64) {
        self.state.lock().account.set_clock(move || now);
    }

    /// Injects `fault` into the `nth` call of `operation`, counting from 0.
    pub(crate) fn fails(&self, operation: Operation, nth: usize, fault: Fault) {
        self.fails_for("", operation, nth, fault);
    }

    /// Like `fails`, but counts only the calls about `payment`.
    pub(crate) fn fails_for(&self, payment: &str, operation: Operation, nth: usize, fault: Fault) {
        self.state.lock().script.insert((payment.to_owned(), operation, nth), fault);
    }

    /// Injects `fault` into every call that has no scripted fault.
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

    /// Runs `work` on the provider's state, to inspect it or to change it without the shop's
    /// knowledge.
    pub(crate) fn books<R>(&self, work: impl FnOnce(&mut B) -> R) -> R {
        work(self.state.lock().account.books())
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
        let delivered = state.delivered;
        let events = state.account.books().events()[delivered..].to_vec();
        state.delivered += events.len();
        events
    }

    /// Sends one event as a webhook.
    pub(crate) async fn send(&self, site: &Site, event: &Value) -> Reply {
        let body = event.to_string();
        let mut ask = site.post(&format!("/v1/webhooks/{}", self.books(|books| books.name())));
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
