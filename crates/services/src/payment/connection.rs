//! The payment provider accounts that the cluster stores for all nodes: their keys, and queries for the
//! orders whose payments depend on an account.

use std::sync::Arc;

use firstcome_domain::Millis;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::Provider;
use firstcome_raft::{Failure, Node};
use firstcome_storage::query::{Direction, OrderFilter};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::Providers;
use super::external::OtherShop;
use super::gateway::Gateway;
use super::options::{ExternalOptions, PaymentSetupError, ProviderUrl, StripeMethods};
use super::stripe::Stripe;
use super::toss::Toss;
use crate::outbound::check::Invalid;

/// How long the previous webhook secret is still accepted: for as long as Stripe retries an event.
const FORMER_SECRET_MS: i64 = 3 * 24 * 3_600_000;
const FORMER_SECRETS_MAX: usize = 4;
/// The number of orders that are read in one batch.
const ORDERS_AT_ONCE: usize = 500;

/// The keys of a payment provider. They are stored as encrypted JSON, so the field names are part of the
/// stored format.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ProviderKeys {
    pub(crate) secret_key: String,
    pub(crate) client_key: String,
    /// The URL of the provider's API. If empty, the `payments.*.url` setting is used.
    pub(crate) url: String,
    pub(crate) webhook_secret: String,
    /// For an external shop, the kind of integration: WooCommerce or a bridge.
    pub(crate) kind: String,
    /// The Stripe payment methods to offer: `automatic`, or empty for cards only. Used from feature
    /// level 6 on.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) methods: String,
    /// Earlier webhook secrets, as `(expiry, secret)`.
    former_webhook_secrets: Vec<(Millis, String)>,
}

impl ProviderKeys {
    /// Replaces the webhook secret. The old one stays valid for three days, because events that
    /// were signed with it may still arrive. Only the newest `FORMER_SECRETS_MAX` old secrets are
    /// kept.
    pub(crate) fn set_webhook_secret(&mut self, secret: String, now: Millis) {
        let former = std::mem::replace(&mut self.webhook_secret, secret);
        let all = &mut self.former_webhook_secrets;
        all.insert(0, (now.plus(FORMER_SECRET_MS), former));
        all.retain(|(until, it)| now < *until && !it.is_empty() && *it != self.webhook_secret);
        all.truncate(FORMER_SECRETS_MAX);
    }
}

/// A payment provider's client, set up with the keys of an account. The keys may not be in use yet.
#[derive(Clone)]
pub(crate) struct Account {
    pub(super) gateway: Arc<dyn Gateway>,
    /// The public key for browsers. For an external shop, this holds the kind of integration and the
    /// shop's URL instead.
    pub(crate) client_key: String,
    pub(super) other_shop: Option<Arc<OtherShop>>,
}

impl Account {
    pub(super) fn of_other_shop(
        options: &ExternalOptions,
        secret: &str,
    ) -> Result<Self, PaymentSetupError> {
        let shop = Arc::new(OtherShop::new(options, secret)?);
        Ok(Self {
            gateway: shop.clone(),
            client_key: format!("{} {}", options.kind, options.url),
            other_shop: Some(shop),
        })
    }
}

