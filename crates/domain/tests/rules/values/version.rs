//! The versions of stored types.

use firstcome_domain::kernel::version::*;
use serde::Serialize;
use serde::de::DeserializeOwned;

#[derive(Serialize, serde::Deserialize)]
struct Plain;

impl Versioned for Plain {}

struct NoBytes;

impl Decoder for NoBytes {
    type Error = ();

    fn value<T: DeserializeOwned>(self) -> Result<T, ()> {
        Err(())
    }
}

#[test]
fn a_versioned_type_decodes_only_the_format_version_that_it_encodes() {
    let known = (0..=u8::MAX).filter(|version| Plain::decode(*version, NoBytes).is_some());
    assert_eq!(known.collect::<Vec<_>>(), [Plain::version_at(Level::KNOWN)]);
}
