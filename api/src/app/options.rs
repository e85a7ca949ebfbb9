//! Settings of the HTTP side of one node.

use std::sync::Arc;
use std::time::Duration;

use firstcome_api_types::country::Country;
use firstcome_domain::draw::Chain;
use firstcome_http::BrowserTokens;
use firstcome_secrets::password::pool::PasswordPool;
use firstcome_services::alarm::DueAlarms;
use firstcome_services::backup::Backups;
use firstcome_services::certificate::Certificates;
use firstcome_services::issuer::Issuers;
use firstcome_services::load_shedding::LoadShedder;
use firstcome_services::mail::{MailOptions, Mailer};
use firstcome_services::names::Site;
use firstcome_services::payment::Providers;
use firstcome_services::sale_feed::SaleFeed;
use firstcome_services::webhook::WebhookSender;
use firstcome_services::{beacon, connection};
use http::HeaderMap;

use crate::limit::connections::{Connections, Slots};
use crate::limit::local_proxy::LocalProxies;
use crate::limit::rate::RateLimits;
use crate::request::query::Consistency;
use crate::response::cors::Origins;

/// The default `idle_timeout`, and the idle timeout of the health port.
pub(crate) const IDLE_TIME: Duration = Duration::from_mins(1);

/// Settings of the HTTP side of one node.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts about one node")]
pub struct ApiOptions {
    /// The commit that this program was built from.
    pub commit: &'static str,
    /// The settings that differ from their defaults, as `key = value`, for the diagnostic dump.
    pub settings: Vec<String>,
    /// Requests that take longer are logged.
    pub slow_request: Duration,
    /// The default consistency of reads. Catalogue lists ignore it and default to this node's local
    /// state.
    pub default_consistency: Consistency,
    /// Offers the routes under `/v1/bench/`. Never in production.
    pub bench_routes: bool,
    /// Lets admins advance the cluster's clock, for tests. Never in production.
    pub test_clock: bool,
    /// Whether the node runs in production. It then accepts master key tokens, such as `firstcome token`
    /// prints, only on the routes that allow them, and leaves test orders out of exports and totals.
    pub production: bool,
    /// Whether only the trusted proxies and this machine may connect to the API's port.
    pub is_behind_proxy: bool,
    /// Maximum number of open connections. Further ones replace idle ones, or get 503 at once.
    pub max_connections: usize,
    /// Maximum number of open connections of one client address.
    pub max_connections_ip: usize,
    /// How long a connection stays open between two requests.
    pub idle_timeout: Duration,
    /// Proxies that this node has detected on its own machine.
    pub local_proxies: Arc<LocalProxies>,
    /// The open client connections, for `/readyz` and the metrics.
    pub connections: Arc<Connections>,
    /// The load shedder, which under load refuses requests from visitors who are only browsing.
    pub shedder: Arc<LoadShedder>,
    /// Extracts the session tokens from a browser's cookies. The tokens only set the load-shedding
    /// priority of a read, and grant no permission.
    pub browser_tokens: fn(&HeaderMap) -> BrowserTokens,
    /// Publishes the changes of a sale to the clients that watch it. The feed's background worker must
    /// be running.
    pub sale_feed: Arc<SaleFeed>,
    /// The pool that hashes passwords.
    pub passwords: Arc<PasswordPool>,
    /// Maximum number of in-flight purchases. Further ones wait for up to a minute (`PURCHASE_WAIT`),
    /// then get 503.
    pub purchase_slots: usize,
    /// The node's TLS certificates. If there is one for the API, clients must use TLS.
    pub certificates: Arc<Certificates>,
    /// How many requests a client may send.
    pub limits: RateLimits,
    /// External issuers whose tokens are accepted as customer tokens.
    pub issuers: Arc<Issuers>,
    /// Other sites whose scripts may use the API.
    pub cors: Origins,
    /// The payment providers that this node can call.
    pub payments: Arc<Providers>,
    /// The cluster's connections to payment providers and the mail relay.
    pub outside: Option<Arc<connection::Connections>>,
    /// Whether a new host can join the cluster by presenting an invitation token at this node's peer
    /// port.
    pub admits_hosts: bool,
    /// Whether browsers reach this node without a proxy.
    pub serves_browsers: bool,
    /// The DNS names under which the shop is served.
    pub site: Arc<Site>,
    /// Stored as the `url` of the shop's profile when the setup link creates the first admin.
    pub setup_url: Option<String>,
    /// The default country for an address that names none.
    pub country: Country,
    /// The mail settings, such as the sender, the shop's name and the SMTP server.
    pub mail: MailOptions,
    /// Delivers events to webhooks from this node.
    pub webhooks: Arc<WebhookSender>,
    /// The public randomness beacon that seeds new draws (lotteries for a sale's units).
    pub beacon_chain: Chain,
    /// Makes backups on this node.
    pub backups: Arc<Backups>,
    /// Tracks whether any alarm has lasted long enough to trigger a mail, which `/alarmz` reports.
    pub due_alarms: Arc<DueAlarms>,
    /// This node's mailer, so that its status can be shown.
    pub mailer: Option<Arc<Mailer>>,
}

impl ApiOptions {
    /// Returns the running mailer's current options, or the startup options if there is no mailer.
    pub(crate) fn mail_in_use(&self) -> MailOptions {
        self.mailer.as_ref().map_or_else(|| self.mail.clone(), |mailer| mailer.options())
    }

    /// Creates the connection limiter for the API's port, with its total and per-client limits.
    pub(crate) fn slots(&self) -> Slots {
        let per_client = (self.max_connections_ip, self.limits.clone());
        Slots::of_api(Arc::clone(&self.connections), self.max_connections, per_client)
    }
}

impl ApiOptions {
    /// Returns whether the shop takes real money. Test orders then count for nothing.
    pub(crate) fn is_live(&self) -> bool {
        self.production || self.payments.has_live_keys()
    }
}

impl Default for ApiOptions {
    fn default() -> Self {
        Self {
            commit: "unknown",
            settings: Vec::new(),
            slow_request: Duration::from_secs(1),
            default_consistency: Consistency::Linearizable,
            bench_routes: false,
            test_clock: false,
            production: false,
            is_behind_proxy: false,
            max_connections: 10_000,
            max_connections_ip: 1_000,
            idle_timeout: IDLE_TIME,
            local_proxies: Arc::default(),
            connections: Arc::default(),
            shedder: Arc::default(),
            browser_tokens: |_| BrowserTokens::default(),
            sale_feed: Arc::default(),
            passwords: Arc::default(),
            purchase_slots: 2048,
            certificates: Arc::default(),
            limits: RateLimits::default(),
            issuers: Arc::default(),
            cors: Origins::default(),
            payments: Arc::default(),
            outside: None,
            admits_hosts: false,
            serves_browsers: false,
            site: Arc::default(),
            setup_url: None,
            country: Country::default(),
            mail: MailOptions::default(),
            webhooks: Arc::default(),
            beacon_chain: beacon::quicknet(),
            backups: Arc::default(),
            due_alarms: Arc::default(),
            mailer: None,
        }
    }
}
