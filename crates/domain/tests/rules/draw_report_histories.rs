//! Random histories of a draw with several sizes. `Witness` records who did what, and recomputes
//! the draw report from entries and orders. It never reads the rows that the rules keep for the
//! report.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use firstcome_domain::command::*;
use firstcome_domain::draw::Draw;
use firstcome_domain::draw::report::act::DrawActs;
use firstcome_domain::draw::report::{DrawPlace, DrawReport, PlaceStatus};
use firstcome_domain::order::{EndReason, Order, Status};
use firstcome_domain::restore::RestorePoint;
use firstcome_domain::stock::PoolId;
use firstcome_domain::waitlist::{EntryEnd, EntryStatus, WaitlistEntry};
use firstcome_domain::{Actor, Millis, OrderId, SaleId, UserId, View as _};
use firstcome_testing::memory::{Lookups as _, Memory};
use proptest::prelude::*;
use proptest::test_runner::TestRunner;

use crate::changed_drop::{self as drop, Operation, PEOPLE};
use crate::draw_reports::{block, erase, interventions, remove, warning};
use crate::properties::{Verdict, config, enough};
use crate::shop::*;

#[derive(Clone, Copy, Debug)]
enum Act {
    Of(Operation),
    OwnCancel,
    OwnErase,
    Ship,
    RefundShipped,
    TakeBack,
    Restock,
    Remove,
    Erase,
    Unblock,
    OrderFor,
    LostOrder,
}

type Step = (i64, u8, usize, u32, Act);

fn steps(
    count: std::ops::Range<usize>,
    is_open: bool,
    is_honest: bool,
) -> impl Strategy<Value = Vec<Step>> {
    use Act::*;
    use Operation::*;
    let open = usize::from(is_open);
    let staff = usize::from(!is_honest);
    let weights = [
        (if is_open { 6 } else { 40 }, Of(Join)),
        (2, Of(Leave)),
        (2, Of(Lower)),
        (6 * open, Of(Order)),
        (10 * open, Of(Pay)),
        (2 * staff * open, Of(Reinstate)),
        (3 * open, OwnCancel),
        (open, OwnErase),
        (4 * open, Ship),
        (3 * open, RefundShipped),
        (2 * staff * open, TakeBack),
        (staff, Of(Rename)),
        (staff, Of(Fee)),
        (staff, Of(Slip)),
        (staff, Of(Draft)),
        (staff, Of(SizePrice)),
        (staff, Of(AddSize)),
        (3 * open, Restock),
        (2 * staff * open, Of(Cancel)),
        (2 * staff * open, Of(Refund)),
        (3 * staff * open, Of(Exchange)),
        (3 * staff, Of(Allot)),
        (staff, Of(Limit)),
        (staff, Of(Price)),
        (4 * staff, Of(Pause)),
        (staff, Of(Withdraw)),
        (staff, Of(Block)),
        (staff * open, Of(Close)),
        (staff * open, Of(CallOff)),
        (2 * staff, Of(Step)),
        (staff, Remove),
        (staff, Erase),
        (3 * staff, Unblock),
        (6 * staff * open, OrderFor),
        (4 * staff * open, LostOrder),
    ];
    let all: Vec<_> = weights.into_iter().flat_map(|(times, it)| vec![it; times]).collect();
    let wait_ms = prop_oneof![12 => Just(0), 2 => Just(MINUTE / 2), 1 => Just(MINUTE)];
    let step = (wait_ms, 1..=PEOPLE, 0..2_usize, 1..=3_u32, prop::sample::select(all));
    prop::collection::vec(step, count)
}

