//! What a read adds to an order from other rows. The response to a write is built from its stored
//! outcome alone, and does not have these fields.

use firstcome_api_types::order::OrderBody;
use firstcome_api_types::rfc3339;
use firstcome_domain::label;
use firstcome_domain::order::Order;
use firstcome_domain::order::actions::{self, OrderAction, Reader};
use firstcome_domain::shop::pick_up;
use firstcome_domain::{Actor, Millis, Revision, Stamp, View as _};
use firstcome_storage::query::ReadView;

use super::variant_images;

/// Fills in the pictures of an order's lines, since when it is being packed, and whether a transfer may come.
pub(crate) fn add_details(view: &ReadView, order: &Order, body: &mut OrderBody) {
    variant_images::add_to_order(view, body);
    for (shown, line) in body.lines.iter_mut().zip(&order.lines) {
        shown.pickup_instructions = pick_up::of_line(view, order, line);
    }
    body.packed_at = label::packed_at(view, order).map(rfc3339::format);
    body.transfer_possible =
        order.may_get_transfer(view.shop().profile.payment_instructions.is_some());
}

/// Fills in what `actor` may do with the order at the time `now`.
pub(crate) fn add_actions(
    view: &ReadView,
    order: &Order,
    (reader, actor): (Reader, Actor),
    now: Millis,
    body: &mut OrderBody,
) {
    // The revision only has to be later than any that the rows hold.
    let stamp = Stamp { revision: Revision::new(u64::MAX / 4), now };
    let mut possible = actions::possible(view, order, reader, actor, stamp);
    // At feature level 6, the route refuses to cancel an order that is being packed, but the rules do not.
    if reader == Reader::Buyer && label::packed_at(view, order).is_some() {
        possible.retain(|action| *action != OrderAction::Cancel);
    }
    body.actions = Some(possible.into_iter().map(|it| it.as_str().into()).collect());
}

/// Returns the private note of an order whose texts are opened. Only responses to staff may have it, so
/// [`OrderBody::of`] leaves it out.
pub(crate) fn staff_note(order: &Order) -> Option<String> {
    Some(order.extra.staff_note.as_ref()?.readable()?.to_owned())
}
