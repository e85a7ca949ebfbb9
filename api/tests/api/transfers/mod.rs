//! Bank transfers, statements, and what they add up to.

pub(crate) mod balance;
pub(crate) mod records;
mod settlements;
mod statement_histories;
pub(crate) mod statements;
