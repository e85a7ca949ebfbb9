//! Toss Payments, for cards: the browser authenticates, and `/v1/payments/confirm` takes the money.

use std::collections::{BTreeMap, HashMap};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use firstcome_api_types::op;
use firstcome_api_types::payment::{CheckoutBody, Confirmation};
use firstcome_terminal::output::field;
use firstcome_terminal::rfc3339;
use serde_json::{Value, json};

use super::api::{Api, Call, Charge, Refusal, Reply};
use crate::connection::Post;

pub(crate) const SECRET_KEY: &str = "test_sk_rehearsal0000000000000000000";
pub(crate) const CLIENT_KEY: &str = "test_ck_rehearsal0000000000000000000";

const CONFIRM: &str = "POST /v1/payments/confirm";
const GET: &str = "GET /v1/payments/{id}";
const GET_BY_ORDER: &str = "GET /v1/payments/orders/{id}";
const CANCEL: &str = "POST /v1/payments/{id}/cancel";
const TRANSACTIONS: &str = "GET /v1/transactions";

/// A payment must be confirmed within ten minutes after its authentication.
const SESSION_MS: i64 = 10 * 60 * 1000;
/// Toss writes times as they are in Korea.
const KOREA_MS: i64 = 9 * 60 * 60 * 1000;

#[derive(Default)]
pub(super) struct Toss {
    /// By `paymentKey`.
    payments: BTreeMap<String, Payment>,
    /// The `paymentKey` of each `orderId`.
    keys: HashMap<String, String>,
    /// Each approval and each cancellation, oldest first.
    transactions: Vec<Value>,
    webhooks: Vec<Post>,
}

struct Payment {
    key: String,
    /// The `orderId`.
    name: String,
    /// Our order.
    order: String,
    status: &'static str,
    amount: i64,
    requested_ms: i64,
    approved_ms: Option<i64>,
    /// Amount and body of each cancellation.
    cancels: Vec<(i64, Value)>,
}

impl Api for Toss {
    fn endpoints(&self) -> &'static [&'static str] {
        &[CONFIRM, GET, GET_BY_ORDER, CANCEL, TRANSACTIONS]
    }

    fn authorization(&self) -> String {
        format!("Basic {}", STANDARD.encode(format!("{SECRET_KEY}:")))
    }

    fn refuse(&self, refusal: Refusal) -> Reply {
        match refusal {
            Refusal::WrongKey => error(401, "UNAUTHORIZED_KEY"),
            Refusal::NoSuchEndpoint => error(404, "NOT_FOUND"),
            Refusal::RateLimited => error(429, "TOO_MANY_REQUESTS"),
            Refusal::KeyInUse => error(409, "IDEMPOTENT_REQUEST_PROCESSING"),
            Refusal::KeyReused => error(400, "INVALID_IDEMPOTENCY_KEY"),
        }
    }

    fn execute(&mut self, call: &Call<'_>) -> Reply {
        let body: Value = serde_json::from_slice(call.body).unwrap_or_default();
        let found = match call.endpoint {
            CONFIRM => self.confirm(&body),
            CANCEL => self.cancel(call.id, &body),
            GET_BY_ORDER => self.show(self.keys.get(call.id).map_or("", String::as_str)),
            TRANSACTIONS => self.list(call.query),
            _ => self.show(call.id),
        };
        found.map_or_else(|refused| refused, |body| Reply::new(200, body))
    }

    fn authorize(
        &mut self,
        order: &str,
        amount: i64,
        checkout: &CheckoutBody,
    ) -> Result<Confirmation, String> {
        let name = checkout.provider_order_id.clone().unwrap_or_default();
        let is_plain = |b: u8| b.is_ascii_alphanumeric() || b"-_".contains(&b);
        let is_valid = (6..=64).contains(&name.len()) && name.bytes().all(is_plain);
        if !is_valid || checkout.client_key != CLIENT_KEY {
            return Err("Toss refuses the checkout's client key or order id".to_owned());
        }

        let key = format!("trehearsal{:012}", self.payments.len());
        let confirmation = Confirmation {
            amount,
            payment_key: Some(key.clone()),
            provider_order_id: Some(name.clone()),
        };
        self.keys.insert(name.clone(), key.clone());
        let payment = Payment {
            key: key.clone(),
            name,
            order: order.to_owned(),
            status: "IN_PROGRESS",
            amount,
            requested_ms: rfc3339::now_ms(),
            approved_ms: None,
            cancels: Vec::new(),
        };
        self.payments.insert(key, payment);
        Ok(confirmation)
    }

    fn take_webhooks(&mut self) -> Vec<Post> {
        std::mem::take(&mut self.webhooks)
    }

    fn charges(&self) -> Vec<Charge> {
        let approved = self.payments.values().filter(|payment| payment.approved_ms.is_some());
        let charge = |payment: &Payment| Charge {
            order: payment.order.clone(),
            amount: payment.amount,
            refunded: payment.amount - payment.balance(),
        };
        approved.map(charge).collect()
    }

    fn declined(&self) -> Vec<String> {
        let expired = self.payments.values().filter(|payment| payment.status == "EXPIRED");
        expired.map(|payment| payment.order.clone()).collect()
    }
}

