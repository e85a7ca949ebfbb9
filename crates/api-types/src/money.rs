//! Amounts of money.

use std::borrow::Cow;

use firstcome_domain::kernel::currency::currencies;
use firstcome_domain::value::Currency;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An amount in whole minor units.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Money)]
pub struct MoneyBody {
    /// The amount as a whole number of the currency's minor units, such as cents.
    #[schema(example = 15000)]
    pub amount: i64,
    /// The currency's code, which must be one that `GET /v1/currencies` lists.
    #[schema(example = "KRW", pattern = "^[A-Z]{3}$")]
    pub currency: String,
}

impl MoneyBody {
    /// Returns the lowest and the highest of `prices`, or `fallback` twice if there are none.
    pub fn range<'a>(
        prices: impl Iterator<Item = &'a Self> + Clone,
        fallback: &'a Self,
    ) -> (&'a Self, &'a Self) {
        let lowest = prices.clone().min_by_key(|it| it.amount);
        (lowest.unwrap_or(fallback), prices.max_by_key(|it| it.amount).unwrap_or(fallback))
    }

    /// Creates the API representation of an amount in minor units.
    pub fn of(amount: i64, currency: Currency) -> Self {
        Self { amount, currency: currency.as_str().to_owned() }
    }

    /// Returns the currency's number of decimals; 0 for one that this release does not know.
    pub fn exponent(&self) -> u8 {
        currencies().find(|(code, _)| *code == self.currency).map_or(0, |(_, exponent)| exponent)
    }
}

/// Every currency.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Currencies)]
pub struct CurrenciesBody {
    /// Always `list`.
    #[schema(example = "list")]
    pub object: Cow<'static, str>,
    /// The currencies, sorted by code.
    pub data: Vec<CurrencyBody>,
    /// Always `null`.
    pub next_cursor: Option<String>,
}

/// A currency of ISO 4217.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Currency)]
pub struct CurrencyBody {
    /// Always `currency`.
    #[schema(example = "currency")]
    pub object: Cow<'static, str>,
    #[schema(example = "EUR")]
    pub code: Cow<'static, str>,
    /// Decimals of the minor unit: with 2, an `amount` of 1999 is 19.99.
    #[schema(example = 2)]
    pub exponent: u8,
}
