//! Parses and formats prices and percentages for forms, and explains to the user why a value is invalid.

use firstcome_api_types::money::MoneyBody;
use firstcome_domain::kernel::currency::exponent;
use firstcome_domain::value::Currency;
use firstcome_i18n::text;
use firstcome_input::blank;
use firstcome_input::number::{self, NumberError};
use firstcome_input::price::{self, PriceError};

use crate::visit::Visit;

/// Reads a price in the currency that it names, or else in `currency`. The error is shown to the user.
pub(super) fn price(v: &Visit, typed: &str, currency: Option<&str>) -> Result<MoneyBody, String> {
    price::read(typed, currency.and_then(Currency::new))
        .map(|price| MoneyBody::of(price.amount, price.currency))
        .map_err(|error| why(v, &error, blank::trim(typed), currency))
}

fn why(v: &Visit, error: &PriceError, typed: &str, given: Option<&str>) -> String {
    match error {
        PriceError::NoCurrency => text!(v, "console-price-no-currency"),
        PriceError::UnknownCurrency(code) => {
            text!(v, "console-price-unknown-currency", code = code.as_str())
        }
        PriceError::SharedSymbol { symbol, example } => {
            text!(v, "console-price-shared-symbol", symbol = *symbol, code = *example)
        }
        PriceError::Conflict => text!(v, "console-price-conflict", typed = typed),
        PriceError::Decimals(currency) => {
            let code = currency.as_str();
            let decimals = u32::from(exponent(code).unwrap_or_default());
            let example = example(code);
            text!(v, "console-price-decimals", code = code, decimals = decimals, example = example)
        }
        PriceError::Ambiguous { currency, .. } => {
            text!(v, "console-price-ambiguous", typed = typed, example = example(currency.as_str()))
        }
        PriceError::Amount(NumberError::Negative) => text!(v, "console-price-negative"),
        PriceError::Amount(NumberError::Exponent) => {
            text!(v, "console-price-exponent", typed = typed)
        }
        PriceError::Amount(NumberError::Range) => text!(v, "console-price-range"),
        PriceError::Amount(NumberError::TooLarge) => text!(v, "console-price-too-large"),
        PriceError::Invalid
        | PriceError::Amount(NumberError::Invalid | NumberError::Separators | NumberError::Dash) => {
            let example = given.map_or_else(|| "12.50EUR".to_owned(), example);
            text!(v, "console-price-invalid", example = example)
        }
    }
}

/// Formats a price for an input field, without its currency: `12.50`.
pub(super) fn price_text(price: &MoneyBody) -> String {
    format(price.amount.unsigned_abs(), price.exponent())
}

/// Returns a sample price for hints, with the currency's number of decimals: `12.50` or `1250`.
pub(super) fn example(currency: &str) -> String {
    price_text(&MoneyBody { amount: 1250, currency: currency.to_owned() })
}

/// Reads a tax rate in percent, as basis points.
pub(super) fn percent(v: &Visit, typed: &str) -> Result<u16, String> {
    number::percent(typed).map_err(|_| text!(v, "console-percent-invalid"))
}

/// Formats basis points as a percentage for an input field: `19`, `7.7`.
pub(super) fn percent_text(basis_points: u64) -> String {
    format(basis_points, 2).trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn format(minor: u64, exponent: u8) -> String {
    let unit = 10_u64.pow(exponent.into());
    let places = usize::from(exponent);
    if places == 0 {
        minor.to_string()
    } else {
        format!("{}.{:0places$}", minor / unit, minor % unit)
    }
}

#[cfg(test)]
mod tests {
    use firstcome_domain::kernel::currency::currencies;
    use firstcome_i18n::Locale;

    use super::*;

    /// Amounts of every length, with and without zeros at the end.
    fn amounts() -> impl Iterator<Item = i64> {
        (0..13).flat_map(|power| [10_i64.pow(power), 1_299_507_340_861 / 10_i64.pow(power)])
    }

    #[test]
    fn a_price_formatted_for_a_page_or_form_parses_back_to_the_same_amount() {
        for (code, exponent) in currencies() {
            for amount in amounts().chain([0]) {
                let body = MoneyBody { amount, currency: code.to_owned() };
                let pages = Locale::offered(&[])
                    .into_iter()
                    .map(|locale| locale.money(amount, exponent, code));
                for shown in pages.chain([price_text(&body)]) {
                    let read = price::read(&shown, Currency::new(code));
                    let read = read.map(|it| MoneyBody::of(it.amount, it.currency));
                    assert_eq!(read.as_ref(), Ok(&body), "{shown}");
                }
            }
        }
    }

    #[test]
    fn a_percentage_formatted_for_a_page_or_form_parses_back_to_the_same_value() {
        for points in [0_u16, 5, 770, 1000, 1299, 10_000] {
            let pages = Locale::offered(&[]).into_iter().map(|locale| locale.percent(points));
            for shown in pages.chain([percent_text(points.into())]) {
                assert_eq!(number::percent(&shown), Ok(points), "{shown}");
            }
        }
    }
}
