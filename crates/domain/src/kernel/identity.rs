//! Identities, which tell people apart, and the credentials that a buyer sends with an order.

use serde::{Deserialize, Serialize};

/// A keyed hash of a mailbox, a claim or an access code, under a key that never rotates.
pub type Digest = [u8; 16];

/// Which identities count as one person. An account always counts as one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct LimitBy {
    /// All spellings of one e-mail address.
    pub mailbox: bool,
    /// The identity claim in a token that the shop issued.
    pub claim: bool,
}

/// The credentials that a buyer sends with an order or a waitlist entry. From level 2 on.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Pass {
    /// The access code that they sent.
    pub access_code: Option<Digest>,
    /// The identity claim in the buyer's token. It replaces the claim stored in their user row.
    pub claim: Option<Digest>,
}

impl Pass {
    /// Returns whether the buyer presented neither an access code nor an identity claim from their
    /// token.
    pub const fn is_empty(&self) -> bool {
        self.access_code.is_none() && self.claim.is_none()
    }
}
