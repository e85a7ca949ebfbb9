//! Prices and tax rates as people type them.

use std::str::FromStr;

use clap::builder::PossibleValuesParser;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::product::PriceAppliesTo;
use firstcome_domain::value::Currency;
use firstcome_input::blank;
use firstcome_input::number::{self, PercentError};
use firstcome_input::price::{self, PriceError};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::Cell as _;

/// A price as typed on the command line. Its currency may be left out if the shop, a product or an order
/// supplies one.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Price {
    typed: String,
    price: price::Price,
}

impl FromStr for Price {
    type Err = PriceError;

    fn from_str(text: &str) -> Result<Self, PriceError> {
        let price: price::Price = text.parse()?;
        if price.names_its_currency() {
            // A price that names its currency can be validated now, without
            // asking a node for the shop's currency.
            price.settle(None)?;
        }
        Ok(Self { typed: blank::trim(text).to_owned(), price })
    }
}

impl Price {
    /// Converts the price to money, using `currency` if the price names none. Fails if there is
    /// neither.
    pub(super) fn or_in(self, currency: Option<&str>) -> Result<MoneyBody, ExitError> {
        let Self { typed, price } = self;
        let message = match price.settle(currency.and_then(Currency::new)) {
            Ok(money) => return Ok(MoneyBody::of(money.amount, money.currency)),
            Err(PriceError::NoCurrency) => format!(
                "the price {typed} needs a currency, such as 12.50EUR, because the shop has none; \
                 set one with `firstcome shop set currency=EUR`"
            ),
            Err(error) => format!("invalid price {typed:?}: {error}"),
        };
        Err(ExitError::new(Exit::Usage, message))
    }

    /// Converts the price to money. Awaits the default `currency` only if the price does not name
    /// its own.
    pub(super) async fn resolve(
        self,
        currency: impl Future<Output = anyhow::Result<Option<String>>>,
    ) -> anyhow::Result<MoneyBody> {
        let currency = if self.price.names_its_currency() { None } else { currency.await? };
        Ok(self.or_in(currency.as_deref())?)
    }

    /// Converts the `--amount` argument to minor units. Fails if the argument names a currency other
    /// than that of the payment, `paid`.
    pub(super) fn minor_units(&self, paid: &MoneyBody) -> Result<i64, ExitError> {
        let wanted = &paid.currency;
        let MoneyBody { amount, currency } = self.clone().or_in(Some(wanted))?;
        if currency == *wanted {
            return Ok(amount);
        }
        let message = format!("--amount is in {currency}, but the payment in {wanted}");
        Err(ExitError::new(Exit::Usage, message))
    }
}

/// A tax rate in basis points, typed in percent: `19`, `5.5%`. An empty value means that no rate is set.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct TaxRate(pub(super) Option<u16>);

impl FromStr for TaxRate {
    type Err = PercentError;

    fn from_str(text: &str) -> Result<Self, PercentError> {
        blank::filled(text).map(number::percent).transpose().map(Self)
    }
}

/// Formats the lowest and the highest of several prices, or one price if they are equal.
pub(crate) fn range((lowest, highest): (&MoneyBody, &MoneyBody)) -> String {
    if lowest == highest {
        lowest.cell()
    } else {
        format!("{} to {}", lowest.cell(), highest.cell())
    }
}

/// Returns the parser of the words for what a new price applies to.
pub(crate) fn applies_to() -> PossibleValuesParser {
    PossibleValuesParser::new(PriceAppliesTo::WORDS.map(|it| it.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_amount_without_a_currency_is_parsed_in_the_default_currency() {
        let amount = |text: &str, currency| {
            text.parse::<Price>().ok()?.or_in(currency).ok().map(|money| money.amount)
        };
        assert_eq!(amount("12", Some("EUR")), Some(1200));
        assert_eq!(amount("12", Some("KRW")), Some(12));
        assert_eq!(amount("12KRW", Some("EUR")), Some(12));
        assert_eq!(amount("$12,50", Some("CAD")), Some(1250));
        for (text, currency) in [("12.5", Some("KRW")), ("$12", Some("EUR")), ("12", None)] {
            assert_eq!(amount(text, currency), None, "{text}");
        }
    }

    #[test]
    fn a_refund_amount_is_parsed_in_the_payments_currency_and_other_currencies_are_refused() {
        let paid = MoneyBody { amount: 9000, currency: "EUR".into() };
        let units = |text: &str| text.parse::<Price>().ok()?.minor_units(&paid).ok();
        assert_eq!(["5", "5,00 €", "5USD"].map(units), [Some(500), Some(500), None]);
    }

    #[test]
    fn an_empty_tax_rate_argument_parses_as_no_tax_rate() {
        assert_eq!("5,5 %".parse(), Ok(TaxRate(Some(550))));
        assert_eq!("".parse(), Ok(TaxRate(None)));
    }
}
