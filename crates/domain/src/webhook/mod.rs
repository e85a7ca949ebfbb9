//! Webhooks: the leader delivers events, in order, to endpoints of the shop's own server.
//!
//! An endpoint has a position in the events instead of a row per event that is to be sent. The leader
//! sends what is behind the position and reports how far it came. After a crash, the next leader sends
//! again what was not reported, with the same ids, so a receiver can tell.

pub mod command;
pub mod row;
pub(crate) mod rules;

pub use row::{Delivery, DisabledBy, Missed, Webhook, WebhookProgress};
