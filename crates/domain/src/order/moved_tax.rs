//! The tax of an order whose address changes. A paid order's tax follows from feature level 8 on, and the
//! books then get a [correction](crate::revenue::Booking).

use super::destination::{Destination, tax_country};
use super::row::Order;
use crate::draft::Draft;

/// Gives an order the tax rates and the tax country of the address `new`. Its total stays.
pub(super) fn follow(draft: &mut Draft<'_>, order: &mut Order, new: &Destination, fee_rate: u16) {
    let (rate, before) = (new.tax(draft), (order.booked_country(), order.tax_shares()));
    for line in order.lines.iter_mut().chain(&mut order.extra.paid_lines) {
        line.follow_shipping_tax(rate);
    }
    order.extra.shipping.tax_basis_points = fee_rate;
    order.extra.tax_country = tax_country(draft, Some(new));
    if order.paid_at().is_some() && before != (order.booked_country(), order.tax_shares()) {
        order.extra.tax_moved_at = Some(draft.now());
    }
}
