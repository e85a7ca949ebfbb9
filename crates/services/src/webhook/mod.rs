//! Sends events as webhooks to the seller's own server, signed as specified by
//! <https://www.standardwebhooks.com>.
//!
//! `webhook-signature` is HMAC-SHA256 over `webhook-id`, `webhook-timestamp` and the body, once for each
//! secret that is valid. Only the response's status and `Retry-After` header are used. [`worker`]
//! decides which events are sent, and when.

pub(crate) mod alarm;
mod page;
pub(crate) mod signing;
mod worker;

use std::net::IpAddr;
use std::sync::OnceLock;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use firstcome_api_types::event::EventBody;
use firstcome_domain::event::EventPosition;
use firstcome_domain::id::EventId;
use firstcome_domain::journal::Journal;
use firstcome_domain::value::{Millis, WEBHOOKS_MAX};
use firstcome_domain::webhook::{Delivery, Webhook, WebhookProgress};
use firstcome_domain::{View, WebhookId};
use firstcome_secrets::keys::Keys;
use firstcome_secrets::seal::{WEBHOOK_SECRET_BYTES, open_webhook_secret};
use firstcome_storage::query::ReadView;
use http::header::{self, HeaderValue};
use http::{Method, Request, StatusCode};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Incoming;
use ipnet::IpNet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use tokio::time::Instant;
use tokio_rustls::TlsConnector;

use self::signing::SECRET_PREFIX;
pub use self::worker::WebhookWorker;
use crate::outbound::{self, ConnectError, Connection, WebUrl, is_public, retry_after};

/// The timeout for one event, from resolving the server's name to its response. Standard Webhooks
/// recommends 15 to 30 s, and the console waits 20 s for the result of a test.
pub const TIME_MAX: Duration = Duration::from_secs(15);
/// The largest response body that is read and discarded. Reading the body to its end lets the connection
/// be reused.
const REPLY_BYTES_MAX: usize = 16 << 10;
/// The timeout for reading the body of an endpoint's response.
const REPLY_TIME_MAX: Duration = Duration::from_secs(1);

/// Sends webhook events from this node, only to IP addresses that it is allowed to reach.
#[derive(Default)]
pub struct WebhookSender {
    /// The private networks in which webhook endpoints are allowed.
    private: Vec<IpNet>,
    /// The TLS connector, created on first use. It is `None` if there are no trusted certificate
    /// authorities.
    tls: OnceLock<Option<TlsConnector>>,
    attempts: Family<[(&'static str, &'static str); 1], Counter>,
}

impl std::fmt::Debug for WebhookSender {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("WebhookSender")
    }
}

/// A webhook message. Its id and body are the same in every delivery attempt.
pub struct Message {
    /// The value of the `webhook-id` header.
    pub id: EventId,
    body: Bytes,
}

impl Message {
    /// Serializes an event.
    pub fn new(id: EventId, event: &EventBody) -> Self {
        // Serialization cannot fail: an event holds only maps, lists, strings and numbers.
        Self { id, body: serde_json::to_vec(event).unwrap_or_default().into() }
    }
}

/// A webhook's URL, and the secrets that sign its messages.
pub struct Endpoint {
    url: WebUrl,
    secrets: Vec<[u8; WEBHOOK_SECRET_BYTES]>,
}

impl Endpoint {
    /// Builds a webhook's delivery target: its URL and decrypted signing secrets, including a
    /// previous secret that is still valid. Returns `None` if the current secret cannot be
    /// decrypted, or the URL is invalid.
    pub fn of(keys: &Keys, webhook: &Webhook, now: Millis) -> Option<Self> {
        let open = |sealed| open_webhook_secret(keys, webhook.id, sealed);
        let mut secrets = vec![open(&webhook.secret)?];
        let old = webhook.old_secret.as_ref().filter(|(_, until)| now < *until);
        secrets.extend(old.and_then(|(sealed, _)| open(sealed)));
        Some(Self { url: WebUrl::parse(&webhook.url)?, secrets })
    }
}

