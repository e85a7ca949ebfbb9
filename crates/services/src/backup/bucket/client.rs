//! Requests to S3, with the retries of AWS's own SDKs. `rusty_s3` signs them, [`crate::outbound`] sends
//! them.
//!
//! Signed URLs are credentials, so no error contains one.

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use http::{Request, Response, StatusCode, header};
use http_body_util::{BodyExt as _, Full, Limited};
use parking_lot::Mutex;
use rusty_s3::S3Action;
use tokio_rustls::TlsConnector;

use super::xml;
use crate::outbound::{self, Connection, WebUrl};

/// More than a page of a list, a file of the log archive, or one range of a backup.
const REPLY_BYTES_MAX: usize = 64 << 20;
/// Enough for one part at 1 Mbit/s.
const REQUEST_TIME: Duration = Duration::from_mins(3);
/// How long an impatient client waits, besides the time for sending its body at about 1 Mbit/s.
const SHORT_REQUEST_TIME: Duration = Duration::from_secs(10);
const SLOWEST_BYTES_PER_MS: u64 = 100;
/// A connection that was idle for longer is not used again, because a firewall may have dropped it.
const IDLE_TIME: Duration = Duration::from_secs(5);
/// Each attempt is signed anew; this allows for a clock that is behind.
const SIGNATURE_LIFE: Duration = Duration::from_mins(15);
/// The same number of attempts as botocore makes.
pub(super) const ATTEMPTS_MAX: u32 = 5;
/// The longest pause before the first retry. It doubles with each further one.
const BACKOFF: Duration = Duration::from_millis(if cfg!(test) { 1 } else { 2000 });
/// Errors that botocore retries although their status may be 4xx. `BadDigest` means that a part was
/// damaged on its way.
const TRANSIENT_CODES: [&str; 8] = [
    "BadDigest",
    "PriorRequestNotComplete",
    "RequestLimitExceeded",
    "RequestThrottled",
    "RequestTimeout",
    "SlowDown",
    "Throttling",
    "ThrottlingException",
];

type Failure = Box<dyn std::error::Error + Send + Sync>;

#[derive(Clone)]
pub(super) struct Client {
    tls: Option<TlsConnector>,
    is_patient: bool,
    /// The connection of the latest request, and when that ended. Reusing it saves the handshakes.
    idle: Arc<Mutex<Option<(Connection, Instant)>>>,
}

impl Client {
    pub(super) fn new() -> Self {
        Self { tls: outbound::tls(), is_patient: true, idle: Arc::default() }
    }

    /// Returns a client that retries nothing and gives up soon, for callers that somebody waits for.
    pub(super) fn impatient(&self) -> Self {
        Self { is_patient: false, ..self.clone() }
    }

    /// Sends an S3 request, and returns what `read` extracts from the response. Retries temporary
    /// failures with backoff, up to a limit. It also retries if `read` returns `None`, because S3
    /// may send status 200 and then an error or nothing.
    pub(super) async fn send<'a, A: S3Action<'a>, T>(
        &self,
        mut action: A,
        body: impl Into<Bytes>,
        read: impl Fn(&Response<Bytes>) -> Option<T>,
    ) -> io::Result<T> {
        let (body, mut attempts) = (body.into(), 0);
        let (attempts_max, time) = if self.is_patient {
            (ATTEMPTS_MAX, REQUEST_TIME)
        } else {
            (
                1,
                SHORT_REQUEST_TIME
                    + Duration::from_millis(body.len() as u64 / SLOWEST_BYTES_PER_MS),
            )
        };
        loop {
            let (url, request) = request(&mut action, body.clone())?;
            let error = match tokio::time::timeout(time, self.exchange(&url, request)).await {
                Ok(Ok(reply)) if reply.status().is_success() => match read(&reply) {
                    Some(result) => return Ok(result),
                    None => refusal(&reply),
                },
                Ok(Ok(reply)) if is_transient(&reply) => refusal(&reply),
                Ok(Ok(reply)) => return Err(refusal(&reply)),
                Ok(Err(error)) => io::Error::other(error),
                Err(_) => io::Error::new(io::ErrorKind::TimedOut, "the server does not respond"),
            };
            attempts += 1;
            if attempts == attempts_max {
                return Err(error);
            }
            tracing::debug!(%error, attempts, "a request to S3 is retried");
            tokio::time::sleep(backoff(attempts)).await;
        }
    }

