//! The command that draws.

use serde::{Deserialize, Serialize};

use crate::kernel::id::SaleId;
use crate::kernel::version::Versioned;

/// The leader brings the randomness of a frozen sale, for all its lines.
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
