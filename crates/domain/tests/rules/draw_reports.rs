//! Draw reports: every way of skipping an entrant is shown, and a fair draw has no interventions.

use PlaceStatus::*;
use firstcome_domain::command::*;
use firstcome_domain::draw::report::row::{ReportState, Term, Units};
use firstcome_domain::draw::report::{DrawPlace, DrawReport, PlaceStatus, preview};
use firstcome_domain::draw::{Draw, DrawLeaf};
use firstcome_domain::id::WaitlistEntryId;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::mailing::walk::STEP_MAX;
use firstcome_domain::order::Order;
use firstcome_domain::sale::Disclosure;
use firstcome_domain::settings::Settings;
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::stock::PoolId;
use firstcome_domain::user::User;
use firstcome_domain::value::{CountryCode, Sealed};
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::waitlist::row::EntryRemoval;
use firstcome_domain::{Actor, Millis, Revision, SaleId, Stamp, UserId, View as _, invariant};
use firstcome_testing::fixture;
use firstcome_testing::memory::Memory;

use crate::mailings::quickly;
use crate::shop::*;

/// A shop with a draw whose entrants each want one unit. `order` lists the entrants' customer ids
/// in the drawn order.
pub(crate) struct Drop {
    pub(crate) shop: Shop,
    pub(crate) order: Vec<u128>,
}

pub(crate) fn interventions(outcome: &DrawReport) -> u64 {
    let listed = outcome.changes.len() + outcome.earlier_draws.len();
    u64::from(outcome.count(RemovedByShop)) + outcome.units.past_entrants + listed as u64
}

pub(crate) fn block(memory: &Memory, id: u128, blocked: bool) -> Action {
    let id = UserId::new(id);
    let if_version = memory.get::<User>(id).map_or(0, |it| it.row.version);
    Action::UserManage(UserManage { id, if_version, role: None, blocked: Some(blocked) })
}

pub(crate) fn remove(id: u128) -> Action {
    Action::WaitlistRemove(WaitlistRemove { id: WaitlistEntryId::new(id), reason: "a bot".into() })
}

pub(crate) const fn erase(id: u128) -> Action {
    Action::UserErase(UserErase { id: UserId::new(id), if_version: None })
}

/// Returns the interventions that staff would be warned about before running `action`.
pub(crate) fn warning(shop: &Shop, actor: Actor, action: Action) -> Vec<&'static str> {
    let stamp = Stamp { revision: Revision::new(1 << 40), now: Millis::new(shop.now) };
    let command = Command::new(actor, action);
    preview::interventions(&shop.memory, &command, stamp).into_iter().map(|it| it.1).collect()
}

pub(crate) const fn allot(allotment: Allotment, quantity: u64) -> Action {
    Action::SaleAllot(SaleAllot { id: SALE, allotment, quantity, note: None })
}

fn draw_of(id: SaleId, units: u64, opens_at: i64) -> Action {
    let admission = fixture::local_draw();
    let opens_at = Millis::new(opens_at);
    Action::SaleCreate(SaleCreate {
        admission,
        opens_at,
        per_customer_limit: 2,
        ..sale_of(id, units)
    })
}

