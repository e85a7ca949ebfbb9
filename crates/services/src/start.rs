//! The list of a node's workers, and what they share with the API.

use std::path::Path;
use std::sync::Arc;

use firstcome_raft::Node;
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;

use crate::acme::{Authority, keep_certificates};
use crate::alarm::{DueAlarms, OutageMail, log_alarms, mail_alarms, report_repair};
use crate::audit_head::log_audit_head;
use crate::backup::Backups;
use crate::beacon::Beacon;
use crate::certificate::Certificates;
use crate::connection::Connections;
use crate::countries::FillCountries;
use crate::digest::DailyMail;
use crate::draws::DrawWorker;
use crate::issuer::Issuers;
use crate::key_rotation::KeyRotation;
use crate::load_shedding::LoadShedder;
use crate::mail::{MailWorker, Mailer};
use crate::mailboxes::FillMailboxes;
use crate::names::{Site, watch_names};
use crate::order_archive::ArchiveOrders;
use crate::original::look_for_original;
use crate::payment::ways::ReportProviders;
use crate::payment::{PaymentWorker, Providers, Reconciler};
use crate::picture_sizes::make_picture_sizes;
use crate::reopening::finish_reopenings;
use crate::sale_feed::SaleFeed;
use crate::webhook::{WebhookSender, WebhookWorker};
use crate::workers::Workers;
use crate::zone_offsets::StoreZoneOffsets;

/// What a node's workers and its API share.
#[derive(Clone, Debug)]
pub struct Services {
    /// The ACME certificate authority, if the cluster orders the shop's TLS certificate itself.
    pub acme: Option<Authority>,
    /// Makes scheduled backups.
    pub backups: Arc<Backups>,
    /// Fetches public randomness for draws.
    pub beacon: Arc<Beacon>,
    /// The certificates of the API and of the peer protocol.
    pub certificates: Arc<Certificates>,
    /// Tracks whether each alarm has lasted long enough to be mailed.
    pub due_alarms: Arc<DueAlarms>,
    /// The token issuers whose users are accepted as customers.
    pub issuers: Arc<Issuers>,
    /// Sends mail.
    pub mailer: Arc<Mailer>,
    /// The payment providers.
    pub payments: Arc<Providers>,
    /// Whether the node runs in production mode.
    pub is_production: bool,
    /// Publishes changes of sales to those who watch them.
    pub sale_feed: Arc<SaleFeed>,
    /// Refuses anonymous reads under load.
    pub shedder: Arc<LoadShedder>,
    /// The shop's DNS names.
    pub site: Arc<Site>,
    /// Delivers events to webhooks.
    pub webhooks: Arc<WebhookSender>,
}

impl Services {
    /// Creates the set of workers, and starts the one that reloads certificate files, if there are any.
    /// That worker starts before the node is up, because the node may wait a long time for its peers and
    /// need a renewed certificate to reach them.
    pub fn start_early(&self) -> Workers {
        let mut workers = Workers::default();
        if !self.certificates.is_empty() {
            workers.spawn("certificates", Arc::clone(&self.certificates).run());
        }
        workers
    }

    /// Starts the background workers that need a running node, and returns the manager of its
    /// external services. Call it on the API's runtime, because one worker measures that runtime's
    /// lag. `data_dir` is where the workers for outage mail and issuer keys keep their files.
    pub fn start(
        self,
        workers: &mut Workers,
        node: &Node,
        keys: &Keys,
        data_dir: &Path,
    ) -> Arc<Connections> {
        let Self {
            backups,
            issuers,
            is_production,
            mailer,
            payments,
            sale_feed,
            shedder,
            webhooks,
            ..
        } = self;
        backups.hold_refunds(node);

        let lone = node.clone();
        let site = Arc::clone(&self.site);
        let report_providers = ReportProviders { providers: Arc::clone(&payments), is_production };
        let keyring = KeyLoader::new(node.clone(), keys);
        workers.spawn("clone check", async move {
            look_for_original(&lone, &keyring, &site).await;
            std::future::pending::<()>().await;
        });

        let connections = Connections::new(
            node.clone(),
            keys,
            Arc::clone(&payments),
            Arc::clone(&mailer),
            Arc::clone(&backups),
        );
        let connections = Arc::new(connections);
        let followed = Arc::clone(&connections);
        workers.spawn("connections", async move { followed.run().await });
        for (key, value) in self.site.described_settings() {
            node.describe_setting(&key, Some(value));
        }
        workers.spawn("names", watch_names(Arc::clone(&self.site), node.clone()));
        if let Some(authority) = self.acme {
            let served = (self.site, self.certificates);
            workers.spawn("acme", keep_certificates(node.clone(), keys, authority, served));
        }
        workers.spawn_at_floor(node, "alarm mail", mail_alarms(node.clone(), Arc::clone(&mailer)));
        workers.spawn("repair mail", report_repair(node.clone(), Arc::clone(&mailer)));
        workers.spawn_job(node, DailyMail::new(Arc::clone(&mailer)));
        workers.spawn_job(node, StoreZoneOffsets);
        workers.spawn_job(node, report_providers);
        let keyring = KeyLoader::new(node.clone(), keys);
        let outage = OutageMail::new(node.clone(), keyring, Arc::clone(&mailer), data_dir);
        workers.spawn("outage mail", outage.run());
        let gate = || Arc::clone(backups.gate());
        let mail = MailWorker::new(node.clone(), keys, mailer).behind(gate());
        workers.spawn_at_floor(node, "mail", async move { mail.run().await });
        let reconciler = Reconciler::new(node.clone(), keys, Arc::clone(&payments));
        workers.spawn_at_floor(node, "reconciler", async move { reconciler.run().await });
        let keyring = KeyLoader::new(node.clone(), keys);
        let leftovers =
            finish_reopenings(node.clone(), keyring, Arc::clone(&payments), Arc::clone(&backups));
        workers.spawn_at_floor(node, "reopening", leftovers);
        let payments = PaymentWorker::new(node.clone(), keys, payments).behind(gate());
        workers.spawn_at_floor(node, "payments", async move { payments.run().await });
        let webhooks = WebhookWorker::new(node.clone(), keys, webhooks).behind(gate());
        workers.spawn_at_floor(node, "webhooks", async move { webhooks.run().await });
        workers.spawn_at_floor(
            node,
            "draws",
            DrawWorker::new(node.clone(), keys, self.beacon).behind(gate()).run(),
        );
        workers.spawn_job(node, KeyRotation::new(node.clone(), keys));
        workers.spawn_job(node, ArchiveOrders::default());
        workers.spawn_job(node, FillCountries(KeyLoader::new(node.clone(), keys)));
        workers.spawn_job(node, FillMailboxes::new(KeyLoader::new(node.clone(), keys)));
        workers.spawn_at_floor(node, "picture sizes", make_picture_sizes(node.clone()));
        workers.spawn("alarms", log_alarms(node.clone()));
        workers.spawn("due alarms", self.due_alarms.watch(node.clone()));
        workers.spawn("audit head", log_audit_head(node.clone()));
        let watched = node.clone();
        workers.spawn("sale feed", async move { sale_feed.run(&watched).await });
        let measured = node.clone();
        workers.spawn("load shedding", async move { shedder.run(&measured).await });
        let saved = node.clone();
        workers.spawn("backups", async move { Box::pin(backups.run(&saved)).await });

        if !issuers.is_empty() {
            let data_dir = data_dir.to_owned();
            workers.spawn("issuer keys", async move { issuers.run(&data_dir).await });
        }
        connections
    }
}
