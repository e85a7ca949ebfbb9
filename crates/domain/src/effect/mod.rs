//! Effects, a transactional outbox: the mails and payment calls that a decision requests and the
//! leader performs.
//!
//! The leader does an effect at least once and reports what became of it; a second report of
//! the same attempt changes nothing. The id of a mail fixes its `Message-ID`, and a payment its
//! provider's idempotency key, so a duplicate can be recognised.

pub mod command;
pub mod queue;
mod resend;
pub mod row;
pub(crate) mod rules;

pub use queue::{MailBlocker, Priority};
pub use resend::resendable;
pub use row::{Effect, Lane, Mail, Notice, PaymentCall, Work};
