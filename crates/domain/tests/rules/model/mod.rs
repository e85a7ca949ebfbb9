//! A naive reference model of the rules. It keeps no balances, only a list of orders and the units
//! supplied to each pool, and recounts everything for every query. `orders` models what happens to
//! an order after it is placed.

mod mixed;
mod orders;
mod plans;

use std::collections::{BTreeMap, VecDeque};

use firstcome_domain::command::*;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::order::Status;
use firstcome_domain::receipt::ReceiptScope;
use firstcome_domain::settings::Settings;
use firstcome_domain::stock::PoolId;
use firstcome_domain::{Millis, OrderId, SaleId, UserId, WaitlistEntryId};

use self::mixed::needs_level_4;
pub(crate) use self::orders::Summary;
use self::orders::{Item, Sold};
use self::plans::needs_level_3;
use crate::history::{CLUSTER, POOLS, Q};
use crate::shop::{DAY, P, PAY_WITHIN};

#[derive(Default)]
struct Goods {
    price: i64,
    no_shipping: bool,
    is_final_sale: bool,
    ships_from: i64,
    cancel_until: Option<i64>,
}

/// A waitlist entry. Entries are kept in log order.
struct Waiter {
    id: WaitlistEntryId,
    pool: PoolId,
    customer: UserId,
    quantity: u64,
    has_address: bool,
    waits: bool,
}

struct Offer {
    opens: i64,
    closes: i64,
    limit: u64,
    pay_within: i64,
    price: i64,
    paused: bool,
    closed: bool,
    is_called_off: bool,
}

#[derive(Default)]
pub(crate) struct Model {
    now: i64,
    /// 0 until the level is raised.
    level: u16,
    /// `None` until the settings are first updated.
    settings: Option<Settings>,
    products: BTreeMap<PoolId, Goods>,
    /// Whether the product that all sales belong to is discontinued.
    discontinued: bool,
    offers_withdrawal: bool,
    /// When staff last exported the addresses of all parcels.
    exported_at: Option<i64>,
    /// The units added to each pool, minus those removed from it.
    supply: BTreeMap<PoolId, u64>,
    scrapped: BTreeMap<PoolId, u64>,
    sales: BTreeMap<PoolId, Offer>,
    orders: Vec<Sold>,
    /// Each customer's wishlist, in the order in which its items were first added.
    wishes: BTreeMap<UserId, Vec<RequestedLine>>,
    places: Vec<Waiter>,
    /// Ids for the orders that this log entry creates from waitlist entries.
    fresh_ids: VecDeque<OrderId>,
    receipts: BTreeMap<ReceiptScope, ([u8; 32], &'static str, i64)>,
}

impl Model {
    /// Applies a command, and returns its expected outcome code. Orders created from a waitlist
    /// take their ids from `fresh_ids`.
    pub(crate) fn decide(
        &mut self,
        command: &Command,
        now: i64,
        fresh_ids: VecDeque<OrderId>,
    ) -> &'static str {
        self.now = now;
        self.fresh_ids = fresh_ids;
        self.let_time_pass();
        self.serve_lines();
        let action = &command.action;
        if (self.level < 2 && needs_level_2(action))
            || (self.level < 3 && needs_level_3(action))
            || (self.level < 4 && needs_level_4(action))
        {
            return "feature_unavailable";
        }
        if let Some(key) = command.receipt
            && let Some((fingerprint, code, expires)) = self.receipts.get(&key.scope)
            && now < *expires
        {
            return if *fingerprint == key.fingerprint { code } else { "idempotency_key_reused" };
        }
        let code = self.act(command.actor, &command.action).err().unwrap_or("done");
        self.drain_closed_sales();
        self.serve_lines();
        if let Some(key) = command.receipt {
            self.receipts.insert(key.scope, (key.fingerprint, code, now + DAY));
        }
        code
    }

    pub(crate) fn summaries(&self) -> BTreeMap<OrderId, Summary> {
        self.orders.iter().map(|order| (order.id, order.summary())).collect()
    }

