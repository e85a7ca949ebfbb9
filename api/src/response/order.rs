//! Adds the fields of an order response that are not stored in the order itself. Only responses to reads
//! have them, because the response to a write is built solely from the command's stored result.

use firstcome_api_types::order::OrderBody;
use firstcome_api_types::rfc3339;
use firstcome_domain::label;
use firstcome_domain::order::Order;
use firstcome_domain::order::actions::{self, Reader};
use firstcome_domain::payment::transfer;
use firstcome_domain::shop::pick_up;
use firstcome_domain::{Actor, Millis, Revision, Stamp, View as _};
use firstcome_storage::query::ReadView;

use super::variant_images;

/// Fills in the pictures and pickup instructions of an order's lines, the time at which packing began,
/// and whether the order may still receive a bank transfer.
pub(crate) fn add_details(view: &ReadView, order: &Order, body: &mut OrderBody) {
    variant_images::add_to_order(view, body);
    for (shown, line) in body.lines.iter_mut().zip(&order.lines) {
        shown.pickup_instructions = pick_up::of_line(view, order, line);
    }
    body.packed_at = label::packed_at(view, order).map(rfc3339::format);
    let takes_transfers = view.shop().profile.payment_instructions.is_some();
    body.transfer_possible = order.may_get_transfer(takes_transfers);
    let may_choose = order.awaits_commitment() && !order.extra.is_transfer_asked;
    if takes_transfers && may_choose && !order.extra.excludes_transfer && !order.is_external() {
        let deadline = transfer::deadline(view, &order.lines, order.ticket.now);
        let is_later = deadline > order.pay_by.max(order.extra.full_pay_by);
        body.transfer_pay_by = deadline.filter(|_| is_later).map(rfc3339::format);
    }
}

/// Fills in what `actor` may do with the order at the time `now`.
pub(crate) fn add_actions(
    view: &ReadView,
    order: &Order,
    (reader, actor): (Reader, Actor),
    now: Millis,
    body: &mut OrderBody,
) {
    // The possible actions are found by simulating commands, which needs a log index. Any index works if
    // it is higher than all those in the stored data.
    let stamp = Stamp { revision: Revision::new(u64::MAX / 4), now };
    let possible = actions::possible(view, order, reader, actor, stamp);
    body.actions = Some(possible.into_iter().map(|it| it.as_str().into()).collect());
}

/// Returns the private staff note of an order whose texts are already decrypted. Only responses to staff
/// may include it, so [`OrderBody::of`] leaves it out.
pub(crate) fn staff_note(order: &Order) -> Option<String> {
    Some(order.extra.staff_note.as_ref()?.readable()?.to_owned())
}
