//! Where the units of each line are. An order has one status, which describes its parcel: a ticket
//! in the same order has not gone anywhere when the shirt is shipped.

use super::row::{Line, Order, Status};
use crate::kernel::date::Date;

impl Order {
    /// The units of a line that the customer holds or has bought.
    pub const fn units_of(&self, line: &Line) -> u32 {
        let has_units = self.is_unshipped() || self.status.is_sold();
        if has_units { line.units_left() } else { 0 }
    }

    /// Whether it has moved on from `Paid` without a parcel. Before level 4, only an order that
    /// never had anything to ship is known to have.
    pub fn is_handed_over(&self) -> bool {
        let never_ships = || match self.extra.position {
            Some(_) => self.lines.iter().all(|line| line.extra.no_shipping),
            None => self.address.is_none(),
        };
        self.status.is_sold()
            && !self.is_unshipped()
            && (self.extra.left_without_parcel || never_ships())
    }

    /// Whether a line has units that were neither shipped nor handed over.
    pub fn is_outstanding(&self, line: &Line) -> bool {
        self.units_of(line) > 0
            && !self.is_paid_elsewhere()
            && (self.is_unshipped() || (line.extra.no_shipping && !self.is_handed_over()))
    }

    /// Whether it is paid for in the seller's other shop.
    pub const fn is_external(&self) -> bool {
        self.payment.extra.external.is_some()
    }

    /// Whether the other shop has taken its money, and does all else.
    pub const fn is_paid_elsewhere(&self) -> bool {
        self.is_external() && self.status.is_sold()
    }

    /// Whether this shop has a parcel to send for it.
    pub fn has_parcel_here(&self) -> bool {
        self.needs_shipping() && !self.is_external()
    }

    /// The first day on which its parcel may leave, if it has a pre-order.
    pub fn ships_from(&self) -> Option<Date> {
        let parcel = self.lines_left().filter(|line| !line.extra.no_shipping);
        parcel.filter_map(|line| line.extra.ships_from).max()
    }

    /// Whether its parcel has to wait beyond this day.
    pub fn is_pre_order_on(&self, day: Date) -> bool {
        self.ships_from().is_some_and(|first| day < first)
    }

    /// Whether it is paid for and has no parcel, and nothing about it waits for staff.
    pub(crate) fn is_settled_without_parcel(&self) -> bool {
        matches!(self.status, Status::Paid | Status::Shipping | Status::Delivered)
            && !self.needs_shipping()
            && !self.has_open_withdrawal()
    }
}
