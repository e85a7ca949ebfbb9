//! Refunds, disputes, reviews, and charges as a provider reports them.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::kernel::id::RefundId;
use crate::kernel::text::BuyerText;
use crate::kernel::value::Millis;

/// The most characters in a provider's code for a decline or a failure.
pub(super) const CODE_CHARS_MAX: usize = 64;

/// One refund: pending, succeeded or failed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RefundEntry {
    /// The refund's id, `rfd_...`. It is also the refund's idempotency key at the provider.
    pub id: RefundId,
    /// The position of the refunded capture in the payment's `captures`.
    pub capture: u32,
    /// Minor units, in the order's currency.
    pub amount: i64,
    /// Its status.
    pub status: RefundStatus,
    /// Why the money goes back.
    pub reason: RefundReason,
    /// The note that staff wrote to the customer about the refund.
    pub note: Option<BuyerText>,
    /// The payment provider's id for the refund, once the provider has received it.
    pub provider_ref: Option<String>,
    /// Why the refund failed, or [`HELD`] while it is pending because the shop's balance at the provider
    /// is too low.
    pub failure_code: Option<String>,
    /// When this shop requested the refund, or the provider first reported it.
    pub created_at: Millis,
}

/// The code of a pending refund that its provider holds until the shop's balance covers it.
pub const HELD: &str = "insufficient_funds";

impl RefundEntry {
    /// Checks whether the provider is holding this refund because the shop's balance there is too
    /// low.
    pub fn is_held(&self) -> bool {
        self.status == RefundStatus::Pending && self.failure_code.as_deref() == Some(HELD)
    }

    /// Checks whether this refund is pending and has no reference from the provider yet.
    pub const fn is_unsent(&self) -> bool {
        matches!(self.status, RefundStatus::Pending) && self.provider_ref.is_none()
    }
}

/// The status of a refund. It only moves forward, in the order of these variants. Even a refund that has
/// succeeded may fail later.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum RefundStatus {
    /// Neither the provider nor staff have confirmed the refund yet.
    Pending,
    /// The payment provider or staff confirmed the refund.
    Succeeded,
    /// The refund failed, so the buyer did not get the money.
    Failed,
}

impl RefundStatus {
    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// The reason for a refund.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum RefundReason {
    /// The order was canceled.
    Canceled,
    /// The goods came back.
    Returned,
    /// The payment was not accepted: it was late, a duplicate, or of the wrong amount.
    Unwanted,
    /// Somebody made the refund directly at the payment provider.
    AtProvider,
    /// Staff refunded money without canceling or returning the order.
    Granted,
    /// The buyer used their legal right of withdrawal for some of the units. From feature level 4 on.
    Withdrawn,
}

impl RefundReason {
    /// Returns the string that stands for this variant in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Canceled => "order_canceled",
            Self::Returned => "order_returned",
            Self::Unwanted => "payment_not_accepted",
            Self::AtProvider => "refunded_at_provider",
            Self::Granted => "granted_by_staff",
            Self::Withdrawn => "withdrawn_by_customer",
        }
    }
}

/// The decline code of a payment attempt whose buyer has not authorised anything yet, for example
/// because they have closed a wallet's dialog.
pub const ACTION_REQUIRED: &str = "action_required";

/// A payment dispute, in which the buyer's bank asks for the money back.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Dispute {
    /// The payment provider's id for the dispute.
    pub provider_ref: String,
    /// Its status.
    pub status: DisputeStatus,
    /// Minor units, in the order's currency.
    pub amount: i64,
}

/// A dispute, with its response deadline and whether it is only an inquiry. From feature level 7 on.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DisputeCase {
    /// The dispute's id, status and amount.
    pub dispute: Dispute,
    /// Whether the dispute is only an inquiry: no money has been taken back, and a refund ends it.
    pub is_inquiry: bool,
    /// The deadline for the shop's response to the dispute.
    pub due_at: Option<Millis>,
}

impl From<Dispute> for DisputeCase {
    fn from(dispute: Dispute) -> Self {
        Self { dispute, is_inquiry: false, due_at: None }
    }
}

/// The status of a dispute, from the shop's point of view.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DisputeStatus {
    /// The dispute has not been decided yet.
    Open,
    /// The shop keeps the money.
    Won,
    /// The bank took the money back.
    Lost,
}

impl DisputeStatus {
    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// Why staff must review a payment before its order is shipped.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Review {
    /// A refund failed.
    RefundFailed,
    /// Somebody refunded money directly at the payment provider, although the order still counts as
    /// sold.
    RefundedAtProvider,
    /// A dispute was opened, or lost.
    Disputed,
    /// The buyer paid in the external shop after this shop had ended the payment link or the order. This
    /// variant and `ClosedElsewhere` need feature level 4.
    PaidLate,
    /// The buyer paid in the seller's external shop, which has since closed its copy of the order.
    ClosedElsewhere,
    /// The buyer paid in the external shop, through a payment link that was created before the order's
    /// address changed in this shop. This variant and the following ones need feature level 5 or later.
    AddressDiffers,
    /// The order was paid in the seller's external shop, such as WooCommerce, but for a different total.
    TotalDiffers,
    /// The order counts as sold in this shop, but the seller's external shop no longer shows it as paid.
    UnpaidElsewhere,
    /// The payment is authorised in the seller's external shop, and must be captured there. This variant
    /// and `PaymentInterrupted` need feature level 6.
    AwaitingCapture,
    /// We canceled the order in the seller's external shop after the buyer had begun to pay, so a
    /// payment gateway may have taken money that the external shop does not show.
    PaymentInterrupted,
    /// After a correction, the transfers no longer cover an order that has left the shop. This variant and
    /// the next need feature level 8.
    Underpaid,
    /// The payment was still open when the shop moved to another account at its provider.
    AccountMoved,
}

impl Review {
    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// Why a provider will never take a payment.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Unpayable {
    /// The amount is below the provider's minimum.
    AmountTooSmall,
    /// The amount is above the provider's maximum.
    AmountTooLarge,
    /// The provider does not support the currency.
    CurrencyNotSupported,
}

impl Unpayable {
    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// Money that a provider took for a payment, with its refunds and its latest dispute.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Charge {
    /// The payment provider's id for the charge.
    pub provider_ref: String,
    /// Minor units that were taken, in the order's currency.
    pub amount: i64,
    /// The refunds that the payment provider reports for the charge. A refund that we already know of
    /// stays recorded even if it is missing here.
    pub refunds: Vec<ChargeRefund>,
    /// The latest dispute.
    pub dispute: Option<Dispute>,
}

/// A refund as its provider reports it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ChargeRefund {
    /// The payment provider's id for the refund.
    pub provider_ref: String,
    /// Our id for the refund, if this shop requested it.
    pub id: Option<RefundId>,
    /// The refunded amount, in minor units.
    pub amount: i64,
    /// Its status.
    pub status: RefundStatus,
    /// Why the refund failed.
    pub failure_code: Option<String>,
}

impl Charge {
    /// Returns the amount charged, less pending and completed refunds.
    pub fn kept(&self) -> i64 {
        let refunds = self.refunds.iter().filter(|refund| refund.status != RefundStatus::Failed);
        refunds.fold(self.amount, |kept, refund| kept.saturating_sub(refund.amount))
    }
}
