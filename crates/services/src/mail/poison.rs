//! Poison message detection: finds the one mail behind an error that seemed to concern all.
//!
//! Without this, one such mail would stop all others each time it is tried. A mail is singled out
//! if the server accepts another between two of its failures.

use std::collections::VecDeque;

use tokio::time::Instant;

use super::error::MailError;

/// How many mails are tracked. The one whose last failure is oldest is evicted first.
const WATCHED_MAX: usize = 32;

/// Mails whose last attempt failed with an error that seemed to concern all.
#[derive(Default)]
pub(super) struct PoisonDetector {
    watched: VecDeque<FailedMail>,
    /// When the latest successful attempt began.
    accepted: Option<Instant>,
}

struct FailedMail {
    effect: String,
    failed_at: Instant,
    /// Times in a row that it failed again although another mail had been accepted in between.
    strikes: u32,
}

impl PoisonDetector {
    /// Records a successful attempt that started at `began`.
    pub(super) fn accepted(&mut self, effect: &str, began: Instant) {
        self.take(effect);
        self.accepted = self.accepted.max(Some(began));
    }

    /// Records a failure. Returns the error, narrowed to this mail if other mails get through.
    pub(super) fn failed(&mut self, effect: &str, error: MailError, now: Instant) -> MailError {
        let Some(alone) = error.of_one_mail() else { return error };
        let before = self.take(effect).filter(|it| self.accepted > Some(it.failed_at));
        let strikes = before.map_or(0, |it| it.strikes.saturating_add(1));
        if self.watched.len() == WATCHED_MAX {
            self.watched.pop_front();
        }
        self.watched.push_back(FailedMail { effect: effect.to_owned(), failed_at: now, strikes });
        // A rate-limiting server may reject the same mail twice by chance.
        let enough = if alone.permanent { 1 } else { 2 };
        if strikes >= enough { alone } else { error }
    }

    fn take(&mut self, effect: &str) -> Option<FailedMail> {
        let place = self.watched.iter().position(|it| it.effect == effect)?;
        self.watched.remove(place)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::mail::error::Cause;
    use crate::mail::reply::{Step, classify};

    #[test]
    fn only_a_mail_that_began_after_the_refusal_is_evidence() {
        let (mut poison, start) = (PoisonDetector::default(), Instant::now());
        let at = |seconds| start + Duration::from_secs(seconds);
        let unclear = || classify(Step::Content, 554, "no").in_transaction();
        assert_eq!(poison.failed("a", unclear(), at(1)).cause, Cause::Setup);
        poison.accepted("b", at(0));
        assert_eq!(poison.failed("a", unclear(), at(2)).cause, Cause::Setup);
        poison.accepted("c", at(3));
        let error = poison.failed("a", unclear(), at(4));
        assert_eq!((error.code, error.permanent, error.cause), ("smtp_refused", true, Cause::Mail));
    }

    /// A rolling quota lets a mail through now and then.
    #[test]
    fn a_quota_never_fails_a_mail() {
        let (mut poison, start) = (PoisonDetector::default(), Instant::now());
        let errors = [0, 2, 4].map(|seconds| {
            let now = start + Duration::from_secs(seconds);
            let quota = classify(Step::Content, 550, "5.4.5 Daily limit").in_transaction();
            let error = poison.failed("a", quota, now);
            poison.accepted("b", now + Duration::from_secs(1));
            (error.code, error.permanent)
        });
        assert_eq!(
            errors,
            [("smtp_quota", false), ("smtp_quota", false), ("smtp_temporary", false)]
        );
    }
}
