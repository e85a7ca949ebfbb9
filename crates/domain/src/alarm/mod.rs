//! Mail to the admins about alarms.
//!
//! Alarms are computed outside the state machine, from the reports of the cluster's members. The leader
//! reports those that warrant a mail. A stored row records what was mailed, so that neither a restart
//! nor a new leader repeats a mail.

pub mod command;
pub mod row;
mod rules;

pub use row::{AlarmMails, AlarmText, MailedAlarm};
