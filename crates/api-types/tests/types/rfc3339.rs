//! Timestamps as text.

use firstcome_api_types::rfc3339::*;
use firstcome_domain::Millis;

#[test]
fn times_are_written_in_utc_with_milliseconds() {
    for (ms, text) in [
        (0, "1970-01-01T00:00:00.000Z"),
        (951_782_400_123, "2000-02-29T00:00:00.123Z"),
        (1_795_309_200_007, "2026-11-22T01:00:00.007Z"),
        (Millis::MAX.get(), "9999-12-31T23:59:59.999Z"),
    ] {
        assert_eq!(format(Millis::new(ms)), text);
        assert_eq!(parse(text), Some(Millis::new(ms)));
    }
}

#[test]
fn a_time_beyond_the_year_9999_is_shown_as_a_number() {
    assert_eq!(try_format(Millis::new(Millis::MAX.get() + 1)), None);
    assert_eq!(format(Millis::new(i64::MAX)), "9223372036854775807 ms since 1970");
}

#[test]
fn a_timestamp_parses_to_the_same_instant_with_any_utc_offset() {
    let utc = parse("2026-11-22T01:00:00Z").unwrap();
    assert_eq!(parse("2026-11-22T10:00:00+09:00"), Some(utc));
    assert_eq!(parse("2026-11-21T20:30:00.000-04:30"), Some(utc));
    assert_eq!(parse(&format(utc)), Some(utc));
    assert_eq!(parse("2026-11-22T01:00:00.1239Z").unwrap().get() - utc.get(), 123);
}

#[test]
fn only_valid_yyyy_mm_dd_dates_are_parsed() {
    assert_eq!(parse_date("2028-02-29").map(format_date).as_deref(), Some("2028-02-29"));
    for bad in ["", "2027-02-29", "2027-3-1", "01.03.2027", "2027-03-01T00:00:00Z"] {
        assert_eq!(parse_date(bad), None, "{bad}");
    }
}

#[test]
fn times_that_are_not_rfc_3339_or_are_before_1970_are_refused() {
    for bad in ["", "now", "2026-11-22", "2026-11-22T01:00:00", "1969-12-31T23:59:59Z"] {
        assert_eq!(parse(bad), None, "{bad}");
    }
}
