//! The shared kernel of all aggregates: values, ids, keys, and the traits of rows and indexes.
//!
//! Nothing here knows a product from an order. [`row`] says what a row kind and an index must
//! declare, [`key`] how their keys become bytes; the list of all row kinds is
//! [`crate::registry`].

pub mod actor;
mod country;
pub mod currency;
pub mod date;
pub(crate) mod extra;
pub mod feature;
pub mod id;
pub mod identity;
pub mod key;
mod language;
pub mod row;
pub mod value;
pub mod version;
