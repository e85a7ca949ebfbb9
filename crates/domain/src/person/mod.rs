//! Applies a sale's purchase limit and its draw per person, not only per account.
//!
//! A person is recognised by an identity, which is a keyed hash in the user's row: of their mailbox, or
//! of a claim in their token. The count of purchased units stays with the identity when the user changes
//! their e-mail address or is erased, and is deleted when the sale closes.

pub mod command;
pub(crate) mod limit;
pub mod row;
pub(crate) mod rules;
