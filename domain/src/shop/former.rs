//! Who the seller was, for the receipts of earlier orders.

use serde::{Deserialize, Serialize};

use super::row::{Profile, Seller};
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::row::{Row, TableId};
use crate::kernel::value::Millis;
use crate::kernel::version::Versioned;
use crate::view::View;

/// The seller until staff changed the profile.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FormerSeller {
    /// The last instant at which it held.
    pub until: Millis,
    /// What the profile said. Without a legal name, that is the shop's name.
    pub seller: Seller,
}

impl FormerSeller {
    /// The seller at an instant, if it is another one by now.
    pub fn at(view: &impl View, at: Millis) -> Option<Seller> {
        view.rows::<Self>(at, 1).pop().map(|row| row.seller.clone())
    }

    /// Keeps the seller of a profile that is being replaced. An empty one is not kept: details that
    /// are filled in late belong on all receipts.
    pub(super) fn keep<V: View>(draft: &mut Draft<'_, V>, before: &Profile, now: &Profile) {
        let named = |it: &Profile| Seller {
            legal_name: it.seller.legal_name.as_ref().or(it.name.as_ref()).cloned(),
            ..it.seller.clone()
        };
        let (seller, until) = (named(before), draft.now());
        if draft.has(Feature::TrueRecords)
            && before.seller != Seller::default()
            && seller != named(now)
            && draft.get::<Self>(until).is_none()
        {
            draft.put(Self { until, seller });
        }
    }
}

impl Versioned for FormerSeller {}

impl Row for FormerSeller {
    const TABLE: TableId = TableId(114);
    const NAME: &'static str = "former_sellers";
    type Key = Millis;

    fn key(&self) -> Millis {
        self.until
    }
}
