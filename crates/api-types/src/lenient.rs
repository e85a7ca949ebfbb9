//! Deserializers that ignore unknown fields, for the types that requests and responses share.
//!
//! Those types deny unknown fields, because a request that has one is refused. But a later release may
//! add fields to a response, so response types name these functions in `deserialize_with`.

use serde::{Deserialize, Deserializer};

use crate::address::DeliveryAddress;
use crate::money::MoneyBody;

#[derive(Deserialize)]
struct Money {
    amount: i64,
    currency: String,
}

impl From<Money> for MoneyBody {
    fn from(Money { amount, currency }: Money) -> Self {
        Self { amount, currency }
    }
}

#[derive(Deserialize)]
struct Address {
    label: Option<String>,
    recipient: String,
    phone: String,
    country: Option<String>,
    postcode: Option<String>,
    region: Option<String>,
    city: Option<String>,
    line1: String,
    line2: Option<String>,
}

impl From<Address> for DeliveryAddress {
    fn from(address: Address) -> Self {
        let Address { label, recipient, phone, country, postcode, region, city, line1, line2 } =
            address;
        Self { label, recipient, phone, country, postcode, region, city, line1, line2 }
    }
}

pub(crate) fn money<'de, D: Deserializer<'de>>(from: D) -> Result<MoneyBody, D::Error> {
    Money::deserialize(from).map(Into::into)
}

pub(crate) fn optional_money<'de, D: Deserializer<'de>>(
    from: D,
) -> Result<Option<MoneyBody>, D::Error> {
    Ok(Option::<Money>::deserialize(from)?.map(Into::into))
}

pub(crate) fn optional_address<'de, D: Deserializer<'de>>(
    from: D,
) -> Result<Option<DeliveryAddress>, D::Error> {
    Ok(Option::<Address>::deserialize(from)?.map(Into::into))
}
