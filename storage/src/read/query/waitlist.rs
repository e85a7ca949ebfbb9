//! The waitlist entries of a customer, or of a sale.

use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::id::{UserId, WaitlistEntryId};
use firstcome_domain::stock::PoolId;
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::waitlist::row::{EntriesByPool, WaitlistByCustomer};

use super::merge::{IndexPrefix, TicketRange};
use super::page::{Cursor, Page, PageBuilder};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// Returns a page of the waitlist entries for these stock pools, ordered by creation, and only
    /// those of `customer` if one is given.
    pub fn entries_of_pools(
        &self,
        pools: &[PoolId],
        customer: Option<UserId>,
        direction: Direction,
        after: Option<Cursor<WaitlistEntryId>>,
        limit: usize,
    ) -> Page<Arc<WaitlistEntry>, Cursor<WaitlistEntryId>> {
        let mut builder = PageBuilder::new(limit);
        let sources: Vec<_> = match customer {
            Some(id) => [false, true]
                .map(|ended| IndexPrefix::of::<WaitlistByCustomer, _>(&(id, ended)))
                .into(),
            None => pools.iter().map(IndexPrefix::of::<EntriesByPool, _>).collect(),
        };
        let visit = |cursor: Cursor<WaitlistEntryId>| {
            let entry = self.get::<WaitlistEntry>(cursor.id);
            builder.push(cursor, entry.filter(|entry| pools.contains(&entry.pool)))
        };
        self.ok(self.merge(&sources, TicketRange::ALL, direction, after, visit));
        builder.finish()
    }

    /// Returns a page of a customer's waitlist entries, ordered by creation. `ended` selects the
    /// ended ones (`true`), the others (`false`), or all (`None`).
    pub fn waitlist_entries(
        &self,
        customer: UserId,
        ended: Option<bool>,
        direction: Direction,
        after: Option<Cursor<WaitlistEntryId>>,
        limit: usize,
    ) -> Page<Arc<WaitlistEntry>, Cursor<WaitlistEntryId>> {
        let mut builder = PageBuilder::new(limit);
        let wanted =
            [false, true].into_iter().filter(|one| ended.is_none_or(|ended| ended == *one));
        let sources: Vec<_> = wanted
            .map(|ended| IndexPrefix::of::<WaitlistByCustomer, _>(&(customer, ended)))
            .collect();
        let visit = |cursor: Cursor<WaitlistEntryId>| {
            builder.push(cursor, self.get::<WaitlistEntry>(cursor.id))
        };
        self.ok(self.merge(&sources, TicketRange::ALL, direction, after, visit));
        builder.finish()
    }
}
