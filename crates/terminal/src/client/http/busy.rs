//! Retries reads that a busy node has refused. Under heavy load, a node refuses reads that carry no
//! access token, and its `Retry-After` header says when to try again.

use std::time::{Duration, Instant};

use firstcome_api_types::operation::Call;
use http::StatusCode;
use http::header::RETRY_AFTER;
use hyper::body::Incoming;

use super::Client;
use crate::session::StoredSession;

impl Client {
    /// Makes the client wait and repeat a read that is answered with 429 or 503 and `Retry-After`.
    #[must_use]
    pub fn with_busy_retries(self) -> Self {
        Self { retries_when_busy: true, ..self }
    }

    /// Sends a request with failover. If a busy node refuses a read and `retries_when_busy` is set,
    /// waits as long as `Retry-After` says and tries again, provided that the wait ends within the
    /// client's timeout. Returns the last response.
    pub(super) async fn send_with_busy_retries(
        &self,
        request: &Call,
        token: Option<&str>,
        of: Option<&StoredSession>,
    ) -> anyhow::Result<http::Response<Incoming>> {
        let began = Instant::now();
        let may_repeat = self.retries_when_busy && !request.is_write();
        loop {
            let response = self.send_with_failover(request, token, of).await?;
            let time_left = self.limit.saturating_sub(began.elapsed());
            match retry_after(&response) {
                Some(pause) if may_repeat && pause < time_left => tokio::time::sleep(pause).await,
                _ => return Ok(response),
            }
        }
    }
}

/// Returns the pause that a 429 or 503 asks for, but at least a second. Returns `None` for any other
/// status, or if `Retry-After` is not a number of seconds.
fn retry_after(response: &http::Response<Incoming>) -> Option<Duration> {
    let seconds: u64 = response.headers().get(RETRY_AFTER)?.to_str().ok()?.parse().ok()?;
    matches!(response.status(), StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE)
        .then(|| Duration::from_secs(seconds.max(1)))
}
