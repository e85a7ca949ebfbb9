//! Sentences for the codes that the rules give to fields. A limit is named with its number.

use firstcome_domain::sale::command::NEEDS_ALLOW_PAST;
use firstcome_domain::shop::row::{RULE_COUNTRIES_MAX, SHIPPING_RULES_MAX};
use firstcome_domain::value::{
    IMAGES_MAX, LINE_QUANTITY_MAX, LINES_MAX, Money, SEALED_BYTES_MAX, STOCK_QUANTITY_MAX,
    VARIANTS_MAX, WEBHOOKS_MAX,
};

/// Explains the code of the field at `pointer`.
pub(super) fn detail(pointer: &str, code: &str) -> String {
    let name = pointer.rsplit('/').next().unwrap_or_default();
    limit(name, code).unwrap_or_else(|| cause(name, code).to_owned())
}

/// The limits that are constants of the domain.
fn limit(name: &str, code: &str) -> Option<String> {
    let most = |count: usize, what: &str| format!("must have at most {count} {what}");
    Some(match (code, name) {
        ("too_many", "") => format!("a shop has at most {WEBHOOKS_MAX} webhooks and 1000 API keys"),
        ("too_many_variants", _) => {
            format!("has {VARIANTS_MAX} variants, the most that a product may have")
        }
        ("too_long", "" | "address") => most(SEALED_BYTES_MAX, "bytes when it is encrypted"),
        ("too_long", "lines" | "wishlist") => most(LINES_MAX, "lines for one order"),
        ("too_long", "shipping") => most(SHIPPING_RULES_MAX, "rules"),
        ("too_long", "images") => most(IMAGES_MAX, "pictures"),
        ("too_long", "variants") => most(VARIANTS_MAX, "variants"),
        ("out_of_range", "countries") => format!("must have 1 to {RULE_COUNTRIES_MAX} countries"),
        ("out_of_range", "quantity") => {
            format!("must be 1 to {LINE_QUANTITY_MAX}, in all lines of one product together")
        }
        ("out_of_range", "stock" | "units" | "delta") => {
            format!("must be at most {STOCK_QUANTITY_MAX} units")
        }
        ("out_of_range", "price" | "fee" | "free_from") => {
            format!("must be 0 to {} minor units", Money::UNIT_PRICE_MAX)
        }
        _ => return None,
    })
}

fn cause(name: &str, code: &str) -> &'static str {
    match (code, name) {
        ("too_many", "networks") => "must have at most 32 networks",
        ("too_many", "keys") => "a cluster has at most 64 keys: wait until old ones are retired",
        ("too_many", "versions") => "a master key has at most 256 versions",
        ("too_many", _) => "has too many items",
        ("too_long", _) => "is too long",
        ("out_of_range", "ttl_seconds") => "must be 1 to 3600",
        ("out_of_range", "pay_by" | "add_seconds") => {
            "the new deadline must be later than the present one, and at most 14 days from now \
             (1 day before upgrade finalize)"
        }
        ("out_of_range", "closes_at") => "must be later than opens_at, and in the future",
        ("out_of_range", "opens_at") => "must be in the years 1970 to 9999",
        ("out_of_range", "day") => "must not be later than today, in UTC",
        ("out_of_range", "after") => "must name an event that has happened",
        ("out_of_range", "amount") => "must be above 0",
        ("out_of_range", "to") => "must be the next feature level",
        ("out_of_range", _) => "is out of range",
        ("required", "") => "send at least one field",
        ("required", "address") => "is required: the order has to be shipped",
        ("required", _) => "is required",
        ("invalid", "currency") => "must be the currency that the product or the sale has",
        ("invalid", "owner_id") => "must name an active user",
        ("invalid", "provider_ref") => "must be the provider's own id of the payment",
        (NEEDS_ALLOW_PAST, _) => {
            "the sale would be over, or its opening is more than a day past or five years ahead: \
             send \"allow_past\": true if that is meant"
        }
        ("needed_by_draw", _) => "a sale with a draw has a waitlist",
        ("after_opening", _) => "must be earlier than opens_at",
        ("not_in_order", _) => "must name one line of this order, by its sale_id if it has one",
        ("inherited", _) => "a variant has that of its parent: change it there",
        ("unknown_terms", _) => "must be the terms_version of GET /v1/shop, or an earlier one",
        ("needs_parent", _) => "only a variant has options",
        ("is_variant", _) => "is a variant itself: name its parent",
        ("has_stock", _) => {
            "has had units or a sale of its own: create the parent with a stock of 0"
        }
        ("not_a_variant", _) => "must be a variant of the sale's product",
        ("duplicate", _) => "is there already",
        ("not_found", _) => "names no uploaded picture",
        ("other_currency", _) => "must be the shop's currency, and the same in all rules",
        ("no_units", _) => "this refund moves no units: send lines, or leave restock out",
        ("too_precise", _) => {
            "Stripe refunds this currency in steps of 10: send an amount that ends in 0"
        }
        ("expired", _) => "the events after it are no longer kept",
        ("unchanged", _) => "is the same as before",
        ("blocked", _) => "names a user who is blocked or erased",
        ("not_a_customer", _) => "names a member of staff: it must be a customer",
        ("account_required", _) => "only a user with an account can be staff",
        ("not_allowed", _) => "has a permission that the key's owner lacks",
        ("not_available", _) => "does not take this amount or this currency",
        _ => "is not valid here",
    }
}
