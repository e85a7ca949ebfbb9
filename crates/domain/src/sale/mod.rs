//! Sales: a limited offer on one product, with its own stock, opening and closing times, and purchase
//! limit.

pub mod admission;
pub mod advice;
pub mod command;
pub(crate) mod corrections;
pub(crate) mod lookup;
pub(crate) mod postponement;
pub(crate) mod publishing;
pub mod row;
pub(crate) mod rules;
pub(crate) mod store;
pub(crate) mod supply;
pub mod variant;

pub use admission::{Admission, AdmissionChanges};
pub use row::{
    Disclosure, Phase, Sale, SaleExtra, Warning, default_pay_within_ms, pay_within_ms, ships_from,
};
