//! `copies.json`: the backups and surviving disks of a run, and the contents of the clusters
//! restored from them.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::Context;
use serde::{Deserialize, Serialize};

use super::dump::LedgerRow;
use super::reopening::Reopening;

/// The file in the run directory.
pub const FILE: &str = "copies.json";

/// The data of one node at one moment.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct DataCopy {
    /// The index of the node.
    pub node: usize,
    /// The revision that the node had applied before the copy was taken.
    pub applied: u64,
    /// When the copy was complete, in nanoseconds since the run began.
    pub at: u64,
    /// The last revision in the copy, as reported by `firstcome`.
    pub revision: u64,
    /// The contents of the cluster restored from this copy, if one was restored.
    pub restored: Option<Restored>,
    /// What that cluster sold before and after its `restored` alarm was cleared, if it got that
    /// far.
    pub reopening: Option<Reopening>,
}

/// The rows of a restored cluster.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Restored {
    /// The revision that placed each order.
    pub orders: BTreeMap<String, u64>,
    /// Every movement of units, except in the pools that the harness set up as `TimedStock`.
    pub ledger: Vec<LedgerRow>,
}

/// Reads the copies of a run, oldest first.
pub fn read(dir: &Path) -> anyhow::Result<Vec<DataCopy>> {
    let place = dir.join(FILE);
    if !place.exists() {
        return Ok(Vec::new());
    }
    serde_json::from_slice(&fs::read(&place)?)
        .with_context(|| format!("{} is broken", place.display()))
}
