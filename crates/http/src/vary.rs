//! The `Vary` header.

use http::{HeaderMap, HeaderValue, header};

/// Adds the comma-separated header `names` to a response's `Vary` header. All names go on one line,
/// because nginx before 1.23 obeys only the last `Vary` line.
pub fn vary_by(headers: &mut HeaderMap, names: &'static str) {
    let value = match headers.get(header::VARY) {
        None => HeaderValue::from_static(names),
        Some(earlier) => {
            let all = [earlier.as_bytes(), b", ", names.as_bytes()].concat();
            HeaderValue::try_from(all).unwrap_or(HeaderValue::from_static("*"))
        }
    };
    headers.insert(header::VARY, value);
}
