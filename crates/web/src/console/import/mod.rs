//! Imports, in two steps: an upload is a dry run, and its report has the button that imports.
//!
//! The report carries the file in a hidden field, so nobody has to choose it twice and no node has to
//! keep it.

mod mapping;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use firstcome_api_types::file::{ProductFile, ShipmentFile};
use firstcome_api_types::import::{ImportBody, ImportedFile, MAPPING_HINT, UNREAD_VALUES};
use firstcome_api_types::op;
use firstcome_i18n::text;
use firstcome_input::sheet::limits::FILE_BYTES_MAX;
use maud::{Markup, html};
use tokio::sync::Semaphore;

use self::mapping::Mapping;
use super::{cell, link, or_dash, refused, require_staff, table, titled, unfolding};
use crate::error::PageError;
use crate::page::Page;
use crate::problem::Problem;
use crate::visit::Visit;
use crate::words::{lookup, word};
use crate::{form, format, multipart};

/// The API's limit for a file, in Base64.
const UPLOAD_BYTES_MAX: usize = FILE_BYTES_MAX.div_ceil(3) * 4;
/// The choices of the API's `same_name`. The first is its default.
const SAME_NAME: [&str; 3] = ["refuse", "update", "create"];
/// Lines that a report lists.
const LINES_SHOWN_MAX: usize = 500;
/// Each upload is in memory until it is answered.
static UPLOADS: Semaphore = Semaphore::const_new(4);

pub(super) fn forms(v: &Visit) -> Markup {
    html! {
        h2 { (text!(v, "console-import-title")) }
        div.steps { @for (what, operation) in [("products", op::import_products::OPERATION), ("shipments", op::import_shipments::OPERATION)] {
            @if v.may(operation) { (unfolding(&word(v, what), &upload_form(v, what, SAME_NAME[0]))) }
        } }
    }
}

fn upload_form(v: &Visit, what: &str, same_name: &str) -> Markup {
    let columns = match what {
        "products" => text!(v, "console-import-products-note"),
        _ => text!(v, "console-import-shipments-note"),
    };
    let choices = [
        text!(v, "console-import-same-name-refuse"),
        text!(v, "console-import-same-name-update"),
        text!(v, "console-import-same-name-create"),
    ];
    html! {
        form method="post" action={ "/console/imports/" (what) } enctype="multipart/form-data" {
            p.hint { (columns) }
            label { (text!(v, "console-import-file")) input type="file" name="file" accept=".csv,.tsv,.txt,.xlsx,text/csv" required; }
            @if what == "products" {
                label { (text!(v, "console-import-same-name"))
                    select name="same_name" { @for (value, label) in SAME_NAME.into_iter().zip(choices) {
                        option value=(value) selected[value == same_name] { (label) }
                    } }
                }
                label.check { input type="checkbox" name="publish" value="true"; (text!(v, "console-import-publish")) }
            }
            button { (text!(v, "console-import-check")) }
        }
    }
}

/// Handles the upload of a product or shipment file: previews the import, or runs it after the
/// preview.
pub(super) async fn submit(v: &Visit, what: &str) -> Result<Page, PageError> {
    if !matches!(what, "products" | "shipments") {
        return Err(PageError::NotFound);
    }
    require_staff(v).await?;
    let _permit = UPLOADS.acquire().await.map_err(|_| PageError::Timeout)?;
    let title = format!("{}: {}", text!(v, "console-import-title"), word(v, what));
    let unreadable = || {
        let (failed, why) =
            (text!(v, "console-import-nothing"), text!(v, "console-import-unreadable"));
        Ok(refused(
            v,
            &title,
            &Problem::field(&failed, "", why),
            &upload_form(v, what, SAME_NAME[0]),
        ))
    };
    let Some((body, media)) = v.take_upload() else { return unreadable() };
    let parts = multipart::parts(media, body, UPLOAD_BYTES_MAX, UPLOAD_BYTES_MAX).await;
    let Some(parts) = parts else { return unreadable() };
    let field = |name| parts.iter().find(|part| part.name == name)?.content.clone();
    let decoded = || STANDARD.decode(field("file_base64")?).ok().map(Bytes::from);
    let file = field("file").or_else(decoded).filter(|file| file.len() <= FILE_BYTES_MAX);
    let Some(file) = file else { return unreadable() };
    let (mapping, is_checked) = Mapping::sent(&parts);
    let dry_run = field("confirmed").is_none() || field("check").is_some() || !is_checked;
    let sent = field("same_name").filter(|_| what == "products");
    let chosen = SAME_NAME.into_iter().find(|choice| Some(choice.as_bytes()) == sent.as_deref());

    let same_name = chosen.unwrap_or(SAME_NAME[0]);
    let publish = field("publish").filter(|it| what == "products" && it == "true").map(|_| "true");
    let import = match what {
        "products" => op::import_products(&ProductFile(file.clone())),
        _ => op::import_shipments(&ShipmentFile(file.clone())),
    };
    let import = mapping
        .columns
        .iter()
        .fold(import, |import, pair| import.query("column", pair))
        .filter("sheet", mapping.sheet.as_ref())
        .filter("publish", publish);
    let again = |content: &Markup, outline: &ImportedFile| {
        html! {
            form method="post" action=(v.path()) enctype="multipart/form-data" {
                (form::hidden("same_name", same_name))
                @if let Some(value) = publish { (form::hidden("publish", value)) } (carried(&file)) (content) (mapping.inputs(v, outline))
            }
        }
    };
    match v.send(import.query("dry_run", dry_run).filter("same_name", chosen)).await {
        Ok(done) if dry_run => Ok(titled(&title, &again(&report(v, &done), &done.file))),
        Ok(done) => Ok(titled(&title, &report(v, &done))),
        Err(PageError::Refused(mut problem)) if matches!(problem.status, 409 | 413 | 422) => {
            let wrong = wrong_lines(v, &problem);
            if !std::mem::take(&mut problem.body.errors).is_empty() {
                problem.body.title = text!(v, "console-import-nothing");
                problem.body.detail = Some(text!(v, "console-import-fix"));
            }
            let outline =
                problem.file.as_ref().filter(|it| it.columns.len() + it.ignored_sheets.len() > 0);
            let body = html! {
                @if let Some(outline) = outline { (again(&wrong, outline)) h2 { (text!(v, "console-import-other-file")) } } @else { (wrong) }
                (upload_form(v, what, same_name))
            };
            Ok(refused(v, &title, &problem, &body))
        }
        Err(error) => Err(error),
    }
}

