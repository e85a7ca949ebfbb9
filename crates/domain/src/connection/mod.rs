//! Connections: the payment providers, the mail relay and the bucket for backups, set once for all nodes.
//!
//! Their settings and secrets are encrypted together, so no rule reads them. The API tests a connection
//! before it is proposed, and accepts a change only from a holder of the master key.

pub mod command;
pub mod row;
mod rules;

pub use row::{Connection, Service};
