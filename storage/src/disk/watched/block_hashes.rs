//! The hash of each block of a file, as it was first read or last written.

use std::ops::Range;

use xxhash_rust::xxh3::xxh3_64;

/// The size of a hashed block, which equals redb's page size. At 8 bytes per block, the hashes of a GiB
/// take 2 MiB.
const BLOCK_BYTES: usize = 4096;
const UNKNOWN: u64 = 0;

/// The number of a block, and its hash.
pub(super) type Hashed = (usize, u64);

fn to_usize(offset: u64) -> usize {
    usize::try_from(offset).unwrap_or(usize::MAX)
}

/// Hashes the whole blocks within `bytes`, which begin at `offset` in their file.
pub(super) fn hash(offset: u64, bytes: &[u8]) -> Vec<Hashed> {
    let offset = to_usize(offset);
    let first = offset.div_ceil(BLOCK_BYTES);
    let aligned = bytes.get(first * BLOCK_BYTES - offset..).unwrap_or_default();
    (first..)
        .zip(aligned.as_chunks::<BLOCK_BYTES>().0.iter().map(|block| xxh3_64(block).max(1)))
        .collect()
}

#[derive(Debug, Default)]
pub(super) struct BlockHashes {
    hashes: Vec<u64>,
    /// How often the file was truncated. A read uses this to detect that a truncation happened while it
    /// ran.
    pub(super) truncations: u64,
}

impl BlockHashes {
    /// Updates the block hashes after a change of the file's length.
    pub(super) fn resize(&mut self, len: u64) {
        let blocks = to_usize(len) / BLOCK_BYTES;
        self.truncations += u64::from(blocks < self.hashes.len());
        self.hashes.resize(blocks, UNKNOWN);
        self.hashes.shrink_to_fit();
    }

    /// Updates the block hashes after a write of `len` bytes at `offset`. `written` has the new hashes.
    /// The hash of a block that was only partly overwritten becomes unknown.
    pub(super) fn replace(&mut self, offset: u64, len: usize, written: &[Hashed]) {
        let start = to_usize(offset);
        let end = to_usize(offset) + len;
        let touched = self.hashes.iter_mut().take(end.div_ceil(BLOCK_BYTES));
        touched.skip(start / BLOCK_BYTES).for_each(|hash| *hash = UNKNOWN);
        self.learn(written);
    }

    /// Records the hashes in `found`, but only for blocks whose hash is not known yet.
    pub(super) fn learn(&mut self, found: &[Hashed]) {
        for (block, hash) in found {
            if let Some(slot @ &mut UNKNOWN) = self.hashes.get_mut(*block) {
                *slot = *hash;
            }
        }
    }

    /// Returns the byte ranges of the blocks with a known hash, among the `len` bytes at `offset`.
    pub(super) fn known_ranges(&self, offset: u64, len: usize) -> Vec<Range<usize>> {
        let mut ranges: Vec<Range<usize>> = Vec::new();
        let blocks = self.hashes.iter().enumerate().skip(to_usize(offset) / BLOCK_BYTES);
        for (block, _) in blocks.take(len / BLOCK_BYTES).filter(|(_, hash)| **hash != UNKNOWN) {
            let start = block * BLOCK_BYTES;
            match ranges.last_mut() {
                Some(last) if last.end == start => last.end += BLOCK_BYTES,
                _ => ranges.push(start..start + BLOCK_BYTES),
            }
        }
        ranges
    }

    /// Returns the file offset of the first block in `found` whose hash differs from the recorded one.
    /// Blocks without a recorded hash are ignored.
    pub(super) fn first_mismatch(&self, found: &[Hashed]) -> Option<usize> {
        let differs = |(block, hash): &&Hashed| {
            self.hashes.get(*block).is_some_and(|known| *known != UNKNOWN && known != hash)
        };
        found.iter().find(differs).map(|(block, _)| block * BLOCK_BYTES)
    }

    pub(super) const fn bytes(&self) -> usize {
        self.hashes.capacity() * size_of::<u64>()
    }
}
