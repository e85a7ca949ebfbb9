//! A simulated Stripe account: its objects, and the actions of buyers, banks and Stripe's dashboard that
//! change them.
//!
//! It takes payments with manual capture: the shop creates a `PaymentIntent`, the buyer's bank or wallet
//! authorises the amount, and the shop captures it.
//!
//! Sources: Stripe's guides to idempotency, rate limits and refunds, and the types and changelog of npm
//! `stripe` 23.4.0. `api/tests/tools/stripe_types.rs` checks this stand-in against those types.

mod api;
mod objects;
pub mod params;

use std::collections::BTreeMap;

use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::{Value, json};
use sha2::Sha256;

use self::objects::sibling;

/// The key that authenticates calls to the API.
pub const SECRET_KEY: &str = "sk_test_1";
/// The publishable key, which browsers use.
pub const CLIENT_KEY: &str = "pk_test_1";
/// The publishable key of another account, which sees none of this account's payments.
pub const FOREIGN_CLIENT_KEY: &str = "pk_test_other";
/// The secret with which webhooks are signed.
pub const WEBHOOK_SECRET: &str = "whsec_1";
/// A second secret key of the same account. Both keys work during a key rotation.
pub const ROLLED_KEY: &str = "sk_test_2";
/// The newest API version, which is the default of a new account.
pub const VERSION: &str = "2026-12-16.endive";

/// A `PaymentIntent`, and its charge once it has one.
#[derive(Clone, Debug)]
pub struct Intent {
    /// Stripe's status, such as `requires_capture`.
    pub status: &'static str,
    /// The captured amount, in minor units.
    pub received: i64,
    /// The shop's id for the payment, from `metadata[payment_id]`.
    pub payment: String,
    /// The parameters of the request that created the intent.
    pub params: Value,
    amount: i64,
    created: i64,
    has_charge: bool,
    is_declined: bool,
    /// The indexes of this `PaymentIntent`'s refunds in [`Stripe::refunds`].
    refunds: Vec<usize>,
}

/// A refund of all or part of a charge.
#[derive(Clone, Debug)]
pub struct Refund {
    /// The id of the refunded `PaymentIntent`.
    pub intent: String,
    /// The refunded amount, in minor currency units.
    pub amount: i64,
    /// Stripe's status, such as `pending`.
    pub status: &'static str,
    id: String,
    metadata: Value,
    created: i64,
}

#[derive(Clone, Debug)]
struct Dispute {
    intent: String,
    amount: i64,
    status: &'static str,
    created: i64,
}

/// The fields of an object by which lists are filtered.
struct Listed {
    id: String,
    intent: String,
    created: i64,
}

/// The records and settings of a Stripe account. Methods for tests panic on an unknown id.
pub struct Stripe {
    /// The payment intents, by id.
    pub intents: BTreeMap<String, Intent>,
    /// The refunds, oldest first.
    pub refunds: Vec<Refund>,
    /// The disputes, by id. A payment can have several.
    disputes: BTreeMap<String, Dispute>,
    /// The objects of each resource, such as `refunds`, oldest first.
    lists: BTreeMap<&'static str, Vec<Listed>>,
    events: Vec<Value>,
    /// The number of events published so far, including those already drained.
    event_count: usize,
    /// The maximum page size when the objects of the whole account are listed.
    pub page_size_max: usize,
    /// The status that a new refund has.
    pub refund_status: &'static str,
    /// Whether the account's balance is too low, so that pending refunds wait for a top-up.
    pub lacks_balance: bool,
    /// The `case_type` of disputes.
    pub case_type: &'static str,
    /// The resources that the key has no permission for, such as `refunds`.
    pub forbidden: Vec<&'static str>,
    /// The resources that the key may read, but not write.
    pub read_only: Vec<&'static str>,
    /// The account is not activated, so it can create no payment.
    pub is_inactive: bool,
    /// The payment methods that are turned on in the dashboard.
    pub methods: Vec<&'static str>,
    /// The reason that banks give for a decline.
    pub decline_code: &'static str,
    /// The API version for requests without a `Stripe-Version` header.
    pub default_version: &'static str,
    now: i64,
}

