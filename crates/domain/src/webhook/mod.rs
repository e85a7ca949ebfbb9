//! Webhooks: the leader delivers events, in order, to endpoints of the seller's own server.
//!
//! Each endpoint has a cursor into the event stream, instead of a row per pending event. The leader
//! sends the events after the cursor, and then records the new cursor in the log. After a crash, the
//! next leader resends everything after the recorded cursor with the same ids, so a receiver can detect
//! duplicates.

pub mod command;
pub mod row;
pub(crate) mod rules;

pub use row::{Delivery, DisabledBy, Missed, Webhook, WebhookProgress};
