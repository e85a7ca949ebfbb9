//! Invitations: each lets one new host fetch the master key and join the cluster.
//!
//! The host's token has a secret, from which it derives a key pair. Only the public half is stored.

pub mod command;
pub mod row;
mod rules;

pub use row::{Invitation, Invitations, JoiningHost};
