//! The state and request handling of the mock provider, modelled on the API reference of Toss
//! Payments.
//!
//! Nothing runs in the background: each outcome is decided when it is requested, and becomes
//! visible at a set time.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::record::payment::Charge;
use crate::record::timestamp;

/// The duration of a slow confirmation: longer than a test client waits.
const SLOW: Duration = Duration::from_secs(4);
/// The duration of the slowest confirmation: half the timeout that Toss asks shops to use.
const VERY_SLOW: Duration = Duration::from_secs(30);
/// How long an asynchronous cancellation is `IN_PROGRESS`.
const CANCEL_TIME: Duration = Duration::from_secs(3);

/// A request of a node.
pub(super) struct ProviderRequest {
    pub(super) method: String,
    pub(super) path: String,
    pub(super) key: Option<String>,
    pub(super) body: Value,
}

/// A response, and when it is sent.
#[derive(Clone, Debug)]
pub(super) struct Reply {
    pub(super) status: u16,
    pub(super) body: Value,
    pub(super) at: Instant,
}

/// The state of the mock provider.
#[derive(Clone, Debug)]
pub(super) struct Toss {
    /// Whether some confirmations and cancellations are slow, and some cancellations fail.
    has_late_outcomes: bool,
    /// By payment key.
    payments: BTreeMap<String, Payment>,
    cancels: u64,
    /// The first reply to each idempotency key, which is replayed for retries.
    replies: BTreeMap<String, Reply>,
}

#[derive(Clone, Debug)]
struct Payment {
    /// When the payment was requested, in the format of Toss: Korean local time, with no UTC
    /// offset.
    requested_at: String,
    attempt: String,
    amount: u64,
    confirmation: Outcome,
    cancels: Vec<Cancel>,
}

#[derive(Clone, Debug)]
struct Cancel {
    amount: u64,
    reason: String,
    outcome: Outcome,
}

#[derive(Clone, Copy, Debug)]
struct Outcome {
    at: Instant,
    fails: bool,
}

impl Outcome {
    fn status(self, now: Instant) -> &'static str {
        match (now < self.at, self.fails) {
            (true, _) => "IN_PROGRESS",
            (false, true) => "ABORTED",
            (false, false) => "DONE",
        }
    }
}

impl Toss {
    pub(super) const fn new(has_late_outcomes: bool) -> Self {
        Self { has_late_outcomes, payments: BTreeMap::new(), cancels: 0, replies: BTreeMap::new() }
    }

    pub(super) fn answer(&mut self, request: &ProviderRequest, now: Instant) -> Reply {
        let key = request.key.as_ref().map(|key| format!("{key} {}", request.path));
        match key.as_ref().and_then(|key| self.replies.get(key)) {
            Some(first) if now < first.at => refused(409, "IDEMPOTENT_REQUEST_PROCESSING", now),
            Some(first) => first.clone(),
            None => {
                let reply = self.execute(request, now);
                self.replies.extend(key.map(|key| (key, reply.clone())));
                reply
            }
        }
    }

    /// Returns when the last confirmation or cancellation completes.
    pub(super) fn busy_until(&self) -> Option<Instant> {
        let confirmations = self.payments.values().map(|payment| payment.confirmation.at);
        let cancels = self.payments.values().flat_map(|payment| &payment.cancels);
        confirmations.chain(cancels.map(|cancel| cancel.outcome.at)).max()
    }

    pub(super) fn charges(&self, now: Instant) -> Vec<Charge> {
        let charge = |payment: &Payment| {
            let status = payment.confirmation.status(now);
            Charge {
                attempt: payment.attempt.clone(),
                taken: if status == "DONE" { payment.amount } else { 0 },
                declined: status == "ABORTED",
                refunds: payment.canceled("DONE", now).collect(),
                failed_refunds: payment.canceled("ABORTED", now).collect(),
            }
        };
        self.payments.values().map(charge).collect()
    }

