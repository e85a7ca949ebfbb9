//! Ids and their text form.

use firstcome_domain::kernel::id::*;
use firstcome_domain::kernel::value::{Millis, Revision, Stamp};

#[test]
fn ids_round_trip_through_text() {
    for bits in [0, 1, u128::MAX, 0x0192_f0c1_2345_7abc_8def_0123_4567_89ab] {
        let id = OrderId::new(bits);
        let text = id.to_string();
        assert_eq!(text.len(), 30);
        assert_eq!(text.parse::<OrderId>(), Ok(id));
    }
}

#[test]
fn a_malformed_id_fails_to_parse() {
    let id = OrderId::new(77).to_string();
    assert!(id.replace("ord_", "sal_").parse::<OrderId>().is_err());
    assert!(id[..29].parse::<OrderId>().is_err());
    assert!(id.replace('0', "U").parse::<OrderId>().is_err());
    assert!("ord_8ZZZZZZZZZZZZZZZZZZZZZZZZZ".parse::<OrderId>().is_err());
    assert!("".parse::<OrderId>().is_err());
}

#[test]
fn derived_ids_are_version_7_and_sort_by_time() {
    let at = |now, revision, counter| {
        derived(Stamp { revision: Revision::new(revision), now: Millis::new(now) }, counter)
    };
    // The UUID's fields are, in order: time, version 7, counter, variant 2, revision. Values that
    // are too wide for their field lose their high bits.
    let now = 0x7001_0234_5678_9abc;
    let revision = 0xf333_4444_5555_6666;
    let counter = 0xfdef;
    assert_eq!(at(now, revision, counter), 0x0234_5678_9abc_7def_b333_4444_5555_6666);
    assert!(at(5, 9, 4095) < at(6, 1, 0));
    assert_ne!(at(5, 9, 0), at(5, 9, 1));
    assert_ne!(at(5, 9, 0), at(5, 10, 0));
}
