//! The requests that read a draw's outcome, and the staff requests that affect it.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::http::Request;
use super::invocation::Invocation;

/// Reads the outcome. The history keeps the whole document, because all of it is signed.
pub const OUTCOME: &str = "outcome";
/// Reads the places of an outcome.
pub const PLACES: &str = "places";
/// Removes an entry from the line.
pub const REMOVE: &str = "remove";
/// Reads the feature level.
pub const LEVEL: &str = "level";

/// The first feature level at which draws publish an outcome. The level when the draw's entry list
/// was frozen is the one that counts.
pub const FIRST_LEVEL: u64 = 3;

/// Whether `f` is one of this module's operations.
pub fn covers(f: &str) -> bool {
    matches!(f, OUTCOME | PLACES | REMOVE | LEVEL)
}

/// Staff reads the cluster's feature level. Clients check it first, because older releases lack the
/// other routes in this module.
pub fn level(staff: &str) -> Invocation {
    let request = Request::get("/v1/cluster", staff);
    Invocation { f: LEVEL, pool: None, value: Value::Null, request }
}

/// Anyone reads the outcome of a sale.
pub fn read(sale: &str) -> Invocation {
    let request = Request::get(format!("/v1/sales/{sale}/draw/outcome"), "");
    Invocation { f: OUTCOME, pool: Some(sale.to_owned()), value: Value::Null, request }
}

/// Anyone reads the places of the outcome with this revision. They fit one page.
pub fn places(sale: &str, revision: u64) -> Invocation {
    let path = format!("/v1/sales/{sale}/draw/outcome/places?limit=1000&revision={revision}");
    Invocation { f: PLACES, request: Request::get(path, ""), ..read(sale) }
}

/// Staff removes an entry.
pub fn remove(staff: &str, key: &str, sale: &str, entry: &str) -> Invocation {
    let path = format!("/v1/admin/waitlist-entries/{entry}/removals");
    let request = Request::post(path, staff, key, json!({"reason": "It looks like a bot."}));
    Invocation { f: REMOVE, pool: Some(sale.to_owned()), value: json!({"entry": entry}), request }
}

/// Staff cancels an order, and may write its units off. The stock model treats this as an ordinary
/// cancellation.
pub fn cancel(staff: &str, key: &str, sale: &str, order: &str, scrap: bool) -> Invocation {
    let body = if scrap { json!({"restock": false}) } else { json!({}) };
    Invocation {
        f: "cancel",
        pool: Some(sale.to_owned()),
        value: json!({"order": order, "by": "staff"}),
        request: Request::post(format!("/v1/admin/orders/{order}/cancellations"), staff, key, body),
    }
}

/// The result for one place in a draw.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fate {
    /// It has an unpaid order.
    Holding,
    /// It has paid.
    Paid,
    /// Its order expired, or the payment failed.
    Unpaid,
    /// The buyer left the line or canceled the order.
    Left,
    /// Its buyer had reached the limit.
    OverLimit,
    /// The buyer was skipped for now, and is still in line.
    Waiting,
    /// Staff removed the entry or canceled its order.
    RemovedByShop,
}

impl Fate {
    /// Every fate.
    pub const ALL: [Self; 7] = [
        Self::Holding,
        Self::Paid,
        Self::Unpaid,
        Self::Left,
        Self::OverLimit,
        Self::Waiting,
        Self::RemovedByShop,
    ];

    /// The name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Holding => "holding",
            Self::Paid => "paid",
            Self::Unpaid => "unpaid",
            Self::Left => "left",
            Self::OverLimit => "over_limit",
            Self::Waiting => "waiting",
            Self::RemovedByShop => "removed_by_shop",
        }
    }
}

/// The quantity and the fate of a place.
pub type Place = (u32, Fate);

/// The answer to [`places`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Places {
    /// The revision of their outcome.
    pub revision: u64,
    /// The places in order, starting at place 0.
    pub places: Vec<Place>,
}

/// Extracts the response fields that the history records; `None` if one is missing.
pub(super) fn answer(f: &str, body: &Value) -> Option<Value> {
    Some(match f {
        OUTCOME => body["revision"].as_u64().and(body["reached"].as_u64()).map(|_| body.clone())?,
        PLACES => {
            let rows = body["data"].as_array().filter(|_| body["next_cursor"].is_null())?;
            let place = |(at, row): (usize, &Value)| {
                let place = Place::deserialize(json!([row["quantity"], row["fate"]]));
                place.ok().filter(|_| row["place"] == at)
            };
            let places = rows.iter().enumerate().map(place).collect::<Option<_>>()?;
            json!(Places { revision: body["revision"].as_u64()?, places })
        }
        LEVEL => json!({"level": body["feature_level"].as_u64()?}),
        _ => json!({"status": body.get("status")?, "reason": body["reason"]}),
    })
}
