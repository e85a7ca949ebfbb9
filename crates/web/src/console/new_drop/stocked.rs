//! The "New drop" grid for a product that already has variants. The sale takes their units from stock,
//! and adds new units if the stock is too small.

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::NewSaleVariant;
use firstcome_api_types::variant::{Options, ProductVariantBody, options_text};
use firstcome_api_types::words::Availability;
use firstcome_domain::value::{OPTION_CHARS_MAX, STOCK_QUANTITY_MAX};
use firstcome_i18n::text;
use maud::{Html, html};

use super::grid::Cell;
use crate::console::parts::Grid;
use crate::console::{colours, decimal};
use crate::form::{self, Errors};
use crate::visit::Visit;
use crate::words::word;

/// The form fields in which staff name a new size (a grid row) and a new colour (a grid column).
const NEW_ROW: &str = "new_size";
const NEW_COLUMN: &str = "new_colour";
/// The row or column index used in the field names of the grid's extra row and column, in which staff
/// add a size or colour. No real grid is this large.
const NEW: usize = 999;

fn available(variant: &ProductVariantBody) -> u64 {
    variant.stock.numbers.unwrap_or_default().available
}

/// Returns whether the visitor can give a sale more units than its product has in stock.
pub(super) fn can_restock(v: &Visit) -> bool {
    v.may(op::adjust_product_stock::OPERATION)
}

/// Returns the initial text of the input for how many units to put into the sale: the available stock,
/// or an empty string if there is none. A 0 would put the item in the sale without any units.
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

/// Returns the product's variants that are not discontinued, each with its index in the product's list
/// of variants.
fn offered(product: &ProductBody) -> Vec<(usize, &ProductVariantBody)> {
    product
        .variants
        .iter()
        .enumerate()
        .filter(|(_, it)| it.status != Availability::Discontinued)
        .collect()
}

fn grid_of(product: &ProductBody) -> Grid<'_> {
    let options: Vec<_> =
        offered(product).into_iter().map(|(_, variant)| &variant.options).collect();
    Grid::new(&options, colours::option(product))
}

/// Returns the name of the option that labels the grid's rows, such as the size, if the rows have
/// exactly one option.
fn row_option<'g>(grid: &'g Grid<'_>) -> Option<&'g String> {
    let first = grid.rows.first()?;
    if first.len() == 1 { first.keys().next() } else { None }
}

/// Renders a grid with a units input for each variant that is not discontinued, prefilled with the
/// submitted value or else its available stock. The input of a variant without stock is left empty,
/// which keeps it out of the sale. An extra row and an extra column let staff add a new size and a new
/// colour.
pub(super) fn inputs(v: &Visit, product: &ProductBody) -> Html {
    let variants = offered(product);
    let grid = grid_of(product);
    let can_add = can_restock(v) && v.may(op::create_product::OPERATION);
    let across = grid.across.filter(|_| can_add);
    let input = |name: &str, label: &str, proposed: String| {
        let value = v.form().get(name).cloned().unwrap_or(proposed);
        html! { label { span.hidden { (label) } (form::count_input(v, name, &value)) } }
    };
    let new_name = |name: &str, option: &str| {
        let label = text!(v, "drop-new-option", option = option);
        html! {
            input name=(name) value=(v.form_value(name)) placeholder=(label) aria-label=(label) autocomplete="off" aria-invalid=[form::is_invalid(v, name)];
            (form::error(v, name))
        }
    };
    let new_units = |row: usize, column: usize, label: String| {
        input(&new_units_field(row, column), &label, String::new())
    };
    let mut columns: Vec<_> = grid.columns.iter().map(|name| html! { (name) }).collect();
    columns.extend(across.map(|option| new_name(NEW_COLUMN, option)));
    let mut rows = Vec::new();
    for (row, options) in grid.rows.iter().enumerate() {
        let mut cells = Vec::new();
        for column in 0..grid.columns.len() {
            cells.push(html! { @if let Some((position, variant)) = grid.variant_at(row, column).map(|at| variants[at]) {
                (input(&format!("units{position}"), &options_text(&variant.options), proposed(available(variant))))
                small { (in_stock(v, available(variant))) }
            } });
        }
        let label = |option| {
            format!("{}, {}", text!(v, "drop-new-option", option = option), options_text(options))
        };
        cells.extend(across.map(|option| new_units(row, NEW, label(option))));
        rows.push((html! { (options_text(options)) }, cells));
    }
    if can_add && let Some(option) = row_option(&grid) {
        let label = |column: &str| {
            format!(
                "{}: {} {column}",
                word(v, "units"),
                text!(v, "drop-new-option", option = option)
            )
        };
        let mut cells: Vec<_> = grid
            .columns
            .iter()
            .enumerate()
            .map(|(at, name)| new_units(NEW, at, label(name)))
            .collect();
        cells.extend(
            across.map(|other| {
                new_units(NEW, NEW, label(&text!(v, "drop-new-option", option = other)))
            }),
        );
        rows.push((new_name(NEW_ROW, option), cells));
    }
    html! { p.hint { (text!(v, "console-new-sale-units-of-variants")) } (grid.table(&columns, rows.into_iter())) }
}

/// Returns the name of the field with a variant's own price.
pub(super) fn price_field(variant: &str) -> String {
    format!("price_{variant}")
}

fn new_price_field(row: usize, column: usize) -> String {
    format!("new_price{row}-{column}")
}

