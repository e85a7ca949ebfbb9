//! Connections: the payment providers, the mail relay and the bucket for backups.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::password::Password;
use crate::patch::patch;

/// A connection to an external service, with the settings that the responding node uses. Secrets are
/// never shown.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Connection)]
pub struct ConnectionBody {
    /// Always `connection`.
    #[schema(example = "connection")]
    pub object: Cow<'static, str>,
    /// `stripe`, `toss`, `smtp`, `external` or `backup`. Later releases may add others.
    #[schema(example = "stripe")]
    pub name: Cow<'static, str>,
    /// `unset`, `set`, or `failing` while the external service rejects the shop's requests.
    #[schema(example = "set")]
    pub state: Cow<'static, str>,
    /// Where the settings come from: `cluster`, or `file` if this node's `cluster.toml` has a section
    /// for the connection. The file takes precedence.
    #[schema(example = "cluster")]
    pub source: Option<Cow<'static, str>>,
    /// Identifies the connection: a payment provider's public key, the mail relay and sender, or the
    /// bucket's address.
    #[schema(example = "pk_live_51Hq")]
    pub summary: Option<String>,
    /// For Stripe: `card` or `automatic`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "card")]
    pub methods: Option<String>,
    /// Why the connection is failing.
    #[schema(example = "the mail server refuses the shop's mail: smtp_login")]
    pub problem: Option<String>,
    /// When the connection's settings that are stored in the cluster were last changed; `null` if none
    /// are stored.
    pub stored_at: Option<String>,
    /// In the response to a change that switched to another account at the payment provider
    /// (`new_account`): how many earlier payments this shop can no longer refund.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unrefundable_payments: Option<u64>,
    /// In the response to a change: what the operator should know, such as that Stripe's webhook did not
    /// arrive, or that another shop has files in the bucket.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(example = json!([]))]
    pub warnings: Vec<String>,
}

patch! {
    /// New settings of a connection. A field that is left out keeps its value, and `""` clears it.
    #[derive(Default, Serialize, Deserialize, ToSchema)]
    #[schema(example = json!({ "secret_key": "sk_live_51Hq", "client_key": "pk_live_51Hq" }))]
    pub struct ConnectionChange {
        /// For a provider: its secret key. For `backup`: the secret of the access key.
        #[schema(example = "sk_live_51Hq")]
        pub secret_key: Password,
        /// For a provider: its public key for the browser.
        #[schema(example = "pk_live_51Hq")]
        pub client_key: String,
        /// For Stripe: the signing secret of its webhook. The previous one is accepted for three more days.
        #[schema(example = "whsec_8fK2")]
        pub webhook_secret: Password,
        /// For Stripe: which payment methods are offered. `card` is the default. `automatic` offers
        /// every method of the Stripe account that can authorise a payment first and capture it later.
        /// Delivery addresses are sent to Stripe only with `automatic`.
        #[schema(example = "automatic")]
        pub methods: String,
        /// For a payment provider: the URL of its API, if that differs from the default.
        #[schema(example = "https://api.stripe.com")]
        pub api_url: String,
        /// For `external`, the kind of the seller's external shop: `woocommerce` or `bridge`.
        #[schema(example = "woocommerce")]
        pub kind: String,
        /// For a payment provider: confirms that the new API keys belong to a different account at that
        /// provider. The keys are then accepted even if they give no access to the shop's most recent
        /// payment. New payments at the old account stop for five minutes, and the request is refused with
        /// `payments_open` until the open ones have ended, so repeat it.
        pub new_account: bool,
        /// With `new_account`: does not wait for the open payments, and gives each a review instead.
        pub force: bool,
        /// For `smtp`: the relay's host name. Changing it clears all other settings except `from`.
        #[schema(example = "smtp.example.com")]
        pub host: String,
        /// For `smtp`: 587 by default, or 465 for implicit TLS.
        #[schema(maximum = 65535)]
        pub port: u16,
        /// For `smtp`: `starttls`, `implicit`, or `none` for a relay on the node's own machine.
        #[schema(example = "starttls")]
        pub tls: String,
        /// For `smtp`: the user name.
        #[schema(example = "shop@shop.example")]
        pub user: String,
        /// For `smtp`: the password for the mail relay.
        pub password: Password,
        /// For `smtp`: the sender of the shop's mail.
        #[schema(example = "Shop <shop@shop.example>")]
        pub from: String,
        /// For `smtp`: custom CA certificates for verifying the relay, in PEM.
        #[schema(example = "")]
        pub ca: String,
        /// For `smtp`: confirms that you have checked that a mail from the shop passes SPF, DKIM and
        /// DMARC.
        pub dns_checked: bool,
        /// For `smtp`: the maximum number of bulk mails (notices and messages) in 24 hours. With 0, the
        /// setting `mail.notices_per_day` applies.
        pub notices_per_day: u32,
        /// For `smtp`: the sender of bulk mails, if it differs from `from`.
        #[schema(example = "Shop <news@shop.example>")]
        pub bulk_from: String,
        /// For `smtp`: extra headers for bulk mails, each as `Name: value`.
        #[schema(max_items = 10, example = json!(["X-PM-Message-Stream: broadcast"]))]
        pub bulk_headers: Vec<String>,
        /// For `backup`: an S3-compatible bucket, as `https://HOST/BUCKET` or `https://HOST/BUCKET/FOLDER`.
        #[schema(example = "https://s3.eu-west-1.amazonaws.com/my-bucket/shop")]
        pub bucket_url: String,
        /// For `backup`: the region of the bucket; `us-east-1` by default.
        #[schema(example = "eu-west-1")]
        pub region: String,
        /// For `backup`: the ID of the access key.
        #[schema(example = "AKIAIOSFODNN7EXAMPLE")]
        pub key_id: String,
    }
}

/// The result of testing a connection. It moves no money and sends no mail.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = ConnectionTest)]
pub struct ConnectionTestBody {
    /// Always `connection_test`.
    #[schema(example = "connection_test")]
    pub object: Cow<'static, str>,
    #[schema(example = "smtp")]
    pub name: Cow<'static, str>,
    /// The node that ran the test.
    pub node: String,
    /// Whether the test passed: the external service accepted the shop's connection.
    pub passed: bool,
    /// The error code, if the test failed.
    #[schema(example = "smtp_login")]
    pub code: Option<Cow<'static, str>>,
    /// Why the test failed and how to fix it, in English.
    #[schema(example = "smtp.example.com:587 refuses the login: check user and password")]
    pub detail: Option<String>,
    /// Recommended changes, in English, that did not make the test fail.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(example = json!([]))]
    pub warnings: Vec<String>,
}
