//! The grid in which staff enter a product's new variants. It has a row for each size, a column for each
//! colour, and a number of units in each cell. These are its form fields, for row `R` and column `C`:
//!
//! ```text
//! option, colour_option   the names of the two options
//! sizeR, colourC          their values
//! unitsR, unitsR-C        the cells of the first column, and of the others
//! imagesC                 the pictures of a colour
//! ```

use firstcome_api_types::image::NewProductImage;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::variant::Options;
use firstcome_domain::value::{OPTION_CHARS_MAX, STOCK_QUANTITY_MAX, VARIANTS_MAX};
use firstcome_i18n::text;
use maud::{Html, html};

use crate::console::field::{Field, Kind};
use crate::console::pictures;
use crate::form::{Errors, clean, count, count_input, error, is_invalid};
use crate::visit::Visit;
use crate::words::word;

/// The number of size rows in the grid. The style sheet shows an empty row only once the row before it
/// is in use.
const ROWS: usize = 40;
/// The number of colour columns. `drop.css` has a rule for each, which hides it until it is needed.
const COLUMNS: usize = 8;

const SIZE_OPTION: Field = Field("option", Kind::Text);
const COLOUR_OPTION: Field = Field("colour_option", Kind::Text);

/// A filled cell of the grid of sizes and colours: one variant to create. All its units go into the new
/// sale.
pub(super) struct Cell {
    pub(super) options: Options,
    pub(super) units: u64,
    /// The variant's own price in the sale, if it has one.
    pub(super) price: Option<MoneyBody>,
    pub(super) images: Vec<NewProductImage>,
}

/// Returns whether the submitted form includes the grid of sizes and colours, even an empty one.
pub(super) fn is_sent(v: &Visit) -> bool {
    v.form().contains_key("size0") || v.form().contains_key("colour0")
}

/// Returns the default name of the size or colour option, or `None` for any other field. Buyers
/// read it, so it is in the shop's first language, or in the visitor's if the shop has set none.
pub(super) fn default_name(v: &Visit, field: &str) -> Option<String> {
    let own = v.shop.languages.first().filter(|_| !v.shop.details.languages.is_empty());
    let locale = own.copied().unwrap_or(v.locale);
    match field {
        "option" => Some(text!(locale, "drop-option-size")),
        "colour_option" => Some(text!(locale, "drop-option-colour")),
        _ => None,
    }
}

/// Returns the name of the units input in this cell of the grid.
fn units_field(row: usize, column: usize) -> String {
    if column == 0 { format!("units{row}") } else { format!("units{row}-{column}") }
}

fn is_filled(v: &Visit, field: &str) -> bool {
    !v.form_value(field).is_empty()
}

/// Checks whether a row of the submitted grid has a size or any units.
fn is_row_used(v: &Visit, row: usize) -> bool {
    is_filled(v, &format!("size{row}"))
        || (0..COLUMNS).any(|at| is_filled(v, &units_field(row, at)))
}

/// Returns whether the submitted form has pictures for this colour column, or had an upload for it that
/// was refused.
fn has_pictures(v: &Visit, column: usize) -> bool {
    is_filled(v, &format!("images{column}")) || is_filled(v, &format!("images{column}.refused"))
}

/// Checks whether a column of the submitted grid has a colour, pictures or any units.
fn is_column_used(v: &Visit, column: usize) -> bool {
    is_filled(v, &format!("colour{column}"))
        || has_pictures(v, column)
        || (0..VARIANTS_MAX).any(|row| is_filled(v, &units_field(row, column)))
}

/// Renders the grid of sizes and colours. `value` gives the text of each field by its name. Adds a
/// picture field for each colour.
pub(super) fn inputs(v: &Visit, value: &dyn Fn(&str) -> String) -> Html {
    let rows = (ROWS..VARIANTS_MAX).rfind(|row| is_row_used(v, *row)).map_or(ROWS, |last| last + 1);
    // Only unused columns get the class that lets the style sheet hide them, so a column that was
    // submitted with content stays visible.
    let classes: Vec<_> =
        (0..COLUMNS).map(|at| (!is_column_used(v, at)).then(|| format!("column{at}"))).collect();
    let name_input = |name: &str, label: String, placeholder: &str| {
        html! {
            span.hidden { (label) }
            input name=(name) value=(value(name)) placeholder=(placeholder) autocomplete="off" aria-invalid=[is_invalid(v, name)];
            (error(v, name))
        }
    };
    let size = word(v, "size");
    let colour = word(v, "colour");
    let units = word(v, "units");
    html! {
        p.hint { (text!(v, "drop-grid-hint")) }
        div.fields { @for field in [SIZE_OPTION, COLOUR_OPTION] { (field.input(v, &value(field.0), false)) } }
        div.matrix {
            div {
                span {}
                @for (column, class) in classes.iter().enumerate() {
                    label class=[class] { (name_input(&format!("colour{column}"), format!("{colour} {}", column + 1), &colour)) }
                }
            }
            div.growing { @for row in 0..rows { div {
                label { (name_input(&format!("size{row}"), format!("{size} {}", row + 1), &size)) }
                @for (column, class) in classes.iter().enumerate() {
                    @let name = units_field(row, column);
                    label class=[class] {
                        span.hidden { (units) ": " (size) " " (row + 1) ", " (colour) " " (column + 1) }
                        (count_input(v, &name, &value(&name)))
                    }
                }
            } } }
        }
        @for column in 0..COLUMNS { (picture_field(v, column)) }
    }
}

