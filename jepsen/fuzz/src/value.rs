//! Fuzz target that passes one user-entered value to every value parser.

use firstcome_domain::kernel::currency::format_price;
use firstcome_domain::value::{Currency, TRACKING_CHARS_MAX};
use firstcome_input::{
    blank, code, date, duration, flag, number, phone, price, secret, text, time, tracking,
};

use crate::Reached;

/// Currencies with zero, two and three decimals, and one whose symbol other currencies share.
const CURRENCIES: [&str; 4] = ["KRW", "EUR", "KWD", "USD"];

/// Runs every value parser on `data`. Accepted prices and numbers must survive a round trip.
pub fn typed_value(data: &[u8]) -> Reached {
    assert_eq!(secret::text(data).is_ok(), text::decode(data).is_ok());
    let Ok(text) = text::decode(data) else { return Reached::Refused };
    let text = &*text;
    assert_eq!(blank::trim(blank::trim(text)), blank::trim(text));
    for tidied in [code::tidy(text), code::capitals(text), code::id(text)] {
        assert_eq!(tidied.trim(), tidied);
    }
    let taken = [
        is_price(text),
        number::count(text).is_ok_and(|count| {
            assert_eq!(number::count(&count.to_string()), Ok(count));
            true
        }),
        number::signed(text).is_ok_and(|number| {
            assert_eq!(number::signed(&number.to_string()), Ok(number));
            true
        }),
        number::percent(text).is_ok_and(|points| {
            let printed = format!("{}.{:02}%", points / 100, points % 100);
            assert_eq!(number::percent(&printed), Ok(points));
            true
        }),
        phone::read(text).is_ok_and(|number| {
            assert!(number.contains(|c: char| c.is_ascii_digit()));
            assert_eq!(phone::read(&number).ok(), Some(number));
            true
        }),
        tracking::read_cell(text).is_ok_and(|number| {
            assert!((1..=TRACKING_CHARS_MAX).contains(&number.chars().count()));
            true
        }),
        flag::read(text).is_ok(),
        date::read(text).is_ok(),
        time::read(text).is_ok(),
        duration::read(text).is_ok(),
        secret::key(text).is_ok(),
    ];
    if taken.contains(&true) { Reached::Accepted } else { Reached::Refused }
}

fn is_price(text: &str) -> bool {
    let shops = CURRENCIES.map(Currency::new).into_iter().chain([None]);
    let prices = shops.flat_map(|shop| [price::read(text, shop), price::read_plain(text, shop)]);
    let mut is_taken = false;
    for price in prices.flatten() {
        let printed = format_price(price.amount, price.currency.as_str());
        assert_eq!(price::read(&printed, None), Ok(price), "{printed}");
        is_taken = true;
    }
    is_taken
}
