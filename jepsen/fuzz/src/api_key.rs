//! The fuzz target for API key parsing.

use firstcome_api::fuzz;

use crate::Reached;

/// Fuzzes API key parsing: an accepted key re-encodes to the same text, and its hash depends on its
/// secret.
pub fn api_key(data: &[u8]) -> Reached {
    let Ok(text) = std::str::from_utf8(data) else { return Reached::Refused };
    let Some((id, hash)) = fuzz::read_api_key(text) else { return Reached::Refused };
    let secret = text.get(37..80).expect("a secret of 43 bytes");
    assert_eq!(fuzz::api_key(id, secret), text);
    let other = fuzz::api_key(id, &secret.chars().rev().collect::<String>());
    let read = fuzz::read_api_key(&other).expect("a key like the first");
    assert_eq!(read.0, id);
    assert_eq!(read.1 == hash, other == text);
    Reached::Accepted
}
