//! Lets external calls go ahead without waiting for the backup bucket when it is slow or failing, and
//! raises an alarm if that lasts.

use std::convert::Infallible;
use std::time::Duration;

use firstcome_raft::Node;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

use super::BUCKET_FAILING;
use super::gate::BucketGate;

/// If one operation on the backup bucket takes longer than this, external calls stop waiting for the
/// bucket.
pub(super) const STEP_TIME: Duration = Duration::from_secs(3);
/// How long the bucket must have been slow or failing before that raises an alarm.
const ALARM_TIME: Duration = Duration::from_secs(15);
/// The first pause before a failed bucket operation is retried. It doubles up to `RETRY_MAX`.
const RETRY_MIN: Duration = Duration::from_millis(200);
const RETRY_MAX: Duration = Duration::from_secs(5);
/// How often the alarm's text is brought up to date.
const ALARM_PERIOD: Duration = Duration::from_secs(1);

/// Times a leader's operations on the backup bucket, to detect when the bucket is slow or failing.
pub(super) struct Watchdog<'a> {
    node: &'a Node,
    gate: &'a BucketGate,
    term: u64,
    /// The bucket's name as it appears in the alarm text.
    bucket_name: String,
    /// When the current bucket operation began, or `None` while there is none.
    step_began: watch::Sender<Option<Instant>>,
    trouble: Mutex<Trouble>,
}

#[derive(Default)]
struct Trouble {
    /// When the bucket became slow or began to fail. This is the start time of the first operation that
    /// was overdue, and it is cleared once a whole round of operations finishes in time.
    since: Option<Instant>,
    /// Whether any operation was overdue in the current round of uploading the log and listing the claim
    /// files.
    is_round_slow: bool,
    /// Why the latest attempt at a bucket operation failed.
    error: Option<String>,
    /// The current backoff before a failed bucket operation is retried.
    pause: Duration,
}

impl<'a> Watchdog<'a> {
    pub(super) fn new(
        node: &'a Node,
        gate: &'a BucketGate,
        term: u64,
        bucket_name: String,
    ) -> Self {
        let step_began = watch::Sender::new(None);
        Self { node, gate, term, bucket_name, step_began, trouble: Mutex::default() }
    }

    /// Starts timing the next bucket operation. Call it when work begins, and after each successful
    /// operation.
    pub(super) fn begin_step(&self) {
        self.step_began.send_replace(Some(Instant::now()));
    }

    /// Records a failed attempt at a bucket operation, and sleeps until the retry is due. The
    /// operation's timer keeps running.
    pub(super) async fn pause_after(&self, error: String) {
        tracing::debug!(error, "a step with the bucket has failed");
        let pause = {
            let mut trouble = self.trouble.lock();
            trouble.error = Some(error);
            trouble.pause = (trouble.pause * 2).clamp(RETRY_MIN, RETRY_MAX);
            trouble.pause
        };
        sleep(pause).await;
    }

    /// Stops the timer after a successful round of bucket operations, and returns whether all of them
    /// finished in time. If so, external calls wait for the bucket again, and the alarm ends.
    pub(super) fn end_round(&self) -> bool {
        self.step_began.send_replace(None);
        let mut trouble = self.trouble.lock();
        if trouble.is_round_slow {
            *trouble = Trouble { since: trouble.since, ..Trouble::default() };
            return false;
        }
        *trouble = Trouble::default();
        self.gate.set_bypassed(false);
        self.node.set_condition(BUCKET_FAILING, None);
        true
    }

    /// Watches for bucket operations that take too long. Must run concurrently with those operations.
    pub(super) async fn run(&self) -> Infallible {
        let mut steps = self.step_began.subscribe();
        loop {
            let began = *steps.borrow_and_update();
            tokio::select! {
                biased;
                _ = steps.changed() => {}
                never = self.watch_step(began) => return never,
            }
        }
    }

    async fn watch_step(&self, began: Option<Instant>) -> Infallible {
        let Some(began) = began else { std::future::pending::<!>().await };
        sleep_until(began + STEP_TIME).await;
        let since = {
            let mut trouble = self.trouble.lock();
            trouble.is_round_slow = true;
            *trouble.since.get_or_insert(began)
        };
        self.gate.set_bypassed(true);
        self.node.clear_leader(self.term);
        sleep_until(since + ALARM_TIME).await;
        loop {
            let error = self.trouble.lock().error.clone();
            let cause = error.unwrap_or_else(|| "it is too slow".to_owned());
            let detail =
                format!("the latest changes may be missing in {}: {cause}", self.bucket_name);
            self.node.set_condition(BUCKET_FAILING, Some(detail));
            sleep(ALARM_PERIOD).await;
        }
    }
}
