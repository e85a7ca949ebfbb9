//! The arguments of a command in a script.

use std::error::Error;

use firstcome_domain::value::{Currency, Money};
use goldenscript::ArgumentConsumer;

pub(super) const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

pub(super) type Fail = Box<dyn Error>;

pub(super) fn name<'a>(args: &mut ArgumentConsumer<'a>) -> Result<&'a str, Fail> {
    args.next_pos().ok_or_else(|| "a name is missing".into())
}

/// The idempotency key and the request body that came with it.
pub(super) fn take_receipt<'a>(args: &mut ArgumentConsumer<'a>) -> Option<(&'a str, &'a str)> {
    let key = args.take_key("key");
    let body = args.take_key("body").unwrap_or("");
    key.map(|key| (key, body))
}

pub(super) fn number<T: std::str::FromStr>(
    args: &mut ArgumentConsumer<'_>,
    key: &str,
) -> Result<Option<T>, Fail>
where
    T::Err: std::fmt::Display,
{
    let value = args.take_key(key).map(str::parse).transpose();
    value.map_err(|error| format!("{key}: {error}").into())
}

/// Parses a boolean argument: `1` is true, and any other number is false.
pub(super) fn flag(args: &mut ArgumentConsumer<'_>, key: &str) -> Result<Option<bool>, Fail> {
    Ok(number::<u8>(args, key)?.map(|value| value == 1))
}

pub(super) fn text(args: &mut ArgumentConsumer<'_>, key: &str) -> Option<String> {
    args.take_key(key).map(ToOwned::to_owned)
}

/// Parses a time or a duration into milliseconds.
pub(super) fn millis(args: &mut ArgumentConsumer<'_>, key: &str) -> Result<Option<i64>, Fail> {
    args.take_key(key).map(parse_millis).transpose()
}

/// Parses a time, a duration or `none`. Returns `unchanged` if the argument is missing.
pub(super) fn millis_or_none(
    args: &mut ArgumentConsumer<'_>,
    key: &str,
    unchanged: Option<i64>,
) -> Result<Option<i64>, Fail> {
    match args.take_key(key) {
        None => Ok(unchanged),
        Some("none") => Ok(None),
        Some(value) => parse_millis(value).map(Some),
    }
}

fn parse_millis(value: &str) -> Result<i64, Fail> {
    let Some((days, rest)) = value.split_once('d') else { return Ok(value.parse()?) };
    let rest: i64 = if rest.is_empty() { 0 } else { rest.parse()? };
    Ok(days.parse::<i64>()?.saturating_mul(DAY_MS).saturating_add(rest))
}

pub(super) fn won(amount: i64) -> Money {
    let currency = Currency::new("KRW").expect("three capitals");
    Money { amount, currency }
}
