//! Deliberate bugs in draws, which tests can switch on. Each leaves the stored data consistent, so that
//! nodes keep running.

use std::sync::Arc;

use firstcome_fault::{Bug, armed};

use crate::draft::Draft;
use crate::draw::report::act::ActKind;
use crate::draw::report::row::PlaceStatus;
use crate::draw::row::{Draw, DrawLeaf, Leaves, Lot};
use crate::draw::tree::{self, Tree as _};
use crate::kernel::id::{SaleId, WaitlistEntryId};
use crate::view::View as _;
use crate::waitlist::row::WaitlistEntry;

/// Returns `draw` unchanged, just before its list of entrants becomes final. If the deliberate bug
/// [`Bug::DrawDropsEntry`] is armed, first removes the last entrant from the list. That entrant is then
/// served only after everybody in the draw.
pub(crate) fn to_freeze(draft: &mut Draft<'_>, mut draw: Draw) -> Draw {
    let Some(last) = draw.entries.checked_sub(1) else {
        return draw;
    };
    if !armed(Bug::DrawDropsEntry) {
        return draw;
    }
    let leaf = draft.get::<DrawLeaf>((draw.sale, last));
    if let Some(entry) = leaf.and_then(|leaf| draft.get::<WaitlistEntry>(leaf.entry)) {
        if entry.is_unreached() {
            draw.unreached.entry(entry.quantity).and_modify(|it| *it = it.saturating_sub(1));
            draw.unreached.retain(|_, count| *count > 0);
        }
        draft.put(WaitlistEntry { lot: None, ..Arc::unwrap_or_clone(entry) });
    }
    draft.delete::<DrawLeaf>((draw.sale, last));
    Draw { entries: last, ..draw }
}

/// If the deliberate bug [`Bug::DrawTakesLateEntry`] is armed, adds an entry to a draw whose list is
/// already frozen, restarts the draw, and returns the entry's `Lot`. Otherwise returns `None`.
pub(crate) fn late_lot(
    draft: &mut Draft<'_>,
    sale: SaleId,
    entry: WaitlistEntryId,
    quantity: u32,
) -> Option<Lot> {
    if !armed(Bug::DrawTakesLateEntry) {
        return None;
    }
    let mut draw = Arc::unwrap_or_clone(draft.get::<Draw>(sale)?);
    let index = draw.entries;
    let leaf = tree::leaf(entry, &[0; 32]);
    let subtrees =
        Leaves(|at| draft.base().get::<DrawLeaf>((sale, at))).completed_by(index, &leaf)?;
    draft.put(DrawLeaf { sale, index, leaf, entry, subtrees });
    let count = draw.unreached.entry(quantity).or_default();
    *count = count.saturating_add(1);
    // Adding an entry changes the shuffled order, so the cursor starts over.
    draft.put(Draw { entries: index.saturating_add(1), cursor: 0, ..draw });
    Some(Lot { index, salt: [0; 32], passed_at: None })
}

/// Does nothing unless the deliberate bug [`Bug::DrawThrownAgain`] is armed. Then it gives the
/// sale's draw new randomness and restarts it. Called when somebody joins the waitlist.
pub(crate) fn throw_again(draft: &mut Draft<'_>, sale: SaleId) {
    if armed(Bug::DrawThrownAgain)
        && let Some(draw) = draft.get::<Draw>(sale)
    {
        let randomness = draw.randomness.as_ref().map(tree::leaf_hash);
        draft.put(Draw { randomness, cursor: 0, ..Arc::unwrap_or_clone(draw) });
    }
}

/// Returns the status of a winner whose order staff ended: `RemovedByShop`, or `Unpaid` if
/// [`Bug::RemovedWinnerUnpaid`] is armed.
pub(crate) fn removed_winner() -> PlaceStatus {
    if armed(Bug::RemovedWinnerUnpaid) { PlaceStatus::Unpaid } else { PlaceStatus::RemovedByShop }
}

/// Returns whether a staff intervention of this kind is left out of a draw's report. That holds only for
/// units that staff took out of the sale, while the deliberate bug [`Bug::WithdrawnUnitsOverlooked`] is
/// armed.
pub(crate) fn overlooks(kind: ActKind) -> bool {
    kind == ActKind::UnitsWithdrawn && armed(Bug::WithdrawnUnitsOverlooked)
}
