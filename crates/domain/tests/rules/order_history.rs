//! Properties that hold after every step of a random history of all order commands.
//!
//! Set `ORDER_HISTORIES=0..5000` to run other seeds than the default ones: see
//! docs/internals/testing.md.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use firstcome_domain::command::*;
use firstcome_domain::event::Event;
use firstcome_domain::invariant::{self, Rule};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::label::packed_at;
use firstcome_domain::order::actions::{OrderAction, Reader, possible};
use firstcome_domain::order::{Line, Order, Status};
use firstcome_domain::sale::variant;
use firstcome_domain::stock::row::{Reason, UnitState};
use firstcome_domain::stock::{Balances, Pool, PoolId};
use firstcome_domain::{Outcome, Revision, Stamp, View as _};
use firstcome_testing::history::{History, Move, coverage};
use firstcome_testing::memory::{Lookups as _, Memory, Step};
use firstcome_testing::samples;

use crate::drop_history::Drops;
use crate::explained::assert_explained;
use crate::money_history::Books;

const STEPS: usize = 200;

#[expect(clippy::disallowed_methods, reason = "it chooses the seeds, and decides nothing")]
fn seeds() -> Range<u64> {
    let given = std::env::var("ORDER_HISTORIES").unwrap_or_else(|_| "0..40".to_owned());
    let (first, end) = given.split_once("..").unwrap();
    first.parse().unwrap()..end.parse().unwrap()
}

/// Returns the entry in an order's `actions` that corresponds to a command, if any. Also returns
/// the codes with which the command may be refused for its arguments even though the action is
/// listed.
fn action_of(
    history: &History,
    order: &Order,
    Command { actor, action, .. }: &Command,
) -> Option<(OrderAction, &'static str)> {
    use OrderAction as A;
    let asks_staff =
        actor.user() == Some(order.customer) && order.needs_staff_to_cancel(history.now);
    let is_unpaid = order.status == Status::PaymentPending;
    Some(match action {
        Action::OrderCommit(_) => (A::Commit, ""),
        Action::PaymentSelect(_) if order.total > 0 => (A::Pay, "payment_in_progress"),
        Action::OrderAddressSet(_) => {
            (A::SetAddress, "country_not_served price_changed payment_in_progress invalid_field")
        }
        Action::OrderCancel(_) if asks_staff => (A::RequestCancellation, "not_cancelable"),
        Action::CancellationAsk(_) if asks_staff || packed_at(&history.memory, order).is_some() => {
            (A::RequestCancellation, "")
        }
        Action::OrderCancel(_) | Action::OrderCancelWithRestock(_) | Action::CancellationAsk(_) => {
            (A::Cancel, "")
        }
        Action::OrderWithdraw(_) | Action::WithdrawalRecord(_) => {
            (A::Withdraw, "invalid_field refund_limit_exceeded")
        }
        Action::OrderReturn(_) => (A::Return, ""),
        Action::OrderReturnLines(_) => (A::Return, "invalid_field"),
        Action::ReturnWithdraw(_) => (A::WithdrawReturn, ""),
        Action::OrderConfirm(_) => (A::Confirm, ""),
        Action::PaymentSettle(_) => (A::Settle, ""),
        Action::TransferRecord(_) if is_unpaid => {
            (A::Settle, "amount_differs refund_limit_exceeded too_many_transfers")
        }
        Action::TransferRecord(_) => (A::RecordTransfer, "amount_differs order_not_payable"),
        // Whether the order can be reinstated depends on more than the transfer.
        Action::TransferAdd(it) if it.reinstate_as.is_none() => (A::RecordTransfer, ""),
        Action::TransferReverse(_) => (
            A::ReverseTransfer,
            "invalid_field not_reversible refund_limit_exceeded too_many_transfers",
        ),
        Action::TransferWaive(_) => (A::Waive, ""),
        Action::OrderExtend(_) => (A::Extend, "invalid_field"),
        Action::OrderExchange(_) => (A::Exchange, "invalid_field sold_out units_not_due"),
        Action::OrdersPack(_) => (A::Pack, ""),
        Action::OrderUnpack(_) => (A::Unpack, ""),
        Action::OrderShip(_) if order.status == Status::Paid => (A::Ship, ""),
        Action::OrderShip(_) => (A::CorrectShipment, ""),
        Action::OrderRedirect(_) => (A::Redirect, ""),
        Action::OrderDeliver(_) => (A::Deliver, ""),
        Action::OrderHandOver(_) if order.status == Status::Paid && !order.needs_shipping() => {
            (A::Deliver, "")
        }
        Action::OrderHandOver(_) => (A::HandOver, ""),
        Action::OrderDeliverAt(_) => (A::Deliver, "invalid_field"),
        Action::OrderRefund(_) => (
            A::Refund,
            "invalid_field refund_exceeds_payment refund_limit_exceeded payment_under_review wrong_status",
        ),
        Action::ReturnReceive(_) => (A::ReceiveReturn, "invalid_field refund_limit_exceeded"),
        Action::ReturnReject(_) => (A::RejectReturn, ""),
        Action::WithdrawalDecide(_) => (A::DecideWithdrawal, "refund_limit_exceeded"),
        Action::CancellationReject(_) => (A::RejectCancellation, ""),
        Action::OrderReinstate(it) if it.extra.from_other_sale => (A::Reinstate, ""),
        Action::OrderReinstate(_) => (A::Reinstate, "sold_out units_not_due"),
        Action::OrdersAcknowledge(_) => (A::Acknowledge, ""),
        _ => return None,
    })
}

