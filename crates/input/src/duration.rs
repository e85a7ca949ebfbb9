//! Lengths of time: `90s`, `1h30m`, `1h 30m`, `90 min`, `1.5h`.
//!
//! Months and years are not units, because their length varies.

use std::time::Duration;

use crate::blank;

/// Each unit in milliseconds, with its names in lower case.
const UNITS: [(u64, &[&str]); 6] = [
    (604_800_000, &["w", "wk", "week", "weeks", "\u{c8fc}"]),
    (86_400_000, &["d", "day", "days", "\u{c77c}"]),
    (3_600_000, &["h", "hr", "hrs", "hour", "hours", "\u{c2dc}\u{ac04}"]),
    (60_000, &["m", "min", "mins", "minute", "minutes", "\u{bd84}"]),
    (1000, &["s", "sec", "secs", "second", "seconds", "\u{cd08}"]),
    (1, &["ms", "msec", "millisecond", "milliseconds"]),
];

/// Why a text is not a duration.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum DurationError {
    /// The input does not consist of numbers and time units.
    #[error("use for example 100ms, 1s, 5m, 1h30m or 1d")]
    Invalid,
    /// A number has no unit.
    #[error("a number needs a unit: use for example 100ms, 1s, 5m, 1h30m or 1d")]
    NoUnit,
    /// A unit is not known.
    #[error("unknown unit: use ms, s, m, h, d or w, for example 1h30m")]
    UnknownUnit,
    /// A unit comes twice, or after a smaller one.
    #[error("use each unit once, the largest first, for example 1h30m")]
    Order,
    /// A comma may mark thousands or decimals, as in `1,500s`.
    #[error("the comma has two meanings: write 1500s or 1.5s")]
    Comma,
    /// The duration includes a fraction of a millisecond.
    #[error("use whole milliseconds")]
    TooFine,
    /// The duration in milliseconds does not fit into 64 bits.
    #[error("too long: the limit is 213503982334 days")]
    TooLong,
}

/// Parses a duration such as `1h 30m`, with the largest unit first. It must come to whole
/// milliseconds. Only `0` needs no unit.
pub fn read(text: &str) -> Result<Duration, DurationError> {
    let text = blank::trim(text).to_lowercase();
    if text == "0" {
        return Ok(Duration::ZERO);
    }
    let mut rest = text.as_str();
    let mut total = 0_u64;
    let mut above = u64::MAX;
    loop {
        let (number, after) = split(rest, |c| c.is_ascii_digit() || matches!(c, '.' | ','));
        let (name, after) = split(after.trim_start(), char::is_alphabetic);
        if number.is_empty() || (name.is_empty() && !after.is_empty()) {
            return Err(DurationError::Invalid);
        }
        if name.is_empty() {
            return Err(DurationError::NoUnit);
        }
        let unit = UNITS.iter().find(|(_, names)| names.contains(&name));
        let (unit, _) = *unit.ok_or(DurationError::UnknownUnit)?;
        if unit >= above {
            return Err(DurationError::Order);
        }
        total = total.checked_add(milliseconds(number, unit)?).ok_or(DurationError::TooLong)?;
        if after.is_empty() {
            return Ok(Duration::from_millis(total));
        }
        (rest, above) = (after.strip_prefix(", ").unwrap_or(after).trim_start(), unit);
    }
}

/// Splits a text after the longest prefix whose characters all satisfy `fits`.
pub(crate) fn split(text: &str, fits: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(|c| !fits(c)).unwrap_or(text.len()))
}

/// Multiplies a decimal `number` by `unit`, which is in milliseconds. Fails unless the result is
/// whole and fits.
fn milliseconds(number: &str, unit: u64) -> Result<u64, DurationError> {
    let (whole, decimals) = number.split_once(['.', ',']).unwrap_or((number, "0"));
    if decimals.is_empty() || decimals.contains(['.', ',']) {
        return Err(DurationError::Invalid);
    }
    if number.contains(',') && decimals.len() == 3 {
        return Err(DurationError::Comma);
    }
    let decimals = decimals.trim_end_matches('0');
    let places = u32::try_from(decimals.len()).ok().filter(|places| *places <= 12);
    let scale = 10_u128.pow(places.ok_or(DurationError::TooFine)?);
    let digits = format!("0{whole}{decimals}").parse::<u128>().ok();
    let scaled = digits.and_then(|it| it.checked_mul(unit.into())).ok_or(DurationError::TooLong)?;
    if !scaled.is_multiple_of(scale) {
        return Err(DurationError::TooFine);
    }
    u64::try_from(scaled / scale).map_err(|_| DurationError::TooLong)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn every_spelling_of_ninety_minutes_parses_to_the_same_duration() {
        for text in [
            "1h30m",
            "1h 30m",
            "90 min",
            "1.5h",
            "1,5 Hours",
            "5400s",
            " 1H30M\n",
            "1 hour, 30 minutes",
            "1\u{c2dc}\u{ac04} 30\u{bd84}",
            ".0625d",
        ] {
            assert_eq!(read(text), Ok(Duration::from_mins(90)), "{text}");
        }
    }

    #[test]
    fn an_invalid_duration_is_refused_with_the_reason() {
        use DurationError::{Comma, Invalid, NoUnit, Order, TooFine, TooLong, UnknownUnit};
        for (text, error) in [
            ("", Invalid),
            ("-5s", Invalid),
            ("1:30", Invalid),
            ("1.2.3s", Invalid),
            (".s", Invalid),
            ("10", NoUnit),
            ("1h30", NoUnit),
            ("1 month", UnknownUnit),
            ("1m30m", Order),
            ("1,500s", Comma),
            ("0.5ms", TooFine),
            ("213503982335d", TooLong),
            ("213503982334d 23h", TooLong),
        ] {
            assert_eq!(read(text), Err(error), "{text}");
        }
        assert!(read("213503982334d").is_ok());
    }

    proptest! {
        #[test]
        fn a_parsed_duration_is_always_a_whole_number_of_milliseconds(text in "([0-9.,]{0,45} ?(ms|s|m|h|d|w|\\PC)){0,3}") {
            prop_assert_eq!(read(&text).unwrap_or_default().subsec_nanos() % 1_000_000, 0);
        }
    }
}
