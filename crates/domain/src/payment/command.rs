//! Commands about payments, from the buyer, from providers and from staff.

use serde::{Deserialize, Serialize};

use super::facts::{Charge, DisputeCase, Unpayable};
use super::link::{ExternalOrderState, LinkAttempt, LinkCall};
use super::row::Provider;
use crate::kernel::extra::optional_fields;
use crate::kernel::id::{OrderId, RefundId, SaleId};
use crate::kernel::text::BuyerText;
use crate::kernel::value::{Millis, Revision, Sealed};
use crate::kernel::version::Versioned;
use crate::order::command::SupplyExtra;

/// `POST /v1/orders/{id}/payments`: says how the buyer pays.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentSelect {
    /// The payment's order.
    pub order: OrderId,
    /// Who is to take the money.
    pub provider: Provider,
    /// Whether the provider must create an object for the payment before the buyer can confirm it.
    pub two_phase: bool,
    /// The payment reference that the buyer's browser already got from the provider; 1..=200 characters.
    pub reference: Option<String>,
    /// The command's optional fields.
    #[serde(skip)]
    pub extra: PaymentSelectExtra,
}

optional_fields! {
    /// The optional fields of [`PaymentSelect`].
    pub struct PaymentSelectExtra {
        /// Whether staff pay with the provider's test keys, in a shop that takes real money.
        #[since(TestKeys)]
        pub is_test: bool,
    }
}

/// `POST /v1/payments/{id}/confirmations`: lets the provider take the money. Until the provider
/// responds, the order can be neither canceled nor paid in another way.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentBegin {
    /// The payment's order.
    pub order: OrderId,
    /// The amount that the buyer saw, in minor units. It must equal the order's total.
    pub amount: i64,
    /// The provider's id for the payment, if only the browser knows it; 1..=200 characters.
    pub reference: Option<String>,
}

/// The result of a payment, as reported by staff or by a payment provider.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Settlement {
    /// Staff received the money directly, not through a payment provider. This counts as payment in
    /// full, and is accepted only while the order is unpaid.
    PaidOutside {
        /// What staff wrote about the payment; 1..=200 characters.
        reference: Option<BuyerText>,
    },
    /// The payment provider took the money. It does not matter which payment attempt succeeded.
    Captured {
        /// The provider.
        provider: Provider,
        /// The provider's id for the capture.
        provider_ref: String,
        /// Minor units.
        amount: i64,
    },
    /// The provider refused.
    Declined {
        /// The number of the payment attempt. A report about any but the current attempt changes
        /// nothing.
        attempt: u32,
        /// The code that says why the provider refused.
        code: String,
        /// Whether the decline is final, so that another attempt is pointless.
        is_final: bool,
    },
    /// The provider was asked to take the money, but it is unknown whether it did.
    Unknown {
        /// The number of the payment attempt.
        attempt: u32,
    },
    /// The payment provider has created its own record of the payment.
    Created {
        /// The provider's id for the payment; 1..=200 characters.
        reference: String,
        /// The secret that the buyer's browser needs to talk to the provider.
        client_secret: Option<Sealed>,
    },
    /// A lookup at the provider found nothing new.
    NoNews,
    /// The provider released the payment's authorisation, or there was none.
    Voided,
    /// The provider refunded a capture.
    Refunded {
        /// The provider's id for the capture.
        provider_ref: String,
    },
}

/// Records the result of a payment, from `POST /v1/admin/orders/{id}/settlements` or from a provider's
/// response to the leader.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentSettle {
    /// The payment's order.
    pub order: OrderId,
    /// The result of the payment.
    pub settlement: Settlement,
}

/// Records a bank transfer. `POST /v1/admin/orders/{id}/settlements` uses this command if the request
/// gives details other than a reference, such as an amount.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TransferRecord {
    /// The order that the money is for.
    pub order: OrderId,
    /// What staff wrote about the bank transfer; 1..=200 characters.
    pub reference: Option<BuyerText>,
    /// The amount received, in minor units; by default the order's total.
    pub amount: Option<i64>,
    /// When the money arrived; by default now.
    pub received_at: Option<Millis>,
    /// Whether staff accept an amount that differs from the order's total.
    pub accept_difference: bool,
    /// Whether to record the money even if the order no longer awaits payment. It must then be refunded.
    pub late: bool,
}

/// `POST /v1/admin/orders/{id}/transfers`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TransferAdd {
    /// The order that the money is for.
    pub order: OrderId,
    /// In minor units.
    pub amount: i64,
    /// When the money arrived. Defaults to the current time.
    pub received_at: Option<Millis>,
    /// The bank's reference; 1..=200 characters.
    pub reference: Option<BuyerText>,
    /// An unused order id. If it is set and the order has ended, the order is placed again under this id
    /// and paid with this money.
    pub reinstate_as: Option<OrderId>,
    /// The command's optional fields.
    #[serde(skip)]
    pub extra: SupplyExtra,
}

/// `POST /v1/admin/orders/{id}/transfer-reversals`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TransferReverse {
    /// The order that has the transfer.
    pub order: OrderId,
    /// The transfer's position among those of the order, from 1.
    pub number: u32,
    /// The correct amount, if the reversed transfer is to be replaced by a corrected one.
    pub amount: Option<i64>,
    /// The correct time of arrival, if the reversed transfer is to be replaced by a corrected one.
    pub received_at: Option<Millis>,
}

/// `POST /v1/admin/orders/{id}/waivers`: accepts the transfers so far as full payment.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TransferWaive {
    /// The unpaid order.
    pub order: OrderId,
}

