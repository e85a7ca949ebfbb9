//! Connections: the payment providers, the mail relay and the bucket for backups, which the cluster
//! stores for all its nodes.
//!
//! Every node watches the stored settings, so a change needs no restart. If a node's `cluster.toml` has a
//! section for a service, that section replaces all stored settings of the service on that node.
//!
//! - `change`: tests and encrypts new settings; `bucket`: the checks before the shop moves to a bucket

mod bucket;
mod change;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use firstcome_api_types::connection::ConnectionBody;
use firstcome_api_types::rfc3339;
use firstcome_domain::connection::{Connection, Service};
use firstcome_domain::{Millis, View as _};
use firstcome_raft::Node;
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use firstcome_secrets::seal::open_credentials;
use firstcome_storage::query::ReadView;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;

pub use self::change::{ChangeError, Prepared};
use crate::backup::{Backups, BucketLogin, SharedBucket};
use crate::mail::{self, Mailer, RelayLogin};
pub use crate::outbound::check::{Invalid, TestFailure};
use crate::payment::{self, Providers};

/// The minimum time between two checks for changed connections.
const PERIOD: Duration = Duration::from_millis(50);

/// Applies the cluster's stored settings for external services (payment providers, mail and backups) on
/// one node.
pub struct Connections {
    node: Node,
    keyring: KeyLoader,
    providers: Arc<Providers>,
    mailer: Arc<Mailer>,
    backups: Arc<Backups>,
    /// The stored connection that each service currently uses, indexed by the service's number.
    followed: Mutex<[Option<Arc<Connection>>; Service::ALL.len()]>,
}

impl std::fmt::Debug for Connections {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Connections")
    }
}

impl Connections {
    /// Creates the manager of this node's external services, and configures the payment providers,
    /// the mailer and the backups with the credentials that the cluster has stored.
    pub fn new(
        node: Node,
        keys: &Keys,
        providers: Arc<Providers>,
        mailer: Arc<Mailer>,
        backups: Arc<Backups>,
    ) -> Self {
        let keyring = KeyLoader::new(node.clone(), keys);
        let all = Self { node, keyring, providers, mailer, backups, followed: Mutex::default() };
        all.follow();
        all.publish_sources();
        all
    }

    /// Applies changes to the stored connections for as long as the node runs. Never returns.
    pub async fn run(&self) {
        loop {
            self.node.pause(PERIOD, |_| false).await;
            self.follow();
        }
    }

    /// Reconfigures each service whose stored connection has changed. In-flight calls finish with
    /// the old settings. If the new settings are invalid, logs an error and keeps the old ones,
    /// without another try until the stored connection changes. Does nothing until the keyring is
    /// loaded.
    pub fn follow(&self) {
        if !matches!(self.keyring.follow(), Ok(true)) {
            return;
        }
        for (service, followed) in Service::ALL.into_iter().zip(&mut *self.followed.lock()) {
            let Ok(row) = self.node.read(|rows| rows.get::<Connection>(service.number())) else {
                return;
            };
            if row == *followed {
                continue;
            }
            if let Err(Invalid { pointer, what, .. }) = self.switch(service, row.as_deref()) {
                let name = service.as_str();
                tracing::error!("this node cannot use the connection {name}: {pointer} {what}");
            }
            *followed = row;
            self.publish_sources();
        }
    }

    /// Configures an external service with the settings stored in `row`, or removes its configuration if
    /// `row` is `None`. Settings in `cluster.toml` still take precedence. Fails and changes nothing if
    /// `row` is invalid.
    fn switch(&self, service: Service, row: Option<&Connection>) -> Result<(), Invalid> {
        if let Some(provider) = service.provider() {
            let account = row.map(|row| self.providers.account_of(provider, &self.open(row)));
            self.providers.connect(provider, account.transpose()?);
        } else if service == Service::Backup {
            let shared =
                |login: BucketLogin| SharedBucket::new(&login, &self.node, self.keyring.keys());
            self.backups.connect(row.map(|row| shared(self.open(row))).transpose()?);
        } else {
            let route = row.map(|row| self.open::<RelayLogin>(row).route(self.mailer.configured()));
            self.mailer.connect(route.transpose()?);
        }
        Ok(())
    }

    /// Decrypts and parses the settings of a connection. Returns the default if they are damaged,
    /// or their key is unknown.
    fn open<T: DeserializeOwned + Default>(&self, row: &Connection) -> T {
        let plain = open_credentials(&self.keyring.keys(), row.service.as_str(), &row.sealed);
        plain.and_then(|plain| serde_json::from_slice(&plain).ok()).unwrap_or_default()
    }

