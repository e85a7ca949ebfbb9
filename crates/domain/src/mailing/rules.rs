//! The commands that start a staff message to customers, and advance a bulk mailing.

use std::sync::Arc;

use super::command::{MailingStep, MessageSend, MessageStop, SUBJECT_CHARS_MAX, TEXT_CHARS_MAX};
use super::row::{Audience, Content, Mailing, Stage};
use super::{not_drawn, people, walk};
use crate::audit::rules::require_reason;
use crate::draft::Draft;
use crate::effect::row::{Effect, Mail, Notice, Work};
use crate::field::{self, Errors};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::Sealed;
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::payment::command::SaleRefundRetry;
use crate::permission::Needs;
use crate::rule::Rule;
use crate::sale::row::Sale;
use crate::stock::row::PoolId;
use crate::view::{RowSource, View as _};

impl MessageSend {
    /// Validates the subject and the text of a staff message, and returns the invalid fields.
    pub fn check(subject: &str, text: &str) -> Errors {
        let errors = field::check().line("/subject", Some(subject), SUBJECT_CHARS_MAX);
        errors.text("/text", Some(text), TEXT_CHARS_MAX, true)
    }
}

impl Rule for MessageSend {
    const SINCE: Level = Feature::Mailings.level();

    fn since(&self) -> Level {
        Feature::LinesApart.level_if(self.to == Audience::CalledOff).max(Self::SINCE)
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SalesWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let Self { id, target, to, subject, text } = self.clone();
        Self::check(&subject, &text).refuse()?;
        let kind = if matches!(target, PoolId::Sale(_)) { Kind::Sale } else { Kind::Product };
        let pools = people::pools_of(draft.base(), target).ok_or(Refusal::NotFound(kind))?;
        if draft.get::<Mailing>(id).is_some() {
            return Err(Refusal::IdInUse);
        }
        let mailing =
            Mailing::new(target, Content::Message { to, subject, text }, pools, draft.stamp());
        Ok(Done::Message(walk::start(draft, Mailing { id, ..mailing })))
    }
}

/// Stops a staff message: queues no further mails, and removes its unsent mails from the outbox.
impl Rule for MessageStop {
    const SINCE: Level = Feature::Records.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SalesWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let mailing = draft.get::<Mailing>(self.id).ok_or(Refusal::NotFound(Kind::Message))?;
        let Content::Message { to, subject, text } = mailing.content.clone() else {
            let is_stopped = matches!(mailing.content, Content::Stopped { .. });
            return if is_stopped {
                Ok(Done::Message(mailing))
            } else {
                Err(Refusal::NotFound(Kind::Message))
            };
        };
        let is_own = |effect: Arc<Effect>| matches!(effect.work, Work::Mail(Mail::Notice { notice: Notice::Mailing(it), .. }) if it.mailing == self.id);
        let mut waiting = walk::waiting(draft.base());
        waiting.retain(|id| draft.get::<Effect>(*id).is_some_and(is_own));
        if waiting.is_empty() && !mailing.is_sending() {
            return Err(Refusal::MessageSent);
        }
        let queued = mailing.queued.saturating_sub(waiting.len().try_into().unwrap_or(u64::MAX));
        for id in waiting {
            draft.delete::<Effect>(id);
        }
        let content = Content::Stopped { to, subject, text };
        let stage = mailing.stage.max(Stage::Forget);
        Ok(Done::Message(draft.put(Mailing {
            content,
            stage,
            queued,
            ..Arc::unwrap_or_clone(mailing)
        })))
    }
}

/// Starts the background job that retries the failed refunds of a sale's orders.
impl Rule for SaleRefundRetry {
    const SINCE: Level = Feature::Transfers.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::RefundsCreate)
    }

    fn reason(&self) -> Option<&Sealed> {
        self.reason.as_ref()
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        self.reason.as_ref().map_or(Ok(()), require_reason)?;
        let target = PoolId::Sale(self.id);
        let pools = people::pools_of(draft.base(), target).ok_or(Refusal::NotFound(Kind::Sale))?;
        // Store the mailing directly. `walk::start` would process the first batch of orders now and
        // again later, so a refund that failed again in between would be retried twice.
        draft.put(Mailing::new(target, Content::RefundRetry, pools, draft.stamp()));
        Ok(Done::Noted(self.id.to_string()))
    }
}

impl Rule for MailingStep {
    const SINCE: Level = Feature::Mailings.level();

    fn needs(&self) -> Needs {
        Needs::Node
    }

    /// Advances the mailing by one batch. A duplicate command simply takes the next step.
    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        if let Some(mailing) = draft.get::<Mailing>(self.id).filter(|it| it.stage != Stage::Done) {
            let mut mailing = Arc::unwrap_or_clone(mailing);
            if is_too_late(draft.base(), &mailing) {
                mailing.stage = Stage::Done;
            } else if !not_drawn::end_serving(draft, &mut mailing) {
                return Ok(Done::Accepted);
            }
            let room = walk::room(draft.base(), draft.now(), self.per_day);
            walk::step(draft, mailing, room);
        }
        Ok(Done::Accepted)
    }
}

/// Returns whether a mailing is out of date and should stop. Mails that confirm entry into a draw stop
/// when the sale opens or closes. Mails that announce changes to buyers who booked a reminder stop when
/// the sale opens. Mails to entrants who did not win the draw stop when the sale closes, or the setting
/// `line_mails` is turned off.
pub fn is_too_late(view: &dyn RowSource, mailing: &Mailing) -> bool {
    let PoolId::Sale(id) = mailing.target else { return false };
    let sale = || view.get::<Sale>(id);
    match mailing.content {
        Content::Entered => sale().is_none_or(|it| it.opened || it.closed),
        Content::Plan { .. } => sale().is_none_or(|it| it.opened),
        Content::NotDrawn { .. } => {
            sale().is_none_or(|it| it.closed) || !not_drawn::is_wanted(view)
        }
        Content::Message { .. }
        | Content::CalledOff(_)
        | Content::Terms
        | Content::Shipping(_)
        | Content::ShipsFrom
        | Content::Offer
        | Content::SoldOut
        | Content::Closed
        | Content::Stopped { .. }
        | Content::RefundRetry
        | Content::Changed(_)
        | Content::CancelUntil
        | Content::Delayed
        | Content::Fees
        | Content::PickUp
        | Content::Joined => false,
    }
}

/// Starts the mailing that cancels a sale's orders and tells its customers why.
pub(crate) fn call_off(draft: &mut Draft<'_>, sale: &Sale, reason: &str) {
    let content = Content::CalledOff(reason.into());
    let pools = sale.sales_with_stock().map(PoolId::Sale);
    let mailing = Mailing::new(PoolId::Sale(sale.id), content, pools.collect(), draft.stamp());
    walk::start(draft, mailing);
}
