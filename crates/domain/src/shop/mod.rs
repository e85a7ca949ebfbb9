//! The shop's public profile, with its shipping rules, its tax rate and the versions of its terms.

pub mod agreed;
pub mod choices;
pub mod command;
mod former;
pub mod former_pick_up;
pub mod pick_up;
pub mod row;
pub(crate) mod rules;
pub mod terms;
pub mod unsafe_defaults;
pub mod zone;
mod zone_rules;

pub use row::{FormerSeller, Pages, Profile, Seller, ShippingRule, Shop};
pub use terms::Terms;
