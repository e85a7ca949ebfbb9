//! The payment gateway trait: the requests that every payment provider takes, and their responses.
//!
//! A gateway only translates to and from the provider's API, and notes failures. It makes no business
//! decisions. Every call must be idempotent: this node or the next leader may repeat it, and it must not
//! move money twice.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::time::Duration;

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::variant::full_name;
use firstcome_domain::Millis;
use firstcome_domain::effect::{Effect, Work};
use firstcome_domain::id::PaymentId;
use firstcome_domain::order::Order;
use firstcome_domain::payment::facts::{
    Charge, DisputeCase, DisputeStatus, RefundEntry, RefundStatus, Unpayable,
};
use firstcome_domain::value::{Currency, Money};
use futures_util::future::{BoxFuture, ready};
use http::HeaderMap;
use zeroize::Zeroizing;

use super::callback::{Callback, CallbackError, Claim};
use super::incidents::Notes;
use super::limiter::{Limiter, Permit};
use crate::outbound::check::TestFailure;

/// A provider's answer, or why there is no usable one.
pub(super) type Response<'a, T> = BoxFuture<'a, Result<T, CallError>>;

pub(super) type CallbackResponse<'a> = BoxFuture<'a, Result<Option<Callback>, CallbackError>>;

/// The shop's interface to one payment provider.
pub(super) trait Gateway: Send + Sync {
    /// Returns why the provider would refuse this total, according to its documentation. `None`,
    /// the default, means that no reason is known.
    fn refusal(&self, _total: Money) -> Option<Unpayable> {
        None
    }

    /// Returns the data that the buyer's browser needs to pay for the order with this provider, or
    /// `None` if there is none.
    fn checkout(&self, order: &Order) -> Option<Checkout>;

    /// Returns whether buyers are offered payment methods other than cards. Such methods need the
    /// buyer's delivery address.
    fn offers_other_methods(&self) -> bool {
        false
    }

    /// Returns whether the account moves real money, or `None` if its keys do not say.
    fn is_live(&self) -> Option<bool> {
        None
    }

    /// Returns whether the provider signs its callbacks, and this account has no secret to verify them.
    fn lacks_webhook_secret(&self) -> bool {
        false
    }

