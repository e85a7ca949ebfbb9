//! The seeded bugs of this crate. None of it runs unless a test arms its bug.
//!
//! Each function is called from the correct code, and has no effect unless its bug is armed. They
//! are in several files, because a single one would make an import cycle.

pub(crate) mod accounts;
pub(crate) mod draws;
pub(crate) mod orders;
pub(crate) mod receipts;
pub(crate) mod values;
pub(crate) mod waitlists;
