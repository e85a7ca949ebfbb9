//! A customer's saved addresses.

use std::ops::Bound;
use std::sync::Arc;

use firstcome_domain::address::Address;
use firstcome_domain::address::row::AddressesByCustomer;
use firstcome_domain::id::{AddressId, UserId};
use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::REVISIONS;
use firstcome_domain::kernel::row::Row as _;
use firstcome_domain::value::ADDRESSES_MAX;

use super::page::{Cursor, Page};
use crate::error::Error;
use crate::memory::cached_rows::CachedRow;
use crate::read::scan::Direction;
use crate::read::view::{ReadView, RowReader};

impl RowReader<'_> {
    /// Reads a customer's default address from the memtables or the state file, and returns it as a
    /// cache entry that is valid from revision `since` on. The entry holds no row if the customer has no
    /// default address.
    pub(crate) fn default_address(&self, customer: UserId, since: u64) -> Result<CachedRow, Error> {
        let end =
            |revision, id| Bound::Included(Key::of(&(customer, revision, AddressId::new(id))));
        let low = end(REVISIONS.0, 0);
        let high = end(REVISIONS.1, u128::MAX);
        for (.., id) in
            self.keys::<AddressesByCustomer>(low, high, Direction::Ascending, ADDRESSES_MAX)?
        {
            let row =
                self.load(Address::TABLE, &Key::of(&(customer, id)), since, &mut Vec::new())?;
            if row.typed::<Address>().is_some_and(|it| it.is_default) {
                return Ok(row);
            }
        }
        Ok(CachedRow { since, ..CachedRow::default() })
    }
}

impl ReadView {
    /// Returns a customer's default address. If the customer is signed in, the address comes from the
    /// in-memory cache.
    pub fn default_address(&self, customer: UserId) -> Option<Arc<Address>> {
        let rows = self.rows();
        let cached =
            rows.cache.buyers.default_address(customer).filter(|it| it.since <= rows.revision);
        cached.or_else(|| self.ok(rows.default_address(customer, rows.revision)))?.typed()
    }

    /// Returns a page of a customer's saved addresses, ordered by creation.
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
