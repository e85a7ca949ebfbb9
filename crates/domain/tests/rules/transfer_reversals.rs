//! Taking back bank transfers: reversals, corrections, and refunds of overpayments.

use firstcome_domain::command::*;
use firstcome_domain::effect::row::OrderNotice;
use firstcome_domain::effect::{Effect, Mail, Notice, Work};
use firstcome_domain::order::Status;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Millis, Refusal};

use crate::shop::*;

/// Returns a shop whose order 1, for a total of 1,000, has received these transfers.
fn with_transfers(amounts: &[i64]) -> Shop {
    let mut shop = Shop::with_sale(1);
    shop.sign_up(1);
    shop.order(1, S, 1);
    for amount in amounts {
        shop.done(ADMIN, transfer(*amount));
    }
    shop
}

fn transfer(amount: i64) -> Action {
    Action::TransferAdd(TransferAdd {
        order: oid(1),
        amount,
        received_at: None,
        reference: None,
        reinstate_as: None,
        extra: SupplyExtra::default(),
    })
}

fn reversal(number: u32) -> TransferReverse {
    TransferReverse { order: oid(1), number, amount: None, received_at: None }
}

fn refund_of(amount: i64) -> Action {
    Action::OrderRefund(OrderRefund { amount: Some(amount), ..OrderRefund::whole(oid(1)) })
}

fn correction_mails(shop: &Shop) -> usize {
    let notice = Notice::OrderChanged { order: oid(1), change: OrderNotice::TransferReversed };
    let mail = Work::Mail(Mail::Notice { user: shop.row(1).customer, notice });
    shop.memory.all::<Effect>().filter(|effect| effect.work == mail).count()
}

#[test]
fn the_buyer_is_mailed_if_a_correction_lowers_their_partial_payment_or_their_refund() {
    // Each case is the recorded amount, the right amount, the refund then owed, and the mails.
    for (recorded, right, owed, mails) in [
        (400, None, 0, 1),
        (400, Some(300), 0, 1),
        (1_500, Some(1_200), 200, 1),
        (1_000, Some(900), 0, 1),
    ] {
        let mut shop = with_transfers(&[recorded]);
        shop.done(ADMIN, Action::TransferReverse(TransferReverse { amount: right, ..reversal(1) }));
        assert_eq!(shop.row(1).payment.owed(), owed, "{recorded} to {right:?}");
        assert_eq!(correction_mails(&shop), mails, "{recorded} to {right:?}");
    }
}

#[test]
fn the_buyer_is_not_mailed_if_only_the_date_of_a_partial_payment_is_corrected() {
    let mut shop = with_transfers(&[400]);
    shop.now = 2 * MINUTE;
    let received_at = Some(Millis::new(MINUTE));
    shop.done(ADMIN, Action::TransferReverse(TransferReverse { received_at, ..reversal(1) }));
    assert_eq!(shop.row(1).payment.deposit(), 400);
    assert_eq!(correction_mails(&shop), 0);
}

#[test]
fn a_surplus_transfer_that_was_already_paid_back_cannot_be_reversed() {
    let mut shop = with_transfers(&[PRICE, 300]);
    let reason = Sealed(vec![7; 3]);
    let paid_back = PaymentResolve { order: oid(1), resolution: Resolution::Refunded, reason };
    shop.done(ADMIN, Action::PaymentResolve(paid_back));
    assert_eq!(shop.refused(ADMIN, Action::TransferReverse(reversal(2))), Refusal::NotReversible);
}

#[test]
fn the_transfer_that_paid_for_a_returned_order_cannot_be_reversed() {
    let mut shop = with_transfers(&[PRICE]);
    shop.done(STAFF, Action::OrderShip(OrderShip { id: oid(1), tracking_no: None, carrier: None }));
    shop.done(STAFF, Action::OrderDeliver(OrderDeliver { id: oid(1) }));
    assert_eq!(order_in(shop.done(ADMIN, refund(1, true))).status, Status::Returned);
    assert_eq!(shop.refused(ADMIN, Action::TransferReverse(reversal(1))), Refusal::NotReversible);
}

#[test]
fn an_overpayment_recorded_at_feature_level_5_is_not_refunded_twice_after_an_upgrade() {
    let mut shop = Shop::at(Level::FIFTH).and_sale(1);
    shop.order(1, S, 1);
    let overpayment = TransferRecord {
        order: oid(1),
        reference: None,
        amount: Some(PRICE + 300),
        received_at: None,
        accept_difference: true,
        late: false,
    };
    shop.done(ADMIN, Action::TransferRecord(overpayment));
    shop.done(ADMIN, raise_to(6));
    shop.done(ADMIN, raise_to(7));
    assert_eq!(order_in(shop.done(ADMIN, refund_of(300))).payment.owed(), 300);
    assert_eq!(order_in(shop.done(ADMIN, refund_of(300))).payment.owed(), 600, "a new refund");
}

#[test]
fn a_partial_refund_of_a_card_payment_counts_against_a_surplus_transfer() {
    let mut shop = with_transfers(&[]);
    shop.pay(1);
    shop.done(ADMIN, transfer(300));
    assert_eq!(order_in(shop.done(ADMIN, refund_of(300))).payment.owed(), 300);
}
