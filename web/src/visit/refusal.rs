//! Puts the API's refusals into the words of the person who sent a form.
//!
//! The API writes for programmers: it names JSON members, headers and commands, and describes invalid
//! fields in English only. Every refusal passes through here, so no page shows such a text.

use firstcome_i18n::text;
use serde_json::Value;

use crate::field_error;
use crate::problem::Problem;
use crate::visit::Visit;

/// Rewrites the title and the detail. `document` is the response, with the numbers of limits.
pub(super) fn reword(v: &Visit, problem: &mut Problem, document: &[u8]) {
    if let Some(title) = title(v, &problem.code) {
        problem.body.title = title;
    }
    let detail = for_buyers(v, &problem.code)
        .or_else(|| limit(v, &problem.code, document))
        .or_else(|| wait(v, problem))
        .or_else(|| for_everyone(v, &problem.code))
        .or_else(|| problem.detail.as_ref().map(|detail| detail.replace('`', "")));
    problem.body.detail = detail.filter(|_| problem.code != "validation_failed");
}

/// Rewrites the invalid fields.
pub(super) fn reword_fields(v: &Visit, problem: &mut Problem) {
    for error in &mut problem.body.errors {
        error.detail = field_error::sentence(v.locale, v.path(), error);
    }
}

fn title(v: &Visit, code: &str) -> Option<String> {
    Some(match code {
        "validation_failed" => text!(v, "error-invalid-form"),
        "version_mismatch" => text!(v, "refusal-changed-title"),
        "no_quorum" | "stale_node" | "node_draining" | "revision_not_reached" => {
            text!(v, "refusal-busy-title")
        }
        "idempotency_key_reused" => text!(v, "refusal-failed-title"),
        code if is_stale_page(code) => text!(v, "refusal-failed-title"),
        _ => return None,
    })
}

/// Whether a hidden field or a link was wrong, which nobody has typed.
fn is_stale_page(code: &str) -> bool {
    matches!(
        code,
        "idempotency_key_required"
            | "idempotency_key_invalid"
            | "precondition_required"
            | "cursor_invalid"
            | "unknown_parameter"
            | "method_not_allowed"
            | "malformed_json"
            | "id_in_use"
    )
}

fn for_buyers(v: &Visit, code: &str) -> Option<String> {
    let (has_sizes, is_store) = (v.chosen_variant().is_some(), v.home() == "/");
    Some(match code {
        "sold_out" if has_sizes => text!(v, "error-size-sold-out"),
        "sold_out" => text!(v, "error-sold-out-detail"),
        "already_holding" if has_sizes => text!(v, "error-holding-another-size"),
        "already_holding" => text!(v, "error-already-holding"),
        "country_not_served" if is_store => text!(v, "error-country-not-served"),
        "variant_required" if is_store => text!(v, "error-variant-required"),
        "feature_unavailable" if is_store => text!(v, "error-feature-unavailable"),
        "sale_not_open" => text!(v, "error-sale-not-open"),
        "already_waiting" => text!(v, "error-already-waiting"),
        "idempotency_key_reused" if v.path().ends_with("/orders") => text!(v, "error-sent-before"),
        "price_changed" | "amount_mismatch" => text!(v, "refusal-price-changed"),
        "payment_declined" => text!(v, "refusal-payment-declined"),
        "payment_method_missing" => text!(v, "refusal-payment-method-missing"),
        "provider_unavailable" => text!(v, "error-provider-unavailable"),
        _ => return None,
    })
}

/// A limit that was hit, with its number.
fn limit(v: &Visit, code: &str, document: &[u8]) -> Option<String> {
    let member = |name: &str| serde_json::from_slice::<Value>(document).ok()?[name].as_u64();
    Some(match code {
        "limit_reached" => match member("limit") {
            Some(count) if v.chosen_variant().is_some() => {
                text!(v, "error-limit-over-sizes", count = count)
            }
            Some(count) => text!(v, "error-limit-of", count = count),
            None => text!(v, "error-limit-reached"),
        },
        "too_many_pending_orders" => text!(v, "refusal-too-many-pending", count = member("limit")?),
        "waitlist_full" => text!(v, "refusal-waitlist-full", count = member("limit")?),
        "refund_limit_exceeded" => text!(v, "refusal-refund-limit", limit = member("limit")?),
        "not_enough_units" => text!(v, "refusal-not-enough-units", count = member("available")?),
        _ => return None,
    })
}

/// How long to wait. The title says why.
fn wait(v: &Visit, problem: &Problem) -> Option<String> {
    Some(match (problem.code.as_str(), problem.retry_after) {
        ("login_throttled" | "code_too_soon" | "code_too_many", Some(seconds)) => {
            if seconds < 120 {
                text!(v, "refusal-wait-seconds", count = seconds.max(1))
            } else {
                text!(v, "refusal-wait-minutes", count = seconds.div_ceil(60))
            }
        }
        (
            "login_throttled"
            | "code_too_soon"
            | "code_too_many"
            | "rate_limited"
            | "overloaded"
            | "auth_busy"
            | "no_quorum"
            | "not_ready"
            | "stale_node"
            | "node_draining"
            | "revision_not_reached",
            _,
        ) => text!(v, "error-retry-later"),
        _ => return None,
    })
}

fn for_everyone(v: &Visit, code: &str) -> Option<String> {
    Some(match code {
        "login_refused" if v.form().contains_key("current_password") => {
            text!(v, "refusal-wrong-password")
        }
        "outcome_unknown" => text!(v, "error-outcome-unknown"),
        "version_mismatch" => text!(v, "error-version-mismatch"),
        "permission_denied" => text!(v, "error-permission-denied"),
        "idempotency_key_reused" => text!(v, "refusal-sent-before"),
        "internal" => text!(v, "refusal-internal"),
        "payment_in_progress" => text!(v, "refusal-payment-in-progress"),
        "nothing_to_resolve" => text!(v, "refusal-nothing-to-resolve"),
        "refund_exceeds_payment" => text!(v, "refusal-refund-exceeds"),
        "payment_under_review" => text!(v, "refusal-under-review"),
        "already_reinstated" => text!(v, "refusal-already-reinstated"),
        "second_factor_missing" => text!(v, "refusal-second-factor-missing"),
        code if is_stale_page(code) => text!(v, "field-reload"),
        _ => return None,
    })
}
