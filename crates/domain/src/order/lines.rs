//! The fulfilment state of each order line. An order has one status, which describes its parcel. A
//! line that needs no shipping, such as a ticket, is still outstanding when the parcel has left.

use super::row::{Line, Order, Status};
use crate::kernel::date::Date;

impl Order {
    /// Returns the units of a line that the customer still holds or has bought, not counting
    /// refunded ones. Returns 0 if the order has failed, expired, or been canceled or returned.
    pub const fn units_of(&self, line: &Line) -> u32 {
        let has_units = self.is_unshipped() || self.status.is_sold();
        if has_units { line.units_left() } else { 0 }
    }

    /// Checks whether the order was fulfilled without a parcel, as with a pickup. Below feature
    /// level 4, this is only known for an order that never had anything to ship.
    pub fn is_handed_over(&self) -> bool {
        let never_ships = || {
            if self.is_from_level_1() {
                return self.address.is_none();
            }
            self.lines.iter().all(|line| line.extra.no_shipping)
        };
        self.status.is_sold()
            && !self.is_unshipped()
            && (self.extra.left_without_parcel || never_ships())
    }

    /// Returns whether an order line has units that this shop has yet to ship or hand over. False for an
    /// order that was paid in the seller's external shop, because that shop fulfills it. A line that
    /// needs no shipping, such as a ticket, stays outstanding after the parcel with the other lines has
    /// shipped.
    pub fn is_outstanding(&self, line: &Line) -> bool {
        self.units_of(line) > 0
            && !self.is_paid_elsewhere()
            && !line.extra.is_handed_over
            && (self.is_unshipped() || (line.extra.no_shipping && !self.is_handed_over()))
    }

    /// Checks whether the order's checkout is in the seller's external shop, even if it is still unpaid.
    pub const fn is_external(&self) -> bool {
        self.payment.extra.external.is_some()
    }

    /// Checks whether the order was paid in the seller's external shop, which then also ships and
    /// refunds it. False once the order is canceled or returned.
    pub const fn is_paid_elsewhere(&self) -> bool {
        self.is_external() && self.status.is_sold()
    }

    /// Returns whether the order needs a parcel that this shop ships, rather than the seller's external
    /// shop.
    pub fn has_parcel_here(&self) -> bool {
        self.needs_shipping() && !self.is_external()
    }

    /// Returns the first day on which the order may ship. That is the latest shipping date among the
    /// lines that remain in its parcel. Returns `None` if none of them is a pre-order.
    pub fn ships_from(&self) -> Option<Date> {
        let parcel = self.lines_left().filter(|line| !line.extra.no_shipping);
        parcel.filter_map(|line| line.extra.ships_from).max()
    }

    /// Checks whether the order's first shipping day is later than `day`. False if the order has no
    /// such day.
    pub fn is_pre_order_on(&self, day: Date) -> bool {
        self.ships_from().is_some_and(|first| day < first)
    }

    /// Checks whether the order is paid and still open, needs no shipping, and has no withdrawal from
    /// the purchase that staff have yet to accept or reject.
    pub(crate) fn is_settled_without_parcel(&self) -> bool {
        matches!(self.status, Status::Paid | Status::Shipping | Status::Delivered)
            && !self.needs_shipping()
            && !self.has_open_withdrawal()
    }
}
