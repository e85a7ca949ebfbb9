//! The keyring's row. It is absent until the cluster's first start has completed.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::email_code::row::PROOF_LIFE_MS;
use crate::kernel::row::{Row, TableId, stamped};
use crate::kernel::value::{Millis, RowStamp, Sealed};
use crate::kernel::version::Versioned;

/// The most versions of the master key, retired ones included.
pub(crate) const MASTER_VERSIONS_MAX: usize = 256;
/// The most keys that the cluster's keyring can hold, not counting versions of the master key.
pub(crate) const CLUSTER_KEYS_MAX: usize = 64;

/// What a version of the master key is used for.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum MasterState {
    /// The version is used only to verify and decrypt.
    Known,
    /// The version also signs and encrypts new values. Exactly one version is active.
    Active,
    /// The version is out of use: no stored data needs it, and tokens signed with it are rejected.
    Retired,
}

impl MasterState {
    /// Returns the name in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// One version of the master key.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MasterVersion {
    /// The number that identifies this master key version in the nodes' key files.
    pub number: u32,
    /// A MAC made with this version of the key. It is the same on all nodes that have the same key.
    pub check: [u8; 32],
    /// What this master key version is currently used for.
    pub state: MasterState,
    /// When the master key version entered its current state.
    pub since: Millis,
    /// The ids of the nodes whose key file contains this master key version.
    pub nodes: Vec<u64>,
}

/// Returns the first 8 hex digits of a master key's check value (a MAC): enough to tell keys apart.
pub fn short_check(check: &[u8; 32]) -> String {
    format!("{:08x}", u32::from_be_bytes(check.first_chunk().copied().unwrap_or_default()))
}

/// What a key of the cluster is for.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Purpose {
    /// Hashes requests, so that a retry can be compared with the first request under its
    /// idempotency key. The keys for draws, identities and access codes are derived from it.
    RequestFingerprint,
    /// Signs the access tokens of sessions.
    AccessToken,
    /// Creates the refresh tokens of sessions.
    RefreshToken,
    /// Hashes the codes that are sent by mail.
    EmailCode,
    /// Hashes e-mail addresses, so that an account can be looked up by address.
    EmailIndex,
    /// Encrypts the reasons that staff give for the audit log. Audit entries never change, so this key
    /// is never rotated.
    AuditReason,
    /// Encrypts the secrets of webhooks and external services, and the keys that ACME needs. This key is
    /// never rotated; those secrets are replaced instead.
    WebhookSecret,
}

impl Purpose {
    /// Every purpose; a cluster has a key for each.
    pub const ALL: [Self; 7] = [
        Self::RequestFingerprint,
        Self::AccessToken,
        Self::RefreshToken,
        Self::EmailCode,
        Self::EmailIndex,
        Self::AuditReason,
        Self::WebhookSecret,
    ];

    /// Returns the name that identifies the purpose when a key is wrapped.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns whether keys for this purpose are ever rotated.
    pub const fn is_replaced(self) -> bool {
        self.needed_for_ms(0, 0).is_some()
    }

    /// Returns how long a key must be kept after its last use, so that everything made with it has
    /// expired. Returns `None` for keys that are never rotated. `session_ms` and `code_ms` are the
    /// longest times for which a session and a mailed code may still be valid.
    pub const fn needed_for_ms(self, session_ms: i64, code_ms: i64) -> Option<i64> {
        match self {
            Self::AccessToken => Some(ACCESS_TOKEN_MS_MAX),
            Self::RefreshToken => Some(session_ms),
            Self::EmailCode => Some(code_ms),
            // The proof that an e-mail address was verified is also looked up by the address's hash. So
            // keep the hashing key until such proofs have expired too.
            Self::EmailIndex => Some(code_ms.saturating_add(PROOF_LIFE_MS)),
            Self::RequestFingerprint | Self::AuditReason | Self::WebhookSecret => None,
        }
    }
}

/// The maximum lifetime of an access token.
const ACCESS_TOKEN_MS_MAX: i64 = 60 * 60 * 1000;

/// A key of the cluster, wrapped by a version of the master key.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClusterKey {
    /// What the key is used for.
    pub purpose: Purpose,
    /// The key's number among the keys with the same purpose, counted from 1.
    pub number: u32,
    /// The encrypted key. Only a node with version `master` of the master key can decrypt it.
    pub wrapped: Sealed,
    /// The version of the master key that wraps (encrypts) this key.
    pub master: u32,
}

/// The state of a cluster key. A key goes through these in order, and is then removed.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum KeyState {
    /// The key is not used yet, so that every node has time to learn it.
    Next,
    /// Creates and verifies values. Each purpose has exactly one active key.
    Active,
    /// The key creates no new values, and only verifies those that it created earlier.
    Retiring,
}

impl KeyState {
    /// Returns the name in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// A key of the cluster in the keyring.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct KeyringEntry {
    /// The key.
    pub key: ClusterKey,
    /// Its state.
    pub state: KeyState,
    /// When the key enters its next state, or `None` while the key is active.
    pub until: Option<Millis>,
}

/// The cluster's keyring. The table has a single row.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Keyring {
    /// The master key versions, sorted by number.
    pub versions: Vec<MasterVersion>,
    /// The cluster's own keys. Keys of the same purpose are sorted by number.
    pub keys: Vec<KeyringEntry>,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

impl Keyring {
    /// Looks up a master key version by its number.
    pub fn version(&self, number: u32) -> Option<&MasterVersion> {
        self.versions.iter().find(|version| version.number == number)
    }

    /// Returns the master key version that is currently used to sign and encrypt.
    pub fn active(&self) -> Option<&MasterVersion> {
        self.versions.iter().find(|version| version.state == MasterState::Active)
    }

    /// Returns how many keys of the cluster are wrapped (encrypted) by this master key version.
    pub fn wrapped_by(&self, number: u32) -> usize {
        self.keys.iter().filter(|kept| kept.key.master == number).count()
    }

    /// Returns the cluster's keys that have this purpose.
    pub fn keys_of(&self, purpose: Purpose) -> impl Iterator<Item = &KeyringEntry> {
        self.keys.iter().filter(move |kept| kept.key.purpose == purpose)
    }

    /// Returns whether the keyring has an active or retiring key with this number for hashing
    /// e-mail addresses.
    pub fn has_email_key(&self, number: u32) -> bool {
        let mut keys = self.keys_of(Purpose::EmailIndex);
        keys.any(|kept| kept.key.number == number && kept.state != KeyState::Next)
    }

    /// Returns whether any key is due to enter its next state.
    pub fn is_due(&self, now: Millis) -> bool {
        self.keys.iter().any(|kept| kept.until.is_some_and(|until| until <= now))
    }
}

impl Row for Keyring {
    const TABLE: TableId = TableId(40);
    const NAME: &'static str = "keyring";
    const HOT: bool = true;
    type Key = ();

    fn key(&self) {}

    stamped!(row);
}

/// Records that a copy of the key file was checked, and contains this version of the master key.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct KeyCopy {
    /// The number of the master key version.
    pub version: u32,
}

impl Versioned for KeyCopy {}

impl Row for KeyCopy {
    const TABLE: TableId = TableId(147);
    const NAME: &'static str = "key_copies";
    type Key = u32;

    fn key(&self) -> u32 {
        self.version
    }
}
