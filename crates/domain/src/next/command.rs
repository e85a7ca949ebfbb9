//! The command that adds a staff note to an order.

use serde::{Deserialize, Serialize};

use crate::kernel::id::OrderId;
use crate::kernel::version::Versioned;

/// Sets the note on an order, replacing any earlier note.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderAnnotate {
    /// The order.
    pub order: OrderId,
    /// 1 to 200 characters.
    pub text: String,
}

impl Versioned for OrderAnnotate {}