impl Providers {
    /// Validates a provider's keys without calling it, and builds the account that uses them.
    pub(crate) fn account_of(
        &self,
        provider: Provider,
        keys: &ProviderKeys,
    ) -> Result<Account, Invalid> {
        let ProviderKeys { secret_key, client_key, url, webhook_secret, .. } = keys;
        if provider == Provider::External {
            let kind = match keys.kind.as_str() {
                "" => return Err(Invalid::required("/kind")),
                kind => kind.parse().map_err(|why| Invalid::new("/kind", &why))?,
            };
            let options =
                ExternalOptions { kind, url: url.clone(), ..self.options.external.clone() };
            return Account::of_other_shop(&options, secret_key).map_err(invalid);
        }
        for (pointer, key) in [("/secret_key", secret_key), ("/client_key", client_key)] {
            if key.is_empty() {
                return Err(Invalid::required(pointer));
            }
        }
        let is_stripe = provider == Provider::Stripe;
        let url: ProviderUrl = match url.as_str() {
            "" if is_stripe => self.options.stripe.url.clone(),
            "" => self.options.toss.url.clone(),
            url => url.parse().map_err(|why| Invalid::new("/api_url", &why))?,
        };
        let secrets = [(Millis::MAX, webhook_secret.clone())].into_iter();
        let secrets = secrets.chain(keys.former_webhook_secrets.clone());
        let secrets = secrets.filter(|(_, it)| !it.is_empty());
        let gateway: Arc<dyn Gateway> = if is_stripe {
            let secrets = secrets.map(|(until, it)| (until, Zeroizing::new(it))).collect();
            let methods = match keys.methods.as_str() {
                "" => StripeMethods::Card,
                word => word.parse().map_err(|why| Invalid::new("/methods", &why))?,
            };
            Arc::new(Stripe::of(&url, secret_key, client_key, secrets, methods).map_err(invalid)?)
        } else {
            Arc::new(Toss::of(&url, secret_key, client_key).map_err(invalid)?)
        };
        Ok(Account { gateway, client_key: client_key.clone(), other_shop: None })
    }
}

/// Converts an error about a setting into a validation error for the matching request field. An
/// error that matches no other field is reported for `/secret_key`.
fn invalid(error: PaymentSetupError) -> Invalid {
    let (key, what) = match error {
        PaymentSetupError::Contradiction { key, what } => (key, what),
        PaymentSetupError::Secret { key, expected } => (key, format!("must be {expected}")),
        other => ("", other.to_string()),
    };
    let pointer = match key.rsplit('.').next() {
        Some("url") => "/api_url",
        Some("client_key") => "/client_key",
        Some("webhook_secret_file") => "/webhook_secret",
        _ => "/secret_key",
    };
    Invalid::new(pointer, &what)
}

/// Returns the provider's id for the order's payment, if that id is known to be genuine: the provider
/// has captured money under it, or this shop created that payment at the provider.
pub(crate) fn reference(order: &Order, provider: Provider) -> Option<&str> {
    let capture = order.payment.captures.iter().rev().find(|it| it.provider == Some(provider));
    // Trust the payment's id only if this shop created the payment at the provider. Any other id comes
    // from the buyer's browser, and may be forged.
    let created =
        order.payment.method.as_ref().filter(|it| it.provider == provider && it.two_phase);
    capture.map(|it| it.provider_ref.as_str()).or_else(|| created?.reference.as_deref())
}

/// Returns whether the order still depends on `provider`: it awaits payment with that provider
/// chosen, or its next pending call, such as a refund, goes there.
pub(crate) fn is_open(order: &Order, provider: Provider) -> bool {
    let payment = &order.payment;
    let is_chosen = payment.method.as_ref().is_some_and(|it| it.provider == provider);
    (is_chosen && order.status == Status::PaymentPending)
        || payment.next_call().and_then(|call| payment.provider_of(call)) == Some(provider)
}

/// Returns whether the provider holds money of the order that is neither refunded nor covered by a
/// pending refund.
pub(crate) fn is_refundable(order: &Order, provider: Provider) -> bool {
    let mut captures = (0..).zip(&order.payment.captures);
    captures.any(|(at, it)| {
        it.provider == Some(provider) && order.payment.refunded_or_pending(at) < it.amount
    })
}

/// Scans the orders placed at or after `since`. Returns how many match `is_wanted`, up to `limit`,
/// and the newest match.
pub(crate) async fn find_orders(
    node: &Node,
    since: Millis,
    limit: usize,
    is_wanted: impl Fn(&Order) -> bool,
) -> Result<(usize, Option<Arc<Order>>), Failure> {
    let mut count = 0;
    let mut newest = None;
    let mut after = None;
    loop {
        let all = OrderFilter::default();
        let page =
            node.read(|rows| rows.orders(all, Direction::Descending, after, ORDERS_AT_ONCE))?;
        for order in &page.items {
            if order.ticket.now < since || count == limit {
                return Ok((count, newest));
            }
            if is_wanted(order) {
                count += 1;
                newest.get_or_insert_with(|| Arc::clone(order));
            }
        }
        after = page.next;
        if after.is_none() {
            return Ok((count, newest));
        }
        tokio::task::yield_now().await;
    }
}