/// Returns whether a step moved available units out of a sale to supply an order.
fn takes_from_a_sale(step: &Step) -> bool {
    let mut movements = crate::shop::entry(&step.changes).into_iter().flat_map(|it| &it.movements);
    movements.any(|it| {
        it.movement.reason == Reason::Allot
            && it.movement.from == UnitState::Available
            && it.order.is_some()
            && matches!(it.pool, PoolId::Sale(_))
    })
}

/// What has been observed in a history so far.
#[derive(Default)]
struct Seen {
    accepted: BTreeSet<&'static str>,
    listed: BTreeSet<OrderAction>,
    /// Whether an order has taken units from another sale.
    has_borrowed: bool,
    drops: Drops,
    books: Books,
    /// The stock and the length of each waitlist, according to the events.
    stock: BTreeMap<PoolId, (Balances, u32)>,
}

impl Seen {
    fn run(&mut self, seed: u64) {
        let mut history = History::new(seed, Level::NEWEST);
        let events: Vec<_> = history.memory.journal().flat_map(|it| it.events.clone()).collect();
        self.read_stock(&events);
        self.drops.begin();
        self.books.begin();
        for number in 0..STEPS {
            let chosen = history.choose();
            let context = format!("in step {number} of seed {seed}: {:?}", chosen.command);
            let step = self.try_against_actions(&mut history, &chosen, &context);
            if let Outcome::Done(_) = step.outcome {
                self.accepted.insert(chosen.command.action.name());
            }
            self.has_borrowed |= takes_from_a_sale(&step);
            let Ok(violations) = invariant::check(&history.memory);
            assert_eq!(violations, [], "{context}");
            assert_explained(&history.memory, &step);
            self.read_stock(&step.events());
            self.assert_stock(&history.memory, &context);
            assert_orders_keep_their_promises(&step, &context);
            self.drops.check(&history, &chosen.command.action, &step, &context);
            self.books.check(&chosen.command.action, &step, &context);
        }
    }

    /// Applies a move. If it corresponds to an action, checks that the action was listed if and
    /// only if the command is accepted.
    fn try_against_actions(&mut self, history: &mut History, chosen: &Move, context: &str) -> Step {
        let Command { actor, action, .. } = &chosen.command;
        let memory = &history.memory;
        let order = chosen.order.and_then(|id| memory.order(id)).filter(|_| *actor != Actor::Node);
        // A due timer would change the order together with the command.
        let order = order.filter(|_| memory.next_due().is_none_or(|at| history.now < at));
        let Some((before, (kind, excuses))) =
            order.and_then(|it| Some((it.clone(), action_of(history, &it, &chosen.command)?)))
        else {
            return history.apply(&chosen.command);
        };
        let reader =
            if actor.user() == Some(before.customer) { Reader::Buyer } else { Reader::Staff };
        let stamp =
            Stamp { revision: Revision::new(memory.last().revision.get() + 1), now: history.now };
        let is_listed = possible(memory, &before, reader, *actor, stamp).contains(&kind);
        let was_packed = packed_at(memory, &before).is_some();
        let before = firstcome_domain::extension::lazy::extended(memory, &before)
            .unwrap_or_else(|| (*before).clone());
        let step = history.apply(&chosen.command);
        let after = history.memory.order(before.id).unwrap();
        let is_changed = Order { row: before.row, ..(*after).clone() } != before;
        match &step.outcome {
            Outcome::Refused(refusal) if is_listed => {
                assert!(
                    excuses.split(' ').any(|it| it == refusal.code()),
                    "{kind:?} is listed, but {refusal:?} {context}"
                );
            }
            Outcome::Done(_) if is_listed => drop(self.listed.insert(kind)),
            Outcome::Done(_) => {
                assert!(!is_changed, "{kind:?} is not listed, but was done {context}");
            }
            Outcome::Refused(_) => {}
        }
        // Check every buyer command that the storefront sends: all but a plain cancellation.
        if was_packed && reader == Reader::Buyer && !matches!(action, Action::OrderCancel(_)) {
            let kept = |it: &Order| {
                (
                    it.status,
                    it.payment.owed(),
                    it.lines.iter().map(Line::units_left).collect::<Vec<_>>(),
                )
            };
            assert_eq!(kept(&before), kept(&after), "a packed order lost something {context}");
            assert!(
                !is_changed || after.concerns().next().is_some(),
                "staff are not told {context}"
            );
        }
        step
    }

