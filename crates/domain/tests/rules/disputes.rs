//! Disputes and inquiries: what a payment records about them, and when staff must review it.

use firstcome_domain::Millis;
use firstcome_domain::command::*;
use firstcome_domain::payment::facts::DisputeStatus::{Lost, Open, Won};
use firstcome_domain::payment::facts::{Charge, Dispute, DisputeCase, DisputeStatus, Review};

use crate::payment_facts::{charge, report, review};
use crate::shop::*;

const NO_EVENTS: [&str; 0] = [];

/// Returns a shop whose order 1 was paid with Stripe's charge `pi_1`.
fn paid_at(level: Level) -> Shop {
    let mut shop = Shop::at(level).and_sale(1);
    shop.order(1, S, 1);
    shop.done(Actor::Node, report(1, ProviderReport::Charges(vec![charge(&[])])));
    shop
}

fn dispute(id: &str, status: DisputeStatus, amount: i64) -> DisputeCase {
    Dispute { provider_ref: id.into(), status, amount }.into()
}

fn inquiry() -> DisputeCase {
    let due_at = Some(Millis::new(21 * DAY));
    DisputeCase { is_inquiry: true, due_at, ..dispute("dp_1", Open, 300) }
}

/// Reports all disputes of the charge, and returns the names of the events.
fn report_all(shop: &mut Shop, cases: &[DisputeCase]) -> Vec<&'static str> {
    let all = ProviderReport::Disputes { charge: charge(&[]), cases: cases.to_vec() };
    facts(&shop.ask(Actor::Node, report(1, all)))
}

/// Reports the charge with only its latest dispute, which has no due date or inquiry flag.
fn report_latest(shop: &mut Shop, case: DisputeCase) {
    let charge = Charge { dispute: Some(case.dispute), ..charge(&[]) };
    shop.done(Actor::Node, report(1, ProviderReport::Charges(vec![charge])));
}

fn recorded(shop: &Shop) -> Vec<DisputeCase> {
    shop.row(1).payment.disputes().into_iter().map(|(_, case)| case).collect()
}

#[test]
fn a_payment_lists_all_its_disputes_and_only_the_lost_ones_count_as_charged_back() {
    let mut shop = paid_at(Level::NEWEST);
    let cases = [
        dispute("dp_1", Lost, 100),
        dispute("dp_2", Won, 200),
        dispute("dp_3", Lost, 250),
        dispute("dp_4", Open, 400),
    ];
    report_all(&mut shop, &cases);
    assert_eq!(recorded(&shop), cases);
    assert_eq!(shop.row(1).payment.charged_back_in_all(), 350);
}

#[test]
fn a_dispute_publishes_one_event_when_it_opens_and_one_when_it_is_decided() {
    let mut shop = paid_at(Level::NEWEST);
    for (status, event) in [(Open, "payment.disputed"), (Won, "payment.dispute_closed")] {
        let cases = [dispute("dp_1", status, 300)];
        assert_eq!(report_all(&mut shop, &cases), [event]);
        assert_eq!(report_all(&mut shop, &cases), NO_EVENTS, "a duplicate report");
    }
}

#[test]
fn a_reviewed_dispute_inquiry_needs_another_review_only_when_it_becomes_a_chargeback() {
    let mut shop = paid_at(Level::NEWEST);
    for case in [inquiry(), dispute("dp_1", Open, 300)] {
        let cases = [case];
        report_all(&mut shop, &cases);
        assert_eq!(shop.row(1).payment.extra.review, Some(Review::Disputed), "{cases:?}");
        shop.done(SUPPORT, review());
        report_all(&mut shop, &cases);
        assert_eq!(shop.row(1).payment.extra.review, None, "a duplicate of {cases:?}");
    }
}

#[test]
fn a_dispute_inquiry_keeps_its_due_date_when_a_later_provider_report_omits_the_details() {
    let mut shop = paid_at(Level::NEWEST);
    report_all(&mut shop, &[inquiry()]);
    report_latest(&mut shop, dispute("dp_1", Open, 300));
    assert_eq!(recorded(&shop), [inquiry()]);
}

/// If the Stripe API key lacks permission to read disputes, a dispute is first reported as a
/// placeholder that has the id of its charge.
#[test]
fn a_placeholder_dispute_is_replaced_once_the_real_dispute_is_reported() {
    let mut shop = paid_at(Level::NEWEST);
    for case in [dispute("pi_1", Open, PRICE), dispute("dp_1", Open, 300)] {
        let cases = [case];
        report_all(&mut shop, &cases);
        assert_eq!(recorded(&shop), cases);
    }
}

#[test]
fn a_lost_placeholder_dispute_is_not_counted_twice_once_the_real_dispute_is_reported() {
    let mut shop = paid_at(Level::NEWEST);
    report_all(&mut shop, &[dispute("pi_1", Lost, 300)]);
    report_all(&mut shop, &[dispute("dp_1", Lost, 300)]);
    assert_eq!(shop.row(1).payment.charged_back_in_all(), 300);
}

#[test]
fn replacing_a_placeholder_with_the_real_dispute_publishes_no_second_event_and_opens_no_review() {
    let mut shop = paid_at(Level::NEWEST);
    assert_eq!(report_all(&mut shop, &[dispute("pi_1", Open, PRICE)]), ["payment.disputed"]);
    shop.done(SUPPORT, review());

    assert_eq!(report_all(&mut shop, &[dispute("dp_1", Open, 300)]), NO_EVENTS);
    assert_eq!(shop.row(1).payment.extra.review, None);
}

#[test]
fn a_second_real_dispute_is_announced_as_new_after_the_first_replaces_the_placeholder_dispute() {
    let mut shop = paid_at(Level::NEWEST);
    report_all(&mut shop, &[dispute("pi_1", Open, PRICE)]);

    let cases = [dispute("dp_1", Lost, 300), dispute("dp_2", Open, 200)];
    assert_eq!(report_all(&mut shop, &cases), ["payment.dispute_closed", "payment.disputed"]);
    assert_eq!(recorded(&shop), cases);
}

#[test]
fn below_feature_level_7_a_payment_records_only_its_latest_dispute() {
    let mut shop = paid_at(Level::SIXTH);
    for case in [dispute("dp_1", Open, 300), dispute("dp_1", Won, 300), dispute("dp_2", Open, 200)]
    {
        report_latest(&mut shop, case.clone());
        assert_eq!(recorded(&shop), [case]);
    }
}
