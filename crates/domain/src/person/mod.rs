//! One chance per person: a sale's limit and its draw count identities, not only accounts.
//!
//! An identity is a keyed hash in the user's row: of their mailbox, or of a claim in their token.
//! Usage stays with the identity when the user changes their address or is erased, and is dropped
//! when the sale closes.

pub mod command;
pub(crate) mod limit;
pub mod row;
pub(crate) mod rules;
