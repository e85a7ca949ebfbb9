//! The one payment of an order; it lives in the order's row.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::balance::Balance;
use super::facts::{
    Dispute, DisputeCase, DisputeStatus, RefundEntry, RefundStatus, Review, Unpayable,
};
use super::link::{Comparison, Ending, External, LinkAttempt, LinkCall};
use crate::kernel::extra::optional_fields;
use crate::kernel::id::RefundId;
use crate::kernel::value::{Currency, Millis, Revision, Sealed};

/// The buyer's attempts to pay for an order, and the extra time that they were given to pay.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Grace {
    /// Whether the deadline was extended because the buyer had begun to pay, which happens only once.
    pub was_given: bool,
    /// Whether the payment deadline was extended for an authorised payment, which happens only once.
    pub was_held_for_capture: bool,
    /// Whether the deadline was extended because the last lookup before the order's expiry failed. That
    /// happens only once.
    pub was_held_for_lookup: bool,
    /// The buyer's payment attempts, keyed by the number of the payment link at which each was made.
    pub attempts: BTreeMap<u32, LinkAttempt>,
    /// When the buyer began to wait for a payment link. It moves forward whenever the time waited so
    /// far is added to their deadline.
    pub waiting_since: Option<Millis>,
    /// The total time by which the deadline was extended while the buyer waited for payment links.
    pub given_back_ms: i64,
}

/// The status of a payment.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub enum PaymentStatus {
    /// No money has moved, and none is being taken.
    #[default]
    Pending,
    /// The provider is being asked to take the money, or was asked and has not reported the result.
    Confirming,
    /// The order's exact total was captured.
    Paid,
    /// The payment was declined for good.
    Failed,
    /// The order ended before money moved.
    Canceled,
    /// A refund is in progress.
    RefundPending,
    /// The money was refunded.
    Refunded,
}

/// A payment provider.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Provider {
    /// Built in, for development and tests: no money moves.
    Sandbox,
    /// Toss Payments.
    Toss,
    /// Stripe.
    Stripe,
    /// The seller's external shop, such as WooCommerce. From feature level 4 on.
    External,
}

impl Provider {
    /// Every provider.
    pub const ALL: [Self; 4] = [Self::Sandbox, Self::Toss, Self::Stripe, Self::External];

    /// Returns the number that stands for this variant in storage keys.
    pub const fn number(self) -> u8 {
        match self {
            Self::Sandbox => 0,
            Self::Toss => 1,
            Self::Stripe => 2,
            Self::External => 3,
        }
    }

    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns whether `provider_ref` is acceptable as this provider's id for money that it has taken.
    /// Stripe has several ids for the same money, and only that of the payment intent is accepted.
    pub fn may_name(self, provider_ref: &str) -> bool {
        self != Self::Stripe || provider_ref.starts_with("pi_")
    }

    /// Returns whether the provider supports this currency, and can charge `amount` in it without
    /// rounding.
    pub fn takes(self, amount: i64, currency: Currency) -> bool {
        let has_currency = match self {
            Self::Sandbox | Self::External => true,
            Self::Toss => currency.as_str() == "KRW",
            // Stripe's minor units for these currencies differ from ISO 4217: it would charge a
            // hundred times as much, or a hundredth.
            Self::Stripe => !matches!(currency.as_str(), "ISK" | "MGA" | "UGX"),
        };
        has_currency && self.has_precision_for(amount, currency)
    }

    /// Returns whether the provider can charge or refund this amount without rounding. For
    /// currencies with three decimals, Stripe supports only two
    /// (<https://docs.stripe.com/currencies>).
    pub(crate) fn has_precision_for(self, amount: i64, currency: Currency) -> bool {
        let has_three = matches!(currency.as_str(), "BHD" | "JOD" | "KWD" | "OMR" | "TND");
        self != Self::Stripe || !has_three || amount.checked_rem(10) == Some(0)
    }
}

