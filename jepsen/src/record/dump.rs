//! The dump: what each node showed after the run, `dump/<node>.json`.
//!
//! The rows come from the admin lists, with shortened names: the orders, every event of orders and
//! products with its revision, and every movement of units. Only the dump shows what no client was
//! told: writes whose response was lost, and orders that expired.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::Context;
use serde::{Deserialize, Serialize};

/// The balances of a pool, as read.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Balances {
    /// All units.
    pub stocked: u64,
    /// Free to be ordered.
    pub available: u64,
    /// In unpaid orders.
    pub held: u64,
    /// Paid for.
    pub sold: u64,
    /// Written off.
    #[serde(default)]
    pub scrapped: u64,
}

/// One order as a node showed it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderRow {
    /// `ord_...`
    pub id: String,
    /// Its customer.
    pub customer: String,
    /// The sale, or else the product.
    pub pool: String,
    /// Units.
    pub quantity: u64,
    /// Units that were paid for and then refunded.
    #[serde(default)]
    pub refunded_quantity: u64,
    /// Its final status.
    pub status: String,
    /// The revision that placed it.
    pub revision: u64,
    /// When it expires, while it is unpaid; RFC 3339.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pay_by: Option<String>,
    /// The status of its payment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment: Option<String>,
    /// The money that its payment shows as taken.
    #[serde(default)]
    pub captured: u64,
    /// The money that its payment shows as given back.
    #[serde(default)]
    pub refunded: u64,
    /// Its refunds, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refunds: Vec<RefundRow>,
    /// Whether the admin API lists the order among those for which the shop owes money.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub owed: bool,
}

impl OrderRow {
    /// Whether its units are held or sold.
    pub fn takes_units(&self) -> bool {
        !matches!(self.status.as_str(), "canceled" | "expired" | "payment_failed" | "returned")
    }

    /// Whether it was paid, and has not ended since.
    pub fn is_sold(&self) -> bool {
        self.takes_units() && self.status != "payment_pending"
    }

    /// The units that its buyer owns.
    pub fn sold(&self) -> u64 {
        if self.is_sold() { self.quantity.saturating_sub(self.refunded_quantity) } else { 0 }
    }
}

/// One refund of an order as a node showed it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RefundRow {
    /// In KRW.
    pub amount: u64,
    /// `pending`, `succeeded` or `failed`.
    pub status: String,
    /// The idempotency key of the refund request, or the shop's reason code for an automatic
    /// refund.
    pub reason: String,
}

impl RefundRow {
    /// Whether the money did not go back.
    pub fn has_failed(&self) -> bool {
        self.status == "failed"
    }
}

/// One order event as a node showed it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct EventRow {
    /// The revision that caused it.
    pub revision: u64,
    /// `order.paid`, `order.canceled`, `order.expired`, ...
    #[serde(rename = "type")]
    pub name: String,
    /// The order.
    pub order: String,
    /// Log time, RFC 3339.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
    /// The status before the event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// When the order expires if unpaid, as announced when it was placed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pay_by: Option<String>,
}

/// One movement of units as a node showed it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct LedgerRow {
    /// The revision that moved them.
    pub revision: u64,
    /// Its place among the movements of that revision.
    pub offset: u64,
    /// The sale or product.
    pub pool: String,
    /// `outside`, `available`, `held`, `sold`, `scrapped`.
    pub from: String,
    /// The destination, with the same possible values as `from`.
    pub to: String,
    /// How many.
    pub quantity: u64,
    /// The order they moved for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
}

/// One product as a node showed it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProductRow {
    /// Its price.
    pub price: u64,
    /// Its version.
    pub version: u64,
    /// Its general stock.
    #[serde(rename = "accounts")]
    pub balances: Balances,
}

/// One change of a product as a node showed it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct EditRow {
    /// The revision that made it.
    pub revision: u64,
    /// The product.
    pub product: String,
}

/// One event of a waitlist as a node showed it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct WaitRow {
    /// The revision that caused it.
    pub revision: u64,
    /// `waitlist.joined`, `.promoted`, `.left` or `.closed`.
    #[serde(rename = "type")]
    pub name: String,
    /// `wle_...`
    pub entry: String,
    /// The sale or product.
    pub pool: String,
    /// The order that it became.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
}

/// What one node showed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Dump {
    /// The node.
    pub node: String,
    /// The revision its hash was taken at.
    pub revision: u64,
    /// Its state hash there, if it reported one.
    pub hash: Option<String>,
    /// All orders.
    pub orders: Vec<OrderRow>,
    /// All sales of the run.
    pub pools: BTreeMap<String, Balances>,
    /// All order events; `None` when the node could not list them.
    pub events: Option<Vec<EventRow>>,
    /// All movements of units; `None` when the node could not list them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ledger: Option<Vec<LedgerRow>>,
    /// The products of the run.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub products: BTreeMap<String, ProductRow>,
    /// All changes of products, including their creation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub edits: Vec<EditRow>,
    /// All events of waitlists.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waiting: Vec<WaitRow>,
}

impl Dump {
    /// Drops rows of earlier runs on the same data: those up to `revision`.
    pub fn since(&mut self, revision: u64) {
        self.orders.retain(|row| row.revision > revision);
        if let Some(events) = &mut self.events {
            events.retain(|row| row.revision > revision);
        }
        if let Some(ledger) = &mut self.ledger {
            ledger.retain(|row| row.revision > revision);
        }
        self.edits.retain(|row| row.revision > revision);
        self.waiting.retain(|row| row.revision > revision);
    }

    /// Drops the orders, order events, ledger rows and waitlist events of these sales and products.
    pub fn leave_out(&mut self, pools: &BTreeSet<&str>) {
        let dropped = self.orders.extract_if(.., |row| pools.contains(row.pool.as_str()));
        let dropped: BTreeSet<String> = dropped.map(|row| row.id).collect();
        if let Some(events) = &mut self.events {
            events.retain(|row| !dropped.contains(&row.order));
        }
        if let Some(ledger) = &mut self.ledger {
            ledger.retain(|row| !pools.contains(row.pool.as_str()));
        }
        self.waiting.retain(|row| !pools.contains(row.pool.as_str()));
    }
}

/// Reads every dump of a run directory, by node name.
pub fn read_all(dir: &Path) -> anyhow::Result<Vec<Dump>> {
    let place = dir.join("dump");
    let mut dumps: Vec<Dump> = Vec::new();
    for entry in fs::read_dir(&place).with_context(|| format!("cannot list {}", place.display()))? {
        let path = entry?.path();
        if path.extension().is_some_and(|ext| ext == "json") {
            let text = fs::read_to_string(&path)
                .with_context(|| format!("cannot read {}", path.display()))?;
            let dump = serde_json::from_str(&text)
                .with_context(|| format!("{} is not a dump", path.display()))?;
            dumps.push(dump);
        }
    }
    dumps.sort_by(|a, b| a.node.cmp(&b.node));
    Ok(dumps)
}
