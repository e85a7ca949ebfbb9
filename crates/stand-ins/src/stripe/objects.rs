//! Stripe's objects as JSON, with every field that its types require.

use serde_json::{Value, json};

use super::Stripe;

/// Some of the payment methods that support manual capture.
const HOLD_MONEY: [&str; 9] = [
    "affirm",
    "afterpay_clearpay",
    "amazon_pay",
    "card",
    "kakao_pay",
    "klarna",
    "link",
    "paypal",
    "scalapay",
];

/// Builds the `shipping` field of a `PaymentIntent`. Address parts that the client did not send are
/// `null`.
fn shipping(sent: &Value) -> Value {
    let parts = ["city", "country", "line1", "line2", "postal_code", "state"];
    let address: Value = parts.into_iter().map(|it| (it, sent["address"][it].clone())).collect();
    json!({ "name": sent["name"], "address": address })
}

/// Adds a `null` field to `object` for each of the whitespace-separated `names`.
fn with_nulls(mut object: Value, names: &str) -> Value {
    for name in names.split_whitespace() {
        object[name] = Value::Null;
    }
    object
}

/// Derives the id of a related object, such as a charge, by replacing `pi` in an intent's id with
/// `prefix`.
pub(super) fn sibling(prefix: &str, intent: &str) -> String {
    intent.replacen("pi", prefix, 1)
}

/// The secret with which a browser pays an intent.
pub(super) fn client_secret(intent: &str) -> String {
    format!("{intent}_secret_1")
}

impl Stripe {
    /// Returns the intent, charge, dispute or refund with this id as JSON, or `None` if there is none.
    pub(super) fn object(&self, id: &str) -> Option<Value> {
        let (prefix, rest) = id.split_once('_')?;
        let intent = format!("pi_{rest}");
        match prefix {
            "pi" => self.intents.contains_key(id).then(|| self.intent_json(id)),
            "ch" => self.intents.get(&intent)?.has_charge.then(|| self.charge_json(&intent)),
            "du" => self.disputes.contains_key(id).then(|| self.dispute_json(id)),
            "re" => {
                let nth: usize = rest.rsplit_once('_')?.1.parse().ok()?;
                (self.refunds.get(nth)?.id == id).then(|| self.refund_json(nth))
            }
            _ => None,
        }
    }

    pub(super) fn intent_json(&self, id: &str) -> Value {
        let intent = &self.intents[id];
        let params = &intent.params;
        let error = json!({
            "type": "card_error", "code": "card_declined", "decline_code": self.decline_code,
            "message": "Your card was declined.",
        });
        // Stripe hides the payment methods that an intent cannot use. With manual capture, for example,
        // it hides those that cannot authorise now and capture later.
        let excluded = &params["excluded_payment_method_types"];
        let is_excluded =
            |name: &str| excluded.as_array().is_some_and(|all| all.iter().any(|it| it == name));
        let fits = |it: &&&str| {
            (params["capture_method"] != "manual" || HOLD_MONEY.contains(it)) && !is_excluded(it)
        };
        // It drops the allowed methods that do not fit, without an error.
        let allowed = params["allowed_payment_method_types"].as_array();
        let is_allowed = |name: &&&str| allowed.is_none_or(|all| all.iter().any(|it| it == **name));
        let methods: Value = self.methods.iter().filter(fits).filter(is_allowed).copied().collect();
        let object = json!({
            "id": id, "object": "payment_intent", "status": intent.status,
            "amount": intent.amount, "amount_received": intent.received,
            "amount_capturable": if intent.status == "requires_capture" { intent.amount } else { 0 },
            "currency": params["currency"], "created": intent.created, "livemode": false,
            "client_secret": client_secret(id), "confirmation_method": "automatic",
            "capture_method": params["capture_method"].as_str().unwrap_or("automatic_async"),
            "description": params["description"], "receipt_email": params["receipt_email"],
            "metadata": params.get("metadata").unwrap_or(&json!({})),
            "allowed_payment_method_types": params["allowed_payment_method_types"],
            "excluded_payment_method_types": excluded,
            "automatic_payment_methods": params["automatic_payment_methods"],
            "payment_method_types": methods, "shipping": intent.params.get("shipping").map(shipping),
            "latest_charge": intent.has_charge.then(|| sibling("ch", id)),
            "last_payment_error": intent.is_declined.then_some(error),
        });
        with_nulls(
            object,
            "application application_fee_amount canceled_at
            cancellation_reason customer customer_account
            managed_payments next_action on_behalf_of payment_method
            payment_method_configuration_details payment_method_options payment_record processing
            review setup_future_usage source statement_descriptor
            statement_descriptor_suffix transfer_group",
        )
    }

