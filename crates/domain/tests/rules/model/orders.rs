//! The model's orders: payments, timers, returns and refunds. An order tracks only the amount that
//! the shop keeps and, for each line, the units that are left.

use firstcome_domain::command::*;
use firstcome_domain::order::Status;
use firstcome_domain::stock::PoolId;
use firstcome_domain::{OrderId, UserId};

use super::{Model, ensure};
use crate::history::Q;
use crate::shop::{MINUTE, P};

type Verdict = Result<(), &'static str>;

const NEVER: i64 = i64::MAX;

/// A line of an order.
#[derive(Clone, Copy)]
pub(super) struct Item {
    pub(super) pool: PoolId,
    /// Units that were not refunded.
    pub(super) left: u64,
    pub(super) price: i64,
    pub(super) no_shipping: bool,
    pub(super) is_final_sale: bool,
    pub(super) cancel_until: Option<i64>,
    /// Units that the requested return leaves out.
    pub(super) keeps: u64,
    /// Units in a withdrawal that staff have not decided yet.
    pub(super) withdrawn: u64,
    /// The requested return includes this line, even if it is a final sale.
    pub(super) is_granted: bool,
}

#[derive(Clone)]
#[expect(clippy::struct_excessive_bools, reason = "the model is naive on purpose")]
pub(super) struct Sold {
    pub(super) id: OrderId,
    pub(super) customer: UserId,
    pub(super) lines: Vec<Item>,
    pub(super) status: Status,
    pub(super) has_address: bool,
    /// The order was placed at feature level 2 or later.
    pub(super) has_terms: bool,
    pub(super) is_reinstated: bool,
    pub(super) is_from_line: bool,
    /// The return window that its buyer was promised.
    pub(super) return_window: i64,
    pub(super) total: i64,
    /// The amount that was paid for the order and is not being refunded.
    pub(super) kept: i64,
    /// The amount by which a bank transfer exceeded the total.
    pub(super) surplus: i64,
    pub(super) paid_at: i64,
    /// The order's parcel changed after its address was exported.
    had_label: bool,
    pub(super) offers_withdrawal: bool,
    /// Staff advanced the order without shipping a parcel.
    pub(super) is_handed_over: bool,
    /// When a timer advances the order to its next status.
    pub(super) due: i64,
    /// A timer, not staff, marked the order as shipped or delivered.
    pub(super) is_assumed: bool,
    /// The status, deadline and `is_assumed` from before the return was requested. Feature level 1
    /// does not store them.
    pub(super) before_return: Option<(Status, i64, bool)>,
    return_requested_at: i64,
    pub(super) captures: Vec<String>,
    /// Whether the buyer has selected a payment method.
    chosen: bool,
    /// A provider is capturing the payment.
    confirming: bool,
    /// The deadline for the provider's response.
    answer_by: i64,
    attempt: u32,
    /// The latest time to which payment attempts can extend `due`.
    due_max: Option<i64>,
}

/// What the rules and the model must agree on, for each order.
#[derive(PartialEq, Eq, Debug)]
pub(crate) struct Summary {
    pub(crate) status: Status,
    pub(crate) due: Option<i64>,
    /// The sold units of each line.
    pub(crate) sold: Vec<u64>,
    /// The captured amount minus refunds.
    pub(crate) kept: i64,
}

impl Sold {
    pub(super) fn new(
        id: OrderId,
        customer: UserId,
        lines: Vec<Item>,
        has_address: bool,
        due: i64,
        has_terms: bool,
    ) -> Self {
        let total = lines.iter().map(|line| line.price * i64::try_from(line.left).unwrap()).sum();
        Self {
            id,
            customer,
            lines,
            status: Status::PaymentPending,
            has_address,
            has_terms,
            is_reinstated: false,
            is_from_line: false,
            return_window: 0,
            total,
            kept: 0,
            surplus: 0,
            paid_at: 0,
            had_label: false,
            offers_withdrawal: false,
            is_handed_over: false,
            due,
            is_assumed: false,
            before_return: None,
            return_requested_at: 0,
            captures: Vec::new(),
            chosen: false,
            confirming: false,
            answer_by: 0,
            attempt: 0,
            due_max: None,
        }
    }