    /// Returns the source of this node's settings for a service, and a summary without secrets.
    /// Returns `None` if the service is not configured.
    fn in_use(&self, service: Service) -> Option<(Source, String)> {
        let (is_in_file, summary) = match service.provider() {
            Some(it) => (self.providers.is_configured(it), self.providers.client_key(it)?),
            None if service == Service::Backup => {
                (self.backups.is_bucket_configured(), self.backups.bucket_summary()?)
            }
            None => (self.mailer.is_configured(), self.mailer.route().summary()?),
        };
        Some((if is_in_file { Source::File } else { Source::Cluster }, summary))
    }

    /// Publishes where this node's settings for each service come from, so that members can detect
    /// differences.
    fn publish_sources(&self) {
        for service in Service::ALL {
            let text = self.in_use(service).map(|used| match used {
                (Source::File, summary) => format!("cluster.toml ({summary})"),
                (Source::Cluster, _) => "the cluster's connection".to_owned(),
            });
            self.node.describe_setting(service.as_str(), text);
        }
    }

    /// Returns the status of a service's connection on this node, for the API.
    pub fn status(&self, rows: &ReadView, service: Service, now: Millis) -> ConnectionBody {
        let in_use = self.in_use(service);
        let problem = in_use.as_ref().and_then(|_| match service.provider() {
            Some(provider) => payment::alarms::of_provider(rows, Some(provider), now),
            None if service == Service::Backup => self.backups.bucket_failure(),
            None => mail::alarms::held(rows, now),
        });
        let row = rows.get::<Connection>(service.number());
        let is_set = in_use.is_some();
        ConnectionBody {
            object: "connection".into(),
            name: service.as_str().into(),
            state: match (&in_use, &problem) {
                (None, _) => "unset".into(),
                (Some(_), None) => "set".into(),
                (Some(_), Some(_)) => "failing".into(),
            },
            source: in_use.as_ref().map(|(source, _)| source.word().into()),
            summary: in_use.map(|(_, summary)| summary),
            methods: (service == Service::Stripe && is_set)
                .then(|| self.providers.stripe_methods().to_string()),
            problem,
            stored_at: row.map(|row| rfc3339::format(row.row.updated.now)),
            unrefundable_payments: None,
            warnings: Vec::new(),
        }
    }

    /// Tests a service by contacting it with the settings that this node currently uses, and returns
    /// any warnings. Fails with `not_configured` if there are no settings.
    pub async fn test(&self, service: Service) -> Result<Vec<String>, TestFailure> {
        let name = service.as_str();
        let detail = format!("{name} is not set: run `firstcome connection set {name}`");
        let unset = TestFailure { code: "not_configured", detail };
        match service.provider() {
            Some(provider) => {
                let account = self.providers.account(provider).ok_or(unset)?;
                self.providers.test_lookup((provider, &account), None).await?;
                return self
                    .providers
                    .test_payment_and_webhook(&self.node, (provider, &account))
                    .await;
            }
            None if service == Service::Backup => {
                let warning = self.backups.test_bucket().await.ok_or(unset)??;
                return Ok(Vec::from_iter(warning));
            }
            None if self.in_use(service).is_none() => return Err(unset),
            None => self.mailer.route().test().await?,
        }
        Ok(Vec::new())
    }

    /// Tests a payment provider's settings again after they were stored, because only then do the nodes
    /// accept a test webhook from that provider. Returns the test's warnings, or `None` if there is no
    /// webhook to test or the test failed.
    pub async fn test_stored(&self, service: Service) -> Option<Vec<String>> {
        let provider = service.provider().filter(|it| !self.providers.is_configured(*it))?;
        if !self.providers.can_test_webhook(provider) {
            return None;
        }
        // The test webhook may reach any node, so give the other nodes time to load the new settings.
        tokio::time::sleep(4 * PERIOD).await;
        self.test(service).await.ok()
    }
}

#[derive(Clone, Copy)]
enum Source {
    File,
    Cluster,
}

impl Source {
    const fn word(self) -> &'static str {
        match self {
            Self::File => "file",
            Self::Cluster => "cluster",
        }
    }
}

/// Polls the members, and returns advice for each service that they have configured differently.
pub async fn differences(node: &Node) -> Vec<String> {
    let members = node.poll_settings().await;
    let advise = |service: Service| {
        let mut users = BTreeMap::<&str, BTreeSet<&str>>::new();
        for (name, settings) in &members {
            let used = settings.get(service.as_str()).map_or("nothing", String::as_str);
            users.entry(used).or_default().insert(name);
        }
        let group = |(used, names): (&&str, &BTreeSet<&str>)| {
            format!("{used} on {}", names.iter().copied().collect::<Vec<_>>().join(", "))
        };
        let name = service.as_str();
        let groups = users.iter().map(group).collect::<Vec<_>>();
        (groups.len() > 1).then(|| {
            format!(
                "The nodes differ in {name}: {}. Run `firstcome connection set {name}`, and remove its \
                 section from each cluster.toml.",
                groups.join("; ")
            )
        })
    };
    Service::ALL.into_iter().filter_map(advise).collect()
}
