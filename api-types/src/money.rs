//! Amounts of money.

use firstcome_domain::value::Currency;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An amount in whole minor units.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Money)]
pub struct MoneyBody {
    /// Whole minor units.
    #[schema(example = 15000)]
    pub amount: i64,
    /// One of `GET /v1/currencies`.
    #[schema(example = "KRW", pattern = "^[A-Z]{3}$")]
    pub currency: String,
}

impl MoneyBody {
    /// As responses show it.
    pub fn of(amount: i64, currency: Currency) -> Self {
        Self { amount, currency: currency.as_str().to_owned() }
    }
}