/// What the buyer pays with.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Method {
    /// Who takes the money.
    pub provider: Provider,
    /// Whether the payment is first created at the provider, before the buyer confirms it. If such a
    /// payment is abandoned, its authorisation must be released.
    pub two_phase: bool,
    /// The provider's id for the payment, once it is known. For the sandbox provider, this is the
    /// payment token.
    pub reference: Option<String>,
    /// What the buyer's browser needs to talk to the provider.
    pub client_secret: Option<Sealed>,
}

/// The refund state of one capture (a sum of money received).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum RefundState {
    /// The shop keeps the money.
    None,
    /// Being refunded.
    Pending,
    /// Refunded.
    Done,
}

/// Money that was taken for a payment.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Capture {
    /// The provider that took the money. `None` if the money was paid without a provider, in which case
    /// staff must make any refund themselves.
    pub provider: Option<Provider>,
    /// The payment provider's id for the capture; 1..=200 characters.
    pub provider_ref: String,
    /// Minor units, in the order's currency.
    pub amount: i64,
    /// Whether the captured money has been refunded.
    pub refund: RefundState,
}

/// The one payment of an order; lives inside the order's row.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Payment {
    /// Its status.
    pub status: PaymentStatus,
    /// The payment method, once the buyer has selected one.
    pub method: Option<Method>,
    /// The number of payment attempts: how many times a provider was asked to take the money.
    pub attempt: u32,
    /// Whether the result of the current payment attempt is unknown.
    pub is_unknown: bool,
    /// Whether the payment's status must be fetched from the provider, because a provider callback or a
    /// member of staff has asked for that.
    pub has_news: bool,
    /// An abandoned payment method whose authorisation must be released.
    pub to_void: Option<Box<Method>>,
    /// The captures: each amount that was received for this payment.
    pub captures: Vec<Capture>,
    /// The code of the payment's latest decline.
    pub last_code: Option<String>,
    /// The payment's optional fields.
    pub extra: PaymentExtra,
}

optional_fields! {
    /// The optional fields of a payment, from level 2 on.
    pub struct PaymentExtra {
        /// Whether the latest payment attempt was started by the provider's report of an authorisation,
        /// and the buyer has not confirmed it in this shop yet.
        pub is_unconfirmed: bool,
        /// The payment's refunds, oldest first. Read them with [`listed`](super::refunds::listed).
        pub refunds: Vec<RefundEntry>,
        /// The payment's latest dispute, with the position in `captures` of the disputed money.
        pub dispute: Option<(u32, Dispute)>,
        /// Why staff must review the payment before the order is shipped.
        pub review: Option<Review>,
        /// Providers to check for updates, each with the log entry that last requested the check.
        pub checks: Vec<(Provider, Revision)>,
        /// The providers at which a payment attempt is still open and may take money, although this shop
        /// considers it ended.
        pub open_at: Vec<Provider>,
        /// Providers that will never take this payment.
        pub refusals: Vec<(Provider, Unpayable)>,
        /// If staff have granted a partial refund: how much of the order's payment must be refunded in
        /// total, in minor units. From then on it also includes refunds made directly at the provider.
        /// Reset to 0 when the order has ended and the whole payment must be refunded.
        pub granted: i64,
        /// For each refund of units, the price of those units by tax rate. From feature level 3 on.
        pub refunded_units: Vec<(RefundId, BTreeMap<u16, i64>)>,
        /// The amount that staff accepted as full payment, minus the order's total. This and the later
        /// fields are set from feature level 4 on.
        pub difference: i64,
        /// The times at which bank transfers arrived, as staff entered them, each with the position of
        /// its capture.
        pub received: Vec<(u32, Millis)>,
        /// The payment links, if the order's checkout is in the seller's external shop.
        pub external: Option<Box<External>>,
        /// The state that is kept for comparing the order with its payment links in the seller's
        /// external shop. From feature level 5 on.
        pub comparison: Option<Box<Comparison>>,
        /// The bank transfers that staff have recorded. From level 5 on.
        pub balance: Option<Box<Balance>>,
        /// The position in `captures` of an overpayment that was recorded through the `settlements` API
        /// route, and that must be refunded. Cleared when staff request a refund of the same amount, so
        /// that the buyer is not refunded twice. From feature level 6 on.
        pub surplus: Option<u32>,
        /// The extra time that the buyer has been given to pay. From level 6 on.
        pub grace: Option<Box<Grace>>,
        /// All disputes of the payment, oldest first, each with the position of its capture. Read them
        /// with [`Payment::disputes`]. This field and the ones after it are set from feature level 7 on.
        pub dispute_cases: Vec<(u32, DisputeCase)>,
        /// How many attempts ended before the buyer had authorised anything. They do not count towards
        /// the limit on attempts.
        pub unused_attempts: u32,
        /// Whether the field `surplus` is reliable. This is `false` for bank transfers that were
        /// recorded at feature level 5, because that level did not set `surplus`.
        pub is_surplus_known: bool,
        /// Whether the chosen provider has test keys, although the shop takes real money. This field and
        /// the ones after it are set from feature level 8 on.
        pub has_test_keys: bool,
        /// How much of the surplus that is still owed staff have asked to refund.
        pub claimed_surplus: i64,
        /// How much of what counts as waived was [set off](super::shortfall) against refunds.
        pub set_off: i64,
    }
}

