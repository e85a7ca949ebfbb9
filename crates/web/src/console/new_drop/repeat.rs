//! Prefills a new sale with the terms of its product's last sale, and renders what staff must know about
//! the product's earlier sales.

use std::collections::BTreeMap;

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::{SaleBody, SaleVariantBody};
use firstcome_api_types::words::SaleState;
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::json;

use super::pay_time::{PAY_SECONDS, PAY_UNIT, PAY_UNITS, PAY_WITHIN};
use super::stocked;
use crate::console::edit::list::PICKUP;
use crate::console::field::DISCLOSURE;
use crate::console::{admission, audience, decimal};
use crate::error::PageError;
use crate::format::is_ahead;
use crate::visit::Visit;

/// Loads the sale of this product that was created last, even if it is closed.
pub(super) async fn last_sale(
    v: &Visit,
    product: &ProductBody,
) -> Result<Option<SaleBody>, PageError> {
    match &product.last_sale_id {
        Some(id) => v.send(op::get_sale(id)).await.map(Some),
        None => Ok(None),
    }
}

/// Returns the values that the "New drop" form copies from the product's `last` sale, by field name.
pub(super) fn copied(last: &SaleBody) -> BTreeMap<String, String> {
    // Every field is listed, so that adding a field to `SaleBody` fails to compile until it is either
    // copied or ignored here.
    let SaleBody {
        title,
        price,
        follows_product,
        per_customer_limit,
        pay_within_seconds,
        disclosure,
        waitlist,
        pickup_instructions,
        variants,
        // These fields control how buyers are admitted. The form has different fields for them, so they
        // are converted separately below. The date from which buyers can enter a draw is not copied.
        opening: _,
        admit_per_second: _,
        limit_by: _,
        access: _,
        // Dates are never copied from the earlier sale.
        opens_at: _,
        closes_at: _,
        ships_from: _,
        // These fields describe the earlier sale's identity and state, not its terms, so they are not
        // copied.
        object: _,
        id: _,
        product_id: _,
        parent_id: _,
        called_off_at: _,
        draft: _,
        sale_only: _,
        opened: _,
        paused: _,
        state: _,
        stock: _,
        reminders: _,
        reminders_missed: _,
        units_to_take: _,
        warnings: _,
        version: _,
        created_at: _,
        updated_at: _,
        revision: _,
    } = last;
    let mut texts = BTreeMap::new();
    let mut copy = |name: &str, text: String| texts.insert(name.to_owned(), text);
    copy("title", title.clone());
    copy("per_customer_limit", per_customer_limit.to_string());
    copy("waitlist", waitlist.to_string());
    copy(DISCLOSURE.0, disclosure.to_string());
    copy(PICKUP.0, pickup_instructions.clone().unwrap_or_default());
    if !follows_product {
        copy("price", decimal::price_text(price));
    }
    for variant in variants.iter().filter(|it| has_own_price(last, it)) {
        copy(&stocked::price_field(&variant.product_id), decimal::price_text(&variant.price));
    }
    if let Some(seconds) = *pay_within_seconds {
        match PAY_UNITS.into_iter().rfind(|(_, length)| seconds % length == 0) {
            Some((unit, length)) => {
                copy(PAY_WITHIN.0, (seconds / length).to_string());
                copy(PAY_UNIT.0, unit.to_owned())
            }
            None => copy(PAY_SECONDS.0, seconds.to_string()),
        };
    }
    let in_words = admission::to_form(json!(last));
    for field in admission::TERMS.iter().chain([&admission::MODE]) {
        copy(field.name(), field.text(field.of(&in_words)));
    }
    texts
}

/// Returns whether staff gave this variant a different price from the rest of `sale`.
fn has_own_price(sale: &SaleBody, variant: &SaleVariantBody) -> bool {
    // Every field is listed, so that adding a field to `SaleVariantBody` fails to compile until it is
    // handled here.
    let SaleVariantBody {
        price,
        follows_product,
        sale_id: _,
        product_id: _,
        options: _,
        sku: _,
        state: _,
        stock: _,
        never_stocked: _,
        units_to_take: _,
        images: _,
    } = variant;
    if sale.follows_product { *follows_product == Some(false) } else { *price != sale.price }
}

/// Returns the date on which the product's `last` sale starts shipping, if that date is in the future.
pub(super) fn awaited_day<'a>(
    v: &Visit,
    product: &'a ProductBody,
    last: Option<&'a SaleBody>,
) -> Option<&'a str> {
    product.ships_from_in(Some(last?)).filter(|day| is_ahead(v, day))
}

/// Returns the product's sale that is not published yet, if it has one.
pub(super) fn draft(product: &ProductBody) -> Option<&SaleBody> {
    product.sales.iter().flatten().find(|sale| sale.draft)
}

/// Renders the notice that the product already has the unpublished sale `draft`, and so cannot have a
/// second one.
pub(super) fn draft_notice(v: &Visit, draft: &SaleBody) -> Html {
    html! { p.waiting data-code="has_draft" { (text!(v, "drop-has-draft")) " " a href={ "/console/sales/" (draft.id) } { (draft.title) } } }
}

/// Renders how many people are waiting for more of the product: on the waitlists of its sales, and for
/// its next drop.
pub(super) fn demand(v: &Visit, product: &ProductBody) -> Html {
    html! {
        @for sale in product.sales.iter().flatten().filter(|it| it.state != SaleState::Closed) {
            @let count = audience::waiting(&sale.stock);
            @if count > 0 {
                p.waiting { a href={ "/console/sales/" (sale.id) } { (sale.title) } ": " (text!(v, "drop-still-waiting", count = count)) }
            }
        }
        @if let Some(count) = product.next_drop_requests.filter(|it| *it > 0) { p.hint { (text!(v, "drop-requests", count = count)) } }
    }
}
