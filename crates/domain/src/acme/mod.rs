//! The shop's certificate, which the leader orders by ACME (RFC 8555) and all nodes serve.
//!
//! The time of the next attempt is replicated, so neither a restart nor a new leader orders a
//! certificate sooner than the certificate authority's rate limits allow.
//!
//! From feature level 5 on, the `Acme` row keeps only the ACME account, and each of the shop's
//! [names](crate::shop_name) has its own certificate and schedule.

pub mod command;
pub mod row;
mod rules;

pub use row::{Acme, AcmeAccount, AcmeCertificate};
