//! The rehearsal: a whole trial sale on real nodes, with a simulated payment provider and mail server.
//!
//! - `plan`: what to run; `settings`: what the nodes are started with
//! - `provider`, `smtp`: the simulated services; `meter`: their rate limits and counts
//! - `sale`: the sale, its opening and its draw; `shares`: how many units went to bots
//! - `buyer`: one buyer's stages, `by_api` or `by_pages`; `crowd`: what all buyers share
//! - `browser`, `html`, `waiting`: what a browser does with a page
//! - `timeline`: when each buyer entered and left each stage; `progress` shows it during the run
//! - `checks`: units, money and mails; `advice`: the bottleneck, and what to change
//! - `report`: the result as text and JSON; `chart`: as HTML
//!
//! Buyers and simulated services share one thread, which leaves the other cores to the nodes.

mod advice;
mod browser;
mod buyer;
mod by_api;
mod by_pages;
mod chart;
mod checks;
mod codes;
mod crowd;
mod meter;
mod plan;
mod progress;
mod provider;
mod report;
mod sale;
mod settings;
mod shares;
mod smtp;
mod timeline;
mod waiting;

use std::fs::{self, OpenOptions};
use std::io;
use std::net::Ipv4Addr;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use firstcome_api_types::op;
use firstcome_domain::Role;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::net::{TcpListener, TcpSocket};
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::{JoinSet, LocalSet, spawn_local};
use tokio::time::timeout;

pub use self::plan::{Opening, Plan, Preset, SignIn, Speed};

use firstcome_terminal::credentials::fresh_user;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self};

use self::browser::{Browser, PageFigures, Site};
use self::buyer::Buyer;
use self::by_api::ByApi;
use self::by_pages::ByPages;
use self::checks::Evidence;
use self::crowd::Crowd;
use self::progress::Progress;
use self::provider::Provider;
use self::report::Report;
use self::sale::Sale;
use self::settings::NodeSettings;
use self::smtp::MailServer;
use super::local_cluster::LocalCluster;
use crate::audit::orders;
use crate::audit::stock::Stock;
use crate::draw;
use crate::nodes::{CONNECTIONS_MAX, Nodes};

/// Timeout of an administrative request.
const ADMIN_LIMIT: Duration = Duration::from_secs(30);
/// Interval between two updates of the progress display.
const TICK: Duration = Duration::from_millis(100);
/// Longest wait for the last webhooks, and for the calls that they cause.
const SETTLE_LIMIT: Duration = Duration::from_secs(10);

/// Runs the rehearsal, prints its report, and writes a chart page to `chart`, if given. Returns
/// `Exit::Refused` if the report shows a failure. Fails before starting if the settings are invalid
/// or `chart` cannot be written. A signal stops the nodes, removes their files and returns an
/// error.
pub async fn run(plan: Plan, chart: Option<&Path>, json: bool) -> anyhow::Result<Exit> {
    let settings = NodeSettings::check(&plan.settings)?;
    let unwritable = |exit, file: &Path, error: io::Error| {
        ExitError::new(exit, format!("--chart {}: cannot write it: {error}", file.display()))
    };
    if let Some(file) = chart {
        try_writing(file).map_err(|error| unwritable(Exit::Usage, file, error))?;
    }
    if plan.has_pages && !settings.has_store() {
        let message = "--pages needs the storefront: remove --set faces.store=false";
        return Err(ExitError::new(Exit::Usage, message).into());
    }
    allow_open_files(&plan)?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    let local = LocalSet::new();
    let report = tokio::select! {
        report = local.run_until(Box::pin(compare(plan, &settings, json))) => report?,
        _ = interrupt.recv() => return Err(ExitError::new(Exit::Refused, "interrupted").into()),
        _ = terminate.recv() => return Err(ExitError::new(Exit::Refused, "terminated").into()),
        _ = hangup.recv() => return Err(ExitError::new(Exit::Refused, "terminated").into()),
    };
    // Write the chart first, because a closed stdout pipe ends the process.
    // If that fails, still print the report.
    let written = chart.map(|file| {
        fs::write(file, chart::page(&report)).map_err(|error| unwritable(Exit::Io, file, error))
    });
    if json {
        output::json(&report.to_json());
    } else {
        output::write(&report.to_text());
    }
    written.transpose()?;
    Ok(if report.is_ok() { Exit::Done } else { Exit::Refused })
}

/// Checks that `file` can be written, without changing it, so that a bad path fails before the rehearsal
/// and not after it.
fn try_writing(file: &Path) -> io::Result<()> {
    match OpenOptions::new().write(true).create_new(true).open(file) {
        Ok(_) => fs::remove_file(file),
        Err(_) => OpenOptions::new().write(true).open(file).map(drop),
    }
}

