//! The shop's certificate, which the leader orders by ACME (RFC 8555) and all nodes serve.
//!
//! The time of the next attempt is replicated, so neither a restart nor a new leader orders sooner
//! than the authority's rate limits allow.

pub mod command;
pub mod row;
mod rules;

pub use row::{Acme, AcmeAccount, AcmeCertificate};