fn command(
    shop: &Shop,
    fresh: u128,
    (_, pick, size, quantity, act): Step,
) -> Option<(Actor, Action)> {
    let memory = &shop.memory;
    let person = u128::from(pick);
    let sale = drop::sale_of_size(memory, size);
    let order = |status| {
        let orders: Vec<_> = memory.orders().filter(|it| it.status == status).collect();
        orders.get(usize::from(pick) % orders.len().max(1)).copied()
    };
    Some(match act {
        Act::Of(operation) => {
            let step = (0, pick, size, quantity, operation);
            drop::by_buyer(shop, fresh, step)
                .or_else(|| drop::about_order(shop, fresh, step))
                .or_else(|| Some((ADMIN, drop::by_staff(shop, step)?)))
                .unwrap_or_else(|| (Actor::Node, drop::by_node(shop, step)))
        }
        Act::OwnCancel => {
            let order = order(if quantity == 1 { Status::Paid } else { Status::PaymentPending })?;
            (customer(order.customer.get()), Action::OrderCancel(OrderCancel { id: order.id }))
        }
        Act::OwnErase => (customer(person), erase(person)),
        Act::Ship => {
            let id = order(Status::Paid)?.id;
            (STAFF, Action::OrderShip(OrderShip { id, tracking_no: None, carrier: None }))
        }
        Act::RefundShipped | Act::TakeBack => {
            let whole = OrderRefund::whole(order(Status::Shipping)?.id);
            (
                ADMIN,
                Action::OrderRefund(OrderRefund {
                    restock: Some(matches!(act, Act::TakeBack)),
                    ..whole
                }),
            )
        }
        Act::Restock => {
            let allotment = Allotment::UpFromNew;
            (STAFF, Action::SaleAllot(SaleAllot { id: sale, allotment, quantity: 1, note: None }))
        }
        Act::Remove => {
            let mut entries = memory.all::<WaitlistEntry>();
            (SUPPORT, remove(entries.find(|it| it.customer.get() == person)?.id.get()))
        }
        Act::Erase => (ADMIN, erase(person)),
        Act::Unblock => (ADMIN, block(memory, person, false)),
        Act::OrderFor => (STAFF, order_for(person, fresh, &[(PoolId::Sale(sale), quantity)])),
        Act::LostOrder if memory.get::<RestorePoint>(()).is_none() => {
            let point = RestorePoint { lost_until: Millis::new(-1), ..RestorePoint::default() };
            (Actor::Node, Action::RestorePointSet(RestorePointSet(point)))
        }
        Act::LostOrder => (ADMIN, lost_order(person, fresh, &[(PoolId::Sale(sale), quantity)])),
    })
}

/// What `Witness` knows about one entrant of a draw.
#[derive(Clone, Debug)]
struct Entrant {
    /// The waitlist entry, as it was last seen.
    entry: WaitlistEntry,
    /// The order that the entrant won, followed by any orders that replaced it.
    orders: Vec<OrderId>,
    /// Staff ended the entry, or removed units from the entrant's order.
    is_wronged: bool,
    /// Staff blocked the entrant while their order was unpaid, or ordered for them while they
    /// waited.
    is_blocked_by_staff: bool,
    /// The entrant's order was shipped.
    is_shipped: bool,
}

