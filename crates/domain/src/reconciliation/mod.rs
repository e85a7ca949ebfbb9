//! Reconciliation: compares a provider's transaction list for one day with the orders.
//!
//! The leader compares, and corrects by the same commands as always what only one side knows. What
//! is left for people to see is in the report.

pub mod command;
pub mod row;
mod rules;

pub use row::{Difference, Finding, Reconciliation, Report};
