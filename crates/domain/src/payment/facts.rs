//! Refunds, disputes, reviews, and charges as a provider reports them.

use serde::{Deserialize, Serialize};

use crate::kernel::id::RefundId;
use crate::kernel::value::Millis;

/// Money that goes back, or went back, or was meant to.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RefundEntry {
    /// `rfd_...`; also its idempotency key at the provider.
    pub id: RefundId,
    /// Which capture it is part of: its position in the list.
    pub capture: u32,
    /// Minor units, in the order's currency.
    pub amount: i64,
    /// How far it is.
    pub status: RefundStatus,
    /// Why the money goes back.
    pub reason: RefundReason,
    /// What staff told the customer about it.
    pub note: Option<String>,
    /// What the provider calls it, once the provider has it.
    pub provider_ref: Option<String>,
    /// Why it failed.
    pub failure_code: Option<String>,
    /// When it was requested here, or first heard of.
    pub created_at: Millis,
}

impl RefundEntry {
    /// Whether the provider has yet to be asked for it.
    pub const fn is_unsent(&self) -> bool {
        matches!(self.status, RefundStatus::Pending) && self.provider_ref.is_none()
    }
}

/// How far a refund is. It only moves forward, in this order: one that succeeded may still fail.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum RefundStatus {
    /// Nobody has confirmed it yet.
    Pending,
    /// The provider, or staff, confirmed it.
    Succeeded,
    /// The money did not go back.
    Failed,
}

impl RefundStatus {
    /// The word on the wire.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Succeeded => "succeeded",
            Self::Failed => "failed",
        }
    }
}

/// Why money goes back.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum RefundReason {
    /// The order was canceled.
    Canceled,
    /// The goods came back.
    Returned,
    /// The money paid for nothing: it came late, twice, or in another amount.
    Unwanted,
    /// Somebody made the refund at the provider.
    AtProvider,
    /// Staff gave money back without cancelling the order or taking it back.
    Granted,
}

impl RefundReason {
    /// The word on the wire.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Canceled => "order_canceled",
            Self::Returned => "order_returned",
            Self::Unwanted => "payment_not_accepted",
            Self::AtProvider => "refunded_at_provider",
            Self::Granted => "granted_by_staff",
        }
    }
}

/// The buyer's bank asks for the money back.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Dispute {
    /// What the provider calls it.
    pub provider_ref: String,
    /// How it stands.
    pub status: DisputeStatus,
    /// Minor units, in the order's currency.
    pub amount: i64,
}

/// How a dispute stands, for the shop.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DisputeStatus {
    /// Undecided.
    Open,
    /// The shop keeps the money.
    Won,
    /// The bank took the money back.
    Lost,
}

impl DisputeStatus {
    /// The word on the wire.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Won => "won",
            Self::Lost => "lost",
        }
    }
}

/// Why staff have to look at a payment before its order is shipped, least serious first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Review {
    /// A refund failed.
    RefundFailed,
    /// Money for an order that goes on was refunded at the provider.
    RefundedAtProvider,
    /// A dispute was opened, or lost.
    Disputed,
}

impl Review {
    /// The word on the wire.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::RefundFailed => "refund_failed",
            Self::RefundedAtProvider => "refunded_at_provider",
            Self::Disputed => "disputed",
        }
    }
}

/// Why a provider will never take a payment.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Unpayable {
    /// Below its minimum.
    AmountTooSmall,
    /// Above its maximum.
    AmountTooLarge,
    /// It lacks the currency.
    CurrencyNotSupported,
}

impl Unpayable {
    /// The word on the wire.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::AmountTooSmall => "amount_too_small",
            Self::AmountTooLarge => "amount_too_large",
            Self::CurrencyNotSupported => "currency_not_supported",
        }
    }
}

/// Money that a provider took for a payment, and what became of it there.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Charge {
    /// What the provider calls it.
    pub provider_ref: String,
    /// Minor units that were taken, in the order's currency.
    pub amount: i64,
    /// Refunds that the provider has. One that is left out is not thereby undone.
    pub refunds: Vec<ChargeRefund>,
    /// The latest dispute.
    pub dispute: Option<Dispute>,
}

/// A refund as its provider has it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ChargeRefund {
    /// What the provider calls it.
    pub provider_ref: String,
    /// Our id, if it was requested here.
    pub id: Option<RefundId>,
    /// Minor units.
    pub amount: i64,
    /// How far it is.
    pub status: RefundStatus,
    /// Why it failed.
    pub failure_code: Option<String>,
}

impl Charge {
    /// What was taken, less what is going back or went back.
    pub fn kept(&self) -> i64 {
        let refunds = self.refunds.iter().filter(|refund| refund.status != RefundStatus::Failed);
        refunds.fold(self.amount, |kept, refund| kept.saturating_sub(refund.amount))
    }
}
