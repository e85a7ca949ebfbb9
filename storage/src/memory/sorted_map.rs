//! An insert-only sorted map that is optimised for keys at its end, where most new rows go.
//!
//! `BTreeMap` is slow for such keys. It searches each node from the front, so it compares a new greatest
//! key with every key in the nodes on its path. Ascending inserts also leave its nodes half empty.

use std::ops::Bound;

/// The most entries in one leaf. An insert in the middle of a leaf moves half of its entries.
const LEAF_MAX: usize = if cfg!(test) { 4 } else { 32 };

#[derive(Debug)]
pub(crate) struct SortedMap<K, V> {
    /// The entries, in sorted runs that are themselves in order. No run is empty.
    leaves: Vec<Vec<(K, V)>>,
    /// The last key of each leaf. A binary search reads this compact list, which avoids a cache miss in
    /// each leaf that it probes.
    fences: Vec<K>,
}

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> Self {
        Self { leaves: Vec::new(), fences: Vec::new() }
    }
}

/// A position in the map: the index of a leaf, and the index of an entry in that leaf. The end of the
/// map is entry 0 of the leaf after the last.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Position(usize, usize);

impl<K: Ord + Copy, V> SortedMap<K, V> {
    /// Returns the position of the first entry whose key does not satisfy `is_before`, or the end
    /// if all do.
    fn position(&self, is_before: impl Fn(&K) -> bool) -> Position {
        // Check the end and the last leaf before a binary search, because keys mostly arrive in
        // ascending order.
        let leaf = match self.fences.as_slice() {
            [] => return Position(0, 0),
            [.., last] if is_before(last) => return Position(self.leaves.len(), 0),
            [.., before, _] if is_before(before) => self.leaves.len() - 1,
            fences => fences.partition_point(&is_before),
        };
        Position(leaf, self.leaves[leaf].partition_point(|(key, _)| is_before(key)))
    }

    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        let Position(leaf, at) = self.position(|other| other < key);
        let (found, value) = &self.leaves.get(leaf)?[at];
        if found != key {
            return None;
        }
        Some(value)
    }

    /// Returns the value for `key`, or, if the key is absent, the position at which to
    /// [`insert`](Self::insert) it.
    pub(crate) fn find(&mut self, key: &K) -> Result<&mut V, Position> {
        let position @ Position(leaf, at) = self.position(|other| other < key);
        match self.leaves.get_mut(leaf).map(|leaf| &mut leaf[at]) {
            Some((found, value)) if found == key => Ok(value),
            _ => Err(position),
        }
    }

    /// Adds an entry at the position that [`find`](Self::find) has just returned.
    pub(crate) fn insert(&mut self, Position(mut leaf, mut at): Position, key: K, value: V) {
        const HALF: usize = LEAF_MAX / 2;
        if leaf == self.leaves.len() {
            if let Some(last) = self.leaves.last().filter(|last| last.len() < LEAF_MAX) {
                (leaf, at) = (leaf - 1, last.len());
                self.fences[leaf] = key;
            } else {
                self.leaves.push(Vec::with_capacity(LEAF_MAX));
                self.fences.push(key);
            }
        } else if self.leaves[leaf].len() == LEAF_MAX {
            let upper = self.leaves[leaf].split_off(HALF);
            self.leaves.insert(leaf + 1, upper);
            self.fences.insert(leaf, self.leaves[leaf][HALF - 1].0);
            if at >= HALF {
                (leaf, at) = (leaf + 1, at - HALF);
            }
        }
        self.leaves[leaf].insert(at, (key, value));
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &(K, V)> {
        self.leaves.iter().flatten()
    }

    /// The entries between two bounds; none if `low` is above `high`.
    pub(crate) fn range(
        &self,
        low: Bound<K>,
        high: Bound<K>,
    ) -> impl DoubleEndedIterator<Item = &(K, V)> {
        let Position(first, start) = match low {
            Bound::Included(low) => self.position(|key| *key < low),
            Bound::Excluded(low) => self.position(|key| *key <= low),
            Bound::Unbounded => Position(0, 0),
        };
        let Position(last, end) = match high {
            Bound::Included(high) => self.position(|key| *key <= high),
            Bound::Excluded(high) => self.position(|key| *key < high),
            Bound::Unbounded => Position(self.leaves.len(), 0),
        };
        let part = move |at: usize| {
            let leaf = self.leaves.get(at)?;
            let start = if at == first { start } else { 0 };
            leaf.get(start..if at == last { end } else { leaf.len() })
        };
        (first..=last).filter_map(part).flatten()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::ops::RangeBounds as _;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_sorted_map_behaves_like_a_btree_map(steps: Vec<(u8, Bound<u8>, Bound<u8>)>) {
            let mut map = SortedMap::default();
            let mut model = BTreeMap::new();
            for (value, (key, low, high)) in steps.into_iter().enumerate() {
                prop_assert_eq!(map.get(&key).copied(), model.insert(key, value));
                match map.find(&key) {
                    Ok(old) => *old = value,
                    Err(position) => map.insert(position, key, value),
                }
                let wanted = || model.clone().into_iter().filter(|(key, _)| (low, high).contains(key));
                prop_assert!(map.range(low, high).copied().eq(wanted()));
                prop_assert!(map.range(low, high).rev().copied().eq(wanted().rev()));
            }
            prop_assert!(map.iter().copied().eq(model));
        }
    }
}
