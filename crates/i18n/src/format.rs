//! Formats amounts, times and country names for a locale. The format patterns are in each language's
//! `language.ftl`.

use jiff::civil::Date;

use crate::{Args, Locale, Value, Zone};

impl Locale {
    /// Formats an amount of minor units with its currency: `$1,234.50`, `CHF 12.00`. `exponent` is
    /// the currency's number of decimals.
    pub fn money(self, amount: i64, exponent: u8, currency: &str) -> String {
        let mut number = self.decimal(amount.unsigned_abs(), exponent);
        if currency == "CHF" && self.format("format-decimal-separator", None) == "," {
            // The Swiss write francs with a decimal point, also in languages that use a comma.
            number = number.replace('.', "’").replace(',', ".");
        }
        let text = self
            .pattern("format-money", [("amount", number.into()), ("currency", currency.into())]);
        if amount < 0 { format!("-{text}") } else { text }
    }

    /// Formats an amount of minor units with `exponent` decimals and no currency: `1,234.50`.
    pub fn amount(self, amount: i64, exponent: u8) -> String {
        let number = self.decimal(amount.unsigned_abs(), exponent);
        if amount < 0 { format!("-{number}") } else { number }
    }

    /// Formats a duration in the largest unit that keeps it exact: `2 hours`, `90 minutes`.
    pub fn span(self, seconds: i64) -> String {
        let (id, unit) = match seconds {
            all if all % 86_400 == 0 => ("format-days", 86_400),
            all if all % 3_600 == 0 => ("format-hours", 3_600),
            all if all % 60 == 0 => ("format-minutes", 60),
            _ => ("format-seconds", 1),
        };
        self.pattern(id, [("count", (seconds / unit).into())])
    }

    /// Formats hundredths of a percent as a percentage, without trailing zeros: `19%`, `7.7%`.
    pub fn percent(self, basis_points: u16) -> String {
        let number = match u64::from(basis_points) {
            points if points.is_multiple_of(100) => self.decimal(points / 100, 0),
            points if points.is_multiple_of(10) => self.decimal(points / 10, 1),
            points => self.decimal(points, 2),
        };
        self.pattern("format-percent", [("number", number.into())])
    }

    /// Formats milliseconds since 1970 as a date and time in `zone`:
    /// `Fri, Oct 23, 2026, 10:00 AM CEST`.
    pub fn date_time(self, ms: i64, zone: &Zone) -> String {
        self.instant(ms, zone, "%M")
    }

    /// Formats an instant as a date and time in `zone`, including seconds and the zone's name.
    pub fn exact_date_time(self, ms: i64, zone: &Zone) -> String {
        self.instant(ms, zone, "%M:%S")
    }

    /// Formats milliseconds since 1970 as a date in `zone`: `Oct 23, 2026`.
    pub fn date(self, ms: i64, zone: &Zone) -> String {
        self.day(zone.local(ms).date())
    }

    /// Formats an ISO date such as `2026-10-23` for this locale, without any time zone conversion.
    /// Any other text is returned as it is.
    pub fn calendar_date(self, date: &str) -> String {
        date.parse().map_or_else(|_| date.to_owned(), |date| self.day(date))
    }

    /// Returns the name of a country, or its ISO 3166-1 code if the catalogue has none.
    pub fn country(self, code: &str) -> String {
        self.lookup(&format!("country-name-{code}"), None).unwrap_or_else(|| code.to_owned())
    }

    fn instant(self, ms: i64, zone: &Zone, minute_format: &str) -> String {
        let local = zone.local(ms);
        let weekday = local.weekday().to_monday_zero_offset() + 1;
        let args = [
            ("weekday", weekday.into()),
            ("date", self.day(local.date()).into()),
            ("hour", ((local.hour() + 11) % 12 + 1).into()),
            ("minute", local.strftime(minute_format).to_string().into()),
            ("period", Value::from(if local.hour() < 12 { "am" } else { "pm" })),
            ("hour24", format!("{:02}", local.hour()).into()),
            ("zone", zone.abbreviation(ms).into()),
        ];
        self.pattern("format-date-time", args)
    }

    fn day(self, date: Date) -> String {
        let args = [
            ("year", date.year().into()),
            ("month", date.month().into()),
            ("day", date.day().into()),
        ];
        self.pattern("format-date", args)
    }

    /// Formats `units / 10^exponent` with `exponent` decimals, and this locale's thousands and
    /// decimal separators.
    fn decimal(self, units: u64, exponent: u8) -> String {
        let places = usize::from(exponent);
        let digits = format!("{units:0width$}", width = places + 1);
        let (whole, fraction) = digits.split_at(digits.len() - places);
        let mut text = String::new();
        for (at, digit) in whole.chars().enumerate() {
            if at > 0 && (whole.len() - at).is_multiple_of(3) {
                text.push_str(&self.format("format-group-separator", None));
            }
            text.push(digit);
        }
        if !fraction.is_empty() {
            text.push_str(&self.format("format-decimal-separator", None));
            text.push_str(fraction);
        }
        text
    }

    fn pattern<const N: usize>(self, id: &str, args: [(&'static str, Value<'_>); N]) -> String {
        self.format(id, Some(&Args::from_iter(args)))
    }
}
