//! The daily mail that tells admins what is waiting for them.
//!
//! The leader counts what is waiting, because the day depends on the shop's time zone. The row here keeps the
//! counts for the mail, and keeps a restart or a new leader from sending a second mail on the same day.

pub mod command;
pub mod row;
mod rules;

pub use row::{Digest, Waiting};
