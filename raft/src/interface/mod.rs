//! The types that callers of a node see. None of them names openraft.

pub(crate) mod application;
pub(crate) mod fatal;
pub(crate) mod mode;
pub(crate) mod plan;
pub(crate) mod result;
pub mod status;
pub(crate) mod vitals;