    /// Tests the provider's API keys with a payment that moves no money, in `_currency` if the provider
    /// supports that currency. Returns warnings about anything that works only partly. The default
    /// implementation does nothing.
    fn test_payment<'a>(
        &'a self,
        _: &'a Permit<'a>,
        _currency: Option<Currency>,
    ) -> BoxFuture<'a, Result<Vec<String>, TestFailure>> {
        Box::pin(ready(Ok(Vec::new())))
    }

    /// Verifies a callback's signature. Returns `true` for a provider that does not sign callbacks.
    fn is_authentic(&self, _: &HeaderMap, _body: &[u8], _now: Millis) -> bool {
        true
    }

    /// Parses a provider's webhook body into a payment update. Returns `None` for an irrelevant event.
    /// The default implementation always returns `None`.
    fn read_callback<'a>(&'a self, _: &'a Limiter, _body: &'a [u8]) -> CallbackResponse<'a> {
        Box::pin(ready(Ok(None)))
    }

    /// Returns the provider's recent failures and recoveries that are yet to be recorded as
    /// incidents, or `None` if it tracks none.
    fn notes(&self) -> Option<&Notes> {
        None
    }

    /// Asks the provider whether this account has the payment with the given id. Without an id, it
    /// looks up a dummy id, which still tests the key. The default implementation returns `false`.
    fn has_payment<'a>(&'a self, _: &'a Permit<'a>, _name: Option<&'a str>) -> Response<'a, bool> {
        Box::pin(ready(Ok(false)))
    }

    /// Asks the provider whether it has canceled the payment object that [`Self::create`] made.
    /// `_name` is the provider's id for it. The default implementation returns `false`.
    fn is_canceled<'a>(&'a self, _: &'a Permit<'a>, _name: &'a str) -> Response<'a, bool> {
        Box::pin(ready(Ok(false)))
    }

    /// Creates the object that some providers need before the buyer can pay, such as a Stripe
    /// `PaymentIntent`. The default implementation fails with `not_supported`.
    fn create<'a>(&'a self, _: &'a ProviderRequest<'a>, _: Buyer) -> Response<'a, Created> {
        Box::pin(ready(Err(CallError::refused("not_supported"))))
    }

    /// Asks the provider to capture the money for the order's current payment attempt.
    fn confirm<'a>(&'a self, request: &'a ProviderRequest<'a>) -> Response<'a, Progress>;

    /// Reads the provider's full record of a payment.
    fn inspect<'a>(&'a self, request: &'a ProviderRequest<'a>) -> Response<'a, PaymentState>;

    /// Cancels the payment's uncaptured authorisation at the provider. Returns the charge if the
    /// money was captured after all, and otherwise `None`. The default implementation does nothing.
    fn void<'a>(&'a self, _: &'a ProviderRequest<'a>) -> Response<'a, Option<Charge>> {
        Box::pin(ready(Ok(None)))
    }

    /// Asks the provider to pay `refund` back from the charge whose provider id is `name`, unless
    /// the provider already has that refund.
    fn refund<'a>(
        &'a self,
        request: &'a ProviderRequest<'a>,
        name: &'a str,
        refund: &'a RefundEntry,
    ) -> Response<'a, RefundResult>;

    /// Refunds the remaining amount of a charge that belongs to no order, or cancels the charge if it is
    /// only authorised. `_name` is the provider's id for the charge. Also succeeds if nothing remains to
    /// refund. The inner error is the provider's reason for a refusal.
    fn refund_rest<'a>(
        &'a self,
        _: &'a Permit<'a>,
        _name: &'a str,
    ) -> Response<'a, Result<(), String>> {
        Box::pin(ready(Err(CallError::refused("not_supported"))))
    }

    /// Fetches this shop's payments that moved money in a period, keyed by the provider's ids for
    /// them. The default implementation returns an empty list.
    fn list<'a>(&'a self, _: &'a Permit<'a>, _: Range<Millis>) -> Response<'a, ChargeList> {
        Box::pin(ready(Ok(ChargeList::new())))
    }

    /// Fetches the payments that were created in a period, and are authorised but not captured. The
    /// default implementation, for a provider that cannot list those, returns an empty list.
    fn list_authorized<'a>(
        &'a self,
        _: &'a Permit<'a>,
        _: Range<Millis>,
    ) -> Response<'a, ChargeList> {
        Box::pin(ready(Ok(ChargeList::new())))
    }

    /// Fetches the charge with the provider id `_name`, for reconciliation. Returns `None` if the
    /// provider took no money for this shop under that id. The default implementation always returns
    /// `None`.
    fn charge_record<'a>(
        &'a self,
        _: &'a Permit<'a>,
        _name: &'a str,
    ) -> Response<'a, Option<ChargeRecord>> {
        Box::pin(ready(Ok(None)))
    }
}

/// The input of one call to a payment provider about an order's payment.
pub(super) struct ProviderRequest<'a> {
    pub(super) order: &'a Order,
    pub(super) effect: &'a Effect,
    pub(super) permit: &'a Permit<'a>,
    pub(super) now: Millis,
    /// The cluster's id, which distinguishes this shop's payments from other shops' payments in the same
    /// provider account.
    pub(super) shop: &'a str,
    /// Returns whether the order's units are still reserved for long enough to take the buyer's money.
    /// The closure checks this anew each time it is called.
    pub(super) may_take_money: Box<dyn Fn() -> bool + Send + Sync + 'a>,
}

/// The details of a buyer that a provider may be sent.
#[derive(Default)]
pub(super) struct Buyer {
    pub(super) email: Option<String>,
    pub(super) address: Option<DeliveryAddress>,
    pub(super) language: Option<String>,
}

/// The error code for a payment confirmation that the provider answered without taking any money.
pub(super) const NOT_EXECUTED: &str = "not_executed";
/// The error code for a payment attempt that the provider abandoned because it was not confirmed in
/// time.
pub(super) const TIMED_OUT: &str = "authentication_expired";
/// The error code for a refund that the provider refused, as recorded at feature level 1.
const REFUND_REFUSED: &str = "refund_refused";

