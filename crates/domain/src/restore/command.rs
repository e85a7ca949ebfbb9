//! Holding effects, and releasing them.

use serde::{Deserialize, Serialize};

use crate::kernel::version::Versioned;

/// The first command after a restore or a recovery.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EffectsHold {
    /// For the audit log.
    pub source: RestoreSource,
}

/// Where the rows came from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum RestoreSource {
    /// `firstcome backup restore`
    Backup,
    /// `firstcome recover apply`
    Survivor,
}

/// `DELETE /v1/cluster/alarms/restored`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EffectsRelease {
    /// For the audit log: the operator did not wait for payments to be reconciled.
    pub is_forced: bool,
}

impl Versioned for EffectsHold {}
impl Versioned for EffectsRelease {}
