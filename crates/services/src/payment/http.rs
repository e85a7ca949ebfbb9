//! The HTTP client for payment providers. Each request uses a new connection, and redirects are not
//! followed.
//!
//! Because connections are not reused, a failure shows clearly whether the request never left this node,
//! and is safe to repeat, or may have been acted on. Read-only requests are retried by [`with_retries`].

use std::sync::Arc;
use std::time::Duration;

use backon::Retryable as _;
use bytes::Bytes;
use http::{HeaderMap, Method, Request, StatusCode, header};
use http_body_util::{BodyExt as _, Full, Limited};
use serde::de::DeserializeOwned;
use tokio_rustls::TlsConnector;

use super::explanation;
use super::gateway::{CallError, Failure};
use super::incidents::{KEY, Notes, REPLY};
use super::limiter::Permit;
use super::options::{PaymentSetupError, ProviderUrl};
use crate::outbound::breaker::wait_ms;
use crate::outbound::{self, ConnectError, Connection, WebUrl};
use crate::webhook::WebhookSender;

/// The timeout from name resolution to the end of the TLS handshake.
const CONNECT_TIME: Duration = Duration::from_secs(3);
/// The most attempts at a read-only request.
const ASKED_MAX: u32 = 4;
/// The longest pause between two attempts, whatever the provider asks for.
const PAUSE_MAX: Duration = Duration::from_mins(1);
/// The size limit of a provider's reply. A typical reply is a few KiB, and a page of a list is about a
/// hundred times that. Data that other systems store in the same provider account can make it larger
/// still.
const REPLY_BYTES_MAX: usize = 8 << 20;

/// Talks to the API of one provider.
pub(super) struct HttpClient {
    url: WebUrl,
    /// The TLS connector, or `None` if no trusted certificate authorities were found.
    tls: Option<TlsConnector>,
    /// The headers that are sent with every request.
    headers: HeaderMap,
    /// The webhook sender whose rules decide which IP addresses this client may connect to. `None`
    /// allows any address.
    policy: Option<Arc<WebhookSender>>,
    pub(super) notes: Notes,
}

/// An HTTP request to a payment provider.
pub(super) struct Outgoing<'a> {
    /// The name of the endpoint whose rate limit this request counts against.
    pub(super) endpoint: &'static str,
    method: Method,
    path: &'a str,
    key: Option<&'a str>,
    headers: Option<HeaderMap>,
    content: Content,
    is_wanted: Option<&'a (dyn Fn() -> bool + Sync)>,
}

impl<'a> Outgoing<'a> {
    pub(super) const fn get(endpoint: &'static str, path: &'a str) -> Self {
        Self {
            endpoint,
            method: Method::GET,
            path,
            key: None,
            headers: None,
            content: Content::Nothing,
            is_wanted: None,
        }
    }

    pub(super) const fn post(endpoint: &'static str, path: &'a str, content: Content) -> Self {
        Self {
            endpoint,
            method: Method::POST,
            path,
            key: None,
            headers: None,
            content,
            is_wanted: None,
        }
    }

    /// Sets extra headers for the request, replacing any that an earlier call has set.
    pub(super) fn with(self, headers: HeaderMap) -> Self {
        Self { headers: Some(headers), ..self }
    }

    /// Adds an idempotency key, so that the provider acts on the request once however often it is
    /// sent.
    pub(super) fn keyed(self, key: &'a str) -> Self {
        Self { key: Some(key), ..self }
    }

    /// Sends the request only if `is_wanted` still holds after the rate limiter's wait, which may
    /// take seconds.
    pub(super) fn only_if(self, is_wanted: &'a (dyn Fn() -> bool + Sync)) -> Self {
        Self { is_wanted: Some(is_wanted), ..self }
    }
}

/// The body of a request.
pub(super) enum Content {
    Nothing,
    Json(serde_json::Value),
    Form(String),
}

