//! Requests to S3, with the retries of AWS's own SDKs. `rusty_s3` signs them, [`crate::outbound`] sends
//! them.
//!
//! Signed URLs are credentials, so no error contains one.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response, StatusCode, header};
use http_body_util::{BodyExt as _, Full, Limited};
use rusty_s3::S3Action;
use tokio_rustls::TlsConnector;

use crate::outbound::{self, Connection, WebUrl};

/// A page of a list has 1000 keys of at most 1 KiB.
const REPLY_BYTES_MAX: usize = 4 << 20;
/// Enough for one part at 1 Mbit/s.
const REQUEST_TIME: Duration = Duration::from_mins(3);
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

pub(super) struct Client {
    tls: Option<TlsConnector>,
    attempts_max: u32,
}

impl Client {
    pub(super) fn new() -> Self {
        Self { tls: outbound::tls(), attempts_max: ATTEMPTS_MAX }
    }

    pub(super) fn without_retries() -> Self {
        Self { attempts_max: 1, ..Self::new() }
    }

    /// Sends an S3 request, and returns what `read` extracts from the response. Retries temporary
    /// failures with backoff, up to a limit. It also retries if `read` returns `None`, because S3
    /// may send status 200 and then an error or nothing.
    pub(super) async fn send<'a, A: S3Action<'a>, T>(
        &self,
        mut action: A,
        body: impl Into<Bytes>,
        read: impl Fn(&Response<String>) -> Option<T>,
    ) -> io::Result<T> {
        let (body, mut attempts) = (body.into(), 0);
        loop {
            let (url, request) = request(&mut action, body.clone())?;
            let attempt = tokio::time::timeout(REQUEST_TIME, self.exchange(&url, request));
            let error = match attempt.await {
                Ok(Ok(reply)) if reply.status().is_success() => match read(&reply) {
                    Some(result) => return Ok(result),
                    None => refusal(&reply),
                },
                Ok(Ok(reply)) if is_transient(&reply) => refusal(&reply),
                Ok(Ok(reply)) => return Err(refusal(&reply)),
                Ok(Err(error)) => io::Error::other(error),
                Err(timeout) => timeout.into(),
            };
            attempts += 1;
            if attempts == self.attempts_max {
                return Err(error);
            }
            tracing::debug!(%error, attempts, "a request to S3 is retried");
            tokio::time::sleep(backoff(attempts)).await;
        }
    }

    async fn exchange(
        &self,
        url: &WebUrl,
        request: Request<Full<Bytes>>,
    ) -> Result<Response<String>, Box<dyn std::error::Error + Send + Sync>> {
        // The operator configured the address, so any address is allowed.
        let mut connection = Connection::open(url, self.tls.as_ref(), |_| true).await?;
        let (head, body) = connection.send(url, request).await?.into_parts();
        let body = Limited::new(body, REPLY_BYTES_MAX).collect().await?.to_bytes();
        Ok(Response::from_parts(head, String::from_utf8_lossy(&body).into_owned()))
    }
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

fn is_transient(reply: &Response<String>) -> bool {
    let status = reply.status();
    (status.is_server_error() && status != StatusCode::NOT_IMPLEMENTED)
        || [StatusCode::REQUEST_TIMEOUT, StatusCode::TOO_MANY_REQUESTS].contains(&status)
        || error_code(reply).is_some_and(|code| TRANSIENT_CODES.contains(&code))
}

/// Converts a failed S3 response to an error with only its status and error code, because the body
/// may repeat the signature.
fn refusal(reply: &Response<String>) -> io::Error {
    let otherwise = if reply.status().is_success() { "no usable result" } else { "no error code" };
    let code = error_code(reply).unwrap_or(otherwise);
    io::Error::other(format!("the server answered {} ({code})", reply.status()))
}

fn error_code(reply: &Response<String>) -> Option<&str> {
    Some(reply.body().split_once("<Code>")?.1.split_once('<')?.0)
}
