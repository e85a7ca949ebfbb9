//! View: how rules read rows.
//!
//! There are two implementations: storage's, and one in memory for tests. Reads cannot fail here:
//! on a read error, storage discards the decision and stops the node, because a fault on one node's
//! disk must never become a replicated outcome.

use std::sync::Arc;

use crate::cluster::row::FeatureLevel;
use crate::journal::row::Retention;
use crate::kernel::row::{Due, Index};
use crate::kernel::value::Millis;
use crate::kernel::version::Level;
use crate::registry::Declared;
use crate::settings::row::Settings;
use crate::shop::row::Shop;

/// Reads of the rows as the last applied log entry left them.
///
/// Lists come in key order and stop at `limit`, so the work of a decision is bounded.
pub trait View {
    /// Reads the row of type `R` with this key, if there is one.
    fn get<R: Declared>(&self, key: R::Key) -> Option<Arc<R>>;

    /// Returns up to `limit` keys of the index `I` in ascending order, from `first` to `last`
    /// inclusive.
    fn scan<I: Index>(&self, first: I::Key, last: I::Key, limit: usize) -> Vec<I::Key>;

    /// Returns up to `limit` rows of type `R` in key order, starting at the key `first`.
    fn rows<R: Declared>(&self, first: R::Key, limit: usize) -> Vec<Arc<R>>;

    /// Returns when the earliest timer of any row is due, or `None` if no timer is set.
    fn next_due(&self) -> Option<Millis> {
        self.scan::<Due>(FIRST_DUE, LAST_DUE, 1).first().map(|(at, ..)| *at)
    }

    /// Returns the settings, or the defaults if they were never changed.
    fn settings(&self) -> Settings {
        self.get::<Settings>(()).map(|row| *row).unwrap_or_default()
    }

    /// Returns the shop's profile; empty if it was never filled in.
    fn shop(&self) -> Arc<Shop> {
        self.get::<Shop>(()).unwrap_or_default()
    }

    /// Returns the revisions up to which old receipts and events have been deleted.
    fn retention(&self) -> Retention {
        self.get::<Retention>(()).map(|row| *row).unwrap_or_default()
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
