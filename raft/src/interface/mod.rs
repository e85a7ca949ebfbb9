//! The types in a node's public interface. None of them exposes an openraft type.

pub(crate) mod application;
pub(crate) mod fatal;
pub(crate) mod mode;
pub(crate) mod plan;
pub(crate) mod result;
pub mod status;
pub(crate) mod vitals;
