//! The keyring, without any key.

use std::collections::BTreeMap;

use firstcome_domain::keyring::{KeptKey, Keyring, MasterVersion};
use serde::Serialize;
use utoipa::ToSchema;

use crate::rfc3339;
use crate::words;

/// Which versions of the master key the cluster knows, and which keys of its own it has.
#[derive(Serialize, ToSchema)]
#[schema(as = Keyring)]
pub(crate) struct KeyringBody {
    /// Always `keyring`.
    #[schema(example = "keyring")]
    object: &'static str,
    /// By number.
    versions: Vec<MasterVersionBody>,
    /// The keys of the cluster, those of one name by number.
    keys: Vec<ClusterKeyBody>,
}

/// A key of the cluster.
#[derive(Serialize, ToSchema)]
#[schema(as = ClusterKey)]
struct ClusterKeyBody {
    /// Always `cluster_key`.
    #[schema(example = "cluster_key")]
    object: &'static str,
    /// What it is for.
    #[schema(example = "access_token")]
    name: &'static str,
    /// Counted from 1 within its name.
    number: u32,
    #[schema(value_type = words::ClusterKeyState)]
    state: &'static str,
    /// When it enters the next state, or is removed; `null` while it is active.
    #[schema(format = DateTime)]
    until: Option<String>,
    /// The version of the master key that wraps it.
    wrapped_by: u32,
}

impl ClusterKeyBody {
    fn of(KeptKey { key, state, until }: &KeptKey) -> Self {
        Self {
            object: "cluster_key",
            name: key.purpose.as_str(),
            number: key.number,
            state: state.as_str(),
            until: until.map(rfc3339::format),
            wrapped_by: key.master,
        }
    }
}

/// One version of the master key.
#[derive(Serialize, ToSchema)]
#[schema(as = MasterKeyVersion)]
struct MasterVersionBody {
    /// Always `master_key_version`.
    #[schema(example = "master_key_version")]
    object: &'static str,
    /// Its number in the key files.
    version: u32,
    #[schema(value_type = words::MasterKeyState)]
    state: &'static str,
    /// Since when.
    #[schema(format = DateTime)]
    since: String,
    /// The first 8 hex digits of its check value: the same on nodes with the same key.
    check: String,
    /// IDs of the members whose key file has it.
    node_ids: Vec<u64>,
    /// How many keys of the cluster it wraps.
    wrapped_keys: usize,
    /// How many users have a key that it wraps. They move to the active version by themselves. `null`
    /// in responses to changes.
    users: Option<u64>,
}

impl KeyringBody {
    /// Shows the keyring, with the number of users for each version if they were counted.
    pub(crate) fn of(keyring: &Keyring, users: &BTreeMap<u32, u64>) -> Self {
        let versions = keyring.versions.iter().map(|version| MasterVersionBody {
            object: "master_key_version",
            version: version.number,
            state: version.state.as_str(),
            since: rfc3339::format(version.since),
            check: short(version),
            node_ids: version.nodes.clone(),
            wrapped_keys: keyring.wrapped_by(version.number),
            users: users.get(&version.number).copied(),
        });
        let keys = keyring.keys.iter().map(ClusterKeyBody::of).collect();
        Self { object: "keyring", versions: versions.collect(), keys }
    }
}

fn short(version: &MasterVersion) -> String {
    let head = version.check.first_chunk().copied().unwrap_or_default();
    format!("{:08x}", u32::from_be_bytes(head))
}
