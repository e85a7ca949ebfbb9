//! The traits through which commands read rows.
//!
//! There are two implementations: one in the storage layer, and one in memory for tests. Reads cannot
//! fail here. On a read error, the storage layer discards the command's result and stops the node,
//! because a fault on one node's disk must never become a replicated outcome.

use std::ops::RangeInclusive;
use std::sync::Arc;

use crate::cluster::row::FeatureLevel;
use crate::journal::row::Retention;
use crate::kernel::key::Key;
use crate::kernel::row::{Due, Index, TableId};
use crate::kernel::value::Millis;
use crate::kernel::version::Level;
use crate::registry::{AnyRow, Declared};
use crate::settings::row::Settings;
use crate::shop::row::Shop;

/// A callback that receives the keys of an index scan. It returns `false` for a key that it cannot
/// decode, which the `RowSource` must treat as data corruption.
pub type KeySink<'a> = &'a mut dyn FnMut(&Key) -> bool;

/// Untyped reads of the rows, as of the last applied log entry. [`View`] adds typed reads on top.
///
/// The code that processes commands takes a `&dyn RowSource` instead of a type parameter, so that it is
/// compiled once, and not again in each crate that calls it.
pub trait RowSource {
    /// Reads the row of `table` with this key, if there is one.
    fn any_row(&self, table: TableId, key: &Key) -> Option<AnyRow>;

    /// Passes up to `limit` keys of `index` that lie in `range` to `sink`, in ascending order.
    fn index_keys(
        &self,
        index: TableId,
        range: RangeInclusive<Key>,
        limit: usize,
        sink: KeySink<'_>,
    );

    /// Returns up to `limit` rows of `table` in key order, starting at the key `first`.
    fn any_rows(&self, table: TableId, first: Key, limit: usize) -> Vec<AnyRow>;
}

impl<S: RowSource + ?Sized> View for S {}

/// Typed reads, available on every [`RowSource`].
///
/// Lists come in key order and stop at `limit`, so the work for one command is bounded.
pub trait View: RowSource {
    /// Reads the row of type `R` with this key, if there is one.
    fn get<R: Declared>(&self, key: R::Key) -> Option<Arc<R>> {
        R::from_any(&self.any_row(R::TABLE, &Key::of(&key))?).cloned()
    }

    /// Returns up to `limit` keys of the index `I` in ascending order, from `first` to `last`
    /// inclusive.
    fn scan<I: Index>(&self, first: I::Key, last: I::Key, limit: usize) -> Vec<I::Key> {
        let mut keys = Vec::new();
        let mut sink = |key: &Key| key.decode().map(|key| keys.push(key)).is_some();
        self.index_keys(I::TABLE, Key::of(&first)..=Key::of(&last), limit, &mut sink);
        keys
    }

    /// Returns up to `limit` rows of type `R` in key order, starting at the key `first`.
    fn rows<R: Declared>(&self, first: R::Key, limit: usize) -> Vec<Arc<R>> {
        let rows = self.any_rows(R::TABLE, Key::of(&first), limit);
        rows.iter().filter_map(R::from_any).cloned().collect()
    }

    /// Returns when the earliest timer of any row is due, or `None` if no timer is set.
    fn next_due(&self) -> Option<Millis> {
        self.scan::<Due>(FIRST_DUE, LAST_DUE, 1).first().map(|(at, ..)| *at)
    }

    /// Returns the settings, or the defaults if they were never changed.
    fn settings(&self) -> Settings {
        self.get::<Settings>(()).map_or_default(|row| *row)
    }

    /// Returns the shop's profile; empty if it was never filled in.
    fn shop(&self) -> Arc<Shop> {
        self.get::<Shop>(()).unwrap_or_default()
    }

    /// Returns the log indexes up to which old events, and the outcomes stored for idempotent retries,
    /// have been deleted.
    fn retention(&self) -> Retention {
        self.get::<Retention>(()).map_or_default(|row| *row)
    }

    /// Returns the cluster's feature level, which is the version of its rules and stored formats.
    /// The default is the first.
    fn level(&self) -> Level {
        self.get::<FeatureLevel>(()).map_or(Level::FIRST, |row| row.level())
    }
}

/// The first key that [`Due`] can hold.
pub const FIRST_DUE: (Millis, u16, u128) = (Millis::new(i64::MIN), 0, 0);
/// The last key that [`Due`] can hold.
pub const LAST_DUE: (Millis, u16, u128) = (Millis::new(i64::MAX), u16::MAX, u128::MAX);
