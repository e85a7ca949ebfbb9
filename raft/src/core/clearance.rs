//! A new leader runs no timers until the application has checked that its data is current.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

/// How long a new leader waits at most for the application to check that its data is current. The
/// application normally times out a little earlier.
const WAIT_MAX: Duration = Duration::from_secs(4);

/// Tracks whether the application has checked, since this node last became the leader, that the node's
/// data is current. A new leader waits for that check before it runs timers.
pub(crate) struct Clearance {
    /// The index at which the log ended when the node started.
    pub(crate) index_at_start: u64,
    /// The latest term in which this node has been the leader, and the time until which it waits in that
    /// term for the application to check that its data is current.
    latest: Mutex<Option<(u64, Instant)>>,
    /// Whether the backup bucket has not responded since the whole cluster started. See
    /// [`crate::Mode::Unconfirmed`].
    is_unconfirmed: AtomicBool,
    /// Signals that the application has finished checking whether this node is a clone of another
    /// running host.
    pub(crate) original_search: Notify,
}

impl Clearance {
    pub(crate) const fn new(index_at_start: u64) -> Self {
        Self {
            index_at_start,
            latest: Mutex::new(None),
            is_unconfirmed: AtomicBool::new(false),
            original_search: Notify::const_new(),
        }
    }

    pub(crate) fn is_unconfirmed(&self) -> bool {
        self.is_unconfirmed.load(Ordering::Relaxed)
    }

    pub(crate) fn set_unconfirmed(&self, is_unconfirmed: bool) {
        self.is_unconfirmed.store(is_unconfirmed, Ordering::Relaxed);
    }

    /// Lets this node run timers as the leader of `term`, without waiting any longer for the
    /// application's check.
    pub(crate) fn clear(&self, term: u64) {
        let mut latest = self.latest.lock();
        if latest.is_none_or(|(known, _)| known <= term) {
            *latest = Some((term, Instant::now()));
        }
    }

    /// Returns whether the leader of `term` must still wait for the application to check its data. The
    /// first call in a term starts the wait.
    pub(crate) fn is_awaited(&self, term: u64) -> bool {
        let mut latest = self.latest.lock();
        let known = latest.filter(|(known, _)| *known >= term);
        let (_, until) = *latest.insert(known.unwrap_or((term, Instant::now() + WAIT_MAX)));
        Instant::now() < until
    }
}
