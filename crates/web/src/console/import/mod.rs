//! File imports, in two steps. Uploading a file does a dry run and shows a report, and a button on that
//! report runs the real import.
//!
//! The report carries the file in a hidden field, so the user does not have to choose it twice and no
//! node has to store it.

mod mapping;
mod report;
mod statement;
mod statement_choices;
mod upload;

use firstcome_api_types::file::{ProductFile, ShipmentFile};
use firstcome_api_types::import::ImportedFile;
use firstcome_api_types::op;
use firstcome_api_types::operation::Operation;
use firstcome_i18n::text;
use maud::{Html, html};
use tokio::sync::Semaphore;

use self::mapping::Mapping;
use self::upload::Upload;
use super::edit::list::PRICE_SCOPE;
use super::parts::{dialog, titled};
use super::{refused, require_staff};
use crate::error::PageError;
use crate::form;
use crate::page::Page;
use crate::problem::Problem;
use crate::visit::Visit;
use crate::words::word;

/// The kinds of import: the last segment of each one's path, and its API operation.
const KINDS: [(&str, &Operation); 3] = [
    ("statements", op::import_statement::OPERATION),
    ("shipments", op::import_shipments::OPERATION),
    ("products", op::import_products::OPERATION),
];
/// The values of the API's `same_name` import parameter: refuse a name that already exists, update the
/// existing entry, or create another. The first is the default.
const SAME_NAME: [&str; 3] = ["refuse", "update", "create"];
/// Limits concurrent uploads, because each stays in memory until its response is sent.
static UPLOADS: Semaphore = Semaphore::const_new(4);

pub(super) fn forms(v: &Visit) -> Html {
    html! {
        h2 { (text!(v, "console-import-title")) }
        div.steps { @for (what, _) in KINDS { (button(v, what)) } }
    }
}

/// Renders the button that opens the form for this kind of file, if the visitor may import it.
pub(super) fn button(v: &Visit, what: &str) -> Html {
    let is_offered = KINDS.iter().any(|(kind, operation)| *kind == what && v.may(operation));
    html! { @if is_offered { (dialog(v, what, &title(v, what), &upload_form(v, what, SAME_NAME[0]))) } }
}

fn title(v: &Visit, what: &str) -> String {
    word(v, format!("import.{what}"))
}

fn upload_form(v: &Visit, what: &str, same_name: &str) -> Html {
    let (note, label) = match what {
        "products" => (text!(v, "console-import-products-note"), text!(v, "console-import-file")),
        "shipments" => (text!(v, "console-import-shipments-note"), text!(v, "console-import-file")),
        _ => (text!(v, "console-statement-note"), text!(v, "console-statement-file")),
    };
    let choices = [
        text!(v, "console-import-same-name-refuse"),
        text!(v, "console-import-same-name-update"),
        text!(v, "console-import-same-name-create"),
    ];
    let accepted = if what == "statements" {
        ".csv,.tsv,.txt,.xlsx,.xml,text/csv"
    } else {
        ".csv,.tsv,.txt,.xlsx,text/csv"
    };
    html! {
        form method="post" action={ "/console/imports/" (what) } enctype="multipart/form-data" {
            p.hint { (note) }
            // The upload is only a dry run, so the script submits it as soon as a file is chosen, unless
            // there are options to choose.
            label { (label) input type="file" name="file" accept=(accepted) required data-submits[what != "products"]; }
            @if what == "products" {
                label { (text!(v, "console-import-same-name"))
                    select name="same_name" { @for (value, label) in SAME_NAME.into_iter().zip(choices) {
                        option value=(value) selected[value == same_name] { (label) }
                    } }
                }
                @if v.shop.offers_field(op::import_products::OPERATION, PRICE_SCOPE.0) { (PRICE_SCOPE.input(v, "", false)) }
                label.check { input type="checkbox" name="publish" value="true"; (text!(v, "console-import-publish")) }
            }
            button { (text!(v, "console-import-check")) }
        }
    }
}

