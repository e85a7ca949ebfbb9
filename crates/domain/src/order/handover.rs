//! Items that are handed over instead of shipped, such as tickets and pick-ups. From feature level 8 on.
//!
//! An order without a parcel is handed over as a whole, and becomes `Delivered`. Beside a parcel, the
//! order's status describes the parcel, so each line records its own handover.
//!
//! The shop cannot tell whether a ticket was used until staff record it. So buyers can undo such a purchase
//! themselves only for an hour after paying, or until the product's `cancel_until`. After that, their
//! cancellation or withdrawal goes to staff.

use super::command::OrderHandOver;
use super::fulfillment::{deliver, require_cleared};
use super::lifecycle::{amend, done, load};
use super::row::{Line, Order, Status};
use crate::draft::Draft;
use crate::journal::event::OrderEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::Millis;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};
use crate::stock::row::Reason;

/// How long after paying a buyer can undo the purchase without staff: long enough to notice a mistake.
const SELF_SERVICE_MS: i64 = 3_600_000;

/// Records that the buyer has received all items of a paid order that are not shipped.
impl Rule for OrderHandOver {
    const SINCE: Level = Feature::Handovers.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let order = load(draft, self.id)?;
        if order.status == Status::Paid && !order.needs_shipping() {
            return deliver(draft, order, draft.now());
        }
        if !order.lines.iter().any(|line| order.is_to_hand_over(line)) {
            return Err(Refusal::WrongStatus { status: order.status });
        }
        require_cleared(&order)?;
        let mut changed = order.clone();
        for line in &mut changed.lines {
            line.extra.is_handed_over |= order.is_to_hand_over(line);
        }
        Ok(done(amend(draft, changed, OrderEvent::HandedOver)))
    }
}

impl Order {
    /// Returns whether a line is paid, needs no shipping, and has not been handed over.
    pub fn is_to_hand_over(&self, line: &Line) -> bool {
        self.status.is_sold() && line.extra.no_shipping && self.is_outstanding(line)
    }

    /// Returns whether staff have yet to hand over any of the order's items. Earlier feature levels could
    /// not record a handover beside a parcel, so their orders count only until the parcel leaves.
    pub fn awaits_handover(&self) -> bool {
        if self.status == Status::Paid && !self.has_parcel_here() {
            return true;
        }
        let counts = |line: &Line| line.extra.needs_handover || self.status == Status::Paid;
        self.lines.iter().any(|line| counts(line) && self.is_to_hand_over(line))
    }

    /// Returns whether staff decide if the buyer gives up `line` at the time `at`.
    pub(super) fn needs_staff_for(&self, line: &Line, at: Millis) -> bool {
        let hour_later = self.paid_at().map(|paid| paid.plus(SELF_SERVICE_MS));
        let is_late = hour_later.is_some_and(|end| line.extra.cancel_until.unwrap_or(end) <= at);
        line.extra.is_handed_over || (line.extra.needs_handover && self.total > 0 && is_late)
    }

    /// Returns whether an item that is not shipped makes the buyer's cancellation go to staff at `now`.
    pub fn needs_staff_to_cancel(&self, now: Millis) -> bool {
        self.status == Status::Paid && self.lines_left().any(|it| self.needs_staff_for(it, now))
    }

    /// Returns the ledger's reason for units of this paid order that are put back into stock.
    pub(super) fn restock_reason(&self) -> Reason {
        let has_left = self.lines.iter().any(|line| line.extra.is_handed_over);
        if self.status == Status::Paid && !has_left { Reason::Cancel } else { Reason::Restock }
    }
}
