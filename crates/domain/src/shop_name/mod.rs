//! The shop's names in DNS. The first is its address, and the others redirect pages to it.
//!
//! Each name has its own certificate and its own schedule of orders, so a name that fails cannot hold
//! the others back. They share the account in the [`Acme`](crate::acme::Acme) row.

pub mod command;
pub mod row;
mod rules;
mod schedule;

pub use row::{ChangeKind, ListedName, NameFault, ReachedAddress, RecordedChange, ShopNames};
