//! Settings of payment providers: `payments.*` in `cluster.toml`.

use std::fmt;
use std::str::FromStr;

use firstcome_secrets::keys::KeyError;

use ipnet::IpNet;

use crate::outbound::WebUrl;

/// A node's settings for each payment provider.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PaymentOptions {
    /// Whether buyers may pay with the sandbox provider, which moves no real money.
    pub sandbox: bool,
    /// The settings for Toss Payments.
    pub toss: TossOptions,
    /// The settings for Stripe.
    pub stripe: StripeOptions,
    /// The seller's external shop, such as WooCommerce.
    pub external: ExternalOptions,
}

/// The settings for Toss Payments. Buyers can pay with Toss once a secret key is configured.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TossOptions {
    /// The file with the secret API key.
    pub secret_file: String,
    /// The public key for the browser.
    pub client_key: String,
    /// The URL of the Toss Payments API.
    pub url: ProviderUrl,
    /// The limits on how fast the shop calls the Toss Payments API.
    pub limits: ProviderLimits,
}

/// The settings for Stripe. Buyers can pay with Stripe once a secret key is configured.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StripeOptions {
    /// The file with the secret API key.
    pub secret_file: String,
    /// The publishable key for the browser.
    pub client_key: String,
    /// The file with the secrets that Stripe signs its webhook calls with, one per line.
    pub webhook_secret_file: String,
    /// Which payment methods buyers are offered.
    pub methods: StripeMethods,
    /// The URL of the Stripe API.
    pub url: ProviderUrl,
    /// The limits on how fast the shop calls the Stripe API.
    pub limits: ProviderLimits,
}

/// Which payment methods Stripe offers to buyers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StripeMethods {
    /// Card payments, including cards in wallets such as Apple Pay.
    Card,
    /// Every payment method of the seller's Stripe account that supports authorising the money first and
    /// capturing it later.
    Automatic,
}

/// The error for text that cannot be parsed as [`StripeMethods`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("use card or automatic")]
pub struct InvalidMethods;

impl FromStr for StripeMethods {
    type Err = InvalidMethods;

    fn from_str(text: &str) -> Result<Self, InvalidMethods> {
        [Self::Card, Self::Automatic]
            .into_iter()
            .find(|it| it.to_string() == text)
            .ok_or(InvalidMethods)
    }
}

impl fmt::Display for StripeMethods {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Self::Card { "card" } else { "automatic" })
    }
}

/// The settings for the seller's external shop, `payments.external.*`. Buyers can pay there once a
/// secret is configured.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ExternalOptions {
    /// The kind of external shop, which selects the driver that communicates with it.
    pub kind: ExternalKind,
    /// The URL of the WooCommerce shop, or of the bridge (the seller's own adapter for another shop).
    pub url: String,
    /// The file with WooCommerce's `USER:APPLICATION PASSWORD`, or with the bridge's `whsec_` secret.
    pub secret_file: String,
    /// The limits on how fast the external shop is called.
    pub limits: ProviderLimits,
    /// A copy of the setting `webhooks.private_networks`.
    pub private_networks: Vec<IpNet>,
}

impl Default for ExternalOptions {
    fn default() -> Self {
        // Set no rate limit, so that only the concurrency and the external shop's response time
        // determine the request rate.
        let limits = ProviderLimits { concurrency: 4, rate: 0, total_rate: 0 };
        let (url, secret_file, private_networks) = Default::default();
        Self { kind: ExternalKind::WooCommerce, url, secret_file, limits, private_networks }
    }
}

/// The kind of integration with the seller's external shop.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ExternalKind {
    /// A WooCommerce shop, called through its REST API.
    WooCommerce,
    /// The seller's own adapter program, which answers our signed requests.
    Bridge,
}

/// The error for text that cannot be parsed as an [`ExternalKind`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("use woocommerce or bridge")]
pub struct InvalidKind;

impl FromStr for ExternalKind {
    type Err = InvalidKind;