/// Renders an import's errors as a table of line, column and message.
fn wrong_lines(v: &Visit, problem: &Problem) -> Markup {
    let rows = problem.errors.iter().map(|error| {
        let mut place = error.pointer.split('/').skip(2);
        let (line, column) = (place.next(), place.next());
        // The page has the inputs that this advice points to.
        let detail = error.detail.trim_end_matches(MAPPING_HINT);
        [or_dash(line), or_dash(column.map(|name| html! { code { (name) } })), cell(detail)]
    });
    html! { @if !problem.errors.is_empty() { (table(v, ["line", "column", "problem"], rows)) } }
}

fn report(v: &Visit, done: &ImportBody) -> Markup {
    let imported = if done.dry_run { "to_import" } else { "imported" };
    let refused = done.refused.iter().map(|it| {
        let title = v.locale.lookup(&format!("problem-{}-title", it.code), None);
        [cell(it.line), cell(title.as_deref().unwrap_or(&it.code))]
    });
    html! {
        @if done.dry_run { p.waiting { (text!(v, "console-import-checked")) } }
        dl.figures { @for (name, count) in [(imported, done.imported), ("unchanged", done.unchanged), ("skipped", done.skipped)] {
            div { dt { (word(v, name)) } dd { (count) } }
        } }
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
        (lines(v, done))
    }
}

/// Renders the file as a hidden field: as text if it survives a browser's round trip, and otherwise
/// as Base64.
fn carried(file: &[u8]) -> Markup {
    let is_kept = |text: &&str| {
        let is_plain = !text.contains(|c: char| c.is_control() && !matches!(c, '\t' | '\r' | '\n'));
        // A browser sends each line end as CR LF, which can double the size.
        is_plain && text.len() <= FILE_BYTES_MAX / 2
    };
    match str::from_utf8(file).ok().filter(is_kept) {
        Some(text) => form::hidden("file", text),
        None => form::hidden("file_base64", &STANDARD.encode(file)),
    }
}

/// Renders an import's notes on lines, and the sheets and columns that it ignored.
fn notes(v: &Visit, done: &ImportBody) -> Markup {
    let notes = done.notes.iter().filter(|note| !note.lines.is_empty());
    let rows = notes.clone().map(|note| {
        let text = if note.code == UNREAD_VALUES {
            let values: Vec<_> = note.values.iter().map(|it| format!("“{it}”")).collect();
            Some(text!(v, "console-import-unread-values", values = values.join(", ")))
        } else {
            lookup(v, &format!("import-note-{}", note.code))
        };
        let title = note.column.as_ref().map(|it| format!("“{it}”: ")).unwrap_or_default();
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
/// because a long table is truncated.
fn lines(v: &Visit, done: &ImportBody) -> Markup {
    let mut lines: Vec<_> = done.lines.iter().collect();
    lines.sort_by_key(|line| line.changed.is_empty());
    let rows = lines.iter().take(LINES_SHOWN_MAX).map(|line| {
        let changed: Vec<_> = line.changed.iter().map(|column| word(v, column)).collect();
        let exists = !done.dry_run || line.action != "create";
        [
            cell(line.line),
            cell(word(v, format!("import_{}", line.action))),
            html! { (line.name) @if exists { " " (link(v, &line.id)) } },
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
        @if more > 0 { p.hint { (text!(v, "console-import-more", count = more)) } }
    }
}
