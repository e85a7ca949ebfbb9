//! Properties that hold for every history, tested on 256 random ones by default. Set
//! `PROPTEST_CASES` to run more, and `PROPTEST_RNG_SEED` to run others. Rule numbers refer to
//! docs/internals/rules.md.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use firstcome_domain::command::*;
use firstcome_domain::event::Event;
use firstcome_domain::invariant::check;
use firstcome_domain::journal::Journal;
use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::{IndexKind, TableId};
use firstcome_domain::kernel::version::{Level, Versioned as _};
use firstcome_domain::order::{Line, Order, Source, Status};
use firstcome_domain::payment::facts::RefundStatus;
use firstcome_domain::payment::refunds;
use firstcome_domain::registry::{INDEXES, TABLES, visit_kind};
use firstcome_domain::stock::{PoolId, Usage};
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::wishlist::WishlistItem;
use firstcome_domain::{
    Actor, Answer, Millis, OrderId, Outcome, Refusal, Stamp, View as _, decide, early_refusal,
};
use firstcome_testing::memory::{Lookups as _, Memory};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};

use crate::commands::Json;
use crate::history::*;
use crate::model::{Model, Summary};
use crate::registry::RowsOf;
use crate::shop::*;
use crate::told::Witness;

pub(crate) type Verdict = Result<(), TestCaseError>;

/// 256 cases, or `PROPTEST_CASES`. A failing history is printed, not kept in a file.
pub(crate) fn config() -> Config {
    let config = Config::default();
    let rng_seed =
        if config.rng_seed == RngSeed::Random { RngSeed::Fixed(31) } else { config.rng_seed };
    Config { failure_persistence: None, rng_seed, ..config }
}

/// Runs a property over random histories of all levels.
fn try_histories(property: impl Fn(&[Step]) -> Verdict) {
    try_each(steps(), &property);
    let config = Config { cases: config().cases / 4, ..config() };
    TestRunner::new(config.clone()).run(&level_2_steps(), |steps| property(&steps)).unwrap();
    TestRunner::new(config.clone()).run(&level_3_steps(), |steps| property(&steps)).unwrap();
    TestRunner::new(config).run(&level_4_steps(), |steps| property(&steps)).unwrap();
}

pub(crate) fn try_each(
    steps: impl Strategy<Value = Vec<Step>>,
    property: impl Fn(&[Step]) -> Verdict,
) {
    let mut runner = TestRunner::new(config());
    runner.run(&steps, |steps| property(&steps)).unwrap();
}

/// Returns whether the sender was refused regardless of the command: their session is closed, or
/// they are blocked.
fn is_kept_out(outcome: &Outcome) -> bool {
    let closed = Refusal::SessionClosed;
    let blocked = Refusal::UserBlocked;
    [closed, blocked].map(Outcome::Refused).contains(outcome)
}

/// Returns whether a refusal is not stored for replay, because it depends on who sends the command
/// or how often, which may differ on a retry.
fn is_forgotten(outcome: &Outcome) -> bool {
    let Outcome::Refused(refusal) = outcome else { return false };
    is_kept_out(outcome)
        || matches!(
            refusal,
            Refusal::FeatureUnavailable { .. }
                | Refusal::SessionReuse
                | Refusal::LoginRefused
                | Refusal::LoginThrottled { .. }
                | Refusal::CodeInvalid
                | Refusal::CodeTooSoon { .. }
                | Refusal::CodeTooMany { .. }
                | Refusal::EmailUnverified
        )
}

fn sound(memory: &Memory) -> Verdict {
    let Ok(violations) = check(memory);
    prop_assert_eq!(violations, []);
    Ok(())
}

/// Rule P1.
#[test]
fn replaying_the_same_commands_gives_the_same_decisions_and_state() {
    try_histories(|steps| {
        let first = Run::of(steps);
        let mut second = Memory::new();
        for entry in &first.entries {
            let decision = second.step(&entry.command, entry.now);
            prop_assert_eq!(&decision, &entry.decision);
        }
        prop_assert_eq!(second, first.memory);
        Ok(())
    });
}

