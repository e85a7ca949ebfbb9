//! Paces the API requests of a form that makes many, to stay within the rate limit for staff.

use std::time::Duration;

use backon::{ConstantBuilder, Retryable as _};
use firstcome_api_types::code::Code;

use crate::error::PageError;

/// The pause between two API requests of a form that makes many. Staff may make 20 requests per second
/// by default, and some must be left for loading the next page.
const PACE: Duration = Duration::from_millis(50);

/// Sleeps between two requests of a series, to stay within the rate limit.
pub(super) async fn pause() {
    tokio::time::sleep(PACE).await;
}

/// Calls `send` again after a pause for as long as it is rate limited, and returns the first other
/// result. Only the page's timeout limits the attempts.
pub(super) async fn retry<T, F>(send: impl Fn() -> F) -> Result<T, PageError>
where
    F: Future<Output = Result<T, PageError>>,
{
    send.retry(ConstantBuilder::new().with_delay(4 * PACE).without_max_times())
        .when(|error| matches!(error, PageError::Refused(it) if it.code == Code::RateLimited))
        .await
}
