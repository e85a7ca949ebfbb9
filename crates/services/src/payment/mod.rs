//! Payment providers: charges, refunds and reconciliation.
//!
//! The replicated state determines which provider call an order needs next
//! ([`firstcome_domain::payment::Payment::next_call`]). The leader makes that call ([`worker`]) and
//! proposes its result to the log. A request handler may read from a provider, but changes nothing
//! there except for a test payment or a test order.
//! Each call carries an idempotency key that depends on the payment alone, so the provider recognises
//! a repeated call, whichever node repeats it.
//!
//! - `gateway`: the one trait that `stripe`, `toss` and the `sandbox` implement
//! - `external`: the seller's external shop, such as WooCommerce
//! - `options`, `credentials`: the payment settings, and the key files that they name
//! - `connection`: provider keys that are stored in the cluster instead of in files
//! - `setup_test`: tests a connection by doing what a sale will do
//! - `remedy`: says what to change after such a test has failed
//! - `limiter`, `http`: rate limits, and the HTTP client
//! - `callback`: which webhooks require fetching the payment from the provider
//! - `incidents`, `explanation`, `alarms`: failures that an operator must know about
//! - `worker`: how the leader makes the queued provider calls
//! - `reconciler`: how the leader compares a provider's transactions with the orders
//! - `unknown`: payments whose orders a restore has lost; `reentered`: those that staff have recorded again
//! - `ways`: tells the rules whether buyers have a provider
//! - `placed`: reads the orders that were placed in a period

pub mod alarms;
mod callback;
pub(crate) mod connection;
mod credentials;
mod explanation;
mod external;
mod gateway;
mod http;
mod incidents;
mod limiter;
mod options;
mod placed;
mod reconciler;
pub(crate) mod reentered;
mod remedy;
mod sandbox;
mod seeded;
mod setup_test;
mod stripe;
mod toss;
mod unknown;
pub mod ways;
mod worker;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use ::http::HeaderMap;
use firstcome_domain::Millis;
use firstcome_domain::order::Order;
use firstcome_domain::payment::facts::Unpayable;
use firstcome_domain::payment::{CallKind, Provider};
use firstcome_domain::value::Money;
use parking_lot::{Mutex, RwLock};
use tokio::time::Instant;

pub use self::callback::{Callback, CallbackError, Claim};
use self::connection::Account;
use self::external::OtherShop;
pub use self::external::driver::{CheckoutReport, SampleSale};
pub use self::external::woocommerce::order_page;
pub use self::gateway::description;
use self::gateway::{CallError, Checkout, Failure, Gateway};
use self::limiter::Limiter;
pub use self::options::{
    ExternalKind, ExternalOptions, InvalidKind, InvalidMethods, InvalidUrl, PaymentOptions,
    PaymentSetupError, ProviderLimits, ProviderUrl, StripeMethods, StripeOptions, TossOptions,
};
pub use self::reconciler::Reconciler;
use self::sandbox::Sandbox;
pub use self::sandbox::TOKENS;
use self::stripe::Stripe;
use self::toss::Toss;
pub use self::toss::attempt_of;
pub(crate) use self::unknown::GiveBackError;
pub use self::unknown::UnknownPayment;
pub use self::worker::{NOT_ATTEMPTED, PaymentWorker};
pub(crate) use self::worker::{REFUNDS_WAITING, backlog_alarm};
use crate::outbound::breaker::{Breaker, BreakerState, BreakerView};

/// How long a buyer waits to learn whether the provider has canceled their payment.
const CHECK_TIME: Duration = Duration::from_secs(2);
/// The circuit breaker's initial and maximum pause for provider calls that a buyer is waiting for. After
/// a provider has refused the shop's account, retrying these calls is also how the shop detects that the
/// account works again.
const BUYER_PAUSES: (Duration, Duration) = (Duration::from_secs(5), Duration::from_secs(15));

/// The payment providers that a node can call.
pub struct Providers {
    options: PaymentOptions,
    /// The state of each payment provider, in the order of [`Provider::ALL`].
    links: [Channel; Provider::ALL.len()],
}

/// One provider, and the state of this node's calls to it.
struct Channel {
    /// The provider account from `cluster.toml`, which overrides the one that is stored in the cluster.
    configured: Option<Account>,
    stored: RwLock<Option<Account>>,
    limiter: Limiter,
    /// One circuit breaker for each kind of call, because a key may lack the permission for only one
    /// kind.
    breakers: [Mutex<Breaker>; CallKind::ALL.len()],
}

