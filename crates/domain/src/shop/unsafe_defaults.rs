//! Settings that equal an unsafe default of an earlier release.
//!
//! A stored setting does not say whether anybody chose it. So finalizing at feature level 8 lists these,
//! and replaces each unless the admin keeps it.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use strum::{EnumString, IntoStaticStr, VariantArray};

use super::row::Shop;
use crate::draft::Draft;
use crate::journal::event::Event;
use crate::kernel::id::SaleId;
use crate::kernel::identity::LimitBy;
use crate::kernel::row::REVISIONS;
use crate::sale::row::{Sale, SalesByClosed};
use crate::settings::row::Settings;
use crate::view::{RowSource, View as _};

/// A setting whose default in an earlier release gives wrong results. Its name is that of the setting.
#[derive(EnumString, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum UnsafeDefault {
    /// A timer reports shipments that nobody entered.
    ShipAfterSeconds,
    /// A timer refunds returns that never came.
    ReturnAfterSeconds,
    /// Limits count accounts alone.
    LimitBy,
    /// A shop in the EU offers no withdrawal.
    Withdrawal,
}

impl UnsafeDefault {
    /// Returns the shop's settings that equal an unsafe default.
    pub fn all_of(rows: &dyn RowSource) -> Vec<Self> {
        let (now, old, shop) = (rows.settings(), Settings::default(), rows.shop());
        let applies = |it: &Self| match it {
            Self::ShipAfterSeconds => now.ship_after_ms == old.ship_after_ms,
            Self::ReturnAfterSeconds => now.return_after_ms == old.return_after_ms,
            Self::LimitBy => now.limit_by == old.limit_by,
            Self::Withdrawal => shop.profile.is_in_eu() && !shop.profile.withdrawal,
        };
        Self::VARIANTS.iter().copied().filter(applies).collect()
    }

    /// Returns the setting's name in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// Replaces the unsafe defaults in `replaced`. If the shop keeps withdrawal off, notes that as its choice.
pub(crate) fn replace_defaults(draft: &mut Draft<'_>, replaced: &[UnsafeDefault]) {
    let mut settings = draft.settings();
    for found in UnsafeDefault::all_of(draft.base()) {
        let is_replaced = replaced.contains(&found);
        match found {
            UnsafeDefault::Withdrawal => {
                let mut shop = Arc::unwrap_or_clone(draft.get::<Shop>(()).unwrap_or_default());
                (shop.profile.withdrawal, shop.profile.declines_withdrawal) =
                    (is_replaced, !is_replaced);
                if is_replaced {
                    draft.put(shop);
                    draft.publish(Event::ShopChanged);
                } else {
                    draft.put_unstamped(shop);
                }
            }
            _ if !is_replaced => {}
            UnsafeDefault::ShipAfterSeconds => settings.ship_after_ms = None,
            UnsafeDefault::ReturnAfterSeconds => settings.return_after_ms = None,
            UnsafeDefault::LimitBy => {
                keep_limits(draft, settings.limit_by);
                settings.limit_by.mailbox = true;
            }
        }
    }
    if settings != draft.settings() {
        draft.put(settings);
        draft.publish(Event::SettingsChanged);
    }
}

/// Gives the sales that follow the shop's `limit_by` its old value as their own. They have counted their
/// buyers by it.
fn keep_limits(draft: &mut Draft<'_>, old: LimitBy) {
    let first = (false, REVISIONS.0, SaleId::new(0));
    let last = (false, REVISIONS.1, SaleId::new(u128::MAX));
    for (.., id) in draft.base().scan::<SalesByClosed>(first, last, usize::MAX) {
        let Some(whole) = draft.get::<Sale>(id) else { continue };
        for id in whole.extra.variants.iter().chain([&id]) {
            if let Some(sale) =
                draft.get::<Sale>(*id).filter(|it| it.extra.admission.limit_by.is_none())
            {
                let mut sale = Arc::unwrap_or_clone(sale);
                sale.extra.admission.limit_by = Some(old);
                draft.put(sale);
            }
        }
    }
}
