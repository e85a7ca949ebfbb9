//! What the rules say of a command before it is proposed. Every click asks.
//!
//! The rules are generic over their view. These methods have them compiled in this crate, which a release
//! optimises fully, and not in `services`, which it optimises less.

use firstcome_domain::{Command, Millis, Refusal, adds_rows, early_refusal};

use super::ReadView;

impl ReadView {
    /// See [`early_refusal`].
    #[inline(never)]
    pub fn early_refusal(&self, command: &Command, clock: Option<Millis>) -> Option<Refusal> {
        early_refusal(self, command, self.applied().now, clock)
    }

    /// See [`adds_rows`].
    #[inline(never)]
    pub fn adds_rows(&self, command: &Command) -> bool {
        adds_rows(self, command, self.applied().now)
    }
}
