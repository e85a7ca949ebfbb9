//! Commands that report attempts at an effect, or resend a mail.

use serde::{Deserialize, Serialize};

use crate::kernel::id::EffectId;
use crate::kernel::version::Versioned;

/// What the leader reports of an attempt.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Attempt {
    /// It begins now. Whoever begins a call that moves money says so first: that it was decided
    /// proves that the effect is still wanted and that a majority follows.
    Begun,
    /// It is done.
    Done,
    /// It may succeed later.
    Retry {
        /// How long to wait.
        wait_ms: i64,
        /// Why it failed.
        code: String,
    },
    /// It will never succeed.
    Failed {
        /// Why.
        code: String,
    },
}

/// Reports an attempt.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EffectReport {
    /// Which effect.
    pub id: EffectId,
    /// How many attempts had failed before this one.
    pub attempts: u32,
    /// The result.
    pub attempt: Attempt,
}

impl Versioned for EffectReport {}

/// Puts a failed mail back into the queue.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MailResend {
    /// Which mail.
    pub id: EffectId,
}

impl Versioned for MailResend {}