#[derive(Default)]
struct Witness {
    entrants: BTreeMap<(SaleId, u32), Entrant>,
    /// Lines of winners' orders that an exchange has emptied.
    emptied: BTreeSet<(OrderId, SaleId)>,
    /// The units scrapped from orders, by sale and by whether the order was won in the draw.
    scrapped: BTreeMap<(SaleId, bool), u64>,
    met: BTreeMap<&'static str, u32>,
    /// The staff actions that changed a draw's odds or what its entrants get, apart from actions on
    /// individual places.
    steered: Vec<(SaleId, &'static str)>,
}

/// The units of a line that an order holds or has bought.
fn units(order: &Order, sale: SaleId) -> u64 {
    let has_units = order.status == Status::PaymentPending || order.status.is_sold();
    let lines = order.lines.iter().filter(|it| has_units && it.pool == PoolId::Sale(sale));
    lines.map(|it| u64::from(it.units_left())).sum()
}

impl Witness {
    fn see(&mut self, before: &Memory, now: &Memory, actor: Actor, action: &Action) {
        let is_staff = [ADMIN, STAFF, SUPPORT].contains(&actor);
        for entry in now.all::<WaitlistEntry>() {
            if let (PoolId::Sale(sale), Some(lot)) = (entry.pool, entry.lot) {
                let entry = entry.clone();
                let orders = Vec::new();
                let new = Entrant {
                    entry,
                    orders,
                    is_wronged: false,
                    is_blocked_by_staff: false,
                    is_shipped: false,
                };
                self.entrants.entry((sale, lot.index)).or_insert(new);
            }
        }
        self.see_steering(before, now, is_staff);
        let scrapped: Vec<_> = now
            .sales()
            .map(|it| it.id)
            .filter_map(|sale| {
                let scrapped =
                    |rows: &Memory| rows.pool(PoolId::Sale(sale)).unwrap().balances.scrapped;
                let id = match action {
                    Action::OrderRefund(it) => it.id,
                    Action::OrderCancelWithRestock(it) => it.id,
                    _ => return None,
                };
                Some(((sale, self.winner(id, sale).is_some()), scrapped(now) - scrapped(before)))
            })
            .collect();
        for (key, more) in scrapped {
            *self.scrapped.entry(key).or_default() += more;
        }
        for ((sale, _), it) in &mut self.entrants {
            let customer = it.entry.customer;
            let waited = it.entry.is_waiting();
            match now.get::<WaitlistEntry>(it.entry.id) {
                Some(entry) => it.entry = (*entry).clone(),
                None if waited => {
                    (it.entry.status, it.entry.reason) =
                        (EntryStatus::Left, Some(EntryEnd::ByCustomer));
                }
                None => {}
            }
            it.is_wronged |= waited
                && match it.entry.reason {
                    Some(EntryEnd::ByCustomer | EntryEnd::Bought) => is_staff,
                    Some(EntryEnd::UserBlocked | EntryEnd::RemovedByShop) => true,
                    _ => false,
                };
            let is_new =
                |order: &&Order| order.customer == customer && before.order(order.id).is_none();
            let is_for_them = matches!(
                action,
                Action::OrderCreateFor(_) | Action::OrderReenter(_) | Action::OrderReinstate(_)
            );
            it.is_blocked_by_staff |=
                is_for_them && it.entry.is_waiting() && now.orders().any(|it| is_new(&it));
            let next =
                it.orders.last().map_or(it.entry.order, |id| now.order(*id)?.extra.reinstated_as);
            if let Some(next) =
                next.filter(|id| units(&now.order(*id).unwrap(), *sale) > 0 || it.orders.is_empty())
            {
                let is_emptied =
                    it.orders.last().is_some_and(|id| self.emptied.contains(&(*id, *sale)));
                if !is_emptied {
                    it.orders.push(next);
                    (it.is_wronged, it.is_blocked_by_staff) = (false, false);
                }
            }
            let Some(order) = it.orders.last().and_then(|id| now.order(*id)) else { continue };
            let had = before.order(order.id).filter(|it| it.is_unshipped());
            let has_less = had.is_some_and(|had| units(&order, *sale) < units(&had, *sale));
            it.is_wronged |= has_less && matches!(order.reason, None | Some(EndReason::ByStaff));
            it.is_shipped |= order.status == Status::Shipping;
            let blocks = matches!(action, Action::UserManage(it) if it.id == customer && it.blocked == Some(true));
            let was_active = before
                .get::<firstcome_domain::user::User>(customer)
                .is_some_and(|it| it.is_active());
            it.is_blocked_by_staff |=
                blocks && was_active && order.status == Status::PaymentPending;
            if order.lines.iter().all(|line| line.pool != PoolId::Sale(*sale)) {
                self.emptied.insert((order.id, *sale));
            }
        }
    }

    /// Records the changes between `before` and `now` that an entrant would see as staff
    /// influencing a draw.
    fn see_steering(&mut self, before: &Memory, now: &Memory, is_staff: bool) {
        for draw in before.all::<Draw>().filter(|it| it.entries > 0) {
            let id = draw.sale;
            let pool = PoolId::Sale(draw.sale);
            let [(old, was, had), (new, is, has)] = [before, now].map(|rows| {
                let sale = rows.sale(id).unwrap();
                (sale.clone(), rows.product(sale.product).unwrap(), rows.pool(pool).unwrap())
            });
            let waits = had.waiting > 0;
            let is_frozen = now.get::<Draw>(id).unwrap().root.is_some();
            let fee =
                |rows: &Memory| rows.shop().profile.shipping.first().map_or(0, |it| it.fee.amount);
            let is_taken_back = |it: &Order| {
                it.status == Status::Shipping
                    && self.winner(it.id, id).is_some()
                    && units(&now.order(it.id).unwrap(), id) < units(it, id)
                    && has.balances.scrapped == had.balances.scrapped
            };
            let seen = [
                (
                    "fewer units",
                    waits && !is_frozen && has.balances.available < had.balances.available,
                ),
                (
                    "paused",
                    waits
                        && is_frozen
                        && new.paused
                        && !new.closed
                        && (!old.paused || draw.root.is_none()),
                ),
                (
                    "worse terms",
                    waits
                        && (old.price.amount < new.price.amount
                            || new.per_customer_limit < old.per_customer_limit
                            || fee(before) < fee(now)),
                ),
                (
                    "another item",
                    waits
                        && (was.extra.options != is.extra.options
                            || was.extra.ships_from < is.extra.ships_from),
                ),
                ("withdrawn", waits && was.is_offered() && !is.is_offered()),
                ("taken back", is_staff && before.orders().any(is_taken_back)),
            ];
            self.steered.extend(seen.into_iter().filter(|it| it.1).map(|it| (id, it.0)));
        }
    }