/// A call to a payment provider.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Call {
    /// Create the payment's record at the provider.
    Create,
    /// Take the money.
    Confirm {
        /// The number of the attempt.
        attempt: u32,
    },
    /// Look up the result of the payment.
    Lookup,
    /// Release an authorisation.
    Void,
    /// Refund money.
    Refund {
        /// The position in the payment's `captures` of the money to refund.
        capture: u32,
    },
    /// Fetch the provider's complete record of the payment, because it may have changed. From level
    /// 2 on.
    Check {
        /// The provider.
        provider: Provider,
        /// The log entry that requested the check.
        news: Revision,
    },
    /// Fetch the provider's complete record of the payment repeatedly, while a refund, a dispute or an
    /// attempt is open there. From feature level 2 on.
    Poll {
        /// The provider.
        provider: Provider,
    },
    /// Send a request about a payment link to the seller's external shop. From feature level 4 on.
    Link {
        /// The payment link's number within the order.
        link: u32,
        /// The request to send.
        call: LinkCall,
    },
}

/// The kind of a call to a payment provider. Each provider has one queue for each kind. Buyers are
/// waiting for the results of `Confirm`, `Create` and `Lookup`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum CallKind {
    /// Asks the provider to take the money.
    Confirm,
    /// Creates the payment's record at the provider.
    Create,
    /// Asks the provider whether the money was taken.
    Lookup,
    /// Asks the provider to refund money.
    Refund,
    /// Asks the provider to release an authorisation.
    Void,
    /// Asks the provider for updates to the payment.
    Check,
}

impl CallKind {
    /// Every kind, the most urgent first.
    pub const ALL: [Self; 6] =
        [Self::Confirm, Self::Create, Self::Lookup, Self::Refund, Self::Void, Self::Check];

    /// Returns this kind's position in [`CallKind::ALL`], which also stands for it in storage keys.
    pub const fn number(self) -> u8 {
        match self {
            Self::Confirm => 0,
            Self::Create => 1,
            Self::Lookup => 2,
            Self::Refund => 3,
            Self::Void => 4,
            Self::Check => 5,
        }
    }
}

impl Call {
    /// Returns the string that stands for this variant in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Create | Self::Link { call: LinkCall::Open, .. } => "create",
            Self::Confirm { .. } => "confirm",
            Self::Void | Self::Link { call: LinkCall::Close | LinkCall::Flag, .. } => "void",
            Self::Lookup | Self::Check { .. } | Self::Poll { .. } | Self::Link { .. } => "lookup",
            Self::Refund { .. } => "refund",
        }
    }

    /// Returns the kind of this provider call, which selects its queue.
    pub const fn kind(self) -> CallKind {
        match self {
            Self::Create | Self::Link { call: LinkCall::Open, .. } => CallKind::Create,
            Self::Confirm { .. } => CallKind::Confirm,
            Self::Lookup
            | Self::Link {
                call: LinkCall::Read(_) | LinkCall::LastRead | LinkCall::Release, ..
            } => CallKind::Lookup,
            Self::Void | Self::Link { call: LinkCall::Close | LinkCall::Flag, .. } => {
                CallKind::Void
            }
            Self::Refund { .. } => CallKind::Refund,
            Self::Check { .. } | Self::Poll { .. } | Self::Link { call: LinkCall::Poll, .. } => {
                CallKind::Check
            }
        }
    }
}

