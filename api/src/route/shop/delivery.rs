//! The delivery address in a request: a new address, a saved one, or one to be given later.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_domain::address::Address;
use firstcome_domain::command::ShipTo;
use firstcome_domain::{AddressId, UserId, View as _};

use crate::pipeline::call::{Call, Customer};
use crate::problem::Problem;
use crate::request::address::{clean_address, seal_address};
use crate::request::fields::Fields;

/// The delivery address, as the request specifies it.
pub(crate) struct Delivery {
    address_id: Option<String>,
    address: Option<DeliveryAddress>,
    is_later: bool,
}

impl Delivery {
    /// Normalises and validates a request's delivery address, recording errors in `fields`. Sending
    /// both `address` and `address_id` is an error. The id is not looked up.
    pub(crate) fn clean(
        call: &Call,
        address_id: Option<String>,
        address: Option<DeliveryAddress>,
        fields: &mut Fields,
    ) -> Self {
        let both = address.is_some() && address_id.is_some();
        fields.check(!both, "/address_id", "invalid", "must not be sent with address");
        if let Some(address) = &address {
            call.check_phone(address, "/address", fields);
        }
        let address = address
            .map(|address| clean_address(address, "/address", call.default_country(), fields));
        Self { address_id, address, is_later: false }
    }

    /// Sets whether the buyer will give the address later. Records an error if `is_later` is set
    /// although the request has an address.
    pub(crate) fn or_later(self, is_later: bool, fields: &mut Fields) -> Self {
        let detail = "must not be sent with address or address_id";
        fields.check(!is_later || self.is_empty(), "/address_later", "invalid", detail);
        Self { is_later, ..self }
    }

    /// Whether the request names no address.
    const fn is_empty(&self) -> bool {
        self.address.is_none() && self.address_id.is_none()
    }

    /// Converts the request's delivery address to the form that a command carries: the id of a saved
    /// address, a new address in encrypted form, or `Later` if the buyer will give it later. Returns
    /// `None` if the request has none of these. Creates the customer's encryption key if one is needed
    /// and missing.
    pub(crate) fn ship_to(
        self,
        call: &Call,
        customer: Customer,
    ) -> Result<Option<ShipTo>, Problem> {
        let keeps = self.address.is_some() || customer.name.is_some();
        let customer_id = customer.id;
        let owner = keeps.then(|| call.data_key_or_create(customer)).transpose()?;
        if let Some(id) = self.address_id {
            // An unparsable id becomes 0, which matches no address.
            let id = id.parse().unwrap_or(AddressId::new(0));
            require_saved_phone(call, customer_id, id)?;
            return Ok(Some(ShipTo::Saved(id)));
        }
        let Some((address, owner)) = self.address.zip(owner) else {
            return Ok(self.is_later.then_some(ShipTo::Later));
        };
        Ok(Some(ShipTo::sent(seal_address(&owner, &address, "/address")?, address.country_code())))
    }
}

/// Fails if the shop requires a phone number and this saved address has none. Does not fail for an
/// idempotent retry of a request that has already been executed.
fn require_saved_phone(call: &Call, customer: UserId, id: AddressId) -> Result<(), Problem> {
    if !call.requires_phone() {
        return Ok(());
    }
    let saved = call.app.node.read(|rows| rows.get::<Address>((customer, id)))?;
    let address =
        saved.zip(call.data_key(customer)?).and_then(|(it, key)| key.open_address(&it.body));
    let lacks_phone = address.is_some_and(|it: DeliveryAddress| it.phone.is_empty());
    if lacks_phone && !call.is_repeat(call.caller()?.id.to_string().as_bytes())? {
        return Err(Problem::field(
            "/address/phone",
            "required",
            "is required; add it to the saved address",
        ));
    }
    Ok(())
}
