//! Resending a failed mail.

use super::command::MailResend;
use super::row::{Effect, Mail, Notice, Work};
use super::rules::give_up_at;
use crate::draft::Draft;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::value::Millis;
use crate::kernel::version::Level;
use crate::order::row::{Order, Status};
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::view::{RowSource, View as _};

impl Rule for MailResend {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let now = draft.now();
        let effect = draft.get::<Effect>(self.id).ok_or(Refusal::NotFound(Kind::Effect))?;
        let give_up_at = give_up_at(resendable(draft.base(), &effect, now)?, now);
        // The attempt count is not reset, so that a late report of an earlier attempt changes
        // nothing.
        draft.put(Effect {
            next_at: now,
            give_up_at,
            last_code: None,
            failed: false,
            ..(*effect).clone()
        });
        Ok(Done::Noted(self.id.to_string()))
    }
}

/// Returns the mail of an outbox entry if staff can send it again now. Refuses unless it has failed
/// and is still useful: an expired code is not, nor is a notice about a waitlist order that no
/// longer awaits payment.
pub fn resendable<'e>(
    view: &dyn RowSource,
    effect: &'e Effect,
    now: Millis,
) -> Result<&'e Mail, Refusal> {
    let (Work::Mail(mail), true) = (&effect.work, effect.failed) else {
        return Err(Refusal::MailNotFailed);
    };
    let is_useful = match mail {
        Mail::Letter { sealed, expires_at } => now < *expires_at && !sealed.0.is_empty(),
        Mail::Notice { notice: Notice::Promoted { order }, .. } => {
            view.get::<Order>(*order).is_some_and(|order| order.status == Status::PaymentPending)
        }
        Mail::Notice { .. } => true,
    };
    if is_useful { Ok(mail) } else { Err(Refusal::MailExpired) }
}
