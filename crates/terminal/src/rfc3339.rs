//! Times in milliseconds since 1970, as the API writes them.

use std::time::{SystemTime, UNIX_EPOCH};

use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;

/// Returns milliseconds since 1970 by this machine's clock.
pub fn now_ms() -> i64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
}

/// Formats a time as `2026-11-22T01:00:00.000Z`. A time outside the years 0 to 9999 has no RFC 3339
/// form and is shown as a number of milliseconds.
pub fn format(ms: i64) -> String {
    rfc3339::format(Millis::new(ms))
}

/// Parses an RFC 3339 time into milliseconds since 1970, cutting off any smaller fraction. Returns
/// `None` for other text, or a year outside 1970 to 9999.
pub fn parse(text: &str) -> Option<i64> {
    rfc3339::parse(text).map(Millis::get)
}