    /// Checks whether staff were seen to influence this sale's draw.
    fn is_steered(&self, sale: SaleId) -> bool {
        self.steered.iter().any(|it| it.0 == sale)
    }

    /// Returns the index of the entrant who won an order's units of `sale`, if any.
    fn winner(&self, order: OrderId, sale: SaleId) -> Option<u32> {
        let mut entrants = self.entrants.iter().filter(|_| !self.emptied.contains(&(order, sale)));
        entrants.find(|(key, it)| key.0 == sale && it.orders.contains(&order)).map(|(key, _)| key.1)
    }

    /// Returns the statuses that the report may show for an entrant. There are two if the status
    /// depends on when staff blocked the entrant.
    fn fates(it: &Entrant, now: &Memory) -> Vec<PlaceStatus> {
        let order = it.orders.last().and_then(|id| now.order(*id));
        let own = match (order.as_ref().map(|it| it.status), it.entry.reason) {
            _ if it.is_wronged => PlaceStatus::RemovedByShop,
            _ if it.is_shipped => PlaceStatus::Paid,
            (Some(Status::PaymentPending), _) => PlaceStatus::Holding,
            (Some(Status::Expired), _) if it.is_blocked_by_staff => PlaceStatus::RemovedByShop,
            (Some(Status::Expired), _) => PlaceStatus::Unpaid,
            (Some(Status::Canceled), _) | (None, Some(EntryEnd::ByCustomer | EntryEnd::Bought)) => {
                PlaceStatus::Left
            }
            (Some(_), _) => PlaceStatus::Paid,
            (None, Some(EntryEnd::LimitReached)) => PlaceStatus::OverLimit,
            (None, _) => PlaceStatus::Waiting,
        };
        [own]
            .into_iter()
            .chain(
                (it.is_blocked_by_staff && order.is_none()).then_some(PlaceStatus::RemovedByShop),
            )
            .collect()
    }

    /// Checks a draw report against the history that the test has observed.
    fn recount(&mut self, now: &Memory, outcome: &DrawReport) -> Verdict {
        let sale = outcome.sale;
        let draw = now.get::<Draw>(outcome.sale).unwrap();
        prop_assert_eq!(outcome.reached(), draw.cursor);
        let shuffle = draw.shuffle();
        for place in 0..draw.cursor {
            let entrant = &self.entrants[&(sale, shuffle.as_ref().unwrap().index_at(place))];
            let fate = now.get::<DrawPlace>((sale, place)).unwrap().fate;
            prop_assert!(Self::fates(entrant, now).contains(&fate), "{fate:?} for {entrant:?}");
            *self.met.entry(fate.as_str()).or_default() += 1;
        }
        let sum = |of_draw: bool| {
            let orders = now.orders().filter(|it| self.winner(it.id, sale).is_some() == of_draw);
            orders.map(|it| units(it, sale)).sum::<u64>()
                + self.scrapped.get(&(sale, of_draw)).unwrap_or(&0)
        };
        let it = outcome.units;
        prop_assert_eq!((it.to_the_draw, it.to_others), (sum(true), sum(false)));
        prop_assert_eq!(
            it.at_freeze + it.added,
            it.withdrawn + it.to_the_draw + it.to_others + it.free()
        );
        Ok(())
    }