    pub(super) fn summary(&self) -> Summary {
        let due = (self.due != NEVER).then_some(self.due);
        Summary { status: self.status, due, sold: self.sold(), kept: self.kept }
    }

    pub(super) fn sold(&self) -> Vec<u64> {
        self.lines.iter().map(|line| if self.status.is_sold() { line.left } else { 0 }).collect()
    }

    pub(super) fn returnable(&self) -> Vec<u64> {
        let is_granted = |line: &Item| line.is_granted && self.status == Status::ReturnRequested;
        let units =
            |line: &Item| if line.is_final_sale && !is_granted(line) { 0 } else { line.left };
        self.lines.iter().map(units).collect()
    }

    pub(super) fn price_of(&self, units: &[u64]) -> i64 {
        self.lines.iter().zip(units).map(|(line, n)| line.price * i64::try_from(*n).unwrap()).sum()
    }

    /// The units that the requested return gives back.
    pub(super) fn returning(&self) -> Vec<u64> {
        self.returnable()
            .iter()
            .zip(&self.lines)
            .map(|(units, it)| units.saturating_sub(it.keeps))
            .collect()
    }

    /// Returns whether the delivery was reported rather than assumed, or the order has no parcel.
    fn has_arrived(&self) -> bool {
        let (status, _, is_assumed) = self
            .before_return
            .filter(|_| self.status == Status::ReturnRequested)
            .unwrap_or((self.status, 0, self.is_assumed));
        (status == Status::Delivered && !is_assumed) || !self.has_parcel()
    }

    /// Returns the amount that the requested return refunds.
    pub(super) fn return_amount(&self) -> i64 {
        let units = self.returning();
        if units == self.sold() { self.kept } else { self.price_of(&units).min(self.kept) }
    }

    pub(super) fn has_parcel(&self) -> bool {
        self.lines.iter().any(|line| line.left > 0 && !line.no_shipping)
    }

    pub(super) fn has_label(&self, exported_at: Option<i64>) -> bool {
        self.status == Status::Paid && self.has_parcel() && exported_at >= Some(self.paid_at)
    }

    pub(super) fn lacks_address(&self) -> bool {
        self.has_parcel() && !self.has_address
    }

    /// Converts the requested lines of a refund or return to a quantity for each order line. Fails
    /// with `invalid_field` if one matches no order line.
    pub(super) fn named(&self, asked: &[RequestedLine]) -> Result<Vec<u64>, &'static str> {
        let mut units = vec![0; self.lines.len()];
        for RequestedLine { target, quantity } in asked {
            let positions = 0..self.lines.len();
            let exact = positions.clone().find(|at| self.lines[*at].pool == *target);
            let of_sales: Vec<_> = positions.filter(|at| self.lines[*at].pool != Q).collect();
            let by_product = (*target == P && of_sales.len() == 1).then(|| of_sales[0]);
            units[exact.or(by_product).ok_or("invalid_field")?] += u64::from(*quantity);
        }
        Ok(units)
    }
}

