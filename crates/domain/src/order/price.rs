//! What an order costs: its lines and the shipping fee.

use super::row::Order;
pub use super::row::ShippingFee;
use crate::kernel::value::{CountryCode, Money};
use crate::outcome::Refusal;
use crate::shop::row::Profile;

impl ShippingFee {
    /// The fee for a parcel with goods of this value, by the shop's rules. `country` is `None` for an
    /// address of level 1 whose country the leader has not filled in yet.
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
        let tax_basis_points = rate.filter(|_| amount > 0).unwrap_or(0);
        Ok(Self { amount, tax_basis_points })
    }

    /// The total of an order with this fee.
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
