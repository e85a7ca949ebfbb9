//! Delivery addresses.

use firstcome_api_types::address::*;

fn lines(country: &str, [postcode, region, city]: [&str; 3], name: Option<&str>) -> String {
    let given = |text: &str| (!text.is_empty()).then(|| text.to_owned());
    let address = DeliveryAddress {
        label: given("Home"),
        recipient: "Kim".into(),
        phone: "010-1234-5678".into(),
        country: given(country),
        postcode: given(postcode),
        region: given(region),
        city: given(city),
        line1: "Street 1".into(),
        line2: given("Flat 2"),
    };
    address.lines(name).join("|")
}

#[test]
fn address_lines_are_ordered_by_the_postal_convention_of_the_country() {
    for (country, place, expected) in [
        ("DE", ["10119", "", "Berlin"], "Kim|Street 1|Flat 2|10119 Berlin|Land"),
        ("US", ["10001", "NY", "New York"], "Kim|Street 1|Flat 2|New York, NY 10001|Land"),
        ("GB", ["N1 9GU", "", "London"], "Kim|Street 1|Flat 2|London|N1 9GU|Land"),
        ("KR", ["06236", "Seoul", "Gangnam"], "Land|Seoul Gangnam Street 1|Flat 2|Kim|06236"),
        ("JP", ["150-0001", "Tokyo", "Shibuya"], "Land|150-0001|Tokyo Shibuya|Street 1|Flat 2|Kim"),
    ] {
        assert_eq!(lines(country, place, Some("Land")), expected);
    }
}

#[test]
fn a_formatted_address_has_no_stray_separator_or_empty_line_for_a_missing_field() {
    assert_eq!(lines("US", ["10001", "", "NYC"], None), "Kim|Street 1|Flat 2|NYC 10001");
    assert_eq!(lines("US", ["", "NY", ""], None), "Kim|Street 1|Flat 2|NY");
    assert_eq!(lines("KR", ["", "", ""], None), "Street 1|Flat 2|Kim");
    assert_eq!(lines("", ["1", "R", "C"], None), "Kim|Street 1|Flat 2|1 C|R");
}