/// Renders the picture field of a colour column. The style sheet shows it once the colour has a
/// name, and a script puts that name in its label.
fn picture_field(v: &Visit, column: usize) -> Html {
    let name = format!("images{column}");
    let colour = format!("colour{column}");
    let numbered = format!("{} {}", word(v, "colour"), column + 1);
    let label = v.optional_form_value(&colour).unwrap_or(numbered);
    html! {
        div class=[(!has_pictures(v, column)).then(|| format!("pictures{column}"))]
            data-named-by=(colour) data-label=(text!(v, "drop-pictures-of", colour = "{}")) {
            (pictures::Kind::List.input(v, &name, &text!(v, "drop-pictures-of", colour = label), v.form_value(&name)))
        }
    }
}

/// Reads the variants to create from the submitted grid, colour by colour. `None` if the grid is empty.
/// An empty cell creates no variant, but each size and each colour needs at least one filled cell. Cells
/// are returned even if the input is invalid, so check `errors` before using them.
pub(super) fn entered(v: &Visit, errors: &mut Errors) -> Option<Vec<Cell>> {
    let rows: Vec<_> = (0..VARIANTS_MAX).filter(|row| is_row_used(v, *row)).collect();
    let mut columns: Vec<_> = (0..COLUMNS).filter(|at| is_column_used(v, *at)).collect();
    if rows.is_empty() && columns.is_empty() {
        return None;
    }
    let has_colours =
        is_filled(v, "colour0") || has_pictures(v, 0) || columns.iter().any(|at| *at > 0);
    let has_sizes = !has_colours
        || rows.len() > 1
        || rows.iter().any(|row| is_filled(v, &format!("size{row}")));
    if !has_colours {
        columns = vec![0];
    }
    let sizes = axis(v, (SIZE_OPTION, "size"), &rows, has_sizes, errors);
    let colours = axis(v, (COLOUR_OPTION, "colour"), &columns, has_colours, errors);
    let [size_name, colour_name] =
        [&sizes, &colours].map(|it| it.first().and_then(Options::first_key_value));
    if size_name.zip(colour_name).is_some_and(|(size, colour)| size.0 == colour.0) {
        errors.add(COLOUR_OPTION.0, text!(v, "drop-options-alike"));
    }

    let mut cells = Vec::new();
    for (&column, colour) in columns.iter().zip(&colours) {
        let field = format!("images{column}");
        let images = errors.check(&field, pictures::entered_list(v, &field)).unwrap_or_default();
        let before = cells.len();
        for (&row, size) in rows.iter().zip(&sizes) {
            // An empty cell creates no variant, so skip it. But if its whole row is empty, do not skip
            // the row's first cell, so that it is reported as an error.
            let is_elsewhere = || columns.iter().any(|at| is_filled(v, &units_field(row, *at)));
            let name = units_field(row, column);
            if !is_filled(v, &name) && (is_elsewhere() || column != columns[0]) {
                continue;
            }
            let pointer = if column == 0 { format!("units/{row}") } else { name.clone() };
            let units =
                errors.check(&pointer, count(v, v.form_value(&name), 0..=STOCK_QUANTITY_MAX));
            let options = colour.clone().into_iter().chain(size.clone()).collect();
            cells.push(Cell {
                price: None,
                options,
                units: units.unwrap_or_default(),
                images: images.clone(),
            });
        }
        if cells.len() == before {
            errors.add(&format!("colour/{column}"), text!(v, "drop-colour-without-units"));
        }
    }
    if cells.len() > VARIANTS_MAX {
        errors.add("units", text!(v, "drop-too-many-variants", count = VARIANTS_MAX));
    }
    Some(cells)
}

/// Reads and validates one axis of the submitted grid, sizes or colours. Returns the option name
/// and value for each index in `used`, or empty options if `is_option` is false. Invalid names and
/// invalid or repeated values are added to `errors`. The name comes from the field `option`, and
/// each value from the field named `prefix` plus its index.
fn axis(
    v: &Visit,
    (option, prefix): (Field, &str),
    used: &[usize],
    is_option: bool,
    errors: &mut Errors,
) -> Vec<Options> {
    if !is_option {
        return vec![Options::new(); used.len()];
    }
    let name = v.optional_form_value(option.0).or_else(|| default_name(v, option.0));
    let name = clean(v, &name.unwrap_or_default(), OPTION_CHARS_MAX, false);
    let name = errors.check(option.0, name).unwrap_or_else(|| option.0.to_owned());
    let mut all = Vec::new();
    for at in used {
        let pointer = format!("{prefix}/{at}");
        let typed = v.form_value(&format!("{prefix}{at}"));
        let value = errors.check(&pointer, clean(v, typed, OPTION_CHARS_MAX, false));
        let options: Options = value.map(|value| (name.clone(), value)).into_iter().collect();
        if !options.is_empty() && all.contains(&options) {
            let twice = if prefix == "size" {
                text!(v, "console-drop-size-twice")
            } else {
                text!(v, "drop-colour-twice")
            };
            errors.add(&pointer, twice);
        }
        all.push(options);
    }
    all
}