impl Drop {
    /// Creates a draw for `units` that has not opened, and enters this many customers.
    pub(crate) fn collecting(mut shop: Shop, units: u64, entrants: u8) -> Self {
        shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 10)));
        shop.done(STAFF, draw_of(SALE, units, MINUTE));
        for number in 1..=entrants {
            shop.sign_up(number);
            let Action::WaitlistJoin(join) = enter(number.into(), S, 1, Pass::default()) else {
                panic!()
            };
            let address = Some(ShipTo::sent(Sealed(vec![7; 40]), CountryCode::new("DE")));
            shop.done(
                customer(number.into()),
                Action::WaitlistJoin(WaitlistJoin { address, ..join }),
            );
        }
        Self { shop, order: Vec::new() }
    }

    /// Advances to the opening, performs the draw, and records the drawn order.
    pub(crate) fn throw(mut self) -> Self {
        self.shop.now = MINUTE;
        self.shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
        let draw = self.shop.memory.get::<Draw>(SALE).unwrap();
        let leaf =
            |place| self.shop.memory.get::<DrawLeaf>((SALE, draw.shuffle()?.index_at(place)));
        self.order = (0..draw.entries).map(|place| leaf(place).unwrap().entry.get()).collect();
        self
    }

    pub(crate) fn drawn(units: u64, entrants: u8) -> Self {
        Self::collecting(Shop::empty(), units, entrants).throw()
    }

    /// Returns a draw that was performed while its sale was paused: staff know the drawn order, but
    /// no entrant has been served yet.
    fn paused(units: u64, entrants: u8) -> Self {
        let mut drop = Self::collecting(Shop::empty(), units, entrants);
        drop.honest(pause(SALE));
        drop.throw()
    }

    #[track_caller]
    fn honest(&mut self, action: Action) {
        self.warned(action, &[]);
    }

    #[track_caller]
    fn warned(&mut self, action: Action, causes: &[&str]) {
        assert_eq!(warning(&self.shop, ADMIN, action.clone()), causes, "{action:?}");
        self.shop.done(ADMIN, action);
    }

    fn block(&mut self, place: usize, blocked: bool) {
        let causes: &[&str] = if blocked { &["removed_by_shop"] } else { &[] };
        self.warned(block(&self.shop.memory, self.order[place], blocked), causes);
    }

    fn update(&mut self, change: impl FnOnce(&mut SaleUpdate)) {
        let mut update = no_update(SALE, self.shop.sale().row.version);
        change(&mut update);
        self.warned(Action::SaleUpdate(update), &["changes"]);
    }

    /// Returns the order of the winner at this place.
    pub(crate) fn won(&self, place: usize) -> Order {
        let entry = self.shop.memory.get::<WaitlistEntry>(WaitlistEntryId::new(self.order[place]));
        self.shop.row(entry.unwrap().order.unwrap().get())
    }

    pub(crate) fn wait(&mut self, span_ms: i64) {
        self.shop.now += span_ms;
        while self.shop.tick().0 {}
    }

    pub(crate) fn outcome(&self) -> DrawReport {
        (*self.shop.memory.get::<DrawReport>(SALE).unwrap()).clone()
    }

    /// Asserts the status of each place, and the number of interventions in the report.
    #[track_caller]
    fn shows(&self, fates: &[PlaceStatus], count: u64) {
        let places: Vec<_> = self.shop.memory.all::<DrawPlace>().map(|it| it.fate).collect();
        assert_eq!((&places[..], interventions(&self.outcome())), (fates, count));
    }
}

#[test]
fn ordinary_payments_refunds_and_returns_are_not_reported_as_staff_interference_in_a_draw() {
    let mut drop = Drop::drawn(4, 12);
    let [first, lost, canceled] = [0, 1, 2].map(|place| drop.won(place).id);
    drop.shop.done(customer(drop.order[4]), leave(drop.order[4]));
    drop.shop.done(customer(drop.order[5]), erase(drop.order[5]));
    drop.shop.done(customer(drop.order[2]), Action::OrderCancel(OrderCancel { id: canceled }));
    drop.shop.deliver(first.get());
    drop.shop.pay(lost.get());
    drop.honest(Action::OrderShip(OrderShip { id: lost, tracking_no: None, carrier: None }));
    drop.honest(Action::OrderRefund(OrderRefund::whole(lost)));
    drop.shop.done(Actor::Node, declined(drop.won(6).id.get()));
    drop.shop.pay(drop.won(7).id.get());
    drop.wait(DRAW_PAY_WITHIN);
    drop.shop.done(customer(drop.order[0]), Action::OrderReturn(OrderReturn { id: first }));
    drop.honest(Action::ReturnReceive(ReturnReceive {
        id: first,
        restock: true,
        extra: ReturnReceiveExtra::default(),
    }));
    drop.honest(allot(Allotment::UpFromGeneral, 4));
    drop.shop.order(99, S, 1);
    drop.honest(close(SALE));
    let served = [Paid, Paid, Left, Unpaid, Left, Left, Unpaid, Paid];
    drop.shows(&[&served[..], &[Holding; 4]].concat(), 0);
    let units = Units { at_freeze: 4, added: 4, to_the_draw: 6, to_others: 1, ..Units::default() };
    assert_eq!((drop.outcome().units, units.free()), (units, 1));

    drop.wait(DRAW_PAY_WITHIN);
    drop.shows(&[&served[..], &[Unpaid; 4]].concat(), 0);
    let late =
        OrderReinstate { expired: drop.won(8).id, id: oid(100), extra: SupplyExtra::default() };
    drop.honest(Action::OrderReinstate(late));
    drop.shows(&[&served[..], &[Holding, Unpaid, Unpaid, Unpaid]].concat(), 0);
    let outcome = drop.outcome();
    assert_eq!(
        (outcome.state, outcome.units.added, outcome.units.free()),
        (ReportState::Closed, 4, 5)
    );
}

