//! The one payment of an order; it lives in the order's row.

use serde::{Deserialize, Serialize};

use crate::kernel::extra::optional_fields;
use crate::kernel::value::{Currency, Sealed};

/// Where a payment stands.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub enum PaymentStatus {
    /// No money has moved, and none is being taken.
    #[default]
    Pending,
    /// The provider is asked to take the money, or was and did not say what became of it.
    Confirming,
    /// Captured, amount equal.
    Paid,
    /// Declined for good.
    Failed,
    /// The order ended before money moved.
    Canceled,
    /// Money is being given back.
    RefundPending,
    /// Money was given back.
    Refunded,
}

/// Who takes the money.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Provider {
    /// Built in, for development and tests: no money moves.
    Sandbox,
    /// Toss Payments.
    Toss,
    /// Stripe.
    Stripe,
}

impl Provider {
    /// Every provider.
    pub const ALL: [Self; 3] = [Self::Sandbox, Self::Toss, Self::Stripe];

    /// Its number in keys.
    pub const fn number(self) -> u8 {
        match self {
            Self::Sandbox => 0,
            Self::Toss => 1,
            Self::Stripe => 2,
        }
    }

    /// The word on the wire.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Sandbox => "sandbox",
            Self::Toss => "toss",
            Self::Stripe => "stripe",
        }
    }

    /// Whether it could call a capture this: Stripe has several names for the same money.
    pub fn may_name(self, provider_ref: &str) -> bool {
        self != Self::Stripe || provider_ref.starts_with("pi_")
    }

    /// Whether it takes payments of this amount in this currency.
    pub fn takes(self, amount: i64, currency: Currency) -> bool {
        let currency = currency.as_str();
        match self {
            Self::Sandbox => true,
            Self::Toss => currency == "KRW",
            // Of their three decimals, Stripe takes two (<https://docs.stripe.com/currencies>).
            Self::Stripe if matches!(currency, "BHD" | "JOD" | "KWD" | "OMR" | "TND") => {
                amount.checked_rem(10) == Some(0)
            }
            // Stripe counts these in other units than ISO 4217: it would take a hundred times as much,
            // or a hundredth.
            Self::Stripe => !matches!(currency, "ISK" | "MGA" | "UGX"),
        }
    }
}

/// What the buyer pays with.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Method {
    /// Who takes the money.
    pub provider: Provider,
    /// Whether the provider has an object for the payment before the buyer confirms it. Money that
    /// it set aside for one that is not wanted any more has to be released.
    pub two_phase: bool,
    /// What the provider calls the payment, once that is known; of the sandbox, its token.
    pub reference: Option<String>,
    /// What the buyer's browser needs to talk to the provider.
    pub client_secret: Option<Sealed>,
}

/// How far the giving back of one capture is.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Refund {
    /// Kept.
    None,
    /// Being given back.
    Pending,
    /// Given back.
    Done,
}

/// Money that was taken for a payment.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Capture {
    /// Who took it; `None`: it was paid outside, and staff give it back.
    pub provider: Option<Provider>,
    /// What the provider calls it; 1..=200 characters.
    pub provider_ref: String,
    /// Minor units, in the order's currency.
    pub amount: i64,
    /// Whether it goes back.
    pub refund: Refund,
}

/// The one payment of an order; lives inside the order's row.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Payment {
    /// Where it stands.
    pub status: PaymentStatus,
    /// What the buyer pays with, once they said.
    pub method: Option<Method>,
    /// How often a provider was asked to take the money.
    pub attempt: u32,
    /// Nobody knows what became of the current attempt.
    pub is_unknown: bool,
    /// There may be news at the provider: somebody said so.
    pub has_news: bool,
    /// A payment at a provider that is not wanted any more: money that it set aside is released.
    pub to_void: Option<Box<Method>>,
    /// What was taken.
    pub captures: Vec<Capture>,
    /// The last decline's code.
    pub last_code: Option<String>,
    /// Its optional fields.
    pub extra: PaymentExtra,
}

optional_fields! {
    /// The optional fields of a payment, from level 2 on.
    pub struct PaymentExtra {
        /// The last attempt began because the provider reported the buyer's authorisation, and the
        /// buyer has not confirmed it yet.
        pub is_unconfirmed: bool,
    }
}

/// What a provider is to be asked.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Call {
    /// To create its object for the payment.
    Create,
    /// To take the money.
    Confirm {
        /// The how manieth time.
        attempt: u32,
    },
    /// What became of the payment.
    Lookup,
    /// To release money that it set aside.
    Void,
    /// To give money back.
    Refund {
        /// Which capture: its place in the list.
        capture: u32,
    },
}

impl Call {
    /// The word on the wire.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Confirm { .. } => "confirm",
            Self::Lookup => "lookup",
            Self::Void => "void",
            Self::Refund { .. } => "refund",
        }
    }
}

impl Payment {
    /// What a provider must be asked next. It follows from the payment alone, so nothing that is
    /// owed can be forgotten.
    pub fn next_call(&self) -> Option<Call> {
        if let (PaymentStatus::Confirming, false) = (self.status, self.is_unknown) {
            return Some(Call::Confirm { attempt: self.attempt });
        }
        if self.method.is_some() && (self.has_news || self.status == PaymentStatus::Confirming) {
            return Some(Call::Lookup);
        }
        let mut captures = (0u32..).zip(&self.captures);
        let owed =
            |capture: &Capture| capture.refund == Refund::Pending && capture.provider.is_some();
        if let Some((capture, _)) = captures.find(|(_, capture)| owed(capture)) {
            return Some(Call::Refund { capture });
        }
        if self.to_void.is_some() {
            return Some(Call::Void);
        }
        let method = self.method.as_ref()?;
        let is_missing = method.two_phase && method.reference.is_none();
        (is_missing && self.status == PaymentStatus::Pending).then_some(Call::Create)
    }
}
