//! Tests the count of units that are physically in the warehouse, including sold but unshipped
//! ones.

use firstcome_domain::stock::shelf::{on_hand, unshipped};

use crate::shop::*;

#[test]
fn sold_units_count_as_on_the_shelf_until_they_are_shipped() {
    let mut shop = Shop::with_sale(4);
    shop.order(1, P, 2);
    shop.order(2, P, 3);
    shop.order(3, S, 1);
    assert_eq!(unshipped(&shop.memory, P), 0, "held units are not sold yet");

    shop.pay(2);
    shop.pay(3);
    assert_eq!([P, S].map(|pool| unshipped(&shop.memory, pool)), [3, 1]);
    assert_eq!(on_hand(&shop.memory, PRODUCT), 10);

    shop.deliver(1);
    assert_eq!(unshipped(&shop.memory, P), 3);
    assert_eq!(on_hand(&shop.memory, PRODUCT), 8);
}
