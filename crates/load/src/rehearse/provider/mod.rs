//! The stand-in for a payment provider: HTTP on loopback, with a delay, rate limits, idempotency
//! keys and webhooks.
//!
//! `stripe` and `toss` follow the providers' own documents, not our adapters, so a request that the
//! provider would refuse is refused here. `api` is what they have in common. No card is declined.

mod api;
pub(super) mod stripe;
pub(super) mod toss;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use bytes::Bytes;
use firstcome_api_types::payment::{CheckoutBody, Confirmation};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use serde::Serialize;
use tokio::net::TcpListener;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

pub(super) use self::api::Charge;

use self::api::{Api, Call, Refusal, Reply, route};
use super::meter::{Meter, Traffic};
use super::nodes::Nodes;
use super::plan::{Plan, Preset};

/// No request of an adapter is larger.
const BODY_BYTES_MAX: usize = 64 << 10;
/// Webhooks in flight.
const WEBHOOK_CONNECTIONS: usize = 32;
/// A webhook is retried for this long, which is less than its signature is good for.
const WEBHOOK_LIMIT: Duration = Duration::from_mins(4);
/// The provider has settled when nothing has happened for this long.
const QUIET: Duration = Duration::from_millis(500);
/// Pause between two checks for that, and after a failed accept.
const PAUSE: Duration = Duration::from_millis(50);

/// What the provider knows when the rehearsal is over.
#[derive(Clone, Default)]
pub(super) struct ProviderRecords {
    pub(super) charges: Vec<Charge>,
    /// Orders whose payment it refused.
    pub(super) declined: Vec<String>,
    /// Calls that no correct client makes, by what was wrong.
    pub(super) invalid_calls: BTreeMap<String, usize>,
    pub(super) webhooks: Webhooks,
}

#[derive(Clone, Copy, Default, Serialize)]
pub(super) struct Webhooks {
    pub(super) sent: usize,
    pub(super) accepted: usize,
    /// Answered with a client error, such as for a wrong signature.
    pub(super) refused: usize,
}

pub(super) struct Provider {
    api: RefCell<Box<dyn Api>>,
    meter: Meter,
    /// By idempotency key: the request, and its reply once there is one.
    replies: RefCell<HashMap<String, (Bytes, Option<Reply>)>>,
    invalid_calls: RefCell<BTreeMap<String, usize>>,
    nodes: Nodes,
    webhooks: RefCell<Webhooks>,
    active_at: Cell<Instant>,
}

impl Provider {
    /// Serves until the rehearsal ends, and sends its webhooks to `nodes` in turn.
    pub(super) fn start(plan: &Plan, socket: TcpListener, nodes: &[String]) -> Rc<Self> {
        let provider = Rc::new(Self {
            api: RefCell::new(match plan.preset {
                Preset::Stripe => Box::new(stripe::Stripe::default()),
                Preset::Toss => Box::new(toss::Toss::default()),
            }),
            meter: Meter::new(plan.provider),
            replies: RefCell::default(),
            invalid_calls: RefCell::default(),
            nodes: Nodes::new(nodes, WEBHOOK_CONNECTIONS),
            webhooks: RefCell::default(),
            active_at: Cell::new(Instant::now()),
        });
        spawn_local(Rc::clone(&provider).accept(socket));
        provider
    }

    /// Does what the buyer's browser does at the provider, and returns the body of the confirmation.
    pub(super) fn authorize(
        self: &Rc<Self>,
        order: &str,
        amount: i64,
        checkout: &CheckoutBody,
    ) -> Result<Confirmation, String> {
        let confirmation = self.api.borrow_mut().authorize(order, amount, checkout);
        self.send_webhooks();
        confirmation
    }

    /// Waits until all webhooks are answered and no more calls come, for `limit` at most.
    pub(super) async fn settle(&self, limit: Duration) {
        let deadline = Instant::now() + limit;
        while Instant::now() < deadline {
            let Webhooks { sent, accepted, refused } = *self.webhooks.borrow();
            let is_quiet = self.meter.is_idle() && self.active_at.get().elapsed() >= QUIET;
            if is_quiet && sent == accepted + refused {
                return;
            }
            sleep(PAUSE).await;
        }
    }