/// The result of an attempt to deliver a webhook message.
pub struct Attempt {
    /// How long the attempt took.
    pub took: Duration,
    /// The status of the response, if there was one.
    pub status: Option<StatusCode>,
    /// The error code that says why the delivery failed, or `None` if it succeeded.
    pub code: Option<&'static str>,
    /// The delay in the server's `Retry-After` header.
    pub retry_after: Option<Duration>,
}

impl WebhookSender {
    /// Creates a webhook sender that may reach these private networks as well as public addresses.
    pub fn new(private: Vec<IpNet>) -> Self {
        let sender = Self { private, ..Self::default() };
        for result in ["delivered", "failed"] {
            drop(sender.attempts.get_or_create(&[("result", result)]));
        }
        sender
    }

    /// Returns why a URL is not allowed for a webhook, or `None` if it passes the checks that need
    /// no DNS lookup.
    pub fn url_error(&self, url: &str) -> Option<&'static str> {
        let Some(parsed) = WebUrl::parse(url).filter(|_| !url.contains('#')) else {
            return Some("must be a URL such as https://shop.example/events, without a password");
        };
        if !parsed.is_encrypted && self.private.is_empty() {
            return Some("must begin with https://");
        }
        let is_refused = |address| !self.allows(&parsed, address);
        if parsed.address().is_some_and(is_refused) {
            Some(
                "is an address that nodes do not send to: see webhooks.private_networks in cluster.toml",
            )
        } else {
            None
        }
    }

    /// Returns whether requests for the URL may go to this IP address: one in a configured private
    /// network, or a public one over HTTPS.
    pub(crate) fn allows(&self, url: &WebUrl, address: IpAddr) -> bool {
        let address = address.to_canonical();
        self.private.iter().any(|network| network.contains(&address))
            || (url.is_encrypted && is_public(address))
    }

    /// Delivers a signed webhook message within a timeout, counts the attempt in the metrics, and
    /// returns its result. Reuses `connection` if it still works, and otherwise opens a new one.
    pub async fn send(
        &self,
        connection: &mut Option<Connection>,
        endpoint: &Endpoint,
        message: &Message,
    ) -> Attempt {
        let started = Instant::now();
        let sent = self.exchange(connection, endpoint, message);
        let sent = tokio::time::timeout(TIME_MAX, sent).await;
        let (status, retry_after, code) = match sent {
            Ok(Ok((status, _))) if status.is_success() => (Some(status), None, None),
            Ok(Ok((status, wait))) => (Some(status), wait, Some("status")),
            Ok(Err(error)) => (None, None, Some(code_of(&error))),
            Err(_) => (None, None, Some("timeout")),
        };
        let result = if code.is_none() { "delivered" } else { "failed" };
        self.attempts.get_or_create(&[("result", result)]).inc();
        Attempt { took: started.elapsed(), status, code, retry_after }
    }

    async fn exchange(
        &self,
        kept: &mut Option<Connection>,
        endpoint: &Endpoint,
        message: &Message,
    ) -> Result<(StatusCode, Option<Duration>), ConnectError> {
        let url = &endpoint.url;
        let mut sent = None;
        let mut connection = kept.take();
        if let Some(connection) = &mut connection {
            // The server may have closed the connection. Then the message is resent on a new one,
            // and its id lets the server detect a duplicate.
            sent = connection.send(url, request(endpoint, message)).await.ok();
        }
        let (response, connection) = if let Some(sent) = sent.zip(connection) {
            sent
        } else {
            let tls = self.tls.get_or_init(outbound::tls).as_ref();
            let allowed = |address| self.allows(url, address);
            let mut connection = Connection::open(url, tls, allowed).await?;
            (connection.send(url, request(endpoint, message)).await?, connection)
        };
        let status = response.status();
        let wait = retry_after(response.headers());
        if is_read(response.into_body()).await {
            *kept = Some(connection);
        }
        Ok((status, wait))
    }

    /// Registers the metrics for this node's webhook deliveries, and for the progress of all webhooks.
    pub fn register_metrics(&self, rows: &ReadView, now: Millis, registry: &mut Registry) {
        let help = "Attempts of this node to deliver events to webhooks";
        registry.register("webhook_attempts", help, self.attempts.clone());
        let enabled = Family::<_, Gauge>::default();
        let lags = Family::<_, Gauge<f64, AtomicU64>>::default();
        for webhook in View::rows::<Webhook>(rows, WebhookId::new(0), WEBHOOKS_MAX) {
            let Some(progress) = rows.get::<WebhookProgress>(webhook.id) else { continue };
            let next = rows.events(progress.after.revision, 2).items;
            let end = |entry: &Journal| EventPosition::end_of(entry.stamp.revision);
            let next = next.iter().find(|entry| progress.after < end(entry));
            let behind_ms = next.map_or(0, |entry| now.get().saturating_sub(entry.stamp.now.get()));
            let behind = Duration::from_millis(u64::try_from(behind_ms).unwrap_or(0));
            let labels = [("webhook", webhook.id.to_string())];
            enabled.get_or_create(&labels).set(webhook.disabled.is_none().into());
            lags.get_or_create(&labels).set(behind.as_secs_f64());
        }
        registry.register("webhook_enabled", "1 if the webhook is enabled", enabled);
        let help = "Age of the oldest event that was not yet delivered to the webhook";
        registry.register("webhook_lag_seconds", help, lags);
    }
}

