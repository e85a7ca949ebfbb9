//! Scans that several lists share.

use std::ops::Bound;
use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::id::UserId;
use firstcome_domain::journal::Journal;
use firstcome_domain::kernel::key::{Key, KeyPart};
use firstcome_domain::kernel::row::{Index, Row as _};
use firstcome_domain::registry::Declared;
use firstcome_domain::value::Revision;

use super::page::{Cursor, Page, PageBuilder};
use crate::db::table;
use crate::error::Error;
use crate::read::scan::{Direction, prefix_end};
use crate::read::view::ReadView;

impl ReadView {
    /// Calls `visit` with every row of type `R` in key order, until it returns `false`. This scans
    /// the whole table, so use it for checks and not for requests.
    pub fn each<R: Declared>(&self, mut visit: impl FnMut(&R) -> bool) {
        let all = (Bound::Unbounded, Bound::Unbounded);
        self.ok(self.visit::<R>(all.0, all.1, Direction::Ascending, |row| visit(&row)));
    }

    /// Calls `visit` with each row of type `R` between two keys, until it returns `false`.
    pub(super) fn visit<R: Declared>(
        &self,
        low: Bound<Key>,
        high: Bound<Key>,
        direction: Direction,
        mut visit: impl FnMut(Arc<R>) -> bool,
    ) -> Result<(), Error> {
        let table = table::find(R::TABLE).ok_or_else(|| self.rows().damaged(R::NAME))?;
        let mut scan = self.rows().scan(table, low, high, direction)?;
        while let Some((_, found)) = scan.next_row()? {
            if !visit(self.rows().decode::<R>(found.bytes())?) {
                break;
            }
        }
        Ok(())
    }

    /// Returns a page of a customer's rows from the index `I`, ordered by creation. `most` is the
    /// most such rows that a customer can have.
    pub(super) fn own_rows<I, R, T>(
        &self,
        customer: UserId,
        direction: Direction,
        after: Option<Cursor<T>>,
        limit: usize,
        most: usize,
    ) -> Page<Arc<R>, Cursor<T>>
    where
        I: Index<Key = (UserId, Revision, T)>,
        R: Declared<Key = (UserId, T)>,
        T: KeyPart + Copy,
    {
        let mut builder = PageBuilder::new(limit);
        let prefix = Key::of(&customer);
        let mut low = Bound::Included(prefix);
        let mut high = prefix_end(prefix);
        if let Some(cursor) = after {
            let key = Bound::Excluded(Key::of(&(customer, cursor.ticket, cursor.id)));
            match direction {
                Direction::Ascending => low = key,
                Direction::Descending => high = key,
            }
        }
        let keys = self.rows().keys::<I>(low, high, direction, most);
        for (_, ticket, id) in self.ok(keys).unwrap_or_default() {
            if !builder.push(Cursor { ticket, id }, self.get::<R>((customer, id))) {
                break;
            }
        }
        builder.finish()
    }

    /// Calls `visit` with each journal row from revision `first` on, until it returns `false`.
    pub(super) fn walk_journal(
        &self,
        first: Revision,
        mut visit: impl FnMut(Arc<Journal>) -> bool,
    ) -> Result<(), Error> {
        let table = table::find(Journal::TABLE).ok_or_else(|| self.rows().damaged("journal"))?;
        let low = Bound::Included(Key::of(&first));
        let mut scan = self.rows().scan(table, low, Bound::Unbounded, Direction::Ascending)?;
        while let Some((_, found)) = scan.next_row()? {
            if !visit(self.rows().decode(found.bytes())?) {
                break;
            }
        }
        Ok(())
    }
}