/// Handles the upload of a file: previews the import, or runs it after the preview.
pub(super) async fn submit(v: &Visit, what: &str) -> Result<Page, PageError> {
    if KINDS.iter().all(|(kind, _)| *kind != what) {
        return Err(PageError::NotFound);
    }
    require_staff(v).await?;
    let _permit = UPLOADS.acquire().await.map_err(|_| PageError::Timeout)?;
    let title = title(v, what);
    let Some(upload) = Upload::read(v).await else {
        let problem = Problem::field(
            &text!(v, "console-import-nothing"),
            "",
            text!(v, "console-import-unreadable"),
        );
        return Ok(refused(v, &title, &problem, &upload_form(v, what, SAME_NAME[0])));
    };
    let (mapping, is_checked) = Mapping::sent(&upload.parts);
    let is_confirmed = upload.is_confirmed() && is_checked;
    let same_name = SAME_NAME
        .into_iter()
        .find(|choice| what == "products" && upload.text("same_name") == Some(choice));
    let publish = upload.text("publish").filter(|_| what == "products");
    let scope = upload.text(PRICE_SCOPE.0).filter(|it| what == "products" && !it.is_empty());
    let again = |content: &Html, outline: &ImportedFile, is_wrong: bool| {
        let settings = html! {
            @if what == "statements" { (statement::settings(v, &upload)) }
            (mapping.inputs(v, outline))
        };
        html! {
            form method="post" action=(v.path()) enctype="multipart/form-data" {
                @if let Some(choice) = same_name { (form::hidden("same_name", choice)) }
                @if let Some(value) = publish { (form::hidden("publish", value)) }
                @if let Some(value) = scope { (form::hidden(PRICE_SCOPE.0, value)) }
                (upload.carried()) (content)
                @if what != "statements" { (settings) }
                // For a bank statement, collapse the column settings, because they rarely need
                // correcting. A statement in CAMT (XML) format has no columns to show.
                @else if !outline.columns.is_empty() { details open[is_wrong] { summary { (text!(v, "console-statement-settings")) } (settings) } }
            }
        }
    };
    let page = if what == "statements" {
        let report = statement::run(v, &upload, &mapping, is_confirmed).await;
        report
            .map(|report| html! { (report.next_steps) (again(&report.lines, &report.file, false)) })
    } else {
        let import = match what {
            "products" => op::import_products(&ProductFile(upload.file.clone())),
            _ => op::import_shipments(&ShipmentFile(upload.file.clone())),
        };
        let import =
            mapping.add_to(import).filter("publish", publish).filter("same_name", same_name);
        let import = import.filter(PRICE_SCOPE.0, scope);
        v.send(import.query("dry_run", !is_confirmed)).await.map(|done| {
            let report = report::render(v, &done, upload.page());
            if done.dry_run { again(&report, &done.file, false) } else { report }
        })
    };
    match page {
        Ok(body) => Ok(titled(&title, &body)),
        Err(PageError::Refused(mut problem)) if matches!(problem.status, 409 | 413 | 422) => {
            let wrong = report::wrong_lines(v, &problem);
            if !std::mem::take(&mut problem.body.errors).is_empty() {
                problem.body.title = text!(v, "console-import-nothing");
                problem.body.detail = Some(text!(v, "console-import-fix"));
            }
            let outline =
                problem.file.as_ref().filter(|it| it.columns.len() + it.ignored_sheets.len() > 0);
            let body = html! {
                @if let Some(outline) = outline { (again(&wrong, outline, true)) h2 { (text!(v, "console-import-other-file")) } } @else { (wrong) }
                (upload_form(v, what, same_name.unwrap_or(SAME_NAME[0])))
            };
            Ok(refused(v, &title, &problem, &body))
        }
        Err(error) => Err(error),
    }
}
