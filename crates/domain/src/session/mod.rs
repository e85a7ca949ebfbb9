//! Sessions. Each is one login, and is renewed by rotating its refresh token. Every node refuses a
//! session as soon as it has applied the log entry that closes it.
//!
//! A closed session has no row. A refresh token is derived from the session and the number of times it
//! has been renewed, so nothing secret is stored.

pub(crate) mod closing;
pub mod command;
pub mod row;
pub(crate) mod rules;

pub use row::{Session, SessionKind};
pub use rules::acting_role;
