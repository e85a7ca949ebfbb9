//! The quantities that the cart's form shows and sends.

use firstcome_api_types::op;
use firstcome_api_types::wishlist::{NewQuantity, WishBody};
use firstcome_domain::value::LINE_QUANTITY_MAX;
use firstcome_i18n::text;

use crate::error::PageError;
use crate::form;
use crate::problem::Problem;
use crate::visit::{Visit, quantity_field_of};

/// The hidden field with the items and quantities that the cart page showed.
pub(super) const SHOWN: &str = "shown";

/// A cart item in a submitted form, with the quantity that the page showed and the one that the buyer
/// typed.
pub(super) struct Line<'v> {
    pub(super) target: &'v str,
    pub(super) shown: u32,
    pub(super) typed: u32,
}

/// Encodes the cart as space-separated `id:quantity` pairs, for the hidden field that records what
/// the page showed.
pub(super) fn shown(items: &[WishBody]) -> String {
    let line = |it: &WishBody| format!("{}:{}", it.target_id, it.quantity);
    items.iter().map(line).collect::<Vec<_>>().join(" ")
}

/// Reads the items of the submitted cart form, each with its displayed and its entered quantity.
/// Fails if an entered quantity is invalid. Skips malformed pairs in the hidden field, and an item
/// without a quantity input keeps its displayed quantity.
pub(super) fn lines(v: &Visit) -> Result<Vec<Line<'_>>, PageError> {
    let shown = v.form_value(SHOWN).split(' ').filter_map(|text| {
        let (target, quantity) = text.split_once(':')?;
        Some((target, quantity.parse().ok()?))
    });
    shown
        .map(|(target, shown)| {
            Ok(Line { target, shown, typed: typed(v, &quantity_field_of(target), shown)? })
        })
        .collect()
}

/// Updates each cart item whose entered quantity differs from the displayed one. A quantity of 0
/// removes the item. Stops at the first failure, and keeps the changes already made.
pub(super) async fn save(v: &Visit, lines: &[Line<'_>]) -> Result<(), PageError> {
    for line in lines.iter().filter(|it| it.typed != it.shown) {
        set(v, line.target, line.typed).await?;
    }
    Ok(())
}

/// Parses the quantity in a form field, or returns `otherwise` if the form has no such field.
/// Fails, and marks the field as invalid on the page, unless the value is a count from 0 to
/// `LINE_QUANTITY_MAX`.
pub(super) fn typed(v: &Visit, field: &str, otherwise: u32) -> Result<u32, PageError> {
    let Some(text) = v.form().get(field) else { return Ok(otherwise) };
    form::count(v, text, 0..=LINE_QUANTITY_MAX).map_err(|why| {
        let problem = Problem::field(&text!(v, "error-invalid-form"), field, why);
        v.mark(&problem);
        PageError::Refused(problem.into())
    })
}

/// Sets the cart's quantity of the sale or product `target`, adding it if it is not there. 0
/// removes it.
pub(super) async fn set(v: &Visit, target: &str, quantity: u32) -> Result<(), PageError> {
    if quantity == 0 {
        v.send(op::remove_wishlist_item(target)).await
    } else {
        v.send(op::set_wishlist_item(target, &NewQuantity { quantity })).await.map(drop)
    }
}
