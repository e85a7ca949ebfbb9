//! The arithmetic of a draw, as `docs/reference/draw-formats.md` states it: leaves, root, seed and shuffle, and
//! the signed bytes of its outcome.

use std::collections::BTreeMap;

use aws_lc_rs::signature::{ED25519, UnparsedPublicKey};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::record::outcome::Place;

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

/// Computes the draw's shuffle: element `i` is the drawn place of the entry at list index `i`.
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

/// The hash that commits an outcome to its places.
pub fn places_root(places: &[Place]) -> [u8; 32] {
    let leaf = |(place, (quantity, fate)): (u32, &Place)| {
        hash(&[&place.to_be_bytes(), &quantity.to_be_bytes(), fate.name().as_bytes()]).to_vec()
    };
    root(&(0..).zip(places).map(leaf).collect::<Vec<_>>())
}

/// The bytes that the shop signs for `outcome`. `root` is the Merkle root of the draw's entry list.
pub fn signed(root: &[u8], outcome: &Value) -> Vec<u8> {
    let mut members = outcome.as_object().cloned().unwrap_or_default();
    members.remove("signature");
    [b"firstcome.draw.outcome.v1", root, canonical(&members.into()).as_bytes()].concat()
}

/// Whether this is the key's Ed25519 signature of a message.
pub fn verifies(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    UnparsedPublicKey::new(&ED25519, key).verify(message, signature).is_ok()
}

/// JSON without white space, and with members sorted by name.
fn canonical(value: &Value) -> String {
    match value {
        Value::Array(items) => {
            format!("[{}]", items.iter().map(canonical).collect::<Vec<_>>().join(","))
        }
        Value::Object(members) => {
            let sorted = members.iter().collect::<BTreeMap<_, _>>().into_iter();
            let members = sorted.map(|(name, it)| format!("{}:{}", json!(name), canonical(it)));
            format!("{{{}}}", members.collect::<Vec<_>>().join(","))
        }
        _ => value.to_string(),
    }
}
