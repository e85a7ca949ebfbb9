//! Pick-up instructions: where and when buyers collect items that are not shipped.
//!
//! An order always shows the instructions that its buyer saw. If a sale has its own, they are copied
//! into the order. Otherwise the shop-wide instructions are looked up as they were when the order was
//! placed, which also works for orders from before feature level 7.

use super::former_pick_up::FormerPickUp;
use super::row::Profile;
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::order::row::{Line, Order};
use crate::view::{RowSource, View as _};

/// Returns the pick-up instructions for a line of `order`, or `None` if the line is not a pick-up.
pub fn of_line(view: &dyn RowSource, order: &Order, line: &Line) -> Option<String> {
    if !line.extra.no_shipping {
        return None;
    }
    if let Some(own) = &line.extra.pickup_instructions {
        return Some(own.clone());
    }
    match view.rows::<FormerPickUp>(order.ticket.revision, 1).pop() {
        Some(former) => former.instructions.clone(),
        None => view.shop().profile.pickup_instructions.clone(),
    }
}

/// Saves the pick-up instructions of the old shop profile `before`, if those of the new profile `now`
/// differ.
pub(super) fn keep_former(draft: &mut Draft<'_>, before: &Profile, now: &Profile) {
    if draft.has(Feature::KeptPickUps) && before.pickup_instructions != now.pickup_instructions {
        let instructions = before.pickup_instructions.clone();
        draft.put(FormerPickUp { until: draft.stamp().revision, instructions });
    }
}
