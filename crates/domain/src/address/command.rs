//! Commands about saved addresses.

use serde::{Deserialize, Serialize};

use crate::kernel::id::{AddressId, UserId, WaitlistEntryId};
use crate::kernel::value::{CountryCode, Sealed};
use crate::kernel::version::Versioned;

/// `POST /v1/me/addresses`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AddressAdd {
    /// Fresh id.
    pub id: AddressId,
    /// What it says, sealed for the actor.
    pub body: Sealed,
    /// The country in `body`, from level 2 on.
    pub country: Option<CountryCode>,
}

/// `PATCH /v1/me/addresses/{id}`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AddressUpdate {
    /// Which address.
    pub id: AddressId,
    /// The version whose body was changed: another change in between must not be lost.
    pub if_version: u64,
    /// What it says now, as a whole.
    pub body: Sealed,
    /// The country in `body`, from level 2 on.
    pub country: Option<CountryCode>,
    /// Makes it the default; otherwise the default stays as it is.
    pub make_default: bool,
}

/// `DELETE /v1/me/addresses/{id}`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AddressRemove {
    /// Which address.
    pub id: AddressId,
    /// The version the customer saw, if they said.
    pub if_version: Option<u64>,
}

/// The leader has opened addresses of level 1, and says which countries they are in.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CountriesFill {
    /// Saved addresses, each with the version that was opened.
    pub addresses: Vec<((UserId, AddressId), u64, CountryCode)>,
    /// Waiting entries, each with the version that was opened.
    pub entries: Vec<(WaitlistEntryId, u64, CountryCode)>,
}

impl CountriesFill {
    /// Rows of each kind in one command: at most.
    pub const ROWS_MAX: usize = 100;
}

impl Versioned for CountriesFill {}
impl Versioned for AddressRemove {}
