//! The revenue of a quarter of an hour.

use serde::{Deserialize, Serialize};

use crate::kernel::row::{Row, TableId};
use crate::kernel::value::{Currency, Millis};
use crate::kernel::version::Versioned;

/// One quarter in which money moved.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Revenue {
    /// When it began.
    pub from: Millis,
    /// For each currency, and apart for play money.
    pub sums: Vec<(Currency, bool, Sums)>,
}

/// Amounts in minor units.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Sums {
    /// Orders that were paid.
    pub orders: u64,
    /// Money that was taken.
    pub paid: i64,
    /// Money that went back or has to, also by a lost dispute.
    pub refunded: i64,
}

impl Sums {
    /// Adds others to these.
    pub const fn add(&mut self, other: Self) {
        self.orders = self.orders.saturating_add(other.orders);
        self.paid = self.paid.saturating_add(other.paid);
        self.refunded = self.refunded.saturating_add(other.refunded);
    }
}

impl Versioned for Revenue {}

impl Row for Revenue {
    const TABLE: TableId = TableId(122);
    const NAME: &'static str = "takings";
    type Key = Millis;

    fn key(&self) -> Millis {
        self.from
    }
}
