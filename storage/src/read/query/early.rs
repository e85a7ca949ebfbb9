//! The checks that run on each command before it is proposed.
//!
//! The rules are generic over their view. These methods instantiate them in this crate, which a
//! release build optimises fully, and not in `services`, which it optimises less.

use firstcome_domain::{Command, Millis, Refusal, adds_rows, early_refusal};

use super::ReadView;

impl ReadView {
    /// Returns the refusal that the rules would certainly give this order, wishlist item or
    /// waitlist entry. `None` means that the command must be proposed, and may still be refused.
    /// `clock` is this node's time, if it can be trusted. See [`early_refusal`].
    #[inline(never)]
    pub fn early_refusal(&self, command: &Command, clock: Option<Millis>) -> Option<Refusal> {
        early_refusal(self, command, self.applied().now, clock)
    }

    /// Checks whether the command places an order or adds similar lasting rows, and so is refused
    /// while disks are almost full. This is false for a retry of a decided command. See
    /// [`adds_rows`].
    #[inline(never)]
    pub fn adds_rows(&self, command: &Command) -> bool {
        adds_rows(self, command, self.applied().now)
    }
}
