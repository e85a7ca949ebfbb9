//! Applies a sale's purchase limit, and entry into its draw, per person and not only per account.
//!
//! A person is recognised by an identity: a keyed hash of their e-mail address or of a claim in their
//! access token, stored in the user's row. The count of purchased units stays with the identity when the
//! user changes their e-mail address or is erased. The count is deleted when the sale closes.

pub mod command;
pub(crate) mod limit;
pub mod row;
pub(crate) mod rules;
