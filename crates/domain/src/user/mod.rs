//! Users: accounts, roles, blocking and erasure.
//!
//! A user with no stored row counts as an active customer without an account. Their token comes from the
//! seller's own identity provider, or from a tool. Personal data is encrypted with a per-user data key,
//! so the code in this crate never sees it; an e-mail address is looked up by its keyed hash.

pub mod command;
mod email_change;
pub(crate) mod ending;
pub(crate) mod find;
pub mod row;
pub(crate) mod rules;

pub use find::{active_admins, by_email};
pub use row::{Account, User, UserExtra, UserStatus};
pub use rules::may_be_erased;