impl Channel {
    fn new(gateway: Option<impl Gateway + 'static>, client_key: &str, limiter: Limiter) -> Self {
        let account = |it| Account {
            gateway: Arc::new(it),
            client_key: client_key.to_owned(),
            other_shop: None,
        };
        let configured = gateway.map(account);
        let stored = RwLock::default();
        let channel = Self { configured, stored, limiter, breakers: Default::default() };
        for kind in [CallKind::Create, CallKind::Confirm] {
            *channel.breaker(kind).lock() =
                Breaker::pausing_between(BUYER_PAUSES.0, BUYER_PAUSES.1);
        }
        channel
    }

    fn sandbox() -> Self {
        Self::new(Some(Sandbox), "", Limiter::new(ProviderLimits::UNPUBLISHED, Duration::ZERO))
    }

    /// Returns the provider's account from `cluster.toml`, or else the one that is stored in the
    /// cluster. Returns `None` if there is neither.
    fn account(&self) -> Option<Account> {
        self.configured.clone().or_else(|| self.stored.read().clone())
    }

    fn gateway(&self) -> Result<Arc<dyn Gateway>, CallError> {
        let missing = CallError { code: "not_configured", kind: Failure::Misconfigured };
        self.account().map(|it| it.gateway).ok_or(missing)
    }

    fn breaker(&self, kind: CallKind) -> &Mutex<Breaker> {
        &self.breakers[usize::from(kind.number())]
    }
}

impl fmt::Debug for Providers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Providers")
    }
}

impl Default for Providers {
    /// Creates a set of payment providers that contains only the sandbox.
    fn default() -> Self {
        Self::of(&PaymentOptions::default(), None, None)
    }
}

impl Providers {
    /// Sets up the configured payment providers, reading and validating their key files.
    pub fn new(options: &PaymentOptions) -> Result<Self, PaymentSetupError> {
        if let Some((key, what)) = options.contradiction() {
            return Err(PaymentSetupError::Contradiction { key, what });
        }
        let toss = &options.toss;
        let stripe = &options.stripe;
        let toss = if toss.secret_file.is_empty() { None } else { Some(Toss::new(toss)?) };
        let stripe = if stripe.secret_file.is_empty() { None } else { Some(Stripe::new(stripe)?) };
        let mut all = Self::of(options, toss, stripe);
        let external = &options.external;
        if !external.secret_file.is_empty() {
            let secret = credentials::read("payments.external.secret_file", &external.secret_file)?;
            all.links[usize::from(Provider::External.number())].configured =
                Some(Account::of_other_shop(external, &secret)?);
        }
        Ok(all)
    }

    fn of(options: &PaymentOptions, toss: Option<Toss>, stripe: Option<Stripe>) -> Self {
        let limiter = Limiter::new(options.toss.limits, toss::RESPONSE_TIMEOUT);
        let toss = Channel::new(toss, &options.toss.client_key, limiter);
        let limiter = Limiter::new(options.stripe.limits, stripe::RESPONSE_TIMEOUT);
        let stripe = Channel::new(stripe, &options.stripe.client_key, limiter);
        let limiter = Limiter::new(options.external.limits, external::RESPONSE_TIMEOUT);
        let limiter = limiter.resting_up_to(external::REST_MAX);
        let external = Channel::new(None::<OtherShop>, "", limiter);
        Self { options: options.clone(), links: [Channel::sandbox(), toss, stripe, external] }
    }

    /// Sets or clears this node's copy of the provider account that is stored in the cluster, and
    /// resets the provider's circuit breakers. An account in `cluster.toml` still takes precedence.
    pub(crate) fn connect(&self, provider: Provider, account: Option<Account>) {
        let link = self.link(provider);
        *link.stored.write() = account;
        link.breakers.iter().for_each(|breaker| breaker.lock().reset());
    }

    pub(crate) fn account(&self, provider: Provider) -> Option<Account> {
        self.link(provider).account()
    }

    /// Returns whether `cluster.toml` has the keys of a provider.
    pub(crate) fn is_configured(&self, provider: Provider) -> bool {
        self.link(provider).configured.is_some()
    }

    /// Returns the provider's public API key for browsers, if the provider has an account set up.
    pub(crate) fn client_key(&self, provider: Provider) -> Option<String> {
        self.account(provider).map(|it| it.client_key)
    }

    /// Returns this node's payment settings.
    pub const fn options(&self) -> &PaymentOptions {
        &self.options
    }

    /// Replaces all circuit breakers with ones whose first pause after failures is `pause`, for
    /// tests.
    #[doc(hidden)]
    #[must_use]
    pub fn pausing(mut self, pause: Duration) -> Self {
        for link in &mut self.links {
            link.breakers = CallKind::ALL.map(|_| Mutex::new(Breaker::pausing(pause)));
        }
        self
    }