/// Renders a grid of price inputs, for variants whose price differs from the rest of the sale. It is
/// collapsed unless some variant has such a price. `value` gives the text of each field.
pub(super) fn price_inputs(
    v: &Visit,
    product: &ProductBody,
    value: &dyn Fn(&str) -> String,
) -> Html {
    let variants = offered(product);
    let grid = grid_of(product);
    let can_add = can_restock(v) && v.may(op::create_product::OPERATION);
    let new = |option: &str| text!(v, "drop-new-option", option = option);
    let mut columns: Vec<_> = grid.columns.iter().cloned().enumerate().collect();
    let mut rows: Vec<_> = grid.rows.iter().map(options_text).enumerate().collect();
    if can_add {
        columns.extend(grid.across.map(|option| (NEW, new(option))));
        rows.extend(row_option(&grid).map(|option| (NEW, new(option))));
    }

    let mut has_prices = false;
    let mut shown_rows = Vec::new();
    for (row, row_name) in &rows {
        let mut cells = Vec::new();
        for (column, column_name) in &columns {
            let field = if *row == NEW || *column == NEW {
                Some(new_price_field(*row, *column))
            } else {
                grid.variant_at(*row, *column).map(|at| price_field(&variants[at].1.id))
            };
            has_prices |= field.as_ref().is_some_and(|name| !value(name).is_empty());
            cells.push(html! { @if let Some(name) = &field {
                label.new-size[*row == NEW].new-colour[*column == NEW] {
                    span.hidden { (word(v, "price")) ": " (row_name) " " (column_name) }
                    input name=(name) value=(value(name)) inputmode="decimal" autocomplete="off" aria-invalid=[form::is_invalid(v, name)];
                    (form::error(v, name))
                }
            } });
        }
        shown_rows.push((html! { (row_name) }, cells));
    }
    let heads: Vec<_> =
        columns.iter().map(|(at, name)| html! { span.new-colour[*at == NEW] { (name) } }).collect();
    html! {
        details.prices open[has_prices] {
            summary { (text!(v, "drop-own-prices")) }
            p.hint { (text!(v, "drop-own-prices-hint")) }
            (grid.table(&heads, shown_rows.into_iter()))
        }
    }
}

/// Reads the price in the field `name`, if it has one.
fn entered_price(
    v: &Visit,
    product: &ProductBody,
    name: &str,
    errors: &mut Errors,
) -> Option<MoneyBody> {
    let typed = v.optional_form_value(name)?;
    errors.check(name, decimal::price(v, &typed, Some(&product.price.currency)))
}

fn new_units_field(row: usize, column: usize) -> String {
    format!("new_units{row}-{column}")
}

/// Reads the submitted grid: each variant whose cell is not empty, and the variants to add.
pub(super) fn entered(
    v: &Visit,
    product: &ProductBody,
    errors: &mut Errors,
) -> (Vec<NewSaleVariant>, Vec<Cell>) {
    let mut variants = Vec::new();
    for (position, variant) in product.variants.iter().enumerate() {
        if let Some(typed) = v.optional_form_value(&format!("units{position}")) {
            let units = errors.check(
                &format!("units/{position}"),
                form::count(v, &typed, 0..=STOCK_QUANTITY_MAX),
            );
            variants.push(NewSaleVariant {
                product_id: Some(variant.id.clone()),
                units: units.unwrap_or_default(),
                price: entered_price(v, product, &price_field(&variant.id), errors),
                ..NewSaleVariant::default()
            });
        }
    }
    let added = added(v, product, errors);
    let is_in_sale = |options: &Options| {
        product.variants.iter().any(|it| {
            it.options == *options
                && variants.iter().any(|named| named.product_id.as_ref() == Some(&it.id))
        })
    };
    if added.iter().any(|cell| is_in_sale(&cell.options)) {
        errors.add("units", text!(v, "drop-variant-twice"));
    }
    if variants.is_empty() && added.is_empty() {
        errors.add("units", text!(v, "console-new-sale-no-variant"));
    }
    (variants, added)
}

/// Reads the variants to add from the filled cells in the grid's extra row (a new size) and extra column
/// (a new colour).
fn added(v: &Visit, product: &ProductBody, errors: &mut Errors) -> Vec<Cell> {
    let grid = grid_of(product);
    let mut cells = Vec::new();
    for row in (0..grid.rows.len()).chain([NEW]) {
        for column in (0..grid.columns.len()).chain([NEW]) {
            let field = new_units_field(row, column);
            let Some(typed) = v.optional_form_value(&field) else { continue };
            let units = errors
                .check(&field, form::count(v, &typed, 0..=STOCK_QUANTITY_MAX))
                .unwrap_or_default();
            let mut name = |field| {
                errors
                    .check(field, form::clean(v, v.form_value(field), OPTION_CHARS_MAX, false))
                    .unwrap_or_default()
            };
            let mut options = match (grid.rows.get(row), row_option(&grid)) {
                (Some(options), _) => options.clone(),
                (None, Some(option)) => Options::from([(option.clone(), name(NEW_ROW))]),
                (None, None) => continue,
            };
            if let Some(option) = grid.across {
                options.insert(
                    option.to_owned(),
                    grid.columns.get(column).cloned().unwrap_or_else(|| name(NEW_COLUMN)),
                );
            }
            let price = entered_price(v, product, &new_price_field(row, column), errors);
            cells.push(Cell { options, units, price, images: Vec::new() });
        }
    }
    cells
}
