//! The process behind `serve`: starts a node, serves its API, and stops both in order.
//!
//! Start: master key, keys of issuers, mail, REST port, data directory, peers. Each step fails with its own exit code
//! before the next one touches anything. The port is bound before the data directory is opened, so
//! that a second start of the same node reports "port in use".
//!
//! Stop: fail `/readyz` and hand over leadership, serve on for `node.stop_grace`, close the REST port,
//! finish in-flight requests, and close the files.

mod master_key;
pub(crate) mod production;
mod runtimes;
mod signals;
mod starts;
mod systemd;

use std::future::pending;
use std::io::{self, ErrorKind, IsTerminal as _};
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use firstcome_api::{
    ApiOptions, Backups, Certificates, Door, Issuers, KeyUpkeep, MailOptions, Mailer, Outbox,
    PaymentRunner, Providers, Reconciler, Shop, WebhookRunner, WebhookSender, archive_orders,
    log_alarms, log_audit_head,
};
use firstcome_raft::{Join, Node, Options, Peer};
use firstcome_secrets::keyring::Keyring;
use firstcome_secrets::keys::MasterKey;
use firstcome_storage::DataDir;
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::watch;

use self::master_key::{development_key, shared_key};
use self::runtimes::Runtimes;
use self::signals::{Signals, exit_with_parent};
use crate::client::DEFAULT_URL;
use crate::config::settings::{NodeEntry, Settings};
use crate::config::{self, Config, Origin, Shown};
use crate::exit::{Exit, Stop};
use crate::version::VERSION;
use crate::{credentials, output, rfc3339};

/// In-flight requests have this long to finish before the node is closed anyway.
const DRAIN_LIMIT: Duration = Duration::from_secs(12);

/// A removed node answers in-flight requests for this long: one of them may have asked for the removal.
const LEAVE_LIMIT: Duration = Duration::from_secs(2);

/// The node has this long to hand over leadership, save a checkpoint and close its files, before
/// the process exits anyway. Together with [`DRAIN_LIMIT`] and `node.stop_grace` less than the 60 s
/// that `deploy/` gives it before it is killed.
const CLOSE_LIMIT: Duration = Duration::from_secs(25);

/// Connections that may wait to be accepted, as far as `net.core.somaxconn` allows. At an opening,
/// one that finds no room tries again only after a second.
const BACKLOG: u32 = 16_384;

/// Builders' clocks may differ by this much: a day.
const CLOCK_SLACK_MS: i64 = 24 * 60 * 60 * 1000;

/// How to start a node, apart from its settings.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of its own")]
pub(crate) struct Launch {
    /// Form a new cluster if all data directories are empty.
    pub(crate) bootstrap: bool,
    /// Serve the no-op route that `bench --ceiling` measures.
    pub(crate) noop_route: bool,
    /// Let admins move log time.
    pub(crate) test_clock: bool,
    /// Check every page on disk first.
    pub(crate) verify: bool,
    /// Shift of the clock.
    pub(crate) clock_offset_ms: i64,
    /// Exit when stdin is closed.
    pub(crate) stop_with_parent: bool,
}

/// Runs a node until it is told to stop or fails, and logs why it stopped.
pub(crate) fn run(config: &Config, launch: Launch, join: Option<Join>) -> anyhow::Result<Exit> {
    if launch.stop_with_parent {
        std::thread::spawn(exit_with_parent);
    }
    let runtimes = Runtimes::start(&config.settings)?;
    let ended = runtimes.block_on(serve(config, launch, join, &runtimes));
    runtimes.shutdown();
    match &ended {
        Ok(exit) => tracing::info!(code = exit.code(), "stopped"),
        Err(error) => {
            let exit = Exit::of(error);
            tracing::error!(code = exit.code(), advice = exit.advice(), "stopped: {error:#}");
        }
    }
    ended
}

