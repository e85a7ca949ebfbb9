//! Property tests for feature level 4: calling off a sale accounts for every paid unit, and all
//! records of money agree with each other.

use std::cell::RefCell;
use std::collections::BTreeMap;

use firstcome_domain::command::*;
use firstcome_domain::effect::{Effect, Mail, Notice, Work};
use firstcome_domain::mailing::{Content, Mailing};
use firstcome_domain::order::row::Concern;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::refunds::refundable;
use firstcome_domain::revenue::{Revenue, Transaction};
use firstcome_domain::stock::PoolId;
use firstcome_domain::user::User;
use firstcome_domain::{Millis, UserId, View as _};
use firstcome_testing::memory::{Lookups as _, Memory};
use proptest::prelude::*;

use crate::explained::assert_explained;
use crate::history::{Operation, Run, Step, level_4_steps};
use crate::mixed::Mixed;
use crate::properties::{enough, try_each};
use crate::shop::*;
use crate::told::finish_mailings;

/// Returns what happened to a paid order's units of `sale` when the sale was called off, or `None`
/// if they are not accounted for.
fn fate(before: &Order, after: &Order, sale: PoolId) -> Option<&'static str> {
    let position = before.lines.iter().position(|line| line.pool == sale)?;
    let old = &before.lines[position];
    let new = &after.lines[position];
    let price = old.unit_price.amount * i64::from(old.units_left());
    if new.units_left() == 0 || !after.status.is_sold() {
        let is_mixed = before.status != Status::Paid;
        (refundable(after) <= (refundable(before) - price).max(0)).then_some(if is_mixed {
            "refunded beside a parcel"
        } else {
            "refunded"
        })
    } else if !new.extra.no_shipping && after.status != Status::Paid {
        Some("shipped")
    } else {
        after.concerns().any(|it| it == Concern::CalledOff).then_some("listed")
    }
}

/// Checks whether a mail about the sale's call-off is queued for the customer.
fn is_told(memory: &Memory, customer: UserId, sale: PoolId) -> bool {
    memory.all::<Effect>().any(|effect| {
        let Work::Mail(Mail::Notice { user, notice: Notice::Mailing(mail) }) = effect.work else {
            return false;
        };
        let mailing = memory.get::<Mailing>(mail.mailing).unwrap();
        (user, mailing.target) == (customer, sale)
            && matches!(mailing.content, Content::CalledOff(_))
    })
}

/// Rule N2 of docs/internals/rules.md. After every fifth step, the test calls off each sale in a
/// copy of the state.
#[test]
fn calling_off_a_sale_accounts_for_every_paid_order_and_notifies_its_buyer() {
    let met: RefCell<BTreeMap<&str, u32>> = RefCell::default();
    try_each(level_4_steps(), |steps| {
        let mut run = Run::new();
        for (count, step) in steps.iter().enumerate() {
            run.step(step);
            if count % 5 > 0 || run.memory.level() < Level::FOURTH {
                continue;
            }
            let mut memory = run.memory.clone();
            let sale = S;
            let command = |actor, action| Command::new(actor, action);
            memory.step(&command(Actor::Node, Action::Tick(Tick)), Millis::new(run.now));
            let before = memory.clone();
            if code(&memory.step(&command(ADMIN, call_off(SALE)), Millis::new(run.now))) != "done" {
                continue;
            }
            finish_mailings(&mut memory);
            let has_units = |it: &&Order| {
                it.lines.iter().any(|line| line.pool == sale && line.units_left() > 0)
            };
            for order in before.orders().filter(|it| it.status.is_sold()).filter(has_units) {
                let after = memory.order(order.id).unwrap();
                let fate = fate(order, &after, sale);
                prop_assert!(fate.is_some(), "the call-off has missed {after:?}");
                *met.borrow_mut().entry(fate.unwrap()).or_default() += 1;
                let has_account =
                    memory.get::<User>(order.customer).is_some_and(|it| it.account.is_some());
                prop_assert!(
                    !has_account || is_told(&memory, order.customer, sale),
                    "nobody tells {after:?}"
                );
            }
        }
        Ok(())
    });
    let wanted =
        [("refunded", 50), ("refunded beside a parcel", 50), ("shipped", 50), ("listed", 10)];
    enough(&met.into_inner(), &wanted);
}

/// Rule P8. The tests against the naive model verify the amounts that the orders keep.
#[test]
fn transactions_add_up_to_the_revenue_of_each_day() {
    let met: RefCell<BTreeMap<&str, u32>> = RefCell::default();
    try_each(level_4_steps(), |steps| {
        let mut run = Run::new();
        let mut raised_at = Millis::new(0);
        for step in steps {
            run.step(step);
            if matches!(step, Step { operation: Operation::Mixed(Mixed::Raise), .. }) {
                raised_at = Millis::new(run.now);
            }
        }
        let earlier = run.memory.orders().flat_map(|order| Transaction::rebuilt(order, raised_at));
        let all: Vec<_> = earlier.chain(run.memory.all::<Transaction>().cloned()).collect();
        let mut days: BTreeMap<i64, i64> = BTreeMap::new();
        for transaction in &all {
            *days.entry(transaction.at.get() / DAY).or_default() += transaction.amount;
            *met.borrow_mut().entry(transaction.kind.as_str()).or_default() += 1;
        }
        for revenue in run.memory.all::<Revenue>() {
            let sums = revenue.sums.iter().map(|(.., sums)| sums.paid - sums.refunded);
            *days.entry(revenue.from.get() / DAY).or_default() -= sums.sum::<i64>();
        }
        prop_assert!(days.values().all(|difference| *difference == 0), "{days:?} of {all:#?}");
        for order in run.memory.orders() {
            let moved: i64 = all.iter().filter(|it| it.order == order.id).map(|it| it.amount).sum();
            prop_assert_eq!(moved, refundable(order), "{:?}", order);
        }
        Ok(())
    });
    enough(&met.into_inner(), &[("payment", 500), ("refund", 500)]);
}

#[test]
fn every_order_change_in_a_random_history_is_accounted_for_by_an_event() {
    try_each(level_4_steps(), |steps| {
        let mut run = Run::new();
        for step in steps {
            let decision = run.step(step).clone();
            assert_explained(&run.memory, &decision);
            if run.memory.level() == Level::FOURTH {
                run.memory.step(&Command::new(ADMIN, raise_to(5)), Millis::new(run.now));
            }
        }
        assert_eq!(run.memory.level(), Level::FIFTH);
        Ok(())
    });
}
