//! The hold on effects after a restore. After a restore or a recovery, the outside world may know
//! more than the rows do. No effect is carried out until an operator says so.

pub mod command;
pub mod row;
mod rules;

pub use row::Restored;