/// Returns whether a provider stores the failure with this code, and would return it again for a retry
/// with the same idempotency key.
pub(super) fn is_replayed(code: &str) -> bool {
    matches!(code, "server_error" | "temporary_error" | NOT_EXECUTED | REFUND_REFUSED)
}

/// Returns whether the next attempt needs a new idempotency key, because the provider would replay
/// its last failure for the old key.
pub(super) fn has_new_key(effect: &Effect) -> bool {
    effect.last_code.as_deref().is_some_and(is_replayed)
}

impl ProviderRequest<'_> {
    /// Returns the idempotency key of the current attempt to pay.
    pub(super) fn attempt_key(&self) -> String {
        self.key(format!("{}:{}", self.order.payment_id(), self.order.payment.attempt))
    }

    /// Returns the idempotency key of a refund.
    pub(super) fn refund_key(&self, refund: &RefundEntry) -> String {
        self.key(refund.id.to_string())
    }

    /// Returns the idempotency key for this attempt, which is normally `key` unchanged: a key must not
    /// change while a request that uses it may still be running. But if the provider would just replay
    /// the last failure for that key, the number of attempts is appended.
    fn key(&self, key: String) -> String {
        if has_new_key(self.effect) { format!("{key}:{}", self.effect.attempts) } else { key }
    }

    /// Returns whether an earlier try of this call, by any leader, may have reached the provider.
    pub(super) const fn was_tried(&self) -> bool {
        self.effect.attempts > 0
            || matches!(&self.effect.work, Work::Payment(call) if call.begun_at.is_some())
    }

    /// Returns the amount of `refund` to request from the provider, in minor units. It is 0 if
    /// `charge` already has this refund, and otherwise capped at the charge's unrefunded balance.
    pub(super) fn left_of(&self, refund: &RefundEntry, charge: &Charge) -> i64 {
        // Check whether this refund has its own id. At feature level 1, all attempts to refund one
        // payment share an id, so a failed refund with that shared id must not be taken to mean that
        // this one was already sent.
        let has_own_id = self.order.payment.extra.refunds.iter().any(|it| it.id == refund.id);
        let mut ours = charge.refunds.iter().filter(|it| it.id == Some(refund.id));
        let is_made = ours.any(|it| has_own_id || it.status != RefundStatus::Failed);
        // If the provider already has this refund, as after a lost response, nothing more is sent.
        // Otherwise the amount is capped at what the charge has left, because staff may have
        // refunded some of it at the provider.
        if is_made { 0 } else { refund.amount.min(charge.kept()) }
    }
}

/// What the buyer's browser needs to pay.
pub struct Checkout {
    /// The shop's public API key at the payment provider.
    pub client_key: String,
    /// The provider's order id for the next attempt, if the browser has to supply it.
    pub order_id: Option<String>,
    /// The maximum length of the buyer's e-mail address. The provider's payment form refuses to open
    /// with a longer one.
    pub email_chars_max: usize,
}

/// The result of creating the provider's payment object, such as a Stripe `PaymentIntent`.
pub(super) enum Created {
    Object {
        /// The provider's id for the new payment object.
        reference: String,
        /// The secret with which the buyer's browser completes the payment. Nobody else may see it.
        client_secret: Zeroizing<String>,
    },
    Refused(Unpayable),
}

/// The status of the current payment attempt at the provider.
#[derive(PartialEq, Debug)]
pub(super) enum Progress {
    /// The money was taken.
    Captured(Charge),
    /// The provider says that the money was not taken, and will not be.
    Declined { code: String, is_final: bool },
    /// The buyer has authorised the payment, but the money has not been captured yet.
    Authorized,
    /// The provider is still processing the payment, or the provider's answer is inconclusive.
    Processing,
    /// The provider has no record of the payment attempt.
    Absent,
}

impl Progress {
    pub(super) fn declined(code: &str, is_final: bool) -> Self {
        Self::Declined { code: code.to_owned(), is_final }
    }
}

