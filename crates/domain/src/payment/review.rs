//! Manual review of a payment: staff retry its refund, or let the order proceed.

use super::command::{PaymentReview, RefundRetry};
use super::compare;
use super::events::{publish, publish_refund};
use super::refunds::{self, REFUNDS_MAX};
use crate::audit::rules::require_reason;
use crate::draft::Draft;
use crate::journal::event::PaymentEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::text::BuyerText;
use crate::kernel::value::Sealed;
use crate::kernel::version::Level;
use crate::order::lifecycle::{done, load};
use crate::order::refund::require_within_limit;
use crate::order::row::Order;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};

impl Rule for RefundRetry {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::RefundsCreate)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.order)]
    }

    fn reason(&self) -> Option<&Sealed> {
        Some(&self.reason)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        require_reason(&self.reason)?;
        let order = load(draft, self.order)?;
        retry(draft, order, None)
    }
}

impl Rule for PaymentReview {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.order)]
    }

    fn reason(&self) -> Option<&Sealed> {
        Some(&self.reason)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        require_reason(&self.reason)?;
        let mut order = load(draft, self.order)?;
        if order.payment.underpaid() > 0 {
            require_within_limit(draft, actor, &order, order.payment.underpaid())?;
            order.payment.balance_mut().waived = order.payment.waived();
        }
        let Some(review) = order.payment.extra.review.take() else {
            return Err(Refusal::NothingToResolve { payment: order.payment.status });
        };
        publish(draft, &order, PaymentEvent::Reviewed, order.total, Some(review.as_str()));
        if order.is_external() && draft.has(Feature::ComparedStates) {
            return Ok(done(compare::close_review(draft, order)));
        }
        Ok(done(draft.put(order)))
    }
}

/// Requests new refunds for the money that is still owed because refunds failed.
pub(crate) fn retry(
    draft: &mut Draft<'_>,
    mut order: Order,
    note: Option<&BuyerText>,
) -> Result<Done, Refusal> {
    let captures = refunds::to_retry(&order);
    if captures.is_empty() {
        return Err(Refusal::NothingToResolve { payment: order.payment.status });
    }
    if order.payment.extra.refunds.len().saturating_add(captures.len()) > REFUNDS_MAX {
        return Err(Refusal::TooManyRefunds);
    }
    for capture in captures {
        let amount = refunds::request_shortfall(draft, &mut order, capture, note);
        publish_refund(draft, &order, PaymentEvent::RefundRequested, amount, None);
    }
    refunds::update(&mut order);
    refunds::end_failure_review(&mut order);
    Ok(done(draft.put(order)))
}
