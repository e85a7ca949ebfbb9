//! The record that a copy of the master key exists away from the hosts.

use serde::{Deserialize, Serialize};

use crate::draft::Draft;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::row::{Row, TableId};
use crate::kernel::version::{Level, Versioned};
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;

/// A version of the master key that was found in a copy of the key file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct KeyCopy {
    /// The number of the version.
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

/// `POST /v1/admin/key-copy-checks`. The node that took the request has compared the copy.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct KeyCopyConfirm {
    /// The version that the copy has.
    pub version: u32,
}

impl Versioned for KeyCopyConfirm {}

impl Rule for KeyCopyConfirm {
    const SINCE: Level = Feature::KeyCopy.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ClusterAdmin)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        draft.put(KeyCopy { version: self.version });
        Ok(Done::Noted(format!("version {}", self.version)))
    }
}