#[test]
fn blocking_the_top_entrants_is_reported_even_after_they_are_unblocked() {
    let mut drop = Drop::paused(1, 4);
    (0..3).for_each(|place| drop.block(place, true));
    drop.warned(resume(SALE), &["removed_by_shop"]);
    (0..3).for_each(|place| drop.block(place, false));
    drop.shows(&[RemovedByShop, RemovedByShop, RemovedByShop, Holding], 3);
}

#[test]
fn a_winner_whom_staff_prevented_from_paying_is_reported_as_removed_by_the_shop() {
    let mut drop = Drop::drawn(2, 3);
    for place in [0, 1] {
        drop.block(place, true);
        drop.block(place, false);
    }
    drop.shop.pay(drop.won(1).id.get());
    drop.wait(DRAW_PAY_WITHIN);
    drop.shows(&[RemovedByShop, Paid, Holding], 1);

    let mut drop = Drop::collecting(Shop::empty(), 1, 1);
    let rule =
        ShippingRule { countries: vec![CountryCode::new("KR")], fee: won(0), free_from: None };
    let profile = Profile { shipping: vec![rule], ..Profile::default() };
    drop.warned(Action::ShopUpdate(ShopUpdate { if_version: 0, profile }), &["acts"]);
    let mut drop = drop.throw();
    drop.wait(DRAW_PAY_WITHIN);
    drop.shows(&[RemovedByShop], 1);
}

#[test]
fn canceling_refunding_or_failing_a_winners_order_is_reported_as_a_removal() {
    let mut drop = Drop::drawn(1, 4);
    let removed = &["removed_by_shop"];
    drop.warned(Action::OrderCancel(OrderCancel { id: drop.won(0).id }), removed);
    drop.shop.pay(drop.won(1).id.get());
    drop.warned(refund(drop.won(1).id.get(), true), removed);
    let resolution = Resolution::Captured { provider_ref: "x".into(), amount: 1 };
    let resolve = PaymentResolve { order: drop.won(2).id, resolution, reason: Sealed(vec![1; 40]) };
    drop.warned(Action::PaymentResolve(resolve), removed);
    drop.shows(&[RemovedByShop, RemovedByShop, RemovedByShop, Holding], 3);

    let scrap = OrderCancelWithRestock { id: drop.won(3).id, restock: false };
    drop.warned(Action::OrderCancelWithRestock(scrap), removed);
    assert_eq!(drop.outcome().units, Units { at_freeze: 1, to_the_draw: 1, ..Units::default() });
}

#[test]
fn calling_off_a_draw_warns_staff_of_removing_winners_only_if_a_winner_still_has_an_order() {
    let mut drop = Drop::drawn(1, 1);
    assert_eq!(warning(&drop.shop, ADMIN, call_off(SALE)), ["removed_by_shop"]);
    drop.wait(DRAW_PAY_WITHIN);
    assert!(warning(&drop.shop, ADMIN, call_off(SALE)).is_empty());
}

#[test]
fn calling_off_a_large_draw_also_warns_of_the_sizes_whose_orders_are_canceled_in_a_later_batch() {
    let mut shop = crate::changed_drop::shop(true);
    let [small, large] = shop.sale().extra.variants[..] else { panic!("two sizes") };
    let allotment = Allotment::UpFromNew;
    let units = SaleAllot { id: small, allotment, quantity: STEP_MAX.into(), note: None };
    shop.done(STAFF, Action::SaleAllot(units));
    // These winners' orders fill the first batch of cancellations, so the order for the large size
    // is left to a later batch.
    for id in 1..=u128::from(STEP_MAX) {
        quickly(&mut shop, customer(id), enter(id, PoolId::Sale(small), 1, Pass::default()));
    }
    shop.done(customer(200), enter(200, PoolId::Sale(large), 1, Pass::default()));
    shop.now = DAY;
    shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
    while shop.tick().0 {}

    assert_eq!(warning(&shop, ADMIN, call_off(SALE)), ["removed_by_shop"; 2], "once for each size");
}

