//! An access code.

use serde::{Deserialize, Serialize};

use crate::kernel::id::SaleId;
use crate::kernel::identity::Digest;
use crate::kernel::row::{Row, TableId};
use crate::kernel::version::Versioned;

/// One code.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AccessCode {
    /// Its hash.
    pub hash: Digest,
    /// The whole sale that it opens.
    pub sale: SaleId,
    /// How many orders and entries it is good for.
    pub uses: u32,
    /// How many have it now.
    pub used: u32,
}

impl Versioned for AccessCode {}

impl Row for AccessCode {
    const TABLE: TableId = TableId(105);
    const NAME: &'static str = "access_codes";
    type Key = Digest;

    fn key(&self) -> Digest {
        self.hash
    }
}
