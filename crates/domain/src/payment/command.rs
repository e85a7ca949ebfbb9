//! Commands about payments, from the buyer, from providers and from staff.

use serde::{Deserialize, Serialize};

use super::facts::{Charge, Unpayable};
use super::row::Provider;
use crate::kernel::id::{OrderId, RefundId};
use crate::kernel::value::{Revision, Sealed};
use crate::kernel::version::Versioned;

/// `POST /v1/orders/{id}/payments`: says how the buyer pays.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentSelect {
    /// The payment's order.
    pub order: OrderId,
    /// Who is to take the money.
    pub provider: Provider,
    /// Whether the provider has to create an object first.
    pub two_phase: bool,
    /// What the buyer's browser already got from the provider; 1..=200 characters.
    pub reference: Option<String>,
}

/// `POST /v1/payments/{id}/confirmations`: lets the provider take the money. From here until its
/// answer the order can be neither canceled nor paid in another way.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentBegin {
    /// The payment's order.
    pub order: OrderId,
    /// What the buyer saw, in minor units; must be the order's total.
    pub amount: i64,
    /// What the provider calls the payment, if only the browser knows; 1..=200 characters.
    pub reference: Option<String>,
}

/// What became of a payment.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Settlement {
    /// Staff took the money outside: counts as captured in full, only while the order is live.
    PaidOutside {
        /// What staff wrote about it; 1..=200 characters.
        reference: Option<String>,
    },
    /// The provider took the money, whichever attempt it was.
    Captured {
        /// Who.
        provider: Provider,
        /// What the provider calls it.
        provider_ref: String,
        /// Minor units.
        amount: i64,
    },
    /// The provider refused.
    Declined {
        /// Which attempt; another one than the current changes nothing.
        attempt: u32,
        /// Why.
        code: String,
        /// Whether there is no point in another attempt.
        is_final: bool,
    },
    /// The provider was asked to take the money, and nobody knows whether it did.
    Unknown {
        /// Which attempt.
        attempt: u32,
    },
    /// The provider has an object for the payment now.
    Created {
        /// What it calls the payment; 1..=200 characters.
        reference: String,
        /// What the buyer's browser needs.
        client_secret: Option<Sealed>,
    },
    /// A look at the provider showed nothing that is not known here.
    NoNews,
    /// Money that was set aside is released, or there was none.
    Voided,
    /// The provider gave a capture back.
    Refunded {
        /// Which one.
        provider_ref: String,
    },
}

/// `POST /v1/admin/orders/{id}/settlements`, and what the leader heard from providers.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentSettle {
    /// The payment's order.
    pub order: OrderId,
    /// What became of it.
    pub settlement: Settlement,
}

/// `POST /v1/webhooks/{provider}`, `POST /v1/admin/payments/{id}/lookups`: has the leader ask the
/// provider what became of a payment.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentLook {
    /// The payment's order.
    pub order: OrderId,
    /// Why staff ask; absent when the provider itself says that there is news.
    pub reason: Option<Sealed>,
}

/// How staff close what nobody can tell.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Resolution {
    /// The provider's transaction list shows that it took the money.
    Captured {
        /// What the provider calls it; 1..=200 characters.
        provider_ref: String,
        /// Minor units.
        amount: i64,
    },
    /// It shows that it did not.
    NotCaptured,
    /// All money that was to go back went back.
    Refunded,
}

/// `POST /v1/admin/payments/{id}/resolutions`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentResolve {
    /// The payment's order.
    pub order: OrderId,
    /// What is known.
    pub resolution: Resolution,
    /// Where staff know it from.
    pub reason: Sealed,
}

/// What a provider said about a payment, beyond a [`Settlement`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ProviderReport {
    /// It called back: there may be news.
    News,
    /// The buyer had the money set aside.
    Authorized {
        /// What the provider calls the payment.
        reference: String,
    },
    /// The order ended before the provider was asked for the money. Nobody declined.
    NotAttempted {
        /// Which attempt.
        attempt: u32,
    },
    /// It will never take this payment.
    Unpayable(Unpayable),
    /// It refused to make a refund.
    RefundRefused {
        /// Which one.
        refund: RefundId,
        /// Why.
        code: String,
    },
    /// Some of the money that it took, and what became of it.
    Charges(Vec<Charge>),
    /// Everything that it has of the payment.
    Checked {
        /// The news that the check was for, if any.
        news: Option<Revision>,
        /// The money that it took.
        charges: Vec<Charge>,
        /// Whether an attempt may still take money.
        is_open: bool,
    },
    /// It has canceled its object for the payment, so the buyer needs a new one.
    Canceled {
        /// What it called that object.
        reference: String,
    },
}

/// What the leader heard from a provider, and what a provider's callback said.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentReport {
    /// The payment's order.
    pub order: OrderId,
    /// Who said it.
    pub provider: Provider,
    /// What.
    pub report: ProviderReport,
}

/// `POST /v1/admin/payments/{id}/refund-retries`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RefundRetry {
    /// The payment's order.
    pub order: OrderId,
    /// Why it should work now.
    pub reason: Sealed,
}

/// `POST /v1/admin/payments/{id}/reviews`: staff have looked, and the order may go on.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PaymentReview {
    /// The payment's order.
    pub order: OrderId,
    /// What they found.
    pub reason: Sealed,
}

impl Versioned for PaymentReport {}
impl Versioned for RefundRetry {}
impl Versioned for PaymentReview {}
impl Versioned for PaymentSelect {}
impl Versioned for PaymentBegin {}
impl Versioned for PaymentSettle {}
impl Versioned for PaymentLook {}
impl Versioned for PaymentResolve {}
