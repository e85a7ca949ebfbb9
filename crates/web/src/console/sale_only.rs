//! The choice whether publishing a sale makes its product available only in sales.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductChange;
use firstcome_domain::kernel::feature::Feature;
use firstcome_i18n::text;
use maud::{Html, html};

use crate::error::PageError;
use crate::form;
use crate::visit::Visit;
use crate::words::word;

/// A hidden input that tells an unchecked box from one that the form did not have.
const ASKED: &str = "asks_sale_only";

pub(super) fn checkbox(v: &Visit, is_checked: bool) -> Html {
    html! {
        label.check {
            (form::hidden(ASKED, "true"))
            input type="checkbox" name="sale_only" value="true" checked[is_checked];
            span {
                (text!(v, "drop-sell-only-in-sales")) small { (word(v, "hint.sale_only")) }
                (form::error(v, "sale_only"))
            }
        }
    }
}

/// Reads the choice from the submitted form. Returns `None` if the form did not ask.
pub(super) fn entered(v: &Visit) -> Result<Option<bool>, String> {
    Ok(form::flag(v, "sale_only")?.or_else(|| v.form().contains_key(ASKED).then_some(false)))
}

/// Returns the `sale_only` to send with the request that publishes a sale of `product`. Until the upgrade
/// to feature level 8 is finalized, that request cannot change the product, so this does it first.
pub(super) async fn prepare(
    v: &Visit,
    product: &str,
    choice: Option<bool>,
) -> Result<Option<bool>, PageError> {
    if v.shop.level.has(Feature::DropDefaults) {
        return Ok(choice);
    }
    let (product, version) = v.get_with_etag(op::get_product(product)).await?;
    if choice == Some(true) && !product.sale_only && product.parent_id.is_none() {
        let change = ProductChange { sale_only: choice, ..ProductChange::default() };
        v.send(op::update_product(&product.id, &change).if_match(version)).await?;
    }
    Ok(None)
}
