//! Puts the shop on hold after a restore or a recovery, because its data may lack events that the
//! outside world has already seen. Until an operator releases the hold, no mail or provider call is
//! carried out and, from feature level 2 on, nothing is sold. From level 6 on, timers stop too, and a
//! shop also closes if its backup bucket has newer data. From level 7 on, the progress of reopening the
//! shop is stored in a row.

pub mod command;
pub mod history;
pub(crate) mod hold;
pub mod lost_time;
mod reopening;
pub mod row;
mod rules;

pub use hold::{ShopMode, next_timer};
pub use row::{
    LostPayment, Reopening, ReopeningStage, RestorePoint, RestorePurpose, Restored, StaleData,
};