#[test]
fn hiding_the_stock_of_a_sale_after_its_draw_does_not_warn_staff_of_an_intervention() {
    let drop = Drop::drawn(1, 2);
    let disclosure = Some(Disclosure::Hidden);
    let update = SaleUpdate { disclosure, ..no_update(SALE, drop.shop.sale().row.version) };
    assert!(warning(&drop.shop, ADMIN, Action::SaleUpdate(update)).is_empty());
}

#[test]
fn the_draw_report_counts_units_that_staff_remove_while_entrants_are_waiting() {
    let mut drop = Drop::paused(3, 4);
    let before = SaleId::new(2);
    let after = SaleId::new(3);
    drop.honest(draw_of(before, 1, 2 * MINUTE));
    drop.wait(MINUTE);
    drop.warned(allot(Allotment::Down, 2), &["past_entrants"]);
    drop.warned(close(SALE), &["past_entrants"]);
    drop.shows(&[], 3);
    let units = Units { at_freeze: 3, withdrawn: 2, past_entrants: 3, ..Units::default() };
    assert_eq!(drop.outcome().units, units);

    drop.honest(draw_of(after, 1, 3 * MINUTE));
    drop.wait(MINUTE);
    for sale in [before, after] {
        assert_eq!(drop.shop.memory.get::<DrawReport>(sale).unwrap().earlier_draws, [SALE]);
    }
}

#[test]
fn erasing_or_removing_all_entrants_is_reported_even_though_nobody_is_left_waiting() {
    let emptied = || {
        let mut drop = Drop::paused(1, 2);
        drop.warned(erase(drop.order[0]), &["removed_by_shop"]);
        drop.warned(remove(drop.order[1]), &["removed_by_shop"]);
        drop
    };
    let mut drop = emptied();
    drop.warned(resume(SALE), &["removed_by_shop"]);
    drop.shop.order(99, S, 1);
    drop.shows(&[RemovedByShop; 2], 2);

    let mut drop = emptied();
    drop.warned(allot(Allotment::Down, 1), &["past_entrants"]);
    drop.shows(&[], 1);
}

#[test]
fn the_draw_report_lists_changes_to_the_sale_terms_made_while_entrants_are_waiting() {
    let mut drop = Drop::paused(1, 2);
    drop.update(|it| it.price = Some(won(9 * PRICE)));
    drop.update(|it| it.per_customer_limit = Some(1));
    let settings = Settings { pay_within_ms: DAY, ..Settings::default() };
    drop.warned(Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings }), &["changes"]);
    let rule = ShippingRule { countries: vec![None], fee: won(5), free_from: None };
    let profile = Profile { shipping: vec![rule], ..Profile::default() };
    drop.warned(Action::ShopUpdate(ShopUpdate { if_version: 0, profile }), &["changes"]);
    let outcome = drop.outcome();
    let changed: Vec<_> = outcome.changes.iter().map(|it| it.what).collect();
    assert_eq!(changed, [Term::Price, Term::Limit, Term::PayWithin, Term::Shipping]);
    assert_eq!((outcome.terms.price, outcome.changes[3].terms.price), (won(PRICE), won(9 * PRICE)));

    drop.honest(allot(Allotment::UpFromGeneral, 1));
    drop.honest(resume(SALE));
    let update =
        SaleUpdate { per_customer_limit: Some(5), ..no_update(SALE, drop.shop.sale().row.version) };
    drop.honest(Action::SaleUpdate(update));
    drop.shows(&[Holding; 2], 4);
}