/// Converts a delivery attempt to the record that the webhook's history stores.
pub fn delivery(event: EventId, place: EventPosition, at: Millis, attempt: &Attempt) -> Delivery {
    Delivery {
        event,
        place,
        at,
        took_ms: u32::try_from(attempt.took.as_millis()).unwrap_or(u32::MAX),
        status: attempt.status.map(|status| status.as_u16()),
        code: attempt.code.map(str::to_owned),
    }
}

/// Formats a webhook secret for its owner: the prefix followed by base64.
pub fn secret_text(secret: &[u8; WEBHOOK_SECRET_BYTES]) -> String {
    format!("{SECRET_PREFIX}{}", STANDARD.encode(secret))
}

fn request(endpoint: &Endpoint, message: &Message) -> Request<Full<Bytes>> {
    let mut request = Request::new(Full::new(message.body.clone()));
    *request.method_mut() = Method::POST;
    let headers = request.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    let secrets = endpoint.secrets.iter().map(<[u8; WEBHOOK_SECRET_BYTES]>::as_slice);
    headers.extend(signing::headers(secrets, message.id.to_string(), &message.body));
    request
}

/// Reads and discards a response body. Returns whether it ended within the size and time limits.
async fn is_read(body: Incoming) -> bool {
    let whole = Limited::new(body, REPLY_BYTES_MAX).collect();
    matches!(tokio::time::timeout(REPLY_TIME_MAX, whole).await, Ok(Ok(_)))
}

const fn code_of(error: &ConnectError) -> &'static str {
    match error {
        ConnectError::Resolve(_) => "name_unknown",
        ConnectError::NotAllowed(_) => "address_not_allowed",
        ConnectError::Connect(_) => "not_reachable",
        ConnectError::Tls(_) => "tls",
        ConnectError::Broken(_) => "connection_broken",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_delivery_timeout_is_15_to_30_seconds_as_standard_webhooks_recommends() {
        let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = WebUrl::parse(&format!("http://{}/", silent.local_addr().unwrap())).unwrap();
        let endpoint = Endpoint { url, secrets: Vec::new() };
        let message = Message { id: EventId::new(1), body: Bytes::new() };
        let sender = WebhookSender::new(vec!["127.0.0.1/32".parse().unwrap()]);
        let attempt = sender.send(&mut None, &endpoint, &message).await;
        assert_eq!(attempt.code, Some("timeout"));
        assert!((15..=30).contains(&attempt.took.as_secs()), "{:?}", attempt.took);
    }

    /// From the tests of the reference libraries: <https://github.com/standard-webhooks/standard-webhooks>.
    #[test]
    fn a_webhook_signature_matches_the_standard_webhooks_test_vector() {
        let secret = STANDARD.decode("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").unwrap();
        let body = br#"{"test": 2432232314}"#;
        let made = signing::signature(&secret, "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", body);
        assert_eq!(made, "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    }
}
