//! Fuzz target for stripping location metadata from a picture.

use firstcome_input::location;

use crate::Reached;

/// Checks that a stripped file keeps its format and length, except that a PNG may lose chunks.
pub fn picture_location(data: &[u8]) -> Reached {
    let Some(clean) = location::removed(data) else { return Reached::Refused };
    assert!(clean != data && clean[..4] == data[..4]);
    assert!(clean.len() == data.len() || (data[0] == 0x89 && clean.len() + 12 <= data.len()));
    Reached::Accepted
}
