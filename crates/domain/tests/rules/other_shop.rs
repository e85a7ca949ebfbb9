//! Random histories against an external shop whose responses arrive late, twice or never.

use std::cell::RefCell;
use std::collections::BTreeMap;

use firstcome_domain::command::*;
use firstcome_domain::effect::Effect;
use firstcome_domain::order::Status;
use firstcome_domain::payment::link::{ExternalOrderState, LinkCall, LinkState};
use firstcome_domain::payment::{Call, Provider};
use firstcome_domain::settings::row::SettingsExtra;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Actor, EffectId, Outcome, View as _};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::TestRunner;

use crate::properties::{config, enough};
use crate::shop::*;

const UNITS: u64 = 2;

#[derive(Clone, Copy, Debug)]
enum Move {
    Order,
    Click,
    /// The buyer submits the payment form of their link.
    Send,
    /// The payments of all submitted forms arrive, even for closed links.
    Arrive,
    Cancel,
    Readdress,
    CancelThere,
    CallOff,
    Wait(i64),
    /// The external shop gets the order's next request, and the leader gets the response.
    Call,
    /// Like `Call`, but the response stays in flight.
    CallSlowly,
    /// An old response arrives, possibly for the second time.
    Echo(usize),
}

/// An order in the other shop.
#[derive(Clone, Copy)]
struct Theirs {
    state: LinkState,
    is_sent: bool,
    is_flagged: bool,
}

struct Pair {
    shop: Shop,
    orders: u128,
    there: BTreeMap<(u128, u32), Theirs>,
    answers: Vec<LinkReport>,
}

impl Pair {
    fn new() -> Self {
        let mut shop = Shop::with_sale(UNITS);
        let settings = shop.memory.settings();
        let update = SettingsUpdate { if_version: settings.row.version, settings };
        let extra = SettingsExtra { is_checkout_external: true, ..SettingsExtra::default() };
        shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
        Self { shop, orders: 0, there: BTreeMap::new(), answers: Vec::new() }
    }

    /// Returns the number of the link that the buyer is shown.
    fn shown(&self, id: u128) -> Option<u32> {
        let external = self.shop.row(id).payment.extra.external?;
        external.offered().and(external.links.len().try_into().ok())
    }

    /// Sends the order's next request to the simulated other shop, and returns the response.
    /// Returns `None` if no request is pending.
    fn call(&mut self, id: u128) -> Option<LinkReport> {
        let order = self.shop.row(id);
        let (link, call) = order.payment.extra.external?.next_call()?;
        if call == LinkCall::Open {
            let new = Theirs { state: LinkState::Open, is_sent: false, is_flagged: false };
            self.there.entry((id, link)).or_insert(new);
        }
        let state = self.there.get_mut(&(id, link)).map_or(LinkState::Closed, |it| {
            if call == LinkCall::Close && it.state == LinkState::Open {
                it.state = LinkState::Closed;
            }
            it.is_flagged |= call == LinkCall::Flag;
            it.state
        });
        let reference = String::new();
        let number = Some("1".into());
        let total = Some(order.total);
        let seen = ExternalOrderState { state, reference, number, total, shop: None };
        let url = (call == LinkCall::Open).then(|| Sealed(vec![1; 40]));
        self.answers.push(LinkReport { order: oid(id), link, call, seen, url });
        self.answers.last().cloned()
    }

    fn report(&mut self, report: Option<LinkReport>) {
        if let Some(report) = report {
            self.shop.done(Actor::Node, Action::LinkReport(report));
        }
    }

    /// Runs one step on the order that is `back` places before the newest.
    fn make(&mut self, step: Move, back: u128) {
        if self.orders == 0 || matches!(step, Move::Order) {
            let id = self.orders + 1;
            let outcome = self.shop.ask(customer(id), order_of(id, &[(S, 1)])).outcome;
            self.orders += u128::from(matches!(outcome, Outcome::Done(_)));
            return;
        }
        let id = self.orders.saturating_sub(back).max(1);
        let shown = self.shown(id).and_then(|link| self.there.get_mut(&(id, link)));
        let shown = shown.filter(|it| it.state == LinkState::Open);
        match step {
            Move::Order => {}
            Move::Click => {
                let order = oid(id);
                let provider = Provider::External;
                let select = PaymentSelect {
                    order,
                    provider,
                    two_phase: false,
                    reference: None,
                    extra: PaymentSelectExtra::default(),
                };
                self.shop.ask(customer(id), Action::PaymentSelect(select));
            }
            Move::Send => shown.into_iter().for_each(|it| it.is_sent = true),
            Move::CancelThere => shown.into_iter().for_each(|it| it.state = LinkState::Closed),
            Move::Arrive => {
                for it in self.there.values_mut().filter(|it| it.is_sent) {
                    it.state = LinkState::Paid;
                }
            }
            Move::Cancel => drop(self.shop.cancel(id)),
            Move::Readdress => {
                let owner = customer(id);
                let address = ShipTo::Sent(Sealed(vec![8; 40]));
                let customer = owner.user().unwrap();
                let set = OrderAddressSet { id: oid(id), customer, address, previous: None };
                self.shop.ask(owner, Action::OrderAddressSet(set));
            }
            Move::CallOff => drop(self.shop.ask(ADMIN, call_off(SALE))),
            Move::Wait(minutes) => {
                self.shop.now += minutes * MINUTE;
                self.shop.tick();
            }
            Move::Call => {
                let answer = self.call(id);
                self.report(answer);
            }
            Move::CallSlowly => drop(self.call(id)),
            Move::Echo(age) => self.report(self.answers.iter().rev().nth(age).cloned()),
        }
    }

