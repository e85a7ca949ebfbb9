//! Mailings: background jobs that go through the buyers and the waitlist of a sale or a product, to send
//! a message from staff or an automatic notice, or to cancel a sale.
//!
//! A mailing is stored with a cursor, which the leader advances in bounded steps (`walk`). The mailing
//! first updates the orders, if it needs to, and then queues one mail for each person, no faster than
//! the outbox drains. Staff start messages with a command (`rules`). Notices start automatically, based
//! on the data that each command has changed (`notices`), so no command handler can forget to send one.

pub mod command;
pub mod not_drawn;
pub(crate) mod notices;
pub mod people;
pub(crate) mod plan;
pub mod row;
pub(crate) mod rules;
pub(crate) mod shown;
pub mod walk;

pub use row::{About, Audience, Content, Mailing, MailingMail, Stage};
pub use rules::is_too_late;
