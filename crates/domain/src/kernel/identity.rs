//! What tells one person from another, and what a buyer shows with an order.

use serde::{Deserialize, Serialize};

/// A keyed hash of a mailbox, a claim or an access code, under a key that never rotates.
pub type Digest = [u8; 16];

/// What counts as one person beside the account, which always does.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct LimitBy {
    /// All spellings of one e-mail address.
    pub mailbox: bool,
    /// A claim of the shop's own token.
    pub claim: bool,
}

/// What a buyer shows with an order or an entry. From level 2 on.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Pass {
    /// The access code that they sent.
    pub access_code: Option<Digest>,
    /// The identity claim of their token. It replaces the one on their row.
    pub claim: Option<Digest>,
}

impl Pass {
    /// Whether it shows nothing.
    pub const fn is_empty(&self) -> bool {
        self.access_code.is_none() && self.claim.is_none()
    }
}
