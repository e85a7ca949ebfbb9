//! The encoding and the order of keys.

use firstcome_domain::kernel::key::*;
use firstcome_domain::{Millis, OrderId, Revision, UserId};

#[test]
fn sort_keys_preserve_key_order_and_convert_back_to_the_same_key() {
    let mut keys = vec![Key::EMPTY];
    for len in [1, 2, 16, 17, 32, 33, KEY_BYTES_MAX] {
        for (fill, last) in [(0, 0), (0, 1), (0, 255), (255, 0), (255, 255)] {
            let mut bytes = vec![fill; len];
            *bytes.last_mut().unwrap() = last;
            let key = Key::from_slice(&bytes).unwrap();
            keys.extend([key].into_iter().chain(key.successor()));
        }
    }
    for a in &keys {
        assert_eq!(Key::from(SortKey::from(*a)), *a);
        for b in &keys {
            assert_eq!(SortKey::from(*a).cmp(&SortKey::from(*b)), a.cmp(b), "{a:?} {b:?}");
        }
    }
}

#[test]
fn encoded_keys_sort_bytewise_in_the_same_order_as_their_values() {
    let at = |ms| Key::of(&Millis::new(ms));
    assert!(at(i64::MIN) < at(-1) && at(-1) < at(0) && at(0) < at(1) && at(1) < at(i64::MAX));
    let pair = |user, revision| Key::of(&(UserId::new(user), Revision::new(revision)));
    assert!(pair(1, u64::MAX) < pair(2, 0) && pair(2, 0) < pair(2, 256));
    assert!(Key::of(&false) < Key::of(&true));
}

#[test]
fn a_composite_key_round_trips_and_fails_to_decode_with_missing_or_extra_bytes() {
    let parts = (7u8, Millis::new(-5), OrderId::new(9), true);
    let key = Key::of(&parts);
    assert_eq!(key.decode(), Some(parts));
    assert_eq!(Key::of(&Millis::new(5)).decode(), Some(Millis::new(5)));
    assert_eq!(Key::EMPTY.decode(), Some(()));
    assert_eq!(Key::of(&Revision::new(3)).decode(), Some(Revision::new(3)));
    assert_ne!(Key::of(&false), Key::of(&true));
    assert_eq!(Key::of(&false).decode(), Some(false));
    assert_eq!(Key::of(&[1u8, 2, 3]).decode(), Some([1u8, 2, 3]));
    assert_eq!(key.decode::<(u8, Millis, OrderId)>(), None, "a byte is left over");
    assert_eq!(Key::of(&7u8).decode::<(u8, u8)>(), None, "a byte is missing");
    assert_eq!(Key::of(&2u8).decode::<bool>(), None, "2 is no truth value");
    assert_eq!(Key::from_slice(key.as_slice()), Some(key));
    assert_eq!(Key::from_slice(&[0; KEY_BYTES_MAX + 1]), None);
}

#[test]
fn the_successor_of_a_key_is_the_first_key_after_all_keys_with_that_prefix() {
    let key = |bytes: &[u8]| Key::from_slice(bytes).unwrap();
    assert_eq!(key(&[3]).successor(), Some(key(&[4])));
    assert_eq!(key(&[3, 255]).successor(), Some(key(&[4])));
    assert_eq!(key(&[255]).successor(), None);
    assert_eq!(Key::EMPTY.successor(), None);
}
