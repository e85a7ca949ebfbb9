//! What an order costs: its lines and the shipping fee.

use super::row::Order;
pub use super::row::ShippingFee;
use crate::kernel::value::{CountryCode, Money};
use crate::outcome::Refusal;
use crate::shop::row::Profile;

impl ShippingFee {
    /// Computes the shipping fee and its tax rate for goods worth `subtotal`. The fee is 0 if the shop
    /// has no shipping rules. Otherwise refuses if the shop does not ship to `country`, the fee is in
    /// another currency, or `country` is `None`. An address from feature level 1 has no country until
    /// the leader fills it in.
    pub fn of(
        profile: &Profile,
        country: Option<CountryCode>,
        subtotal: Money,
    ) -> Result<Self, Refusal> {
        if profile.shipping.is_empty() {
            return Ok(Self::default());
        }
        let country = country.ok_or(Refusal::Backlog)?;
        let rule = profile.shipping_rule(country).ok_or(Refusal::CountryNotServed { country })?;
        let amount = rule.fee_for(subtotal).ok_or(Refusal::CurrencyMixed)?;
        let rate = profile.shipping_tax_of(country).or(profile.tax_basis_points);
        let tax_basis_points = if amount > 0 { rate.unwrap_or(0) } else { 0 };
        Ok(Self { amount, tax_basis_points })
    }

    /// Returns `subtotal` plus this fee. Refuses if the sum overflows.
    pub(crate) fn added_to(self, subtotal: i64) -> Result<i64, Refusal> {
        subtotal.checked_add(self.amount).ok_or(Refusal::AmountOverflow)
    }
}

impl Order {
    /// Returns the order's total without the shipping fee.
    pub const fn subtotal(&self) -> i64 {
        self.total.saturating_sub(self.extra.shipping.amount)
    }
}
