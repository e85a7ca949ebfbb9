//! Webhooks: the leader delivers events, in order, to endpoints of the shop's own server.
//!
//! An endpoint has a cursor into the events instead of a row per pending event. The leader sends
//! the events after the cursor and reports its progress. After a crash, the next leader resends
//! whatever was not reported, with the same ids, so a receiver can detect duplicates.

pub mod command;
pub mod row;
pub(crate) mod rules;

pub use row::{Delivery, DisabledBy, Missed, Webhook, WebhookProgress};
