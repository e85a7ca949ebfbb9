//! Timestamps on the wire and in logs, `2026-11-22T01:15:00.000Z`, as numbers.

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// Milliseconds since 1970; `None` if the text is not an RFC 3339 timestamp.
pub fn unix_ms(text: &str) -> Option<i64> {
    let at = OffsetDateTime::parse(text, &Rfc3339).ok()?;
    i64::try_from(at.unix_timestamp_nanos().div_euclid(1_000_000)).ok()
}

/// The timestamp of these milliseconds since 1970.
pub fn rfc3339(unix_ms: i64) -> anyhow::Result<String> {
    let at = OffsetDateTime::from_unix_timestamp_nanos(i128::from(unix_ms) * 1_000_000)?;
    let year = at.year();
    let month = u8::from(at.month());
    let day = at.day();
    let (hour, minute, second, ms) = at.to_hms_milli();
    Ok(format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{ms:03}Z"))
}

/// Returns the wall clock's time in milliseconds since 1970.
pub fn now_ms() -> i64 {
    let since_1970 = std::time::UNIX_EPOCH.elapsed().unwrap_or_default();
    i64::try_from(since_1970.as_millis()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rfc_3339_timestamps_convert_to_and_from_unix_milliseconds() {
        assert_eq!(unix_ms("1970-01-01T00:00:00Z"), Some(0));
        assert_eq!(unix_ms("2000-02-29T23:59:59.999Z"), Some(951_868_799_999));
        assert_eq!(unix_ms("2026-11-22T01:15:00.250Z"), Some(1_795_310_100_250));
        assert_eq!(unix_ms("soon"), None);
        assert_eq!(rfc3339(0).unwrap(), "1970-01-01T00:00:00.000Z");
        assert_eq!(rfc3339(951_868_799_999).unwrap(), "2000-02-29T23:59:59.999Z");
    }
}