    /// Items on all wishlists.
    pub(crate) fn wished(&self) -> usize {
        self.wishes.values().map(Vec::len).sum()
    }

    /// Returns the number of entries that are waiting for a pool.
    pub(crate) fn waiting(&self, pool: PoolId) -> usize {
        self.places.iter().filter(|place| place.waits && place.pool == pool).count()
    }

    /// Available, held, sold and scrapped units.
    pub(crate) fn balances(&self, pool: PoolId) -> [u64; 4] {
        let held = self.units(pool, |order| order.status == Status::PaymentPending);
        let sold = self.units(pool, |order| order.status.is_sold());
        [self.available(pool), held, sold, *self.scrapped.get(&pool).unwrap_or(&0)]
    }

    fn units(&self, pool: PoolId, wanted: impl Fn(&Sold) -> bool) -> u64 {
        let orders = self.orders.iter().filter(|order| wanted(order));
        let lines = orders.flat_map(|order| &order.lines);
        lines.filter(|line| line.pool == pool).map(|line| line.left).sum()
    }

    fn available(&self, pool: PoolId) -> u64 {
        let taken = self
            .units(pool, |order| order.status == Status::PaymentPending || order.status.is_sold());
        self.supply.get(&pool).unwrap_or(&0) - taken - self.scrapped.get(&pool).unwrap_or(&0)
    }

    fn let_time_pass(&mut self) {
        for position in 0..self.orders.len() {
            self.run_timer(position);
        }
        for offer in self.sales.values_mut() {
            offer.closed |= offer.closes <= self.now;
        }
        self.drain_closed_sales();
    }

    fn drain_closed_sales(&mut self) {
        let closed: Vec<_> =
            self.sales.iter().filter(|(_, offer)| offer.closed).map(|(pool, _)| *pool).collect();
        for pool in closed {
            let left = self.available(pool);
            *self.supply.get_mut(&pool).unwrap() -= left;
            *self.supply.get_mut(&P).unwrap() += left;
        }
    }

    /// Serves each waitlist in order of arrival, as far as units are available.
    fn serve_lines(&mut self) {
        for pool in POOLS {
            let offer = self.sales.get(&pool);
            if offer.is_some_and(|offer| offer.closed) {
                self.places.iter_mut().filter(|p| p.pool == pool).for_each(|p| p.waits = false);
            }
            let is_open = offer.is_none_or(|offer| !offer.paused && !offer.closed);
            while let Some(place) =
                self.next_in_line(pool).filter(|_| is_open && !self.discontinued)
            {
                self.places[place].waits = false;
                let Waiter { customer, mut quantity, has_address, .. } = self.places[place];
                if let Some(offer) = self.sales.get(&pool).filter(|_| self.level >= 3) {
                    let used =
                        self.units(pool, |it| it.customer == customer && it.status.is_sold());
                    quantity = quantity.min(offer.limit.saturating_sub(used)).max(1);
                }
                if self.may_have(customer, &[(pool, quantity)], self.level >= 3).is_err() {
                    continue;
                }
                let id = self.fresh_ids.pop_front().expect("the rules served fewer than the model");
                self.hold(id, customer, vec![self.item((pool, quantity))], has_address);
                self.orders.last_mut().unwrap().is_from_line = true;
            }
        }
    }

    fn next_in_line(&self, pool: PoolId) -> Option<usize> {
        let free = self.available(pool);
        let limit =
            self.sales.get(&pool).filter(|_| self.level >= 3).map_or(u64::MAX, |it| it.limit);
        self.places
            .iter()
            .position(|it| it.waits && it.pool == pool && it.quantity.min(limit) <= free)
    }

