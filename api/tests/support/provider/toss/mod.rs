//! A Toss Payments account, at API version 2022-11-16.
//!
//! Toss publishes no specification of its server API. Sources: public copies of its API reference,
//! error codes and guide to idempotency keys, and the types of npm `@tosspayments/tosspayments-sdk`.

mod api;

use std::collections::BTreeMap;

use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;
use firstcome_services::payment::PaymentOptions;
use serde_json::{Value, json};

use super::Provider;

#[derive(Clone, Debug)]
pub(crate) struct Payment {
    pub(crate) order_id: String,
    pub(crate) status: &'static str,
    pub(crate) total: i64,
    pub(crate) balance: i64,
    /// The part of the balance that has no tax.
    pub(crate) tax_free: i64,
    /// Whether the buyer pays by a deposit, and not by card.
    pub(crate) is_virtual_account: bool,
    /// Not so for escrow and some debit cards.
    pub(crate) is_partial_cancelable: bool,
    pub(crate) cancels: Vec<Value>,
    /// The second in which the API last canceled some of it.
    canceled_at: Option<i64>,
    approved_at: Option<String>,
}

#[derive(Default)]
pub(crate) struct Toss {
    /// By payment key.
    pub(crate) payments: BTreeMap<String, Payment>,
    /// Oldest first.
    pub(crate) transactions: Vec<Value>,
    events: Vec<Value>,
    now: i64,
}

impl Provider<Toss> {
    pub(crate) async fn toss() -> Self {
        Self::start(Toss::default()).await
    }

    /// Settings of a shop that takes payments with this provider.
    pub(crate) fn options(&self) -> PaymentOptions {
        let mut options = PaymentOptions::default();
        options.toss.secret_file = self.secret_file("toss.key", "test_sk_1");
        "test_ck_1".clone_into(&mut options.toss.client_key);
        options.toss.url = self.url.parse().unwrap();
        options
    }

    /// What the page of Toss does once the buyer has typed in their card: gives the payment key.
    pub(crate) fn authenticate(&self, order_id: &str, amount: i64) -> String {
        self.books(|books| books.authenticate(order_id, amount))
    }
}

impl Toss {
    fn authenticate(&mut self, order_id: &str, amount: i64) -> String {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_=".contains(&byte);
        assert!((6..=64).contains(&order_id.len()) && order_id.bytes().all(is_allowed));
        let key = format!("tk_{order_id}_{}", self.payments.len());
        let payment = Payment {
            order_id: order_id.to_owned(),
            status: "IN_PROGRESS",
            total: amount,
            balance: amount,
            tax_free: 0,
            is_virtual_account: false,
            is_partial_cancelable: true,
            cancels: Vec::new(),
            canceled_at: None,
            approved_at: None,
        };
        self.payments.insert(key.clone(), payment);
        key
    }

    pub(crate) fn payment(&mut self, key: &str) -> &mut Payment {
        self.payments.get_mut(key).unwrap()
    }

    /// Takes money without the shop. Gives the payment key.
    pub(crate) fn charge(&mut self, order_id: &str, amount: i64) -> String {
        let key = self.authenticate(order_id, amount);
        self.approve(&key);
        key
    }

    /// The card is charged, or the deposit arrives.
    pub(crate) fn approve(&mut self, key: &str) {
        let now = self.timestamp();
        let payment = self.payment(key);
        (payment.balance, payment.approved_at) = (payment.total, Some(now));
        let amount = payment.total;
        self.transact(key, "DONE", amount);
    }

    /// Gives money back, as the API and the dashboard do. A payment that was canceled in parts stays
    /// `PARTIAL_CANCELED` when its balance reaches 0.
    pub(crate) fn cancel(&mut self, key: &str, amount: i64, reason: &str) {
        let (now, transaction) = (self.timestamp(), self.next_transaction());
        let payment = self.payment(key);
        payment.balance -= amount;
        payment.cancels.push(json!({
            "transactionKey": transaction, "cancelAmount": amount, "cancelReason": reason,
            "refundableAmount": payment.balance, "canceledAt": now, "cancelStatus": "DONE",
            "taxFreeAmount": 0, "taxExemptionAmount": 0, "easyPayDiscountAmount": 0,
            "receiptKey": null, "cancelRequestId": null,
        }));
        let status = if amount == payment.total { "CANCELED" } else { "PARTIAL_CANCELED" };
        self.transact(key, status, amount);
    }

    fn next_transaction(&self) -> String {
        format!("TX{}", self.transactions.len())
    }

    fn transact(&mut self, key: &str, status: &'static str, amount: i64) {
        let payment = self.payment_json(key);
        self.transactions.push(json!({
            "mId": "shop", "transactionKey": self.next_transaction(), "paymentKey": key,
            "orderId": payment["orderId"], "method": payment["method"], "customerKey": null,
            "useEscrow": false, "receiptUrl": null, "status": status,
            "transactionAt": self.timestamp(), "currency": "KRW", "amount": amount,
        }));
        self.set_status(key, status);
    }

    pub(crate) fn set_status(&mut self, key: &str, status: &'static str) {
        self.payment(key).status = status;
        self.events.push(json!({
            "eventType": "PAYMENT_STATUS_CHANGED", "data": self.payment_json(key),
            "createdAt": format!("{}.000000", &self.timestamp()[..19]),
        }));
    }

    /// The time in Korea.
    fn timestamp(&self) -> String {
        let shifted = rfc3339::format(Millis::new((self.now + 9 * 3600) * 1000));
        format!("{}+09:00", &shifted[..19])
    }

    fn payment_json(&self, key: &str) -> Value {
        let payment = &self.payments[key];
        let failure = json!({ "code": "REJECT_CARD_PAYMENT", "message": "A sentence in Korean." });
        let account = json!({ "accountNumber": "X123", "bankCode": "20", "refundStatus": "NONE" });
        let last = self.transactions.iter().rfind(|it| it["paymentKey"] == key);
        // "Virtual account" and "card".
        let method = if payment.is_virtual_account {
            "\u{ac00}\u{c0c1}\u{acc4}\u{c88c}"
        } else {
            "\u{ce74}\u{b4dc}"
        };
        json!({
            "version": "2022-11-16", "mId": "shop", "type": "NORMAL", "paymentKey": key,
            "orderId": payment.order_id, "status": payment.status, "method": method,
            "totalAmount": payment.total, "balanceAmount": payment.balance, "currency": "KRW",
            "taxFreeAmount": payment.tax_free,
            "approvedAt": payment.approved_at, "useEscrow": false,
            "isPartialCancelable": payment.is_partial_cancelable,
            "lastTransactionKey": last.map(|it| &it["transactionKey"]),
            "cancels": (!payment.cancels.is_empty()).then_some(&payment.cancels),
            "virtualAccount": payment.is_virtual_account.then_some(account),
            "failure": (payment.status == "ABORTED").then_some(failure),
        })
    }
}