    /// Returns the charge of the intent `id` as JSON, with the intent's metadata. Omits `refunds`,
    /// which appear only when expanded.
    pub(super) fn charge_json(&self, id: &str) -> Value {
        let intent = &self.intents[id];
        let refunded = self.refunded(id);
        let params = &intent.params;
        let object = json!({
            "id": sibling("ch", id), "object": "charge", "payment_intent": id,
            "status": "succeeded", "paid": true, "captured": intent.status == "succeeded",
            "amount": intent.amount, "amount_captured": intent.received,
            "amount_refunded": refunded, "refunded": refunded > 0 && refunded == intent.received,
            "disputed": self.disputes.values().any(|it| it.intent == id), "currency": params["currency"],
            "created": intent.created, "livemode": false,
            "description": params["description"], "receipt_email": params["receipt_email"],
            "metadata": params.get("metadata").unwrap_or(&json!({})),
            "billing_details": with_nulls(json!({}), "address email name phone tax_id"),
        });
        with_nulls(
            object,
            "application application_fee application_fee_amount balance_transaction
            calculated_statement_descriptor customer failure_balance_transaction failure_code
            failure_message fraud_details on_behalf_of outcome payment_method payment_method_details
            receipt_number receipt_url review shipping source source_transfer statement_descriptor
            statement_descriptor_suffix transfer_data transfer_group",
        )
    }

    /// Returns the account's `nth` refund as JSON, with only the metadata that it was created with.
    pub(super) fn refund_json(&self, nth: usize) -> Value {
        let refund = &self.refunds[nth];
        let mut object = json!({
            "id": refund.id, "object": "refund",
            "payment_intent": refund.intent, "charge": sibling("ch", &refund.intent),
            "amount": refund.amount, "currency": self.intents[&refund.intent].params["currency"],
            "status": refund.status, "metadata": refund.metadata, "created": refund.created,
        });
        match refund.status {
            "failed" => object["failure_reason"] = "expired_or_canceled_card".into(),
            "pending" if self.lacks_balance => {
                object["pending_reason"] = "insufficient_funds".into();
            }
            "pending" => object["pending_reason"] = "processing".into(),
            _ => {}
        }
        with_nulls(
            object,
            "application balance_transaction customer customer_account payment_method reason
            receipt_number source_transfer_reversal transfer_reversal",
        )
    }

    /// Returns the dispute with this id as JSON. It has none of the shop's metadata.
    pub(super) fn dispute_json(&self, name: &str) -> Value {
        let dispute = &self.disputes[name];
        let id = dispute.intent.as_str();
        let intent = &self.intents[id];
        let evidence = with_nulls(
            json!({ "enhanced_evidence": {} }),
            "access_activity_log appeal billing_address cancellation_policy
            cancellation_policy_disclosure cancellation_rebuttal customer_communication
            customer_email_address customer_name customer_purchase_ip customer_signature
            duplicate_charge_documentation duplicate_charge_explanation duplicate_charge_id
            product_description receipt refund_policy refund_policy_disclosure
            refund_refusal_explanation service_date service_documentation shipping_address
            shipping_carrier shipping_date shipping_documentation shipping_tracking_number
            uncategorized_file uncategorized_text",
        );
        json!({
            "id": name, "object": "dispute", "status": dispute.status,
            "payment_intent": id, "charge": sibling("ch", id), "reason": "fraudulent",
            "amount": dispute.amount, "currency": intent.params["currency"],
            "created": dispute.created, "livemode": false, "metadata": {},
            "is_charge_refundable": self.is_refundable(id), "balance_transactions": [],
            "enhanced_eligibility_types": [], "intended_submission_method": null,
            "payment_method_details": { "type": "card", "card": {
                "brand": "visa", "case_type": self.case_type, "network": "visa",
                "network_reason_code": null,
            } },
            "evidence": evidence,
            "evidence_details": {
                "due_by": dispute.created + 21 * 86_400, "enhanced_eligibility": {}, "has_evidence": false,
                "past_due": false, "submission_count": 0, "submission_method": "not_submitted",
            },
        })
    }

    /// Replaces the id at a path such as `data.latest_charge.refunds` with the full object, as Stripe's
    /// `expand` parameter does. Fails with the first path segment that cannot be expanded.
    pub(super) fn expand<'p>(&self, object: &mut Value, path: &'p str) -> Result<(), &'p str> {
        let (name, rest) = path.split_once('.').unwrap_or((path, ""));
        match (object["object"].as_str().unwrap_or_default(), name) {
            ("list", "data") => {
                let mut items = object["data"].as_array_mut().into_iter().flatten();
                return items.try_for_each(|item| self.expand(item, rest));
            }
            ("charge", "refunds") => {
                let intent = object["id"].as_str().ok_or(name)?.replacen("ch", "pi", 1);
                let refunds = self.intents[&intent].refunds.iter().rev();
                // A list within an object has at most 10 items.
                object[name] = page(refunds.map(|nth| self.refund_json(*nth)), 10, "/v1/refunds");
            }
            ("payment_intent", "latest_charge")
            | ("charge", "payment_intent")
            | ("refund" | "dispute", "payment_intent" | "charge") => {
                if let Some(id) = object[name].as_str() {
                    object[name] = self.object(id).ok_or(name)?;
                }
            }
            _ => return Err(name),
        }
        if rest.is_empty() || object[name].is_null() {
            return Ok(());
        }
        self.expand(&mut object[name], rest)
    }
}

/// Builds a Stripe list object from the first `limit` items, with `has_more` set if any remain.
pub(super) fn page(mut all: impl Iterator<Item = Value>, limit: usize, url: &str) -> Value {
    let data: Vec<_> = all.by_ref().take(limit).collect();
    json!({ "object": "list", "url": url, "data": data, "has_more": all.next().is_some() })
}
