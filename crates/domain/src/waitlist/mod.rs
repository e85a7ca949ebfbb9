//! Waitlists: the queue for a sold-out product or sale.
//!
//! An entry is one customer's position in the queue. Entries are served in the order in which they
//! joined, after those that took part in a random [draw](crate::draw). An entry that wants more units
//! than are available is skipped, so that units do not sit idle while somebody is waiting for fewer.
//! When a command frees units, they are handed out right away, by turning waitlist entries into unpaid
//! orders ([`promotion`]). Nobody else gets the units while a waiting entry can take them.

pub mod command;
pub(crate) mod heads;
pub mod pace;
pub mod position;
pub(crate) mod promotion;
pub(crate) mod queue;
pub(crate) mod reentry;
pub mod row;
pub(crate) mod rules;
pub(crate) mod turns;
pub(crate) mod wait;

pub use row::{EntryEnd, EntryStatus, WaitlistEntry};
