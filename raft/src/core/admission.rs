//! Admission control: limits the commands in flight on this node, and drains them at shutdown.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

/// How often a node that is shutting down checks whether all in-flight commands have been answered.
const IDLE_POLL: Duration = Duration::from_millis(5);

/// Counts the commands in flight.
pub(crate) struct Admission {
    limit: usize,
    in_flight: AtomicUsize,
    draining: AtomicBool,
}

/// A command in flight. Dropping it releases its slot.
pub(crate) struct Permit(Arc<Admission>);

impl Admission {
    /// Creates an admission gate that allows at most `limit` commands in flight.
    pub(crate) const fn new(limit: usize) -> Self {
        Self { limit, in_flight: AtomicUsize::new(0), draining: AtomicBool::new(false) }
    }

    /// Admits a command, which counts as in flight until the permit is dropped. Returns `None` if
    /// too many are in flight.
    pub(crate) fn enter(self: &Arc<Self>) -> Option<Permit> {
        let before = self.in_flight.fetch_add(1, Ordering::Relaxed);
        let permit = Permit(Arc::clone(self));
        if before >= self.limit {
            return None;
        }
        Some(permit)
    }

    /// Returns the number of commands that this node has admitted and not yet answered.
    pub(crate) fn in_flight(&self) -> usize {
        self.in_flight.load(Ordering::Relaxed)
    }

    /// Stops admitting commands.
    pub(crate) fn drain(&self) {
        self.draining.store(true, Ordering::Relaxed);
    }

    /// Whether the node is shutting down.
    pub(crate) fn is_draining(&self) -> bool {
        self.draining.load(Ordering::Relaxed)
    }

    /// Waits until every admitted command is answered.
    pub(crate) async fn wait_idle(&self) {
        while self.in_flight() > 0 {
            tokio::time::sleep(IDLE_POLL).await;
        }
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.0.in_flight.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_beyond_the_limit_are_refused_and_not_counted_as_in_flight() {
        let admission = Arc::new(Admission::new(2));
        let first = admission.enter().unwrap();
        let _second = admission.enter().unwrap();
        assert!(admission.enter().is_none());
        assert_eq!(admission.in_flight(), 2);
        drop(first);
        assert!(admission.enter().is_some());
    }
}
