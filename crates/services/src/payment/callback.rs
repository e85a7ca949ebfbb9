//! Represents what a provider's webhooks and transaction lists claim about a payment, and checks whether
//! the order already reflects it.
//!
//! Such a claim is never recorded as a fact. If it says something new, the shop fetches the payment from
//! the provider. Otherwise the shop makes no call and writes no log entry, which matters because a busy
//! sale brings several webhooks for each buyer.

use firstcome_domain::id::{PaymentId, RefundId};
use firstcome_domain::order::{Order, PaymentStatus, Status};
use firstcome_domain::payment::facts::{DisputeCase, RefundStatus};
use firstcome_domain::payment::{Provider, refunds};

/// The payment update in a provider's callback (webhook).
#[derive(PartialEq, Debug)]
pub struct Callback {
    /// This shop's id for the payment, if the callback includes it.
    pub payment: Option<PaymentId>,
    /// The provider's id for the payment.
    pub name: String,
    /// What the provider claims has happened.
    pub claim: Claim,
}

/// Why a provider's callback could not be processed. The provider should send it again.
#[derive(PartialEq, Eq, Debug)]
pub enum CallbackError {
    /// The callback has a valid signature, but its body is not in any format that we know.
    Unreadable,
    /// The callback gives only the id of an object, and that object could not be fetched from the
    /// provider.
    Unavailable,
}

/// What a provider's webhook or transaction list claims has happened to a payment.
#[derive(PartialEq, Debug)]
#[expect(missing_docs, reason = "each variant explains its fields")]
pub enum Claim {
    /// Something has changed, but the callback does not say what.
    Changed,
    /// The buyer has authorised the payment.
    Authorized,
    /// The payment attempt ended without taking money.
    Ended,
    /// The payment attempt ended without taking money, and the provider's payment object cannot be
    /// reused for another attempt.
    Canceled,
    /// The money was captured. `refunded` is the amount refunded, if the provider gives it.
    Taken { refunded: Option<i64> },
    /// One of the payment's refunds has reached `status`.
    Refund { name: String, id: Option<RefundId>, status: RefundStatus },
    /// There is a dispute, with its details if the provider gives them.
    Dispute(Option<DisputeCase>),
}

impl Claim {
    /// Returns whether this claim about the provider's payment `name` is not yet reflected in the
    /// order, so that the payment must be fetched from the provider.
    pub fn is_new(&self, order: &Order, provider: Provider, name: &str) -> bool {
        let payment = &order.payment;
        let is_confirming = payment.status == PaymentStatus::Confirming;
        let method = payment.method.as_ref().filter(|method| method.provider == provider);
        let is_current = method.is_some_and(|method| method.reference.as_deref() == Some(name));
        let capture = payment.position_of(name);
        let listed = refunds::listed(order);
        let mut refunds = listed.iter().filter(|refund| Some(refund.capture) == capture);
        match self {
            Self::Changed => true,
            Self::Authorized => {
                let waits = order.status == Status::PaymentPending;
                is_current && waits && payment.status == PaymentStatus::Pending
            }
            Self::Ended | Self::Canceled => {
                (is_confirming && payment.is_unknown) || payment.extra.open_at.contains(&provider)
            }
            // The order has no record of this captured payment. That needs no fetch if we are still
            // waiting for the response to our own request to confirm that payment.
            Self::Taken { .. } if capture.is_none() => {
                !(is_current && is_confirming && !payment.is_unknown)
            }
            Self::Taken { refunded } => refunded.is_some_and(|refunded| {
                let going = refunds.filter(|refund| refund.status != RefundStatus::Failed);
                refunded != going.map(|refund| refund.amount).sum::<i64>()
            }),
            Self::Refund { name, id, status } => !refunds.any(|ours| {
                let is_on_its_way = ours.is_unsent() && Some(ours.id) == *id;
                (ours.provider_ref.as_ref() == Some(name) && *status <= ours.status)
                    || (is_on_its_way && *status != RefundStatus::Failed)
            }),
            Self::Dispute(None) => payment.disputes().is_empty(),
            Self::Dispute(Some(theirs)) => {
                // A dispute that was stored below feature level 7 has no stage to compare.
                let has_stages = !payment.extra.dispute_cases.is_empty();
                let is_same = |ours: &DisputeCase| {
                    if has_stages { ours == theirs } else { ours.dispute == theirs.dispute }
                };
                !payment.disputes().iter().any(|(_, ours)| is_same(ours))
            }
        }
    }
}
