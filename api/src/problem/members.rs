//! The extra JSON members that some problem documents (error responses) have beyond the common ones.
//!
//! `/openapi.json` describes them from this table, and a debug build rejects any member that is missing
//! from the table.

use serde_json::Value;

/// The JSON type of an extra field in an error response.
#[derive(Clone, Copy)]
pub(crate) enum Shape {
    Flag,
    Number,
    Numbers,
    Text,
    TextOrNull,
    Texts,
    /// An RFC 3339 time.
    Instant,
    /// An object with the schema of this name.
    Object(&'static str),
}

use Shape::{Flag, Instant, Number, Numbers, Object, Text, TextOrNull, Texts};

/// The name, type and description of each extra field that an error response may have.
pub(crate) const MEMBERS: &[(&str, Shape, &str)] = &[
    ("active", Flag, "For `key_version_in_use`: whether it is the active version."),
    ("available", Number, "The units that are left, if the caller may know that."),
    ("cause", Text, "For `connection_failed`: a stable word for what has failed."),
    (
        "causes",
        Texts,
        "For `orders_open`: `open_orders`, `money_owed` or both. For `draw_intervention`: the kinds of intervention.",
    ),
    ("closes_at", Instant, "For `sale_closed`: when the sale closed."),
    ("country", Text, "For `country_not_served`: the country of the address."),
    ("current_version", Number, "For `version_mismatch`: the version that the object has."),
    ("decline_code", TextOrNull, "For `payment_declined`: the provider's reason."),
    ("early", Flag, "Whether a node refused from its own data. A retry is then decided afresh."),
    (
        "external_number",
        TextOrNull,
        "For `handled_elsewhere`: the order's number in the other shop.",
    ),
    ("failing", Texts, "For `not_ready`: what the node is waiting for."),
    ("file", Object("ImportedFile"), "For a refused import: how the file was understood."),
    ("level", Number, "For `feature_unavailable`: the feature level that is needed."),
    ("limit", Number, "The limit that was reached."),
    ("limit_bytes", Number, "For `body_too_large`: the greatest size of the body."),
    ("mails", Number, "For `key_version_in_use`: the queued mails that it seals."),
    ("node_ids", Numbers, "For `key_version_missing`: the members that lack the version."),
    ("nodes", Texts, "For `key_version_missing`: the names of those members."),
    ("not_before", Instant, "For `key_version_in_use`: when the version can be retired."),
    ("opens_at", Instant, "For `sale_not_open`: when the sale opens."),
    ("order_id", Text, "The other order that is the reason, such as an unpaid one."),
    ("order_status", Text, "The status of the order."),
    ("parameter", Text, "For `unknown_parameter`: its name."),
    ("pay_by", Instant, "When the order in `order_id` must be paid."),
    ("payment_id", Text, "For `other_account` and `payments_open`: the newest such payment."),
    ("payment_status", Text, "For `nothing_to_resolve`: the status of the payment."),
    ("payments", Number, "For `payments_open`: how many there are."),
    ("product_id", Text, "The product that is the reason."),
    ("reason", Text, "For `cursor_expired`: `expired`, `restored` or `unknown`."),
    ("refundable", Object("Money"), "For `refund_exceeds_payment`: what can still be refunded."),
    ("removed_until", Number, "For `cursor_expired`: the last revision that is no longer kept."),
    ("restored_to", Instant, "For the reason `restored`: the time that the shop went back to."),
    ("review", Text, "For `payment_under_review`: the kind of review."),
    ("revision", Number, "With `early`: the revision of the data from which the node refused."),
    ("sale_id", Text, "The sale that is the reason."),
    (
        "ticket",
        Number,
        "The revision that decided the refusal. A retry with the same key gets it again.",
    ),
    ("ships_from", Text, "For `units_not_due`: the units' first day of shipping."),
    ("total", Object("Money"), "What the order costs now, if the request expected another amount."),
    ("used", Number, "For `limit_reached`: the units that the buyer already has."),
    ("users", Number, "For `key_version_in_use`: the users whose keys it wraps."),
    ("waitlist_entry_id", Text, "For `already_waiting`: the caller's entry."),
    (
        "waitlist_url",
        TextOrNull,
        "For `sold_out`: where to `POST` to join the waitlist, if there is one.",
    ),
    ("wrapped_keys", Number, "For `key_version_in_use`: the cluster's keys that it wraps."),
];

/// Returns whether `MEMBERS`, the table of extra JSON fields in error responses, has a field called
/// `name` whose type matches `value`.
pub(super) fn is_described(name: &str, value: &Value) -> bool {
    let Some((_, shape, _)) = MEMBERS.iter().find(|(known, ..)| *known == name) else {
        return false;
    };
    let is_list_of =
        |fits: fn(&Value) -> bool| value.as_array().is_some_and(|all| all.iter().all(fits));
    match shape {
        Flag => value.is_boolean(),
        Number => value.is_number(),
        Numbers => is_list_of(Value::is_number),
        Text | Instant => value.is_string(),
        TextOrNull => value.is_string() || value.is_null(),
        Texts => is_list_of(Value::is_string),
        Object(_) => value.is_object(),
    }
}