#[test]
fn the_draw_report_still_counts_a_removed_entrant_after_their_draw_entry_is_deleted() {
    let mut drop = Drop::collecting(Shop::empty(), 2, 2);
    assert_eq!(drop.shop.code(customer(1), remove(2)), "permission_denied");
    drop.shop.done(SUPPORT, remove(1));
    assert_eq!(drop.shop.code(SUPPORT, remove(1)), "not_waiting");
    assert_eq!(drop.shop.code(customer(1), enter(11, S, 1, Pass::default())), "entry_removed");
    let mut drop = drop.throw();
    drop.wait(DRAW_PAY_WITHIN);
    let before = drop.outcome();
    assert_eq!((before.count(RemovedByShop), before.count(Unpaid)), (1, 1));

    drop.shop.done(customer(2), erase(2));
    drop.wait(31 * DAY);
    let memory = &drop.shop.memory;
    assert_eq!(memory.all::<WaitlistEntry>().count() + memory.all::<EntryRemoval>().count(), 0);
    assert_eq!((drop.outcome(), memory.all::<DrawPlace>().count()), (before, 2));
}

#[test]
fn a_draw_gets_a_report_only_if_its_entries_closed_at_feature_level_3_or_later() {
    let mut old = Drop::collecting(Shop::at(Level::SECOND), 1, 3).throw();
    old.shop.done(ADMIN, raise_to(3));
    old.honest(remove(old.order[1]));
    old.wait(PAY_WITHIN);
    assert_eq!(old.won(2).lines[0].extra.draw_place, None);
    assert_eq!(old.shop.memory.all::<DrawReport>().count(), 0);

    let mut drop = Drop::collecting(Shop::at(Level::SECOND), 2, 2);
    drop.shop.done(customer(1), leave(1));
    drop.shop.done(ADMIN, raise_to(3));
    drop.shop.done(customer(1), enter(11, S, 1, Pass::default()));
    drop.shop.done(customer(1), leave(1));
    let outcome = drop.throw().outcome();
    assert_eq!((outcome.count(Holding), interventions(&outcome)), (1, 0));
}

#[test]
fn a_draw_entrant_is_reported_as_removed_if_staff_order_another_product_size_for_them() {
    for (is_by_staff, is_paid, fate) in [
        (false, false, Waiting),
        (false, true, OverLimit),
        (true, false, RemovedByShop),
        (true, true, RemovedByShop),
    ] {
        let mut shop = crate::changed_drop::shop(true);
        let [small, large] = shop.sale().extra.variants[..] else { panic!("two sizes") };
        let units = |allotment| {
            Action::SaleAllot(SaleAllot { id: small, allotment, quantity: 2, note: None })
        };
        shop.done(STAFF, units(Allotment::Down));
        shop.done(customer(1), enter(1, PoolId::Sale(small), 1, Pass::default()));
        shop.done(customer(2), enter(2, PoolId::Sale(small), 1, Pass::default()));
        shop.now = DAY;
        shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
        let draw = shop.memory.get::<Draw>(small).unwrap();
        let first = u128::from(draw.shuffle().unwrap().index_at(0)) + 1;
        let lines = [(PoolId::Sale(large), 3)];
        if is_by_staff {
            assert_eq!(
                warning(&shop, STAFF, order_for(first, 50, &lines)),
                ["acts", "removed_by_shop"]
            );
            shop.done(STAFF, order_for(first, 50, &lines));
        } else {
            shop.done(customer(first), order_of(50, &lines));
        }
        if is_paid {
            shop.pay(50);
        }
        shop.done(STAFF, units(Allotment::UpFromGeneral));
        let fates: Vec<_> = shop.memory.all::<DrawPlace>().map(|it| it.fate).collect();
        assert_eq!(fates, [fate, Holding]);
    }
}

/// Rule W3 of docs/internals/rules.md.
#[test]
fn a_draw_report_whose_totals_do_not_add_up_is_detected() {
    let mut drop = Drop::drawn(1, 1);
    let right = drop.outcome();
    let units = Units { added: 1, ..right.units };
    for wrong in [DrawReport { fates: [0; 7], ..right.clone() }, DrawReport { units, ..right }] {
        drop.shop.memory.put(wrong);
        let Ok(found) = invariant::check(&drop.shop.memory);
        assert_eq!(found.iter().map(|it| it.rule).collect::<Vec<_>>(), [invariant::Rule::W3]);
    }
}
