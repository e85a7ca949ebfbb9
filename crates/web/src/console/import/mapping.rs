//! The import form's inputs for choosing a sheet of the uploaded file, and for mapping its columns to
//! fields.

use firstcome_api_types::import::ImportedFile;
use firstcome_api_types::operation::Request;
use firstcome_i18n::text;
use maud::{Html, html};

use crate::form;
use crate::multipart::Part;
use crate::visit::Visit;

/// The sheet and the column assignments that staff chose for an import, as the API's `sheet` and
/// `column` parameters.
#[derive(PartialEq, Eq)]
pub(super) struct Mapping {
    pub(super) sheet: Option<String>,
    pub(super) columns: Vec<String>,
}

impl Mapping {
    /// Reads the chosen sheet and column assignments from the submitted import form. Also returns
    /// whether the preceding dry run used the same choices. Choosing another sheet discards the column
    /// assignments.
    pub(super) fn sent(parts: &[Part]) -> (Self, bool) {
        let texts = |name: &'static str| {
            let sent =
                parts.iter().filter(move |it| it.name == name).filter_map(|it| it.content.as_ref());
            sent.filter(|it| !it.is_empty()).map(|it| String::from_utf8_lossy(it).into_owned())
        };
        let read =
            |sheet, column| Self { sheet: texts(sheet).next(), columns: texts(column).collect() };
        let mut chosen = read("sheet", "column");
        let checked = read("checked_sheet", "checked_column");
        if chosen.sheet != checked.sheet {
            // A different sheet has different columns, so discard the column assignments.
            chosen.columns.clear();
        }
        let is_checked = chosen == checked;
        (chosen, is_checked)
    }

    /// Adds the chosen sheet and column assignments to an import's API request.
    pub(super) fn add_to<T>(&self, request: Request<T>) -> Request<T> {
        let request =
            self.columns.iter().fold(request, |request, pair| request.query("column", pair));
        request.filter("sheet", self.sheet.as_ref())
    }

    pub(super) fn inputs(&self, v: &Visit, file: &ImportedFile) -> Html {
        let unread = text!(v, "console-import-unread");
        html! {
            @if let Some(name) = &self.sheet { (form::hidden("checked_sheet", name)) }
            @for pair in &self.columns { (form::hidden("checked_column", pair)) }
            @if file.sheet.is_some() || !file.ignored_sheets.is_empty() {
                label { (text!(v, "console-import-sheet"))
                    select name="sheet" {
                        option value=(self.sheet.as_deref().unwrap_or_default()) { (file.sheet.as_deref().unwrap_or("–")) }
                        @for name in &file.ignored_sheets { option value=(name) { (name) } }
                    }
                }
            }
            h2 { (text!(v, "console-import-columns")) }
            p.hint { (text!(v, "console-import-columns-hint")) }
            div.mapping { @for column in &file.columns {
                @let pair = |field: &str| format!("{}={field}", column.title);
                @let chosen = self.columns.iter().find(|it| it.rsplit_once('=').is_some_and(|(title, _)| title == column.title));
                label { (column.title)
                    select name="column" {
                        option value="" { @match column.field.as_deref().filter(|_| chosen.is_none()) {
                            Some(field) => (text!(v, "console-import-detected", field = field)),
                            None => "–",
                        } }
                        @for field in std::iter::once("").chain(file.fields.iter().map(AsRef::as_ref)) {
                            option value=(pair(field)) selected[chosen == Some(&pair(field))] { (if field.is_empty() { &unread } else { field }) }
                        }
                    }
                }
            } }
            button.quiet name="check" value="true" { (text!(v, "console-import-check-again")) }
        }
    }
}
