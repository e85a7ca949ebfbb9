//! Tracks which orders are being packed, and may already have a shipping label.
//!
//! Once staff have exported addresses for a courier, parcels can leave before their shipment is
//! recorded. So each such export marks its orders as being packed, as printing a packing slip does.
//! Below feature level 7, only the filters and the time of an export are stored, and every order that
//! matches those filters and was paid by then may have a label.

pub(crate) mod packing;
pub mod row;
pub(crate) mod rules;

pub use packing::packed_at;
pub use row::{LabelScope, Labels};
