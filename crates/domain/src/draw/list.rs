//! The entry list of one draw: adding to it, freezing it, and counting its entries.

use std::sync::Arc;

use super::report::units;
use super::row::{Draw, DrawLeaf, Entrant, Leaves, Lot};
use super::tree::{self, Tree};
use crate::draft::Draft;
use crate::kernel::id::{SaleId, UserId, WaitlistEntryId};
use crate::sale::row::Sale;
use crate::seeded::draws as seeded;
use crate::stock::row::PoolId;
use crate::view::{RowSource, View as _};

const NO_GAPS: &str = "W2: a draw has a leaf for each index";

/// Returns the Merkle tree of a sale's draw.
pub fn tree_of(view: &dyn RowSource, sale: SaleId) -> impl Tree {
    Leaves(move |index| view.get::<DrawLeaf>((sale, index)))
}

/// Returns the draw of a sale, if it has one.
pub(crate) fn of(draft: &mut Draft<'_>, sale: &Sale) -> Option<Arc<Draw>> {
    sale.extra.admission.draw.as_ref().and_then(|_| draft.get::<Draw>(sale.id))
}

/// Enters a customer in a draw for the first time: appends their entry's leaf to the Merkle tree,
/// counts it, and stores and returns their `Entrant` row.
pub(crate) fn add(
    draft: &mut Draft<'_>,
    draw: &Draw,
    customer: UserId,
    entry: WaitlistEntryId,
    salt: [u8; 32],
) -> Entrant {
    let index = draw.entries;
    let leaf = tree::leaf(entry, &salt);
    let subtrees = tree_of(draft.base(), draw.sale).completed_by(index, &leaf).expect(NO_GAPS);
    draft.put(DrawLeaf { sale: draw.sale, index, leaf, entry, subtrees });
    draft.put(Draw { entries: index.saturating_add(1), ..draw.clone() });
    *draft.put(Entrant {
        sale: draw.sale,
        customer,
        entry,
        lot: Lot { index, salt, passed_at: None },
    })
}

/// Brings a sale's `Draw` row in line with the sale: creates the row if the sale has a draw and is not a
/// parent of variants, and deletes it otherwise. Once the sale has opened, freezes the draw's list of
/// entries by storing its Merkle root, and starts the report that tracks the draw's results.
pub(crate) fn follow(draft: &mut Draft<'_>, sale: &Sale) {
    let row = draft.get::<Draw>(sale.id);
    if sale.extra.admission.draw.is_none() || sale.is_parent() {
        if row.is_some() {
            draft.delete::<Draw>(sale.id);
        }
        return;
    }
    let draw = row.unwrap_or_else(|| draft.put(Draw::new(sale.id)));
    if draw.root.is_none() && sale.has_begun(draft.now()) {
        let draw = seeded::to_freeze(draft, Arc::unwrap_or_clone(draw));
        let root = tree_of(draft.base(), sale.id).root(draw.entries).expect(NO_GAPS);
        draft.put(Draw { root: Some(root), ..draw });
        units::begin(draft, sale);
    }
}

/// Adds `change` (1 or -1) to the draw's count of entries that are still waiting for their turn and ask
/// for `quantity` units. Does nothing if `pool` is a product's stock rather than a sale's.
pub(crate) fn count(draft: &mut Draft<'_>, pool: PoolId, quantity: u32, change: i32) {
    let PoolId::Sale(sale) = pool else { return };
    let mut draw = Arc::unwrap_or_clone(draft.get::<Draw>(sale).expect("W2: a lot has a draw"));
    let count = draw.unreached.entry(quantity).or_default();
    *count = count.checked_add_signed(change).expect("W2: a draw counts its waiting entries");
    draw.unreached.retain(|_, count| *count > 0);
    draft.put(draw);
}

/// Returns whether anybody has entered the draw of a sale, or of one of its variants.
pub(crate) fn is_entered(draft: &mut Draft<'_>, sale: &Sale) -> bool {
    sale.sales_with_stock().any(|id| draft.get::<Draw>(id).is_some_and(|draw| draw.entries > 0))
}
