//! Staff mark orders as being packed, or remove that mark. Neither changes an order's version, so the
//! forms that colleagues have open stay valid.

use super::command::{OrderUnpack, OrdersExport, OrdersPack, SlipPrint};
use super::lifecycle::{done, load};
use super::row::Order;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::version::Level;
use crate::label::packing::{has_parcel_to_pack, is_due};
use crate::label::rules::{is_packed, keep_mark};
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};

/// Marks orders as being packed, skipping those that should not be packed now or are already marked. The
/// outcome lists the orders that were marked.
impl Rule for OrdersPack {
    const SINCE: Level = Feature::Packing.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        self.ids.iter().take(Self::MAX).copied().map(Touch::Order).collect()
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        field::check().range("/order_ids", self.ids.len(), 1..=Self::MAX).refuse()?;
        let orders = self.ids.iter().map(|id| load(draft, *id)).collect::<Result<Vec<_>, _>>()?;
        let mut marked = Vec::new();
        for mut order in orders {
            if may_be_packed(draft, &order) && !is_packed(draft, &order) {
                order.extra.packed_at = Some(draft.now());
                marked.push(order.id.to_string());
                draft.put_unstamped(order);
            }
        }
        Ok(Done::Noted(marked.join(" ")))
    }
}

/// Records that orders are exported to a file for printing shipping labels. Skips orders that have no
/// parcel to pack or are waiting for staff. The result lists the remaining orders, and only these go
/// into the file. Exported orders that are due to ship are marked as being packed.
impl Rule for OrdersExport {
    const SINCE: Level = Feature::ExactPacking.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::PiiReveal)
    }

    fn touches(&self) -> Vec<Touch> {
        self.ids.iter().take(OrdersPack::MAX).copied().map(Touch::Order).collect()
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        field::check().range("/order_ids", self.ids.len(), 1..=OrdersPack::MAX).refuse()?;
        let mut exported = Vec::new();
        for id in &self.ids {
            let Ok(mut order) = load(draft, *id) else { continue };
            if !has_parcel_to_pack(&order) || order.waits_for_staff() {
                continue;
            }
            if may_be_packed(draft, &order) && !is_packed(draft, &order) {
                order.extra.packed_at = Some(draft.now());
            }
            order.extra.exported_at = Some(draft.now());
            exported.push(order.id.to_string());
            draft.put_unstamped(order);
        }
        Ok(Done::Noted(exported.join(" ")))
    }
}

/// Records that a packing slip is printed. The returned order includes the number of slips printed for
/// it, so the caller can mark a reprint as a copy.
impl Rule for SlipPrint {
    const SINCE: Level = Feature::OrderDesk.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let mut order = load(draft, self.id)?;
        if !may_be_packed(draft, &order) {
            return Err(Refusal::WrongStatus { status: order.status });
        }
        field::require(self.even_if_packed || !is_packed(draft, &order), "/order", "being_packed")?;
        // Earlier feature levels did not count packing slips. If the order was marked as being packed
        // without an address export, assume that one slip was printed.
        let was_marked = order.extra.packed_at.is_some() && order.extra.exported_at.is_none();
        order.extra.slips = order.extra.slips.max(was_marked.into()).saturating_add(1);
        keep_mark(draft, &mut order);
        order.extra.packed_at.get_or_insert(draft.now());
        Ok(done(draft.put_unstamped(order)))
    }
}

fn may_be_packed(draft: &Draft<'_>, order: &Order) -> bool {
    has_parcel_to_pack(order)
        && !order.waits_for_staff()
        && is_due(draft.base(), order, draft.now())
}

/// Removes the mark that says that an order is being packed. An order that is not being packed is left
/// unchanged.
impl Rule for OrderUnpack {
    const SINCE: Level = Feature::Packing.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let mut order = load(draft, self.id)?;
        if !is_packed(draft, &order) {
            return Ok(done(order));
        }
        order.extra.packed_at = None;
        order.extra.exported_at = None;
        order.extra.slips = 0;
        order.extra.unpacked_at = Some(draft.now());
        Ok(done(draft.put_unstamped(order)))
    }
}
