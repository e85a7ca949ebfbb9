//! Builds a node's services, API options and Raft options from its settings.

use std::net::SocketAddr;
use std::sync::Arc;

use firstcome_api::ApiOptions;
use firstcome_config::Config;
use firstcome_config::settings::{NodeEntry, Settings};
use firstcome_raft::{Options, Peer};
use firstcome_secrets::keys::MasterKey;
use firstcome_services::Services;
use firstcome_services::backup::Backups;
use firstcome_services::beacon::Beacon;
use firstcome_services::certificate::Certificates;
use firstcome_services::issuer::Issuers;
use firstcome_services::mail::Mailer;
use firstcome_services::names::{Site, SiteOptions};
use firstcome_services::payment::Providers;
use firstcome_services::webhook::WebhookSender;
use firstcome_terminal::exit::ExitError;

use super::Launch;
use crate::host::settings::browser_ports;

/// Builds the node's services (token issuers, mail, payments, certificates and others), reading the
/// files that the settings name.
pub(super) fn services(settings: &Settings) -> Result<Services, ExitError> {
    let issuers = Issuers::load(&settings.issuers)
        .map_err(|error| ExitError::config(format!("auth.issuers: {}", with_causes(error))))?;
    let mailer = Mailer::new(&settings.mail(), &settings.data_dir())
        .map_err(|error| ExitError::config(with_causes(error)))?;
    let payments = Providers::new(settings.payments())
        .map_err(|error| ExitError::config(with_causes(error)))?;
    let certificates = Certificates::load(settings.peer_certificate(), settings.certificate());
    let own_api = settings.own_entry().map(|own| own.api.as_str());
    let url = settings.shop_url();
    let site = SiteOptions {
        name: Some(settings.acme().name.clone()).filter(|name| !name.is_empty()),
        url: url.as_ref().map(ToString::to_string),
        url_port: url.as_ref().map(|it| it.port),
        url_host: url.map(|it| it.host),
        ports: browser_ports(settings),
    };
    Ok(Services {
        acme: settings.acme().authority().map_err(ExitError::config)?,
        issuers: Arc::new(issuers),
        mailer: Arc::new(mailer),
        payments: Arc::new(payments),
        is_production: settings.is_production(),
        webhooks: Arc::new(WebhookSender::new(settings.webhook_networks().to_vec())),
        certificates: Arc::new(certificates.map_err(ExitError::config)?.serving_at(own_api)),
        backups: Arc::new(Backups::new(settings.backups()).map_err(ExitError::config)?),
        beacon: Arc::new(Beacon::new(settings.beacon().clone())),
        due_alarms: Arc::default(),
        sale_feed: Arc::default(),
        shedder: Arc::default(),
        site: Arc::new(Site::new(site)),
    })
}

fn with_causes(error: impl Into<anyhow::Error>) -> String {
    format!("{:#}", error.into())
}

/// Builds the options of the REST API from the launch flags, the settings and the shared services.
pub(super) fn api_options(launch: Launch, config: &Config, services: &Services) -> ApiOptions {
    let settings = &config.settings;
    ApiOptions {
        commit: crate::Build::current().commit,
        settings: config.changed().map(|it| format!("{} = {}", it.key, it.value)).collect(),
        slow_request: settings.slow_request(),
        issuers: Arc::clone(&services.issuers),
        default_consistency: settings.default_consistency(),
        bench_routes: launch.bench_routes,
        test_clock: launch.test_clock,
        production: settings.is_production(),
        is_behind_proxy: settings.is_behind_proxy(),
        certificates: Arc::clone(&services.certificates),
        max_connections: firstcome_api::connections_max(settings.connections()),
        max_connections_ip: settings.connections_ip(),
        idle_timeout: settings.idle_timeout(),
        limits: settings.limits().clone(),
        country: settings.country(),
        cors: settings.cors().clone(),
        payments: Arc::clone(&services.payments),
        serves_browsers: settings.https_listen().is_some(),
        site: Arc::clone(&services.site),
        setup_url: settings.setup_url().map(|url| url.to_string()),
        webhooks: Arc::clone(&services.webhooks),
        beacon_chain: settings.beacon().chain(),
        backups: Arc::clone(&services.backups),
        due_alarms: Arc::clone(&services.due_alarms),
        sale_feed: Arc::clone(&services.sale_feed),
        shedder: Arc::clone(&services.shedder),
        mail: settings.mail(),
        mailer: Some(Arc::clone(&services.mailer)),
        ..ApiOptions::default()
    }
}

/// Builds the options of the Raft node from the launch flags and the settings. If the settings give this
/// node no addresses (in `cluster.nodes` or on the command line), it is set to form a cluster by itself.
/// `shared_key` is used to authenticate peers, if the settings allow authentication with the master key.
pub(super) fn raft_options(
    launch: Launch,
    config: &Config,
    (api_address, peer_listen): (SocketAddr, Option<SocketAddr>),
    shared_key: Option<&MasterKey>,
) -> Options {
    let settings = &config.settings;
    let mut options = Options::new(settings.node_name(), settings.data_dir());
    settings.fill(&mut options);
    options.clock_offset_ms = launch.clock_offset_ms;
    options.follows_test_clock = !settings.is_production();
    options.verify = launch.verify;
    options.api = settings.own_entry().map_or_else(|| api_address.to_string(), |e| e.api.clone());
    if let Some(own) = settings.own_entry() {
        options.peer.clone_from(&own.peer);
        options.peer_listen = peer_listen;
        let accepted = shared_key.filter(|_| settings.accepts_master_key());
        options.peer_keys = accepted.map_or_default(MasterKey::peer_keys);
        options.forms_or_joins = launch.form_or_join;
        // A node has no peer port only if no other node is listed in `cluster.nodes`. It then forms the
        // cluster without contacting any peers.
        let is_alone = launch.form_or_join && peer_listen.is_none();
        options.bootstrap = (launch.bootstrap || is_alone) && settings.listed_entry().is_some();
    } else {
        options.bootstrap = true;
    }
    let peer = |node: &NodeEntry| Peer {
        name: node.name.clone(),
        api: node.api.clone(),
        peer: node.peer.clone(),
    };
    options.peers = settings.nodes.iter().map(peer).collect();
    options
}
