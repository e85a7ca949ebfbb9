//! The event feed.

use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::journal::Journal;
use firstcome_domain::value::Revision;

use super::page::{EXAMINED_MAX, Page};
use crate::read::view::ReadView;

impl ReadView {
    /// Returns up to `limit` journal entries that have events, from revision `from` on, oldest
    /// first. The page's `next` is set only if the scan stopped early after `EXAMINED_MAX` entries,
    /// and is where to continue.
    pub fn events(&self, from: Revision, limit: usize) -> Page<Arc<Journal>, Revision> {
        let mut page = Page { items: Vec::new(), next: None };
        if limit == 0 {
            return page;
        }
        let gone = self.retention().events;
        let from = from.max(Revision::new(gone.get().saturating_add(1)));
        let mut examined = 0;
        let walked = self.walk_journal(from, |row| {
            if examined == EXAMINED_MAX {
                page.next = Some(row.stamp.revision);
                return false;
            }
            examined += 1;
            if !row.events.is_empty() {
                page.items.push(row);
            }
            page.items.len() < limit
        });
        self.ok(walked);
        page
    }

    /// The newest revision whose events were removed by retention (0 if none was).
    pub fn events_removed_until(&self) -> Revision {
        self.retention().events
    }
}