/// Rule P2.
#[test]
fn a_command_repeated_with_the_same_idempotency_key_gets_the_first_outcome() {
    try_histories(|steps| {
        let mut run = Run::new();
        for (place, step) in steps.iter().enumerate() {
            // Each command gets its own idempotency key, so only its duplicate can match its
            // receipt.
            let mut command = run.command(step);
            run.now += step.wait_ms;
            let step_is_keyed = command.actor != Actor::Node;
            if step_is_keyed {
                command.receipt = Some(key(u8::try_from(place + 100).unwrap(), 0));
            }
            let first = run.propose(command.clone()).clone();
            let copy = run.propose(command).clone();
            // Every wrong code counts as an attempt, so a duplicate with a wrong code does change
            // rows.
            let is_wrong = copy.outcome == Outcome::Refused(Refusal::CodeInvalid);
            prop_assert!(copy.changes.is_empty() || is_wrong, "the copy of {:?} acted", step);
            // The duplicate must get the stored outcome, whatever the current state. There are
            // three exceptions: the first command was refused before the rules ran, its refusal is
            // not stored, or it locked out its own sender.
            let is_denied = first.outcome == Outcome::Refused(Refusal::PermissionDenied)
                && !matches!(run.entries.last().unwrap().command.action, Action::SessionIssue(_));
            let is_out = !is_kept_out(&first.outcome) && is_kept_out(&copy.outcome);
            let is_keyed = step_is_keyed && !is_denied && !is_forgotten(&first.outcome) && !is_out;
            prop_assert_eq!(copy.replayed, is_keyed, "the copy of {:?} was decided anew", step);
            if copy.replayed {
                prop_assert_eq!((copy.outcome, copy.decided), (first.outcome, first.decided));
            }
        }
        Ok(())
    });
}

/// Rule P3.
#[test]
fn a_state_rebuilt_from_changes_at_any_point_makes_the_same_decisions() {
    let mut runner = TestRunner::new(config());
    let cut = any::<prop::sample::Index>();
    let property = |(steps, cut): (Vec<Step>, prop::sample::Index)| {
        let whole = Run::of(&steps);
        let cut = cut.index(whole.entries.len());
        // Rebuild the state at index `cut` from the row changes alone, as another node would
        // receive it.
        let mut restored = Memory::new();
        for (place, entry) in whole.entries.iter().enumerate() {
            if place < cut {
                let revision = firstcome_domain::Revision::new(u64::try_from(place).unwrap() + 1);
                restored.apply(Stamp { revision, now: entry.now }, &entry.decision.changes);
            } else {
                let decision = restored.step(&entry.command, entry.now);
                prop_assert_eq!(&decision, &entry.decision);
            }
        }
        prop_assert_eq!(restored, whole.memory);
        Ok(())
    };
    runner
        .run(
            &(prop_oneof![steps(), level_2_steps(), level_3_steps(), level_4_steps()], cut),
            property,
        )
        .unwrap();
}

/// Rules P4 and S7.
#[test]
fn invariants_hold_after_every_command() {
    let met: RefCell<BTreeMap<&str, u32>> = RefCell::default();
    try_histories(|steps| {
        let mut run = Run::new();
        let mut seen: BTreeMap<OrderId, Status> = BTreeMap::new();
        for step in steps {
            let decision = run.step(step).clone();
            *met.borrow_mut().entry(code(&decision)).or_default() += 1;
            sound(&run.memory)?;
            if !decision.replayed {
                no_undersell(&run.memory, &decision.outcome, run.entries.last().unwrap())?;
            }
            for order in run.memory.orders() {
                let before = seen.insert(order.id, order.status);
                let stays =
                    before.is_none_or(|before| !before.is_terminal() || before == order.status);
                let is_reopened = before == Some(Status::Confirmed)
                    && matches!(
                        run.entries.last().unwrap().command.action,
                        Action::WithdrawalDecide(_)
                    );
                prop_assert!(stays || is_reopened, "{} left a terminal status", order.id);
            }
        }
        Ok(())
    });
    enough(
        &met.into_inner(),
        &[
            ("session_closed", 20),
            ("user_blocked", 10),
            ("session_reuse", 1),
            ("login_refused", 20),
            ("code_invalid", 20),
            ("code_too_soon", 5),
            ("email_unverified", 20),
            ("email_taken", 1),
            ("admin_exists", 1),
            ("version_mismatch", 5),
            ("id_in_use", 1),
        ],
    );
}

