//! Adding, updating and removing a customer's addresses.

use std::sync::Arc;

use super::command::{AddressAdd, AddressRemove, AddressUpdate};
use super::row::{Address, AddressesByCustomer};
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::Actor;
use crate::kernel::id::{AddressId, UserId};
use crate::kernel::row::REVISIONS;
use crate::kernel::value::{ADDRESSES_MAX, RowStamp, SEALED_BYTES_MAX, Sealed};
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::{Needs, user};
use crate::rule::Rule;
use crate::view::View as _;
use crate::waitlist::queue as waitlist;

impl Rule for AddressAdd {
    fn since(&self) -> Level {
        Level::second_if(self.country.is_some())
    }

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.body)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        add(draft, user(actor)?, self)
    }
}

impl Rule for AddressUpdate {
    fn since(&self) -> Level {
        Level::second_if(self.country.is_some())
    }

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.body)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        update(draft, user(actor)?, self)
    }
}

impl Rule for AddressRemove {
    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        remove(draft, user(actor)?, *self)
    }
}

/// Saves an address. A customer's first one becomes the default.
pub(crate) fn add(
    draft: &mut Draft<'_>,
    customer: UserId,
    command: &AddressAdd,
) -> Result<Done, Refusal> {
    require_fits(&command.body)?;
    let own = own(draft, customer);
    if own.len() >= ADDRESSES_MAX {
        return Err(Refusal::AddressLimit);
    }
    if draft.get::<Address>((customer, command.id)).is_some() {
        return Err(Refusal::IdInUse);
    }
    let address = draft.put(Address {
        customer,
        id: command.id,
        body: command.body.clone(),
        country: command.country,
        is_default: own.is_empty(),
        row: RowStamp::default(), // The draft sets it.
    });
    Ok(Done::Address(address))
}

/// Replaces an address's content, and optionally makes it the default.
fn update(
    draft: &mut Draft<'_>,
    customer: UserId,
    command: &AddressUpdate,
) -> Result<Done, Refusal> {
    require_fits(&command.body)?;
    let address = load(draft, customer, command.id, Some(command.if_version))?;
    if command.make_default {
        for id in own(draft, customer) {
            mark(draft, (customer, id), id == command.id);
        }
    }
    let is_default = address.is_default || command.make_default;
    let body = command.body.clone();
    let country = command.country;
    Ok(Done::Address(draft.put(Address { body, country, is_default, ..(*address).clone() })))
}

/// Removes an address. If it was the default, the oldest remaining address becomes the default.
/// Waitlist entries that refer to the removed address keep a copy of it.
fn remove(
    draft: &mut Draft<'_>,
    customer: UserId,
    command: AddressRemove,
) -> Result<Done, Refusal> {
    let address = load(draft, customer, command.id, command.if_version)?;
    let oldest_left = own(draft, customer).into_iter().find(|id| *id != command.id);
    draft.delete::<Address>((customer, command.id));
    waitlist::keep_copy(draft, &address);
    if let Some(heir) = oldest_left
        && address.is_default
    {
        mark(draft, (customer, heir), true);
    }
    Ok(Done::AddressRemoved)
}

/// Removes every address of a customer.
pub(crate) fn clear(draft: &mut Draft<'_>, customer: UserId) {
    for id in own(draft, customer) {
        draft.delete::<Address>((customer, id));
    }
}

fn require_fits(body: &Sealed) -> Result<(), Refusal> {
    field::require(body.0.len() <= SEALED_BYTES_MAX, "", "too_long")
}

/// Loads one of the customer's saved addresses. Refuses if they have none with this id, or if
/// `if_version` is given and differs from its version.
fn load(
    draft: &mut Draft<'_>,
    customer: UserId,
    id: AddressId,
    if_version: Option<u64>,
) -> Result<Arc<Address>, Refusal> {
    let address = draft.get::<Address>((customer, id)).ok_or(Refusal::NotFound(Kind::Address))?;
    field::version(address.row, if_version)?;
    Ok(address)
}

/// Sets or clears an address's default flag. Writes nothing if the flag is unchanged.
fn mark(draft: &mut Draft<'_>, key: (UserId, AddressId), is_default: bool) {
    if let Some(address) = draft.get::<Address>(key)
        && address.is_default != is_default
    {
        draft.put(Address { is_default, ..(*address).clone() });
    }
}

/// Returns the ids of the customer's saved addresses, oldest first, ignoring writes of the current log
/// entry. Timers run before a command but never change addresses, so the list is up to date when the
/// command starts.
fn own(draft: &Draft<'_>, customer: UserId) -> Vec<AddressId> {
    let first = (customer, REVISIONS.0, AddressId::new(0));
    let last = (customer, REVISIONS.1, AddressId::new(u128::MAX));
    let keys = draft.base().scan::<AddressesByCustomer>(first, last, ADDRESSES_MAX);
    keys.into_iter().map(|(.., id)| id).collect()
}