impl Payment {
    /// Returns the next call to make to a payment provider. The call is derived from the payment's
    /// stored state alone, so a required call cannot be lost.
    pub fn next_call(&self) -> Option<Call> {
        if let Some(external) = &self.extra.external {
            return external.next_call().map(|(link, call)| Call::Link { link, call });
        }
        if let (PaymentStatus::Confirming, false) = (self.status, self.is_unknown) {
            return Some(Call::Confirm { attempt: self.attempt });
        }
        if self.method.is_some() && (self.has_news || self.status == PaymentStatus::Confirming) {
            return Some(Call::Lookup);
        }
        if let Some(capture) = self.capture_to_refund() {
            return Some(Call::Refund { capture });
        }
        if self.to_void.is_some() {
            return Some(Call::Void);
        }
        let is_missing = |method: &Method| method.two_phase && method.reference.is_none();
        if self.status == PaymentStatus::Pending && self.method.as_ref().is_some_and(is_missing) {
            return Some(Call::Create);
        }
        if let Some(&(provider, news)) = self.extra.checks.first() {
            return Some(Call::Check { provider, news });
        }
        self.provider_to_poll().map(|provider| Call::Poll { provider })
    }

    /// Returns the number of the payment link that was paid in time in the external shop, but for a
    /// different total.
    pub fn disputed_link(&self) -> Option<u32> {
        self.extra.comparison.as_ref()?.disputed_link
    }

    /// Returns whether the order ends, or has ended, because its payment link was closed in the external
    /// shop.
    pub fn was_closed_there(&self) -> bool {
        self.extra.comparison.as_ref().is_some_and(|it| it.was_closed_there)
            || self.extra.external.as_ref().and_then(|it| it.ending)
                == Some(Ending::ClosedElsewhere)
    }

    /// Returns the provider that a call goes to.
    pub fn provider_of(&self, call: Call) -> Option<Provider> {
        match call {
            Call::Create | Call::Confirm { .. } | Call::Lookup => {
                self.method.as_ref().map(|method| method.provider)
            }
            Call::Void => self.to_void.as_ref().map(|method| method.provider),
            Call::Refund { capture } => self.capture(capture)?.provider,
            Call::Check { provider, .. } | Call::Poll { provider } => Some(provider),
            Call::Link { .. } => Some(Provider::External),
        }
    }

    /// Returns the capture (money received) at this position in `captures`.
    pub fn capture(&self, position: u32) -> Option<&Capture> {
        self.captures.get(usize::try_from(position).ok()?)
    }

    /// Returns the time of arrival that staff entered for a capture at feature level 4, if any. Later
    /// levels store that time with each bank transfer instead.
    pub fn received_at(&self, capture: u32) -> Option<Millis> {
        self.extra.received.iter().find(|it| it.0 == capture).map(|it| it.1)
    }

    /// Returns whether money is still owed because a refund failed, and no other refund is under way for
    /// it. Ignores refunds from feature level 1 that have no entry in the list of refunds.
    pub fn has_refund_to_retry(&self) -> bool {
        let mut positions = (0u32..).zip(&self.captures).map(|(position, _)| position);
        positions.any(|it| !self.is_unlisted(it) && self.shortfall(it) > 0)
    }

    /// Returns the position of the capture with this provider id.
    pub fn position_of(&self, provider_ref: &str) -> Option<u32> {
        let mut captures = (0u32..).zip(&self.captures);
        captures.find(|(_, it)| it.provider_ref == provider_ref).map(|(position, _)| position)
    }

    /// Returns the sum of all money that was taken, including late and duplicate payments and the bank
    /// transfers received for an order that is still unpaid.
    pub fn captured(&self) -> i64 {
        self.captures.iter().map(|capture| capture.amount).fold(self.deposit(), i64::saturating_add)
    }

