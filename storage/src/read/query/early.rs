//! The checks that run on each command before it is proposed to Raft.
//!
//! The domain crate's checks are generic over the type that they read rows from. These wrappers make the
//! compiler instantiate them in this crate, which a release build optimises fully, instead of in
//! `services`, which it optimises less.

use firstcome_domain::{Command, Millis, Refusal, adds_rows, early_refusal};

use super::ReadView;

impl ReadView {
    /// Checks a command that adds an order, a wishlist item or a waitlist entry, and returns its refusal
    /// if that is already certain. `None` means that the command must go through the log, where it may
    /// still be refused. `clock` is this node's time, if it can be trusted. See [`early_refusal`].
    #[inline(never)]
    pub fn early_refusal(&self, command: &Command, clock: Option<Millis>) -> Option<Refusal> {
        early_refusal(self, command, self.applied().now, clock)
    }

    /// Checks whether the command adds long-lived rows, such as a new order, and so must be refused
    /// while disks are almost full. Returns `false` for a retry of a command that has already run. See
    /// [`adds_rows`].
    #[inline(never)]
    pub fn adds_rows(&self, command: &Command) -> bool {
        adds_rows(self, command, self.applied().now)
    }
}
