//! A Stripe account: its objects, and what buyers, banks and the dashboard do to them.
//!
//! Sources: the types and the changelog of npm `stripe` 23.4.0, which `payments::stripe_types` checks
//! this stand-in against, and Stripe's guides to idempotency, rate limits and refunds.

mod api;
mod objects;
pub(crate) mod params;

use std::collections::BTreeMap;

use firstcome_services::payment::PaymentOptions;
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::{Value, json};
use sha2::Sha256;

use super::Provider;

/// What webhooks are signed with.
pub(crate) const WEBHOOK_SECRET: &str = "whsec_1";
/// A second key of the same account. While a key is rolled, both work.
pub(crate) const ROLLED_KEY: &str = "sk_test_2";
/// The newest API version, which is the default of a new account.
pub(crate) const VERSION: &str = "2026-12-16.endive";

/// A `PaymentIntent`, and its charge once it has one.
#[derive(Clone, Debug)]
pub(crate) struct Intent {
    pub(crate) status: &'static str,
    pub(crate) received: i64,
    /// `metadata[payment_id]`.
    pub(crate) payment: String,
    /// What it was created with.
    pub(crate) params: Value,
    amount: i64,
    created: i64,
    has_charge: bool,
    is_declined: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Refund {
    pub(crate) intent: String,
    pub(crate) amount: i64,
    pub(crate) status: &'static str,
    metadata: Value,
    created: i64,
}

#[derive(Clone, Debug)]
struct Dispute {
    status: &'static str,
    created: i64,
}

pub(crate) struct Stripe {
    pub(crate) intents: BTreeMap<String, Intent>,
    /// Oldest first.
    pub(crate) refunds: Vec<Refund>,
    /// By the id of the intent.
    disputes: BTreeMap<String, Dispute>,
    events: Vec<Value>,
    /// The status that a new refund has.
    pub(crate) refund_status: &'static str,
    /// Pending refunds wait for the account to be topped up.
    pub(crate) lacks_balance: bool,
    /// The `case_type` of disputes.
    pub(crate) case_type: &'static str,
    /// The resources that the key has no permission for, such as `refunds`.
    pub(crate) forbidden: Vec<&'static str>,
    /// The version of requests without `Stripe-Version`.
    pub(crate) default_version: &'static str,
    now: i64,
}

impl Provider<Stripe> {
    pub(crate) async fn stripe() -> Self {
        Self::start(Stripe {
            intents: BTreeMap::new(),
            refunds: Vec::new(),
            disputes: BTreeMap::new(),
            events: Vec::new(),
            refund_status: "succeeded",
            lacks_balance: false,
            case_type: "chargeback",
            forbidden: Vec::new(),
            default_version: VERSION,
            now: 0,
        })
        .await
    }

    /// Settings of a shop that takes payments with this provider.
    pub(crate) fn options(&self) -> PaymentOptions {
        let mut options = PaymentOptions::default();
        let secrets = format!("whsec_next\n{WEBHOOK_SECRET}");
        options.stripe.secret_file = self.secret_file("stripe.key", "sk_test_1");
        "pk_test_1".clone_into(&mut options.stripe.client_key);
        options.stripe.webhook_secret_file = self.secret_file("webhook.key", &secrets);
        options.stripe.url = self.url.parse().unwrap();
        options
    }

    /// What Stripe.js does with the client secret, once the buyer has typed in their card.
    pub(crate) fn authorize(&self, client_secret: &str) {
        assert!(self.books(|books| books.authorize(intent_of(client_secret))));
    }
}

/// The id of the intent that a client secret belongs to.
pub(crate) fn intent_of(client_secret: &str) -> &str {
    client_secret.split_once("_secret_").unwrap().0
}

/// The `Stripe-Signature` of a webhook.
pub(crate) fn signature(seconds: i64, body: &str, secret: &str) -> String {
    let mut mac = Hmac::<Sha256>::new_from_slice(secret.as_bytes()).unwrap();
    mac.update(format!("{seconds}.{body}").as_bytes());
    format!("t={seconds},v1={}", hex::encode(mac.finalize().into_bytes()))
}

impl Stripe {
    /// The bank sets the money aside. Returns whether the intent was waiting for that.
    pub(crate) fn authorize(&mut self, id: &str) -> bool {
        let intent = self.intents.get_mut(id).unwrap();
        if intent.status != "requires_payment_method" {
            return false;
        }
        assert_eq!(intent.params["capture_method"], "manual", "else the money is taken here");
        (intent.status, intent.has_charge, intent.is_declined) = ("requires_capture", true, false);
        self.publish("charge.succeeded", &self.charge_json(id));
        self.publish("payment_intent.amount_capturable_updated", &self.intent_json(id));
        true
    }

    /// The bank declines the card in Stripe's form.
    pub(crate) fn decline(&mut self, id: &str) {
        self.intents.get_mut(id).unwrap().is_declined = true;
        self.publish("payment_intent.payment_failed", &self.intent_json(id));
    }

    /// Refunds that did not fail, pending ones included, as in a charge's `amount_refunded`.
    pub(crate) fn refunded(&self, id: &str) -> i64 {
        let refunds = self.refunds.iter().filter(|refund| refund.intent == id);
        refunds.filter(|it| !matches!(it.status, "failed" | "canceled")).map(|it| it.amount).sum()
    }

    /// Somebody refunds in the dashboard.
    pub(crate) fn refund_in_dashboard(&mut self, id: &str, amount: i64) {
        self.add_refund(id, amount, json!({}));
    }

    fn add_refund(&mut self, id: &str, amount: i64, metadata: Value) -> Value {
        let (intent, status) = (id.to_owned(), self.refund_status);
        self.refunds.push(Refund { intent, amount, status, metadata, created: self.now });
        let refund = self.refund_json(self.refunds.len() - 1);
        self.publish("refund.created", &refund);
        self.publish("charge.refunded", &self.charge_json(id));
        refund
    }

    /// The `nth` refund of the account becomes `succeeded`, `failed` or `canceled`.
    pub(crate) fn end_refund(&mut self, nth: usize, status: &'static str) {
        self.refunds[nth].status = status;
        let refund = self.refund_json(nth);
        self.publish("refund.updated", &refund);
        self.publish("charge.refund.updated", &refund);
        if status == "failed" {
            self.publish("refund.failed", &refund);
        }
    }

    /// The buyer disputes a charge, or the dispute gets another status.
    pub(crate) fn dispute(&mut self, id: &str, status: &'static str) {
        let known = self.disputes.get(id).map(|dispute| dispute.created);
        let created = known.unwrap_or(self.now);
        self.disputes.insert(id.to_owned(), Dispute { status, created });
        let kind = match status {
            _ if known.is_none() => "charge.dispute.created",
            "won" | "lost" | "warning_closed" => "charge.dispute.closed",
            _ => "charge.dispute.updated",
        };
        self.publish(kind, &self.dispute_json(id));
    }

    /// A charge can be refunded during an inquiry and after a dispute that was won.
    fn is_refundable(&self, id: &str) -> bool {
        self.disputes
            .get(id)
            .is_none_or(|it| it.status.starts_with("warning") || it.status == "won")
    }

    fn publish(&mut self, kind: &str, object: &Value) {
        self.events.push(json!({
            "id": format!("evt_{}", self.events.len()), "object": "event", "type": kind,
            "api_version": self.default_version, "created": self.now, "livemode": false,
            "pending_webhooks": 1, "request": { "id": null, "idempotency_key": null },
            "data": { "object": object },
        }));
    }
}
