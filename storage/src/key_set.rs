//! A sorted set of keys of one width, in hardly more bytes than they have.
//!
//! Keys lie side by side in chunks. Most keys ascend with the log, and for those a `BTreeSet` is at its
//! worst: it compares each with some thirty others, and leaves its nodes half empty.

use std::ops::Bound;

/// Keys in one chunk at most. An insert moves half of them, and a split half of the list of chunks.
const CHUNK_KEYS_MAX: usize = if cfg!(test) { 8 } else { 256 };

/// The set. All keys given to it have its width; bounds may have any.
#[derive(Debug)]
pub(crate) struct KeySet {
    width: usize,
    /// In order; none is empty.
    chunks: Vec<Vec<u8>>,
}

/// The gap before a key: its chunk, and its offset there. Behind the last key, that is the end of the
/// last chunk.
type Gap = (usize, usize);

impl KeySet {
    pub(crate) fn new(width: usize) -> Self {
        assert!(width > 0, "an index in memory has a key");
        Self { width, chunks: Vec::new() }
    }

    /// The gap behind all keys for which `is_before` holds.
    fn gap(&self, is_before: impl Fn(&[u8]) -> bool) -> Gap {
        let width = self.width;
        let is_all_before = |chunk: &Vec<u8>| is_before(&chunk[chunk.len() - width..]);
        let Some(last) = self.chunks.last() else { return (0, 0) };
        if is_all_before(last) {
            return (self.chunks.len() - 1, last.len());
        }
        if !is_before(&self.chunks[0][..width]) {
            return (0, 0);
        }
        let at = self.chunks.partition_point(is_all_before);
        let chunk = &self.chunks[at];
        let (mut low, mut high) = (0, chunk.len() / width);
        while low < high {
            let middle = usize::midpoint(low, high);
            if is_before(&chunk[middle * width..][..width]) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        (at, low * width)
    }

    pub(crate) fn insert(&mut self, key: &[u8]) {
        assert_eq!(key.len(), self.width);
        let full = CHUNK_KEYS_MAX * self.width;
        let (at, offset) = self.gap(|other| other < key);
        let Some(chunk) = self.chunks.get_mut(at).filter(|_| offset < full) else {
            return self.chunks.push(key.to_vec());
        };
        if chunk[offset..].starts_with(key) {
            return;
        }
        if chunk.len() == full {
            let upper = chunk.split_off(full / 2);
            self.chunks.insert(at + 1, upper);
            return self.insert(key);
        }
        let end = chunk.len();
        chunk.extend_from_slice(key);
        chunk.copy_within(offset..end, offset + key.len());
        chunk[offset..][..key.len()].copy_from_slice(key);
    }

    /// Returns whether the key was there.
    pub(crate) fn remove(&mut self, key: &[u8]) -> bool {
        let (at, offset) = self.gap(|other| other < key);
        let found = self.chunks.get_mut(at).filter(|chunk| chunk[offset..].starts_with(key));
        let Some(chunk) = found else { return false };
        chunk.drain(offset..offset + self.width);
        if chunk.is_empty() {
            self.chunks.remove(at);
        } else if chunk.len() <= chunk.capacity() / 4 {
            chunk.shrink_to(chunk.capacity() / 2);
        }
        true
    }

    /// The keys from a bound on, ascending.
    pub(crate) fn up_from(&self, low: Bound<&[u8]>) -> impl Iterator<Item = &[u8]> {
        let (at, offset) = self.gap(|key| match low {
            Bound::Included(low) => key < low,
            Bound::Excluded(low) => key <= low,
            Bound::Unbounded => false,
        });
        let first = self.chunks.get(at).map(|chunk| &chunk[offset..]);
        let later = self.chunks.iter().skip(at + 1).map(Vec::as_slice);
        first.into_iter().chain(later).flat_map(|chunk| chunk.chunks_exact(self.width))
    }

    /// The keys from a bound on, descending.
    pub(crate) fn down_from(&self, high: Bound<&[u8]>) -> impl Iterator<Item = &[u8]> {
        let (at, offset) = self.gap(|key| match high {
            Bound::Included(high) => key <= high,
            Bound::Excluded(high) => key < high,
            Bound::Unbounded => true,
        });
        let first = self.chunks.get(at).map(|chunk| &chunk[..offset]);
        let earlier = self.chunks[..at].iter().rev().map(Vec::as_slice);
        first.into_iter().chain(earlier).flat_map(|chunk| chunk.rchunks_exact(self.width))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn it_behaves_like_a_btree_set(
            steps in prop::collection::vec((0..3u8, 0..8u8, 0..8u8, 0..3usize), 0..200),
        ) {
            let (mut set, mut model) = (KeySet::new(2), BTreeSet::new());
            for (step, high, low, bound_bytes) in steps {
                let key = vec![high, low];
                if step == 0 {
                    prop_assert_eq!(set.remove(&key), model.remove(&key));
                } else {
                    set.insert(&key);
                    model.insert(key.clone());
                }
                let (at, open) = (&key[..bound_bytes], Bound::Unbounded);
                for bound in [Bound::Included(at), Bound::Excluded(at), open] {
                    let up = model.range::<[u8], _>((bound, open));
                    let down = model.range::<[u8], _>((open, bound)).rev();
                    prop_assert!(set.up_from(bound).eq(up.map(Vec::as_slice)));
                    prop_assert!(set.down_from(bound).eq(down.map(Vec::as_slice)));
                }
            }
        }
    }

    #[test]
    fn ascending_keys_waste_no_memory_and_removed_ones_give_it_back() {
        let mut set = KeySet::new(8);
        let room = |set: &KeySet| set.chunks.iter().map(Vec::capacity).sum::<usize>();
        (0..1024u64).for_each(|n| set.insert(&n.to_be_bytes()));
        assert_eq!(room(&set), 1024 * 8);
        assert!((0..1024u64).filter(|n| n % 8 > 0).all(|n| set.remove(&n.to_be_bytes())));
        assert_eq!(room(&set), 2 * 128 * 8);
    }
}
