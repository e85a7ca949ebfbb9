//! What is particular to the data of release 0.4.0.

use serde_json::json;

use super::shop::{PRICE, Shop, TOTAL, rows};
use crate::support::cluster::until;
use crate::support::http::Request;

#[test]
fn codes_withdrawals_transfers_and_draws_still_work() {
    let mut shop = Shop::upgraded(4);
    let admin = &shop.admin;
    shop.run(&format!("verify draw {}", shop.sale("drawn")));

    // The older of two mailed codes still works.
    shop.send(Request::post("/v1/auth/code-logins", &shop.facts["sign_in"].to_string()));

    let seen = json!({"order_ids": [shop.id("moved")]});
    shop.post(admin, "/v1/admin/order-acknowledgements", &seen);
    assert_eq!(shop.get("/v1/admin/orders?attention=label_outdated")["data"], json!([]));

    shop.act(admin, "undecided", "withdrawal-decisions", &json!({"accept": true}));
    shop.refunds("undecided", TOTAL);
    shop.act(admin, "withdrawn_after_shipping", "return-receipts", &json!({"restock": true}));
    shop.refunds("withdrawn_after_shipping", PRICE);

    // Staff repay transfers by hand, and only the amount that was received.
    shop.act(admin, "short", "refunds", &json!({}));
    for (name, received) in [("short", PRICE), ("late", TOTAL)] {
        shop.resolve_refund(name);
        shop.refunds(name, received);
    }

    shop.draws_with_the_old_receipt();

    // The reminder is due halfway through the six-day payment period. Its mail stays queued,
    // because the relay is down.
    let has_mail = || {
        let effects = shop.get("/v1/admin/effects?limit=100");
        rows(&effects).iter().any(|it| it["order_id"] == shop.id("awaits_transfer"))
    };
    assert!(!has_mail());
    shop.advance_hours(24);
    until("the reminder is queued", || has_mail().then_some(()));
    assert_eq!(shop.act(admin, "awaits_transfer", "settlements", &json!({}))["status"], "paid");
    assert_eq!(shop.order("paid_elsewhere")["payment"]["external"]["state"], "paid");
    shop.stops_with_valid_data();
}
