//! A paid order that a corrected transfer leaves short, and a refund against a surplus.

use firstcome_domain::Millis;
use firstcome_domain::command::*;
use firstcome_domain::order::Status;
use firstcome_domain::payment::facts::Review;
use firstcome_domain::value::Sealed;

use crate::bank_transfers::{add, transfer};
use crate::shop::*;

/// Returns a shop whose order 1 has the only unit of a sale, and has received `amount`.
fn paid(amount: i64) -> Shop {
    let mut shop = Shop::with_sale(1);
    shop.sign_up(1);
    shop.order(1, S, 1);
    add(&mut shop, transfer(amount, None));
    shop
}

fn correct(shop: &mut Shop, amount: Option<i64>) {
    let correction = TransferReverse { order: oid(1), number: 1, amount, received_at: None };
    shop.done(ADMIN, Action::TransferReverse(correction));
}

fn shipped_and_corrected(amount: Option<i64>) -> Shop {
    let mut shop = paid(PRICE);
    shop.done(STAFF, Action::OrderShip(OrderShip { id: oid(1), tracking_no: None, carrier: None }));
    correct(&mut shop, amount);
    shop
}

#[test]
fn an_unshipped_order_that_is_left_short_keeps_its_unit_and_awaits_the_rest() {
    for (right, missing) in [(Some(100), PRICE - 100), (None, PRICE)] {
        let mut shop = paid(PRICE);
        shop.now = DAY / 2;
        correct(&mut shop, right);
        let order = shop.row(1);
        assert_eq!((order.status, order.amount_missing()), (Status::PaymentPending, missing));
        assert_eq!((order.pay_by, shop.units(S)), (Some(Millis::new(3 * DAY / 2)), [0, 1, 0]));
        assert_eq!(add(&mut shop, transfer(missing, None)).status, Status::Paid);
        assert_eq!((shop.units(S), shop.row(1).payment.waived()), ([0, 0, 1], 0));
    }
}

#[test]
fn an_order_that_stays_short_expires_and_is_owed_what_arrived() {
    let mut shop = paid(PRICE);
    correct(&mut shop, Some(100));
    shop.now = DAY;
    shop.tick();
    assert_eq!((shop.row(1).status, shop.row(1).payment.owed()), (Status::Expired, 100));
    assert_eq!(shop.units(S), [1, 0, 0]);
}

#[test]
fn a_shipped_order_that_is_left_short_is_under_review_until_the_rest_arrives() {
    for (right, missing) in [(Some(100), PRICE - 100), (None, PRICE)] {
        let mut shop = shipped_and_corrected(right);
        assert_eq!(shop.row(1).payment.underpaid(), missing);
        let payment = add(&mut shop, transfer(missing - 1, None)).payment;
        assert_eq!((payment.extra.review, payment.underpaid()), (Some(Review::Underpaid), 1));
        let payment = add(&mut shop, transfer(1, None)).payment;
        assert_eq!((payment.extra.review, payment.waived(), payment.owed()), (None, 0, 0));
    }
}

#[test]
fn closing_the_review_waives_the_rest_within_the_refund_limit() {
    let mut shop = shipped_and_corrected(Some(100));
    let settings = shop.memory.settings();
    let if_version = settings.row.version;
    let settings = firstcome_domain::settings::Settings { refund_limit: Some(500), ..settings };
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version, settings }));
    let close = || Action::PaymentReview(PaymentReview { order: oid(1), reason: Sealed(vec![7]) });
    assert_eq!(shop.code(STAFF, close()), "refund_limit_exceeded");
    let payment = order_in(shop.done(ADMIN, close())).payment;
    assert_eq!((payment.underpaid(), payment.waived()), (0, PRICE - 100));
}

#[test]
fn a_refund_of_money_counts_against_a_surplus_first() {
    for (refunds, owed) in
        [(&[300][..], 300), (&[100, 200], 300), (&[400], 400), (&[300, 300], 600)]
    {
        let mut shop = paid(PRICE + 300);
        for amount in refunds {
            let refund = OrderRefund { amount: Some(*amount), ..OrderRefund::whole(oid(1)) };
            shop.done(ADMIN, Action::OrderRefund(refund));
        }
        assert_eq!(shop.row(1).payment.owed(), owed, "{refunds:?}");
    }
}

#[test]
fn a_refund_lowers_the_debt_of_a_shipped_order_before_any_money_goes_back() {
    // The buyer has paid 600 of 1,000.
    for (amount, missing, owed) in [(Some(300), 100, 0), (Some(500), 0, 100), (None, 0, 600)] {
        let mut shop = shipped_and_corrected(Some(600));
        let refund = OrderRefund { amount, ..OrderRefund::whole(oid(1)) };
        let payment = order_in(shop.done(ADMIN, Action::OrderRefund(refund))).payment;
        assert_eq!((payment.underpaid(), payment.owed()), (missing, owed), "{amount:?}");
        assert_eq!((payment.extra.review.is_some(), payment.waived_by_staff()), (missing > 0, 0));
    }
}

#[test]
fn a_correction_first_lowers_a_refund_that_is_not_paid_back_yet() {
    for (right, missing, owed) in [(Some(900), 0, 200), (Some(600), 100, 0), (None, 700, 0)] {
        let mut shop = paid(PRICE);
        let refund = OrderRefund { amount: Some(300), ..OrderRefund::whole(oid(1)) };
        shop.done(ADMIN, Action::OrderRefund(refund));
        correct(&mut shop, right);
        let payment = shop.row(1).payment;
        assert_eq!((payment.underpaid(), payment.owed()), (missing, owed), "{right:?}");
    }
}

#[test]
fn an_order_that_was_being_packed_still_is_once_it_is_paid_again() {
    let mut shop = paid(PRICE);
    shop.done(STAFF, Action::SlipPrint(SlipPrint { id: oid(1), even_if_packed: false }));
    correct(&mut shop, None);
    assert!(shop.row(1).extra.is_label_outdated);
    let order = add(&mut shop, transfer(PRICE, None));
    assert!(firstcome_domain::label::packed_at(&shop.memory, &order).is_some());
}
