//! Parses times on the command line. They are resolved by the shop's clock and time zone, never by this
//! machine's.

use firstcome_api_types::op;
use firstcome_domain::Millis;
use firstcome_input::time::{self, Time, TimeError};
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self, Format};
use firstcome_terminal::rfc3339;
use jiff::civil::{self, DateTime};
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};

/// The flags for which a date without a time means the start of that day. Each of them either marks the
/// start of a period, or needs only the day.
const BEGINNINGS: [&str; 4] =
    ["--opens-at", "--entries-open-at", "--placed-after", "--received-at"];

/// Converts the time typed for `flag` to RFC 3339, asking the shop for its clock or time zone if needed.
/// Returns `None` if nothing was typed.
///
/// If the text cannot be parsed, prints the cause and returns the text unchanged, because scripts expect
/// the node to refuse it with a problem document.
pub(super) async fn resolve(
    client: &Client,
    flag: &str,
    typed: Option<String>,
    format: Format,
) -> anyhow::Result<Option<String>> {
    let Some(typed) = typed else { return Ok(None) };
    if rfc3339::parse(&typed).is_some() {
        return Ok(Some(typed));
    }
    let remark = |text: &str| output::remark(format, &format!("{flag} {typed}: {text}"));
    let usage = |why: String| ExitError::new(Exit::Usage, format!("{flag} {typed}: {why}"));
    let unread = |why: &str| {
        remark(why);
        Ok(Some(typed.clone()))
    };
    let local = match time::read(&typed) {
        Ok(Time::Instant(at)) => return Ok(Some(rfc3339::format(at.get()))),
        Ok(Time::FromNow(ms)) => {
            let clock = client.get(op::get_time()).await?;
            let now = rfc3339::parse(&clock.now).unwrap_or_else(rfc3339::now_ms);
            let at = Some(now.saturating_add(ms)).filter(|at| Millis::new(*at).is_valid());
            let at = at.ok_or_else(|| usage(TimeError::Range.to_string()))?;
            return Ok(Some(rfc3339::format(at)));
        }
        Ok(Time::Local(local)) => local,
        Ok(Time::Day(day)) if BEGINNINGS.contains(&flag) => day.to_datetime(civil::Time::MIN),
        Ok(Time::Day(day)) => return unread(&format!("add a time of day, such as {day} 23:59")),
        Err(why) if typed.starts_with('+') => return Err(usage(why.to_string()).into()),
        Err(why) => return unread(&why.to_string()),
    };
    let Some(zone) = client.get(op::get_shop()).await?.time_zone else {
        return unread(&format!(
            "the shop has no time zone: write {local}Z or another offset, or set one with \
             `firstcome shop set time_zone=Asia/Seoul`"
        ));
    };
    let offset = offset_in(&zone, local).map_err(usage)?;
    let at = time::instant(local, offset).map_err(|why| usage(why.to_string()))?;
    remark(&format!("taken as {}, in the shop's time zone {zone}", written(local, offset)));
    Ok(Some(rfc3339::format(at.get())))
}

/// Parses an absolute time with a UTC offset, for commands that cannot ask a shop for its clock or
/// time zone.
pub(super) fn parse_instant(text: &str) -> Result<Millis, String> {
    let read = rfc3339::parse(text).map(|ms| Time::Instant(Millis::new(ms)));
    match read.map_or_else(|| time::read(text), Ok) {
        Ok(Time::Instant(at)) => Ok(at),
        Err(why @ (TimeError::NoSuchTime | TimeError::Offset | TimeError::Range)) => {
            Err(why.to_string())
        }
        _ => Err("use a time with its zone, for example 2026-12-01T09:30:00Z".to_owned()),
    }
}

/// Returns the UTC offset of the zone `name` at a local time. Fails if the zone is unknown, or if
/// daylight saving skips or repeats that time.
fn offset_in(name: &str, local: DateTime) -> Result<Offset, String> {
    let zone =
        TimeZone::get(name).map_err(|_| format!("unknown time zone {name}: add an offset"))?;
    let (what, before, after) = match zone.to_ambiguous_timestamp(local).offset() {
        AmbiguousOffset::Unambiguous { offset } => return Ok(offset),
        AmbiguousOffset::Gap { before, after } => ("skips", before, after),
        AmbiguousOffset::Fold { before, after } => ("repeats", before, after),
    };
    let before = written(local, before);
    let after = written(local, after);
    Err(format!("daylight saving {what} {local} in {name}: write {before} or {after}"))
}

fn written(local: DateTime, offset: Offset) -> String {
    let sign = if offset.is_negative() { '-' } else { '+' };
    let minutes = offset.seconds().abs() / 60;
    format!("{local}{sign}{:02}:{:02}", minutes / 60, minutes % 60)
}
