//! Lines of a bank statement: which order they may pay, and that no money is recorded twice.

use firstcome_domain::command::*;
use firstcome_domain::order::Status;
use firstcome_domain::payment::statement::{Purpose, latest_order};
use firstcome_domain::sweep::AHEAD_ROWS_MAX;
use firstcome_domain::value::{Currency, Money};
use firstcome_domain::{Millis, Outcome, Refusal};

use crate::bank_transfers::{add, paid_at_level_4, reverse, transfer, unpaid, wait_until};
use crate::shop::*;

const REINSTATE: Purpose = Purpose::Reinstate { id: oid(2), from_other_sale: false };

/// A statement line for order 1. Lines with the same number have the same digest.
fn line(number: u8, amount: i64, purpose: Purpose) -> StatementRecord {
    StatementRecord {
        line: [number; 16],
        gist: None,
        order: oid(1),
        money: won(amount),
        received_at: Millis::new(0),
        reference: None,
        purpose,
        is_repeat: false,
    }
}

/// Returns why the line is refused, or `done`.
fn record(shop: &mut Shop, line: StatementRecord) -> String {
    match shop.ask(ADMIN, Action::StatementRecord(line)).outcome {
        Outcome::Done(_) => "done".into(),
        Outcome::Refused(Refusal::InvalidField { pointer, code }) if pointer == "/line" => code,
        Outcome::Refused(refusal) => panic!("refused: {refusal:?}"),
    }
}

fn paid_by_card() -> Shop {
    let mut shop = unpaid();
    shop.pay(1);
    shop
}

fn expired() -> Shop {
    let mut shop = unpaid();
    wait_until(&mut shop, PAY_WITHIN);
    shop
}

#[test]
fn a_bank_statement_line_is_recorded_only_if_the_chosen_action_fits_the_order_status() {
    // The results for an unpaid, a paid and an expired order.
    for (purpose, expected) in [
        (Purpose::PayExactly, ["done", "paid", "ended"]),
        (Purpose::Pay, ["done", "paid", "ended"]),
        (REINSTATE, ["unpaid", "paid", "done"]),
        (Purpose::PayBack, ["unpaid", "done", "done"]),
    ] {
        let shops = [unpaid(), paid_by_card(), expired()];
        let results = shops.map(|mut shop| record(&mut shop, line(1, PRICE, purpose)));
        assert_eq!(results, expected, "{purpose:?}");
    }
}

#[test]
fn a_statement_line_cannot_pay_an_overdue_order_even_behind_a_backlog_of_timers() {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 100)));
    // Only `AHEAD_ROWS_MAX` due timers run before a command. These orders expire first and use up
    // that quota, so the timer of order 1 has not run when the statement line arrives.
    for id in (2..).take(AHEAD_ROWS_MAX) {
        shop.order(id, P, 1);
    }
    shop.now = MINUTE;
    shop.order(1, P, 1);
    shop.now += PAY_WITHIN;
    assert_eq!(record(&mut shop, line(1, PRICE, Purpose::PayExactly)), "ended");
}

#[test]
fn a_bank_statement_line_recorded_as_an_exact_payment_must_equal_the_amount_still_due() {
    let mut shop = unpaid();
    assert_eq!(record(&mut shop, line(1, 400, Purpose::Pay)), "done");
    for amount in [599, 601, PRICE] {
        assert_eq!(record(&mut shop, line(2, amount, Purpose::PayExactly)), "amount_differs");
    }
    assert_eq!(record(&mut shop, line(2, 600, Purpose::PayExactly)), "done");
    assert_eq!(shop.row(1).status, Status::Paid);
}

