//! The observations of a run in which the shop backs up to an object storage bucket. They cover
//! every host that ran the shop, before and after each restore.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};

use super::payment::Charge;

/// The name of the record's file in a run directory.
pub const FILE: &str = "bucket.json";

/// The record of one run.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub struct BucketRun {
    /// How many units each sale has, by its id.
    pub sales: BTreeMap<String, u64>,
    /// Every order that any host of the real shop has accepted, by its id. Each has one unit.
    pub orders: BTreeMap<String, Purchase>,
    /// The provider's transaction list at the end.
    pub charges: Vec<Charge>,
    /// The final status of each accepted order that the shop still has.
    pub final_statuses: BTreeMap<String, String>,
    /// The alarms of the shop at the end.
    pub final_alarms: Vec<String>,
    /// Whether the nemesis forced a reopening while the bucket was unreachable. The shop may then
    /// lack paid orders, but must report that.
    pub was_reopened_blindly: bool,
    /// Whether a host's metrics show calls that went ahead without waiting for the bucket, although
    /// no bucket outage was planned.
    pub was_bucket_late: bool,
    /// The health checks of shops that should have stayed open.
    pub health_checks: Vec<HealthCheck>,
    /// The results of reopening the same restored data several times. The first reopening was not
    /// interrupted, and is the reference for the others.
    pub reopenings: Vec<Reopening>,
}

/// An order of one unit.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub struct Purchase {
    /// Its sale.
    pub sale: String,
    /// Whether a host has confirmed its shipment.
    pub is_shipped: bool,
    /// Whether the nemesis had taken the bucket down when it was paid.
    pub is_unprotected: bool,
}

/// The state of a shop that should be selling.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct HealthCheck {
    /// Which shop it is, and when it was checked.
    pub subject: String,
    /// The names of its alarms.
    pub alarms: Vec<String>,
    /// Whether it has accepted an order.
    pub sells: bool,
}

/// A reopening that was run again after an interruption.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Reopening {
    /// How and where the first run was interrupted.
    pub interruption: String,
    /// The state after the interrupted run and its retry.
    pub ending: Ending,
}

/// The state that a reopening leaves behind.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Ending {
    /// The exit code of the last run.
    pub exit_code: Option<i32>,
    /// The names of the alarms that are about restores.
    pub alarms: Vec<String>,
    /// Whether the sale is still paused.
    pub is_paused: bool,
    /// The refunds of each payment at the provider.
    pub refunds: Vec<Vec<u64>>,
    /// The payment of each refund entry in the audit log.
    pub audited_refunds: Vec<String>,
    /// The number of claim objects in the bucket. Claims record which history of the shop is
    /// current.
    pub claims: usize,
}

/// Reads the record in a run directory. Returns `None` for a run without a bucket.
pub fn read(dir: &Path) -> anyhow::Result<Option<BucketRun>> {
    let place = dir.join(FILE);
    if !place.exists() {
        return Ok(None);
    }
    let text = fs::read_to_string(&place)?;
    serde_json::from_str(&text).map(Some).with_context(|| format!("{} is damaged", place.display()))
}
