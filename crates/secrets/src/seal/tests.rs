use firstcome_domain::UserId;
use firstcome_domain::keyring::{ClusterKey, Purpose};
use firstcome_domain::value::{SEALED_BYTES_MAX, Sealed};
use serde_json::{Value, json};

use super::*;
use crate::keys::{Keys, MasterKey};

const ALICE: UserId = UserId::new(1);
const BOB: UserId = UserId::new(2);

fn keys() -> Keys {
    Keys::new(&MasterKey::parse("3:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=").unwrap()).unwrap()
}

fn address() -> Value {
    json!({
        "label": "home", "recipient": "Kim", "phone": "010-1234-5678", "postcode": "04524",
        "city": "Seoul", "line1": "Sejong-daero 110",
    })
}

fn alice() -> DataKey {
    DataKey::draw(&keys(), ALICE).unwrap()
}

#[test]
fn encryption_is_randomized_and_detects_tampering() {
    let alice = alice();
    let one = alice.seal_address(&address()).unwrap();
    let two = alice.seal_address(&address()).unwrap();
    assert_ne!(one, two);
    assert_eq!(alice.open_address::<Value>(&one).unwrap(), address());
    for at in 0..one.0.len() {
        let mut changed = one.clone();
        changed.0[at] ^= 1;
        assert!(alice.open_address::<Value>(&changed).is_none(), "byte {at}");
    }
    for end in 0..one.0.len() {
        let cut = Sealed(one.0[..end].to_vec());
        assert!(alice.open_address::<Value>(&cut).is_none());
    }
}

#[test]
fn a_value_encrypted_for_one_user_cannot_be_decrypted_as_another_user() {
    let alice = alice();
    let sealed = alice.seal_address(&address()).unwrap();
    // Another user cannot open it, even with the same key.
    let bob = DataKey { owner: BOB.to_string(), ..alice };
    assert!(bob.open_address::<Value>(&sealed).is_none());
}

#[test]
fn a_data_key_cannot_be_unwrapped_for_another_user() {
    firstcome_fault::install_for_prove();
    let keys = keys();
    let key = DataKey::draw(&keys, ALICE).unwrap();
    let sealed = key.seal(AccountField::Email, b"kim@example.com").unwrap();
    let opened = DataKey::open(&keys, ALICE, &key.wrapped).unwrap();
    let email = opened.open_field(AccountField::Email, &sealed).unwrap();
    assert_eq!(email, b"kim@example.com");
    assert!(opened.open_field(AccountField::Profile, &sealed).is_err());
    assert!(DataKey::open(&keys, BOB, &key.wrapped).is_err());
}

#[test]
fn a_wrapped_key_unwraps_only_with_its_original_metadata() {
    let keys = keys();
    let version = keys.signer().unwrap();
    let wrapped = wrap(version, Purpose::RequestFingerprint, 1, &[9; 32]).unwrap();
    assert_eq!(unwrap(&keys, &wrapped), Some([9; 32]));
    for other in [
        ClusterKey { number: 2, ..wrapped.clone() },
        ClusterKey { master: 4, ..wrapped.clone() },
        ClusterKey { purpose: Purpose::AccessToken, ..wrapped.clone() },
        ClusterKey { wrapped: alice().wrapped, ..wrapped },
    ] {
        assert_eq!(unwrap(&keys, &other), None);
    }
}

#[test]
fn an_encrypted_address_contains_none_of_its_fields_in_plain_text() {
    let sealed = alice().seal_address(&address()).unwrap();
    let text = String::from_utf8_lossy(&sealed.0).into_owned();
    for secret in ["Kim", "010-1234-5678", "Sejong", "04524", "home", "Seoul"] {
        assert!(!text.contains(secret), "{secret}");
    }
    assert_eq!(sealed.0[..6], [2, 1, 0, 0, 0, 1]);
    assert_eq!(alice().wrapped.0[..6], [1, 1, 0, 0, 0, 3]);
}

/// Covers the boundary: the longest body that can be sealed, and one that is a byte longer.
#[test]
fn a_body_is_encrypted_up_to_the_size_limit_and_refused_beyond_it() {
    let with =
        |bytes: usize| json!(["x".repeat(bytes % 200), "\u{1f3e0}".repeat(bytes / 200 * 50)]);
    let size =
        |body: &Value| serde_json::to_vec(body).unwrap().len() + HEAD_BYTES + NONCE_BYTES + 16;
    let alice = alice();
    let mut fits = 0;
    let mut too_long = 0;
    // Each size is tried once, up to well beyond the limit.
    for bytes in 0..SEALED_BYTES_MAX + 600 {
        let body = with(bytes);
        let sealed = alice.seal_address(&body);
        if size(&body) <= SEALED_BYTES_MAX {
            assert_eq!(alice.open_address::<Value>(&sealed.unwrap()).unwrap(), body);
            fits += 1;
        } else {
            assert_eq!(sealed, Err(SealError::TooLong));
            too_long += 1;
        }
    }
    assert!(fits > 0 && too_long > 0);
}