/// A provider's full record of a payment.
pub(super) struct PaymentState {
    pub(super) charges: Vec<Charge>,
    /// The disputed charges, each with all of its disputes.
    pub(super) disputed: Vec<(Charge, Vec<DisputeCase>)>,
    pub(super) attempt: Progress,
    /// Whether a payment attempt may still take the buyer's money without any further call from this
    /// shop.
    pub(super) is_open: bool,
    /// Whether the buyer has begun to pay, and is now approving the payment with their bank or wallet
    /// app.
    pub(super) is_under_way: bool,
}

/// The result of asking for a refund.
pub(super) enum RefundResult {
    /// The charge, with the current state of its refunds.
    Charge(Charge),
    /// The provider's reason for refusing the refund.
    Refused(String),
}

impl ChargeRecord {
    /// Returns what is left of the charge after refunds and lost disputes.
    pub(super) fn after_chargeback(&self) -> Money {
        let lost = self
            .cases
            .iter()
            .map(|case| &case.dispute)
            .filter(|it| it.status == DisputeStatus::Lost);
        let charged_back: i64 = lost.map(|dispute| dispute.amount).sum();
        Money { amount: (self.charge.kept() - charged_back).max(0), currency: self.currency }
    }
}

/// A charge in a provider's transaction list.
pub(super) struct ListedCharge {
    pub(super) payment: PaymentId,
    /// The amount captured minus refunds; `None` if the list does not say.
    pub(super) kept: Option<Money>,
    /// Further facts about this charge that the provider's transaction list reports.
    pub(super) claims: Vec<Claim>,
    /// The buyer's e-mail address, if the provider has it.
    pub(super) email: Option<String>,
    /// The number of the order that the charge pays for, if the provider has stored it.
    pub(super) order_number: Option<String>,
    /// The id of the cluster that created the charge, if the provider has stored it.
    pub(super) shop: Option<String>,
}

/// The charges in a provider's transaction list, keyed by the provider's ids for them.
pub(super) type ChargeList = BTreeMap<String, ListedCharge>;

/// A payment provider's full record of one charge.
pub(super) struct ChargeRecord {
    /// All disputes of the charge, oldest first.
    pub(super) cases: Vec<DisputeCase>,
    pub(super) currency: Currency,
    pub(super) charge: Charge,
}

/// Why a call to a provider gave no usable answer.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct CallError {
    /// A stable error code, for both people and programs. It is never text from the provider.
    pub(super) code: &'static str,
    pub(super) kind: Failure,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Failure {
    /// The request did not reach the provider, so it is safe to repeat.
    NotSent,
    /// It is unknown whether the provider acted on the request.
    Unknown,
    /// The call should be retried later, after this delay if the provider has given one.
    Busy(Option<Duration>),
    /// The provider is reachable, but refused a call that the shop must make, so staff have to review
    /// the case.
    Refused,
    /// The call cannot succeed until somebody changes a setting.
    Misconfigured,
}

impl CallError {
    pub(super) const fn refused(code: &'static str) -> Self {
        Self { code, kind: Failure::Refused }
    }
}

impl fmt::Display for CallError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({:?})", self.code, self.kind)
    }
}

/// Returns the description of an order for the payment provider's pages and receipts. It has at most 100
/// characters, which is the limit at Toss Payments.
pub fn description(order: &Order) -> String {
    let name =
        order.lines.first().map_or_default(|line| full_name(&line.name, &line.extra.options));
    let name: String = name.chars().take(90).collect();
    match order.lines.as_slice() {
        [line] if line.quantity > 1 => format!("{name} × {}", line.quantity),
        [_, more @ ..] if !more.is_empty() => format!("{name} +{}", more.len()),
        _ => name,
    }
}

/// Returns a provider's object id if it is safe in a URL path without escaping, and fails
/// otherwise.
pub(super) fn name_in_path(name: &str) -> Result<&str, CallError> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'=');
    if !name.is_empty() && name.bytes().all(is_plain) {
        return Ok(name);
    }
    Err(CallError::refused("reference_invalid"))
}
