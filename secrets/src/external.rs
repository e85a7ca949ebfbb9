//! The identity of a user who logs in at the shop's own token issuer.

use firstcome_domain::UserId;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use uuid::Builder;

/// What the hash of a user id begins with.
const USER_ID_LABEL: &[u8] = b"firstcome.external.v1";

/// A user of a shop's own issuer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct External {
    /// Follows from issuer and subject.
    pub id: UserId,
    /// When the token was made, in seconds since 1970.
    pub issued_at: u64,
}

/// How a shop's own user is called there. Stored sealed.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalName {
    /// The `iss` of their tokens.
    pub issuer: String,
    /// The `sub` of their tokens.
    pub subject: String,
}

impl ExternalName {
    /// The id that the user has here.
    pub fn id(&self) -> UserId {
        user_id(&self.issuer, &self.subject)
    }
}

/// The id of a shop's user: SHA-256 over label, issuer and subject, each of the two after its
/// length in 8 bytes, big-endian; the first 16 bytes, with version 8 and variant of a UUID.
pub fn user_id(issuer: &str, subject: &str) -> UserId {
    let mut hash = Sha256::new_with_prefix(USER_ID_LABEL);
    for part in [issuer, subject] {
        hash.update(u64::try_from(part.len()).unwrap_or(u64::MAX).to_be_bytes());
        hash.update(part);
    }
    let mut id = [0; 16];
    for (byte, hashed) in id.iter_mut().zip(hash.finalize()) {
        *byte = hashed;
    }
    UserId::new(Builder::from_custom_bytes(id).into_uuid().as_u128())
}
