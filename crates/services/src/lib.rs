//! Background workers, and clients of external services.
//!
//! Each service is a module with its settings, its client, and the worker that drives it.
//! [`Services::start`] lists the workers, and [`Workers`] stops them as one. Mail, payments and
//! webhooks follow the outbox pattern: a rule writes what is to be done into the log, the leader's
//! worker does it and proposes the result, and the next leader continues from the stored state.
//! Simpler periodic work is a [`leader_job::LeaderJob`].
//!
//! [`application`] holds the hooks that Raft calls, and [`outbound`] the HTTP client that the
//! services share.
//!
//! Not here: routes, or rules of the shop.

pub mod acme;
pub mod advice;
pub mod after_restore;
pub mod alarm;
pub mod application;
mod audit_head;
pub mod backup;
pub mod beacon;
pub mod certificate;
pub mod connection;
mod countries;
mod digest;
pub mod draws;
pub mod issuer;
pub mod join;
pub mod key_rotation;
pub mod leader_job;
pub mod load_shedding;
pub mod mail;
pub mod mailboxes;
mod mailings;
pub mod names;
pub mod order_archive;
pub mod original;
pub mod outbound;
pub mod payment;
pub mod picture_sizes;
mod reminders;
pub mod reopening;
pub mod sale_feed;
mod start;
pub mod webhook;
mod workers;
pub mod zone_offsets;

pub use start::Services;
pub use workers::{WorkerEnded, Workers};
