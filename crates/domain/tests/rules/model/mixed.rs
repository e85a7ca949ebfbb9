//! The reference model of bank transfers and withdrawals, including whether the shop still has the
//! units of each order line.

use firstcome_domain::command::*;
use firstcome_domain::order::Status;

use super::orders::{Item, Sold};
use super::{Model, ensure};

type Verdict = Result<(), &'static str>;

impl Sold {
    /// Returns whether the shop still has the units of a line.
    pub(super) fn is_here(&self, line: &Item) -> bool {
        self.status == Status::Paid
            || (self.status.is_sold() && line.no_shipping && !self.is_handed_over)
    }

    /// Checks whether the order has an undecided withdrawal.
    pub(super) fn waits_for_staff(&self) -> bool {
        self.lines.iter().any(|line| line.withdrawn > 0)
    }

    /// Returns the lines whose count in `units` is above 0.
    pub(super) fn of<'a>(&'a self, units: &'a [u64]) -> impl Iterator<Item = &'a Item> {
        self.lines.iter().zip(units).filter(|(_, units)| **units > 0).map(|(line, _)| line)
    }

    /// Returns the refund for these units if they were never shipped.
    fn worth(&self, units: &[u64]) -> i64 {
        if units == self.sold() { self.kept } else { self.price_of(units).min(self.kept) }
    }
}

impl Model {
    pub(super) fn transfer(&mut self, actor: Actor, ask: &TransferRecord) -> Verdict {
        let at = self.find(ask.order)?;
        let limit = self.limit_of(actor);
        let order = &mut self.orders[at];
        let pays = order.status == Status::PaymentPending;
        let amount = ask.amount.unwrap();
        ensure(pays || (ask.late && order.total > 0), "order_not_payable")?;
        ensure(!(pays && order.lacks_address()), "address_required")?;
        ensure(amount == order.total || ask.accept_difference, "amount_differs")?;
        ensure(!pays || order.total - amount <= limit, "refund_limit_exceeded")?;
        order.captures.push("outside".into());
        if pays {
            (order.kept, order.surplus) = (amount, (amount - order.total).max(0));
            self.enter(at, Status::Paid);
        }
        Ok(())
    }

    pub(super) fn withdraw(&mut self, ask: &OrderWithdraw) -> Verdict {
        let at = self.find(ask.id)?;
        let order = &self.orders[at];
        ensure(self.offers_withdrawal || order.offers_withdrawal, "withdrawal_off")?;
        if order.status == Status::PaymentPending {
            self.enter(at, Status::Canceled);
            return Ok(());
        }
        let all = order.sold();
        ensure(all.iter().any(|units| *units > 0), "nothing_to_withdraw")?;
        let units = if ask.lines.is_empty() { all.clone() } else { order.named(&ask.lines)? };
        ensure(units.iter().zip(&all).all(|(some, all)| some <= all), "invalid_field")?;

        let is_returning = order.status == Status::ReturnRequested;
        let before = order.before_return.filter(|_| is_returning);
        let (status, end, _) = before.unwrap_or((order.status, order.due, false));
        let is_late =
            status == Status::Confirmed || (status == Status::Delivered && end <= self.now);
        let has_label =
            order.has_label(self.exported_at) && order.of(&units).any(|line| !line.no_shipping);
        if is_returning && units.iter().zip(order.returning()).all(|(some, all)| *some <= all) {
            // The open return already covers these units.
        } else if is_late || has_label || order.of(&units).any(|line| line.is_final_sale) {
            for (line, units) in self.orders[at].lines.iter_mut().zip(units) {
                line.withdrawn = line.withdrawn.max(units);
            }
        } else if order.of(&units).all(|line| order.is_here(line)) {
            self.undo(at, &units);
        } else {
            self.ask_back(at, &units);
        }
        Ok(())
    }

    /// Models the decision of staff about a withdrawal.
    pub(super) fn judge(&mut self, actor: Actor, ask: &WithdrawalDecide) -> Verdict {
        let at = self.find(ask.id)?;
        let order = &self.orders[at];
        ensure(order.waits_for_staff(), "wrong_status")?;
        let units: Vec<u64> = order.lines.iter().map(|line| line.withdrawn).collect();
        let has_left = ask.shipped && order.status == Status::Paid && order.has_parcel();
        let refunds = order.of(&units).all(|it| order.is_here(it) && (it.no_shipping || !has_left));
        if ask.accept && refunds {
            self.within_limit(actor, at, order.worth(&units))?;
        }
        self.orders[at].lines.iter_mut().for_each(|line| line.withdrawn = 0);
        if has_left {
            self.enter(at, Status::Shipping);
        }
        match (ask.accept, refunds) {
            (true, true) => self.undo(at, &units),
            (true, false) => self.ask_back(at, &units),
            (false, _) => {}
        }
        Ok(())
    }

    /// Refunds units that were never shipped.
    pub(super) fn undo(&mut self, at: usize, units: &[u64]) {
        let order = &self.orders[at];
        let is_last = units == order.sold();
        let status = order.status;
        self.give_back(at, units, order.worth(units), true);
        let order = &mut self.orders[at];
        match status {
            Status::Paid | Status::Shipping if is_last => self.enter(at, Status::Canceled),
            Status::Delivered | Status::ReturnRequested if is_last => {
                self.enter(at, Status::Returned);
            }
            Status::ReturnRequested if order.returning().iter().all(|units| *units == 0) => {
                (order.status, order.due, order.is_assumed) = order.before_return.unwrap();
                order.due = order.due.max(self.now + 1);
            }
            _ => {}
        }
    }

    /// Adds units to the order's return, which begins if there is none.
    fn ask_back(&mut self, at: usize, units: &[u64]) {
        let order = &mut self.orders[at];
        let is_new = order.status != Status::ReturnRequested;
        let announced = order.returning();
        for ((line, units), announced) in order.lines.iter_mut().zip(units).zip(announced) {
            line.is_granted = *units > 0 || (line.is_granted && !is_new);
            let returns = if is_new { *units } else { announced.max(*units) };
            line.keeps =
                if line.is_final_sale && !line.is_granted { 0 } else { line.left - returns };
        }
        if is_new {
            order.before_return = Some((order.status, order.due, order.is_assumed));
            self.enter(at, Status::ReturnRequested);
        }
    }

    /// Models receiving a returned parcel whose contents differ from the return request. The random
    /// histories only ever report one received line.
    pub(super) fn receive_less(&mut self, actor: Actor, at: usize, came: ReceivedLine) -> Verdict {
        let before = self.orders[at].clone();
        let units = self.orders[at].named(&[came.units])?;
        ensure(
            units.iter().zip(before.returning()).all(|(some, all)| *some <= all),
            "invalid_field",
        )?;
        for ((line, units), all) in
            self.orders[at].lines.iter_mut().zip(units).zip(before.returnable())
        {
            line.keeps = all - units;
        }
        let verdict = self.within_limit(actor, at, self.orders[at].return_amount());
        match verdict {
            Ok(()) => self.take_back(at, came.restock),
            Err(_) => self.orders[at] = before,
        }
        verdict
    }
}

/// Returns whether a command needs feature level 4. Covers only the commands that histories use.
pub(super) const fn needs_level_4(action: &Action) -> bool {
    match action {
        Action::TransferRecord(_)
        | Action::OrderWithdraw(_)
        | Action::WithdrawalDecide(_)
        | Action::AddressExport(_) => true,
        Action::ShopUpdate(ask) => ask.profile.withdrawal,
        Action::ReturnReceive(ask) => !ask.extra.lines.is_empty(),
        _ => false,
    }
}
