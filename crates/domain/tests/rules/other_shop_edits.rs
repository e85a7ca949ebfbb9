//! Random histories in which the other shop's orders change arbitrarily, and its responses may be stale.

use std::cell::RefCell;
use std::collections::BTreeMap;

use firstcome_domain::command::*;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::link::{ExternalOrderState, LinkCall, LinkState, Phase};
use firstcome_domain::payment::mismatch::stays_open_for_transfer;
use firstcome_domain::settings::row::SettingsExtra;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Actor, OrderId, Outcome};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::TestRunner;

use crate::properties::{config, enough};
use crate::shop::*;

const UNITS: u64 = 3;

#[derive(Clone, Copy, Debug)]
enum Move {
    Order,
    Click,
    Cancel,
    Readdress,
    StaffCancel,
    Reinstate,
    Wait(i64),
    /// The order's links are read again.
    Look,
    /// The external shop gets the order's next request, and the leader gets the response.
    Call,
    /// The response shows the order as it was before its last change.
    CallStale,
    /// An old response arrives again.
    Echo(usize),
    /// Somebody sets the state of one of the order's links in the external shop, from any state.
    Set(LinkState, usize),
    /// Somebody sets the external order's total to our total times this factor.
    Edit(i64, usize),
}

/// An order in the external shop. As in the real integration, an order that is flagged there is
/// still reported as paid.
#[derive(Clone, Copy, Debug)]
struct Theirs {
    state: LinkState,
    total: i64,
}

struct Pair {
    shop: Shop,
    orders: u128,
    /// The current and the previous state of each external order, by original order id and link.
    there: BTreeMap<(OrderId, u32), (Theirs, Theirs)>,
    responses: Vec<LinkReport>,
}

/// Returns the order id under which the external shop knows this order's links.
fn origin(order: &Order) -> OrderId {
    order.payment.extra.external.as_ref().and_then(|it| it.origin).unwrap_or(order.id)
}

impl Pair {
    fn new() -> Self {
        let mut shop = Shop::with_sale(UNITS);
        let settings = shop.memory.settings();
        let update = SettingsUpdate { if_version: settings.row.version, settings };
        let is_checkout_external = true;
        let transfer_within_ms = Some(30 * MINUTE);
        let extra =
            SettingsExtra { is_checkout_external, transfer_within_ms, ..SettingsExtra::default() };
        shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
        Self { shop, orders: 0, there: BTreeMap::new(), responses: Vec::new() }
    }

    /// Sends the order's next request to the simulated other shop, and reports the response. If
    /// `is_stale`, the response shows the previous state.
    fn call(&mut self, order: &Order, is_stale: bool) {
        let Some((link, call)) =
            order.payment.extra.external.as_ref().and_then(|it| it.next_call())
        else {
            return;
        };
        let key = (origin(order), link);
        if call == LinkCall::Open {
            let new = Theirs { state: LinkState::Open, total: order.total };
            self.there.entry(key).or_insert((new, new));
        }
        let found = self.there.get_mut(&key).map(|(now, before)| {
            let spares = stays_open_for_transfer(order, link, Some(1));
            if call == LinkCall::Close
                && (now.state == LinkState::Open || (now.state == LinkState::OnHold && !spares))
            {
                *before = *now;
                now.state = LinkState::Closed;
            }
            if is_stale { *before } else { *now }
        });
        let (state, total) =
            found.map_or((LinkState::Closed, None), |it| (it.state, Some(it.total)));
        let number = found.map(|_| link.to_string());
        let seen =
            ExternalOrderState { state, reference: String::new(), number, total, shop: None };
        let url = (call == LinkCall::Open).then(|| Sealed(vec![1; 40]));
        let report = LinkReport { order: order.id, link, call, seen, url };
        self.responses.push(report.clone());
        self.shop.done(Actor::Node, Action::LinkReport(report));
    }

