//! The language of a response, from `Accept-Language`.

use firstcome_i18n::Locale;
use http::{HeaderMap, header};

/// Returns the supported language that best matches `Accept-Language`, or else English.
pub(crate) fn negotiate(headers: &HeaderMap) -> Locale {
    Locale::negotiate(sent(headers)).unwrap_or(Locale::ENGLISH)
}

/// Returns the `Accept-Language` header, or an empty string.
pub(crate) fn sent(headers: &HeaderMap) -> &str {
    headers.get(header::ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok()).unwrap_or_default()
}
