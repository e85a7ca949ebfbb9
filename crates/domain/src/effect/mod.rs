//! Effects, a transactional outbox: the mails and payment calls that a decision requests and the
//! leader performs.
//!
//! The leader performs an effect at least once and reports the result; a second report of the same
//! attempt changes nothing. A mail's id determines its `Message-ID`, and a payment determines the
//! idempotency key at its provider, so duplicates can be recognised.

pub(crate) mod cap;
pub mod command;
pub(crate) mod order_mails;
pub mod queue;
mod resend;
pub mod row;
pub(crate) mod rules;

pub use queue::{MailBlocker, Priority};
pub use resend::resendable;
pub use row::{Effect, Lane, Mail, Notice, PaymentCall, Work};
