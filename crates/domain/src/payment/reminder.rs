//! The payment reminder for a buyer who was asked for a bank transfer.

use serde::{Deserialize, Serialize};

use crate::kernel::id::OrderId;
use crate::kernel::row::{LiveRows, Row, TableId};
use crate::kernel::value::Millis;
use crate::kernel::version::Versioned;

/// A payment reminder. The row stays while its order is unpaid, so that the buyer gets only one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Reminder {
    /// The unpaid order.
    pub order: OrderId,
    /// When the payment reminder is due to be sent, or `None` once it has been sent.
    pub due_at: Option<Millis>,
}

impl Versioned for Reminder {}

impl Row for Reminder {
    const TABLE: TableId = TableId(130);
    const NAME: &'static str = "reminders";
    const LIVE: LiveRows = LiveRows::All;
    type Key = OrderId;

    fn key(&self) -> OrderId {
        self.order
    }

    fn due_at(&self) -> Option<Millis> {
        self.due_at
    }
}