#[test]
fn a_bank_statement_line_for_an_order_without_an_address_cannot_be_recorded_as_an_exact_payment() {
    let mut shop = Shop::with_product();
    let Action::OrderCreate(order) = order_of(1, &[(P, 1)]) else { panic!("an order") };
    let order = OrderCreate { address: Some(ShipTo::Later), ..order };
    shop.done(customer(1), Action::OrderCreate(order));
    assert_eq!(record(&mut shop, line(1, PRICE, Purpose::PayExactly)), "no_address");
    assert_eq!(record(&mut shop, line(1, PRICE, Purpose::Pay)), "done");
    assert_eq!(shop.row(1).status, Status::PaymentPending);
}

#[test]
fn a_statement_line_in_another_currency_is_refused() {
    let money = Money { amount: PRICE, currency: Currency::new("EUR").unwrap() };
    let in_euros = StatementRecord { money, ..line(1, PRICE, Purpose::Pay) };
    assert_eq!(record(&mut unpaid(), in_euros), "other_currency");
}

#[test]
fn a_statement_line_is_never_recorded_twice_even_after_its_transfer_is_reversed() {
    let mut shop = unpaid();
    let confirmed = StatementRecord { is_repeat: true, ..line(1, 400, Purpose::Pay) };
    assert_eq!(record(&mut shop, confirmed.clone()), "done");
    assert_eq!(record(&mut shop, confirmed.clone()), "already_recorded");
    reverse(&mut shop, 1);
    assert_eq!(record(&mut shop, confirmed), "already_recorded");
}

#[test]
fn a_bank_statement_line_with_the_same_amount_as_a_recorded_transfer_needs_staff_confirmation() {
    let mut shop = unpaid();
    add(&mut shop, transfer(400, None));
    let same = line(1, 400, Purpose::Pay);
    assert_eq!(record(&mut shop, same.clone()), "same_amount");
    assert_eq!(record(&mut shop, StatementRecord { is_repeat: true, ..same }), "done");
    assert_eq!(shop.row(1).amount_missing(), 200);
}

#[test]
fn a_bank_statement_line_with_the_same_amount_as_a_feature_level_4_payment_needs_confirmation() {
    let mut shop = paid_at_level_4("first");
    assert_eq!(record(&mut shop, line(1, PRICE, Purpose::PayBack)), "same_amount");
    assert_eq!(record(&mut shop, line(2, 400, Purpose::PayBack)), "done");
}

#[test]
fn a_bank_statement_line_that_only_equals_the_sum_of_earlier_transfers_needs_no_confirmation() {
    let mut shop = unpaid();
    add(&mut shop, transfer(400, None));
    add(&mut shop, transfer(600, None));
    assert_eq!(record(&mut shop, line(1, PRICE, Purpose::PayBack)), "done");
    assert_eq!(shop.row(1).payment.owed(), PRICE);
}

#[test]
fn a_bank_statement_line_resembling_one_recorded_for_another_order_needs_staff_confirmation() {
    let mut shop = unpaid();
    shop.order(2, P, 1);
    let gist = Some([9; 16]);
    assert_eq!(record(&mut shop, StatementRecord { gist, ..line(1, PRICE, Purpose::Pay) }), "done");

    let similar = StatementRecord { gist, order: oid(2), ..line(2, PRICE, Purpose::Pay) };
    assert_eq!(record(&mut shop, similar.clone()), "similar_line");
    assert_eq!(record(&mut shop, StatementRecord { is_repeat: true, ..similar }), "done");
}

#[test]
fn money_for_an_order_that_was_reinstated_twice_belongs_to_the_newest_order() {
    let mut shop = unpaid();
    for id in [2, 3] {
        shop.now += PAY_WITHIN;
        let extra = SupplyExtra::default();
        let reinstate = OrderReinstate { expired: oid(id - 1), id: oid(id), extra };
        shop.done(ADMIN, Action::OrderReinstate(reinstate));
    }
    for id in 1..=3 {
        assert_eq!(latest_order(&shop.memory, oid(id)).unwrap().id, oid(3));
    }
    let refusal = shop.refused(ADMIN, Action::StatementRecord(line(1, PRICE, Purpose::PayBack)));
    assert_eq!(refusal, Refusal::AlreadyReinstated { order: oid(2) });
}
