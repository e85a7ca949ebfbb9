//! Reminders: a buyer asks for a mail shortly before a sale opens, and stays signed in until then.
//!
//! Each sale has one list of reminders, which the leader works through in bounded steps (`walk`), in the
//! order in which they were booked. The leader decides when to begin, because only it knows how fast the
//! mail relay is. The rules decide who gets a mail (`booking`).
//!
//! A buyer can also ask to be told of a product's next sale before it exists (`request`, `asking`). That
//! request becomes a reminder once the sale is public (`announcement`).

pub mod announcement;
mod asking;
pub mod booking;
pub mod command;
pub mod request;
pub mod row;
pub(crate) mod rules;
pub mod walk;

pub use booking::{Booking, MailStatus};
pub use row::{LEAD_MS, ReminderList, SaleReminder};