    pub(super) fn books(&self) -> ProviderRecords {
        let api = self.api.borrow();
        ProviderRecords {
            charges: api.charges(),
            declined: api.declined(),
            invalid_calls: self.invalid_calls.borrow().clone(),
            webhooks: *self.webhooks.borrow(),
        }
    }

    pub(super) fn traffic(&self) -> Traffic {
        self.meter.traffic()
    }

    async fn accept(self: Rc<Self>, socket: TcpListener) {
        loop {
            let Ok((stream, _)) = socket.accept().await else {
                sleep(PAUSE).await;
                continue;
            };
            let provider = Rc::clone(&self);
            let service = service_fn(move |request| Rc::clone(&provider).serve(request));
            spawn_local(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
        }
    }

    async fn serve(
        self: Rc<Self>,
        request: http::Request<Incoming>,
    ) -> anyhow::Result<http::Response<Full<Bytes>>> {
        let (head, body) = request.into_parts();
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await.ok().context("no body")?;
        // A task of its own, because a provider finishes a call whose client has hung up.
        let reply = spawn_local(async move {
            let reply = self.answer(&head, body.to_bytes()).await;
            if let Some(wrong) = &reply.invalid {
                *self.invalid_calls.borrow_mut().entry(wrong.clone()).or_default() += 1;
            }
            self.active_at.set(Instant::now());
            reply
        })
        .await?;
        let response = http::Response::builder().status(reply.status);
        let response = response.header("content-type", "application/json");
        Ok(response.body(Full::from(reply.body.to_string()))?)
    }

    async fn answer(self: &Rc<Self>, head: &http::request::Parts, body: Bytes) -> Reply {
        let refuse = |refusal| self.api.borrow().refuse(refusal);
        let header = |name| head.headers.get(name).and_then(|value| value.to_str().ok());
        if header("authorization") != Some(&self.api.borrow().authorization()) {
            return refuse(Refusal::WrongKey).invalid("a wrong secret key");
        }
        let target = format!("{} {}", head.method, head.uri.path());
        let endpoints = self.api.borrow().endpoints();
        let Some((endpoint, id)) = route(endpoints, &target) else {
            return refuse(Refusal::NoSuchEndpoint).invalid(&format!("no endpoint {target}"));
        };
        let Ok(_in_flight) = self.meter.admit(endpoint) else {
            return refuse(Refusal::RateLimited);
        };
        let key = header("idempotency-key").filter(|_| head.method == http::Method::POST);
        let request = Bytes::from([target.as_bytes(), &body].concat());
        let earlier = key.and_then(|key| self.replies.borrow().get(key).cloned());
        if let (Some(key), None) = (key, &earlier) {
            self.replies.borrow_mut().insert(key.to_owned(), (request.clone(), None));
        }
        // The call takes effect halfway, so a webhook can overtake the reply.
        sleep(self.meter.speed.delay / 2).await;
        let reply = match earlier {
            Some((first, _)) if first != request => {
                refuse(Refusal::KeyReused).invalid("one idempotency key for two requests")
            }
            Some((_, reply)) => reply.unwrap_or_else(|| refuse(Refusal::KeyInUse)),
            None => {
                let call =
                    Call { endpoint, id, query: head.uri.query().unwrap_or(""), body: &body };
                let reply = self.api.borrow_mut().execute(&call);
                if let Some(key) = key {
                    self.replies
                        .borrow_mut()
                        .insert(key.to_owned(), (request, Some(reply.clone())));
                }
                self.send_webhooks();
                reply
            }
        };
        sleep(self.meter.speed.delay / 2).await;
        reply
    }

    fn send_webhooks(self: &Rc<Self>) {
        for webhook in self.api.borrow_mut().take_webhooks() {
            let (provider, turn) = (Rc::clone(self), self.webhooks.borrow().sent);
            self.webhooks.borrow_mut().sent += 1;
            spawn_local(async move {
                match timeout(WEBHOOK_LIMIT, provider.nodes.post(turn, &webhook, |_| ())).await {
                    Ok(response) if response.status < 300 => {
                        provider.webhooks.borrow_mut().accepted += 1;
                    }
                    Ok(_) => provider.webhooks.borrow_mut().refused += 1,
                    Err(_) => {}
                }
                provider.active_at.set(Instant::now());
            });
        }
    }
}