    fn read_stock(&mut self, events: &[Event]) {
        for event in events {
            if let Event::StockChanged { pool, balances, waiting } = event {
                self.stock.insert(*pool, (*balances, *waiting));
            }
        }
    }

    /// Checks that the stock computed from events matches the stock that the API shows. For a sale
    /// with variants, that is the sum over all variants.
    fn assert_stock(&self, memory: &Memory, context: &str) {
        for pool in memory.all::<Pool>() {
            let sale = if let PoolId::Sale(id) = pool.id { memory.sale(id) } else { None };
            let variants = sale.map_or_default(|it| variant::all_of(memory, &it));
            let shown = variant::total(pool, &variants);
            assert_eq!(
                self.stock[&pool.id],
                (shown.balances, shown.waiting),
                "{:?} {context}",
                pool.id
            );
        }
    }
}

/// Checks that no deadline has moved earlier, no order has gone back to a short hold, and no
/// shipping or delivery time was lost.
fn assert_orders_keep_their_promises(step: &Step, context: &str) {
    use firstcome_domain::registry::Declared as _;
    for change in &step.changes {
        let Some(now) = change.after.as_ref().and_then(Order::from_any) else { continue };
        let is_open = now.status == Status::PaymentPending || now.status.is_sold();
        assert!(
            !is_open || now.bound().is_some() != now.is_uncommitted(),
            "when it became binding {context}"
        );
        assert!(
            now.extra.full_pay_by.is_none() || now.awaits_commitment(),
            "a short hold goes on {context}"
        );
        assert!(
            !now.has_open_cancellation() || now.status == Status::Paid,
            "a request is left open {context}"
        );
        let Some(before) = change.before.as_ref().and_then(Order::from_any) else { continue };
        // While an order is only waiting for a provider's response before it ends, `pay_by` is the
        // timeout for that response rather than a payment deadline, so it may move earlier.
        let has_timeout = |it: &Order| {
            it.payment.extra.external.as_ref().is_some_and(|it| it.ending.is_some())
                || (it.pay_by.is_some() && it.extra.final_lookup_until == it.pay_by)
        };
        assert!(
            before.pay_by <= now.pay_by || has_timeout(before) || has_timeout(now),
            "the deadline moved earlier {context}"
        );
        assert!(before.extra.full_pay_by.is_some() || now.extra.full_pay_by.is_none(), "{context}");
        for time in [Order::shipped_at, Order::delivered_at] {
            assert!(
                time(before).is_none_or(|it| time(now) == Some(it)),
                "a time is lost {context}"
            );
        }
    }
}

/// This needs more than 5 CPU seconds, because the rarest commands are accepted once in thousands of steps.
#[test]
fn random_order_histories_keep_the_invariants_and_match_the_offered_actions_and_the_events() {
    let mut seen = Seen::default();
    for seed in seeds() {
        seen.run(seed);
    }
    let issued = samples::all_actions().into_iter().filter(coverage::is_issued).map(|it| it.name());
    let unaccepted: BTreeSet<_> = issued.filter(|name| !seen.accepted.contains(name)).collect();
    assert_eq!(unaccepted, BTreeSet::new(), "no history got these commands accepted");
    let unlisted: Vec<_> = OrderAction::ALL.iter().filter(|it| !seen.listed.contains(it)).collect();
    assert!(unlisted.is_empty(), "no history used {unlisted:?}");
    assert!(seen.has_borrowed, "no order took units from another sale");
    seen.drops.assert_all_met();
    seen.books.assert_all_met();
}

/// At feature level 5, recording a bank transfer for a free reservation also records a capture of
/// 0, which violates invariant S13.
#[test]
fn random_histories_at_feature_level_5_reproduce_its_known_bug_of_a_zero_amount_payment() {
    let breaks_s13 = |seed| {
        let mut history = History::new(seed, Level::FIFTH);
        for _ in 0..STEPS {
            let chosen = history.choose();
            history.apply(&chosen.command);
        }
        let Ok(violations) = invariant::check(&history.memory);
        violations.iter().any(|it| it.rule == Rule::S13)
    };
    assert!((0..200).any(breaks_s13));
}
