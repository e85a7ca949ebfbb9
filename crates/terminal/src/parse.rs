//! Value parsers for clap. They wrap the parsers of `firstcome_input`, restricted to what a command-line
//! argument accepts.

use std::time::Duration;

use firstcome_api_types::rfc3339::format_date;
use firstcome_domain::UserId;
use firstcome_input::flag::{self, FlagError};
use firstcome_input::number::{self, CountError};
use firstcome_input::{blank, code, date, duration};
use serde_json::Value;

/// The value name that the help shows for every duration argument. `remarks` recognises duration
/// arguments by this name.
pub const DURATION: &str = "DURATION";

/// Parses a duration such as `1h30m`, or a number of seconds.
pub fn span(text: &str) -> Result<Duration, String> {
    let seconds = bare_seconds(text).map(Duration::from_secs);
    seconds.map_or_else(|| duration::read(text), Ok).map_err(|why| why.to_string())
}

/// Parses a duration into whole seconds, and rejects fractions of a second.
pub fn seconds(text: &str) -> Result<u64, String> {
    let span = span(text)?;
    if span.subsec_nanos() == 0 { Ok(span.as_secs()) } else { Err("use whole seconds".to_owned()) }
}

/// Parses a number of seconds that has no unit.
pub fn bare_seconds(text: &str) -> Option<u64> {
    blank::trim(text).parse().ok()
}

/// Parses a count such as `1,000`.
pub fn count<T: TryFrom<u64>>(text: &str) -> Result<T, CountError> {
    number::count_as(text)
}

/// Returns a parser for a count from `min` to `max`, which must fit `T`.
pub fn between<T: TryFrom<u64>>(min: u64, max: u64) -> impl Fn(&str) -> Result<T, String> + Clone {
    move |text| {
        let count = number::count(text).ok().filter(|count| (min..=max).contains(count));
        let count = count.and_then(|count| T::try_from(count).ok());
        count.ok_or_else(|| format!("use a whole number from {min} to {max}"))
    }
}

/// Parses a signed count, such as `-1,000`.
pub fn delta(text: &str) -> Result<i64, CountError> {
    number::signed(text)
}

/// Parses a boolean: `true` or `false`, or a form such as `yes`, `N` or `1`.
pub fn flag(text: &str) -> Result<bool, FlagError> {
    flag::read(text)
}

/// Cleans up a pasted id. Refuses it if it is empty or has anything but ASCII letters, digits, `_`
/// and `-`, so that it is safe as a segment of a URL path.
pub fn id(text: &str) -> Result<String, &'static str> {
    let id = code::id(text).into_owned();
    let is_plain = id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
    if is_plain && !id.is_empty() { Ok(id) } else { Err("an id has only letters, digits and _") }
}

/// Parses a pasted user id.
pub fn user(text: &str) -> Result<UserId, String> {
    code::id(text).parse::<UserId>().map_err(|why| why.to_string())
}

/// Converts a date to the API's format. Other text is returned unchanged, for the node to reject.
pub fn day(text: String) -> String {
    date::read(&text).map_or(text, format_date)
}

/// Parses an argument as JSON.
pub fn json(text: &str) -> Result<Value, String> {
    serde_json::from_str(blank::trim(text)).map_err(|error| format!("invalid JSON: {error}"))
}
