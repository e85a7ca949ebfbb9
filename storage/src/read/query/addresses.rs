//! A customer's saved addresses.

use std::sync::Arc;

use firstcome_domain::address::Address;
use firstcome_domain::address::row::AddressesByCustomer;
use firstcome_domain::id::{AddressId, UserId};
use firstcome_domain::value::ADDRESSES_MAX;

use super::page::{Cursor, Page};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// A customer's saved addresses, by the entry that added them.
    pub fn addresses(
        &self,
        customer: UserId,
        direction: Direction,
        after: Option<Cursor<AddressId>>,
        limit: usize,
    ) -> Page<Arc<Address>, Cursor<AddressId>> {
        let most = ADDRESSES_MAX;
        self.own_rows::<AddressesByCustomer, _, _>(customer, direction, after, limit, most)
    }
}
