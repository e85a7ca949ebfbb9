//! The lines of an order, for the refund and return forms.

use firstcome_api_types::order::{LineBody, NewLine, OrderBody};

/// The units that are not refunded.
pub(super) const fn units_left(line: &LineBody) -> u32 {
    line.quantity.saturating_sub(line.refunded_quantity)
}

/// This many units of each line, as a request names them.
pub(super) fn named(order: &OrderBody, units: &[u32]) -> Vec<NewLine> {
    let lines = order.lines.iter().zip(units).filter(|(_, quantity)| **quantity > 0);
    let lines = lines.map(|(line, quantity)| NewLine {
        sale_id: line.sale_id.clone(),
        product_id: line.sale_id.is_none().then(|| line.product_id.clone()),
        quantity: *quantity,
    });
    lines.collect()
}
