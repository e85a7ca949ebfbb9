//! Rewords the API's refusals for the person who sent a form.
//!
//! The API writes for programmers: it names JSON members, headers and commands, and describes invalid
//! fields in English only. Every refusal passes through here, so no page shows such a text.

use firstcome_api_types::code::Code;
use firstcome_i18n::text;
use serde_json::Value;

use crate::field_error;
use crate::problem::Problem;
use crate::visit::Visit;

/// Rewrites an API problem's title and detail for display on a web page. `document` is the raw JSON
/// response, from which limits are read.
pub(super) fn reword(v: &Visit, problem: &mut Problem, document: &[u8]) {
    if let Some(title) = title(v, problem.code) {
        problem.body.title = title;
    }
    let detail = for_buyers(v, problem.code)
        .or_else(|| limit(v, problem.code, document))
        .or_else(|| wait(v, problem))
        .or_else(|| for_everyone(v, problem.code))
        .or_else(|| problem.detail.as_ref().map(|detail| detail.replace('`', "")));
    problem.body.detail = detail.filter(|_| problem.code != Code::ValidationFailed);
}

/// Replaces the messages of a problem's field errors with sentences in the visitor's language.
pub(super) fn reword_fields(v: &Visit, problem: &mut Problem) {
    for error in &mut problem.body.errors {
        error.detail = field_error::sentence(v.locale, v.path(), error);
    }
}

fn title(v: &Visit, code: Code) -> Option<String> {
    Some(match code {
        Code::ValidationFailed => text!(v, "error-invalid-form"),
        Code::VersionMismatch => text!(v, "refusal-changed-title"),
        Code::SoldOut if v.path() == "/wishlist/orders" => text!(v, "wishlist-short"),
        Code::NoQuorum | Code::StaleNode | Code::NodeDraining | Code::RevisionNotReached => {
            text!(v, "refusal-busy-title")
        }
        Code::IdempotencyKeyReused | Code::WishlistEmpty | Code::WishlistFull => {
            text!(v, "refusal-failed-title")
        }
        code if is_stale_page(code) => text!(v, "refusal-failed-title"),
        _ => return None,
    })
}

/// Returns whether an error code points to an outdated page: the fault is in a hidden field or a
/// link, and not in anything that the visitor typed.
fn is_stale_page(code: Code) -> bool {
    matches!(
        code,
        Code::IdempotencyKeyRequired
            | Code::IdempotencyKeyInvalid
            | Code::PreconditionRequired
            | Code::CursorInvalid
            | Code::UnknownParameter
            | Code::MethodNotAllowed
            | Code::MalformedJson
            | Code::IdInUse
    )
}

fn for_buyers(v: &Visit, code: Code) -> Option<String> {
    let has_sizes = v.chosen_variant().is_some();
    let is_store = v.home() == "/";
    Some(match code {
        Code::SoldOut if v.form_value("from_other_sale") == "false" => {
            text!(v, "console-try-other-sale")
        }
        Code::SoldOut if v.form_value("from_other_sale") == "true" => {
            text!(v, "console-no-other-sale")
        }
        Code::SoldOut if v.path().ends_with("/exchanges") => {
            text!(v, "console-exchange-no-free-units")
        }
        Code::SoldOut if has_sizes => text!(v, "error-size-sold-out"),
        Code::SoldOut => text!(v, "error-sold-out-detail"),
        Code::AlreadyHolding if has_sizes => text!(v, "error-holding-another-size"),
        Code::AlreadyHolding => text!(v, "error-already-holding"),
        Code::CountryNotServed if is_store => text!(v, "error-country-not-served"),
        Code::VariantRequired if is_store => text!(v, "error-variant-required"),
        Code::FeatureUnavailable if is_store => text!(v, "error-feature-unavailable"),
        Code::WishlistEmpty => text!(v, "wishlist-empty"),
        Code::WishlistFull => text!(v, "wishlist-full"),
        Code::SaleNotOpen => text!(v, "error-sale-not-open"),
        Code::AlreadyWaiting => text!(v, "error-already-waiting"),
        Code::IdempotencyKeyReused if v.path().ends_with("/orders") => {
            text!(v, "error-sent-before")
        }
        Code::PriceChanged | Code::AmountMismatch => text!(v, "refusal-price-changed"),
        Code::PaymentDeclined => text!(v, "refusal-payment-declined"),
        Code::PaymentMethodMissing => text!(v, "refusal-payment-method-missing"),
        Code::ProviderUnavailable => text!(v, "error-provider-unavailable"),
        _ => return None,
    })
}

