//! The command that performs a draw.

use serde::{Deserialize, Serialize};

use crate::kernel::id::SaleId;
use crate::kernel::version::Versioned;

/// Supplies the randomness for all draws of a frozen sale. Proposed by the leader.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DrawThrow {
    /// The whole sale.
    pub sale: SaleId,
    /// The round of its beacon, if it has one.
    pub round: Option<u64>,
    /// The signature of that round, which the leader has verified; or else the committed secret.
    pub proof: Vec<u8>,
}

impl Versioned for DrawThrow {}
