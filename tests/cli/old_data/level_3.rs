//! What is particular to the data of release 0.3.0.

use serde_json::json;

use super::shop::{PRICE, Shop};

#[test]
fn draws_still_verify_and_a_partial_return_is_refunded() {
    let mut shop = Shop::upgraded(3);
    shop.run(&format!("verify draw {}", shop.sale("drawn")));

    // Staff receive the return of one of the order's three units, which refunds that unit.
    shop.act(&shop.admin, "returning_one", "return-receipts", &json!({"restock": true}));
    shop.refunds("returning_one", PRICE);

    shop.draws_with_the_old_receipt();
    shop.stops_with_valid_data();
}