    /// Returns the money that has arrived by transfer for an order that is still unpaid.
    pub fn deposit(&self) -> i64 {
        self.extra.balance.as_ref().map_or(0, |it| it.deposit)
    }

    /// Returns the amount that is still owed for an overpayment recorded through the `settlements`
    /// route, unless staff have already requested its refund.
    pub fn open_surplus(&self) -> Option<i64> {
        self.extra.surplus.map(|capture| self.owed_of(capture)).filter(|owed| *owed > 0)
    }

    /// Returns how much of what the buyer has transferred too much is still owed, and staff have not asked
    /// to refund.
    pub fn unclaimed_surplus(&self) -> i64 {
        let captures = self.extra.balance.iter().flat_map(|it| &it.captures).filter(|it| **it > 0);
        let owed = captures.map(|it| self.owed_of(*it)).fold(0, i64::saturating_add);
        owed.saturating_sub(self.extra.claimed_surplus).max(0)
    }

    /// Returns the amount that is still owed for an overpayment that may have been recorded through the
    /// `settlements` route at feature level 5, which did not set `surplus`.
    pub(crate) fn unmarked_surplus(&self) -> Option<i64> {
        if self.extra.is_surplus_known || self.extra.surplus.is_some() {
            return None;
        }
        // The first capture paid for the order, and the second holds the overpayment.
        let from_transfers = &self.extra.balance.as_ref()?.captures;
        if from_transfers.starts_with(&[0, 1]) && self.owed_of(1) > 0 {
            Some(self.owed_of(1))
        } else {
            None
        }
    }

    /// Returns the part of the total that staff have waived, and that the buyer has not paid since.
    pub fn waived(&self) -> i64 {
        self.extra.difference.min(0).saturating_neg()
    }

    /// Returns whether the capture at this position consists of bank transfers that staff recorded.
    pub(crate) fn is_from_balance(&self, position: u32) -> bool {
        self.extra.balance.as_ref().is_some_and(|it| it.captures.contains(&position))
    }

    /// Returns the record of bank transfers, creating it if there is none yet.
    pub(crate) fn balance_mut(&mut self) -> &mut Balance {
        self.extra.balance.get_or_insert_default()
    }

    /// Returns the amount that must be refunded and is not yet confirmed as refunded. This excludes
    /// money that the buyer already got back by winning a dispute.
    pub fn owed(&self) -> i64 {
        let owed = (0u32..).zip(&self.captures).map(|(position, _)| self.owed_of(position));
        owed.fold(0, i64::saturating_add)
    }

    pub(super) fn owed_of(&self, capture: u32) -> i64 {
        let gone = self.succeeded(capture).saturating_add(self.charged_back(capture));
        self.due_back(capture).saturating_sub(gone).max(0)
    }

    /// Returns how much of a capture (money received) is owed to the buyer with no refund under way,
    /// because an earlier refund failed.
    pub(crate) fn shortfall(&self, capture: u32) -> i64 {
        let gone = self.refunded_or_pending(capture).saturating_add(self.charged_back(capture));
        self.due_back(capture).saturating_sub(gone).max(0)
    }

    /// Returns how much of the capture (money received) at `position` must be refunded in total,
    /// including partial refunds already made. Returns 0 once the whole capture is refunded.
    fn due_back(&self, position: u32) -> i64 {
        self.capture(position).map_or(0, |capture| match capture.refund {
            RefundState::Pending => capture.amount,
            RefundState::None if position == 0 => self.extra.granted,
            RefundState::None | RefundState::Done => 0,
        })
    }

    /// Returns the sum of the pending and completed refunds of one capture (money received).
    pub fn refunded_or_pending(&self, capture: u32) -> i64 {
        self.sum_of_refunds(capture, |status| status != RefundStatus::Failed)
    }

    pub(crate) fn succeeded(&self, capture: u32) -> i64 {
        self.sum_of_refunds(capture, |status| status == RefundStatus::Succeeded)
    }

    /// Returns how much of a capture (money received) can still be refunded: its amount, less
    /// chargebacks and less pending and completed refunds.
    pub(crate) fn uncovered(&self, capture: u32) -> i64 {
        let gone = self.refunded_or_pending(capture).saturating_add(self.charged_back(capture));
        self.amount_of(capture).saturating_sub(gone).max(0)
    }

