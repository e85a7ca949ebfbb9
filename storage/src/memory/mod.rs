//! In-memory structures: memtables, live indexes and the row cache.

pub(crate) mod buyer_cache;
pub(crate) mod cached_rows;
pub(crate) mod key_set;
pub(crate) mod live_index;
pub(crate) mod memtable;
pub(crate) mod range;
pub(crate) mod row_cache;
mod sorted_map;
