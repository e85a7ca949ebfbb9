//! The fields that can be edited, for each kind of object.

use std::sync::LazyLock;

use firstcome_api_types::op;
use firstcome_api_types::operation::Operation;

use crate::console::admission;
use crate::console::field::Kind::{
    Date, Flag, Number, NumberOr, OneOf, Paragraphs, Pick, Price, Text, Time, VariantOptions,
};
use crate::console::field::{DISCLOSURE, Field, IMAGES, PRODUCT_DETAILS, ROLES};

const STATUS: Field = Field("status", OneOf(&["available", "discontinued"]));
pub(super) static PRODUCT: LazyLock<Vec<Field>> = LazyLock::new(|| {
    [&[Field("name", Text), Field("price", Price), PRICE_SCOPE, STATUS], &PRODUCT_DETAILS[..]]
        .concat()
});
pub(super) const VARIANT: &[Field] = &[
    Field("options", VariantOptions),
    Field("sku", Text),
    Field("price", Price),
    PRICE_SCOPE,
    STATUS,
    IMAGES,
];
pub(super) const SALE: &[Field] = &[
    Field("title", Text),
    Field("closes_at", Time),
    Field("per_customer_limit", Number),
    Field("waitlist", Flag),
    DISCLOSURE,
    SHIPS_FROM,
    PICKUP,
];
pub(in crate::console) const PICKUP: Field = Field("pickup_instructions", Paragraphs);
pub(super) const SHIPS_FROM: Field = Field("ships_from", Date);
/// What a product's new price applies to. The blank choice leaves it to the API to ask if necessary.
pub(in crate::console) const PRICE_SCOPE: Field =
    Field("price_applies_to", Pick(&["", "product", "variants", "sales", "all"]));
pub(super) const PRICE: Field = Field("price", Price);
pub(super) const PAY_WITHIN: Field = Field("pay_within_seconds", Number);
const BEFORE_OPENING: &[Field] = &[Field("opens_at", Time), PRICE, PAY_WITHIN];
/// The headings that divide the settings form into groups. Each pair holds the first setting of a group,
/// and the name of the heading above that setting.
pub(super) const GROUPS: [(&str, &str); 8] = [
    ("pay_within_seconds", "paying"),
    ("ship_after_seconds", "delivery"),
    ("line_mails", "mail"),
    ("pay_attempts", "paying"),
    ("max_pending_orders", "limits"),
    ("access_token_seconds", "logins"),
    ("outage_grace_min_seconds", "outages"),
    ("event_retention_seconds", "retention"),
];
/// The shop settings that a seller is expected to choose, as opposed to `SYSTEM_SETTINGS`.
pub(super) const SETTINGS: &[Field] = &[
    Field("pay_within_seconds", Number),
    Field("commit_within_seconds", Number),
    Field("transfer_within_seconds", NumberOr("off")),
    Field("refund_limit", NumberOr("unlimited")),
    Field("checkout", Pick(&["here", "external"])),
    Field("ship_after_seconds", NumberOr("off")),
    Field("deliver_after_seconds", NumberOr("off")),
    Field("return_window_seconds", Number),
    Field("return_after_seconds", NumberOr("off")),
    Field("line_mails", Flag),
    Field("daily_mail", Flag),
];
/// The settings whose defaults suit nearly every shop.
pub(super) const SYSTEM_SETTINGS: &[Field] = &[
    Field("pay_attempts", Number),
    Field("confirm_grace_seconds", Number),
    Field("external_total", Pick(&["exact", "plus_tax"])),
    Field("max_pending_orders", Number),
    Field("waitlist_cap", Number),
    admission::SETTING,
    Field("buyer_mails_per_day", Number),
    Field("access_token_seconds", Number),
    Field("refresh_idle_seconds", Number),
    Field("refresh_absolute_seconds", Number),
    Field("code_login", Flag),
    Field("show_customers", Flag),
    Field("require_second_factor", Flag),
    Field("outage_grace_min_seconds", Number),
    Field("outage_grace_max_seconds", Number),
    Field("event_retention_seconds", Number),
    Field("receipt_retention_seconds", Number),
    Field("order_retention_seconds", NumberOr("off")),
    Field("ledger_retention_seconds", NumberOr("off")),
];

/// Returns the API operation that updates the object at the path `object`, and the object's editable
/// fields.
pub(in crate::console) fn fields(object: &[&str]) -> Option<(&'static Operation, Vec<Field>)> {
    Some(match object {
        ["products", _] => (op::update_product::OPERATION, [&PRODUCT, &VARIANT[..1]].concat()),
        ["sales", _] => (
            op::update_sale::OPERATION,
            [SALE, BEFORE_OPENING, admission::OPENING, admission::TERMS].concat(),
        ),
        ["users", _] => {
            (op::manage_user::OPERATION, vec![Field("role", OneOf(ROLES)), Field("blocked", Flag)])
        }
        ["webhooks", _] => {
            (op::update_webhook::OPERATION, vec![Field("url", Text), Field("enabled", Flag)])
        }
        ["settings" | "system-settings"] => {
            (op::update_settings::OPERATION, [SETTINGS, SYSTEM_SETTINGS].concat())
        }
        _ => return None,
    })
}