    fn execute(&mut self, request: &ProviderRequest, now: Instant) -> Reply {
        if let Some(query) = request.path.strip_prefix("/v1/transactions?") {
            return self.transactions(query, now);
        }
        let path = request.path.trim_start_matches("/v1/payments/");
        let names: Vec<&str> = path.split('/').collect();
        match (request.method.as_str(), names.as_slice()) {
            ("POST", ["confirm"]) => self.confirm(&request.body, now),
            ("POST", [name, "cancel"]) => self.cancel(name, &request.body, now),
            ("GET", ["orders", attempt]) => self.shown(&format!("tk_{attempt}"), now),
            ("GET", [name]) => self.shown(name, now),
            _ => refused(404, "NOT_FOUND", now),
        }
    }

    /// Lists the approvals and cancellations of the payments that were requested in a period. A run has
    /// too few for a second page.
    fn transactions(&self, query: &str, now: Instant) -> Reply {
        let parameter = |name: &str| {
            let value =
                query.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
            value.map(|value| value.replace("%3A", ":"))
        };
        let (Some(start), Some(end)) = (parameter("startDate"), parameter("endDate")) else {
            return refused(400, "INVALID_REQUEST", now);
        };
        let mut listed = Vec::new();
        for (name, payment) in &self.payments {
            let is_in_period = start <= payment.requested_at && payment.requested_at <= end;
            if !is_in_period || payment.confirmation.status(now) != "DONE" {
                continue;
            }
            let cancels = payment.canceled("DONE", now).map(|amount| ("CANCELED", amount));
            for (status, amount) in [("DONE", payment.amount)].into_iter().chain(cancels) {
                listed.push(json!({
                    "transactionKey": format!("list{}_{name}", listed.len()), "paymentKey": name,
                    "orderId": payment.attempt, "status": status, "currency": "KRW", "amount": amount,
                }));
            }
        }
        Reply { status: 200, body: Value::Array(listed), at: now }
    }

    /// Confirms a payment. The outcome depends on the number of payments so far and not on chance,
    /// so that even a short run sees every outcome.
    fn confirm(&mut self, body: &Value, now: Instant) -> Reply {
        let text = |name: &str| body.get(name).and_then(Value::as_str);
        let amount = body.get("amount").and_then(Value::as_u64);
        let (Some(name), Some(attempt), Some(amount)) =
            (text("paymentKey"), text("orderId"), amount)
        else {
            return refused(400, "INVALID_REQUEST", now);
        };
        if self.payments.contains_key(name) {
            return refused(400, "ALREADY_PROCESSED_PAYMENT", now);
        }
        let number = self.payments.len();
        let at = match number {
            2 if self.has_late_outcomes => now + VERY_SLOW,
            _ if self.has_late_outcomes && number % 20 == 12 => now + SLOW,
            _ => now,
        };
        let confirmation = Outcome { at, fails: number % 9 == 3 };
        let payment = Payment {
            requested_at: now_in_korea(),
            attempt: attempt.to_owned(),
            amount,
            confirmation,
            cancels: Vec::new(),
        };
        self.payments.insert(name.to_owned(), payment);
        if confirmation.fails {
            refused(403, "REJECT_CARD_PAYMENT", at)
        } else {
            self.shown(name, at)
        }
    }

    /// Refunds `cancelAmount`, or the whole remaining balance if the body has no such field.
    fn cancel(&mut self, name: &str, body: &Value, now: Instant) -> Reply {
        let Some(reason) = body.get("cancelReason").and_then(Value::as_str) else {
            return refused(400, "INVALID_REQUEST", now);
        };
        let Some(payment) = self.payments.get_mut(name) else {
            return refused(404, "NOT_FOUND_PAYMENT", now);
        };
        if payment.confirmation.status(now) != "DONE" {
            return refused(403, "NOT_CANCELABLE_PAYMENT", now);
        }
        if payment.balance(now) == 0 {
            return refused(400, "ALREADY_CANCELED_PAYMENT", now);
        }
        let left = payment.balance(now) - payment.canceled("IN_PROGRESS", now).sum::<u64>();
        let Some(amount) = body.get("cancelAmount").map_or(Some(left), Value::as_u64) else {
            return refused(400, "INVALID_REQUEST", now);
        };
        if amount == 0 || amount > left {
            return refused(403, "NOT_CANCELABLE_AMOUNT", now);
        }
        self.cancels += 1;
        let outcome = match self.cancels % 5 {
            turn @ (0 | 2) if self.has_late_outcomes => {
                Outcome { at: now + CANCEL_TIME, fails: turn == 2 }
            }
            _ => Outcome { at: now, fails: false },
        };
        payment.cancels.push(Cancel { amount, reason: reason.to_owned(), outcome });
        self.shown(name, now)
    }