/// Raises the open-file limit for this process and its nodes, because each waiting buyer and each call
/// to the provider needs a connection. If buyers use the pages, raises it to the system's maximum, to
/// leave room for event streams.
fn allow_open_files(plan: &Plan) -> Result<(), ExitError> {
    let needed = files_needed(plan) as u64;
    let limit = getrlimit(Resource::Nofile);
    let all = Rlimit { current: limit.maximum, ..limit };
    if limit.maximum >= Some(needed) && plan.has_pages && setrlimit(Resource::Nofile, all).is_ok() {
        return Ok(());
    }
    if limit.current.is_none_or(|current| current >= needed) {
        return Ok(());
    }
    setrlimit(Resource::Nofile, Rlimit { current: Some(needed), ..limit }).map_err(|_| {
        let message = format!(
            "{} buyers need {needed} open files, which is above this system's limit (ulimit -Hn): \
             raise it, or use fewer --buyers",
            plan.buyers
        );
        ExitError::new(Exit::Usage, message)
    })
}

fn files_needed(plan: &Plan) -> usize {
    2 * (plan.buyers + plan.watchers).min(CONNECTIONS_MAX) + 512
}

/// Runs the rehearsal and returns its report. A plan with a draw is first run as first come, first
/// served on a separate cluster, and the report compares both runs.
async fn compare(plan: Plan, settings: &NodeSettings, json: bool) -> anyhow::Result<Report> {
    if plan.opening == Opening::FirstCome {
        return play(Rc::new(plan), settings, json).await;
    }
    let first_come = Plan { opening: Opening::FirstCome, ..plan.clone() };
    let first_come = play(Rc::new(first_come), settings, json).await?;
    Ok(play(Rc::new(plan), settings, json).await?.compared_with(first_come))
}

/// Starts the simulated provider, mail server and cluster, runs the drop, and returns its report.
/// Keeps the nodes' files if the drop or a check fails.
async fn play(plan: Rc<Plan>, settings: &NodeSettings, json: bool) -> anyhow::Result<Report> {
    let progress = Progress::new(&plan, json)?;
    let provider_socket = listen()?;
    let mail_socket = listen()?;
    let secrets = tempfile::Builder::new().prefix("firstcome-").tempdir()?;
    let arguments = settings.arguments(
        plan.preset,
        provider_socket.local_addr()?,
        mail_socket.local_addr()?,
        secrets.path(),
    )?;
    let mode = plan.scripts.map_or_default(|_| format!(" ({})", plan.opening.name()));
    progress.say(&format!("starting {}{mode} ...", plan::counted(plan.nodes, "node")));
    let clock = (plan.opening == Opening::Draw).then_some(draw::TEST_CLOCK);
    let arguments: Vec<_> = arguments.iter().map(String::as_str).chain(clock).collect();
    let mut cluster = LocalCluster::start(plan.nodes, &arguments).await?;
    let provider = Provider::start(&plan, provider_socket, &cluster.addresses());
    let mail = MailServer::start(&plan, mail_socket);
    let report = async {
        let sale = Sale::create(&plan, cluster.admin(0, ADMIN_LIMIT)?).await?;
        let crowd = Rc::new(Crowd::new(Rc::clone(&plan), sale, provider, mail));
        let pages = sell(&crowd, &mut cluster, progress).await?;
        judge(&crowd, &cluster, settings, pages).await
    }
    .await;
    if !report.as_ref().is_ok_and(Report::is_ok) {
        let kept = cluster.keep();
        output::note(&format!("logs and data of the nodes were kept in {}", kept.display()));
    }
    report
}

/// Listens on a free loopback port, with a backlog large enough for a node that opens all its
/// connections at once.
fn listen() -> io::Result<TcpListener> {
    let socket = TcpSocket::new_v4()?;
    socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
    socket.listen(4096)
}

/// Runs the buyers and shows their progress. Fails as soon as a node exits.
async fn sell(
    crowd: &Rc<Crowd>,
    cluster: &mut LocalCluster,
    mut progress: Progress,
) -> anyhow::Result<Option<PageFigures>> {
    let mint = || cluster.keys.mint(fresh_user(), Role::Customer, 24 * 3600);
    let tokens = (0..crowd.plan.buyers).map(|_| (!crowd.plan.has_accounts).then(mint)).collect();
    let mut buyers = if crowd.plan.has_pages {
        spawn_local(through_pages(Rc::clone(crowd), cluster.addresses(), tokens))
    } else {
        spawn_local(through_api(Rc::clone(crowd), cluster.addresses(), tokens))
    };
    loop {
        if let Some((at, status)) = cluster.ended()?.first() {
            let message = format!("node n{} exited during the rehearsal ({status})", at + 1);
            return Err(ExitError::new(Exit::Refused, message).into());
        }
        let finished = timeout(TICK, &mut buyers).await;
        progress.show(&crowd.timeline);
        if let Ok(finished) = finished {
            return finished?;
        }
    }
}

