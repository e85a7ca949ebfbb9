//! The table of currencies.

use std::collections::BTreeMap;

use firstcome_domain::kernel::currency::*;
use firstcome_domain::value::Currency;

#[test]
fn every_currency_is_listed_once_with_its_number_of_decimal_places() {
    let all: BTreeMap<_, _> = currencies().collect();
    assert_eq!(all.len(), currencies().count());
    assert!(all.keys().all(|code| Currency::new(code).is_some()));
    for (code, exponent) in [("KRW", 0), ("JPY", 0), ("EUR", 2), ("USD", 2), ("KWD", 3)] {
        assert_eq!(all.get(code), Some(&exponent), "{code}");
    }
    assert!(!all.contains_key("XXX") && !all.contains_key("XAU"));
}

#[test]
fn prices_are_formatted_in_major_units_with_the_decimals_of_their_currency() {
    for (amount, code, shown) in [
        (1250, "EUR", "12.50EUR"),
        (5, "USD", "0.05USD"),
        (15000, "KRW", "15000KRW"),
        (7100, "KWD", "7.100KWD"),
        (0, "EUR", "0.00EUR"),
        (-5, "EUR", "-0.05EUR"),
        (5, "XXX", "5 minor units of XXX"),
    ] {
        assert_eq!(format_price(amount, code), shown);
    }
}
