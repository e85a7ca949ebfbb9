//! Where an order goes: its encrypted address, and the country that decides the shipping fee.

use super::command::ShipTo;
use super::row::ShippingFee;
use crate::address::row::Address;
use crate::draft::Draft;
use crate::field;
use crate::kernel::feature::Feature;
use crate::kernel::id::UserId;
use crate::kernel::value::{CountryCode, Money, SEALED_BYTES_MAX, Sealed};
use crate::outcome::{Kind, Refusal};
use crate::shop::row::Shop;

/// A delivery address that a command included, or selected from the customer's saved addresses.
pub(crate) struct Destination {
    pub(crate) sealed: Sealed,
    /// The address's country. `None` for an address stored at feature level 1, until the leader has
    /// decrypted it and filled in the country.
    pub(crate) country: Option<CountryCode>,
}

impl Destination {
    /// Resolves a command's address to a destination, loading a saved address if needed. Returns
    /// `None` if the command has no address, or the address is to follow later.
    pub(crate) fn of(
        draft: &mut Draft<'_>,
        customer: UserId,
        address: Option<&ShipTo>,
    ) -> Result<Option<Self>, Refusal> {
        let (sealed, country) = match address {
            None | Some(ShipTo::Later) => return Ok(None),
            Some(ShipTo::Sent(sealed)) => (sealed.clone(), None),
            Some(ShipTo::SentTo(sealed, country)) => (sealed.clone(), Some(*country)),
            Some(ShipTo::Saved(id)) => {
                let saved = draft.get::<Address>((customer, *id));
                let saved = saved.ok_or(Refusal::NotFound(Kind::Address))?;
                (saved.body.clone(), saved.country)
            }
        };
        Ok(Some(Self { sealed, country }))
    }

    /// Returns the tax rate, in basis points, of the shipping rule for this destination's country.
    /// Returns `None` if the country is unknown or has no rate of its own.
    pub(super) fn tax(&self, draft: &mut Draft<'_>) -> Option<u16> {
        draft.get::<Shop>(())?.profile.shipping_tax_of(self.country?)
    }

    /// Returns the shipping fee to this destination for goods worth `subtotal`, or refuses if they
    /// cannot be shipped there.
    pub(crate) fn fee(
        &self,
        draft: &mut Draft<'_>,
        subtotal: Money,
    ) -> Result<ShippingFee, Refusal> {
        let Some(shop) = draft.get::<Shop>(()) else { return Ok(ShippingFee::default()) };
        ShippingFee::of(&shop.profile, self.country, subtotal)
    }
}

/// Returns the country whose tax applies to an order. This is the parcel's destination if the shipping
/// rule for that country sets a tax rate, or if the shop's own country is not set. Otherwise it is the
/// shop's country. Returns `None` if neither is known, or below feature level 4.
pub(super) fn tax_country(
    draft: &mut Draft<'_>,
    parcel: Option<&Destination>,
) -> Option<CountryCode> {
    let there = parcel.and_then(|it| it.country);
    let shop = draft.get::<Shop>(());
    let own =
        shop.filter(|it| there.is_none_or(|there| it.profile.shipping_tax_of(there).is_none()));
    if !draft.has(Feature::Records) {
        return None;
    }
    own.and_then(|it| it.profile.country).or(there)
}

/// Refuses an address that came with the command and is too large to store.
pub(crate) fn require_fits(address: Option<&ShipTo>) -> Result<(), Refusal> {
    let sealed = address.and_then(ShipTo::sealed);
    let fits = sealed.is_none_or(|sealed| sealed.0.len() <= SEALED_BYTES_MAX);
    field::require(fits, "/address", "too_long")
}