    fn shown(&self, name: &str, at: Instant) -> Reply {
        let Some(payment) = self.payments.get(name) else {
            return refused(404, "NOT_FOUND_PAYMENT", at);
        };
        let balance = payment.balance(at);
        // A payment that was canceled in parts may stay `PARTIAL_CANCELED` with a balance of 0.
        let is_canceled = payment.canceled("DONE", at).any(|amount| amount == payment.amount);
        let status = match payment.confirmation.status(at) {
            "DONE" if is_canceled => "CANCELED",
            "DONE" if balance < payment.amount => "PARTIAL_CANCELED",
            other => other,
        };
        let cancels = payment.cancels.iter().enumerate().map(|(place, cancel)| {
            json!({
                "transactionKey": format!("tx{place}_{name}"), "cancelAmount": cancel.amount,
                "cancelReason": cancel.reason, "cancelStatus": cancel.outcome.status(at),
            })
        });
        let cancels = Some(cancels.collect::<Vec<_>>()).filter(|all| !all.is_empty());
        let failure = json!({"code": "REJECT_CARD_PAYMENT", "message": "over the limit"});
        let body = json!({
            "paymentKey": name, "orderId": payment.attempt, "status": status, "currency": "KRW",
            "totalAmount": payment.amount, "balanceAmount": balance, "cancels": cancels,
            "failure": (status == "ABORTED").then_some(failure),
        });
        Reply { status: 200, body, at }
    }
}

impl Payment {
    /// The amounts of its cancellations in this status.
    fn canceled(&self, status: &str, now: Instant) -> impl Iterator<Item = u64> {
        let cancels = self.cancels.iter().filter(move |it| it.outcome.status(now) == status);
        cancels.map(|cancel| cancel.amount)
    }

    fn balance(&self, now: Instant) -> u64 {
        self.amount - self.canceled("DONE", now).sum::<u64>()
    }
}

fn now_in_korea() -> String {
    let korea_ms = timestamp::now_ms() + 9 * 3_600_000;
    timestamp::rfc3339(korea_ms).unwrap_or_default().replace('Z', "")
}

fn refused(status: u16, code: &str, at: Instant) -> Reply {
    Reply { status, body: json!({"code": code, "message": "refused"}), at }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn post(toss: &mut Toss, path: &str, key: &str, body: Value) -> Value {
        let path = format!("/v1/payments/{path}");
        let key = Some(key.to_owned());
        let request = ProviderRequest { method: "POST".into(), path, key, body };
        toss.answer(&request, Instant::now()).body
    }

    #[test]
    fn the_mock_provider_accepts_partial_cancellations_only_up_to_the_remaining_balance() {
        let mut toss = Toss::new(false);
        let payment = json!({"paymentKey": "tk", "orderId": "pay_1-1", "amount": 3000});
        post(&mut toss, "confirm", "confirm", payment);
        let mut cancel = |key: &str, mut body: Value| {
            body["cancelReason"] = json!("broken");
            post(&mut toss, "tk/cancel", key, body)
        };
        let first = cancel("a", json!({"cancelAmount": 500}));
        assert_eq!(first["balanceAmount"], 2500);
        assert_eq!(cancel("a", json!({"cancelAmount": 500})), first);
        assert_eq!(cancel("b", json!({"cancelAmount": 2501}))["code"], "NOT_CANCELABLE_AMOUNT");
        assert_eq!(cancel("c", json!({"cancelAmount": -1}))["code"], "INVALID_REQUEST");
        let rest = cancel("d", json!({}));
        assert_eq!(rest["status"], "PARTIAL_CANCELED");
        assert_eq!(rest["balanceAmount"], 0);
        assert_eq!(cancel("e", json!({}))["code"], "ALREADY_CANCELED_PAYMENT");
        assert_eq!(toss.charges(Instant::now())[0].refunds, [500, 2500]);
    }
}