/// Checks rule S7: a buyer who got `sold_out` wanted more than was available, or a waitlist entry
/// has priority. Checks rule S5: a buyer who got units is within the purchase limit.
fn no_undersell(memory: &Memory, outcome: &Outcome, entry: &Entry) -> Verdict {
    let Action::OrderCreate(ask) = &entry.command.action else { return Ok(()) };
    match outcome {
        Outcome::Refused(Refusal::SoldOut { pool, .. }) => {
            let lines = ask.lines.iter().filter(|line| line.target == *pool);
            let wanted: u64 = lines.map(|line| u64::from(line.quantity)).sum();
            let available = memory.pool(*pool).unwrap().balances.available;
            let mut line = memory.all::<WaitlistEntry>().filter(|entry| entry.is_waiting());
            let fits = |entry: &WaitlistEntry| {
                entry.pool == *pool && u64::from(entry.quantity) <= available
            };
            prop_assert!(available < wanted || line.any(fits));
        }
        Outcome::Done(_) => {
            // Check only this buyer and this order's sales. Other purchases may have been made
            // before the limit was lowered.
            let is_new = |it: &&Usage| {
                Some(it.customer) == entry.command.actor.user()
                    && ask.lines.iter().any(|line| line.target == PoolId::Sale(it.sale))
            };
            for usage in memory.usages().filter(is_new) {
                let limit = memory.sale(usage.sale).unwrap().per_customer_limit;
                prop_assert!(usage.used <= u64::from(limit));
            }
        }
        Outcome::Refused(_) => {}
    }
    Ok(())
}

/// Rule P5.
#[test]
fn after_any_command_sequence_every_available_unit_can_still_be_bought() {
    let sold = RefCell::new(0u64);
    try_histories(|steps| {
        let mut run = Run::of(steps);
        // After any history: let every hold expire, resume selling, and send a crowd of buyers.
        run.now += MINUTE * 20;
        let offer = run.set_status(false);
        run.propose(Command::new(STAFF, offer));
        run.propose(Command::new(STAFF, resume(SALE)));
        for pool in [S, P] {
            let free = run.memory.pool(pool).unwrap().balances.available;
            let open = pool == P || !run.memory.sale(SALE).unwrap().closed;
            let mut won = 0;
            for buyer in 0..60 {
                let id = 1_000 + buyer + if pool == P { 100 } else { 0 };
                let action = order_of(id, &[(pool, 1)]);
                let command = Command::new(customer(id), action);
                won += u64::from(code(run.propose(command)) == "done");
            }
            prop_assert_eq!(won, if open { free } else { 0 });
            *sold.borrow_mut() += won;
            let left = run.memory.pool(pool).unwrap().balances.available;
            prop_assert_eq!(left, 0, "{:?} is left with units that nobody can have", pool);
        }
        sound(&run.memory)
    });
    assert!(sold.into_inner() > 256, "the crowd must find units");
}

/// Converts an order to the summary that is compared with the model's.
fn summary(order: &Order) -> Result<Summary, TestCaseError> {
    let listed = refunds::listed(order);
    let mut kept = 0;
    for (position, capture) in (0..).zip(&order.payment.captures) {
        let refunds = listed.iter().filter(|it| it.capture == position);
        let back = refunds.filter(|it| it.status != RefundStatus::Failed).map(|it| it.amount);
        let back: i64 = back.sum();
        prop_assert!(back <= capture.amount, "more goes back than was captured: {order:?}");
        kept += capture.amount - back;
    }
    let sold = |line: &Line| if order.status.is_sold() { line.units_left().into() } else { 0 };
    let status = order.status;
    let due = order.due_at.map(Millis::get);
    Ok(Summary { status, due, sold: order.lines.iter().map(sold).collect(), kept })
}

