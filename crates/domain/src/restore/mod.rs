//! The hold after a restore. After a restore or a recovery, the outside world may know more than
//! the rows do. No effect is carried out and, from level 2 on, nothing is sold until an operator
//! releases the hold.

pub mod command;
pub mod history;
pub(crate) mod hold;
pub mod row;
mod rules;

pub use row::{RestorePurpose, Restored};
