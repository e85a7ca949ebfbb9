//! Commands about reminders.

use serde::{Deserialize, Serialize};

use crate::kernel::id::{SaleId, SessionId};
use crate::kernel::value::Millis;
use crate::kernel::version::Versioned;

/// `PUT /v1/sales/{id}/reminder`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReminderBook {
    /// A whole sale, or the sale of the variant that the buyer has chosen.
    pub sale: SaleId,
    /// The session that sent the request, if there is one.
    pub session: Option<SessionId>,
}

/// `DELETE /v1/sales/{id}/reminder`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReminderCancel {
    /// A whole sale, or the sale of any of its variants.
    pub sale: SaleId,
}

/// Processes the next reminders of a sale. Proposed by the leader.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReminderStep {
    /// The whole sale.
    pub sale: SaleId,
    /// The opening that the leader has read. If the sale was postponed since, the step does nothing.
    pub opens_at: Millis,
    /// The most mails that reminders and mailings together may queue in 24 hours: a setting of the leader.
    pub per_day: Option<u32>,
}

impl Versioned for ReminderBook {}
impl Versioned for ReminderCancel {}
impl Versioned for ReminderStep {}
