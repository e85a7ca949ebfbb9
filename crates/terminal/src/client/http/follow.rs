//! Retries the reads of a long-running command, so that it survives a node's restart or an election.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use firstcome_api_types::operation::Call;
use http::StatusCode;

use super::{Client, Response};
use crate::exit::ExitError;

const RETRY_PAUSE: Duration = Duration::from_millis(250);

impl Client {
    /// Sends a read, and repeats it on the next node after a timeout, a broken connection, a 429 or a 5xx.
    ///
    /// It gives up once every node has been tried and `--timeout` has passed since the first failure. Any
    /// other error, such as an expired position or an ended session, is returned at once.
    pub async fn read_with_retries(&self, read: impl Into<Call>) -> anyhow::Result<Response> {
        let read = read.into();
        let mut first_failure = None;
        let mut attempts = 0;
        loop {
            let error = match self.send(read.clone()).await {
                Ok(response) if response.status.is_success() => return Ok(response),
                Ok(response) if is_temporary(response.status) => response.refusal().into(),
                Ok(response) => return Err(response.refusal().into()),
                Err(error) if error.is::<ExitError>() => error,
                Err(error) => return Err(error),
            };
            attempts += 1;
            let failing_for = first_failure.get_or_insert_with(Instant::now).elapsed();
            if failing_for >= self.limit && attempts >= self.nodes.len() {
                return Err(error);
            }
            let next = (self.current.load(Ordering::Relaxed) + 1) % self.nodes.len();
            self.current.store(next, Ordering::Relaxed);
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }
}

fn is_temporary(status: StatusCode) -> bool {
    status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS
}
