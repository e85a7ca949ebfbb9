//! Counts and percentages.

use firstcome_domain::value::TAX_BASIS_POINTS_MAX;

use crate::{blank, numeral};

pub use crate::numeral::NumberError;

/// The words for "piece" that may accompany a count. Words for boxes or dozens are left out, because
/// they would change the number.
const PIECES: [&str; 12] =
    ["", "ea", "pc", "pcs", "piece", "pieces", "unit", "units", "stk", "개", "個", "个"];

/// Why a text is not a count.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum CountError {
    /// The input cannot be parsed as a number.
    #[error("{0}; write a whole number with all its digits, for example 100")]
    Number(NumberError),
    /// The number has a fractional part, as in `1.5`.
    #[error("the number has decimals; write a whole number, for example 100")]
    Fraction,
    /// The number is ambiguous, as in `1.000`: that is a thousand in Germany, but one in the exports of
    /// many stock systems.
    #[error("this can be read in two ways, as {grouped} or as {decimal}; write it without a point")]
    Ambiguous {
        /// The number if the point groups thousands.
        grouped: String,
        /// The number if the point is a decimal point.
        decimal: String,
    },
}

impl From<NumberError> for CountError {
    fn from(error: NumberError) -> Self {
        Self::Number(error)
    }
}

/// A text is not a percentage from 0 to 100.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("use a percentage from 0 to 100 with at most two decimals, for example 19")]
pub struct PercentError;

/// Reads a whole number from 0 up, such as `1,000`, `1 000`, `100.0` or `100개`.
pub fn count(text: &str) -> Result<u64, CountError> {
    count_in(text, None)
}

/// Returns the decimal separator that a number's notation implies, if that is unambiguous. `12,5`,
/// `0,000` and `1.000.000` imply a comma, and `5.000` gives `None`.
pub fn decimal_mark(text: &str) -> Option<char> {
    let text = blank::fold(text);
    let (_, numeral, _) = numeral::split(&text).ok()?;
    let digits = text.trim_matches(|c: char| !c.is_ascii_digit());
    let last = digits.chars().rfind(|c| matches!(c, '.' | ','))?;
    if digits.matches(last).count() > 1 {
        return Some(if last == '.' { ',' } else { '.' });
    }
    numeral.doubt().is_none().then_some(last)
}

/// Reads a whole number like [`count`], in a file whose decimal separator is known to be `mark`. That settles
/// whether `5.000` is five or five thousand.
pub fn count_in(text: &str, mark: Option<char>) -> Result<u64, CountError> {
    let text = blank::fold(text);
    let (before, numeral, after) = numeral::split(&text)?;
    let unit = after.trim().to_lowercase();
    let unit = unit.strip_suffix('.').unwrap_or(&unit);
    if !matches!(before, "" | "+") || !PIECES.contains(&unit) {
        return Err(NumberError::Invalid.into());
    }
    let numeral = match numeral.doubt() {
        Some(used) if mark == Some(used) => numeral,
        Some(used) if mark.is_some() || used == ',' => numeral.grouped(),
        Some(_) => {
            let (grouped, decimal) = numeral.readings();
            return Err(CountError::Ambiguous { grouped, decimal });
        }
        // Accept `100,0` as 100, but reject `1,0000` as a mistyped thousands separator.
        None if mark != Some(',')
            && numeral.may_be_mistyped_thousands()
            && text.contains(",000") =>
        {
            return Err(NumberError::Separators.into());
        }
        None => numeral,
    };
    numeral.scaled(0)?.ok_or(CountError::Fraction)
}

/// Parses a non-negative whole number such as `1,000`, and fails if it does not fit `T`.
pub fn count_as<T: TryFrom<u64>>(text: &str) -> Result<T, CountError> {
    T::try_from(count(text)?).map_err(|_| NumberError::TooLarge.into())
}

/// Reads a count that may have a minus sign.
pub fn signed(text: &str) -> Result<i64, CountError> {
    let text = blank::fold(text);
    match text.strip_prefix('-').filter(|it| it.starts_with(|c: char| c.is_ascii_digit())) {
        Some(size) => 0_i64
            .checked_sub_unsigned(count(size)?)
            .ok_or(CountError::Number(NumberError::TooLarge)),
        None => count_as(&text),
    }
}

