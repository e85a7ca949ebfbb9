//! The identity of a user who logs in through the seller's own login system, an external token issuer.

use std::fmt;

use firstcome_domain::UserId;
use firstcome_domain::kernel::identity::Digest;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use uuid::Builder;

use crate::fairness::FairnessKeys;

/// The prefix of the input that is hashed to derive a user id.
const USER_ID_LABEL: &[u8] = b"firstcome.external.v1";
/// The prefix of the input that is hashed for an identity claim.
const CLAIM_LABEL: &[u8] = b"firstcome.claim.v1";

/// A user who logs in through the seller's own login system, an external token issuer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct External {
    /// The local user id, derived from the token's issuer and subject.
    pub id: UserId,
    /// When the token was made, in seconds since 1970.
    pub issued_at: u64,
    /// Identifies the real person behind the account. It is `None` unless the token has the claim that
    /// the issuer's `identity_claim` setting names.
    pub claim: Option<IdentityClaim>,
}

/// An unkeyed hash of the token claim that an issuer's `identity_claim` setting names. Keep it in memory
/// only, and never store it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct IdentityClaim([u8; 16]);

impl fmt::Debug for IdentityClaim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[redacted]")
    }
}

impl IdentityClaim {
    /// Hashes a token claim's `value` together with its `issuer`, so that the same value from two
    /// issuers counts as two different people.
    pub fn new(issuer: &str, value: &str) -> Self {
        Self(hash(CLAIM_LABEL, issuer, value))
    }

    /// Returns the keyed hash of this identity claim, which is the form that is safe to store.
    pub fn digest(self, keys: &FairnessKeys) -> Digest {
        keys.digest("claim", &[&self.0])
    }
}

/// The issuer and subject that identify a user of the seller's own login system. They are stored
/// encrypted.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalName {
    /// The `iss` (issuer) claim of the user's tokens.
    pub issuer: String,
    /// The `sub` (subject) claim of the user's tokens.
    pub subject: String,
}

impl ExternalName {
    /// Derives the local user id from the external issuer and subject.
    pub fn id(&self) -> UserId {
        user_id(&self.issuer, &self.subject)
    }
}

/// Derives a stable local user id from an external token's issuer and subject. It is a version 8
/// UUID from the first 16 bytes of SHA-256 over a label, the issuer and the subject. The last two
/// are each prefixed with their length in 8 big-endian bytes.
pub fn user_id(issuer: &str, subject: &str) -> UserId {
    let id = hash(USER_ID_LABEL, issuer, subject);
    UserId::new(Builder::from_custom_bytes(id).into_uuid().as_u128())
}

fn hash(label: &[u8], issuer: &str, value: &str) -> [u8; 16] {
    let mut hash = Sha256::new_with_prefix(label);
    for part in [issuer, value] {
        hash.update(u64::try_from(part.len()).unwrap_or(u64::MAX).to_be_bytes());
        hash.update(part);
    }
    hash.finalize().first_chunk().copied().unwrap_or_default()
}
