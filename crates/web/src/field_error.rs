//! Maps an API error about an invalid field to the form input concerned, and to a message in the
//! visitor's language.
//!
//! The message is derived from the field, the error's code and its limits, never from the error's
//! `detail` text.

use firstcome_api_types::problem::FieldErrorBody;
use firstcome_domain::field::HIDDEN_CHARACTERS;
use firstcome_i18n::{Locale, text};

/// The API fields that only group other fields. A form has no input for the group, but one for each
/// field in it.
const CONTAINERS: [&str; 4] = ["query", "address", "lines", "shipping"];
/// The fields that repeat in each row of a table in a form, so that their input names include a row
/// number.
const IN_ROWS: [&str; 9] = [
    "size",
    "colour",
    "units",
    "scrapped",
    "countries",
    "fee",
    "free_from",
    "tax_rate",
    "position",
];
/// Fields whose length is in items, and not in characters.
const LISTS: [&str; 3] = ["/images", "/shipping", "/wishlist"];

/// The form input that the JSON pointer of an API error refers to.
#[derive(PartialEq, Eq, Debug)]
pub(super) struct Place {
    /// The field's name in the API and in the translation catalogue, such as `phone` or `seller.email`.
    pub(super) field: String,
    /// The field's row in the form, counted from 0, if it is in a table.
    pub(super) row: Option<u16>,
}

impl Place {
    pub(super) fn of(pointer: &str) -> Self {
        let parts = || pointer.split('/').skip(1);
        let words: Vec<_> = parts().filter(|part| part.parse::<u16>().is_err()).collect();
        let field = match words[..] {
            [outer @ ("seller" | "pages" | "opening"), inner, ..] => format!("{outer}.{inner}"),
            [outer, inner, ..] if CONTAINERS.contains(&outer) => inner.to_owned(),
            ["new_password"] => "password".to_owned(),
            ["variants", ..] => return Self { field: "units".to_owned(), row: None },
            [field, ..] => field.to_owned(),
            [] => String::new(),
        };
        let row = parts().find_map(|part| part.parse().ok());
        Self { row: row.filter(|_| IN_ROWS.contains(&field.as_str())), field }
    }

    /// Returns the name of the HTML input for this field, including its row number if it has one.
    pub(super) fn input(&self) -> String {
        match (self.field.as_str(), self.row) {
            ("tax_basis_points", _) => "tax_percent".to_owned(),
            (field, Some(row)) => format!("{field}{row}"),
            (field, None) => field.to_owned(),
        }
    }
}

/// Returns the translated message for an invalid field, which says how to fix it. `page` is the
/// path that the form was sent to.
pub(super) fn sentence(locale: Locale, page: &str, error: &FieldErrorBody) -> String {
    let Place { field, .. } = Place::of(&error.pointer);
    let code = error.code.as_str();
    let name = field.rsplit('.').next().unwrap_or_default();
    match (code, name, error.min, error.max) {
        (_, "provider", ..) => text!(locale, "field-provider"),
        (_, "terms_version" | "provider_order_id" | "payment_key" | "token" | "header", ..) => {
            text!(locale, "field-reload")
        }
        ("required", "scopes", ..) => text!(locale, "field-choose-one"),
        ("required", ..) => text!(locale, "field-required"),
        ("too_long", "email" | "to", ..) => text!(locale, "field-email-too-long"),
        ("too_long" | "too_many" | "too_many_variants", _, _, Some(max))
            if code != "too_long" || LISTS.contains(&error.pointer.as_str()) =>
        {
            text!(locale, "field-too-many", max = max)
        }
        ("too_long", _, _, Some(max)) => text!(locale, "field-too-long", max = max),
        ("too_long", ..) => text!(locale, "field-too-long-whole"),
        ("too_short", _, Some(min), _) => text!(locale, "field-too-short", min = min),
        ("out_of_range", ..) | ("invalid_type", _, Some(_), _) => range(locale, name, error),
        ("invalid", ..) => {
            let advice = invalid(locale, page, &field, error.cause.as_deref());
            let Some((line, code)) = error.line.zip(error.code_point) else { return advice };
            let character = format!("U+{code:04X}");
            let place = text!(locale, "field-invisible-at", line = line, character = character);
            format!("{advice} {place}")
        }
        _ => by_code(locale, code),
    }
}

fn range(locale: Locale, name: &str, error: &FieldErrorBody) -> String {
    match (name, error.min, error.max) {
        ("closes_at", ..) => text!(locale, "field-closing"),
        ("delta", _, Some(max)) => text!(locale, "field-number-signed", max = max),
        ("options", Some(min), Some(max)) => {
            text!(locale, "field-options-count", min = min, max = max)
        }
        (_, _, Some(max)) if error.pointer.ends_with("/amount") => {
            text!(locale, "field-amount-range", max = max)
        }
        (_, Some(min), Some(max)) if name.ends_with("_seconds") => {
            let min = locale.span(min);
            let max = locale.span(max);
            text!(locale, "console-field-duration-range", min = min, max = max)
        }
        (_, Some(min), Some(max)) => text!(locale, "field-number-range", min = min, max = max),
        (_, Some(min), None) if name != "amount" => text!(locale, "field-number-least", min = min),
        _ => text!(locale, "field-out-of-range"),
    }
}