/// Starts, serves, and stops in order.
async fn serve(
    config: &Config,
    launch: Launch,
    join: Option<Join>,
    runtimes: &Runtimes,
) -> anyhow::Result<Exit> {
    let settings = &config.settings;
    let mut signals = Signals::new()?;
    let shared_key = shared_key(config)?;
    let issuers = Arc::new(issuers(settings)?);
    let mail = settings.mail();
    let mailer = mailer(&mail, &settings.data_dir())?;
    let payments = Arc::new(payments(settings)?);
    let webhooks = Arc::new(WebhookSender::new(settings.webhook_networks().to_vec()));
    let certificates = Certificates::load(settings.peer_certificate(), settings.certificate());
    let certificates = Arc::new(certificates.map_err(Stop::config)?);
    let addresses = async {
        // A node with a key of its own stays alone.
        let has_peers = settings.own_entry().is_some() && shared_key.is_some();
        let peer = if has_peers {
            Some(config::resolve("node.listen.peer", settings.peer_listen()).await?)
        } else {
            None
        };
        let ops = match settings.ops_listen() {
            Some(address) => Some(config::resolve("node.listen.ops", address).await?),
            None => None,
        };
        let api = config::resolve("node.listen.api", settings.api_listen()).await?;
        Ok::<_, Stop>((api, peer, ops))
    };
    let (api_listen, peer_listen, ops_listen) = tokio::select! {
        found = addresses => found?,
        () = signals.next() => return Ok(Exit::Done),
    };
    let listener = listen("node.listen.api", api_listen)?;
    let api_address = listener.local_addr().context("cannot read the REST address")?;
    let backups = Arc::new(Backups::new(settings.backups()).map_err(Stop::config)?);
    let options = options(launch, config, (api_address, peer_listen), shared_key.as_ref());
    let peer_keys = options.peer_keys.with_certificate(certificates.of_node());
    let options = Options { join, peer_keys, certificates: Some(certificates.clone()), ..options };
    let data_dir = options.data_dir.clone();
    check_clock(launch, &data_dir)?;
    announce(config, api_address, options.peer_listen, &data_dir);

    let api = ApiOptions {
        commit: env!("FIRSTCOME_COMMIT"),
        settings: changed(config).map(|it| format!("{} = {}", it.key, it.value)).collect(),
        slow_request: settings.slow_request(),
        issuers: Arc::clone(&issuers),
        default_consistency: settings.default_consistency(),
        noop_route: launch.noop_route,
        test_clock: launch.test_clock,
        production: settings.is_production(),
        certificates: Arc::clone(&certificates),
        max_connections: firstcome_api::fit_file_limit(settings.connections()),
        max_connections_ip: settings.connections_ip(),
        limits: settings.limits().clone(),
        country: settings.country(),
        cors: settings.cors().clone(),
        faces: settings.faces(),
        payments: Arc::clone(&payments),
        webhooks: Arc::clone(&webhooks),
        backups: Arc::clone(&backups),
        mail,
        mailer: Some(Arc::clone(&mailer)),
        ..ApiOptions::default()
    };
    let has_tls = certificates.has_api();
    tokio::spawn(certificates.keep_current());
    let starting = options.starting.clone();
    let waits_for = move || starting.reason();
    let door = Door::new(waits_for.clone());
    let (stop, mut stopped) = watch::channel(false);
    let shutdown = async move {
        // An error means that the sender is gone, which also means stop.
        drop(stopped.wait_for(|stop| *stop).await);
    };
    // Health checks get answers from now on.
    if let Some(address) = ops_listen {
        let listener = listen("node.listen.ops", address)?;
        tokio::spawn(firstcome_api::serve_health(listener, door.clone(), pending()));
    }
    let mut serving =
        tokio::spawn(firstcome_api::serve(listener, door.clone(), api.clone(), shutdown));

    let node = tokio::select! {
        started = runtimes.on_raft(Node::start(options, Shop)) => started??,
        () = signals.next() => return Ok(Exit::Done),
        never = systemd::tell(|| vec![waits_for()]) => match never {},
    };
    let starts = starts::record(&data_dir, node.log_time());
    node.note(|notes| notes.starts = starts);
    tokio::spawn(log_alarms(node.clone()));
    let master = shared_key.map_or_else(|| development_key(&data_dir), Ok)?;
    let keys = credentials::derive(&master)?;
    let keyring = Keyring::new(node.clone(), &keys);
    issuers.keep_current(&data_dir);
    door.open(firstcome_api::router(node.clone(), &keys, api));
    let outbox = Outbox::new(node.clone(), &keys, mailer);
    let paying = PaymentRunner::new(node.clone(), &keys, Arc::clone(&payments));
    let comparing = Reconciler::new(node.clone(), payments);
    let telling = WebhookRunner::new(node.clone(), &keys, webhooks);
    let archiving = archive_orders(node.clone());
    let sending = async move {
        tokio::join!(outbox.run(), paying.run(), comparing.run(), telling.run(), archiving)
    };
    let sending = tokio::spawn(sending);
    let upkeep = KeyUpkeep::new(node.clone(), &keys);
    let replacing = tokio::spawn(async move { upkeep.run().await });
    let auditing = tokio::spawn(log_audit_head(node.clone()));
    let saved = node.clone();
    let saving = tokio::spawn(async move { backups.run(&saved).await });
    tracing::info!(address = %api_address, "serving");
    let scheme = if has_tls { "https" } else { "http" };
    welcome(settings, &format!("{scheme}://{api_address}"));

    let asked_to_stop = async {
        signals.next().await;
        tracing::info!("stopping: finishing in-flight requests");
        systemd::stopping();
        starts::forget(&data_dir);
        node.drain();
        tokio::time::timeout(settings.stop_grace(), signals.next()).await.is_ok()
    };
    tokio::select! {
        is_asked_twice = asked_to_stop => if is_asked_twice {
            return Ok(Exit::Done);
        },
        wrong = keyring.watch() => {
            let code = i32::from(Exit::Config.code());
            tracing::error!(code, "node failed: {wrong}");
            fail(code)
        }
        (code, reason) = node.failed() => {
            let exit = Exit::of_code(code);
            if exit == Exit::Removed {
                // As somebody asked.
                tracing::info!(code, "stopped: {reason}");
                stop.send_replace(true);
                drop(tokio::time::timeout(LEAVE_LIMIT, &mut serving).await);
            } else {
                tracing::error!(code, advice = exit.advice(), "node failed: {reason}");
            }
            fail(code)
        }
        ended = &mut serving => {
            ended.context("the REST server ended")?.context("the REST server ended")?;
            return Err(Stop::new(Exit::Bug, "the REST server ended by itself").into());
        }
        never = systemd::tell(|| keyring.not_ready()) => match never {},
    }
    stop.send_replace(true);
    // The next leader goes on with what is under way; a mail or an event is sent again.
    let tasks = [sending.abort_handle(), replacing.abort_handle(), auditing.abort_handle()];
    for task in tasks.into_iter().chain([saving.abort_handle()]) {
        task.abort();
    }
    let stopped_in_order = async {
        // Even if the server failed or is stuck, the node's files should be closed properly.
        if tokio::time::timeout(DRAIN_LIMIT, &mut serving).await.is_err() {
            tracing::warn!("requests did not finish within {DRAIN_LIMIT:?}");
        }
        let closing = runtimes.on_raft(async move { node.shutdown().await });
        tokio::time::timeout(CLOSE_LIMIT, closing).await.map_err(|_| not_closed())?
    };
    tokio::select! {
        stopped = stopped_in_order => stopped?,
        () = signals.next() => tracing::warn!("second signal: exiting at once"),
    }
    Ok(Exit::Done)
}

