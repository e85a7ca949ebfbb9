//! Stock: the balances of each pool, and the ledger that explains them.
//!
//! Each product has one pool, each sale has one. Every change of a balance is a movement with a
//! reason in the ledger, which is never edited, so that any balance can be rebuilt from it
//! (invariants S1 and S2). Corrections are new movements.

pub(crate) mod adjust;
pub mod command;
pub(crate) mod movements;
pub mod row;
pub mod shelf;

pub use crate::journal::row::{LedgerKey, LedgerRow};
pub use row::{Balances, Movement, Pool, PoolId, Reason, UnitState, Usage};