/// Reads a percentage such as `19`, `7,7 %` or `%18`, as basis points.
pub fn percent(text: &str) -> Result<u16, PercentError> {
    let text = blank::fold(text);
    let (before, numeral, after) = numeral::split(&text).map_err(|_| PercentError)?;
    // A percentage has no thousands, so any separator is a decimal separator.
    let points = numeral.scaled(2).ok().flatten().and_then(|it| u16::try_from(it).ok());
    let is_percent = matches!((before.trim(), after.trim()), ("", "" | "%") | ("%", ""));
    points.filter(|it| is_percent && *it <= TAX_BASIS_POINTS_MAX).ok_or(PercentError)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_parses_despite_thousands_separators_unit_suffixes_or_full_width_digits() {
        for text in [
            "1000",
            "+1000",
            "01000",
            " 1,000 ",
            "1 000",
            "1\u{202f}000",
            "1’000",
            "1000.0",
            "1000,00",
            "1,000.00",
            "1.000,0",
            "1000.000",
            "1,000개",
            "1000 EA",
            "1000 pcs.",
            "１０００",
            "'1000",
            "1천",
        ] {
            assert_eq!(count(text), Ok(1000), "{text}");
        }
        for (text, read) in [("0", 0), ("0.000", 0), ("7,00", 7), ("1.000.000", 1_000_000)] {
            assert_eq!(count(text), Ok(read), "{text}");
        }
        assert_eq!((signed("\u{2212}1,000"), signed("+3")), (Ok(-1000), Ok(3)));
    }

    #[test]
    fn an_invalid_count_is_refused_with_the_reason() {
        for (text, cause) in [
            ("1.000", "as 1000 or as 1;"),
            ("1.250", "as 1250 or as 1.25;"),
            ("1.5", "has decimals"),
            ("1,5", "has decimals"),
            ("1,0000", "separators"),
            ("10 00", "separators"),
            ("-1", "negative"),
            ("1E+3", "exponent"),
            ("5-10", "range"),
            ("-", "dash"),
            ("18446744073709551616", "too large"),
            ("", "not a number"),
            ("10 boxes", "not a number"),
            ("100+", "not a number"),
            ("10²", "not a number"),
            ("1\n000", "not a number"),
        ] {
            let message = count(text).unwrap_err().to_string();
            assert!(message.contains(cause), "{text}: {message}");
        }
        assert_eq!(count_as::<u8>("256"), Err(NumberError::TooLarge.into()));
    }

    #[test]
    fn the_decimal_mark_inferred_from_other_numbers_resolves_an_ambiguous_separator() {
        for (text, mark) in [
            ("0.000", Some('.')),
            ("12,50 €", Some(',')),
            ("1234.000", Some('.')),
            ("1.000.000", Some(',')),
            ("1,299.00", Some('.')),
            ("5.000", None),
            ("5,000 pcs.", None),
            ("12", None),
            ("a.b", None),
        ] {
            assert_eq!(decimal_mark(text), mark, "{text}");
        }
        let read = |text| ['.', ','].map(|mark| count_in(text, Some(mark)));
        assert_eq!((read("5.000"), read("5,000")), ([Ok(5), Ok(5000)], [Ok(5000), Ok(5)]));
        assert_eq!(read("1.250")[0], Err(CountError::Fraction));
    }

    #[test]
    fn percentages_are_read_as_basis_points() {
        for (text, points) in [
            ("19", 1900),
            ("5.5%", 550),
            ("7,7\u{a0}%", 770),
            ("%18", 1800),
            ("10.000％", 1000),
            ("0", 0),
            ("100", 10_000),
        ] {
            assert_eq!(percent(text), Ok(points), "{text}");
        }
        for text in ["1900", "100.01", "0.125", "-1", "+1", "19.", "%", "19%%", "19 EUR"] {
            assert_eq!(percent(text), Err(PercentError), "{text}");
        }
    }
}
