//! Reconciliation: compares a provider's transaction list for one day with the orders.
//!
//! The leader does the comparison, and corrects differences with the ordinary payment commands. The
//! report lists the differences for staff to see.

pub mod command;
pub mod row;
mod rules;

pub use row::{Difference, Finding, Reconciliation, Report};
