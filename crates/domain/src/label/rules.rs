//! Remembering an export, and noticing that a label is out of date.

use std::sync::Arc;

use super::row::{LabelScope, Labels};
use crate::draft::Draft;
use crate::journal::event::{Event, OrderEvent};
use crate::order::row::{Order, Status};
use crate::view::View;

pub(crate) fn record<V: View>(draft: &mut Draft<'_, V>, scope: &LabelScope) {
    let mut labels = Arc::unwrap_or_clone(draft.get::<Labels>(()).unwrap_or_default());
    labels.add(draft.now(), scope);
    draft.put(labels);
}

fn is_under_way<V: View>(draft: &mut Draft<'_, V>, order: &Order) -> bool {
    order.status == Status::Paid
        && draft.get::<Labels>(()).is_some_and(|labels| labels.exported_at(order).is_some())
}

/// Whether any of these units of each line are in a parcel whose label may be under way.
pub(crate) fn concerns<V: View>(draft: &mut Draft<'_, V>, order: &Order, units: &[u32]) -> bool {
    order.lines.iter().zip(units).any(|(line, units)| *units > 0 && !line.extra.no_shipping)
        && is_under_way(draft, order)
}

/// Lists an order for staff if its label may be under way. Call it before changing the address or
/// the contents of its parcel.
pub(crate) fn outdate<V: View>(draft: &mut Draft<'_, V>, order: &mut Order) {
    if !order.extra.is_label_outdated && is_under_way(draft, order) {
        (order.extra.is_label_outdated, order.extra.had_label) = (true, true);
        let what = OrderEvent::LabelOutdated;
        draft.publish(Event::OrderChanged { order: order.id, status: order.status, what });
    }
}