/// Runs one simulated buyer through the API for each entry of `tokens`, concurrently, until all are
/// done. A buyer whose entry holds an access token does not create an account. Always returns `None`,
/// because there are no page statistics.
async fn through_api(
    crowd: Rc<Crowd>,
    addresses: Vec<String>,
    tokens: Vec<Option<String>>,
) -> anyhow::Result<Option<PageFigures>> {
    let nodes = Rc::new(Nodes::new(&addresses, CONNECTIONS_MAX));
    let mut buyers = JoinSet::new();
    for (number, token) in tokens.into_iter().enumerate() {
        let way = ByApi { crowd: Rc::clone(&crowd), nodes: Rc::clone(&nodes), number, token };
        let mut buyer = Buyer { crowd: Rc::clone(&crowd), number, way };
        buyers.spawn_local(async move { buyer.run().await });
    }
    buyers.join_all().await;
    Ok(None)
}

/// Runs one buyer in a simulated browser for each entry of `tokens`. Before that, `plan.watchers`
/// visitors who do not buy open the sale's page, and keep it open to the end.
async fn through_pages(
    crowd: Rc<Crowd>,
    addresses: Vec<String>,
    tokens: Vec<Option<String>>,
) -> anyhow::Result<Option<PageFigures>> {
    let files = getrlimit(Resource::Nofile).current.and_then(|it| usize::try_from(it).ok());
    let streams = files.unwrap_or(usize::MAX).saturating_sub(files_needed(&crowd.plan));
    let site = Rc::new(Site::new(&addresses, streams));
    let person = |number, token| {
        ByPages::new(Rc::clone(&crowd), Browser::new(Rc::clone(&site), number, token))
    };
    let mut arriving = JoinSet::new();
    for number in 0..crowd.plan.watchers {
        let mut watcher = person(number, None);
        arriving.spawn_local(async move { watcher.watch(&|_| ()).await.map(|()| watcher) });
    }
    let arrived = timeout(crowd.plan.patience, arriving.join_all()).await;
    let arrived = arrived.unwrap_or_else(|_| vec![Err("no page in time".to_owned())]);
    let _watchers: Vec<_> = arrived.into_iter().collect::<Result<_, _>>().map_err(|why| {
        ExitError::new(Exit::Refused, format!("a watcher could not open the sale: {why}"))
    })?;
    let mut buyers = JoinSet::new();
    for (number, token) in tokens.into_iter().enumerate() {
        let mut buyer = Buyer { crowd: Rc::clone(&crowd), number, way: person(number, token) };
        buyers.spawn_local(async move {
            if buyer.run().await {
                buyer.way.report_as_winner();
            }
        });
    }
    buyers.join_all().await;
    Ok(Some(site.figures()))
}

/// Reads the orders, the stock and the payment provider's records, and builds the report.
async fn judge(
    crowd: &Crowd,
    cluster: &LocalCluster,
    settings: &NodeSettings,
    pages: Option<PageFigures>,
) -> anyhow::Result<Report> {
    crowd.provider.settle(SETTLE_LIMIT.min(crowd.plan.patience)).await;
    let orders = orders::of_sale(&cluster.admin(0, ADMIN_LIMIT)?, &crowd.sale.id).await?;
    let read = op::get_sale_stock(&crowd.sale.id).linearizable();
    let stocks = Stock::of_every_node(cluster, read, ADMIN_LIMIT).await?;
    // The provider's records are read after the orders, so they include the charge of every paid order.
    let evidence = Evidence {
        units: crowd.plan.units as u64,
        stages: crowd.timeline.summaries(),
        winners: crowd.winners.take(),
        orders,
        stocks,
        books: crowd.provider.books(),
        inboxes: crowd.plan.has_accounts.then(|| crowd.mail.inboxes()),
        pages,
    };
    let traffic = (crowd.provider.traffic(), crowd.mail.traffic());
    let paying = crowd.timeline.paying_time(crowd.plan.together);
    Ok(Report::new(Rc::clone(&crowd.plan), settings, evidence, traffic, paying))
}