    /// Edits the other shop's order for one of this order's links. An `age` of 0 is the newest
    /// link.
    fn change(&mut self, order: &Order, age: usize, change: impl FnOnce(&mut Theirs)) {
        let links = self.there.iter_mut().rev().filter(|((of, _), _)| *of == origin(order));
        if let Some((_, (now, before))) = links.take(age + 1).last() {
            *before = *now;
            change(now);
        }
    }

    fn place(&mut self, actor: Actor, action: Action) {
        self.orders += u128::from(matches!(self.shop.ask(actor, action).outcome, Outcome::Done(_)));
    }

    /// Runs one step on the order that is `back` places before the newest.
    fn make(&mut self, step: Move, back: u128) {
        let next = self.orders + 1;
        if self.orders == 0 || matches!(step, Move::Order) {
            return self.place(customer(next), order_of(next, &[(S, 1)]));
        }
        let order = self.shop.row(self.orders.saturating_sub(back).max(1));
        let id = order.id;
        let owner = customer(order.customer.get());
        match step {
            Move::Order => {}
            Move::Click => {
                let select = PaymentSelect {
                    order: id,
                    provider: Provider::External,
                    two_phase: false,
                    reference: None,
                    extra: PaymentSelectExtra::default(),
                };
                self.shop.ask(owner, Action::PaymentSelect(select));
            }
            Move::Cancel => drop(self.shop.ask(owner, Action::OrderCancel(OrderCancel { id }))),
            Move::StaffCancel => {
                drop(self.shop.ask(ADMIN, Action::OrderCancel(OrderCancel { id })));
            }
            Move::Readdress => {
                let address = ShipTo::Sent(Sealed(vec![8; 40]));
                let set = OrderAddressSet { id, customer: order.customer, address, previous: None };
                self.shop.ask(owner, Action::OrderAddressSet(set));
            }
            Move::Reinstate => self.place(
                ADMIN,
                Action::OrderReinstate(OrderReinstate {
                    expired: id,
                    id: oid(next),
                    extra: SupplyExtra::default(),
                }),
            ),
            Move::Wait(minutes) => {
                self.shop.now += minutes * MINUTE;
                self.shop.tick();
            }
            Move::Look => {
                let look = PaymentLook { order: origin(&order), reason: None };
                self.shop.done(Actor::Node, Action::PaymentLook(look));
            }
            Move::Call | Move::CallStale => self.call(&order, matches!(step, Move::CallStale)),
            Move::Echo(age) => {
                if let Some(report) = self.responses.iter().rev().nth(age).cloned() {
                    self.shop.done(Actor::Node, Action::LinkReport(report));
                }
            }
            Move::Set(state, age) => self.change(&order, age, |it| it.state = state),
            Move::Edit(factor, age) => {
                self.change(&order, age, |it| it.total = order.total * factor);
            }
        }
    }

    /// Reads all links again, and answers every request truthfully, so that both shops converge.
    fn converge(&mut self) {
        for back in 0..self.orders {
            self.make(Move::Look, back);
        }
        for id in 1..=self.orders {
            for _ in 0..100 {
                let order = self.shop.row(id);
                let next = order.payment.extra.external.as_ref().and_then(|it| it.next_call());
                if next.is_none_or(|(_, call)| call == LinkCall::Poll) {
                    break;
                }
                self.call(&order, false);
            }
        }
    }

    /// Returns the order that a link belongs to now.
    fn owner_of(&self, (first, link): (OrderId, u32)) -> Order {
        let has_link = |order: &Order| {
            let link = order.payment.extra.external.as_ref().and_then(|it| it.link(link));
            origin(order) == first && link.is_some_and(|it| it.phase != Phase::Moved)
        };
        (1..=self.orders).map(|id| self.shop.row(id)).find(has_link).unwrap()
    }