    fn from_str(text: &str) -> Result<Self, InvalidKind> {
        [Self::WooCommerce, Self::Bridge]
            .into_iter()
            .find(|it| it.to_string() == text)
            .ok_or(InvalidKind)
    }
}

impl fmt::Display for ExternalKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Self::Bridge { "bridge" } else { "woocommerce" })
    }
}

/// The rate and concurrency limits on calls to a payment provider. A 429 or 503 response lowers the rate
/// for a while.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ProviderLimits {
    /// The most calls in flight at once.
    pub concurrency: u64,
    /// The most requests per second to each endpoint; 0 for no limit.
    pub rate: u64,
    /// The most requests per second to all endpoints together; 0 for no limit.
    pub total_rate: u64,
}

impl ProviderLimits {
    /// The limits for a provider that publishes none. They allow about 500 payments a second if each
    /// takes a second.
    pub(super) const UNPUBLISHED: Self = Self { concurrency: 512, rate: 0, total_rate: 0 };
    /// Stripe's published limits: <https://docs.stripe.com/rate-limits>
    const STRIPE: Self = Self { concurrency: 100, rate: 25, total_rate: 100 };
}

impl Default for PaymentOptions {
    fn default() -> Self {
        Self {
            sandbox: true,
            external: ExternalOptions::default(),
            toss: TossOptions {
                secret_file: String::new(),
                client_key: String::new(),
                url: ProviderUrl(WebUrl::https("api.tosspayments.com")),
                limits: ProviderLimits::UNPUBLISHED,
            },
            stripe: StripeOptions {
                secret_file: String::new(),
                client_key: String::new(),
                webhook_secret_file: String::new(),
                methods: StripeMethods::Card,
                url: ProviderUrl(WebUrl::https("api.stripe.com")),
                limits: ProviderLimits::STRIPE,
            },
        }
    }
}

impl PaymentOptions {
    /// Returns the key of the first payment setting that is invalid or lacks a setting that it
    /// depends on, and the reason. Returns `None` if all are valid.
    pub fn contradiction(&self) -> Option<(&'static str, String)> {
        let toss = &self.toss;
        let stripe = &self.stripe;
        if self.external.url.is_empty() != self.external.secret_file.is_empty() {
            let what = "it needs payments.external.secret_file, and that needs it".to_owned();
            return Some(("payments.external.url", what));
        }
        let needs = [
            ("payments.toss.client_key", &toss.client_key, "toss", &toss.secret_file),
            ("payments.stripe.client_key", &stripe.client_key, "stripe", &stripe.secret_file),
            (
                "payments.stripe.webhook_secret_file",
                &stripe.webhook_secret_file,
                "stripe",
                &stripe.secret_file,
            ),
        ];
        let mut public = needs.iter().filter(|(key, ..)| key.ends_with("client_key"));
        if let Some((key, ..)) = public.find(|(_, value, ..)| is_secret(value)) {
            return Some((key, SECRET_IN_CLIENT_KEY.to_owned()));
        }
        let useless = needs.iter().find(|(_, value, _, secret)| {
            let is_set = !value.is_empty();
            is_set && secret.is_empty()
        });
        useless.map(|(key, _, provider, _)| {
            (*key, format!("it has no effect without payments.{provider}.secret_file"))
        })
    }
}

/// Returns whether a Stripe or Toss key is a secret one, which must not be shown to buyers.
pub(super) fn is_secret(key: &str) -> bool {
    is_kind(key, &["sk", "rk", "gsk", "whsec"])
}

/// Returns whether a Stripe or Toss key moves real money, or `None` if it does not say.
pub(super) fn is_live(key: &str) -> Option<bool> {
    is_kind(key, &["live", "test"]).then(|| is_kind(key, &["live"]))
}

/// Returns whether either of an API key's first two underscore-separated parts is in `kinds`. Both
/// are checked, because Stripe writes `sk_live_...` and Toss writes `live_sk_...`.
pub(super) fn is_kind(key: &str, kinds: &[&str]) -> bool {
    key.trim().split('_').take(2).any(|part| kinds.contains(&part))
}

