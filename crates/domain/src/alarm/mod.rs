//! Mail to the admins about alarms.
//!
//! Alarms are computed outside the rules, from the reports of the members. The leader reports the ones
//! that are worth a mail. The row here remembers what was mailed, so that neither a restart nor a new
//! leader repeats a mail.

pub mod command;
pub mod row;
mod rules;

pub use row::{AlarmMails, AlarmText, MailedAlarm};
