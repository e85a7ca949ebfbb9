//! The stock ledger.

use std::ops::Bound;

use firstcome_domain::View;
use firstcome_domain::id::ProductId;
use firstcome_domain::journal::row::LedgerByPool;
use firstcome_domain::journal::{Journal, LedgerKey, LedgerRow};
use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::Index;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::Revision;

use super::page::{Page, PageBuilder};
use crate::db::table;
use crate::error::Error;
use crate::read::scan::{Direction, prefix_end};
use crate::read::view::ReadView;

impl ReadView {
    /// Returns a page of stock movements, oldest first. If `pool` is given, returns only the movements
    /// of that product's or sale's stock.
    pub fn ledger(
        &self,
        pool: Option<PoolId>,
        after: Option<LedgerKey>,
        limit: usize,
    ) -> Page<LedgerRow, LedgerKey> {
        let mut builder = PageBuilder::new(limit);
        let mut visit = |journal: &Journal| {
            let mut wanted = journal
                .ledger()
                .filter(|row| {
                    let cursor = |key: LedgerKey| (key.revision, key.offset);
                    pool.is_none_or(|pool| row.key.pool == pool)
                        && after.is_none_or(|after| cursor(row.key) > cursor(after))
                })
                .peekable();
            if wanted.peek().is_none() {
                // A journal entry without matching stock movements still counts as examined. Push a
                // placeholder key, so that the cursor moves past it.
                let pool = pool.unwrap_or(PoolId::Product(ProductId::new(0)));
                let revision = journal.stamp.revision;
                let offset = u32::MAX;
                return builder.push(LedgerKey { pool, revision, offset }, None);
            }
            wanted.all(|row| builder.push(row.key, Some(row)))
        };
        let first = after.map_or(Revision::new(0), |after| after.revision);
        let walked = match pool {
            Some(pool) => self.walk_pool(pool, first, &mut visit),
            None => self.walk_journal(first, |row| visit(&row)),
        };
        self.ok(walked);
        builder.finish()
    }

    fn walk_pool(
        &self,
        pool: PoolId,
        first: Revision,
        visit: &mut impl FnMut(&Journal) -> bool,
    ) -> Result<(), Error> {
        let table =
            table::find(LedgerByPool::TABLE).ok_or_else(|| self.rows().damaged("ledger"))?;
        let low = Bound::Included(Key::of(&(pool, first)));
        let high = prefix_end(Key::of(&pool));
        let mut scan = self.rows().scan(table, low, high, Direction::Ascending)?;
        while let Some((key, _)) = scan.next_row()? {
            let damaged = || self.rows().damaged(LedgerByPool::NAME);
            let (_, revision): (PoolId, Revision) = key.decode().ok_or_else(damaged)?;
            if let Some(row) = self.get::<Journal>(revision)
                && !visit(&row)
            {
                break;
            }
        }
        Ok(())
    }
}