/// Returns the message for an error about an exceeded limit, with the number from the JSON in
/// `document`. Returns `None` for other codes.
fn limit(v: &Visit, code: Code, document: &[u8]) -> Option<String> {
    let member = |name: &str| serde_json::from_slice::<Value>(document).ok()?[name].as_u64();
    Some(match code {
        Code::LimitReached => match member("limit") {
            Some(count) if v.chosen_variant().is_some() => {
                text!(v, "error-limit-over-sizes", count = count)
            }
            Some(count) => text!(v, "error-limit-of", count = count),
            None => text!(v, "error-limit-reached"),
        },
        Code::TooManyPendingOrders => {
            text!(v, "refusal-too-many-pending", count = member("limit")?)
        }
        Code::WaitlistFull => text!(v, "refusal-waitlist-full", count = member("limit")?),
        Code::RefundLimitExceeded => text!(v, "refusal-refund-limit", limit = member("limit")?),
        Code::NotEnoughUnits => text!(v, "refusal-not-enough-units", count = member("available")?),
        _ => return None,
    })
}

/// Returns the sentence that tells the visitor when to retry, or `None` if the problem is not about
/// throttling or a temporary outage.
fn wait(v: &Visit, problem: &Problem) -> Option<String> {
    Some(match (problem.code, problem.retry_after) {
        (Code::LoginThrottled | Code::EmailCodeTooSoon | Code::EmailCodeTooMany, Some(seconds)) => {
            if seconds < 120 {
                text!(v, "refusal-wait-seconds", count = seconds.max(1))
            } else {
                text!(v, "refusal-wait-minutes", count = seconds.div_ceil(60))
            }
        }
        (
            Code::LoginThrottled
            | Code::EmailCodeTooSoon
            | Code::EmailCodeTooMany
            | Code::RateLimited
            | Code::Overloaded
            | Code::AuthBusy
            | Code::NoQuorum
            | Code::NotReady
            | Code::StaleNode
            | Code::NodeDraining
            | Code::RevisionNotReached,
            _,
        ) => text!(v, "error-retry-later"),
        _ => return None,
    })
}

fn for_everyone(v: &Visit, code: Code) -> Option<String> {
    Some(match code {
        Code::LoginRefused if v.form().contains_key("current_password") => {
            text!(v, "refusal-wrong-password")
        }
        Code::EmailCodeInvalid if !v.path().starts_with("/password/") => {
            text!(v, "refusal-wrong-code")
        }
        Code::OutcomeUnknown => text!(v, "error-outcome-unknown"),
        Code::VersionMismatch => text!(v, "error-version-mismatch"),
        Code::PermissionDenied => text!(v, "error-permission-denied"),
        Code::IdempotencyKeyReused => text!(v, "refusal-sent-before"),
        Code::Internal => text!(v, "refusal-internal"),
        Code::PaymentInProgress => text!(v, "refusal-payment-in-progress"),
        Code::NothingToResolve => text!(v, "refusal-nothing-to-resolve"),
        Code::RefundExceedsPayment => text!(v, "refusal-refund-exceeds"),
        Code::PaymentUnderReview => text!(v, "refusal-under-review"),
        Code::AmountDiffers if v.path().contains("/transfers") => {
            text!(v, "refusal-too-little-to-reinstate")
        }
        Code::AmountDiffers => text!(v, "refusal-amount-differs"),
        Code::WithdrawalOpen => text!(v, "refusal-withdrawal-open"),
        Code::AlreadyReinstated => text!(v, "refusal-already-reinstated"),
        Code::SecondFactorMissing => text!(v, "refusal-second-factor-missing"),
        code if is_stale_page(code) => text!(v, "field-reload"),
        _ => return None,
    })
}
