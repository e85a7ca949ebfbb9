//! The outbox: pending mails and provider calls, and their circuit breakers.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::words;

/// An entry of the outbox: an unsent mail, or an unfinished call to a payment provider.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Effect)]
pub struct EffectBody {
    /// Always `effect`.
    #[schema(example = "effect")]
    pub object: Cow<'static, str>,
    /// `eff_...`. For a mail, this is also used in its `Message-ID`.
    pub id: String,
    pub kind: words::EffectKind,
    /// What the mail is about, or which call is made to the payment provider.
    pub subject: words::EffectSubject,
    /// For a mail to a user: that user's id.
    pub user_id: Option<String>,
    /// The order that this mail or provider call is about, if any.
    pub order_id: Option<String>,
    pub state: words::EffectState,
    /// The number of failed attempts.
    pub attempts: u32,
    /// The error code of the last failed attempt.
    pub last_code: Option<String>,
    /// When the next attempt is due; `null` if there is none.
    pub next_at: Option<String>,
    /// Whether this is a failed mail that staff can resend now.
    pub resendable: bool,
    pub created_at: String,
    pub updated_at: String,
}

/// A page of outbox entries: mails and calls to payment providers.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = EffectList)]
pub struct EffectsBody {
    /// Always `list`.
    #[schema(example = "list")]
    pub object: Cow<'static, str>,
    pub data: Vec<EffectBody>,
    pub next_cursor: Option<String>,
    /// The circuit breakers of the node that answered this request. Note that only the leader sends mail
    /// and calls payment providers.
    pub breakers: Vec<BreakerBody>,
}

/// A circuit breaker: after repeated failures, attempts pause for a while.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Breaker)]
pub struct BreakerBody {
    /// `mail`, or a payment provider: `sandbox`, `toss` or `stripe`.
    #[schema(example = "mail")]
    pub target: Cow<'static, str>,
    /// The node that this circuit breaker belongs to.
    pub node: String,
    pub state: words::BreakerState,
    /// Failures in a row.
    pub failures: u32,
    /// Seconds until an open circuit breaker allows the next attempt.
    pub retry_in_seconds: Option<u64>,
}

/// A failed mail that is in the queue again.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = MailResend)]
pub struct ResendBody {
    /// Always `mail_resend`.
    #[schema(example = "mail_resend")]
    pub object: Cow<'static, str>,
    /// The id of the mail: `eff_...`.
    pub id: String,
}
