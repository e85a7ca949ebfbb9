//! A customer's waitlist entries.

use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::id::{UserId, WaitlistEntryId};
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::waitlist::row::WaitlistByCustomer;

use super::merge::{IndexPrefix, TicketRange};
use super::page::{Page, PageBuilder, Place};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// A customer's waitlist entries, by the entry that put them there; only those that have ended
    /// or only others if `ended` says so.
    pub fn waitlist_entries(
        &self,
        customer: UserId,
        ended: Option<bool>,
        direction: Direction,
        after: Option<Place<WaitlistEntryId>>,
        limit: usize,
    ) -> Page<Arc<WaitlistEntry>, Place<WaitlistEntryId>> {
        let mut builder = PageBuilder::new(limit);
        let wanted =
            [false, true].into_iter().filter(|one| ended.is_none_or(|ended| ended == *one));
        let sources: Vec<_> = wanted
            .map(|ended| IndexPrefix::of::<WaitlistByCustomer, _>(&(customer, ended)))
            .collect();
        let visit = |place: Place<WaitlistEntryId>| {
            builder.push(place, self.get::<WaitlistEntry>(place.id))
        };
        self.ok(self.merge(&sources, TicketRange::ALL, direction, after, visit));
        builder.finish()
    }
}
