//! Mailings: one pass over the buyers and the waitlist of a sale or a product, for messages,
//! notices and calling off a sale.
//!
//! A mailing is a row with a cursor. The leader moves it in bounded steps (`walk`): first it changes
//! the orders, if the mailing does that, and then it queues one mail for each person, no faster than
//! the outbox drains. Staff start messages (`rules`). Notices follow from the rows that a decision has
//! written (`notices`), so no rule can forget one.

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
