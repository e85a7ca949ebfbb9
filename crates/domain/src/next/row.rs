//! The table of notes that staff have written on orders.

use serde::{Deserialize, Serialize};

use crate::kernel::id::{OrderId, UserId};
use crate::kernel::row::{Row, TableId, stamped};
use crate::kernel::value::RowStamp;
use crate::kernel::version::Versioned;

/// What staff noted on an order.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderNote {
    /// The order.
    pub order: OrderId,
    /// The member of staff who last wrote the note.
    pub author: UserId,
    /// The text.
    pub text: String,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

impl Versioned for OrderNote {}

impl Row for OrderNote {
    const TABLE: TableId = TableId(900);
    const NAME: &'static str = "order_notes";
    type Key = OrderId;

    fn key(&self) -> OrderId {
        self.order
    }

    stamped!(row);
}
