//! The terms that a new drop copies from its product's last sale.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use serde_json::json;

use super::plan::{PAY_SECONDS, PAY_UNIT, PAY_UNITS, PAY_WITHIN};
use crate::console::field::{DISCLOSURE, Field, Kind};
use crate::console::{admission, decimal};
use crate::error::PageError;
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

/// Returns the text that the form's field `name` copies from `last`. Returns `None` for what belongs to that
/// sale alone, such as its dates and its units.
pub(super) fn copied(last: &SaleBody, name: &str) -> Option<String> {
    let in_units = last.pay_within_seconds.and_then(|seconds| {
        let (unit, length) = PAY_UNITS.into_iter().rfind(|(_, length)| seconds % length == 0)?;
        Some((seconds / length, unit))
    });
    // A price in the form applies to all variants, and no longer follows the product's.
    let has_own_price =
        !last.follows_product && last.variants.iter().all(|it| it.price == last.price);
    let is_copied = |field: &&Field| field.0 == name;
    let plain = [
        Field("title", Kind::Text),
        Field("per_customer_limit", Kind::Number),
        Field("waitlist", Kind::Flag),
        DISCLOSURE,
    ];
    match name {
        "price" => has_own_price.then(|| decimal::price_text(&last.price)),
        _ if name == PAY_WITHIN.0 => in_units.map(|(count, _)| count.to_string()),
        _ if name == PAY_UNIT.0 => in_units.map(|(_, unit)| unit.to_owned()),
        _ if name == PAY_SECONDS.0 => {
            last.pay_within_seconds.filter(|_| in_units.is_none()).map(|it| it.to_string())
        }
        _ => {
            let field =
                plain.iter().chain([&admission::MODE]).chain(admission::TERMS).find(is_copied)?;
            Some(field.text(field.of(&admission::to_form(json!(last)))))
        }
    }
}
