//! Saved addresses.

use std::borrow::Cow;

use firstcome_domain::address::Address;
use firstcome_domain::value::CountryCode;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::country::{Country, USUAL_LAYOUT};
use crate::patch::patch;
use crate::rfc3339;

/// A saved address; only its owner sees it.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = SavedAddress)]
pub struct AddressBody {
    /// Always `address`.
    #[schema(example = "address")]
    pub object: Cow<'static, str>,
    /// `adr_...`
    pub id: String,
    /// Whether this is the customer's default address. A customer with addresses has exactly one
    /// default.
    pub is_default: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    pub recipient: String,
    /// The phone number; empty if there is none.
    pub phone: String,
    /// Two capital letters of ISO 3166-1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub country: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub postcode: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub city: Option<String>,
    pub line1: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line2: Option<String>,
    /// The version of the address, which is also its `ETag`.
    pub version: u64,
    pub created_at: String,
    pub updated_at: String,
    /// The log entry that last wrote the address.
    pub revision: u64,
}

impl AddressBody {
    /// Copies the delivery fields of this saved address, without its id and other metadata.
    pub fn to_delivery_address(&self) -> DeliveryAddress {
        DeliveryAddress {
            label: self.label.clone(),
            recipient: self.recipient.clone(),
            phone: self.phone.clone(),
            country: self.country.clone(),
            postcode: self.postcode.clone(),
            region: self.region.clone(),
            city: self.city.clone(),
            line1: self.line1.clone(),
            line2: self.line2.clone(),
        }
    }

    /// Builds the API representation of a saved address from its row and its decrypted `body`.
    pub fn of(row: &Address, body: DeliveryAddress) -> Self {
        Self {
            object: "address".into(),
            id: row.id.to_string(),
            is_default: row.is_default,
            label: body.label,
            recipient: body.recipient,
            phone: body.phone,
            country: body.country,
            postcode: body.postcode,
            region: body.region,
            city: body.city,
            line1: body.line1,
            line2: body.line2,
            version: row.row.version,
            created_at: rfc3339::format(row.row.created.now),
            updated_at: rfc3339::format(row.row.updated.now),
            revision: row.row.updated.revision.get(),
        }
    }
}

/// A delivery address.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Address)]
pub struct DeliveryAddress {
    /// The customer's own name for this address, 1 to 50 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 50)]
    pub label: Option<String>,
    /// The recipient, 1 to 50 characters.
    #[schema(min_length = 1, max_length = 50)]
    pub recipient: String,
    /// The phone number, in any usual notation. Only its digits, `+` and `-` are stored, with `x` before
    /// an extension. Empty if there is none.
    #[serde(default, deserialize_with = "empty_if_null")]
    pub phone: String,
    /// The two-letter country code of ISO 3166-1, or AC, EA, IC, TA or XK. Defaults to the shop's
    /// default country.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "KR", pattern = "^[A-Za-z]{2}$")]
    pub country: Option<String>,
    /// 1 to 20 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 20)]
    pub postcode: Option<String>,
    /// State, province or the like, 1 to 100 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 100)]
    pub region: Option<String>,
    /// 1 to 100 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 100)]
    pub city: Option<String>,
    /// First line, 1 to 200 characters.
    #[schema(min_length = 1, max_length = 200)]
    pub line1: String,
    /// Second line, 1 to 200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200)]
    pub line2: Option<String>,
}

impl DeliveryAddress {
    /// Returns the code of the address's country, if it has one. It is the only part of an address that
    /// commands carry unencrypted.
    pub fn country_code(&self) -> Option<CountryCode> {
        CountryCode::new(self.country.as_deref()?)
    }

    /// Returns the address as lines for a shipping label, laid out as is usual in the destination
    /// country. The lines include the recipient, but not the phone number. The country is included only
    /// if `country_name` is given.
    pub fn lines(&self, country_name: Option<&str>) -> Vec<String> {
        let country = self.country.as_deref().and_then(|code| code.parse().ok());
        let lines = country.map_or(USUAL_LAYOUT, Country::layout).split('|').map(|layout| {
            let mut line = String::new();
            let mut separator = String::new();
            for symbol in layout.chars() {
                let field = match symbol {
                    'N' => Some(self.recipient.as_str()),
                    '1' => Some(self.line1.as_str()),
                    '2' => self.line2.as_deref(),
                    'C' => self.city.as_deref(),
                    'R' => self.region.as_deref(),
                    'P' => self.postcode.as_deref(),
                    'L' => country_name,
                    _ => {
                        separator.push(symbol);
                        continue;
                    }
                };
                if let Some(field) = field {
                    line.push_str(if line.is_empty() { "" } else { &separator });
                    line.push_str(field);
                }
                separator.clear();
            }
            line
        });
        lines.filter(|line| !line.is_empty()).collect()
    }
}

fn empty_if_null<'de, D: serde::Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    Option::deserialize(from).map(Option::unwrap_or_default)
}

patch! {
    /// The fields to change; all others keep their values.
    #[derive(Clone, Default, Serialize, Deserialize, ToSchema)]
    #[schema(example = json!({ "is_default": true }))]
    pub struct AddressChange {
        /// `null` or an empty text removes the label.
        #[schema(min_length = 1, max_length = 50)]
        pub label: Option<String>,
        #[schema(min_length = 1, max_length = 50)]
        pub recipient: Option<String> as String,
        /// `null` removes the phone number.
        #[schema(min_length = 8)]
        pub phone: Option<String>,
        #[schema(example = "KR", pattern = "^[A-Za-z]{2}$")]
        pub country: Option<String> as String,
        /// `null` or an empty text removes the postcode.
        #[schema(min_length = 1, max_length = 20)]
        pub postcode: Option<String>,
        /// `null` or an empty text removes the region.
        #[schema(min_length = 1, max_length = 100)]
        pub region: Option<String>,
        /// `null` or an empty text removes the city.
        #[schema(min_length = 1, max_length = 100)]
        pub city: Option<String>,
        #[schema(min_length = 1, max_length = 200)]
        pub line1: Option<String> as String,
        /// `null` or an empty text removes the second address line.
        #[schema(min_length = 1, max_length = 200)]
        pub line2: Option<String>,
        /// `true` makes this the default address instead of the current one. `false` is refused for the
        /// current default address.
        pub is_default: Option<bool> as bool,
    }
}