impl Default for Stripe {
    fn default() -> Self {
        Self {
            intents: BTreeMap::new(),
            refunds: Vec::new(),
            disputes: BTreeMap::new(),
            lists: BTreeMap::new(),
            events: Vec::new(),
            event_count: 0,
            page_size_max: 100,
            refund_status: "succeeded",
            lacks_balance: false,
            case_type: "chargeback",
            forbidden: Vec::new(),
            read_only: Vec::new(),
            is_inactive: false,
            methods: vec!["card", "ideal", "klarna", "paypal", "sepa_debit"],
            decline_code: "insufficient_funds",
            default_version: VERSION,
            now: 0,
        }
    }
}

/// The id of the intent that a client secret belongs to; empty if the secret is malformed.
pub fn intent_of(client_secret: &str) -> &str {
    client_secret.split_once("_secret_").unwrap_or_default().0
}

/// Returns the `Stripe-Signature` header value for a webhook sent at the Unix time `seconds`.
pub fn signature(seconds: i64, body: &str, secret: &str) -> String {
    let mut mac = Hmac::<Sha256>::new_from_slice(secret.as_bytes()).expect("any length");
    mac.update(format!("{seconds}.{body}").as_bytes());
    format!("t={seconds},v1={}", hex::encode(mac.finalize().into_bytes()))
}

impl Stripe {
    /// Simulates a buyer who presses "Pay" and is sent to their bank or wallet: moves the intent to
    /// `requires_action`, and publishes the event. Panics if the intent is unknown.
    pub fn redirect(&mut self, id: &str) {
        let intent = self.intents.get_mut(id).expect("a known intent");
        (intent.status, intent.is_declined) = ("requires_action", false);
        self.publish("payment_intent.requires_action", &self.intent_json(id));
    }

    /// Simulates the bank's authorization: moves the intent to `requires_capture`, creates its
    /// charge and publishes the events. Returns `false` and does nothing unless it awaited a
    /// payment method or the buyer's action. Panics if the intent is unknown or would be captured automatically.
    pub fn authorize(&mut self, id: &str) -> bool {
        let intent = self.intents.get_mut(id).expect("a known intent");
        if !matches!(intent.status, "requires_payment_method" | "requires_action") {
            return false;
        }
        assert_eq!(intent.params["capture_method"], "manual", "else the money is taken here");
        (intent.status, intent.has_charge, intent.is_declined) = ("requires_capture", true, false);
        let created = intent.created;
        self.add_to_list("charges", sibling("ch", id), id, created);
        self.publish("charge.succeeded", &self.charge_json(id));
        self.publish("payment_intent.amount_capturable_updated", &self.intent_json(id));
        true
    }

    /// Marks an intent as declined, as when the bank refuses the card in Stripe's form, and
    /// publishes the event. Panics if the intent is unknown.
    pub fn decline(&mut self, id: &str) {
        let intent = self.intents.get_mut(id).expect("a known intent");
        intent.is_declined = true;
        if intent.status == "requires_action" {
            intent.status = "requires_payment_method";
        }
        self.publish("payment_intent.payment_failed", &self.intent_json(id));
    }

    /// The sum of an intent's pending and successful refunds: its charge's `amount_refunded`.
    /// Panics if the intent is unknown.
    pub fn refunded(&self, id: &str) -> i64 {
        let refunds = self.intents[id].refunds.iter().map(|nth| &self.refunds[*nth]);
        refunds.filter(|it| !matches!(it.status, "failed" | "canceled")).map(|it| it.amount).sum()
    }

