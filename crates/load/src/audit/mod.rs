//! The audit after a load run: reads what the nodes have stored, and checks it for inconsistencies.
//!
//! The commands `demo`, `rehearse` and `bench` share these checks, but each formats the findings for its
//! own report.

pub(crate) mod hashes;
pub(crate) mod money;
pub(crate) mod orders;
pub(crate) mod stock;
