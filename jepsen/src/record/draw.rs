//! The requests of the workload `draw`, besides orders, and what is kept of their answers.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::http::Request;
use super::invocation::{self, Customer, Invocation, NewSale};
use super::waitlist;

/// Enters a draw, or joins its line after the opening.
pub const ENTER: &str = "enter";
/// Reads an entry.
pub const ENTRY: &str = "entry";
/// Reads a draw.
pub const DRAW: &str = "draw";
/// Reads a draw's entry list.
pub const LEAVES: &str = "leaves";

/// The steps of a draw, at each of which a leader can be killed.
pub const STEPS: [&str; 4] = ["collect", "freeze", "draw", "serve"];
/// The longest list that one request reads.
pub const LEAVES_MAX: u64 = 100;

/// Whether `f` is a draw operation.
pub fn covers(f: &str) -> bool {
    matches!(f, ENTER | ENTRY | DRAW | LEAVES)
}

/// Staff creates a sale with a local draw, whose line may be paced.
pub fn sale(staff: &str, key: &str, new: &NewSale, per_second: Option<u64>) -> Invocation {
    let mut sale = invocation::sale(staff, key, new);
    if let Some(body) = &mut sale.request.body {
        body["opening"] = json!({"mode": "draw", "randomness": "local"});
        body["admit_per_second"] = json!(per_second);
    }
    sale.value["opens_at"] = json!(new.opens_at);
    sale.value["pay_within_seconds"] = json!(new.pay_within_seconds);
    sale
}

/// A customer enters.
pub fn enter(customer: &Customer, key: &str, sale: &str, quantity: u64) -> Invocation {
    Invocation { f: ENTER, ..waitlist::join(customer, key, sale, quantity) }
}

/// A customer looks at their entry.
pub fn entry(customer: &Customer, sale: &str, entry: &str) -> Invocation {
    Invocation { f: ENTRY, pool: Some(sale.to_owned()), ..waitlist::place(customer, entry) }
}

/// Anyone reads the draw of a sale.
pub fn read(sale: &str) -> Invocation {
    let request = Request::get(format!("/v1/sales/{sale}/draw"), "");
    Invocation { f: DRAW, pool: Some(sale.to_owned()), value: Value::Null, request }
}

/// Anyone reads the entry list of a sale's draw.
pub fn leaves(sale: &str) -> Invocation {
    let request = Request::get(format!("/v1/sales/{sale}/draw/leaves?limit={LEAVES_MAX}"), "");
    Invocation { f: LEAVES, request, ..read(sale) }
}

/// The state of a draw.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// Buyers enter.
    Collecting,
    /// The list is fixed.
    Frozen,
    /// The order of the entries is drawn.
    Drawn,
}

/// The answer to [`read`]. Bytes are in hex.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Draw {
    /// The draw's state.
    pub state: State,
    /// The length of its list.
    pub entries: usize,
    /// The hash of the frozen list.
    pub root: Option<String>,
    /// The hash of the randomness.
    pub commitment: Option<String>,
    /// The random value that decides the order.
    pub randomness: Option<String>,
    /// The shop's key.
    pub public_key: Option<String>,
}

/// The answer to [`enter`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Receipt {
    /// `wle_...`
    pub id: String,
    /// When its customer first entered, in log time.
    pub created_at: String,
    /// `None` if it came after the opening.
    pub draw: Option<Lot>,
}

/// An entry's leaf in the draw's Merkle tree.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Lot {
    /// The leaf's index in the list.
    pub index: usize,
    /// The leaf hash, in hex.
    pub leaf: String,
    /// The salt that is hashed with the entry's id, in hex.
    pub salt: String,
}

/// Extracts the response fields that the history records; `None` if one is missing.
pub(super) fn answer(f: &str, body: &Value) -> Option<Value> {
    Some(match f {
        ENTER => json!(Receipt::deserialize(body).ok()?),
        DRAW => json!(Draw::deserialize(body).ok()?),
        ENTRY => {
            let status = body.get("status")?;
            let draw = &body["draw"];
            json!({"status": status, "order": body["order_id"], "index": draw["index"],
                "place": draw["place"]})
        }
        _ => {
            let rows = body["data"].as_array().filter(|_| body["next_cursor"].is_null())?;
            let leaves = rows.iter().enumerate();
            let leaves = leaves.map(|(at, row)| row.get("leaf").filter(|_| row["index"] == at));
            json!({"leaves": leaves.collect::<Option<Vec<_>>>()?})
        }
    })
}
