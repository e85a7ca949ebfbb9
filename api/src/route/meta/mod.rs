//! Routes about the node itself: health, metrics and the API documentation.

pub(crate) mod bench;
pub(crate) mod document;
pub(crate) mod health;
#[cfg(feature = "next")]
pub(crate) mod next;

use super::table::Route;

/// The route tables of this folder.
pub(super) static TABLES: &[&[Route]] = &[
    document::ROUTES,
    health::ROUTES,
    #[cfg(feature = "next")]
    next::ROUTES,
];
