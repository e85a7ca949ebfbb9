//! The checker `line`, on `regressions/valid/waitlist`: `wle_b` is served at revision 30, and
//! `wle_a`, which had joined before it, at 31.

use std::path::Path;

use firstcome_jepsen::judge::check::{Evidence, Verdict, line};
use firstcome_jepsen::record::dump::{EventRow, OrderRow};
use serde_json::json;

use super::{False, True};

/// Returns the verdict if `wle_a` asks for only one unit, and `customer` has an order in `sale`
/// that is unpaid until revision `paid_at`.
fn judged(customer: &str, sale: &str, paid_at: u64) -> Verdict {
    let place = Path::new(env!("CARGO_MANIFEST_DIR")).join("regressions/valid/waitlist");
    let mut run = Evidence::read(&place).expect("a run");
    run.history.attempts[0].asked = json!({"customer": "usr_a", "qty": 1});
    for dump in &mut run.dumps {
        let id = "ord_own".into();
        let customer = customer.into();
        let pool = sale.into();
        dump.orders.push(OrderRow { id, customer, pool, revision: 10, ..dump.orders[0].clone() });
        let paid = json!({"revision": paid_at, "type": "order.paid", "order": "ord_own"});
        dump.events = Some(vec![serde_json::from_value::<EventRow>(paid).expect("an event")]);
    }
    line::check(&Evidence::of(run.metadata, run.history, run.dumps).expect("a run")).verdict
}

#[test]
fn a_waitlist_entry_may_be_skipped_only_while_its_buyer_has_an_unpaid_order_in_the_same_sale() {
    assert_eq!(judged("usr_a", "sal_a", 31), True);
    assert_eq!(judged("usr_a", "sal_a", 29), False);
    assert_eq!(judged("usr_a", "sal_other", 31), False);
    assert_eq!(judged("usr_other", "sal_a", 31), False);
}
