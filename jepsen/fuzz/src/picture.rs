//! Fuzz target for removing the metadata from a picture.

use firstcome_pictures::without_metadata;

use crate::Reached;

/// Checks that a file keeps its format, and that a second pass finds nothing more to remove.
pub fn picture_metadata(data: &[u8]) -> Reached {
    let Some(clean) = without_metadata(&data.to_vec().into()) else { return Reached::Refused };
    assert_eq!(clean[..2], data[..2]);
    assert!(without_metadata(&clean).is_none_or(|again| again.len() == clean.len()));
    Reached::Accepted
}
