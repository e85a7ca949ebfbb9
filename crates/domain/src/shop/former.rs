//! Earlier seller details, for the receipts of earlier orders.

use super::row::{FormerSeller, Profile, Seller};
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::value::Millis;
use crate::view::{RowSource, View as _};

impl FormerSeller {
    /// Returns the seller's details as they were at `at`, or `None` if the current details apply.
    pub fn at(view: &dyn RowSource, at: Millis) -> Option<Seller> {
        view.rows::<Self>(at, 1).pop().map(|row| row.seller.clone())
    }

    /// Saves the seller's old details, for the receipts of earlier orders, if the new profile
    /// changes them. Before feature level 4, empty details are not kept.
    pub(super) fn keep(draft: &mut Draft<'_>, before: &Profile, now: &Profile) {
        let named = |it: &Profile| Seller {
            legal_name: it.seller.legal_name.as_ref().or(it.name.as_ref()).cloned(),
            ..it.seller.clone()
        };
        let seller = named(before);
        let until = draft.now();
        if draft.has(Feature::KeptSeller)
            && (before.seller != Seller::default() || draft.has(Feature::Records))
            && seller != named(now)
            && draft.get::<Self>(until).is_none()
        {
            draft.put(Self { until, seller });
        }
    }
}
