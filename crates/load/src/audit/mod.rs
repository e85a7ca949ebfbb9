//! The audit after a run: reads what the nodes have stored, and finds what is wrong with it.
//!
//! `demo`, `rehearse` and `bench` each word the findings for their own report.

pub(crate) mod hashes;
pub(crate) mod money;
pub(crate) mod orders;
pub(crate) mod stock;
