//! A sorted set of keys of one width, in hardly more bytes than they have.
//!
//! Keys lie side by side in chunks. Most keys ascend with the log, and for those a `BTreeSet` is at its
//! worst: it compares each with some thirty others, and leaves its nodes half empty.

use std::cmp::Ordering;
use std::ops::Bound;

/// Keys in one chunk at most. An insert moves half of them, and a split half of the list of chunks.
const CHUNK_KEYS_MAX: usize = if cfg!(test) { 8 } else { 256 };

/// The set. All keys given to it have its width; bounds may have any.
#[derive(Debug)]
pub(crate) struct KeySet {
    width: usize,
    /// In order; none is empty.
    chunks: Vec<Vec<u8>>,
    /// The [`prefix`] of each chunk's last key. A search reads these instead of one cold cache line in
    /// each of a dozen chunks.
    fences: Vec<u64>,
}

/// The gap before a key: its chunk, and its offset there. Behind the last key, that is the end of the
/// last chunk.
type Gap = (usize, usize);

/// The first bytes of a key, padded with zeros. Keys whose prefixes differ sort like those.
fn prefix(key: &[u8]) -> u64 {
    let padded = || std::array::from_fn(|at| key.get(at).copied().unwrap_or(0));
    u64::from_be_bytes(key.first_chunk().copied().unwrap_or_else(padded))
}

/// The first number below `end` for which `is_before` does not hold; `end` if there is none.
fn partition_point(end: usize, is_before: impl Fn(usize) -> bool) -> usize {
    let (mut low, mut high) = (0, end);
    while low < high {
        let middle = usize::midpoint(low, high);
        if is_before(middle) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    low
}

impl KeySet {
    pub(crate) fn new(width: usize) -> Self {
        assert!(width > 0, "an index in memory has a key");
        Self { width, chunks: Vec::new(), fences: Vec::new() }
    }

    fn last_key(&self, chunk: usize) -> &[u8] {
        let keys = &self.chunks[chunk];
        &keys[keys.len() - self.width..]
    }

    fn end(&self) -> Gap {
        self.chunks.last().map_or((0, 0), |last| (self.chunks.len() - 1, last.len()))
    }

    /// The gap behind all keys that compare with `bound` as `is_before` wants.
    fn gap(&self, bound: &[u8], is_before: impl Fn(Ordering) -> bool) -> Gap {
        let (width, wanted) = (self.width, prefix(bound));
        let chunk_is_before = |at: usize| {
            is_before(self.fences[at].cmp(&wanted).then_with(|| self.last_key(at).cmp(bound)))
        };
        let key_is_before = |chunk: usize, at: usize| {
            let key = &self.chunks[chunk][at * width..][..width];
            is_before(prefix(key).cmp(&wanted).then_with(|| key.cmp(bound)))
        };
        // Most keys are added at the end, and looked for at the beginning.
        let Some(last) = self.chunks.len().checked_sub(1).filter(|last| !chunk_is_before(*last))
        else {
            return self.end();
        };
        if !key_is_before(0, 0) {
            return (0, 0);
        }
        let is_in_last = last == 0 || chunk_is_before(last - 1);
        let chunk = if is_in_last { last } else { partition_point(last, chunk_is_before) };
        let keys = self.chunks[chunk].len() / width;
        (chunk, width * partition_point(keys, |at| key_is_before(chunk, at)))
    }

    pub(crate) fn insert(&mut self, key: &[u8]) {
        assert_eq!(key.len(), self.width);
        let full = CHUNK_KEYS_MAX * self.width;
        let (at, offset) = self.gap(key, Ordering::is_lt);
        let Some(chunk) = self.chunks.get_mut(at).filter(|_| offset < full) else {
            self.fences.push(prefix(key));
            return self.chunks.push(key.to_vec());
        };
        if chunk[offset..].starts_with(key) {
            return;
        }
        if chunk.len() == full {
            // The lower half gets no spare room: if keys roughly ascend, it would never be used.
            let lower = chunk[..full / 2].to_vec();
            chunk.drain(..full / 2);
            self.chunks.insert(at, lower);
            self.fences.insert(at, prefix(self.last_key(at)));
            return self.insert(key);
        }
        let end = chunk.len();
        chunk.extend_from_slice(key);
        chunk.copy_within(offset..end, offset + key.len());
        chunk[offset..][..key.len()].copy_from_slice(key);
        self.fences[at] = prefix(self.last_key(at));
    }

    /// Returns whether the key was there.
    pub(crate) fn remove(&mut self, key: &[u8]) -> bool {
        let (at, offset) = self.gap(key, Ordering::is_lt);
        let found = self.chunks.get_mut(at).filter(|chunk| chunk[offset..].starts_with(key));
        let Some(chunk) = found else { return false };
        chunk.drain(offset..offset + self.width);
        if chunk.is_empty() {
            self.chunks.remove(at);
            self.fences.remove(at);
            return true;
        }
        if chunk.len() <= chunk.capacity() / 4 {
            chunk.shrink_to(chunk.capacity() / 2);
        }
        self.fences[at] = prefix(self.last_key(at));
        true
    }

    /// The keys from a bound on, ascending.
    pub(crate) fn up_from(&self, low: Bound<&[u8]>) -> impl Iterator<Item = &[u8]> {
        let (at, offset) = match low {
            Bound::Included(low) => self.gap(low, Ordering::is_lt),
            Bound::Excluded(low) => self.gap(low, Ordering::is_le),
            Bound::Unbounded => (0, 0),
        };
        let first = self.chunks.get(at).map(|chunk| &chunk[offset..]);
        let later = self.chunks.iter().skip(at + 1).map(Vec::as_slice);
        first.into_iter().chain(later).flat_map(|chunk| chunk.chunks_exact(self.width))
    }

    /// The keys from a bound on, descending.
    pub(crate) fn down_from(&self, high: Bound<&[u8]>) -> impl Iterator<Item = &[u8]> {
        let (at, offset) = match high {
            Bound::Included(high) => self.gap(high, Ordering::is_le),
            Bound::Excluded(high) => self.gap(high, Ordering::is_lt),
            Bound::Unbounded => self.end(),
        };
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
            steps in prop::collection::vec((0..3u8, 0..8u8, 0..8u8, 0..10usize), 0..200),
            width in 2..10usize,
        ) {
            let (mut set, mut model) = (KeySet::new(width), BTreeSet::new());
            for (step, high, low, bound_bytes) in steps {
                let mut key = vec![high; width];
                key[width - 1] = low;
                if step == 0 {
                    prop_assert_eq!(set.remove(&key), model.remove(&key));
                } else {
                    set.insert(&key);
                    model.insert(key.clone());
                }
                let (at, open) = (&key[..bound_bytes.min(width)], Bound::Unbounded);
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
    fn keys_that_roughly_ascend_waste_little_memory() {
        let mut set = KeySet::new(8);
        (1..1024u64).for_each(|n| set.insert(&(n ^ 1).to_be_bytes()));
        assert!(set.chunks.iter().map(Vec::capacity).sum::<usize>() < 1100 * 8);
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