/// Compares the rules with the model after every step. Returns how often each outcome code, event,
/// status and source occurred.
fn compare_with_the_model(steps: impl Strategy<Value = Vec<Step>>) -> BTreeMap<&'static str, u32> {
    let met: RefCell<BTreeMap<&str, u32>> = RefCell::default();
    let count = |what: &'static str| *met.borrow_mut().entry(what).or_default() += 1;
    try_each(steps, |steps| {
        let mut run = Run::new();
        let mut model = Model::default();
        for entry in &run.entries {
            model.decide(&entry.command, entry.now.get(), [].into());
        }
        for step in steps {
            let decision = run.step(step).clone();
            let command = run.entries.last().unwrap().command.clone();
            let promoted = decision.events().into_iter().filter_map(|event| match event {
                Event::OrderCreated { order, source: Source::Waitlist, .. } => Some(order),
                _ => None,
            });
            let expected = model.decide(&command, run.now, promoted.collect());
            prop_assert_eq!(code(&decision), expected, "{:?}", command);
            for pool in POOLS {
                let row = run.memory.pool(pool).unwrap();
                let balances = row.balances;
                let counted = [balances.available, balances.held, balances.sold, balances.scrapped];
                prop_assert_eq!(counted, model.balances(pool), "{:?} after {:?}", pool, command);
                prop_assert_eq!(usize::try_from(row.waiting).unwrap(), model.waiting(pool));
            }
            let summaries = run.memory.orders().map(|order| Ok((order.id, summary(order)?)));
            let summaries = summaries.collect::<Result<BTreeMap<_, _>, TestCaseError>>()?;
            prop_assert_eq!(summaries, model.summaries(), "after {:?}", command);
            let wished = run.memory.all::<WishlistItem>().count();
            prop_assert_eq!(wished, model.wished(), "after {:?}", command);
            count(expected);
            facts(&decision).into_iter().for_each(count);
            if decision.replayed {
                count("replayed");
            }
        }
        for order in run.memory.orders() {
            count(order.status.as_str());
            order.extra.withdrawals.iter().for_each(|it| count(it.effect.as_str()));
            for (is_met, what) in [
                (order.source == Source::Wishlist, "bought_wishes"),
                (order.source == Source::Waitlist, "promoted"),
                (order.total == 0, "free"),
                (order.extra.is_reopened, "reopened"),
                (order.payment.extra.difference != 0, "other_amount"),
                (
                    order.lines.iter().map(Line::units_left).min() == Some(0)
                        && !order.status.is_terminal(),
                    "lost_a_line",
                ),
                (order.payment.extra.refunds.len() > 1, "several_refunds"),
                (!order.status.is_sold() && refunds::refundable(order) > 0, "ended_with_a_rest"),
            ] {
                if is_met {
                    count(what);
                }
            }
        }
        sound(&run.memory)
    });
    met.into_inner()
}

/// Rule P6.
#[test]
fn refunds_and_stock_under_random_order_corrections_agree_with_a_naive_model() {
    enough(
        &compare_with_the_model(level_2_steps()),
        &[
            ("feature_unavailable", 100),
            ("refund_exceeds_payment", 50),
            ("refund_limit_exceeded", 10),
            ("address_required", 1),
            ("already_reinstated", 3),
            ("order.units_refunded", 20),
            ("order.address_changed", 50),
            ("order.tracking_changed", 20),
            ("order.return_rejected", 5),
            ("order.return_withdrawn", 5),
            ("order.reinstated", 20),
            ("returned", 10),
            ("confirmed", 10),
            ("promoted", 5),
            ("free", 10),
            ("lost_a_line", 10),
            ("several_refunds", 20),
            ("ended_with_a_rest", 5),
        ],
    );
}

#[test]
fn random_sale_edits_cancellations_and_partial_refunds_agree_with_a_naive_model() {
    enough(
        &compare_with_the_model(level_3_steps()),
        &[
            ("feature_unavailable", 100),
            ("sale.updated", 200),
            ("sale_open", 50),
            ("sale.called_off", 20),
            ("waitlist.lowered", 10),
            ("not_waiting", 10),
            ("not_cancelable", 50),
            ("order.ships_from_changed", 10),
            ("order.units_refunded", 20),
            ("returned", 10),
            ("promoted", 50),
        ],
    );
}

