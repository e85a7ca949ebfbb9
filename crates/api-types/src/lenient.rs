//! Reads the types that requests and responses share, ignoring unknown fields.
//!
//! A request with an unknown field is refused, so these types deny them. A response of a later
//! release may have more fields, so a response type names one of these in `deserialize_with`.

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

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use crate::audit::OrderRevealBody;
    use crate::order::{LineBody, NewOrder};
    use crate::payment::PaymentDetailsBody;

    #[test]
    fn unknown_fields_are_ignored_in_responses_and_refused_in_requests() {
        let money = json!({"amount": 5, "currency": "EUR", "tax": 1});
        let address = json!({"recipient": "Ann", "phone": "1", "line1": "Road", "floor": 2});
        let line = json!({"product_id": "p", "name": "Lamp", "quantity": 1, "unit_price": money});
        assert_eq!(from_value::<LineBody>(line).unwrap().unit_price.amount, 5);
        let reveal =
            json!({"object": "o", "order_id": "o", "customer_id": "u", "address": address});
        assert_eq!(from_value::<OrderRevealBody>(reveal).unwrap().address.unwrap().line1, "Road");
        for (name, value) in [("expected_total", money), ("address", address)] {
            let error = from_value::<NewOrder>(json!({"lines": [], name: value})).err().unwrap();
            assert!(error.to_string().starts_with("unknown field"), "{error}");
        }
    }

    #[test]
    fn a_payment_of_release_0_1_0_is_read() {
        let payment = json!({
            "object": "payment", "id": "pay_1", "order_id": "ord_1", "status": "pending",
            "amount": {"amount": 5, "currency": "EUR"}, "provider": "toss", "attempts": 0,
            "outcome_unknown": false, "captures": [], "checkout": {"client_key": "k"},
            "customer_id": "usr_1", "order_status": "payment_pending", "pay_by": null,
            "provider_refs": [], "next_call": null,
        });
        let read: PaymentDetailsBody = from_value(payment).unwrap();
        assert_eq!((read.payment.amount.amount, read.owed.amount), (5, 0));
    }
}
