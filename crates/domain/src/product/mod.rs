//! Products: a thing with a price and general stock.

mod access;
pub mod command;
mod fields;
pub mod row;
pub(crate) mod rules;
pub mod variant;
mod variant_rules;

pub use row::{Options, Product, ProductExtra, ProductImage};
pub use variant::Variant;
pub use variant_rules::inheriting;