    /// Resolves every payment review in the recommended way: staff refund the order in the external
    /// shop, and cancel it in ours.
    fn end_reviews(&mut self) {
        for _ in 0..3 {
            if (1..=self.orders).all(|id| self.shop.row(id).payment.extra.review.is_none()) {
                return;
            }
            for key in self.there.keys().copied().collect::<Vec<_>>() {
                if self.owner_of(key).payment.extra.review.is_some() {
                    self.there.get_mut(&key).unwrap().0.state = LinkState::Closed;
                }
            }
            self.converge();
            for id in 1..=self.orders {
                let order = self.shop.row(id);
                if order.payment.extra.review.is_some() && order.status == Status::Confirmed {
                    let review = PaymentReview { order: order.id, reason: Sealed(vec![1; 40]) };
                    self.shop.done(ADMIN, Action::PaymentReview(review));
                } else if order.payment.extra.review.is_some() {
                    self.make(Move::StaffCancel, self.orders - id);
                }
            }
            self.converge();
        }
    }
}

#[test]
fn an_order_paid_in_the_external_shop_ends_up_sold_or_flagged_for_staff_review() {
    use LinkState::{Closed, Fulfilled, OnHold, Open, Paid};
    let moves = prop_oneof![
        3 => Just(Move::Order),
        6 => Just(Move::Click),
        14 => Just(Move::Call),
        4 => Just(Move::Look),
        2 => Just(Move::CallStale),
        2 => select(vec![1, 3, 16]).prop_map(Move::Wait),
        1 => (0..6_usize).prop_map(Move::Echo),
        5 => select(vec![Move::Cancel, Move::Readdress, Move::StaffCancel, Move::Reinstate, Move::Reinstate]),
        7 => (select(vec![Paid, Paid, Paid, Fulfilled, Closed, Closed, Open, OnHold]), select(vec![0, 0, 1]))
            .prop_map(|(state, age)| Move::Set(state, age)),
        2 => (select(vec![1, 3]), select(vec![0, 0, 1])).prop_map(|(factor, age)| Move::Edit(factor, age)),
    ];
    let met = RefCell::new(BTreeMap::new());
    let property = |history: Vec<(Move, u128)>| {
        let mut pair = Pair::new();
        for (step, back) in history {
            pair.make(step, back);
        }
        pair.converge();
        for order in (1..=pair.orders).map(|id| pair.shop.row(id)) {
            let links = pair.there.iter().filter(|(key, _)| pair.owner_of(**key).id == order.id);
            let taken: Vec<_> = links.map(|(_, it)| it.0).filter(|it| it.state.is_paid()).collect();
            let review = order.payment.extra.review;
            let agrees = if order.status.is_sold() {
                matches!(taken[..], [one] if one.total == order.total)
            } else {
                taken.is_empty()
            };
            prop_assert!(agrees || review.is_some(), "{taken:?} there, and here {order:?}");
            let name = review.map_or(order.status.as_str(), |it| it.as_str());
            *met.borrow_mut().entry(name).or_default() += 1;
            *met.borrow_mut().entry("reinstated").or_default() +=
                u32::from(origin(&order) != order.id);
        }
        pair.end_reviews();
        for order in (1..=pair.orders).map(|id| pair.shop.row(id)) {
            prop_assert!(
                order.payment.extra.review.is_none(),
                "the review does not end: {order:?}"
            );
        }
        let shipped = pair.there.values().filter(|it| it.0.state.is_paid()).count();
        prop_assert!(shipped as u64 <= UNITS);
        Ok(())
    };
    let histories = prop::collection::vec((moves, select(vec![0, 0, 0, 1, 2])), 20..160);
    TestRunner::new(config()).run(&histories, property).unwrap();
    let wanted = [
        "paid",
        "paid_late",
        "closed_elsewhere",
        "total_differs",
        "unpaid_elsewhere",
        "reinstated",
    ];
    enough(&met.into_inner(), &wanted.map(|it| (it, 5)));
}
