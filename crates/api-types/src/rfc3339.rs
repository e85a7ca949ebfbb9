//! Times on the wire: RFC 3339, written in UTC with milliseconds, read with any offset.

use firstcome_domain::Millis;
use firstcome_domain::kernel::date::Date;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

const NANOS_PER_MS: i128 = 1_000_000;

/// Formats a time in UTC, as in `2026-11-22T01:00:00.000Z`. A time outside the years 0 to 9999,
/// which no row holds, has no RFC 3339 form and is shown as a number of milliseconds.
pub fn format(at: Millis) -> String {
    try_format(at).unwrap_or_else(|| format!("{} ms since 1970", at.get()))
}

/// Formats a time as RFC 3339 in UTC, with milliseconds. Returns `None` outside the years 0 to
/// 9999.
pub fn try_format(at: Millis) -> Option<String> {
    let nanos = i128::from(at.get()) * NANOS_PER_MS;
    let at = OffsetDateTime::from_unix_timestamp_nanos(nanos).ok()?;
    let (year, month, day) = at.to_calendar_date();
    let (hour, minute, second, milli) = at.to_hms_milli();
    let year = u16::try_from(year).ok().filter(|year| *year <= 9999)?;
    let [month, day, hour, minute, second] =
        [month.into(), day, hour, minute, second].map(u16::from);
    // Write the digits directly, because `format!` is slow with padding and every order has three
    // timestamps to format.
    let mut text = b"0000-00-00T00:00:00.000Z".to_vec();
    let fields = text.split_mut(|byte| *byte != b'0');
    for (digits, mut number) in fields.zip([year, month, day, hour, minute, second, milli]) {
        for digit in digits.iter_mut().rev() {
            *digit += (number % 10) as u8;
            number /= 10;
        }
    }
    String::from_utf8(text).ok()
}

/// Reads any RFC 3339 time from 1970 to 9999. Digits below a millisecond are dropped.
pub fn parse(text: &str) -> Option<Millis> {
    let at = OffsetDateTime::parse(text, &Rfc3339).ok()?;
    let ms = i64::try_from(at.unix_timestamp_nanos().div_euclid(NANOS_PER_MS)).ok()?;
    Some(Millis::new(ms)).filter(|at| at.is_valid())
}

/// Formats a date as `YYYY-MM-DD`.
pub fn format_date(date: Date) -> String {
    let mut text = format(date.start());
    text.truncate(10);
    text
}

/// Parses `YYYY-MM-DD`. Returns `None` unless it is a valid date from 1970 to 9999.
pub fn parse_date(text: &str) -> Option<Date> {
    parse(&format!("{text}T00:00:00Z")).map(Date::of)
}