/// Returns the message for a value in the wrong format, which shows the right format.
fn invalid(locale: Locale, page: &str, field: &str, cause: Option<&str>) -> String {
    match field {
        "to" if page.ends_with("/exchanges") => text!(locale, "field-other-variant"),
        "email" | "to" | "seller.email" => text!(locale, "field-email"),
        "phone" => text!(locale, "field-phone"),
        _ if cause == Some(HIDDEN_CHARACTERS) => text!(locale, "field-invisible"),
        "country" | "countries" => text!(locale, "field-country"),
        "time_zone" | "currency" | "role" | "status" | "disclosure" | "scopes" => {
            text!(locale, "field-choice")
        }
        "url" if page.starts_with("/console/webhooks") => text!(locale, "field-webhook-url"),
        "url" => text!(locale, "field-shop-url"),
        "image_url" => text!(locale, "field-url"),
        "accent_color" => text!(locale, "field-colour"),
        "networks" => text!(locale, "field-networks"),
        "events" => text!(locale, "field-events"),
        "sale_id" => text!(locale, "field-sale-id"),
        "ships_from" => text!(locale, "field-date"),
        "opens_at" | "closes_at" | "cancel_until" => text!(locale, "console-time-invalid"),
        "images" | "logo" => text!(locale, "field-picture"),
        _ => text!(locale, "field-invalid"),
    }
}

fn by_code(locale: Locale, code: &str) -> String {
    match code {
        "not_plain_text" => text!(locale, "field-not-plain-text"),
        "too_common" => text!(locale, "field-too-common"),
        "unchanged" => text!(locale, "field-email-unchanged"),
        "shortened" => text!(locale, "field-tracking-shortened"),
        "not_a_tracking_number" => text!(locale, "field-tracking"),
        "needs_allow_past" => text!(locale, "field-sale-times"),
        "after_opening" => text!(locale, "console-admission-entries-late"),
        "needed_by_draw" => text!(locale, "console-admission-waitlist-needed"),
        "duplicate" => text!(locale, "field-duplicate"),
        "inherited" => text!(locale, "field-inherited"),
        "is_variant" => text!(locale, "field-is-variant"),
        "has_stock" => text!(locale, "field-has-stock"),
        "not_found" => text!(locale, "field-picture"),
        "other_currency" => text!(locale, "field-other-currency"),
        "no_units" => text!(locale, "field-no-units"),
        "too_precise" => text!(locale, "field-too-precise"),
        "postponed_too_often" => text!(locale, "field-postponed-too-often"),
        "in_the_future" => text!(locale, "field-in-the-future"),
        "too_long_ago" => text!(locale, "field-too-long-ago"),
        "would_end_places" => text!(locale, "field-would-end-places"),
        "no_such_transfer" => text!(locale, "field-no-such-transfer"),
        "before_the_order" => text!(locale, "field-before-the-order"),
        "already_recorded" => text!(locale, "field-already-recorded"),
        "more_than_announced" => text!(locale, "field-more-than-announced"),
        "only_lower" => text!(locale, "field-only-lower"),
        "more_than_ordered" | "not_returnable" => text!(locale, "field-more-than-ordered"),
        "not_another_variant" | "not_a_variant" => text!(locale, "field-other-variant"),
        "not_in_order" => text!(locale, "field-reload"),
        "other_price" => text!(locale, "field-other-price"),
        "not_in_sale" => text!(locale, "field-not-in-sale"),
        "too_many_lines" => text!(locale, "field-too-many-lines"),
        "not_of_this_sale" => text!(locale, "field-not-of-this-sale"),
        "other_tax" => text!(locale, "field-other-tax"),
        "sold_outside_sales" => text!(locale, "field-sold-outside-sales"),
        "draw_without_entries" => text!(locale, "console-admission-draw-needs-time"),
        "sale_time_passed" => text!(locale, "field-sale-time-passed"),
        "variants_keep_prices" => text!(locale, "field-variants-keep-prices"),
        "sale_keeps_price" => text!(locale, "field-sale-keeps-price"),
        "bought_separately" => text!(locale, "field-bought-separately"),
        "handed_over" => text!(locale, "field-handed-over"),
        "account_required" => text!(locale, "field-account-required"),
        _ => text!(locale, "field-invalid"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_out_of_range_error_for_a_duration_states_its_limits_with_time_units() {
        let error = serde_json::json!({
            "pointer": "/pay_within_seconds", "code": "out_of_range", "detail": "", "min": 60, "max": 1_209_600,
        });
        let message =
            sentence(Locale::ENGLISH, "/console/settings", &serde_json::from_value(error).unwrap());
        assert_eq!(message, "Enter a time from 1 minute to 14 days.");
    }

    #[test]
    fn a_json_pointer_maps_to_the_name_of_a_form_input() {
        for (pointer, input) in [
            ("/address/phone", "phone"),
            ("/address", "address"),
            ("/seller/address", "seller.address"),
            ("/price/amount", "price"),
            ("/lines/0/quantity", "quantity"),
            ("/shipping/2/countries/5", "countries2"),
            ("/units/1", "units1"),
            ("/variants/1/units", "units"),
            ("/networks/3", "networks"),
            ("/tax_basis_points", "tax_percent"),
            ("/query/sale_id", "sale_id"),
            ("", ""),
        ] {
            assert_eq!(Place::of(pointer).input(), input, "{pointer}");
        }
    }
}