impl Toss {
    fn show(&self, key: &str) -> Result<Value, Reply> {
        self.payments.get(key).map(Payment::to_json).ok_or_else(|| error(404, "NOT_FOUND_PAYMENT"))
    }

    fn confirm(&mut self, body: &Value) -> Result<Value, Reply> {
        let key = field(body, "paymentKey");
        let Some(payment) = self.payments.get_mut(&key) else {
            return Err(error(404, "NOT_FOUND_PAYMENT_SESSION").invalid("an unknown paymentKey"));
        };
        if field(body, "orderId") != payment.name || body["amount"] != payment.amount {
            return Err(error(400, "INVALID_REQUEST").invalid("another orderId or amount"));
        }
        if payment.approved_ms.is_some() {
            return Err(error(400, "ALREADY_PROCESSED_PAYMENT"));
        }
        let now = rfc3339::now_ms();
        if now > payment.requested_ms + SESSION_MS {
            payment.status = "EXPIRED";
            return Err(error(404, "NOT_FOUND_PAYMENT_SESSION"));
        }
        (payment.status, payment.approved_ms) = ("DONE", Some(now));
        let amount = payment.amount;
        self.record(&key, amount)
    }

    fn cancel(&mut self, key: &str, body: &Value) -> Result<Value, Reply> {
        let payment = self.payments.get_mut(key).ok_or_else(|| error(404, "NOT_FOUND_PAYMENT"))?;
        if !body["cancelReason"].is_string() {
            return Err(error(400, "INVALID_REQUEST").invalid("no cancelReason"));
        }
        let amount = body["cancelAmount"].as_i64().unwrap_or(payment.balance());
        if payment.approved_ms.is_none() {
            return Err(error(403, "NOT_CANCELABLE_PAYMENT"));
        } else if payment.balance() == 0 {
            return Err(error(400, "ALREADY_CANCELED_PAYMENT"));
        } else if !(1..=payment.balance()).contains(&amount) {
            return Err(error(403, "NOT_CANCELABLE_AMOUNT"));
        }
        let cancel = json!({
            "transactionKey": transaction_key(self.transactions.len()), "cancelAmount": amount,
            "cancelReason": body["cancelReason"], "cancelStatus": "DONE",
            "canceledAt": time(rfc3339::now_ms()), "refundableAmount": payment.balance() - amount,
        });
        payment.cancels.push((amount, cancel));
        payment.status = if payment.balance() == 0 { "CANCELED" } else { "PARTIAL_CANCELED" };
        self.record(key, amount)
    }

    /// Books money that has moved, tells the shop, and returns the payment.
    fn record(&mut self, key: &str, amount: i64) -> Result<Value, Reply> {
        let (payment, now) = (self.show(key)?, time(rfc3339::now_ms()));
        self.transactions.push(json!({
            "mId": payment["mId"], "transactionKey": transaction_key(self.transactions.len()),
            "paymentKey": key, "orderId": payment["orderId"], "method": payment["method"],
            "status": payment["status"], "transactionAt": now, "currency": "KRW", "amount": amount,
        }));
        let event =
            json!({"eventType": "PAYMENT_STATUS_CHANGED", "createdAt": now, "data": payment});
        self.webhooks.push(Post::new(
            "firstcome",
            &op::receive_webhook::OPERATION.request::<()>(&["toss"], None).target(),
            &event.to_string(),
        ));
        Ok(payment)
    }

