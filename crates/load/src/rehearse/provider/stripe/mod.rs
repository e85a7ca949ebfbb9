//! Stripe, for cards with manual capture: the shop creates a `PaymentIntent`, the browser has the
//! money set aside, and the shop captures it. Each step sends a signed `payment_intent.*` webhook.
//!
//! Parameters and fields are those of the types in Stripe's npm package, version 23.4.0.

mod form;

use std::collections::BTreeMap;

use firstcome_api_types::op;
use firstcome_api_types::payment::{CheckoutBody, Confirmation};
use firstcome_terminal::output::field;
use firstcome_terminal::rfc3339;
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::{Value, json};
use sha2::Sha256;

use self::form::{Form, error};
use super::api::{Api, Call, Charge, Refusal, Reply};
use crate::connection::Post;

pub(crate) const SECRET_KEY: &str = "sk_test_rehearsal";
pub(crate) const CLIENT_KEY: &str = "pk_test_rehearsal";
pub(crate) const WEBHOOK_SECRET: &str = "whsec_rehearsal";
const VERSION: &str = "2026-12-16.endive";

const CREATE: &str = "POST /v1/payment_intents";
const GET: &str = "GET /v1/payment_intents/{id}";
const CAPTURE: &str = "POST /v1/payment_intents/{id}/capture";
const CANCEL: &str = "POST /v1/payment_intents/{id}/cancel";
const LIST: &str = "GET /v1/payment_intents";
const REFUND: &str = "POST /v1/refunds";
const GET_REFUND: &str = "GET /v1/refunds/{id}";
const REFUNDS: &str = "GET /v1/refunds";
const DISPUTES: &str = "GET /v1/disputes";

#[derive(Default)]
pub(super) struct Stripe {
    /// By id, which sorts by age.
    intents: BTreeMap<String, Intent>,
    refunds: Vec<Value>,
    events: usize,
    webhooks: Vec<Post>,
}

struct Intent {
    /// The fields that never change.
    fixed: Value,
    status: &'static str,
    amount: i64,
    received: i64,
    refunded: i64,
    /// Our order, once its buyer has had the money set aside.
    order: Option<String>,
}

impl Api for Stripe {
    fn endpoints(&self) -> &'static [&'static str] {
        &[CREATE, GET, CAPTURE, CANCEL, LIST, REFUND, GET_REFUND, REFUNDS, DISPUTES]
    }

    fn authorization(&self) -> String {
        format!("Bearer {SECRET_KEY}")
    }

    fn refuse(&self, refusal: Refusal) -> Reply {
        let typed = |status, kind| Reply::new(status, json!({"error": {"type": kind}}));
        match refusal {
            Refusal::WrongKey => typed(401, "invalid_request_error"),
            Refusal::NoSuchEndpoint => typed(404, "invalid_request_error"),
            Refusal::RateLimited => error(429, "rate_limit"),
            Refusal::KeyInUse => error(409, "idempotency_key_in_use"),
            Refusal::KeyReused => typed(400, "idempotency_error"),
        }
    }

    fn execute(&mut self, call: &Call<'_>) -> Reply {
        let form = Form::read(call);
        let done = form.check(parameters(call.endpoint)).and_then(|()| match call.endpoint {
            CREATE => self.create(&form),
            GET => self.show(call.id, form.expands("latest_charge")),
            CAPTURE => self.capture(call.id, &form),
            CANCEL => self.cancel(call.id, &form),
            LIST => {
                let with_charge = form.expands("data.latest_charge");
                Ok(form.page(self.intents.values().rev().map(|it| it.to_json(with_charge))))
            }
            REFUND => self.refund(&form),
            GET_REFUND => {
                let refund = self.refunds.iter().find(|refund| refund["id"] == call.id);
                refund.map(|refund| self.expand(refund, &form, "")).ok_or_else(missing)
            }
            REFUNDS => Ok(self.list_refunds(&form)),
            // No buyer of a rehearsal disputes a charge.
            _ => Ok(form.page(std::iter::empty())),
        });
        done.map_or_else(|refused| refused, |body| Reply::new(200, body))
    }

    fn authorize(
        &mut self,
        order: &str,
        amount: i64,
        checkout: &CheckoutBody,
    ) -> Result<Confirmation, String> {
        let secret = checkout.client_secret.as_deref().unwrap_or_default();
        let id = secret.split("_secret_").next().unwrap_or_default();
        let has_key = checkout.client_key == CLIENT_KEY;
        let intent = self.intents.get_mut(id);
        let intent = intent.filter(|intent| has_key && intent.fixed["client_secret"] == secret);
        let intent = intent.ok_or("Stripe refuses the checkout's client key or client secret")?;
        if intent.status != "requires_payment_method" {
            return Err(format!("the payment is {} at Stripe", intent.status));
        }
        (intent.status, intent.order) = ("requires_capture", Some(order.to_owned()));
        self.notify(id, "payment_intent.amount_capturable_updated");
        Ok(Confirmation { amount, payment_key: None, provider_order_id: None })
    }

    fn take_webhooks(&mut self) -> Vec<Post> {
        std::mem::take(&mut self.webhooks)
    }

    fn charges(&self) -> Vec<Charge> {
        let charge = |intent: &Intent| {
            let order = intent.order.clone().filter(|_| intent.received > 0)?;
            Some(Charge { order, amount: intent.received, refunded: intent.refunded })
        };
        self.intents.values().filter_map(charge).collect()
    }

    /// An authorization lasts for days, so no capture is refused.
    fn declined(&self) -> Vec<String> {
        Vec::new()
    }
}

