//! The check of order numbers. `api/src/import/numbers.rs` tests how they are found in a text.

use firstcome_domain::Revision;
use firstcome_domain::kernel::id::ALPHABET;
use firstcome_domain::order::number::OrderNumber;

use crate::shop::*;

fn number(ticket: u64, earlier: u16) -> OrderNumber {
    let position = OrderNumber::position_at(Level::NEWEST, earlier);
    OrderNumber { ticket: Revision::new(ticket), position }
}

#[test]
fn a_number_with_one_wrong_character_a_swap_or_a_cut_is_invalid() {
    let restored = 1_799_096_569_685_417;
    for ticket in (1..40).flat_map(|it| [it * 7_919, restored + it * 104_729]) {
        for number in [0, 1, 37, 255].map(|earlier| number(ticket, earlier)) {
            let text = number.to_string().into_bytes();
            assert_eq!(str::from_utf8(&text).unwrap().to_ascii_lowercase().parse(), Ok(number));
            let mut damaged = Vec::new();
            for at in 0..text.len() {
                damaged.extend([text[..at].to_vec(), [&text[..at], &text[at + 1..]].concat()]);
                damaged.extend(ALPHABET.map(|it| [&text[..at], &[it], &text[at + 1..]].concat()));
                damaged.push(text.clone());
                damaged.last_mut().unwrap().swap(at, at.saturating_sub(1));
            }
            for other in damaged.into_iter().filter(|it| *it != text) {
                let other = String::from_utf8(other).unwrap();
                let is_new = other.parse::<OrderNumber>().is_ok_and(OrderNumber::is_checked);
                assert!(!is_new, "{number} became {other}");
            }
        }
    }
}

#[test]
fn an_order_keeps_its_earlier_number_and_a_new_one_gets_a_check_digit() {
    let mut shop = Shop::at(Level::SEVENTH).and_product();
    let old = shop.order(1, P, 1).number().unwrap();
    shop.done(ADMIN, raise_to(8));
    let new = shop.order(2, P, 1).number().unwrap();
    assert_eq!([old, new].map(|it| it.to_string().len()), [6, 8]);
    let found =
        [old, new].map(|it| it.to_string().parse::<OrderNumber>().unwrap().find(&shop.memory));
    assert_eq!(found, [Some(oid(1)), Some(oid(2))]);
}
