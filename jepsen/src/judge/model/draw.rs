//! The arithmetic of a draw, as `docs/sell/fairness.md` states it: leaves, root, seed and shuffle.

use sha2::{Digest as _, Sha256};

/// The SHA-256 of these parts, one after another.
pub fn hash(parts: &[&[u8]]) -> [u8; 32] {
    Sha256::digest(parts.concat()).into()
}

/// The Merkle tree hash of RFC 9162.
pub fn root(leaves: &[Vec<u8>]) -> [u8; 32] {
    match leaves {
        [] => hash(&[]),
        [leaf] => hash(&[&[0], leaf]),
        _ => {
            let (left, right) = leaves.split_at(leaves.len().next_power_of_two() / 2);
            hash(&[&[1], &root(left), &root(right)])
        }
    }
}

/// The place of every index of a sale's list.
pub fn places(sale: &str, root: &[u8], randomness: &[u8], entries: usize) -> Vec<u64> {
    let seed = hash(&[b"firstcome.draw.v1", sale.as_bytes(), root, randomness]);
    let entries = entries as u64;
    (0..entries).map(|index| shuffle(index, entries, &seed)).collect()
}

fn shuffle(mut index: u64, entries: u64, seed: &[u8]) -> u64 {
    for round in 0..90 {
        let first = hash(&[seed, &[round]]).first_chunk().copied().unwrap_or_default();
        let flip = (u64::from_le_bytes(first) % entries + entries - index) % entries;
        let [low, block @ .., _, _, _] = index.max(flip).to_le_bytes();
        if (hash(&[seed, &[round], &block])[usize::from(low / 8)] >> (low % 8)) & 1 == 1 {
            index = flip;
        }
    }
    index
}