/// The parameters of an endpoint that this stand-in knows, besides `expand`. Stripe has more.
fn parameters(endpoint: &str) -> &'static str {
    match endpoint {
        CREATE => {
            "amount currency capture_method allowed_payment_method_types description metadata \
             receipt_email statement_descriptor_suffix"
        }
        CAPTURE => "amount_to_capture metadata",
        CANCEL => "cancellation_reason",
        REFUND => "payment_intent amount reason metadata",
        LIST => "created limit starting_after",
        REFUNDS | DISPUTES => "created limit starting_after payment_intent",
        _ => "",
    }
}

impl Stripe {
    fn show(&self, id: &str, with_charge: bool) -> Result<Value, Reply> {
        self.intents.get(id).map(|intent| intent.to_json(with_charge)).ok_or_else(missing)
    }

    fn create(&mut self, form: &Form) -> Result<Value, Reply> {
        let (Some(amount), Some(currency)) = (form.number("amount"), form.get("currency")) else {
            return Err(error(400, "parameter_missing").invalid("no amount or currency"));
        };
        if form.get("capture_method") != Some("manual") {
            return Err(error(400, "parameter_missing").invalid("no manual capture"));
        }
        let id = format!("pi_rehearsal{:012}", self.intents.len());
        let fixed = json!({
            "id": id, "object": "payment_intent", "amount": amount, "currency": currency,
            "client_secret": format!("{id}_secret_rehearsal"), "created": now(), "livemode": false,
            "capture_method": "manual", "confirmation_method": "automatic",
            "allowed_payment_method_types": ["card"], "payment_method_types": ["card"],
            "description": form.get("description"), "receipt_email": form.get("receipt_email"),
            "metadata": form.metadata(), "last_payment_error": null, "next_action": null,
        });
        let status = "requires_payment_method";
        let intent = Intent { fixed, status, amount, received: 0, refunded: 0, order: None };
        self.intents.insert(id.clone(), intent);
        self.notify(&id, "payment_intent.created");
        self.show(&id, false)
    }

    fn capture(&mut self, id: &str, form: &Form) -> Result<Value, Reply> {
        let intent = self.intents.get_mut(id).ok_or_else(missing)?;
        if intent.status != "requires_capture" {
            return Err(intent.unexpected_state());
        }
        let amount = form.number("amount_to_capture").unwrap_or(intent.amount);
        if amount > intent.amount {
            return Err(error(400, "amount_too_large").invalid("a capture above the authorization"));
        }
        (intent.status, intent.received) = ("succeeded", amount);
        self.notify(id, "payment_intent.succeeded");
        self.show(id, form.expands("latest_charge"))
    }

    fn cancel(&mut self, id: &str, form: &Form) -> Result<Value, Reply> {
        let intent = self.intents.get_mut(id).ok_or_else(missing)?;
        if ["succeeded", "canceled"].contains(&intent.status) {
            return Err(intent.unexpected_state());
        }
        intent.status = "canceled";
        self.notify(id, "payment_intent.canceled");
        self.show(id, form.expands("latest_charge"))
    }

    fn refund(&mut self, form: &Form) -> Result<Value, Reply> {
        let id = form.get("payment_intent").unwrap_or_default();
        let intent = self.intents.get_mut(id).ok_or_else(missing)?;
        let left = intent.received - intent.refunded;
        let amount = form.number("amount").unwrap_or(left);
        if intent.status != "succeeded" {
            return Err(intent.unexpected_state());
        } else if left == 0 {
            return Err(error(400, "charge_already_refunded"));
        } else if amount > left {
            return Err(error(400, "amount_too_large"));
        }
        intent.refunded += amount;
        let refund = json!({
            "id": format!("re_rehearsal{:012}", self.refunds.len()), "object": "refund",
            "amount": amount, "currency": intent.fixed["currency"], "status": "succeeded",
            "payment_intent": id, "charge": intent.charge_id(), "created": now(),
            "metadata": form.metadata(), "reason": form.get("reason"),
        });
        self.refunds.push(refund.clone());
        Ok(self.expand(&refund, form, ""))
    }

    fn list_refunds(&self, form: &Form) -> Value {
        let wanted = form.get("payment_intent");
        let is_wanted = |refund: &&Value| wanted.is_none_or(|id| refund["payment_intent"] == id);
        let refunds = self.refunds.iter().rev().filter(is_wanted);
        form.page(refunds.map(|refund| self.expand(refund, form, "data.")))
    }

