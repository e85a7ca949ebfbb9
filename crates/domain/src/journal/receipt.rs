//! Receipts: the outcome stored under an idempotency key, so that a retry gets the same outcome.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::kernel::value::Millis;

/// The SHA-256 of the caller, the command's name and the idempotency key, computed by the node that
/// received the request. It includes the caller, so users never see each other's receipts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ReceiptScope(pub [u8; 32]);

impl ReceiptScope {
    /// Returns the first half of the hash, which the index stores. Lookups compare the full hash
    /// with the receipt.
    pub fn head(self) -> u128 {
        let head = self.0.first_chunk::<16>().copied().unwrap_or_default();
        u128::from_be_bytes(head)
    }
}

/// What a command carries when the client sent an idempotency key.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReceiptKey {
    /// Identifies the caller, the command and the idempotency key.
    pub scope: ReceiptScope,
    /// A keyed hash of the client's request. The command is not hashed, because the ids generated for it
    /// differ on a retry.
    pub fingerprint: [u8; 32],
}

/// An encoded outcome. It is encoded only once, for both the receipt and the reply.
#[derive(Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct OutcomeBytes(#[serde(with = "serde_bytes")] pub Vec<u8>);

impl fmt::Debug for OutcomeBytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "OutcomeBytes({} bytes)", self.0.len())
    }
}

/// A stored outcome and the request it answers.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Receipt {
    /// Scope and fingerprint of the first request.
    pub key: ReceiptKey,
    /// From this instant on the receipt counts as absent.
    pub expires_at: Millis,
    /// What was decided, refusals included.
    pub outcome: OutcomeBytes,
}