fn not_closed() -> Stop {
    let message = format!(
        "the node did not save its last checkpoint and close its files within {CLOSE_LIMIT:?}: \
         nothing that was confirmed is lost, but the next start has to apply more of the log"
    );
    Stop::new(Exit::Temporary, message)
}

/// Fails if a new node would begin its log in the past: the clock of a machine that has just started
/// may not be set yet, and what is sold by log time would open and end by it.
fn check_clock(launch: Launch, data_dir: &Path) -> anyhow::Result<()> {
    let built_ms = env!("FIRSTCOME_COMMIT_TIME").parse::<i64>().unwrap_or_default() * 1000;
    let now_ms = rfc3339::now_ms() + launch.clock_offset_ms;
    if now_ms + CLOCK_SLACK_MS >= built_ms || !DataDir::is_vacant(data_dir)? {
        return Ok(());
    }
    let (now, built) = (rfc3339::format(now_ms), rfc3339::format(built_ms));
    let message = format!(
        "the clock of this machine says {now}, but this program was built after {built}: set the \
         clock, and start again"
    );
    Err(Stop::new(Exit::Temporary, message).into())
}

/// Binds a port of the REST API. Fails with exit code 75 if it is in use.
fn listen(key: &str, wanted: SocketAddr) -> anyhow::Result<TcpListener> {
    let bind = || {
        let socket = if wanted.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
        socket.set_reuseaddr(true)?;
        socket.bind(wanted)?;
        socket.listen(BACKLOG)
    };
    bind().map_err(|error| match error.kind() {
        ErrorKind::AddrInUse => {
            let message = format!(
                "port {} on {} is in use: stop the other process, or set {key}{}",
                wanted.port(),
                wanted.ip(),
                if key == "node.listen.api" { " (--listen HOST:PORT)" } else { "" }
            );
            Stop::new(Exit::Temporary, message).into()
        }
        ErrorKind::AddrNotAvailable | ErrorKind::PermissionDenied => {
            Stop::config(format!("{key}: cannot listen on {wanted}: {error}")).into()
        }
        _ => anyhow::Error::new(error).context(format!("cannot listen on {wanted}")),
    })
}

