//! Commands on the keyring. Keys and check values are made by the node before proposing.

use serde::{Deserialize, Serialize};

use super::row::ClusterKey;
use crate::kernel::id::UserId;
use crate::kernel::value::{EmailIndex, Sealed};
use crate::kernel::version::Versioned;

/// A master key version that a node has in its key file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MasterCheck {
    /// The version number of the master key.
    pub number: u32,
    /// A MAC made with this version of the key, which shows whether two nodes have the same key.
    pub check: [u8; 32],
}

/// Creates the keyring when a cluster first starts. Every node that finds no keyring proposes one,
/// and the first proposal wins.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct KeyringCreate {
    /// The node that proposes creating the keyring.
    pub node: u64,
    /// The master key versions in the proposing node's key file.
    pub versions: Vec<MasterCheck>,
    /// The cluster's newly generated keys. The master key version that wraps (encrypts) them becomes the
    /// active one.
    pub keys: Vec<ClusterKey>,
}

/// Reports all master key versions that a node has in its key file. Versions that are new to the keyring
/// are added as `Known`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MasterVersionAdd {
    /// The node.
    pub node: u64,
    /// The master key versions in the node's key file.
    pub versions: Vec<MasterCheck>,
}

/// `POST /v1/admin/keys/{version}/activations`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MasterVersionActivate {
    /// The version.
    pub number: u32,
    /// The ids of all cluster members. Each member must have the master key version that is being
    /// activated.
    pub members: Vec<u64>,
    /// All keys of the cluster, wrapped (encrypted) by the master key version that is being activated.
    pub keys: Vec<ClusterKey>,
}

/// `POST /v1/admin/keys/{version}/retirements`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MasterVersionRetire {
    /// The version.
    pub number: u32,
}

/// `POST /v1/admin/keys/{name}/rotations`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClusterKeyAdd {
    /// The new key, which will replace the active key of the same purpose.
    pub key: ClusterKey,
    /// How long the nodes get to learn the key before it is used.
    pub after_ms: i64,
}

/// Moves each cluster key whose rotation step is due to its next `KeyState`. Proposed by the leader.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClusterKeysStep;

/// Re-encrypts users' data keys and rehashes their e-mail addresses with the current keys. Proposed by
/// the leader.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UsersRekey {
    /// The users.
    pub users: Vec<RekeyedUser>,
}

/// The most users in one command.
pub const REKEYED_MAX: usize = 64;

/// A user's key-dependent values, recomputed with the new keys.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RekeyedUser {
    /// The user.
    pub user: UserId,
    /// The version of the user's row that the new values were computed from.
    pub if_version: u64,
    /// The same data key, wrapped by the active version of the master key.
    pub data_key: Sealed,
    /// The number of the hashing key, and the new hash of the account's e-mail address.
    pub email: Option<(u32, EmailIndex)>,
}

impl Versioned for ClusterKeyAdd {}
impl Versioned for ClusterKeysStep {}
impl Versioned for UsersRekey {}
impl Versioned for KeyringCreate {}
impl Versioned for MasterVersionAdd {}
impl Versioned for MasterVersionActivate {}
impl Versioned for MasterVersionRetire {}

/// `POST /v1/admin/key-copy-checks`: records that a copy of the master key is correct. The node that
/// received the request has already compared it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct KeyCopyConfirm {
    /// The master key version that the checked copy contains.
    pub version: u32,
}

impl Versioned for KeyCopyConfirm {}
