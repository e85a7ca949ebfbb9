//! An uploaded file, with the other fields of its form.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use firstcome_i18n::text;
use firstcome_input::sheet::limits::FILE_BYTES_MAX;
use maud::{Html, html};

use crate::form;
use crate::multipart::{self, Part};
use crate::visit::Visit;

/// The size limit for an upload: the API's limit for a file, after Base64 encoding.
const UPLOAD_BYTES_MAX: usize = FILE_BYTES_MAX.div_ceil(3) * 4;
/// The form field of the button that shows another page of an import's report. Like the "Check again"
/// button, it imports nothing.
const PAGE: &str = "page";

pub(super) struct Upload {
    pub(super) file: Bytes,
    pub(super) parts: Vec<Part>,
}

impl Upload {
    /// Reads the submitted upload form. Returns `None` if the file is missing, too large or incomplete.
    pub(super) async fn read(v: &Visit) -> Option<Self> {
        let (body, media) = v.take_upload()?;
        let parts = multipart::parts(media, body, UPLOAD_BYTES_MAX, UPLOAD_BYTES_MAX).await?;
        let content = |name| parts.iter().find(|part| part.name == name)?.content.clone();
        let decoded = || STANDARD.decode(content("file_base64")?).ok().map(Bytes::from);
        let file = content("file").or_else(decoded)?;
        (file.len() <= FILE_BYTES_MAX).then_some(Self { file, parts })
    }

    /// Returns the name and trimmed value of each non-empty text field of the form, excluding the file.
    pub(super) fn texts(&self) -> impl Iterator<Item = (&str, &str)> {
        let fields = self.parts.iter().filter(|part| !part.name.starts_with("file"));
        let texts = fields.filter_map(|part| {
            Some((part.name.as_str(), str::from_utf8(part.content.as_ref()?).ok()?.trim()))
        });
        texts.filter(|(_, text)| !text.is_empty())
    }

    pub(super) fn text(&self, name: &str) -> Option<&str> {
        self.texts().find(|(field, _)| *field == name).map(|(_, text)| text)
    }

    /// Returns whether staff have pressed the button that runs the import, and not one that only
    /// rechecks the file or shows another page of the report.
    pub(super) fn is_confirmed(&self) -> bool {
        self.text("confirmed").is_some()
            && self.text("check").is_none()
            && self.text(PAGE).is_none()
    }

    /// Returns which page of the report staff have asked for, from 0.
    pub(super) fn page(&self) -> usize {
        self.text(PAGE).and_then(|page| page.parse::<u16>().ok()).unwrap_or_default().into()
    }

    /// Renders the uploaded file as a hidden field: as plain text if a browser can submit that text back
    /// intact, and otherwise as Base64.
    pub(super) fn carried(&self) -> Html {
        let file = &self.file;
        let is_kept = |text: &&str| {
            let is_plain =
                !text.contains(|c: char| c.is_control() && !matches!(c, '\t' | '\r' | '\n'));
            // Keep the file as text only up to half the size limit, because a browser sends each line
            // ending as CR LF, which can double the size.
            is_plain && text.len() <= FILE_BYTES_MAX / 2
        };
        match str::from_utf8(file).ok().filter(is_kept) {
            Some(text) => form::hidden("file", text),
            None => form::hidden("file_base64", &STANDARD.encode(file)),
        }
    }
}

/// Renders a report's pagination: the range of lines shown out of `total`, and buttons for the previous
/// and next page. Renders nothing if all lines fit on one page.
pub(super) fn pager(v: &Visit, page: usize, total: usize, per_page: usize) -> Html {
    let last = total.min((page + 1) * per_page);
    html! { @if total > per_page { div.steps {
        @if page > 0 { button.quiet name=(PAGE) value=(page - 1) { (text!(v, "console-previous-page")) } }
        span.hint { (text!(v, "console-import-page", first = page * per_page + 1, last = last, total = total)) }
        @if last < total { button.quiet name=(PAGE) value=(page + 1) { (text!(v, "console-next-page")) } }
    } } }
}
