//! How a sale admits buyers: its draw, admission rate, per-person limit and access codes.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use crate::draw::plan::DrawPlan;
use crate::kernel::identity::LimitBy;

/// The allowed range for a sale's admission rate, in waitlist entries per second.
pub const ADMIT_PER_SECOND: RangeInclusive<u32> = 1..=100_000;

/// How a sale admits buyers. The default is first come, first served, and open to everybody. Any other
/// setting needs feature level 2.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Admission {
    /// The plan for a draw, which puts the buyers who enter before the sale opens in a random order.
    pub draw: Option<Box<DrawPlan>>,
    /// The most waitlist entries that become orders in one second, over all variants.
    pub per_second: Option<u32>,
    /// What counts as one person for the purchase limit; `None` uses the shop's setting.
    pub limit_by: Option<LimitBy>,
    /// Whether orders and waitlist entries need an access code.
    pub needs_code: bool,
}

/// New values for an [`Admission`]; `None` leaves a field as it is.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct AdmissionChanges {
    /// The new plan for the draw. It can change only before the opening, and before anybody has entered.
    pub draw: Option<Option<Box<DrawPlan>>>,
    /// The new limit on admissions per second. `Some(None)` removes it.
    pub per_second: Option<Option<u32>>,
    /// What counts as one person for the purchase limit. A change applies only to later orders and
    /// waitlist entries.
    pub limit_by: Option<Option<LimitBy>>,
    /// Whether an access code is required. A change applies only to later orders and waitlist entries.
    pub needs_code: Option<bool>,
}

impl Admission {
    /// Returns whether the sale has a draw or a limit on admissions per second. Either can keep
    /// buyers on the waitlist while units are available.
    pub const fn is_managed(&self) -> bool {
        self.draw.is_some() || self.per_second.is_some()
    }

    pub(super) fn with(self, changes: AdmissionChanges) -> Self {
        Self {
            draw: changes.draw.unwrap_or(self.draw),
            per_second: changes.per_second.unwrap_or(self.per_second),
            limit_by: changes.limit_by.unwrap_or(self.limit_by),
            needs_code: changes.needs_code.unwrap_or(self.needs_code),
        }
    }
}
