//! The record of what a restored cluster did before and just after its release, which is when the
//! operator clears the alarm `restored`. Part of `copies.json`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The event of a new order.
pub const ORDERED: &str = "order.created";
/// The event type of a waitlist entry that became an order.
pub const PROMOTED: &str = "waitlist.promoted";
/// The event of a hold that ran out.
pub const EXPIRED: &str = "order.expired";
/// The event of an order that was canceled.
pub const CANCELED: &str = "order.canceled";
/// The event of a sale that ended.
pub const CLOSED: &str = "sale.closed";

/// The record of one restored cluster.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Reopening {
    /// The id of the single waitlist entry of each sale or product whose units the test will free,
    /// keyed by that sale or product. Lists only entries still waiting after the restore.
    pub waiting: BTreeMap<String, String>,
    /// Every attempt to buy, in the order in which they were made.
    pub purchases: Vec<Purchase>,
    /// The first revision after the release was requested.
    pub released: u64,
    /// Orders, promotions, expiries, cancellations and closings after the revision of the copy.
    pub events: Vec<ShopEvent>,
}

impl Reopening {
    /// The events of this type before the release.
    pub fn while_closed<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a ShopEvent> {
        self.events.iter().filter(move |it| it.name == name && it.revision < self.released)
    }
}

/// The stage that a restored cluster has reached on its way to reopening.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// The cluster has started.
    Restored,
    /// The clock has been advanced past the deadlines of holds and sales, and staff have freed
    /// units.
    Expired,
    /// Staff have resumed every sale and offered every product.
    Resumed,
    /// The alarm is cleared.
    Released,
}

/// How a customer tries to get units.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Way {
    /// A customer orders.
    Order,
    /// A customer joins a waitlist.
    Join,
}

/// One attempt to get a unit, and its answer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Purchase {
    /// The stage at which the attempt was made.
    pub stage: Stage,
    /// Whether it was an order or a waitlist entry.
    pub way: Way,
    /// The sale or product.
    pub pool: String,
    /// The code of the refusal, or the revision that accepted it.
    pub answer: Answer,
}

/// What became of an attempt.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// Accepted at this revision.
    Accepted(u64),
    /// Refused with this code.
    Refused(String),
}

/// An event that takes units or frees them.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ShopEvent {
    /// The revision that caused it.
    pub revision: u64,
    /// One of the five types above.
    #[serde(rename = "type")]
    pub name: String,
    /// Its order, place in line or sale.
    pub subject: String,
}

/// An event of the admin list, if it is of one of the five types.
pub fn shop_event(row: &Value) -> Option<ShopEvent> {
    let name = row["type"].as_str()?;
    let subject = match name {
        ORDERED | EXPIRED | CANCELED => "order_id",
        PROMOTED => "waitlist_entry_id",
        CLOSED => "sale_id",
        _ => return None,
    };
    let subject = row["data"][subject].as_str()?.to_owned();
    Some(ShopEvent { revision: row["revision"].as_u64()?, name: name.to_owned(), subject })
}