pub(super) const SECRET_IN_CLIENT_KEY: &str = "it holds a secret key, which every buyer could read: \
    put the public key here, and replace the secret key at the provider if a node has served it";

/// The base URL of a payment provider's API: `https://HOST[:PORT]`. For tests, `http://` is allowed if
/// the host is this machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProviderUrl(pub(super) WebUrl);

/// The error for text that cannot be parsed as a [`ProviderUrl`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error(
    "use https://HOST or https://HOST:PORT, without a path (http:// only for 127.0.0.1 and [::1])"
)]
pub struct InvalidUrl;

impl FromStr for ProviderUrl {
    type Err = InvalidUrl;

    fn from_str(text: &str) -> Result<Self, InvalidUrl> {
        let url = WebUrl::parse(text).filter(WebUrl::is_root).ok_or(InvalidUrl)?;
        let is_local = url.address().is_some_and(|address| address.is_loopback());
        if url.is_encrypted || is_local { Ok(Self(url)) } else { Err(InvalidUrl) }
    }
}

impl fmt::Display for ProviderUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Why the payment providers cannot be set up from the settings.
#[derive(Debug, thiserror::Error)]
pub enum PaymentSetupError {
    /// A setting conflicts with the other payment settings, so it would have no effect.
    #[error("{key}: {what}")]
    Contradiction {
        /// The key of the conflicting setting.
        key: &'static str,
        /// What is wrong with the setting.
        what: String,
    },
    /// The file with a secret cannot be used.
    #[error("{key}")]
    File {
        /// The setting that gives the file's path.
        key: &'static str,
        /// Why the file cannot be used.
        source: KeyError,
    },
    /// A secret file does not contain the expected kind of secret.
    #[error("{key}: the file must hold {expected}")]
    Secret {
        /// The setting that gives the file's path.
        key: &'static str,
        /// What the file must contain.
        expected: &'static str,
    },
    /// There are no certificate authorities to verify a provider's certificate.
    #[error("the operating system has no certificate authorities: install ca-certificates")]
    NoAuthorities,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_provider_url_must_use_https_unless_it_is_a_loopback_ip_address() {
        for text in ["https://api.example.com", "https://[fd00::1]:8443", "http://127.0.0.1:8080"] {
            assert_eq!(text.parse::<ProviderUrl>().unwrap().to_string(), text);
        }
        for text in [
            "",
            "api.example.com",
            "http://api.example.com",
            "http://localhost:80",
            "https://",
            "https://api.example.com/",
            "https://api.example.com/v1",
            "https://api.example.com?a=b",
            "https://user:secret@api.example.com",
            "https://api.example.com:0",
            "ftp://api.example.com",
        ] {
            assert_eq!(text.parse::<ProviderUrl>(), Err(InvalidUrl), "{text}");
        }
    }

    #[test]
    fn a_secret_key_configured_as_the_public_client_key_is_refused_without_being_echoed() {
        for key in ["sk_live_Z", "rk_test_Z", " live_sk_Z", "test_gsk_Z", "whsec_Z"] {
            let mut options = PaymentOptions::default();
            (options.toss.secret_file, options.toss.client_key) = ("toss.key".into(), key.into());
            let (setting, what) = options.contradiction().unwrap();
            assert!(setting == "payments.toss.client_key" && !what.contains('Z'), "{key}: {what}");
        }
    }

    #[test]
    fn settings_without_a_secret_key_are_refused() {
        let mut options = PaymentOptions::default();
        assert_eq!(options.contradiction(), None);
        options.stripe.client_key = "pk_test_1".into();
        assert_eq!(options.contradiction().unwrap().0, "payments.stripe.client_key");
        options.stripe.secret_file = "stripe.key".into();
        assert_eq!(options.contradiction(), None);
    }
}
