//! Tables in requests and responses. [`firstcome_input::sheet`] reads and writes them.
//!
//! A file that comes in is read whole, and what is wrong is reported by its line, before anything
//! is done with it.

use std::borrow::Cow;

use bytes::Bytes;
pub(crate) use firstcome_input::sheet::limits::FILE_BYTES_MAX;
use firstcome_input::sheet::{Cause, Fault};
pub(crate) use firstcome_input::sheet::{Column, Layout, Line, Table, Writer as Sheet};
use http::HeaderMap;

use crate::problem::{Code, Problem};
use crate::request::body::require_media;
use crate::request::fields::Fields;

/// The media type of CSV.
pub(crate) const MEDIA: &str = "text/csv";
/// The media type of .xlsx.
pub(crate) const WORKBOOK_MEDIA: &str =
    "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";
/// What else clients call such files. Windows gives CSV the type of Excel, so the content decides.
const OTHER_MEDIA: [&str; 5] = [
    WORKBOOK_MEDIA,
    "application/vnd.ms-excel",
    "application/octet-stream",
    "text/plain",
    "text/tab-separated-values",
];

/// The file in a request. What is wrong with one of its lines goes into `fields`.
pub(crate) async fn read(
    headers: &HeaderMap,
    file: &Bytes,
    layouts: &'static [Layout],
    fields: &mut Fields,
) -> Result<Table, Problem> {
    if !OTHER_MEDIA.iter().any(|media| require_media(headers, media).is_ok()) {
        require_media(headers, MEDIA)?;
    }
    let file = file.clone();
    let read = tokio::task::spawn_blocking(move || firstcome_input::sheet::read(&file, layouts));
    match read.await.map_err(|_| Problem::new(Code::Internal))? {
        Ok(mut table) => {
            report(std::mem::take(&mut table.faults), fields);
            Ok(table)
        }
        Err(faults) => {
            report(faults, fields);
            Err(std::mem::take(fields).into_problem())
        }
    }
}

/// Where the errors of a line point to.
pub(crate) fn pointer(line: usize) -> String {
    format!("/lines/{line}")
}

fn report(faults: Vec<Fault>, fields: &mut Fields) {
    for Fault { line, column, cause } in faults {
        let code = match cause {
            Cause::MissingColumn => "required",
            Cause::DuplicateColumn => "duplicate_field",
            Cause::UnknownColumns { .. } => "unknown_field",
            _ => "invalid",
        };
        let line = pointer(line);
        let at = column.map(|column| format!("{line}/{column}")).unwrap_or(line);
        fields.wrong(at, code, &cause.to_string());
    }
}

/// The cell of a value.
pub(crate) fn text(value: &impl ToString) -> Cow<'static, str> {
    Cow::Owned(value.to_string())
}

/// The same, or an empty one.
pub(crate) fn optional(value: Option<impl ToString>) -> Cow<'static, str> {
    value.map_or(Cow::Borrowed(""), |value| text(&value))
}
