//! The command that performs a draw.

use serde::{Deserialize, Serialize};

use crate::kernel::id::SaleId;
use crate::kernel::version::Versioned;

/// Supplies the randomness for all draws of a sale whose lists of entries are frozen. The leader
/// proposes it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DrawThrow {
    /// The sale to draw; for a sale with variants, the parent sale.
    pub sale: SaleId,
    /// The drand beacon round that decides the draw, if the sale uses a beacon.
    pub round: Option<u64>,
    /// The beacon's signature of `round`, which the leader has verified. Without a beacon, the secret
    /// whose hash the sale has published.
    pub proof: Vec<u8>,
}

impl Versioned for DrawThrow {}
