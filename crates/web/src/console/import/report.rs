//! Renders the report on an imported file of products or shipments.

use firstcome_api_types::import::{ImportBody, MAPPING_HINT, UNREAD_VALUES};
use firstcome_i18n::text;
use maud::{Html, html};

use super::upload::pager;
use crate::console::parts::{cell, figures, or_dash, table};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::words::{lookup, word};
use crate::{form, format};

/// The number of lines of the imported file that one page of the report shows.
const LINES_SHOWN_MAX: usize = 500;

/// Renders an import's errors as a table of line, column and message.
pub(super) fn wrong_lines(v: &Visit, problem: &Problem) -> Html {
    let rows = problem.errors.iter().map(|error| {
        let mut place = error.pointer.split('/').skip(2);
        let line = place.next();
        let column = place.next();
        // Drop the API's hint about column mapping, because this page has its own inputs for that.
        let detail = error.detail.trim_end_matches(MAPPING_HINT);
        [or_dash(line), or_dash(column.map(|name| html! { code { (name) } })), cell(detail)]
    });
    html! { @if !problem.errors.is_empty() { (table(v, ["line", "column", "problem"], rows)) } }
}

/// Renders an import's report: what it did or, for a dry run, what it would do and the button that runs
/// it.
pub(super) fn render(v: &Visit, done: &ImportBody, page: usize) -> Html {
    let imported = if done.dry_run { "to_import" } else { "imported" };
    let refused = done.refused.iter().map(|it| {
        let title = v.locale.lookup(&format!("problem-{}-title", it.code), None);
        [cell(it.line), cell(title.as_deref().unwrap_or(&it.code))]
    });
    html! {
        @if done.dry_run { p.waiting { (text!(v, "console-import-checked")) } }
        (figures(v, [(imported, done.imported), ("unchanged", done.unchanged), ("skipped", done.skipped)]))
        @if done.corrected > 0 { p { strong { (text!(v, "console-import-corrected", count = done.corrected)) } } }
        @if !done.refused.is_empty() {
            p.refused role="alert" { (text!(v, "console-import-refused")) }
            (table(v, ["line", "problem"], refused))
        }
        (notes(v, done))
        @if done.dry_run && done.imported > 0 {
            div.steps {
                (form::hidden("confirmed", "true"))
                button { (text!(v, "console-import-title")) }
                a.button.quiet href="/console/files" { (text!(v, "console-edit-discard")) }
            }
        } @else {
            p { a.button href="/console/files" { (text!(v, "console-action-done")) } }
        }
        (lines(v, done, page))
    }
}

/// Renders an import's notes about particular lines of the file, and lists the sheets and columns that
/// the import ignored.
fn notes(v: &Visit, done: &ImportBody) -> Html {
    let notes = done.notes.iter().filter(|note| !note.lines.is_empty());
    let rows = notes.clone().map(|note| {
        let text = if note.code == UNREAD_VALUES {
            let values: Vec<_> = note.values.iter().map(|it| format!("“{it}”")).collect();
            Some(text!(v, "console-import-unread-values", values = values.join(", ")))
        } else {
            lookup(v, &format!("import-note-{}", note.code))
        };
        let title = note.column.as_ref().map_or_default(|it| format!("“{it}”: "));
        [cell(note.line_ranges()), cell(text.map_or_else(|| note.detail.clone(), |it| title + &it))]
    });
    html! {
        @if notes.count() > 0 { (table(v, ["import_lines", "import_note"], rows)) }
        @if !done.file.ignored_sheets.is_empty() {
            p { strong { (text!(v, "console-import-other-sheets")) " " (done.file.ignored_sheets.join(", ")) } }
        }
        @if !done.ignored_columns.is_empty() {
            p.hint { (text!(v, "console-import-ignored")) " " (done.ignored_columns.join(", ")) }
        }
    }
}

/// Renders a table of what an import does with each line. Lines that overwrite data come first,
/// because a long table has several pages.
fn lines(v: &Visit, done: &ImportBody, page: usize) -> Html {
    let mut lines: Vec<_> = done.lines.iter().collect();
    lines.sort_by_key(|line| line.changed.is_empty());
    let rows = lines.iter().skip(page * LINES_SHOWN_MAX).take(LINES_SHOWN_MAX).map(|line| {
        let changed: Vec<_> = line.changed.iter().map(|column| word(v, column)).collect();
        let exists = !done.dry_run || line.action != "create";
        [
            cell(line.line),
            cell(word(v, format!("import_{}", line.action))),
            html! { @if exists { a href={ "/console/" (if line.id.starts_with("ord_") { "orders" } else { "products" }) "/" (line.id) } { (line.name) } } @else { (line.name) } },
            or_dash(line.price.as_ref().map(|price| format::money(v, price))),
            or_dash(line.stock.map(|units| format::number(v, units))),
            or_dash(line.visibility.as_ref().map(|it| word(v, format!("import_{it}")))),
            or_dash((!changed.is_empty()).then(|| changed.join(", "))),
        ]
    });
    let is_of_orders = lines.iter().any(|line| line.id.starts_with("ord_"));
    let [what, price, stock, seen] = if is_of_orders {
        ["tracking_no", "", "", ""]
    } else {
        ["product_id", "price", "stock", "import_visibility"]
    };
    let more = lines.len().saturating_sub(LINES_SHOWN_MAX);
    html! {
        @if !lines.is_empty() { (table(v, ["line", "action", what, price, stock, seen, "import_changed"], rows)) }
        @if done.dry_run { (pager(v, page, lines.len(), LINES_SHOWN_MAX)) }
        @else if more > 0 { p.hint { (text!(v, "console-import-more", count = more)) } }
    }
}