    /// A refund, with its `PaymentIntent` if that is asked for under `prefix`.
    fn expand(&self, refund: &Value, form: &Form, prefix: &str) -> Value {
        let mut refund = refund.clone();
        if form.expands(&format!("{prefix}payment_intent")) {
            let with_charge = form.expands(&format!("{prefix}payment_intent.latest_charge"));
            let intent = self.show(&field(&refund, "payment_intent"), with_charge);
            refund["payment_intent"] = intent.unwrap_or_default();
        }
        refund
    }

    /// Queues a signed webhook.
    fn notify(&mut self, id: &str, kind: &str) {
        let Ok(intent) = self.show(id, false) else { return };
        let Ok(mut mac) = Hmac::<Sha256>::new_from_slice(WEBHOOK_SECRET.as_bytes()) else { return };
        self.events += 1;
        let now = now();
        let event = json!({
            "id": format!("evt_rehearsal{:012}", self.events), "object": "event", "type": kind,
            "api_version": VERSION, "created": now, "livemode": false, "data": {"object": intent},
        })
        .to_string();
        mac.update(format!("{now}.{event}").as_bytes());
        let signature = format!("t={now},v1={}", hex::encode(mac.finalize().into_bytes()));
        let webhook = Post::new(
            "firstcome",
            &op::receive_webhook::OPERATION.request::<()>(&["stripe"], None).target(),
            &event,
        );
        self.webhooks.push(webhook.header("Stripe-Signature", &signature));
    }
}

impl Intent {
    fn charge_id(&self) -> String {
        field(&self.fixed, "id").replacen("pi_", "ch_", 1)
    }

    fn to_json(&self, with_charge: bool) -> Value {
        let mut shown = self.fixed.clone();
        shown["status"] = self.status.into();
        shown["amount_capturable"] =
            if self.status == "requires_capture" { self.amount } else { 0 }.into();
        shown["amount_received"] = self.received.into();
        shown["latest_charge"] = match self.order {
            None => Value::Null,
            Some(_) if !with_charge => self.charge_id().into(),
            Some(_) => json!({
                "id": self.charge_id(), "object": "charge", "status": "succeeded", "paid": true,
                "amount": self.amount, "currency": shown["currency"], "created": shown["created"],
                "captured": self.received > 0, "amount_captured": self.received,
                "refunded": self.refunded > 0 && self.refunded == self.received,
                "amount_refunded": self.refunded, "disputed": false, "livemode": false,
                "payment_intent": shown["id"], "metadata": shown["metadata"],
            }),
        };
        shown
    }

    fn unexpected_state(&self) -> Reply {
        let mut reply = error(400, "payment_intent_unexpected_state");
        reply.body["error"]["payment_intent"] = self.to_json(false);
        reply
    }
}

fn missing() -> Reply {
    error(404, "resource_missing")
}

/// Seconds since 1970.
fn now() -> i64 {
    rfc3339::now_ms() / 1000
}

#[cfg(test)]
mod tests {
    use super::*;

    fn send(stripe: &mut Stripe, endpoint: &'static str, id: &str, form: &str) -> Value {
        stripe.execute(&Call { endpoint, id, query: "", body: form.as_bytes() }).body
    }

    #[test]
    fn only_money_that_was_set_aside_is_captured_and_only_once() {
        let stripe = &mut Stripe::default();
        let intent = send(stripe, CREATE, "", "amount=500&currency=usd&capture_method=manual");
        let (id, unexpected) = (&field(&intent, "id"), "payment_intent_unexpected_state");
        assert_eq!(send(stripe, CAPTURE, id, "")["error"]["code"], unexpected);
        let checkout = json!({"client_key": CLIENT_KEY, "client_secret": intent["client_secret"]});
        stripe.authorize("ord_1", 500, &serde_json::from_value(checkout).unwrap()).unwrap();
        assert!(stripe.charges().is_empty());
        assert_eq!(send(stripe, CAPTURE, id, "amount_to_capture=500")["amount_received"], 500);
        assert_eq!(send(stripe, CAPTURE, id, "")["error"]["code"], unexpected);
        send(stripe, REFUND, "", &format!("payment_intent={id}&amount=200"));
        let refunds = send(stripe, REFUNDS, "", "expand[]=data.payment_intent.latest_charge");
        assert_eq!(refunds["data"][0]["payment_intent"]["latest_charge"]["amount_refunded"], 200);
        assert_eq!(send(stripe, LIST, "", "created[lt]=1")["data"], json!([]));
        let charges: Vec<_> = stripe.charges().iter().map(|it| (it.amount, it.refunded)).collect();
        assert_eq!(charges, [(500, 200)]);
    }

    #[test]
    fn a_parameter_that_stripe_removed_is_refused() {
        let form = "amount=500&currency=usd&capture_method=manual&payment_method_types[]=card";
        let refused = send(&mut Stripe::default(), CREATE, "", form);
        assert_eq!(refused["error"]["code"], "payment_method_types_no_longer_supported");
    }
}
