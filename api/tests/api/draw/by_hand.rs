//! A draw, recomputed from its published formats without the code that made it.

use aws_lc_rs::signature::{ED25519, UnparsedPublicKey};
use serde_json::Value;
use sha2::{Digest as _, Sha256};

pub(super) fn bytes(hex: &Value) -> Vec<u8> {
    hex::decode(hex.as_str().unwrap()).unwrap()
}

pub(super) fn ascii(text: &Value) -> &[u8] {
    text.as_str().unwrap().as_bytes()
}

pub(super) fn number(value: &Value) -> u32 {
    value.as_u64().unwrap().try_into().unwrap()
}

pub(super) fn sha(parts: &[&[u8]]) -> Vec<u8> {
    Sha256::digest(parts.concat()).to_vec()
}

/// Returns the Merkle tree hash of `leaves` (RFC 9162, 2.1.1).
pub(super) fn root(leaves: &[Vec<u8>]) -> Vec<u8> {
    match leaves {
        [] => sha(&[]),
        [leaf] => sha(&[&[0], leaf]),
        _ => {
            let (left, right) = leaves.split_at(leaves.len().next_power_of_two() / 2);
            sha(&[&[1], &root(left), &root(right)])
        }
    }
}

/// Returns the Merkle inclusion proof of the leaf at `index` (RFC 9162, 2.1.3.1).
pub(super) fn path(index: usize, leaves: &[Vec<u8>]) -> Vec<Vec<u8>> {
    if leaves.len() == 1 {
        return Vec::new();
    }
    let (left, right) = leaves.split_at(leaves.len().next_power_of_two() / 2);
    match index.checked_sub(left.len()) {
        None => [path(index, left), vec![root(right)]].concat(),
        Some(index) => [path(index, right), vec![root(left)]].concat(),
    }
}

/// Returns the place in line that the draw's shuffle gives to the entry at `index`.
pub(super) fn place(draw: &Value, index: u32) -> u32 {
    let root = bytes(&draw["root"]);
    let randomness = bytes(&draw["randomness"]);
    let seed = sha(&[b"firstcome.draw.v1", ascii(&draw["sale_id"]), &root, &randomness]);
    let entries = number(&draw["entries"]);
    (0..90).fold(index, |at, round| {
        let pivot = u64::from_le_bytes(sha(&[&seed, &[round]])[..8].try_into().unwrap());
        let pivot = u32::try_from(pivot % u64::from(entries)).unwrap();
        let flip = (pivot + entries - at) % entries;
        let most = at.max(flip);
        let bits = sha(&[&seed, &[round], &(most / 256).to_le_bytes()]);
        if (bits[most as usize % 256 / 8] >> (most % 8)) & 1 == 1 { flip } else { at }
    })
}

fn is_signed(draw: &Value, message: &[&[u8]], signature: &Value) -> bool {
    let key = UnparsedPublicKey::new(&ED25519, bytes(&draw["public_key"]));
    key.verify(&message.concat(), &bytes(signature)).is_ok()
}

pub(super) fn signs_root(draw: &Value) -> bool {
    let commitment =
        if draw["commitment"].is_null() { vec![0; 32] } else { bytes(&draw["commitment"]) };
    let entries = number(&draw["entries"]);
    let round = draw["round"].as_u64().unwrap_or(0);
    let entries = entries.to_be_bytes();
    let root = bytes(&draw["root"]);
    let round = round.to_be_bytes();
    let sale = ascii(&draw["sale_id"]);
    let message = [b"firstcome.draw.root.v1", sale, &entries, &root, &round, &commitment];
    is_signed(draw, &message, &draw["signature"])
}

pub(super) fn signs_entry(draw: &Value, receipt: &Value) -> bool {
    let index = number(&receipt["index"]).to_be_bytes();
    let leaf = bytes(&receipt["leaf"]);
    let message = [b"firstcome.draw.entry.v1", ascii(&draw["sale_id"]), &index, &leaf];
    is_signed(draw, &message, &receipt["signature"])
}
