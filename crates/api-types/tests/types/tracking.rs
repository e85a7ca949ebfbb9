//! Tracking links.

use firstcome_api_types::tracking::*;

#[test]
fn a_tracking_link_needs_a_known_carrier_and_a_plain_tracking_number() {
    assert_eq!(
        url(Some("UPS Ground"), "1Z 999-A").unwrap(),
        "https://www.ups.com/track?tracknum=1Z999A"
    );
    assert!(url(Some("CJ\u{b300}\u{d55c}\u{d1b5}\u{c6b4}"), "1").unwrap().contains("cjlogistics"));
    assert!(url(Some("Royal Mail"), "1").unwrap().contains("royalmail"));
    for other in ["Royal Express", "Hermes Logistik Wien", "CJ Cargo"] {
        assert_eq!(url(Some(other), "1"), None, "{other}");
    }
    for (carrier, number) in
        [(None, "1"), (Some("Pickups Ltd"), "1"), (Some("DHL"), "1&x=2"), (Some("DHL"), "1, 2")]
    {
        assert_eq!(url(carrier, number), None);
    }
}