#[test]
fn random_sequences_of_orders_and_transfers_and_withdrawals_agree_with_a_naive_model() {
    enough(
        &compare_with_the_model(level_4_steps()),
        &[
            ("feature_unavailable", 100),
            ("amount_differs", 20),
            ("other_amount", 20),
            ("withdrawal_off", 20),
            ("nothing_to_withdraw", 20),
            ("withdrawal_open", 5),
            ("refunded", 20),
            ("with_staff", 20),
            ("order.withdrawal_decided", 20),
            ("order.return_requested", 50),
            ("order.label_outdated", 2),
            ("reopened", 1),
            ("sale.called_off", 5),
        ],
    );
}

/// Rule N1.
#[test]
fn a_buyer_is_notified_of_every_change_that_affects_them() {
    let met: RefCell<BTreeMap<&str, u32>> = RefCell::default();
    try_each(prop_oneof![2 => level_3_steps(), 1 => level_4_steps()], |steps| {
        let mut run = Run::new();
        let mut witness = Witness::default();
        for step in steps {
            let before = run.memory.clone();
            run.step(step);
            witness.see(&before, &run.memory, run.entries.last().unwrap().command.actor)?;
        }
        for (what, times) in &witness.met {
            *met.borrow_mut().entry(what).or_default() += times;
        }
        witness.close(&run.memory)
    });
    let wanted = [("terms", 100), ("turn", 50), ("place", 20), ("units", 200), ("date", 10)];
    enough(&met.into_inner(), &wanted);
}

/// Rule P7.
///
/// The test relies on `encode` to panic if a level 2 field is set in a value encoded as version 1.
#[test]
fn a_cluster_at_feature_level_1_never_stores_a_field_of_level_2() {
    let encoded = RefCell::new(0);
    try_each(level_2_steps(), |steps| {
        let before = |step: &&Step| !matches!(step.operation, Operation::Raise { .. });
        let mut run = Run::new();
        for step in steps.iter().filter(before) {
            let outcome = run.step(step).outcome.clone();
            outcome.encode(1, Json);
        }
        prop_assert_eq!(run.memory.level(), Level::FIRST);
        let orders = run.memory.orders().map(|row| row.encode(1, Json));
        let entries = run.memory.all::<WaitlistEntry>().map(|row| row.encode(1, Json));
        let journal = run.memory.journal().map(|row| row.encode(1, Json));
        *encoded.borrow_mut() += orders.chain(entries).chain(journal).count();
        Ok(())
    });
    assert!(encoded.into_inner() > 1_000);
}

#[test]
fn decisions_on_random_commands_agree_with_a_naive_model() {
    enough(
        &compare_with_the_model(shop_steps()),
        &[
            ("sold_out", 100),
            ("replayed", 50),
            ("idempotency_key_reused", 5),
            ("already_holding", 20),
            ("limit_reached", 10),
            ("sale_closed", 20),
            ("sale_not_open", 10),
            ("not_enough_units", 20),
            ("expired", 100),
            ("canceled", 20),
            ("payment_failed", 20),
            ("returned", 2),
            ("wishlist_empty", 10),
            ("bought_wishes", 5),
            ("promoted", 5),
            ("already_waiting", 1),
            ("not_sold_out", 20),
        ],
    );
}

/// Asserts that each case in `wanted` occurred often enough. A run that never reached a case proves
/// nothing about it.
pub(crate) fn enough(met: &BTreeMap<&str, u32>, wanted: &[(&str, u32)]) {
    for (what, at_least) in wanted {
        let times = met.get(what).copied().unwrap_or(0);
        assert!(times >= *at_least, "{what} was met {times} times: {met:?}");
    }
}

