//! What a random history of orders must keep true of days, restocks and prices. The checks follow the
//! stock ledger, and are independent of how the rules keep track.

use std::collections::{BTreeMap, BTreeSet};

use firstcome_domain::command::*;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::order::{Line, Order};
use firstcome_domain::product::Product;
use firstcome_domain::registry::Declared as _;
use firstcome_domain::stock::PoolId;
use firstcome_domain::stock::row::{Reason, UnitState};
use firstcome_domain::{Outcome, journal::LedgerEntry};
use firstcome_testing::history::History;
use firstcome_testing::memory::{Lookups as _, Step};

#[derive(Default)]
pub(crate) struct Drops {
    /// The latest day of the pre-order units that have moved into each pool.
    days: BTreeMap<PoolId, Date>,
    /// The cases that the checks have met.
    met: BTreeSet<&'static str>,
}

impl Drops {
    pub(crate) fn begin(&mut self) {
        self.days.clear();
    }

    pub(crate) fn check(&mut self, history: &History, action: &Action, step: &Step, context: &str) {
        for entry in crate::shop::entry(&step.changes).into_iter().flat_map(|it| &it.movements) {
            self.follow_day(history, entry, context);
            self.check_restock(history, action, entry, context);
        }
        if matches!(step.outcome, Outcome::Done(_)) {
            self.check_prices(history, action, step, context);
        }
    }

    pub(crate) fn assert_all_met(&self) {
        let all = ["inherited day", "new price", "restock", "sale inherits", "scrap"];
        assert_eq!(self.met, all.into());
    }

    /// Moves a day along with the units, and checks the day of an order that takes them.
    fn follow_day(&mut self, history: &History, entry: &LedgerEntry, context: &str) {
        let LedgerEntry { pool, movement, order, peer, .. } = entry;
        if movement.from != UnitState::Available {
            return;
        }
        let sale = if let PoolId::Sale(id) = pool { history.memory.sale(*id) } else { None };
        let own = sale.filter(|it| !it.extra.is_draft).and_then(|it| it.extra.ships_from);
        let inherited = self.days.get(pool).copied();
        let Some(day) = own.max(inherited).filter(|it| history.now < it.start()) else { return };
        let order = order.filter(|_| movement.reason != Reason::Leftover);
        if let Some(order) = order.and_then(|id| history.memory.order(id)) {
            let product = match pool {
                PoolId::Product(id) => *id,
                PoolId::Sale(id) => history.memory.sale(*id).unwrap().product,
            };
            let is_taker =
                |it: &&Line| it.product == product && (peer.is_some() || it.pool == *pool);
            let promised = order.lines.iter().filter(is_taker).filter_map(|it| it.extra.ships_from);
            assert!(promised.max() >= Some(day), "{order:?} has units of {day:?} {context}");
            self.met.extend(inherited.map(|_| "inherited day"));
        } else if let Some(to) = peer {
            self.days.entry(*to).and_modify(|it| *it = day.max(*it)).or_insert(day);
            self.met.extend(matches!(to, PoolId::Sale(_)).then_some("sale inherits"));
        }
    }

    /// Checks that a unit which has left the shop is restocked only if staff ask for that.
    fn check_restock(
        &mut self,
        history: &History,
        action: &Action,
        entry: &LedgerEntry,
        context: &str,
    ) {
        let order = entry.order.filter(|_| entry.movement.from == UnitState::Sold);
        let Some(order) = order.and_then(|id| history.memory.order(id)) else { return };
        let has_left = |line: &Line| match (line.extra.no_shipping, order.needs_shipping()) {
            (false, _) => order.shipped_at().is_some(),
            (true, true) => line.extra.is_handed_over,
            (true, false) => order.delivered_at().is_some(),
        };
        if !order.lines.iter().any(|it| it.pool == entry.pool && has_left(it)) {
            return;
        }
        let is_asked = match action {
            Action::ReturnReceive(it) => it.restock,
            Action::OrderRefund(it) => it.restock == Some(true),
            Action::OrderCancelWithRestock(it) => it.restock,
            _ => false,
        };
        let is_restocked = entry.movement.to == UnitState::Available;
        assert!(!is_restocked || (is_asked && !entry.by_node), "{entry:?} of {order:?} {context}");
        self.met.insert(if is_restocked { "restock" } else { "scrap" });
    }

    /// Checks that a new order pays the prices that pages show, and that a new price reaches buyers unless
    /// staff said that it should not.
    fn check_prices(&mut self, history: &History, action: &Action, step: &Step, context: &str) {
        let memory = &history.memory;
        if let Action::OrderCreate(_) | Action::OrderReserve(_) | Action::WishlistOrder(_) = action
        {
            let created = step.changes.iter().filter(|it| it.before.is_none());
            for line in created
                .filter_map(|it| Order::from_any(it.after.as_ref()?))
                .flat_map(|it| &it.lines)
            {
                let shown = match line.pool {
                    PoolId::Product(id) => memory.product(id).unwrap().price,
                    PoolId::Sale(id) => memory.sale(id).unwrap().price,
                };
                assert_eq!(line.unit_price, shown, "{context}");
            }
        }
        let Action::ProductUpdate(update @ ProductUpdate { price: Some(price), .. }) = action
        else {
            return;
        };
        let mut before =
            step.changes.iter().filter_map(|it| Product::from_any(it.before.as_ref()?));
        let is_new = before.any(|it| it.id == update.id && it.price != *price);
        let product = memory.product(update.id).unwrap();
        let goods = product.with_variants().filter_map(|id| memory.product(id));
        let goods: Vec<_> = goods.filter(|it| !it.is_parent()).collect();
        let reached: Vec<_> =
            goods.iter().filter(|it| it.price == *price).map(|it| it.id).collect();
        let scope = update.extra.price_scope;
        assert!(scope.is_some() || !is_new || !reached.is_empty(), "nobody pays it {context}");
        assert!(scope.is_none_or(|it| !it.variants) || reached.len() == goods.len(), "{context}");
        if scope.map_or(is_new, |it| it.sales) {
            let follows = |id| {
                goods.iter().any(|it| it.id == id && (id == update.id || !it.extra.has_own_price))
            };
            for sale in memory.sales().filter(|it| follows(it.product)) {
                let is_open = sale.has_begun(history.now) && !sale.is_over(history.now);
                assert!(!is_open || sale.price == *price, "{sale:?} keeps its price {context}");
                self.met.extend(is_open.then_some("new price"));
            }
        }
    }
}