    fn list(&self, query: &str) -> Result<Value, Reply> {
        let query: HashMap<_, _> = form_urlencoded::parse(query.as_bytes()).collect();
        let (Some(start), Some(end)) = (query.get("startDate"), query.get("endDate")) else {
            return Err(error(400, "INVALID_REQUEST").invalid("no startDate or endDate"));
        };
        let after = query.get("startingAfter").map_or("", |key| key);
        let limit = query.get("limit").and_then(|limit| limit.parse().ok()).unwrap_or(100);
        // Keys and times both sort as text.
        let is_wanted = |transaction: &&Value| {
            let at = field(transaction, "transactionAt");
            let at = at.trim_end_matches("+09:00");
            (&**start..=&**end).contains(&at)
                && field(transaction, "transactionKey").as_str() > after
        };
        Ok(self.transactions.iter().filter(is_wanted).take(limit).cloned().collect())
    }
}

impl Payment {
    fn balance(&self) -> i64 {
        self.amount - self.cancels.iter().map(|(amount, _)| amount).sum::<i64>()
    }

    fn to_json(&self) -> Value {
        let cancels: Vec<_> = self.cancels.iter().map(|(_, cancel)| cancel).collect();
        json!({
            "mId": "rehearsal", "version": "2022-11-16", "type": "NORMAL", "paymentKey": self.key,
            "orderId": self.name, "orderName": "Lamp", "status": self.status, "currency": "KRW",
            "method": "\u{ce74}\u{b4dc}", "totalAmount": self.amount, "balanceAmount": self.balance(),
            "requestedAt": time(self.requested_ms), "approvedAt": self.approved_ms.map(time),
            "cancels": (!cancels.is_empty()).then_some(cancels), "isPartialCancelable": true,
            "virtualAccount": null, "failure": null,
        })
    }
}

fn transaction_key(number: usize) -> String {
    format!("txrehearsal{number:012}")
}

/// `2026-11-22T10:00:00+09:00`
fn time(ms: i64) -> String {
    let local = rfc3339::format(ms + KOREA_MS);
    format!("{}+09:00", local.split('.').next().unwrap_or_default())
}

fn error(status: u16, code: &str) -> Reply {
    Reply::new(status, json!({"code": code, "message": code}))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_buyer_authenticated_is_taken_once_and_can_go_back() {
        let mut toss = Toss::default();
        let checkout = json!({"client_key": CLIENT_KEY, "provider_order_id": "pay_1-1"});
        let checkout = serde_json::from_value(checkout).unwrap();
        let key = toss.authorize("ord_1", 500, &checkout).unwrap().payment_key.unwrap();
        let mut send = |endpoint, query, body: Value| {
            toss.execute(&Call { endpoint, id: &key, query, body: body.to_string().as_bytes() })
                .body
        };
        let confirm = |amount| json!({"paymentKey": key, "orderId": "pay_1-1", "amount": amount});
        assert_eq!(send(CONFIRM, "", confirm(499))["code"], "INVALID_REQUEST");
        assert_eq!(send(CONFIRM, "", confirm(500))["status"], "DONE");
        assert_eq!(send(CONFIRM, "", confirm(500))["code"], "ALREADY_PROCESSED_PAYMENT");
        let cancel = json!({"cancelReason": "test", "cancelAmount": 200});
        assert_eq!(send(CANCEL, "", cancel)["status"], "PARTIAL_CANCELED");
        let always = "startDate=2020-01-01T00:00:00&endDate=2999-01-01T00:00:00";
        assert_eq!(send(TRANSACTIONS, always, Value::Null).as_array().unwrap().len(), 2);
        let charges: Vec<_> = toss.charges().iter().map(|it| (it.amount, it.refunded)).collect();
        assert_eq!(charges, [(500, 200)]);
    }
}