/// `POST /v1/admin/sales/{id}/refund-retries`: retries the failed refunds of a sale's orders.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SaleRefundRetry {
    /// Which sale.
    pub id: SaleId,
    /// The reason that staff gave for the retry.
    pub reason: Option<Sealed>,
}

/// `POST /v1/webhooks/{provider}`, `POST /v1/admin/payments/{id}/lookups`: makes the leader look up
/// the payment at its provider.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentLook {
    /// The payment's order.
    pub order: OrderId,
    /// The reason that staff gave; absent when the provider's callback triggered the lookup.
    pub reason: Option<Sealed>,
}

/// How staff resolve a payment whose result cannot be determined automatically.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Resolution {
    /// The provider's transaction list shows that it took the money.
    Captured {
        /// The provider's id for the capture; 1..=200 characters.
        provider_ref: String,
        /// The captured amount, in minor units.
        amount: i64,
    },
    /// The provider's transaction list shows that it did not take the money.
    NotCaptured,
    /// All money that was owed has been refunded.
    Refunded,
}

/// `POST /v1/admin/payments/{id}/resolutions`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentResolve {
    /// The payment's order.
    pub order: OrderId,
    /// What staff found out about the payment.
    pub resolution: Resolution,
    /// Staff's explanation of how they found out the payment's result.
    pub reason: Sealed,
}

/// What a payment provider reported about a payment, in the cases that a [`Settlement`] does not cover.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ProviderReport {
    /// The provider sent a callback, so the payment may have changed.
    News,
    /// The buyer authorised the payment.
    Authorized {
        /// The provider's id for the payment.
        reference: String,
    },
    /// The order ended before the provider was asked for the money. This is not a decline.
    NotAttempted {
        /// The number of the payment attempt.
        attempt: u32,
    },
    /// The provider will never accept this payment.
    Unpayable(Unpayable),
    /// The provider refused to make a refund.
    RefundRefused {
        /// The refund that was refused.
        refund: RefundId,
        /// The code that says why the provider refused.
        code: String,
    },
    /// Some of the payment's charges, with their refunds and disputes.
    Charges(Vec<Charge>),
    /// The provider's complete record of the payment.
    Checked {
        /// The index of the log entry that requested this lookup at the payment provider, if any.
        news: Option<Revision>,
        /// All of the payment's charges at the provider.
        charges: Vec<Charge>,
        /// Whether a payment attempt is still open at the provider, and may yet take money.
        is_open: bool,
    },
    /// The provider canceled the record that it had created for this payment, so a new one must be
    /// created before the buyer can pay.
    Canceled {
        /// The provider's id for the payment record that it canceled.
        reference: String,
    },
    /// The buyer has begun to pay, and is on their bank's page or in a wallet app. This variant and
    /// `Outdated` need feature level 6.
    UnderWay,
    /// The provider's record of this payment has an outdated delivery address, so a new record must be
    /// created before the buyer can pay.
    Outdated {
        /// The provider's id for the payment record with the outdated address.
        reference: String,
    },
    /// The last lookup before the order expires has failed, so it is unknown whether the buyer
    /// authorised the payment in time.
    Unanswered,
    /// A charge with all its disputes, oldest first. From level 7 on.
    Disputes {
        /// The charge.
        charge: Charge,
        /// The charge's disputes.
        cases: Vec<DisputeCase>,
    },
}

/// Records what a payment provider reported, in a response to the leader or in a callback.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentReport {
    /// The payment's order.
    pub order: OrderId,
    /// The provider that sent the report.
    pub provider: Provider,
    /// What the provider reported.
    pub report: ProviderReport,
}

/// `POST /v1/admin/payments/{id}/refund-retries`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RefundRetry {
    /// The payment's order.
    pub order: OrderId,
    /// The reason that staff gave for the retry.
    pub reason: Sealed,
}

/// `POST /v1/admin/payments/{id}/reviews`: closes the review, so that the order can proceed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentReview {
    /// The payment's order.
    pub order: OrderId,
    /// What staff found in their review.
    pub reason: Sealed,
}

/// The response of the seller's external shop to a request about a payment link (a checkout page there).
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LinkReport {
    /// The order that the payment link belongs to.
    pub order: OrderId,
    /// The payment link's number within the order.
    pub link: u32,
    /// The request that was sent.
    pub call: LinkCall,
    /// The state of the payment link, as the seller's external shop reported it. If that shop refuses
    /// the request or does not have the link, the link is reported as closed.
    pub seen: ExternalOrderState,
    /// The URL at which the buyer pays, if the payment link was just created.
    pub url: Option<Sealed>,
}

/// A [`LinkReport`] about a payment link at which the buyer has begun a payment that has not completed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LinkAttemptReport {
    /// The request that was sent to the seller's external shop about the payment link, and that shop's
    /// response.
    pub report: LinkReport,
    /// The progress of the buyer's payment attempt.
    pub attempt: LinkAttempt,
}

impl Versioned for LinkAttemptReport {}
impl Versioned for LinkReport {}
impl Versioned for PaymentReport {}
impl Versioned for RefundRetry {}
impl Versioned for PaymentReview {}
impl Versioned for PaymentSelect {}
impl Versioned for PaymentBegin {}
impl Versioned for PaymentSettle {}
impl Versioned for PaymentLook {}
impl Versioned for PaymentResolve {}
impl Versioned for TransferRecord {}
impl Versioned for TransferAdd {}
impl Versioned for TransferReverse {}
impl Versioned for TransferWaive {}
impl Versioned for SaleRefundRetry {}
