//! The commands that add and revoke access codes.

use serde::{Deserialize, Serialize};

use crate::kernel::id::SaleId;
use crate::kernel::identity::Digest;
use crate::kernel::version::Versioned;

/// The maximum number of access codes in one command.
pub const CODES_MAX: usize = 10_000;
/// The maximum number of times that one access code can be used.
pub const USES_MAX: u32 = 1_000_000;

/// `POST /v1/admin/sales/{id}/access-codes`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AccessCodesAdd {
    /// The sale that the codes are for; for a sale with variants, the parent sale.
    pub sale: SaleId,
    /// Random bits from which a node derives the codes, so that a retry returns the same codes.
    pub batch: [u8; 16],
    /// The hash of each code.
    pub hashes: Vec<Digest>,
    /// How many times each code can be used.
    pub uses: u32,
}

/// `POST /v1/admin/sales/{id}/access-code-revocations`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AccessCodesRevoke {
    /// The sale that the codes are for; for a sale with variants, the parent sale.
    pub sale: SaleId,
    /// The hash of each code.
    pub hashes: Vec<Digest>,
}

impl Versioned for AccessCodesRevoke {}
impl Versioned for AccessCodesAdd {}