impl Model {
    pub(super) fn act_on_order(&mut self, actor: Actor, action: &Action) -> Verdict {
        match action {
            Action::OrderCancel(ask) => self.cancel(actor, self.reach(actor, ask.id)?, true),
            Action::OrderCancelWithRestock(ask) => {
                self.cancel(actor, self.find(ask.id)?, ask.restock)
            }
            Action::OrderAddressSet(ask) => self.set_address(self.reach(actor, ask.id)?),
            Action::OrderShip(ask) => self.ship(self.find(ask.id)?, ask),
            Action::OrderDeliver(ask) => {
                let at = self.find(ask.id)?;
                let order = &self.orders[at];
                let is_handover = order.status == Status::Paid && !order.has_parcel();
                ensure(order.status == Status::Shipping || is_handover, "wrong_status")?;
                ensure(!(is_handover && order.waits_for_staff()), "withdrawal_open")?;
                self.enter(at, Status::Delivered);
                Ok(())
            }
            Action::OrderConfirm(ask) => {
                let at = self.in_status(self.reach(actor, ask.id)?, Status::Delivered)?;
                if self.offers_withdrawal || self.orders[at].offers_withdrawal {
                    self.orders[at].is_assumed = false;
                } else {
                    self.enter(at, Status::Confirmed);
                }
                Ok(())
            }
            Action::OrderReturn(ask) => self.request_return(self.reach(actor, ask.id)?, &[]),
            Action::OrderReturnLines(ask) => {
                self.request_return(self.reach(actor, ask.id)?, &ask.lines)
            }
            Action::ReturnReceive(ask) => {
                let at = self.in_status(self.find(ask.id)?, Status::ReturnRequested)?;
                if let Some(came) = ask.extra.lines.first() {
                    return self.receive_less(actor, at, *came);
                }
                self.within_limit(actor, at, self.orders[at].return_amount())?;
                self.take_back(at, ask.restock);
                Ok(())
            }
            Action::ReturnReject(ReturnReject { id, .. })
            | Action::ReturnWithdraw(ReturnWithdraw { id }) => {
                let at = self.in_status(self.reach(actor, *id)?, Status::ReturnRequested)?;
                let window = self.settings.unwrap_or_default().return_window_ms;
                let order = &mut self.orders[at];
                let guess = (Status::Delivered, order.return_requested_at + window, false);
                (order.status, order.due, order.is_assumed) = order.before_return.unwrap_or(guess);
                Ok(())
            }
            Action::OrderRefund(ask) if self.level >= 2 => self.refund(actor, ask),
            Action::OrderRefund(ask) => self.refund_at_level_1(actor, ask),
            Action::PaymentSelect(ask) => {
                let order = self.payable(actor, ask.order)?;
                ensure(!order.confirming, "payment_in_progress")?;
                order.chosen = true;
                Ok(())
            }
            Action::PaymentBegin(ask) => self.begin(actor, ask),
            Action::PaymentSettle(ask) => self.settle(ask),
            other => panic!("the model does not know {other:?}"),
        }
    }

