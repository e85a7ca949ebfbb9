//! Reconciliation reports, which compare our payments with a provider's transactions.

use firstcome_domain::command::*;
use firstcome_domain::outcome::Done;
use firstcome_domain::payment::Provider;
use firstcome_domain::reconciliation::row::FINDINGS_MAX;
use firstcome_domain::reconciliation::{Difference, Finding, Reconciliation};
use firstcome_domain::{Actor, Millis};

use crate::shop::*;

fn row(done: Done) -> Reconciliation {
    let Done::Reconciliation(row) = done else { panic!("{done:?}") };
    (*row).clone()
}

#[test]
fn a_reconciliation_request_is_completed_only_by_a_run_that_started_after_the_request() {
    let mut shop = Shop::with_sale(1);
    shop.now = DAY + 5;
    let asked = row(shop.done(ADMIN, reconcile(1)));
    assert_eq!((asked.wanted_at, &asked.report), (Some(Millis::new(DAY + 5)), &None));
    let early = row(shop.done(Actor::Node, reconciled(1, DAY + 4)));
    assert!(early.wanted_at.is_some() && early.report.is_some());
    assert_eq!(row(shop.done(Actor::Node, reconciled(1, DAY + 5))).wanted_at, None);
    assert_eq!(shop.memory.all::<Reconciliation>().count(), 1);
}

#[test]
fn a_reconciliation_request_from_a_non_admin_or_for_a_future_day_is_refused() {
    let mut shop = Shop::with_sale(1);
    for actor in [customer(1), SUPPORT, STAFF] {
        assert_eq!(shop.code(actor, reconcile(0)), "permission_denied");
    }
    assert_eq!(shop.code(ADMIN, reconciled(0, 0)), "permission_denied");
    assert_eq!(shop.code(ADMIN, reconcile(1)), "invalid_field");
    let sandbox = ReconciliationRequest { day: 0, provider: Provider::Sandbox };
    assert_eq!(shop.code(ADMIN, Action::ReconciliationRequest(sandbox)), "invalid_field");
}

#[test]
fn a_report_with_too_many_findings_or_an_overlong_reference_is_refused() {
    let mut shop = Shop::with_sale(1);
    let with = |count: usize, provider_ref: &str| {
        let Action::ReconciliationReport(mut ask) = reconciled(0, 0) else { panic!("a report") };
        let finding = Finding {
            difference: Difference::UnknownOrder,
            provider_ref: provider_ref.to_owned(),
            payment: oid(1).payment(),
            there: None,
        };
        ask.report.findings = vec![finding; count];
        Action::ReconciliationReport(ask)
    };
    shop.done(Actor::Node, with(FINDINGS_MAX, &"x".repeat(200)));
    assert_eq!(shop.code(Actor::Node, with(FINDINGS_MAX + 1, "x")), "invalid_field");
    assert_eq!(shop.code(Actor::Node, with(1, &"x".repeat(201))), "invalid_field");
}