    /// Lets pending payments arrive, and answers all requests, so that both shops converge.
    fn converge(&mut self) {
        self.make(Move::Arrive, 0);
        for id in 1..=self.orders {
            let look = PaymentLook { order: oid(id), reason: None };
            self.shop.ask(Actor::Node, Action::PaymentLook(look));
            for _ in 0..12 {
                self.make(Move::Call, self.orders - id);
            }
        }
    }

    /// Counts the other shop's orders for order `id` that match `is_meant`.
    fn count(&self, id: u128, is_meant: impl Fn(&Theirs) -> bool) -> usize {
        self.there.iter().filter(|((of, _), it)| *of == id && is_meant(it)).count()
    }
}

#[test]
fn closing_a_payment_link_is_not_delayed_by_the_retry_backoff_of_an_earlier_poll() {
    let mut pair = Pair::new();
    for step in [Move::Order, Move::Click, Move::Call] {
        pair.make(step, 0);
    }
    let id = EffectId::new(pair.shop.row(1).payment_id().get());
    let wait_after = |pair: &mut Pair, call| {
        let call = Call::Link { link: 1, call };
        let attempt = Attempt::RetryCall { call, wait_ms: MINUTE, code: "open".into() };
        pair.shop
            .done(Actor::Node, Action::EffectReport(EffectReport { id, attempts: 0, attempt }));
        pair.shop.memory.get::<Effect>(id).unwrap().next_at.get() - pair.shop.now
    };
    pair.make(Move::Cancel, 0);
    assert!(wait_after(&mut pair, LinkCall::Poll) <= 0);
    assert_eq!(wait_after(&mut pair, LinkCall::Close), MINUTE);
}

#[test]
fn every_paid_payment_link_has_a_paid_order_or_is_flagged_and_no_order_has_two_open_links() {
    let moves = prop_oneof![
        4 => Just(Move::Order),
        6 => Just(Move::Click),
        5 => Just(Move::Send),
        12 => Just(Move::Call),
        2 => select(vec![1, 3, 16]).prop_map(Move::Wait),
        2 => (0..4_usize).prop_map(Move::Echo),
        6 => select(vec![Move::Cancel, Move::Readdress, Move::CallSlowly]),
        1 => select(vec![Move::Arrive, Move::Arrive, Move::CancelThere, Move::CallOff]),
    ];
    let met = RefCell::new(BTreeMap::new());
    let property = |history: Vec<(Move, u128)>| {
        let mut pair = Pair::new();
        for (step, back) in history {
            pair.make(step, back);
            for id in 1..=pair.orders {
                let payable = pair.count(id, |it| it.state == LinkState::Open);
                prop_assert!(payable <= 1, "order {id} has {payable} payable links");
            }
        }
        pair.converge();
        let mut shipped = 0;
        for id in 1..=pair.orders {
            let settled = pair.count(id, |it| it.state == LinkState::Paid && !it.is_flagged);
            let status = pair.shop.row(id).status;
            prop_assert_eq!(settled, usize::from(status == Status::Paid), "order {}", id);
            let payable = pair.count(id, |it| it.state == LinkState::Open);
            prop_assert!(payable == 0 || status == Status::PaymentPending, "order {id}");
            shipped += settled as u64;
            let flagged = pair.count(id, |it| it.is_flagged);
            for (name, count) in [("paid", settled), ("flagged", flagged)] {
                *met.borrow_mut().entry(name).or_default() += u32::try_from(count).unwrap();
            }
        }
        prop_assert!(shipped <= UNITS);
        Ok(())
    };
    let histories = prop::collection::vec((moves, select(vec![0, 0, 1])), 20..120);
    TestRunner::new(config()).run(&histories, property).unwrap();
    enough(&met.into_inner(), &[("paid", 30), ("flagged", 30)]);
}
