//! Extracts the part of a response that goes into the history.

use serde_json::{Value, json};

use super::invocation::{TIME, balances};
use super::refund::{self, REFUND};
use super::{account, call_off, draw, outcome, payment, transfer, variants, waitlist, withdrawal};

/// The part of an answer that the model predicts; `None` if it is missing.
pub(super) fn answer(f: &str, body: &Value) -> Option<Value> {
    let text = |name: &str| body.get(name).and_then(Value::as_str);
    let version = || body.get("version").and_then(Value::as_u64);
    Some(match f {
        "product" => json!({"product": text("id")?, "version": version()?}),
        "read" | "price" => {
            let price = body.get("price").and_then(|price| price.get("amount")?.as_u64());
            json!({"price": price?, "version": version()?})
        }
        "sale" => json!({"sale": text("id")?}),
        "order" => {
            json!({"order": text("id")?, "status": text("status")?, "pay_by": text("pay_by")?})
        }
        "stock" | "adjust" => balances(body)?,
        "allot" | "close" => balances(body.get("stock")?)?,
        "orders" => {
            let whole = body.get("next_cursor").is_some_and(Value::is_null);
            let rows = body.get("data").and_then(Value::as_array).filter(|_| whole)?;
            let row = |row: &Value| Some((row.get("id")?.clone(), row.get("status")?.clone()));
            json!({"orders": rows.iter().map(row).collect::<Option<Vec<_>>>()?})
        }
        TIME => match body.get("test_clock") {
            Some(Value::Bool(true)) => json!({"now": text("now")?, "test_clock": true}),
            _ => json!({"now": text("now")?}),
        },
        REFUND => refund::answer(body)?,
        transfer::TRANSFER => transfer::answer(body)?,
        _ if account::covers(f) => account::answer(f, body)?,
        withdrawal::WITHDRAW => json!({"effect": text("effect")?}),
        call_off::CALL_OFF => json!({"at": text("called_off_at")?}),
        _ if draw::covers(f) => draw::answer(f, body)?,
        _ if outcome::covers(f) => outcome::answer(f, body)?,
        _ if payment::covers(f) => payment::answer(f, body)?,
        _ if variants::covers(f) => variants::answer(f, body)?,
        _ if waitlist::covers(f) => waitlist::answer(f, body)?,
        _ => {
            let nested = body.get("order").and_then(|order| order.get("status")?.as_str());
            json!({"status": nested.or_else(|| text("status"))?})
        }
    })
}
