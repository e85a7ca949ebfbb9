//! One chance per person: a sale's limit and its draw count identities, not only accounts.
//!
//! An identity is a keyed hash on the user's row: of their mailbox, or of a claim in their token. What
//! is counted under one stays there when the user changes their address or is erased, and goes when
//! the sale closes.

pub mod command;
pub(crate) mod limit;
pub mod row;
pub(crate) mod rules;
