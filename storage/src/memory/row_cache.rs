//! The row cache: the decoded rows that nearly every command reads.
//!
//! The code that applies log entries keeps these rows here, each with its hash and the revision at which
//! it was written. So products, sales and stock pools are not decoded again for every command or read. A
//! reader at a revision earlier than the cached row's reads the memtables and the state file instead.
//!
//! The absence of a row is cached only for tables with a single row, such as the settings. Otherwise
//! anybody could fill the cache by requesting ids that do not exist.
//!
//! The rows of signed-in buyers are cached separately, so that a crowd of buyers cannot evict a sale's
//! rows: see [`BuyerCache`].

use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::TableId;
use parking_lot::RwLock;

use super::buyer_cache::BuyerCache;
use super::cached_rows::{CachedRow, Entries};
use crate::db::table;

/// The cache's memory limit. A row's size is estimated from its encoded length. The limit leaves room
/// for the rows of far more sales than ever run at the same time.
const BYTES_MAX: usize = 32 * 1024 * 1024;

/// Decoded rows by table and key.
#[derive(Default)]
pub(crate) struct RowCache {
    hot: RwLock<Entries>,
    pub(crate) buyers: BuyerCache,
}

impl RowCache {
    pub(crate) fn get(&self, table: TableId, key: &Key) -> Option<CachedRow> {
        if table::is_hot(table) {
            self.hot.read().get(&(table, *key))
        } else {
            self.buyers.get(table, key)
        }
    }

    /// Caches a row. The absence of a row is cached only for single-row tables. Only the code that
    /// applies log entries calls this, so a cached row is never older than the stored one.
    pub(crate) fn insert(&self, table: TableId, key: Key, row: CachedRow) {
        if row.row.is_none() && key != Key::EMPTY {
            self.hot.write().remove(&(table, key));
        } else {
            self.hot.write().insert((table, key), row, BYTES_MAX);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use firstcome_domain::registry::Declared as _;
    use firstcome_domain::settings::row::Settings;

    use super::*;

    /// Story: orders of sales that do not exist filled the cache until it was emptied.
    #[test]
    fn absent_rows_are_not_cached() {
        let row = Some(Settings::into_any(Arc::new(Settings::default())));
        let cache = RowCache::default();
        let key = Key::of(&1u128);
        let is_kept = |key| cache.hot.read().get(&(TableId(3), key)).is_some();
        cache.insert(TableId(3), key, CachedRow::default());
        assert!(!is_kept(key));
        cache.insert(TableId(3), key, CachedRow { row, ..CachedRow::default() });
        assert!(is_kept(key));
        // A row that is removed must not be found any more.
        cache.insert(TableId(3), key, CachedRow::default());
        assert!(!is_kept(key));
        // Nearly every decision asks for the settings, set or not.
        cache.insert(TableId(3), Key::EMPTY, CachedRow::default());
        assert!(is_kept(Key::EMPTY));
    }
}
