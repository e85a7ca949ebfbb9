//! Tracks which orders may already have a shipping label.
//!
//! Once staff have exported addresses for a courier, parcels can leave before the shop hears of it.
//! So each such export is remembered by its filters and its time, and every order that was paid by
//! then and matches them may have a label. No order is written for that.

pub mod row;
pub(crate) mod rules;

pub use row::{LabelScope, Labels};
