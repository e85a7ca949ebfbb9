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
fn a_type_reads_the_version_that_it_writes_and_no_other() {
    let known = (0..=u8::MAX).filter(|version| Plain::decode(*version, NoBytes).is_some());
    assert_eq!(known.collect::<Vec<_>>(), [Plain::version_at(Level::KNOWN)]);
}