#[test]
fn an_order_refused_by_the_precheck_gets_the_same_refusal_from_the_full_rules() {
    let refused = RefCell::new(0u32);
    try_histories(|steps| {
        let mut run = Run::of(steps);
        for step in steps.iter().filter(|step| matches!(step.operation, Operation::Order { .. })) {
            let command = run.command(step);
            let now = Millis::new(run.now);
            run.memory.step(&Command::by_node(Action::Tick(Tick)), now);
            if let Some(early) = early_refusal(&run.memory, &command, now, None) {
                let revision = firstcome_domain::Revision::new(10_000);
                let decision = decide(&run.memory, &command, Stamp { revision, now });
                let Answer::Decided(outcome) = decision.answer else { panic!("{command:?}") };
                // The rules refuse a blocked user or a closed session first, with a different code.
                if !is_kept_out(&outcome) {
                    prop_assert_eq!(outcome, Outcome::Refused(early));
                    *refused.borrow_mut() += 1;
                }
            }
        }
        Ok(())
    });
    assert!(refused.into_inner() > 100);
}

#[test]
fn log_time_never_goes_back() {
    let mut runner = TestRunner::new(config());
    let clocks = prop::collection::vec(0..10 * MINUTE, 1..30);
    let property = |(steps, clocks): (Vec<Step>, Vec<i64>)| {
        let mut run = Run::new();
        let mut last = Stamp::default();
        for (step, clock) in steps.iter().zip(clocks.iter().cycle()) {
            let mut command = run.command(step);
            command.receipt = None;
            run.now = *clock;
            let decided = run.propose(command).decided;
            prop_assert!(last.now <= decided.now && last.revision < decided.revision);
            last = decided;
        }
        let mut entries = run.memory.journal().map(|entry| entry.stamp.now);
        let mut before = Millis::new(0);
        prop_assert!(entries.all(|now| std::mem::replace(&mut before, now) <= now));
        sound(&run.memory)
    };
    runner.run(&(steps(), clocks), property).unwrap();
}

#[test]
fn a_decision_writes_each_row_once_and_numbers_its_ledger_entries_consecutively() {
    try_histories(|steps| {
        for entry in Run::of(steps).entries {
            let changes = &entry.decision.changes;
            let mut keys: Vec<_> =
                changes.iter().map(|change| (change.table, change.key)).collect();
            let ledger = crate::shop::entry(changes).into_iter().flat_map(Journal::ledger);
            let mut offsets = ledger.map(|row| row.key.offset);
            let written = keys.len();
            keys.sort();
            keys.dedup();
            prop_assert_eq!(keys.len(), written);
            prop_assert!(offsets.by_ref().zip(0..).all(|(offset, place)| offset == place));
        }
        Ok(())
    });
}

/// Storage requires each new key of an appended index to sort after all earlier keys with the same
/// term, even deleted ones.
#[test]
fn indexes_match_the_table_rows_after_every_command() {
    try_histories(|steps| {
        let mut run = Run::new();
        let mut ever: BTreeMap<TableId, BTreeSet<Key>> = BTreeMap::new();
        let mut last: BTreeMap<TableId, BTreeSet<Key>> = BTreeMap::new();
        // After eight days, retention has rows to delete.
        let late = Step { wait_ms: 8 * DAY, operation: Operation::Tick, ..steps[0].clone() };
        for step in steps.iter().chain([&late]) {
            run.step(step);
            let tables = TABLES.iter().map(|table| table.table);
            let rows = tables.flat_map(|table| visit_kind(table, RowsOf(&run.memory)).unwrap());
            let entries = rows.flat_map(|row| row.index_rows());
            let expected: BTreeSet<_> = entries.map(|entry| (entry.table, entry.key)).collect();
            let found: Vec<_> = run.memory.index_rows().collect();
            prop_assert!(found.iter().eq(&expected), "after {:?}", step);
            for index in INDEXES {
                let IndexKind::Appended { term_bytes } = index.kind else { continue };
                let now = found.iter().filter(|(table, _)| *table == index.table);
                let now: BTreeSet<Key> = now.map(|(_, key)| *key).collect();
                let before = last.insert(index.table, now.clone()).unwrap_or_default();
                let ever = ever.entry(index.table).or_default();
                for new in now.difference(&before) {
                    let term = &new.as_slice()[..term_bytes];
                    let mut same = ever.iter().filter(|key| key.as_slice().starts_with(term));
                    prop_assert!(same.all(|key| key < new), "{} is not appended", index.name);
                }
                ever.extend(now);
            }
        }
        Ok(())
    });
}
