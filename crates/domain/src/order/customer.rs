//! What blocking or erasing a customer does to their orders.

use std::sync::Arc;

use super::row::{Order, OrdersByCustomer};
use super::{unpaid, unpaid_end};
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::id::{OrderId, UserId};
use crate::kernel::row::REVISIONS;
use crate::payment::link::Ending;
use crate::view::View as _;

/// The most orders of one customer that an erasure examines.
const ERASED_ORDERS_MAX: usize = 2_000;

/// Cancels the reservations (unpaid orders that are not binding yet) of a customer who is being blocked,
/// so that the units are available again.
pub(crate) fn end_reservations(draft: &mut Draft<'_>, customer: UserId) {
    if !draft.has(Feature::ShortHolds) {
        return;
    }
    for listed in unpaid::of_customer(draft, customer) {
        // The list can contain an order twice, so read the order again to see whether it was already
        // ended.
        if let Some(order) = draft.get::<Order>(listed.id).filter(|it| it.awaits_commitment()) {
            let ending = Ending::ByStaff { restock: true };
            unpaid_end::begin(draft, Arc::unwrap_or_clone(order), ending);
        }
    }
}

/// Removes free-text fields, such as notes, from the orders of a customer whose personal data is being
/// erased, because they may contain the customer's name. At feature level 6, only the references of bank
/// transfers are removed.
pub(crate) fn erase_texts(draft: &mut Draft<'_>, customer: UserId) {
    if !draft.has(Feature::ErasedReferences) {
        return;
    }
    let first = (customer, REVISIONS.0, OrderId::new(0));
    let last = (customer, REVISIONS.1, OrderId::new(u128::MAX));
    for (.., id) in draft.base().scan::<OrdersByCustomer>(first, last, ERASED_ORDERS_MAX) {
        let Some(before) = draft.get::<Order>(id) else { continue };
        let mut order = (*before).clone();
        if draft.has(Feature::SealedTexts) {
            order.replace_texts(|_| None);
            if !draft.has(Feature::SealedTracking) {
                order.tracking_no.clone_from(&before.tracking_no);
            }
        } else {
            order.payment.forget_references();
        }
        if order != *before {
            draft.put(order);
        }
    }
}
