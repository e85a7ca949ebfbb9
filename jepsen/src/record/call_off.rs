//! The request that calls a sale off, and what the shop shows of each call-off at the end.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::Context;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::http::Request;
use super::invocation::Invocation;

/// Calls a sale off.
pub const CALL_OFF: &str = "call_off";
/// The steps of a call-off, at each of which a leader can be killed.
pub const STEPS: [&str; 2] = ["mails", "orders"];
/// The name of the results file in a run directory.
pub const RESULTS: &str = "call_offs.json";
/// The text before the sale's id in a call-off reason, used to match mails to their sale.
pub const REASON: &str = "No goods for ";

/// An admin calls a sale off.
pub fn call_off(staff: &str, key: &str, sale: &str) -> Invocation {
    let path = format!("/v1/admin/sales/{sale}/cancellations");
    let request = Request::post(path, staff, key, json!({"reason": format!("{REASON}{sale}.")}));
    Invocation { f: CALL_OFF, pool: Some(sale.to_owned()), value: Value::Null, request }
}

/// The path of a sale's totals.
pub fn totals(sale: &str) -> String {
    format!("/v1/admin/sales/{sale}/totals")
}

/// The progress of a call-off.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Progress {
    /// Orders that are still to be canceled.
    pub orders_left: u64,
    /// Waitlist entries that are still to be closed.
    pub entries_left: u64,
    /// Mails that were put into the outbox.
    pub queued: u64,
    /// Whether there are more to queue.
    pub is_sending: bool,
}

impl Progress {
    /// Reads it from a sale's totals; `None` if the sale is not called off.
    pub fn of(totals: &Value) -> Option<Self> {
        let shown = &totals["call_off"];
        Some(Self {
            orders_left: shown["orders_left"].as_u64()?,
            entries_left: shown["entries_left"].as_u64()?,
            queued: shown["message"]["queued"].as_u64()?,
            is_sending: shown["message"]["status"].as_str()? != "sent",
        })
    }

    /// Whether nothing is left to do.
    pub const fn is_over(self) -> bool {
        !self.is_sending && self.orders_left == 0 && self.entries_left == 0
    }
}

/// What became of one sale.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SaleResult {
    /// `None` if it is not called off.
    pub progress: Option<Progress>,
    /// The `Message-ID`s of the mails that contain this sale's call-off reason, by customer.
    pub notices: BTreeMap<String, BTreeSet<String>>,
}

/// The results in a run directory, by sale; none if it has no such file.
pub fn read(dir: &Path) -> anyhow::Result<BTreeMap<String, SaleResult>> {
    let place = dir.join(RESULTS);
    if !place.exists() {
        return Ok(BTreeMap::new());
    }
    let text = fs::read_to_string(&place)?;
    serde_json::from_str(&text).with_context(|| format!("{} is damaged", place.display()))
}