    /// Sets the response timeout, for tests.
    #[doc(hidden)]
    #[must_use]
    pub fn with_response_timeout(mut self, response_timeout: Duration) -> Self {
        for link in &mut self.links {
            link.limiter.response_timeout = response_timeout;
        }
        self
    }

    fn link(&self, provider: Provider) -> &Channel {
        &self.links[usize::from(provider.number())]
    }

    fn gateway(&self, provider: Provider) -> Option<Arc<dyn Gateway>> {
        self.link(provider).gateway().ok()
    }

    /// Returns the state of the provider's least healthy circuit breaker. There is one for each
    /// kind of call.
    pub fn view(&self, provider: Provider) -> BreakerView {
        let link = self.link(provider);
        let views = CallKind::ALL.map(|kind| link.breaker(kind).lock().view(Instant::now()));
        let badness = |view: &BreakerView| (view.state != BreakerState::Closed, view.failures);
        views.into_iter().max_by_key(badness).unwrap_or(views[0])
    }

    /// Returns whether buyers can start a payment with this provider: it is configured or, for the
    /// sandbox, enabled. Disabling the sandbox does not stop payments that have begun.
    pub fn offers(&self, provider: Provider) -> bool {
        self.gateway(provider).is_some() && (provider != Provider::Sandbox || self.options.sandbox)
    }

    /// Returns whether a provider has live keys.
    pub fn has_live_keys(&self) -> bool {
        Provider::ALL
            .into_iter()
            .any(|it| self.gateway(it).and_then(|it| it.is_live()) == Some(true))
    }

    /// Returns whether only staff may pay with this provider: it takes test money, and the shop is in
    /// production or takes real money through another.
    pub fn is_for_staff(&self, provider: Provider, is_production: bool) -> bool {
        self.gateway(provider).and_then(|it| it.is_live()) == Some(false)
            && (is_production || self.has_live_keys())
    }

    /// Returns whether buyers can pay through any provider.
    pub fn serves_buyers(&self, is_production: bool) -> bool {
        Provider::ALL.into_iter().any(|it| self.offers(it) && !self.is_for_staff(it, is_production))
    }

    /// Returns why the provider would refuse this amount or currency, without calling it. Returns
    /// `None` if no reason is known.
    pub fn refusal(&self, provider: Provider, total: Money) -> Option<Unpayable> {
        if !provider.takes(total.amount, total.currency) {
            return Some(Unpayable::CurrencyNotSupported);
        }
        self.gateway(provider)?.refusal(total)
    }

    /// Returns which payment methods buyers are offered through Stripe.
    pub fn stripe_methods(&self) -> StripeMethods {
        let has_others = self.gateway(Provider::Stripe).is_some_and(|it| it.offers_other_methods());
        if has_others { StripeMethods::Automatic } else { StripeMethods::Card }
    }

    /// Returns whether a payment must first be created at this provider, as with a Stripe
    /// `PaymentIntent`, before the buyer can confirm it.
    pub const fn is_two_phase(provider: Provider) -> bool {
        matches!(provider, Provider::Stripe)
    }

    /// Returns the data that the browser needs to pay with the order's chosen provider. Returns
    /// `None` if no provider is chosen, or it is not configured or has no such data.
    pub fn checkout(&self, order: &Order) -> Option<Checkout> {
        self.gateway(order.payment.method.as_ref()?.provider)?.checkout(order)
    }

    /// Returns whether the provider is configured and the callback's signature is valid. A provider
    /// that does not sign callbacks needs no signature.
    pub fn trusts(
        &self,
        provider: Provider,
        headers: &HeaderMap,
        body: &[u8],
        now: Millis,
    ) -> bool {
        self.gateway(provider).is_some_and(|gateway| gateway.is_authentic(headers, body, now))
    }

    /// Parses a provider's webhook body into a payment update. Returns `None` if the event is
    /// irrelevant, or the provider is not configured.
    pub async fn read_callback(
        &self,
        provider: Provider,
        body: &[u8],
    ) -> Result<Option<Callback>, CallbackError> {
        let Some(gateway) = self.gateway(provider) else { return Ok(None) };
        gateway.read_callback(&self.link(provider).limiter, body).await
    }

    /// Asks the provider whether the payment `reference` is canceled. Returns `false` on an error or
    /// timeout, or if the limits on calls to the provider allow no further call now.
    pub async fn has_canceled(&self, provider: Provider, reference: &str) -> bool {
        let permit = self.link(provider).limiter.try_permit(CallKind::Check);
        let Some((gateway, permit)) = self.gateway(provider).zip(permit) else { return false };
        tokio::time::timeout(CHECK_TIME, gateway.is_canceled(&permit, reference)).await
            == Ok(Ok(true))
    }
}