    pub(super) fn find(&self, id: OrderId) -> Result<usize, &'static str> {
        self.orders.iter().position(|order| order.id == id).ok_or("not_found")
    }

    /// Returns the index of an order. Fails with `not_found` if it is unknown, or a customer asks
    /// for somebody else's.
    fn reach(&self, actor: Actor, id: OrderId) -> Result<usize, &'static str> {
        let at = self.find(id)?;
        let is_own = actor.user() == Some(self.orders[at].customer);
        ensure(is_own || !is_customer(actor), "not_found").map(|()| at)
    }

    fn in_status(&self, at: usize, status: Status) -> Result<usize, &'static str> {
        ensure(self.orders[at].status == status, "wrong_status").map(|()| at)
    }

    /// Returns when the timer for the order's current status would fire if it started now.
    fn next_due(&self, order: &Sold) -> i64 {
        let settings = self.settings.unwrap_or_default();
        let span = match order.status {
            Status::Paid if order.has_parcel() => settings.ship_after_ms,
            Status::Shipping if order.has_parcel() || self.level >= 3 => settings.deliver_after_ms,
            Status::Delivered => Some(settings.return_window_ms.max(order.return_window)),
            Status::ReturnRequested => settings.return_after_ms,
            _ => None,
        };
        span.map_or(NEVER, |span| self.now + span)
    }

    pub(super) fn enter(&mut self, at: usize, status: Status) {
        let order = &mut self.orders[at];
        if order.status == Status::Paid {
            let has_none = order.lines.iter().all(|line| line.no_shipping);
            order.is_handed_over = has_none || (self.level >= 4 && !order.has_parcel());
        } else if status == Status::Paid {
            order.paid_at = self.now;
        }
        (order.status, order.is_assumed) = (status, false);
        self.orders[at].due = self.next_due(&self.orders[at]);
    }

    pub(super) fn run_timer(&mut self, at: usize) {
        let now = self.now;
        let order = &self.orders[at];
        if now < order.due {
            return;
        }
        let lines =
            order.lines.iter().filter(|it| it.left > 0 && !(it.no_shipping && self.level >= 4));
        let ships_from = lines.map(|line| self.product_of(line.pool).ships_from).max().unwrap_or(0);
        let is_off = self.level >= 2 && self.next_due(order) == NEVER;
        match order.status {
            Status::PaymentPending if order.confirming && now < order.answer_by => {
                let order = &mut self.orders[at];
                let due = order.answer_by.min(now + MINUTE);
                order.due_max = order.due_max.map(|latest| latest + due - order.due);
                order.due = due;
            }
            Status::PaymentPending => self.enter(at, Status::Expired),
            _ if is_off => self.orders[at].due = NEVER,
            Status::Paid if order.waits_for_staff() => self.orders[at].due = now + 60 * MINUTE,
            Status::Paid if now < ships_from => self.orders[at].due = ships_from,
            Status::Paid => {
                self.enter(at, Status::Shipping);
                self.orders[at].is_assumed = self.level >= 2;
            }
            Status::Shipping => {
                self.enter(at, Status::Delivered);
                self.orders[at].is_assumed = self.level >= 2;
            }
            Status::Delivered => self.enter(at, Status::Confirmed),
            Status::ReturnRequested => self.take_back(at, self.level < 3 || order.has_arrived()),
            over => panic!("{over:?} has a timer"),
        }
    }

    pub(super) fn pay_if_free(&mut self, at: usize) {
        let order = &self.orders[at];
        if order.status == Status::PaymentPending && order.total == 0 && !order.lacks_address() {
            self.enter(at, Status::Paid);
        }
    }

    fn set_address(&mut self, at: usize) -> Verdict {
        let order = &mut self.orders[at];
        let is_unpaid = order.status == Status::PaymentPending;
        ensure(is_unpaid || order.status == Status::Paid, "wrong_status")?;
        ensure(!(is_unpaid && order.confirming), "payment_in_progress")?;
        order.has_address = true;
        order.had_label |= order.has_label(self.exported_at);
        self.pay_if_free(at);
        Ok(())
    }

    fn cancel(&mut self, actor: Actor, at: usize, restock: bool) -> Verdict {
        let order = &self.orders[at];
        let is_unpaid = order.status == Status::PaymentPending;
        ensure(is_unpaid || order.status == Status::Paid, "not_cancelable")?;
        let is_final = |it: &Item| {
            it.left > 0
                && ((it.no_shipping && it.is_final_sale)
                    || it.cancel_until.is_some_and(|end| end <= self.now))
        };
        let is_bound = self.level >= 3 && !is_unpaid && is_customer(actor);
        ensure(!(is_bound && order.lines.iter().any(is_final)), "not_cancelable")?;
        ensure(!(is_unpaid && order.confirming), "payment_in_progress")?;
        self.within_limit(actor, at, order.kept)?;
        let units: Vec<u64> = order.lines.iter().map(|line| line.left).collect();
        self.give_back(at, &units, order.kept, restock);
        self.enter(at, Status::Canceled);
        Ok(())
    }

    /// Histories never repeat a tracking number.
    fn ship(&mut self, at: usize, ask: &OrderShip) -> Verdict {
        let order = &self.orders[at];
        if order.status == Status::Paid {
            ensure(!order.waits_for_staff(), "withdrawal_open")?;
            self.enter(at, Status::Shipping);
            return Ok(());
        }
        let has_slipped = order.status == Status::Canceled && order.had_label;
        ensure((order.status.is_sold() || has_slipped) && ask.carrier.is_some(), "wrong_status")?;
        if order.status == Status::Shipping && order.is_assumed {
            self.enter(at, Status::Shipping);
        }
        Ok(())
    }

    fn request_return(&mut self, at: usize, lines: &[RequestedLine]) -> Verdict {
        let order = &self.orders[at];
        let is_on_its_way = order.status == Status::Shipping && self.level >= 2;
        let has_any = order.returnable().iter().any(|units| *units > 0);
        ensure(has_any && (is_on_its_way || order.status == Status::Delivered), "not_returnable")?;
        let all = order.returnable();
        let units = if lines.is_empty() { all.clone() } else { order.named(lines)? };
        let kept = all.iter().zip(units).map(|(all, units)| all.checked_sub(units));
        let kept: Vec<u64> = kept.collect::<Option<_>>().ok_or("invalid_field")?;
        let before = (self.level >= 2).then_some((order.status, order.due, order.is_assumed));
        (self.orders[at].before_return, self.orders[at].return_requested_at) = (before, self.now);
        for (line, keeps) in self.orders[at].lines.iter_mut().zip(kept) {
            (line.keeps, line.is_granted) = (keeps, false);
        }
        self.enter(at, Status::ReturnRequested);
        Ok(())
    }

    /// Models an accepted return of the order at index `at`: refunds its units, and restocks or
    /// scraps them.
    pub(super) fn take_back(&mut self, at: usize, restock: bool) {
        let order = &self.orders[at];
        let units = order.returning();
        let amount = order.return_amount();
        let goes_on = order.before_return.filter(|_| units != order.returnable());
        let status = if units == order.sold() { Status::Returned } else { Status::Confirmed };
        self.give_back(at, &units, amount, restock);
        if let Some(before) = goes_on {
            let order = &mut self.orders[at];
            (order.status, order.due, order.is_assumed) = before;
            order.due = order.due.max(self.now + 1);
        } else {
            self.enter(at, status);
        }
    }

    pub(super) fn give_back(&mut self, at: usize, units: &[u64], amount: i64, restock: bool) {
        let order = &mut self.orders[at];
        order.kept -= amount;
        order.had_label |=
            order.has_label(self.exported_at) && order.of(units).any(|it| !it.no_shipping);
        for (line, units) in order.lines.iter_mut().zip(units) {
            line.left -= units;
            line.withdrawn = line.withdrawn.saturating_sub(*units);
            *self.scrapped.entry(line.pool).or_default() += if restock { 0 } else { *units };
        }
    }

    /// Returns the actor's refund limit, or `i64::MAX` if there is none.
    pub(super) fn limit_of(&self, actor: Actor) -> i64 {
        let is_limited = matches!(actor, Actor::User { role: Role::Support | Role::Operator, .. });
        self.settings.and_then(|it| it.refund_limit).filter(|_| is_limited).unwrap_or(i64::MAX)
    }

    pub(super) fn within_limit(&self, actor: Actor, at: usize, amount: i64) -> Verdict {
        let order = &self.orders[at];
        let fits = order.total + order.surplus - order.kept + amount <= self.limit_of(actor);
        ensure(fits || amount == 0 || self.level < 2, "refund_limit_exceeded")
    }

    fn refund(&mut self, actor: Actor, ask: &OrderRefund) -> Verdict {
        let at = self.find(ask.id)?;
        let order = &self.orders[at];
        let status = order.status;
        let all = order.sold();
        let is_whole = ask.amount.is_none() && ask.lines.is_empty();
        let had_money = !is_whole && !order.captures.is_empty();
        ensure(status.is_sold() || order.kept > 0 || had_money, "wrong_status")?;
        let mut units = if is_whole { all.clone() } else { order.named(&ask.lines)? };
        let amount =
            ask.amount.unwrap_or(if units == all { order.kept } else { order.price_of(&units) });
        let is_left = amount <= order.kept && units.iter().zip(&all).all(|(some, all)| some <= all);
        let is_something = amount > 0 || units.iter().any(|units| *units > 0);
        ensure(is_left && is_something, "refund_exceeds_payment")?;
        let is_exact = self.level >= 3 && units.iter().any(|units| *units > 0);
        if status == Status::Paid && amount == order.kept && order.kept > 0 && !is_exact {
            units.clone_from(&all);
        }
        let has_units = units.iter().any(|units| *units > 0);
        ensure(has_units || ask.restock != Some(true), "invalid_field")?;
        self.within_limit(actor, at, amount)?;
        let is_lost = self.level >= 3 && status != Status::Paid && !order.has_arrived();
        let comes_back = !matches!(status, Status::Shipping | Status::Confirmed) && !is_lost;
        let splits = self.level >= 4 && ask.restock.is_none() && status != Status::Confirmed;
        let parts = order.lines.iter().zip(&units);
        let (here, gone): (Vec<u64>, Vec<u64>) = parts
            .map(
                |(line, units)| {
                    if splits && order.is_here(line) { (*units, 0) } else { (0, *units) }
                },
            )
            .unzip();
        self.give_back(at, &here, 0, true);
        self.give_back(at, &gone, amount, ask.restock.unwrap_or(comes_back));
        match status {
            Status::Paid | Status::Shipping if units == all => self.enter(at, Status::Canceled),
            Status::Delivered | Status::ReturnRequested if units == all => {
                self.enter(at, Status::Returned);
            }
            _ => {}
        }
        Ok(())
    }

    fn refund_at_level_1(&mut self, actor: Actor, ask: &OrderRefund) -> Verdict {
        let at = self.find(ask.id)?;
        let order = &self.orders[at];
        let (status, restock) = match order.status {
            Status::Paid => (Status::Canceled, true),
            Status::Delivered | Status::ReturnRequested => {
                (Status::Returned, ask.restock != Some(false))
            }
            _ => return Err("wrong_status"),
        };
        ensure(order.total <= self.limit_of(actor), "refund_limit_exceeded")?;
        let units = order.sold();
        let amount = order.total;
        self.give_back(at, &units, amount, restock);
        self.enter(at, status);
        Ok(())
    }

    fn payable(&mut self, actor: Actor, id: OrderId) -> Result<&mut Sold, &'static str> {
        let at = self.reach(actor, id)?;
        let order = &mut self.orders[at];
        ensure(order.status == Status::PaymentPending, "order_not_payable")?;
        ensure(!order.lacks_address(), "address_required").map(|()| order)
    }

    fn begin(&mut self, actor: Actor, ask: &PaymentBegin) -> Verdict {
        let now = self.now;
        let is_level_2 = self.level >= 2;
        let order = self.payable(actor, ask.order)?;
        ensure(ask.amount == order.total, "amount_mismatch")?;
        ensure(!order.confirming, "payment_in_progress")?;
        ensure(order.chosen, "payment_method_missing")?;
        order.confirming = true;
        order.answer_by = if is_level_2 { now + 15 * MINUTE } else { 0 };
        order.attempt += 1;
        let latest = *order.due_max.get_or_insert(order.due + 2 * MINUTE);
        order.due = order.due.max(latest.min(now + 2 * MINUTE));
        Ok(())
    }

    fn settle(&mut self, ask: &PaymentSettle) -> Verdict {
        let is_nothing = matches!(ask.settlement, Settlement::Captured { amount: ..=0, .. });
        ensure(!is_nothing, "invalid_field")?;
        let at = self.find(ask.order)?;
        let order = &mut self.orders[at];
        let live = order.status == Status::PaymentPending;
        let (name, pays) = match &ask.settlement {
            Settlement::PaidOutside { .. } => {
                ensure(live, "order_not_payable")?;
                ensure(!order.lacks_address(), "address_required")?;
                ("outside".to_owned(), true)
            }
            Settlement::Captured { provider_ref, amount, .. } => {
                (provider_ref.clone(), *amount == order.total)
            }
            Settlement::Declined { attempt, is_final, .. } => {
                if live && *attempt == order.attempt && (order.confirming || *is_final) {
                    order.confirming = false;
                    if *is_final || *attempt == 3 {
                        self.enter(at, Status::PaymentFailed);
                    }
                }
                return Ok(());
            }
            Settlement::Unknown { .. } | Settlement::Refunded { .. } => return Ok(()),
            other => panic!("the model does not know {other:?}"),
        };
        if order.captures.contains(&name) {
            return Ok(());
        }
        order.captures.push(name);
        if live && pays {
            order.kept = order.total;
            self.enter(at, Status::Paid);
        } else if live {
            self.enter(at, Status::PaymentFailed);
        }
        Ok(())
    }
}

const fn is_customer(actor: Actor) -> bool {
    matches!(actor, Actor::User { role: Role::Customer, .. })
}
