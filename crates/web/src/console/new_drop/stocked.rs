//! The grid of a product that has its variants already. Their units come from its stock, and are new if that
//! has too few.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::variant::{ProductVariantBody, options_text};
use firstcome_api_types::words::Availability;
use firstcome_domain::value::STOCK_QUANTITY_MAX;
use firstcome_i18n::text;
use maud::{Markup, html};

use crate::console::colours;
use crate::form::{self, Errors};
use crate::visit::Visit;

fn available(variant: &ProductVariantBody) -> u64 {
    variant.stock.numbers.unwrap_or_default().available
}

/// Returns whether the visitor can give a sale more units than its product has in stock.
pub(super) fn can_restock(v: &Visit) -> bool {
    v.shop.offers_field(op::create_sale::OPERATION, "restock")
        && v.may(op::adjust_product_stock::OPERATION)
}

/// Returns the text that a units input begins with. It is never 0, which would offer something without units.
pub(super) fn proposed(available: u64) -> String {
    if available == 0 { String::new() } else { available.to_string() }
}

/// Returns the hint beside a units input about the available stock.
pub(super) fn in_stock(v: &Visit, available: u64) -> String {
    if can_restock(v) {
        text!(v, "drop-in-stock", left = available)
    } else {
        text!(v, "drop-up-to", left = available)
    }
}

/// Renders a grid with a units input for each variant that is not discontinued, prefilled with the
/// submitted value or else its available stock. One without any is left empty, and so out of the sale.
pub(super) fn inputs(v: &Visit, product: &ProductBody) -> Markup {
    let has_two = product.variants.iter().all(|it| it.options.len() > 1);
    let across = colours::option(product).filter(|_| has_two);
    let (mut rows, mut columns, mut cells) = (Vec::new(), Vec::new(), Vec::new());
    let offered = product.variants.iter().enumerate();
    for (position, variant) in offered.filter(|(_, it)| it.status != Availability::Discontinued) {
        let mut options = variant.options.clone();
        let column = across.and_then(|name| options.remove(name)).unwrap_or_default();
        let place = (index(&mut rows, options_text(&options)), index(&mut columns, column));
        cells.push((place, position, variant));
    }
    let input = |position: usize, variant: &ProductVariantBody| {
        let (name, left) = (format!("units{position}"), available(variant));
        let value = v.form().get(&name).cloned().unwrap_or_else(|| proposed(left));
        html! { label {
            span.hidden { (options_text(&variant.options)) }
            (form::count_input(v, &name, &value))
            small { (in_stock(v, left)) }
        } }
    };
    html! {
        p.hint { (text!(v, "console-new-sale-units-of-variants")) }
        div.matrix {
            @if across.is_some() { div { span {} @for column in &columns { strong { (column) } } } }
            @for (row, label) in rows.iter().enumerate() { div {
                strong { (label) }
                @for column in 0..columns.len() {
                    @if let Some((_, position, variant)) = cells.iter().find(|it| it.0 == (row, column)) { (input(*position, variant)) }
                    @else { span {} }
                }
            } }
        }
    }
}

/// Returns the position of a label in a list, to which it is added if it is new.
fn index(labels: &mut Vec<String>, label: String) -> usize {
    labels.iter().position(|it| *it == label).unwrap_or_else(|| {
        labels.push(label);
        labels.len() - 1
    })
}

/// Reads the id and units of each variant whose cell in the submitted grid is not empty.
pub(super) fn entered(v: &Visit, product: &ProductBody, errors: &mut Errors) -> Vec<(String, u64)> {
    let mut variants = Vec::new();
    for (position, variant) in product.variants.iter().enumerate() {
        if let Some(typed) = v.optional_form_value(&format!("units{position}")) {
            let units = errors.check(
                &format!("units/{position}"),
                form::count(v, &typed, 0..=STOCK_QUANTITY_MAX),
            );
            variants.push((variant.id.clone(), units.unwrap_or_default()));
        }
    }
    if variants.is_empty() {
        errors.add("units", text!(v, "console-new-sale-no-variant"));
    }
    variants
}
