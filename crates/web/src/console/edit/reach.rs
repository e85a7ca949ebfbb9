//! Who and what an edit affects besides the edited object.
//!
//! `crates/domain/src/mailing/notices.rs` decides which changes send a notice; this file mirrors it.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::words::Availability;
use firstcome_api_types::words::SaleState;
use firstcome_domain::sale::default_pay_within_ms;
use firstcome_i18n::text;
use serde_json::{Map, Value};

use crate::console::{audience, consequence, if_allowed, stock};
use crate::error::PageError;
use crate::format::number;
use crate::visit::Visit;

const SALE_TERMS: [&str; 6] =
    ["price", "per_customer_limit", "pay_within_seconds", "opens_at", "closes_at", "ships_from"];
/// The sale fields whose changes are announced to buyers who have booked a reminder.
const PLAN: [&str; 4] = ["price", "opens_at", "opening", "ships_from"];
const PRODUCT_TERMS: [&str; 4] = ["ships_from", "no_shipping", "returnable", "cancel_until"];

/// The body of the request that makes an edit.
type Changes = Map<String, Value>;

/// What is being edited.
pub(super) enum Subject {
    Product(Box<ProductBody>),
    Sale { sale: Box<SaleBody>, is_entered: bool },
    Settings,
    Other,
}

impl Subject {
    /// Returns the sentences that tell staff, before saving, which sales or buyers the changes in
    /// `new` will affect.
    pub(super) async fn reach(&self, v: &Visit, new: &Changes) -> Result<Vec<String>, PageError> {
        match self {
            Self::Product(product) => of_product(v, product, new).await,
            Self::Sale { sale, is_entered } => of_sale(v, sale, *is_entered, new).await,
            Self::Settings if new.contains_key("pay_within_seconds") => {
                let shop_ms =
                    new["pay_within_seconds"].as_i64().unwrap_or_default().saturating_mul(1_000);
                let changes = |sale: &SaleBody| {
                    let ms = default_pay_within_ms(sale.opening.is_draw(), shop_ms, v.shop.level);
                    sale.pay_within_seconds.is_none()
                        && ms / 1_000 != v.shop.time_to_pay(Some(sale))
                };
                let count = audience::of_shop(v, changes).await?;
                Ok(consequence::line_mail(v, count).into_iter().collect())
            }
            Self::Settings | Self::Other => Ok(Vec::new()),
        }
    }
}

async fn of_sale(
    v: &Visit,
    sale: &SaleBody,
    is_entered: bool,
    new: &Changes,
) -> Result<Vec<String>, PageError> {
    let has = |name: &str| new.contains_key(name);
    let has_other_prices = sale.variants.iter().any(|it| it.price != sale.price);
    let mut notes = vec![
        (has("price") && !sale.keeps_its_price())
            .then(|| text!(v, "console-price-stops-following")),
        (has("price") && has_other_prices).then(|| text!(v, "console-price-of-all-variants")),
        (has("opens_at") && is_entered).then(|| text!(v, "console-draw-postpone-note")),
    ];
    if new.get("closes_at").is_some_and(|at| !at.is_null()) {
        let product = v.send(op::get_product(&sale.product_id)).await?;
        notes.push(consequence::leftovers(v, sale, &product));
    }
    if SALE_TERMS.into_iter().any(has) {
        notes.push(consequence::line_mail(v, audience::waiting(&sale.stock)));
    }
    if has("ships_from") {
        let people = if_allowed(v, op::get_sale_audience(&sale.id)).await?.unwrap_or_default();
        notes.push(consequence::new_date(v, people.unshipped_orders));
        let has_returned_units = sale.state == SaleState::Closed && sale.ships_from.is_some();
        notes.push(has_returned_units.then(|| text!(v, "console-notice-leftovers")));
    }
    let is_told = PLAN.into_iter().any(has) && !sale.opened;
    let holders = sale.reminders.filter(|count| is_told && *count > 0);
    notes
        .push(holders.map(|count| text!(v, "console-notice-reminders", number = number(v, count))));
    Ok(notes.into_iter().flatten().collect())
}

async fn of_product(
    v: &Visit,
    product: &ProductBody,
    new: &Changes,
) -> Result<Vec<String>, PageError> {
    let has = |name: &str| new.contains_key(name);
    let is_draft = product.draft;
    let is_gone = product.status == Availability::Discontinued;
    let was_offered = !is_draft && !is_gone;
    // Work out whether the product is on offer after the edit. `draft` and `status` each have only two
    // values, so a change to either flips it.
    let is_offered = is_draft == has("draft") && is_gone == has("status");
    let mut notes = Vec::new();
    let mut line = 0;
    if has("price") {
        let sales = product.sales.iter().flatten();
        if new.get("price_applies_to").is_none_or(|it| it == "product") {
            notes.extend(sales.flat_map(|sale| consequence::of_price(v, sale, product)));
        }
        line = audience::of_price(product);
    }
    if has("sale_only") && is_offered {
        line = line.max(stock::total(product).waiting.into());
    }
    let is_for_all = was_offered != is_offered || PRODUCT_TERMS.into_iter().any(has);
    if is_for_all && v.may(op::get_product_audience::OPERATION) {
        let people = if_allowed(v, op::get_product_audience(&product.id)).await?;
        let people = people.unwrap_or_default();
        line = people.line;
        notes.extend(
            consequence::new_date(v, people.unshipped_orders).filter(|_| has("ships_from")),
        );
    }
    notes.extend(consequence::line_mail(v, line));
    Ok(notes)
}