/// A payment provider's HTTP response, with its whole body.
pub(super) struct Reply {
    pub(super) status: StatusCode,
    pub(super) retry_after: Option<Duration>,
    /// Where a redirect leads.
    pub(super) location: Option<String>,
    pub(super) body: Bytes,
    /// Whether the request had an idempotency key.
    was_keyed: bool,
}

impl Reply {
    /// Returns the error for a server-side failure with an unknown outcome. If the request carried an
    /// idempotency key, the code is `server_error`, and the retry uses a new key. Otherwise the code is
    /// `provider_error`, and the retry keeps the current key, because an earlier request with that key
    /// may still be running.
    pub(super) const fn failure(&self) -> CallError {
        unknown(if self.was_keyed { "server_error" } else { "provider_error" })
    }

    /// Returns the error code for a temporary refusal. The code differs if the request had an
    /// idempotency key, because the retry then needs a new key.
    pub(super) const fn code_of_temporary_error(&self) -> &'static str {
        if self.was_keyed { "temporary_error" } else { "provider_error" }
    }
}

const fn not_sent(code: &'static str) -> CallError {
    CallError { code, kind: Failure::NotSent }
}

const fn unknown(code: &'static str) -> CallError {
    CallError { code, kind: Failure::Unknown }
}

/// Runs the read-only request `ask`, and retries temporary failures with backoff, for at most
/// `ASKED_MAX` attempts. A refusal or a configuration error is returned at once.
pub(super) async fn with_retries<T, A>(ask: impl Fn() -> A) -> Result<T, CallError>
where
    A: Future<Output = Result<T, CallError>>,
{
    let pauses = (1..ASKED_MAX).map(|asked| Duration::from_millis(wait_ms(asked).unsigned_abs()));
    ask.retry(pauses)
        .when(|error| !matches!(error.kind, Failure::Refused | Failure::Misconfigured))
        .adjust(|error, pause| match (error.kind, pause) {
            (Failure::Busy(Some(asked)), Some(_)) => Some(asked.min(PAUSE_MAX)),
            _ => pause,
        })
        .await
}

impl HttpClient {
    /// Creates a client that sends these headers with every request. Fails for an HTTPS URL if no
    /// certificate authorities are known.
    pub(super) fn new(url: &ProviderUrl, headers: HeaderMap) -> Result<Self, PaymentSetupError> {
        Self::at(&url.0, headers)
    }

    /// Restricts the client to the IP addresses that `policy` allows for webhooks.
    pub(super) fn within(self, policy: WebhookSender) -> Self {
        Self { policy: Some(policy.into()), ..self }
    }

    /// Creates a client for the server of `url` that sends these headers with every request. Fails
    /// for an HTTPS URL if no certificate authorities are known.
    pub(super) fn at(url: &WebUrl, mut headers: HeaderMap) -> Result<Self, PaymentSetupError> {
        headers.values_mut().for_each(|value| value.set_sensitive(true));
        let tls = outbound::tls();
        if url.is_encrypted && tls.is_none() {
            return Err(PaymentSetupError::NoAuthorities);
        }
        Ok(Self { url: url.clone(), tls, headers, policy: None, notes: Notes::default() })
    }

    pub(super) const fn url(&self) -> &WebUrl {
        &self.url
    }

    /// Returns a client for another URL, with the same address restrictions but without
    /// credentials. Its failures are not reported as incidents.
    pub(super) fn anonymous_at(&self, url: &WebUrl) -> Self {
        let tls = self.tls.clone();
        let policy = self.policy.clone();
        Self { url: url.clone(), tls, headers: HeaderMap::new(), policy, notes: Notes::default() }
    }