    /// Sends a request on the idle connection, or on a new one if that fails. The server may have
    /// closed it, and every request to S3 can be repeated.
    async fn exchange(
        &self,
        url: &WebUrl,
        request: Request<Full<Bytes>>,
    ) -> Result<Response<Bytes>, Failure> {
        let idle = self.idle.lock().take().filter(|(_, since)| since.elapsed() < IDLE_TIME);
        if let Some((connection, _)) = idle
            && let Ok(reply) = self.exchange_on(connection, url, request.clone()).await
        {
            return Ok(reply);
        }
        // The operator configured the address, so any address is allowed.
        let connection = Connection::open(url, self.tls.as_ref(), |_| true).await?;
        self.exchange_on(connection, url, request).await
    }

    async fn exchange_on(
        &self,
        mut connection: Connection,
        url: &WebUrl,
        request: Request<Full<Bytes>>,
    ) -> Result<Response<Bytes>, Failure> {
        let (head, body) = connection.send(url, request).await?.into_parts();
        let body = Limited::new(body, REPLY_BYTES_MAX).collect().await?.to_bytes();
        *self.idle.lock() = Some((connection, Instant::now()));
        Ok(Response::from_parts(head, body))
    }
}

/// Returns the body of a response as text, which is empty unless it is UTF-8.
pub(super) fn text(reply: &Response<Bytes>) -> &str {
    str::from_utf8(reply.body()).unwrap_or_default()
}

/// Builds the presigned URL and the HTTP request for an S3 action.
fn request<'a, A: S3Action<'a>>(
    action: &mut A,
    body: Bytes,
) -> io::Result<(WebUrl, Request<Full<Bytes>>)> {
    let url = WebUrl::parse(action.sign(SIGNATURE_LIFE).as_str());
    let url = url.ok_or_else(|| io::Error::other("backup.s3.url is not usable"))?;
    let mut request =
        Request::builder().method(A::METHOD.to_str()).header(header::CONTENT_LENGTH, body.len());
    for (name, value) in action.headers_mut().iter() {
        request = request.header(name, value);
    }
    Ok((url, request.body(Full::new(body)).map_err(io::Error::other)?))
}

/// The pause after this many attempts, with jitter.
fn backoff(attempts: u32) -> Duration {
    (BACKOFF * (1 << (attempts - 1))).mul_f64(rand::random_range(0.5..=1.0))
}

fn is_transient(reply: &Response<Bytes>) -> bool {
    let status = reply.status();
    (status.is_server_error() && status != StatusCode::NOT_IMPLEMENTED)
        || [StatusCode::REQUEST_TIMEOUT, StatusCode::TOO_MANY_REQUESTS].contains(&status)
        || xml::error_code(text(reply)).is_some_and(|code| TRANSIENT_CODES.contains(&&*code))
}

/// Converts a failed S3 response to an error with only its status and error code, because the body
/// may repeat the signature.
fn refusal(reply: &Response<Bytes>) -> io::Error {
    let otherwise = if reply.status().is_success() { "no usable result" } else { "no error code" };
    let code = xml::error_code(text(reply)).unwrap_or_else(|| otherwise.to_owned());
    let kind = match reply.status() {
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => io::ErrorKind::PermissionDenied,
        StatusCode::NOT_FOUND => io::ErrorKind::NotFound,
        StatusCode::RANGE_NOT_SATISFIABLE => io::ErrorKind::UnexpectedEof,
        _ => io::ErrorKind::Other,
    };
    io::Error::new(kind, format!("the server answered {} ({code})", reply.status()))
}
