//! A buyer's withdrawals from the contract and their request to cancel, as stored in the order.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::kernel::text::BuyerText;
use crate::kernel::value::{Millis, Sealed};
use crate::stock::row::PoolId;

/// The most declarations of withdrawal from the contract that an order stores. A further one replaces
/// the last.
pub const WITHDRAWALS_MAX: usize = 20;

/// The period in which the buyer of a delivered order can legally withdraw from the contract.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WithdrawalPeriod {
    /// When the order was marked as delivered.
    pub arrived_at: Millis,
    /// The first instant after the withdrawal period.
    pub ends_at: Millis,
}

/// One statement by which a buyer withdraws from the contract.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Withdrawal {
    /// When the buyer's withdrawal from the contract was received.
    pub at: Millis,
    /// The name that the buyer gave, encrypted with the buyer's data key.
    pub name: Sealed,
    /// The units that the buyer no longer wants, as a quantity for each product or sale.
    pub units: Vec<(PoolId, u32)>,
    /// The immediate effect on the order.
    pub effect: WithdrawalEffect,
    /// The amount that was refunded immediately because of the withdrawal, in minor units.
    pub refund: i64,
    /// Whether staff accepted or rejected the withdrawal, if it needed their decision.
    pub verdict: Option<Verdict>,
}

/// The immediate effect of a withdrawal on its order.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum WithdrawalEffect {
    /// The withdrawal canceled the order, which was unpaid.
    Canceled,
    /// The units that the buyer no longer wants were refunded.
    Refunded,
    /// A return was requested for the units that the buyer no longer wants.
    ReturnRequested,
    /// Staff must accept or reject the withdrawal. The order is not shipped until they do.
    WithStaff,
}

impl WithdrawalEffect {
    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// A buyer's request to cancel an order that is being packed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CancellationRequest {
    /// When the request to cancel the order was received.
    pub at: Millis,
    /// Whether the request was granted or rejected, or `None` while it is open. Canceling the order
    /// grants it, and shipping the order rejects it without a stated reason.
    pub verdict: Option<Verdict>,
}

/// The decision of staff about a withdrawal or a request to cancel.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Verdict {
    /// When staff made the decision.
    pub at: Millis,
    /// Whether staff accepted the buyer's withdrawal or cancellation request.
    pub is_accepted: bool,
    /// The reason for the decision, as given to the buyer.
    pub reason: Option<BuyerText>,
}