    /// Simulates a refund of an intent that the seller makes in Stripe's dashboard, and publishes
    /// the events. Checks neither the amount nor the intent's status. Panics if the intent is
    /// unknown.
    pub fn refund_in_dashboard(&mut self, id: &str, amount: i64) {
        self.add_refund(id, amount, json!({}));
    }

    fn add_refund(&mut self, id: &str, amount: i64, metadata: Value) -> Value {
        let intent = id.to_owned();
        let status = self.refund_status;
        let nth = self.refunds.len();
        let created = self.now;
        let refund_id = format!("{}_{nth}", sibling("re", id));
        self.add_to_list("refunds", refund_id.clone(), id, created);
        self.intents.get_mut(id).expect("a known intent").refunds.push(nth);
        self.refunds.push(Refund { intent, amount, status, id: refund_id, metadata, created });
        let refund = self.refund_json(nth);
        self.publish("refund.created", &refund);
        self.publish("charge.refunded", &self.charge_json(id));
        refund
    }

    /// Sets the status of the account's `nth` refund, counted from 0, to `succeeded`, `failed` or
    /// `canceled`, and publishes the events. Panics if there is no such refund.
    pub fn end_refund(&mut self, nth: usize, status: &'static str) {
        self.refunds[nth].status = status;
        let refund = self.refund_json(nth);
        self.publish("refund.updated", &refund);
        self.publish("charge.refund.updated", &refund);
        if status == "failed" {
            self.publish("refund.failed", &refund);
        }
    }

    /// Returns the methods that the buyer of the intent `id` is offered.
    pub fn offered_methods(&self, id: &str) -> Value {
        self.intent_json(id)["payment_method_types"].take()
    }

    /// Opens a dispute with `status` on the charge of the intent `id`, or changes the status of its
    /// existing dispute. Publishes the matching event. Panics if the intent is unknown.
    pub fn dispute(&mut self, id: &str, status: &'static str) {
        self.dispute_part(id, 0, self.intents[id].received, status);
    }

    /// Opens or updates a dispute like [`Self::dispute`]. `nth` selects one of the intent's disputes,
    /// and `amount` is the disputed amount.
    pub fn dispute_part(&mut self, id: &str, nth: usize, amount: i64, status: &'static str) {
        let name = sibling("du", id) + &"x".repeat(nth);
        let known = self.disputes.get(&name).map(|dispute| dispute.created);
        let created = known.unwrap_or(self.now);
        self.disputes
            .insert(name.clone(), Dispute { intent: id.to_owned(), amount, status, created });
        if known.is_none() {
            self.add_to_list("disputes", name.clone(), id, created);
        }
        let kind = match status {
            _ if known.is_none() => "charge.dispute.created",
            "won" | "lost" | "warning_closed" => "charge.dispute.closed",
            _ => "charge.dispute.updated",
        };
        self.publish(kind, &self.dispute_json(&name));
    }

    /// Checks that no dispute blocks a refund of the intent `id`: there is none, it is only an
    /// inquiry, or it was won.
    fn is_refundable(&self, id: &str) -> bool {
        let mut own = self.disputes.values().filter(|it| it.intent == id);
        own.all(|it| it.status.starts_with("warning") || it.status == "won")
    }

    /// Adds a new object to the list of its resource, which stays sorted by `created`.
    fn add_to_list(&mut self, resource: &'static str, id: String, intent: &str, created: i64) {
        let list = self.lists.entry(resource).or_default();
        let at = list.partition_point(|it| it.created <= created);
        list.insert(at, Listed { id, intent: intent.to_owned(), created });
    }

    /// Records an event of type `kind` about an object.
    fn publish(&mut self, kind: &str, object: &Value) {
        self.events.push(json!({
            "id": format!("evt_{}", self.event_count), "object": "event", "type": kind,
            "api_version": self.default_version, "created": self.now, "livemode": false,
            "pending_webhooks": 1, "request": { "id": null, "idempotency_key": null },
            "data": { "object": object },
        }));
        self.event_count += 1;
    }
}
