//! Stock: the unit counts of each pool, and the ledger that explains them.
//!
//! A pool is the stock of one product or one sale. Every change of its counts is recorded, with a
//! reason, as a movement in the append-only ledger, so any count can be rebuilt from the ledger
//! (invariants S1 and S2). Corrections are new movements.

pub(crate) mod adjust;
pub mod command;
pub(crate) mod day;
pub(crate) mod movements;
pub mod row;
pub mod shelf;

pub use crate::journal::row::{LedgerKey, LedgerRow};
pub use row::{Balances, Movement, Pool, PoolId, Reason, UnitState, Usage};
