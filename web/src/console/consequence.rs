//! What an edit means for people, where that is not obvious.

use firstcome_i18n::text;
use serde_json::Value;

use crate::visit::Visit;

/// The note on a field's new value.
pub(super) fn of(v: &Visit, field: &str, new: &Value) -> Option<String> {
    Some(match field {
        "price" => text!(v, "console-edit-price-note"),
        "tax_basis_points" => text!(v, "console-edit-tax-note"),
        "draft" if new == true => text!(v, "console-edit-draft-note"),
        "sale_only" if new == false => text!(v, "console-edit-general-stock-note"),
        "per_customer_limit" => text!(v, "console-edit-limit-note"),
        "pay_within_seconds" => {
            text!(v, "console-edit-deadline-note")
        }
        "opens_at" => text!(v, "console-edit-opening-note"),
        "opening.mode" if new != "first_come" => text!(v, "console-edit-draw-note"),
        "limit_by" => text!(v, "console-edit-limit-by-note"),
        "access" if new == "code" => text!(v, "console-edit-access-note"),
        "status" if new == "discontinued" => text!(v, "console-edit-discontinue-note"),
        "order_retention_seconds" if !new.is_null() => text!(v, "console-edit-archive-note"),
        "returnable" | "ships_from" => text!(v, "console-edit-terms-note"),
        "ship_after_seconds" if !new.is_null() => text!(v, "console-edit-ship-timer-note"),
        "return_after_seconds" if !new.is_null() => text!(v, "console-edit-return-timer-note"),
        "ship_after_seconds" | "deliver_after_seconds" | "return_after_seconds"
            if new.is_null() =>
        {
            text!(v, "console-edit-timer-off-note")
        }
        "role" => text!(v, "console-edit-role-note"),
        "blocked" if new == true => text!(v, "console-edit-block-note"),
        _ => return None,
    })
}
