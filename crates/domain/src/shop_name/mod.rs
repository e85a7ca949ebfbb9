//! The shop's domain names. The first is its main address, and page requests to the others are
//! redirected to it.
//!
//! Each name has its own TLS certificate and its own schedule for ordering it, so a name that fails
//! cannot delay the others. They share the account in the [`Acme`](crate::acme::Acme) row.

pub mod command;
pub mod row;
mod rules;
mod schedule;

pub use row::{ChangeKind, ListedName, NameFault, ReachedAddress, RecordedChange, ShopNames};
