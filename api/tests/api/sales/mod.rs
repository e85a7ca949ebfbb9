//! Changing and repeating a sale, and what its buyers are told.

mod hoarding;
pub(crate) mod line;
mod line_mails;
mod messages;
mod next_drop;
mod prices;
mod reminders;
mod second_drop;
