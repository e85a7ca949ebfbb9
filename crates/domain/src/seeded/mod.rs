//! Deliberate bugs in this crate, which tests can switch on ("arm").
//!
//! The correct code calls each of these functions, which has no effect unless its bug is armed. The
//! functions are split over several files, because a single file would create an import cycle.

pub(crate) mod accounts;
pub(crate) mod draws;
pub(crate) mod orders;
pub(crate) mod receipts;
pub(crate) mod values;
pub(crate) mod waitlists;
