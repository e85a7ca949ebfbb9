//! Routes about the node itself: health, metrics and the API documentation.

pub(crate) mod bench;
pub(crate) mod document;
pub(crate) mod health;
#[cfg(feature = "next")]
pub(crate) mod next;