    fn join(&mut self, actor: Actor, ask: &WaitlistJoin) -> Result<(), &'static str> {
        let Actor::User { id: customer, .. } = actor else { return Err("permission_denied") };
        let pool = ask.target;
        let quantity = u64::from(ask.quantity);
        if quantity == 0 {
            return Err("invalid_field");
        }
        self.is_open(&[(pool, quantity)])?;
        let verdict = self.may_have(customer, &[(pool, quantity)], true);
        if verdict == Err("already_holding") {
            return verdict;
        }
        if self.places.iter().any(|it| it.waits && it.pool == pool && it.customer == customer) {
            return Err("already_waiting");
        }
        if verdict == Err("limit_reached") {
            return verdict;
        }
        if self.available(pool) >= quantity && self.next_in_line(pool).is_none() {
            return Err("not_sold_out");
        }
        let has_address = ask.address != Some(ShipTo::Later);
        self.places.push(Waiter { id: ask.id, pool, customer, quantity, has_address, waits: true });
        Ok(())
    }

    fn act(&mut self, actor: Actor, action: &Action) -> Result<(), &'static str> {
        match action {
            Action::ProductCreate(ask) => {
                let goods = Goods { price: ask.price.amount, ..Goods::default() };
                self.products.insert(PoolId::Product(ask.id), goods);
                self.supply.insert(PoolId::Product(ask.id), ask.stock);
                Ok(())
            }
            Action::SaleCreate(ask) => {
                self.offer(ask);
                Ok(())
            }
            Action::OrderCreate(ask) => self.order(actor, ask),
            Action::WishlistSet(ask) => {
                if ask.quantity == 0 {
                    return Err("invalid_field");
                }
                if self.discontinued {
                    return Err("product_discontinued");
                }
                let WishlistSet { target, quantity } = *ask;
                let wishes = self.wishes(actor);
                match wishes.iter_mut().find(|wish| wish.target == target) {
                    Some(wish) => wish.quantity = quantity,
                    None => wishes.push(RequestedLine { target, quantity }),
                }
                Ok(())
            }
            Action::WishlistRemove(ask) => {
                let wishes = self.wishes(actor);
                let place = wishes.iter().position(|wish| wish.target == ask.target);
                wishes.remove(place.ok_or("not_found")?);
                Ok(())
            }
            Action::WishlistClear(_) => {
                self.wishes(actor).clear();
                Ok(())
            }
            Action::WishlistOrder(ask) => {
                let lines = self.wishes(actor).clone();
                if lines.is_empty() {
                    return Err("wishlist_empty");
                }
                let WishlistOrder { id, address, expected_total, .. } = ask.clone();
                self.order(
                    actor,
                    &OrderCreate { id, lines, address, expected_total, pass: Pass::default() },
                )
            }
            Action::WaitlistJoin(ask) => self.join(actor, ask),
            Action::WaitlistLeave(ask) => {
                let Actor::User { id, .. } = actor else { panic!("the node waits for nothing") };
                let mut places = self.places.iter_mut();
                let place = places.find(|place| place.id == ask.id && place.customer == id);
                place.ok_or("not_found")?.waits = false;
                Ok(())
            }
            Action::StockAdjust(ask) => self.adjust(ask),
            Action::SaleAllot(ask) => self.allot(ask),
            Action::SalePause(ask) => self.live_offer(ask.id).map(|offer| offer.paused = true),
            Action::SaleResume(ask) => self.live_offer(ask.id).map(|offer| offer.paused = false),
            Action::SaleClose(ask) => self.live_offer(ask.id).map(|offer| offer.closed = true),
            Action::ProductSetStatus(ask) => {
                self.discontinued = ask.discontinued;
                Ok(())
            }
            Action::ProductUpdate(ask) => {
                self.change_product(ask);
                Ok(())
            }
            Action::SaleUpdate(ask) => self.change_sale(ask),
            Action::SaleCallOff(ask) => self.call_off(ask),
            Action::WaitlistLower(ask) => self.lower(actor, ask),
            Action::TransferRecord(ask) => self.transfer(actor, ask),
            Action::OrderWithdraw(ask) => self.withdraw(ask),
            Action::WithdrawalDecide(ask) => self.judge(actor, ask),
            Action::ShopUpdate(ask) => {
                self.offers_withdrawal = ask.profile.withdrawal;
                Ok(())
            }
            Action::AddressExport(_) => {
                self.exported_at = Some(self.now);
                Ok(())
            }
            Action::SettingsUpdate(ask)
            | Action::SettingsExtraUpdate(SettingsExtraUpdate { update: ask, .. }) => {
                self.settings = Some(ask.settings);
                Ok(())
            }
            Action::FeatureLevelRaise(ask) => self.raise(actor, ask.to),
            Action::OrderReinstate(ask) => self.reinstate(ask),
            Action::Tick(_)
            | Action::MessageSend(_)
            | Action::MailingStep(_)
            | Action::EmailCodeRequest(_)
            | Action::EmailCodeConfirm(_)
            | Action::UserSignUp(_) => Ok(()),
            other => self.act_on_order(actor, other),
        }
    }

    fn wishes(&mut self, actor: Actor) -> &mut Vec<RequestedLine> {
        let Actor::User { id, .. } = actor else { panic!("the node wishes for nothing") };
        self.wishes.entry(id).or_default()
    }

    fn offer(&mut self, ask: &SaleCreate) {
        let general = PoolId::Product(ask.product);
        let allotted = PoolId::Sale(ask.id);
        *self.supply.get_mut(&general).unwrap() -= ask.units;
        self.supply.insert(allotted, ask.units);
        let offer = Offer {
            opens: ask.opens_at.get(),
            closes: ask.closes_at.map_or(i64::MAX, Millis::get),
            limit: ask.per_customer_limit.into(),
            pay_within: ask.pay_within_ms.unwrap_or(PAY_WITHIN),
            price: ask.price.map_or(self.products[&general].price, |price| price.amount),
            paused: false,
            closed: false,
            is_called_off: false,
        };
        self.sales.insert(allotted, offer);
    }

    fn order(&mut self, actor: Actor, ask: &OrderCreate) -> Result<(), &'static str> {
        let Actor::User { id: customer, .. } = actor else { return Err("permission_denied") };
        if ask.lines.iter().any(|line| line.quantity == 0) {
            return Err("invalid_field");
        }
        let mut lines: Vec<(PoolId, u64)> = Vec::new();
        for line in &ask.lines {
            match lines.iter_mut().find(|known| known.0 == line.target) {
                Some(known) => known.1 += u64::from(line.quantity),
                None => lines.push((line.target, line.quantity.into())),
            }
        }
        self.is_open(&lines)?;
        self.may_have(customer, &lines, false)?;
        let is_short = |line: &(PoolId, u64)| {
            self.available(line.0) < line.1 || self.next_in_line(line.0).is_some()
        };
        if lines.iter().any(is_short) {
            return Err("sold_out");
        }
        for place in self.places.iter_mut().filter(|place| place.customer == customer) {
            place.waits &= lines.iter().all(|line| line.0 != place.pool);
        }
        let items = lines.into_iter().map(|line| self.item(line)).collect();
        self.hold(ask.id, customer, items, ask.address != Some(ShipTo::Later));
        Ok(())
    }

    /// Fails with the refusal code unless all pools in `lines` accept orders.
    fn is_open(&self, lines: &[(PoolId, u64)]) -> Result<(), &'static str> {
        let offers = || lines.iter().filter_map(|line| self.sales.get(&line.0));
        if self.discontinued && lines.iter().any(|line| line.0 != Q) {
            return Err("product_discontinued");
        }
        if offers().any(|offer| offer.paused) {
            return Err("sale_paused");
        }
        if offers().any(|offer| self.now < offer.opens && !offer.closed) {
            return Err("sale_not_open");
        }
        if offers().any(|offer| offer.closed) {
            return Err("sale_closed");
        }
        Ok(())
    }

    /// Fails with the refusal code if ordering `lines` would exceed one of the customer's limits.
    fn may_have(
        &self,
        customer: UserId,
        lines: &[(PoolId, u64)],
        is_in_line: bool,
    ) -> Result<(), &'static str> {
        let offers = || lines.iter().filter_map(|line| Some((self.sales.get(&line.0)?, *line)));
        let unpaid =
            |order: &Sold| order.customer == customer && order.status == Status::PaymentPending;
        if offers().any(|(_, line)| self.units(line.0, unpaid) > 0) {
            return Err("already_holding");
        }
        let counts = |order: &&Sold| unpaid(order) && !(order.is_from_line && self.level >= 3);
        if !is_in_line && self.orders.iter().filter(counts).count() >= 10 {
            return Err("too_many_pending_orders");
        }
        let mine =
            |order: &Sold| order.customer == customer && (unpaid(order) || order.status.is_sold());
        if offers().any(|(offer, line)| self.units(line.0, mine) + line.1 > offer.limit) {
            return Err("limit_reached");
        }
        Ok(())
    }

    /// Returns the product that a pool's units belong to.
    fn product_of(&self, pool: PoolId) -> &Goods {
        &self.products[if self.sales.contains_key(&pool) { &P } else { &pool }]
    }

    /// Builds an order line with the pool's current price and terms.
    fn item(&self, (pool, quantity): (PoolId, u64)) -> Item {
        let Goods { price, no_shipping, is_final_sale, cancel_until, .. } = *self.product_of(pool);
        let price = self.sales.get(&pool).map_or(price, |offer| offer.price);
        Item {
            pool,
            left: quantity,
            price,
            no_shipping,
            is_final_sale,
            cancel_until,
            keeps: 0,
            withdrawn: 0,
            is_granted: false,
        }
    }

    fn hold(&mut self, id: OrderId, customer: UserId, lines: Vec<Item>, has_address: bool) {
        let settings = self.settings.unwrap_or_default();
        let hold =
            |pool| self.sales.get(pool).map_or(settings.pay_within_ms, |offer| offer.pay_within);
        let due = self.now + lines.iter().map(|line| hold(&line.pool)).min().unwrap();
        let wishes = self.wishes.entry(customer).or_default();
        wishes.retain(|wish| lines.iter().all(|line| line.pool != wish.target));
        let mut order = Sold::new(id, customer, lines, has_address, due, self.level >= 2);
        order.return_window = if self.level >= 3 { settings.return_window_ms } else { 0 };
        order.offers_withdrawal = self.offers_withdrawal;
        self.orders.push(order);
        self.pay_if_free(self.orders.len() - 1);
    }

    fn reinstate(&mut self, ask: &OrderReinstate) -> Result<(), &'static str> {
        let position = self.find(ask.expired)?;
        let old = self.orders[position].clone();
        ensure(old.status == Status::Expired, "wrong_status")?;
        ensure(!old.is_reinstated, "already_reinstated")?;
        let lines: Vec<_> = old.lines.iter().map(|line| (line.pool, line.left)).collect();
        let is_off = |pool| self.sales.get(&pool).is_some_and(|offer| offer.is_called_off);
        ensure(!lines.iter().any(|line| is_off(line.0)), "sale_closed")?;
        let is_closed = |pool| self.sales.get(&pool).is_some_and(|offer| offer.closed);
        let source = |pool| if is_closed(pool) { P } else { pool };
        let sources: Vec<_> = lines.iter().map(|line| (source(line.0), line.1)).collect();
        self.is_open(&sources)?;
        self.may_have(old.customer, &lines, false)?;
        for (pool, _) in &sources {
            let need: u64 = sources.iter().filter(|it| it.0 == *pool).map(|it| it.1).sum();
            ensure(self.waiting(*pool) == 0 && need <= self.available(*pool), "sold_out")?;
        }
        for ((pool, quantity), (source, _)) in lines.iter().zip(&sources) {
            *self.supply.get_mut(source).unwrap() -= quantity;
            *self.supply.get_mut(pool).unwrap() += quantity;
        }
        // An order placed at feature level 1 stored its prices but no other terms, so its
        // reinstatement gets the current terms.
        let again = |line: &Item| {
            if old.has_terms {
                *line
            } else {
                Item { price: line.price, ..self.item((line.pool, line.left)) }
            }
        };
        let items = old.lines.iter().map(again).collect();
        self.orders[position].is_reinstated = true;
        self.hold(ask.id, old.customer, items, old.has_address);
        Ok(())
    }

    fn change_product(&mut self, ask: &ProductUpdate) {
        let goods = self.products.get_mut(&PoolId::Product(ask.id)).unwrap();
        goods.price = ask.price.map_or(goods.price, |price| price.amount);
        goods.no_shipping = ask.no_shipping.unwrap_or(goods.no_shipping);
        goods.is_final_sale = ask.extra.is_final_sale.unwrap_or(goods.is_final_sale);
        if let Some(until) = ask.extra.cancel_until {
            goods.cancel_until = until.map(Millis::get);
        }
        if let Some(date) = ask.extra.ships_from {
            goods.ships_from = date.map_or(0, |date| date.start().get());
        }
    }

    fn raise(&mut self, actor: Actor, to: u16) -> Result<(), &'static str> {
        ensure(self.level < to, "invalid_field")?;
        self.level = to;
        if actor == CLUSTER && self.settings.is_none() {
            self.settings = Some(Settings {
                ship_after_ms: None,
                deliver_after_ms: Some(7 * DAY),
                return_window_ms: 14 * DAY,
                return_after_ms: None,
                ..Settings::default()
            });
        }
        Ok(())
    }

    fn adjust(&mut self, ask: &StockAdjust) -> Result<(), &'static str> {
        let available = self.available(ask.pool);
        let scrapped = self.scrapped.entry(ask.pool).or_default();
        let supply = self.supply.get_mut(&ask.pool).unwrap();
        let source = match ask.adjustment {
            Adjustment::In if self.sales.get(&ask.pool).is_some_and(|offer| offer.closed) => {
                return Err("sale_closed");
            }
            Adjustment::In => u64::MAX,
            Adjustment::Out | Adjustment::Scrap => available,
            Adjustment::Unscrap => *scrapped,
        };
        if source < ask.quantity {
            return Err("not_enough_units");
        }
        match ask.adjustment {
            Adjustment::In => *supply += ask.quantity,
            Adjustment::Out => *supply -= ask.quantity,
            Adjustment::Scrap => *scrapped += ask.quantity,
            Adjustment::Unscrap => *scrapped -= ask.quantity,
        }
        Ok(())
    }

    fn allot(&mut self, ask: &SaleAllot) -> Result<(), &'static str> {
        let general = P;
        let allotted = PoolId::Sale(ask.id);
        self.live_offer(ask.id)?;
        let (from, to) = match ask.allotment {
            Allotment::UpFromNew => (None, allotted),
            Allotment::UpFromGeneral => (Some(general), allotted),
            Allotment::Down => (Some(allotted), general),
        };
        if let Some(from) = from {
            if self.available(from) < ask.quantity {
                return Err("not_enough_units");
            }
            *self.supply.get_mut(&from).unwrap() -= ask.quantity;
        }
        *self.supply.get_mut(&to).unwrap() += ask.quantity;
        Ok(())
    }

    fn live_offer(&mut self, id: SaleId) -> Result<&mut Offer, &'static str> {
        let offer = self.sales.get_mut(&PoolId::Sale(id)).unwrap();
        if offer.closed { Err("sale_closed") } else { Ok(offer) }
    }
}

fn ensure(is_fine: bool, code: &'static str) -> Result<(), &'static str> {
    if is_fine { Ok(()) } else { Err(code) }
}

/// Returns whether a command needs feature level 2. Covers only the commands that histories use.
fn needs_level_2(action: &Action) -> bool {
    match action {
        Action::OrderAddressSet(_)
        | Action::OrderReinstate(_)
        | Action::ReturnReject(_)
        | Action::ReturnWithdraw(_)
        | Action::ProductUpdate(_) => true,
        Action::OrderCreate(OrderCreate { address, .. })
        | Action::WaitlistJoin(WaitlistJoin { address, .. }) => *address == Some(ShipTo::Later),
        Action::OrderShip(ask) => ask.carrier.is_some(),
        Action::OrderRefund(ask) => ask.amount.is_some() || !ask.lines.is_empty(),
        Action::SettingsUpdate(ask) => ask.settings.return_after_ms.is_none(),
        _ => false,
    }
}
