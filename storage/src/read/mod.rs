//! The read path: scans that merge the layers, typed views at one revision, and paginated lists.

pub mod query;
pub(crate) mod scan;
pub(crate) mod view;