    /// Returns whether the last command gave units to somebody else although an entrant with a
    /// better place, who was still waiting or was removed by staff, could have had them.
    fn sees_one_passed(&self, before: &Memory, now: &Memory, outcome: &DrawReport) -> bool {
        let sale = outcome.sale;
        let pool = PoolId::Sale(outcome.sale);
        let Some(shuffle) = now.get::<Draw>(sale).unwrap().shuffle() else { return false };
        let orders = now
            .orders()
            .filter(|it| before.order(it.id).is_none() && it.extra.reinstates.is_none());
        let place_of =
            |order: &Order| self.winner(order.id, sale).map_or(u32::MAX, |it| shuffle.place_of(it));
        let mut gone: Vec<_> = orders.map(|it| (place_of(it), units(it, sale))).collect();
        if !before.sale(sale).unwrap().closed {
            let stocked = |rows: &Memory| rows.pool(pool).unwrap().balances.stocked();
            let free = before.pool(pool).unwrap().balances.available;
            gone.push((u32::MAX, stocked(before).saturating_sub(stocked(now)).min(free)));
        }
        let holds = |customer: UserId| {
            [before, now]
                .iter()
                .any(|rows| rows.usage(SALE, customer).is_some_and(|it| it.holding.is_some()))
        };
        let mut entrants = self.entrants.iter().filter(|(key, _)| key.0 == sale);
        entrants.any(|((_, index), it)| {
            let wanted = before
                .get::<WaitlistEntry>(it.entry.id)
                .map_or(it.entry.quantity, |it| it.quantity);
            let is_ahead = |(place, units): &(u32, u64)| {
                shuffle.place_of(*index) < *place && u64::from(wanted) <= *units
            };
            let fate = Self::fates(it, now)[0];
            gone.iter().any(is_ahead)
                && (fate == PlaceStatus::RemovedByShop
                    || (fate == PlaceStatus::Waiting && !holds(it.entry.customer)))
        })
    }
}

#[test]
fn the_draw_report_matches_an_independent_recount_in_random_histories() {
    let met: RefCell<BTreeMap<&str, u32>> = RefCell::default();
    let count = |what, times| *met.borrow_mut().entry(what).or_default() += times;
    let property = |(is_honest, early, late): (bool, Vec<Step>, Vec<Step>)| {
        let mut shop = drop::shop(true);
        let mut witness = Witness::default();
        let steps = early.into_iter().chain([(0, 1, 0, 1, Act::Of(Operation::Open))]).chain(late);
        for (fresh, step) in (100..).zip(steps) {
            shop.now += step.0;
            if matches!(step.4, Act::Of(Operation::Open)) {
                shop.now = shop.sale().opens_at.get();
            }
            // Run due timers first, so that the witness can tell their effects from the command's.
            for is_timer in [true, false] {
                let asked = (!is_timer).then(|| command(&shop, fresh, step)).flatten();
                let (actor, action) = asked.unwrap_or((Actor::Node, Action::Tick(Tick)));
                let before = shop.memory.clone();
                let warned = warning(&shop, actor, action.clone());
                shop.ask(actor, action.clone());
                let now = &shop.memory;
                witness.see(&before, now, actor, &action);
                for outcome in now.all::<DrawReport>() {
                    witness.recount(now, outcome)?;
                    let acts = |rows: &Memory| {
                        rows.get::<DrawActs>(outcome.sale).map_or(0, |it| it.total())
                    };
                    let shown = interventions(outcome) + acts(now);
                    prop_assert!(
                        shown > 0 || !witness.is_steered(outcome.sale),
                        "{:?} after {action:?}",
                        witness.steered
                    );
                    count("acts", (acts(now) > 0).into());
                    let is_passed = witness.sees_one_passed(&before, now, outcome);
                    prop_assert!(shown > 0 || !is_passed, "{action:?}: {outcome:?}");
                    prop_assert!(shown == 0 || !is_honest, "{action:?}: {outcome:?}");
                    let earlier = before.get::<DrawReport>(outcome.sale);
                    let grew = earlier.as_deref().map_or(0, interventions) + acts(&before) < shown;
                    prop_assert!(!grew || !warned.is_empty(), "{action:?}: {outcome:?}");
                    let is_same =
                        earlier.as_deref().is_some_and(|it| it.revision == outcome.revision);
                    prop_assert!(!is_same || earlier.as_deref() == Some(outcome));
                    count("passed", is_passed.into());
                    count("past_entrants", (outcome.units.past_entrants > 0).into());
                    count("to_others", (outcome.units.to_others > 0).into());
                }
            }
        }
        witness.met.into_iter().for_each(|(what, times)| count(what, times));
        Ok(())
    };
    let histories = prop::bool::weighted(0.2).prop_flat_map(|is_honest| {
        (Just(is_honest), steps(4..14, false, is_honest), steps(10..40, true, is_honest))
    });
    TestRunner::new(config()).run(&histories, property).unwrap();
    let fates =
        ["holding", "paid", "unpaid", "left", "waiting", "removed_by_shop"].map(|it| (it, 500));
    let rare = [("passed", 50), ("past_entrants", 100), ("to_others", 500), ("acts", 500)];
    enough(&met.into_inner(), &[&fates[..], &rare].concat());
}
