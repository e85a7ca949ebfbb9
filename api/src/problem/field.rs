//! Invalid fields, and their messages from `crates/i18n/locales/*/details.ftl`.

use firstcome_domain::field::Invalid;
use firstcome_i18n::{Args, Locale, text};
use serde::Serialize;

/// One invalid field of a request. For a query parameter or a header, its JSON pointer is `/query/NAME`
/// or `/header/NAME`.
#[derive(Debug, Serialize)]
pub(crate) struct FieldError {
    #[serde(flatten)]
    pub(crate) invalid: Invalid,
    /// A custom error message from the route handler, in English. If it is `None`, a translated message
    /// is looked up by the error code and filled in with the field's limits.
    pub(crate) detail: Option<String>,
}

impl FieldError {
    /// Builds a copy of this error with its message filled in.
    pub(super) fn worded(&self, locale: Locale) -> Self {
        let detail = self.detail.clone().unwrap_or_else(|| detail(&self.invalid, locale));
        Self { invalid: self.invalid.clone(), detail: Some(detail) }
    }
}

impl From<Invalid> for FieldError {
    fn from(invalid: Invalid) -> Self {
        Self { invalid, detail: None }
    }
}

/// Returns the translated message for an invalid field. Prefers a message written for both the error
/// code and the field's name, and falls back to the general one for the code.
fn detail(invalid: &Invalid, locale: Locale) -> String {
    if let Some(code) = invalid.code_point {
        let line = invalid.line.unwrap_or(0);
        let character = format!("U+{code:04X}");
        return text!(locale, "detail-refused-character", line = line, character = character);
    }
    let limits = invalid.min.zip(invalid.max);
    let args = limits.map(|(min, max)| Args::from_iter([("min", min), ("max", max)]));
    let kind = if limits.is_some() { "detail-limit" } else { "detail" };
    let id = format!("{kind}-{}", invalid.cause.unwrap_or(&invalid.code));
    let name = if invalid.pointer.is_empty() { "body" } else { invalid.name() };
    let found = [format!("{id}-{name}"), id].iter().find_map(|id| locale.lookup(id, args.as_ref()));
    found.unwrap_or_else(|| text!(locale, "detail-invalid"))
}
