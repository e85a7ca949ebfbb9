//! Products: a thing with a price and general stock.

mod access;
pub mod command;
pub(crate) mod draft_variants;
mod fields;
pub mod pricing;
pub mod row;
pub(crate) mod rules;
pub(crate) mod store;
pub mod variant;
mod variant_rules;

pub use row::{Options, Product, ProductExtra, ProductImage};
pub use store::inheriting;
pub use variant::Variant;