    pub(super) fn amount_of(&self, capture: u32) -> i64 {
        self.capture(capture).map_or(0, |capture| capture.amount)
    }

    fn sum_of_refunds(&self, capture: u32, counts: impl Fn(RefundStatus) -> bool) -> i64 {
        let refunds = self.extra.refunds.iter();
        let refunds = refunds.filter(|refund| refund.capture == capture && counts(refund.status));
        refunds.map(|refund| refund.amount).fold(0, i64::saturating_add)
    }

    /// Returns the payment's disputes, oldest first, each with the position of its capture. Below
    /// feature level 7, only the latest was kept.
    pub fn disputes(&self) -> Vec<(u32, DisputeCase)> {
        match &self.extra.dispute {
            Some((capture, only)) if self.extra.dispute_cases.is_empty() => {
                vec![(*capture, only.clone().into())]
            }
            Some(_) | None => self.extra.dispute_cases.clone(),
        }
    }

    /// Returns how much of a capture (a sum of money received) the shop has lost in disputes.
    pub(crate) fn charged_back(&self, capture: u32) -> i64 {
        self.lost_in_disputes(|position| position == capture)
    }

    /// Returns how much of the whole payment the shop has lost in disputes.
    pub fn charged_back_in_all(&self) -> i64 {
        self.lost_in_disputes(|_| true)
    }

    fn lost_in_disputes(&self, is_meant: impl Fn(u32) -> bool) -> i64 {
        let disputes = self.disputes().into_iter();
        let lost = disputes.filter(|(capture, case)| {
            is_meant(*capture) && case.dispute.status == DisputeStatus::Lost
        });
        lost.map(|(_, case)| case.dispute.amount).fold(0, i64::saturating_add)
    }

    /// Returns the number of payment attempts that count towards the shop's limit on attempts.
    pub fn attempts_used(&self) -> u32 {
        self.attempt.saturating_sub(self.extra.unused_attempts)
    }

    /// Schedules a status lookup of this payment at `provider`, replacing any that is pending
    /// there. `news` is the revision of the log entry that asks for it. Call this only from feature
    /// level 2 on.
    pub(crate) fn check(&mut self, provider: Provider, news: Revision) {
        self.extra.checks.retain(|(it, _)| *it != provider);
        self.extra.checks.push((provider, news));
    }

    /// Returns whether a capture's refund has no entry in the list of refunds, because it was started at
    /// feature level 1 and has not been touched since.
    pub(crate) fn is_unlisted(&self, position: u32) -> bool {
        self.capture(position).is_some_and(|capture| capture.refund != RefundState::None)
            && self.extra.refunds.iter().all(|refund| refund.capture != position)
            && self.disputes().iter().all(|(capture, _)| *capture != position)
    }

    /// Returns the position of the first capture with a refund that has yet to be sent to its
    /// provider.
    fn capture_to_refund(&self) -> Option<u32> {
        let is_wanted = |(position, capture): &(u32, &Capture)| {
            let mut refunds = self.extra.refunds.iter().filter(|it| it.capture == *position);
            let is_of_level_1 =
                capture.refund == RefundState::Pending && self.is_unlisted(*position);
            capture.provider.is_some() && (is_of_level_1 || refunds.any(RefundEntry::is_unsent))
        };
        (0u32..).zip(&self.captures).find(is_wanted).map(|(position, _)| position)
    }

    /// Returns a provider that must be polled because a payment attempt, a refund or a dispute is
    /// still open there, if any.
    fn provider_to_poll(&self) -> Option<Provider> {
        let PaymentExtra { refunds, open_at, .. } = &self.extra;
        let refunds = refunds.iter().filter(|refund| refund.status == RefundStatus::Pending);
        let disputes = self
            .disputes()
            .into_iter()
            .filter(|(_, case)| case.dispute.status == DisputeStatus::Open);
        let mut captures = refunds.map(|it| it.capture).chain(disputes.map(|(capture, _)| capture));
        open_at.first().copied().or_else(|| captures.find_map(|it| self.capture(it)?.provider))
    }
}
