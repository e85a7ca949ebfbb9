//! Order numbers.

use firstcome_domain::Revision;
use firstcome_domain::order::number::*;

fn number(ticket: u64, position: u16) -> OrderNumber {
    OrderNumber { ticket: Revision::new(ticket), position }
}

#[test]
fn order_numbers_round_trip_through_text() {
    for (number, text) in
        [(number(1, 0), "C00001"), (number(33, 1), "V00011-2"), (number(1 << 25, 0), "T100000")]
    {
        assert_eq!(number.to_string(), text);
        assert_eq!(text.parse(), Ok(number));
    }
    assert_eq!("#cOoo0l".parse(), Ok(number(1, 0)));
    let after_a_restore = number(1_798_000_000_000_000, 0);
    assert_eq!(after_a_restore.to_string().len(), 12);
    for number in [after_a_restore, number(u64::MAX, 63)] {
        assert_eq!(number.to_string().parse(), Ok(number));
    }
}

#[test]
fn a_mistyped_order_number_fails_to_parse() {
    let long = "CZZZZZZZZZZZZZZ";
    for text in ["", "C", "C0001", "C00002", "C00010", "V00011", "C00001-1", "C00001-", long] {
        assert_eq!(text.parse::<OrderNumber>(), Err(InvalidNumber), "{text}");
    }
}