    /// Waits for the rate limiter, then sends a request to the provider. A 429 is an error, and any
    /// other status is returned as a reply. A 429 or a 503 lowers the endpoint's request rate. Successes
    /// and a rejected API key are noted for the alarms about this provider, and the provider's error
    /// message, if any, is saved in `permit`.
    pub(super) async fn send(
        &self,
        permit: &Permit<'_>,
        outgoing: Outgoing<'_>,
    ) -> Result<Reply, CallError> {
        let endpoint = outgoing.endpoint;
        let url = self.url.with_path(outgoing.path);
        let was_keyed = outgoing.key.is_some();
        let is_wanted = outgoing.is_wanted;
        let request = self.request(outgoing).map_err(|_| not_sent("request_invalid"))?;
        permit.set_explanation(None);
        permit.turn(endpoint).await;
        if is_wanted.is_some_and(|is_wanted| !is_wanted()) {
            return Err(CallError { code: "hold_ending", kind: Failure::Busy(None) });
        }
        let allowed = |address| self.policy.as_ref().is_none_or(|it| it.allows(&url, address));
        let connecting = Connection::open(&url, self.tls.as_ref(), allowed);
        let connected = tokio::time::timeout(CONNECT_TIME, connecting).await;
        let connected = connected.map_err(|_| not_sent("connect_timeout"))?;
        let mut connection = connected.map_err(|error| match error {
            ConnectError::Tls(_) => not_sent("tls_failed"),
            _ => not_sent("connect_failed"),
        })?;
        let exchange = async {
            let response = connection.send(&url, request).await.map_err(|_| unknown("no_reply"))?;
            let (head, body) = response.into_parts();
            let body = Limited::new(body, REPLY_BYTES_MAX).collect().await;
            Ok(Reply {
                status: head.status,
                retry_after: outbound::retry_after(&head.headers),
                location: head
                    .headers
                    .get(header::LOCATION)
                    .and_then(|it| it.to_str().ok())
                    .map(Into::into),
                body: body.map_err(|_| unknown("reply_incomplete"))?.to_bytes(),
                was_keyed,
            })
        };
        let reply = tokio::time::timeout(permit.response_timeout(), exchange).await;
        let reply = reply.unwrap_or(Err(unknown("timeout")))?;
        if !reply.status.is_success() {
            let body = serde_json::from_slice(&reply.body).unwrap_or_default();
            permit.set_explanation(explanation::of(&body));
        }
        if matches!(reply.status, StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE) {
            permit.slow_down(endpoint, reply.retry_after);
        }
        if reply.status == StatusCode::TOO_MANY_REQUESTS {
            return Err(CallError { code: "busy", kind: Failure::Busy(reply.retry_after) });
        }
        match reply.status.as_u16() {
            200 | 201 => {
                self.notes.worked(KEY);
                self.notes.worked(endpoint);
            }
            401 => self.notes.refused(KEY, "secret_key_refused", permit),
            400.. => {}
            other => self.notes.failed(REPLY, &format!("http_{other}")),
        }
        Ok(reply)
    }

    /// Parses a reply's JSON body, and notes the success or failure for the provider's incident
    /// reports.
    pub(super) fn json<T: DeserializeOwned>(&self, reply: &Reply) -> Result<T, CallError> {
        serde_json::from_slice(&reply.body).inspect(|_| self.notes.worked(REPLY)).map_err(|_| {
            self.notes.failed(REPLY, &format!("http_{}", reply.status.as_u16()));
            unknown("reply_unreadable")
        })
    }

    fn request(&self, outgoing: Outgoing<'_>) -> Result<Request<Full<Bytes>>, http::Error> {
        let Outgoing { method, key, headers, content, .. } = outgoing;
        let mut request =
            Request::builder().method(method).header(header::ACCEPT, "application/json");
        for (name, value) in self.headers.iter().chain(headers.iter().flatten()) {
            request = request.header(name, value);
        }
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        let (media, body) = match content {
            Content::Nothing => return request.body(Full::default()),
            Content::Json(value) => ("application/json", value.to_string()),
            Content::Form(text) => ("application/x-www-form-urlencoded", text),
        };
        request.header(header::CONTENT_TYPE, media).body(Full::from(body))
    }
}
