//! The endpoints of Toss Payments.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::Toss;
use crate::provider::{Books, Error, Fault, Operation, Request, Response};

fn refused(status: u16, code: &str) -> Response {
    (status, json!({ "code": code, "message": "A sentence in Korean." }))
}

impl Books for Toss {
    const NAME: &'static str = "toss";
    const KEY_LIFE_SECONDS: i64 = 15 * 86_400;

    fn operation(request: &Request) -> Operation {
        match (request.method.as_str(), &request.segments()[..]) {
            ("GET", ["transactions"]) => Operation::List,
            ("GET", _) => Operation::Look,
            (_, ["payments", "confirm"]) => Operation::Confirm,
            _ => Operation::Refund,
        }
    }

    fn key_scope(request: &Request) -> String {
        request.path.clone()
    }

    fn error(error: Error) -> Response {
        match error {
            Error::RateLimit => refused(429, "TOO_MANY_REQUESTS"),
            Error::Internal => refused(500, "FAILED_INTERNAL_SYSTEM_PROCESSING"),
            Error::KeyInUse => refused(409, "IDEMPOTENT_REQUEST_PROCESSING"),
            Error::Other(status, code) => refused(status, code),
        }
    }

    /// Events of payments are not signed.
    fn webhook_headers(&self, _: &str) -> Vec<(&'static str, String)> {
        vec![("tosspayments-webhook-transmission-time", self.timestamp())]
    }

    fn set_time(&mut self, now: i64) {
        self.now = now;
    }

    fn validate(&self, request: &Request) -> Result<(), Response> {
        // Base64 of `test_sk_1:`.
        if request.header("authorization") != Some("Basic dGVzdF9za18xOg==") {
            return Err(refused(401, "UNAUTHORIZED_KEY"));
        }
        if request.header("idempotency-key").is_some_and(|key| key.len() > 300) {
            return Err(refused(400, "INVALID_IDEMPOTENCY_KEY"));
        }
        Ok(())
    }

    /// The bodies are not compared.
    fn replay(_: &Request, (_, response): &(Request, Response)) -> Response {
        response.clone()
    }

    fn execute(&mut self, request: &Request, twist: Option<Fault>) -> Response {
        let body: Value = serde_json::from_str(&request.body).unwrap_or_default();
        match (request.method.as_str(), &request.segments()[..]) {
            ("POST", ["payments", "confirm"]) => self.confirm(&body, twist),
            ("POST", ["payments", key, "cancel"]) => self.cancel_by_api(key, &body),
            ("GET", ["payments", "orders", order_id]) => {
                let found = self.payments.iter().rfind(|(_, it)| it.order_id == *order_id);
                self.show(found.map_or("", |(key, _)| key))
            }
            ("GET", ["payments", key]) => self.show(key),
            ("GET", ["transactions"]) => self.list(&request.query),
            _ => refused(404, "NOT_FOUND"),
        }
    }

    fn events(&self) -> &[Value] {
        &self.events
    }
}

impl Toss {
    fn show(&self, key: &str) -> Response {
        if self.payments.contains_key(key) {
            (200, self.payment_json(key))
        } else {
            refused(404, "NOT_FOUND_PAYMENT")
        }
    }

    fn confirm(&mut self, body: &Value, twist: Option<Fault>) -> Response {
        let key = body["paymentKey"].as_str().unwrap_or_default();
        let Some(payment) = self.payments.get_mut(key).filter(|it| it.status != "EXPIRED") else {
            return refused(404, "NOT_FOUND_PAYMENT_SESSION");
        };
        if payment.order_id != body["orderId"] {
            return refused(400, "INVALID_REQUEST");
        }
        if payment.status != "IN_PROGRESS" {
            return refused(400, "ALREADY_PROCESSED_PAYMENT");
        }
        if payment.total != body["amount"] {
            return refused(400, "INVALID_REQUEST");
        }
        if twist == Some(Fault::Decline) {
            self.set_status(key, "ABORTED");
            return refused(403, "REJECT_CARD_PAYMENT");
        }
        payment.total += i64::from(twist == Some(Fault::WrongAmount));
        if payment.is_virtual_account {
            let amount = payment.total;
            self.transact(key, "WAITING_FOR_DEPOSIT", amount);
        } else {
            self.approve(key);
        }
        self.show(key)
    }

    fn cancel_by_api(&mut self, key: &str, body: &Value) -> Response {
        let Some(payment) = self.payments.get(key) else {
            return refused(404, "NOT_FOUND_PAYMENT");
        };
        let reason = body["cancelReason"].as_str().unwrap_or_default();
        let amount = body["cancelAmount"].as_i64().unwrap_or(payment.balance);
        let account = &body["refundReceiveAccount"];
        let has_account =
            ["bank", "accountNumber", "holderName"].iter().all(|name| account[name].is_string());
        match payment.status {
            _ if !(1..=200).contains(&reason.chars().count()) => refused(400, "INVALID_REQUEST"),
            "CANCELED" => refused(400, "ALREADY_CANCELED_PAYMENT"),
            "IN_PROGRESS" | "ABORTED" | "EXPIRED" => refused(403, "NOT_CANCELABLE_PAYMENT"),
            _ if !(1..=payment.balance).contains(&amount) => refused(403, "NOT_CANCELABLE_AMOUNT"),
            _ if body.get("refundableAmount").is_some_and(|it| *it != payment.balance) => {
                refused(400, "NOT_MATCHES_REFUNDABLE_AMOUNT")
            }
            "WAITING_FOR_DEPOSIT" if amount < payment.total => {
                refused(403, "NOT_ALLOWED_PARTIAL_REFUND_WAITING_DEPOSIT")
            }
            "DONE" | "PARTIAL_CANCELED" if payment.is_virtual_account && !has_account => {
                refused(400, "INVALID_REFUND_ACCOUNT_NUMBER")
            }
            _ if amount < payment.total && !payment.is_partial_cancelable => {
                refused(403, "NOT_ALLOWED_PARTIAL_REFUND")
            }
            // Of two cancellations within a second, only the first is made.
            _ if payment.canceled_at == Some(self.now) => {
                refused(403, "FORBIDDEN_CONSECUTIVE_REQUEST")
            }
            _ => {
                self.payment(key).canceled_at = Some(self.now);
                self.payment(key).tax_free -= body["taxFreeAmount"].as_i64().unwrap_or(0);
                self.cancel(key, amount, reason);
                self.show(key)
            }
        }
    }

    /// Transactions in a period of Korean time that includes its end.
    fn list(&self, query: &str) -> Response {
        let query: BTreeMap<_, _> = form_urlencoded::parse(query.as_bytes()).collect();
        let second = |name| query.get(name)?.get(..19).filter(|it| it.find('T') == Some(10));
        let (Some(first), Some(last)) = (second("startDate"), second("endDate")) else {
            return refused(400, "INVALID_DATE");
        };
        let mut left = &self.transactions[..];
        if let Some(after) = query.get("startingAfter") {
            let Some(at) = left.iter().position(|it| it["transactionKey"] == **after) else {
                return refused(400, "INVALID_TRANSACTION_KEY");
            };
            left = &left[at + 1..];
        }
        let is_within =
            |it: &&Value| (first..=last).contains(&&it["transactionAt"].as_str().unwrap()[..19]);
        let limit = query.get("limit").map_or(100, |limit| limit.parse().unwrap());
        (200, left.iter().filter(is_within).take(limit).cloned().collect())
    }
}