/// The issuers of `auth.issuers` with their keys, as far as they are in files.
fn issuers(settings: &Settings) -> Result<Issuers, Stop> {
    Issuers::load(&settings.issuers)
        .map_err(|error| Stop::config(format!("auth.issuers: {:#}", anyhow::Error::new(error))))
}

/// What sends mail, once the files that the settings name have been read.
fn mailer(mail: &MailOptions, data_dir: &Path) -> Result<Arc<Mailer>, Stop> {
    let mailer = Mailer::new(mail, data_dir);
    let mailer = mailer.map_err(|error| Stop::config(format!("{:#}", anyhow::Error::new(error))));
    mailer.map(Arc::new)
}

/// The payment providers, once the files that the settings name have been read.
fn payments(settings: &Settings) -> Result<Providers, Stop> {
    let providers = Providers::new(settings.payments());
    providers.map_err(|error| Stop::config(format!("{:#}", anyhow::Error::new(error))))
}

/// The options of the Raft node.
fn options(
    launch: Launch,
    config: &Config,
    (api_address, peer_listen): (SocketAddr, Option<SocketAddr>),
    shared_key: Option<&MasterKey>,
) -> Options {
    let settings = &config.settings;
    let mut options = Options::new(settings.node_name(), settings.data_dir());
    settings.fill(&mut options);
    options.clock_offset_ms = launch.clock_offset_ms;
    options.verify = launch.verify;
    options.api = settings.own_entry().map_or_else(|| api_address.to_string(), |e| e.api.clone());
    if let Some(own) = settings.own_entry() {
        options.peer.clone_from(&own.peer);
        options.peer_listen = peer_listen;
        let accepted = shared_key.filter(|_| settings.accepts_master_key());
        options.peer_keys = accepted.map(MasterKey::peer_keys).unwrap_or_default();
        options.bootstrap = launch.bootstrap;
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

/// The settings that differ from their defaults.
fn changed(config: &Config) -> impl Iterator<Item = Shown> {
    config.show().into_iter().filter(|shown| shown.origin != Origin::Default)
}

/// Logs the version, addresses and changed settings, so that the log alone explains the node.
fn announce(config: &Config, api: SocketAddr, peer: Option<SocketAddr>, data_dir: &Path) {
    let settings = &config.settings;
    let peer = peer.map_or_else(|| "none".to_owned(), |address| address.to_string());
    tracing::info!(
        version = VERSION,
        cluster = settings.cluster_name(),
        api = %api,
        peer,
        data_dir = %data_dir.display(),
        "starting"
    );
    for shown in changed(config) {
        tracing::info!(origin = %shown.origin, "setting {} = {}", shown.key, shown.value);
    }
    for zone in settings.nodes.iter().map(|node| &node.zone).filter(|zone| !zone.is_empty()) {
        let inside = settings.nodes.iter().filter(|node| &node.zone == zone).count();
        if inside * 2 > settings.nodes.len()
            && settings.own_entry().is_some_and(|e| &e.zone == zone)
        {
            tracing::warn!(
                zone,
                "this zone holds a majority of the nodes: losing it stops all sales"
            );
            break;
        }
    }
}

/// Says where the shop is and, for a development node on a terminal, what to do next.
fn welcome(settings: &Settings, url: &str) {
    if settings.faces().store {
        tracing::info!("the shop is at {url}/");
    }
    // The commands find the key in the default directory.
    let is_default = settings.own_entry().is_none() && settings.data_dir() == Path::new("data");
    if !is_default || settings.is_production() || !io::stderr().is_terminal() {
        return;
    }
    let elsewhere =
        if url == DEFAULT_URL { String::new() } else { format!("  export FIRSTCOME_URL={url}\n") };
    output::note(&format!(
        "\nThe REST API is described at {url}/docs. In another terminal, in this directory:\n\n\
         {elsewhere}  \
         firstcome product create --name Lamp --price 15000KRW --stock 100 --no-shipping\n  \
         firstcome token --role customer     # an access token, for curl\n\n\
         Ctrl-C stops the node; firstcome serve starts it again with all its data.\n"
    ));
}

/// Exits with the code of the node's failure; its files are left as after a crash.
#[expect(clippy::exit, reason = "fail-stop with a code that only the node knows")]
fn fail(code: i32) -> ! {
    std::process::exit(code)
}
