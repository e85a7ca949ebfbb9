//! Durations in text, such as `100ms` or `5m`.

use std::time::Duration;

use firstcome_input::duration;

/// Units of time in milliseconds, largest first.
const TIME: [(&str, u64); 5] =
    [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1000), ("ms", 1)];

/// Parses a duration such as `100ms` or `1h30m`.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    duration::read(text).map_err(|why| format!("invalid duration {text:?}: {why}"))
}

/// Formats a duration as a whole number of the largest possible unit.
pub fn format_duration(span: Duration) -> String {
    let ms = u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
    let unit = TIME.iter().find(|(_, length)| ms >= *length && ms.is_multiple_of(*length));
    unit.map_or_else(|| format!("{ms}ms"), |(name, length)| format!("{}{name}", ms / length))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_round_trip_through_text() {
        for text in ["100ms", "1s", "5m", "2h", "3d", "1500ms"] {
            let span = parse_duration(text).expect(text);
            assert_eq!(format_duration(span), text);
        }
        assert_eq!(format_duration(Duration::ZERO), "0ms");
        for bad in ["", "5", "s", "-1s", "1 month", "99999999999999999999s"] {
            assert!(parse_duration(bad).is_err(), "{bad}");
        }
    }
}
