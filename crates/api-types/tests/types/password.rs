//! Passwords in requests.

use firstcome_api_types::password::*;

#[test]
fn a_password_deserializes_verbatim_and_is_redacted_in_debug_output() {
    let read: Password = serde_json::from_str("\" s3cret\\u0000 \"").unwrap();
    assert_eq!(read.as_ref(), " s3cret\0 ");
    assert_eq!(format!("{read:?}"), "[redacted]");
    assert!(serde_json::from_str::<Password>("12345678").is_err());
}
