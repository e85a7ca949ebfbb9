//! The requests of the workload `payments`, and the provider's transaction list.

use std::fs;
use std::path::Path;

use anyhow::Context;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::http::Request;
use super::invocation::{Customer, Invocation};

/// The price of a unit, in KRW.
pub const UNIT_PRICE: u64 = 1000;
/// The name of the file with the provider's transaction list in a run directory.
pub const BOOKS: &str = "provider.json";

const CHOOSE: &str = "choose";
const PAY: &str = "pay";

/// Whether `f` is a payment operation.
pub fn covers(f: &str) -> bool {
    matches!(f, CHOOSE | PAY)
}

/// The ids that the browser receives when the customer chooses a payment provider.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Checkout {
    /// `pay_...`
    pub payment: String,
    /// The provider's order id for the next payment attempt; `None` with the sandbox provider.
    pub attempt: Option<String>,
}

/// A payment provider.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Provider {
    /// The harness's mock of the Toss Payments API.
    Toss,
    /// The product's built-in sandbox provider, which keeps no transaction list.
    Sandbox,
}

/// A customer chooses how to pay for an order: with Toss, or with the sandbox if `token` is given.
/// The token selects the sandbox's behavior.
pub fn choose(customer: &Customer, key: &str, order: &str, token: Option<&str>) -> Invocation {
    let path = format!("/v1/orders/{order}/payments");
    let body = match token {
        Some(token) => json!({"provider": "sandbox", "token": token}),
        None => json!({"provider": "toss"}),
    };
    let request = Request::post(path, &customer.token, key, body);
    Invocation { f: CHOOSE, pool: None, value: json!({"order": order}), request }
}

/// Builds the request with which a customer asks for the other shop's payment link for `order`.
pub fn ask_for_link(customer: &Customer, key: &str, order: &str) -> Invocation {
    let request = Request::post(
        format!("/v1/orders/{order}/payments"),
        &customer.token,
        key,
        json!({"provider": "external"}),
    );
    Invocation { f: CHOOSE, pool: None, value: json!({"order": order}), request }
}

/// A customer confirms a payment, which their browser has authenticated.
pub fn pay(customer: &Customer, key: &str, checkout: &Checkout, units: u64) -> Invocation {
    let Checkout { payment, attempt } = checkout;
    let mut body = json!({"amount": units * UNIT_PRICE});
    if let Some(attempt) = attempt {
        body["payment_key"] = json!(format!("tk_{attempt}"));
        body["provider_order_id"] = json!(attempt);
    }
    let path = format!("/v1/payments/{payment}/confirmations");
    let request = Request::post(path, &customer.token, key, body);
    Invocation {
        f: PAY,
        pool: None,
        value: json!({"payment": payment, "attempt": attempt}),
        request,
    }
}

/// Extracts the response fields that the history records; `None` if one is missing.
pub(super) fn answer(f: &str, body: &Value) -> Option<Value> {
    let attempt = body.pointer("/checkout/provider_order_id");
    Some(match f {
        CHOOSE => json!({"payment": body.get("id")?, "attempt": attempt}),
        _ => json!({"status": body.get("status")?}),
    })
}

/// A confirmation that reached the provider.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Charge {
    /// The provider's order id for the payment attempt.
    pub attempt: String,
    /// The amount charged, in KRW.
    pub taken: u64,
    /// Whether the card was declined.
    #[serde(default)]
    pub declined: bool,
    /// The amount of each successful refund.
    #[serde(default)]
    pub refunds: Vec<u64>,
    /// The amount of each refund that was accepted, and failed later.
    #[serde(default)]
    pub failed_refunds: Vec<u64>,
}

impl Charge {
    /// The amount charged, minus successful refunds.
    pub fn kept(&self) -> u64 {
        self.taken.saturating_sub(self.refunds.iter().sum())
    }

    /// The order that it was for: `ord_x` for the attempt `pay_x-1`.
    pub fn order(&self) -> String {
        self.attempt.rsplit_once('-').map_or("", |(payment, _)| payment).replace("pay_", "ord_")
    }
}

/// Whether the provider of a run with this workload is slow, and fails refunds that it has accepted.
pub fn has_late_outcomes(workload: &str) -> bool {
    workload == "payments"
}

/// The transaction list in a run directory, if a provider kept one.
pub fn read(dir: &Path) -> anyhow::Result<Option<Vec<Charge>>> {
    let place = dir.join(BOOKS);
    if !place.exists() {
        return Ok(None);
    }
    let text = fs::read_to_string(&place)?;
    serde_json::from_str(&text).map(Some).with_context(|| format!("{} is damaged", place.display()))
}
